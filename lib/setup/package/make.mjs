// `npm run package`, and `npm install` of the repository's address.

import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { bundleCli } from "../bundle.mjs";
import { runNpm } from "../dependencies.mjs";
import { SetupError, withProgress } from "../sentences.mjs";
import { copyConsole } from "./console.mjs";
import { bundleEngine } from "./engine.mjs";
import { thirdPartyLicenses } from "./licenses.mjs";
import { consoleManifest, engineManifest } from "./manifest.mjs";
import { copyEngineManual, copyManuals } from "./manuals.mjs";

/**
 * Fills the folder `dist` with the package.
 *
 * @param {string} root the project's folder, built
 * @returns {Promise<void>}
 */
export function makeDist(root) {
  return withProgress("Building the packages", async () => {
    const dist = join(root, "dist");
    const project = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
    rmSync(dist, { recursive: true, force: true });
    mkdirSync(join(dist, "engine"), { recursive: true });
    copyConsole(root, join(dist, "console"));
    await makeCommandLine(root, join(dist, "console"), project.version);
    await bundleEngine(root, join(dist, "engine"));
    writeJson(join(dist, "package.json"), consoleManifest(project));
    writeJson(join(dist, "engine/package.json"), engineManifest(project));
    writeFileSync(join(dist, "THIRD-PARTY-LICENSES"), thirdPartyLicenses(root, join(dist, "console")));
    for (const folder of [dist, join(dist, "engine")]) copyFileSync(join(root, "LICENSE"), join(folder, "LICENSE"));
    copyManuals(root, dist);
    copyEngineManual(root, join(dist, "engine"));
  });
}

/** Adds the launcher and the commands to the packed console in `target`. They need no built pages. */
export async function makeCommandLine(root, target, version) {
  const filter = (path) => path !== join(root, "lib/setup/package");
  cpSync(join(root, "lib/setup"), join(target, "lib/setup"), { recursive: true, filter });
  await bundleCli(root, join(target, "commands"));
  writeJson(join(target, "package.json"), { private: true, type: "module", version });
}

/**
 * Packs `dist` and the engine alone.
 *
 * @param {string} root the project's folder
 * @returns {Promise<string[]>} the two files, in `root`
 */
export async function pack(root) {
  const { code, output } = await runNpm(root, ["pack", "./dist", "./dist/engine", "--loglevel=error"]);
  if (code !== 0) throw new SetupError(`The packages could not be built (\`npm pack\` failed):\n${output}`);
  return output.trim().split("\n").slice(-2);
}

function writeJson(path, value) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(value, null, 2)}\n`);
}
