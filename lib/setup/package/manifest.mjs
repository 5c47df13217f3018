// The package.json files of the two packages, from that of the project.

/** @typedef {Record<string, any>} Manifest */

/**
 * For the folder `dist`. Without the scripts and development packages of the project, about which npm would warn.
 *
 * @param {Manifest} project
 * @returns {Manifest}
 */
export function consoleManifest(project) {
  const { name, description, bin, main, types, exports } = project;
  return { name, description, ...pick(project), ...below("dist/", { bin, main, types, exports }) };
}

/**
 * For the folder `dist/engine`.
 *
 * @param {Manifest} project
 * @returns {Manifest}
 */
export function engineManifest(project) {
  const { name, main, types, exports } = project;
  const description = "Redlock distributed locks on independent Redis or Valkey masters.";
  const dependencies = { ioredis: project.dependencies.ioredis };
  const paths = below("dist/engine/", { main, types, exports });
  return { name: `${name}-engine`, description, type: "commonjs", ...pick(project), dependencies, ...paths };
}

function pick({ version, license, engines, dependencies }) {
  return { version, license, engines, dependencies };
}

/** The same paths, as seen from a folder of the project. */
function below(folder, fields) {
  return JSON.parse(JSON.stringify(fields).replaceAll(`"./${folder}`, '"./').replaceAll(`"${folder}`, '"'));
}
