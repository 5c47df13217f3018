// @ts-check
// Compares node_modules with package-lock.json.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * @typedef {"product" | "all"} Scope the packages of the root package.json, or also those of test/package.json
 * @typedef {Record<string, any>} Packages the entries of a lockfile, by their paths from the project's folder
 */

/** npm's list of the installed packages. npm writes it last, so it does not include an interrupted install. */
const INSTALLED_LIST = "node_modules/.package-lock.json";

/**
 * The paths of the packages that are not installed in their locked versions, according to npm's list and on disk.
 *
 * @param {string} root the project's folder
 * @param {Scope} scope
 * @returns {string[]}
 * @throws if the lockfile or npm's list is missing or incomplete
 */
export function findMissing(root, scope) {
  const locked = readPackages(join(root, "package-lock.json"));
  const installed = readPackages(join(root, INSTALLED_LIST));
  /** @param {string} path */
  const isPresent = (path) =>
    installed[path]?.version === locked[path].version && existsSync(join(root, path, "package.json"));
  return (scope === "all" ? Object.keys(locked) : findProductPackages(locked)).filter((path) => {
    // The project and its workspace have entries too, and node_modules has a link to the workspace.
    if (!path.includes("node_modules/") || locked[path].link) return false;
    if (installed[path] === undefined) return locked[path].optional !== true;
    const binaries = findBinaries(locked, path);
    return !isPresent(path) || (binaries.length > 0 && !binaries.some(isPresent));
  });
}

/** @param {string} root @param {Scope} scope @returns {boolean} */
export function isInstalled(root, scope) {
  try {
    return findMissing(root, scope).length === 0;
  } catch {
    return false; // A file is missing or incomplete.
  }
}

/** @param {string} file @returns {Packages} */
function readPackages(file) {
  return JSON.parse(readFileSync(file, "utf8")).packages;
}

/**
 * The paths of the packages that the root package.json needs, directly or through other packages.
 *
 * @param {Packages} locked
 * @returns {string[]}
 */
function findProductPackages(locked) {
  const paths = new Set([""]);
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    const { dependencies, devDependencies, optionalDependencies, peerDependencies, peerDependenciesMeta } =
      locked[path];
    const peers = Object.keys(peerDependencies ?? {}).filter((name) => !peerDependenciesMeta?.[name]?.optional);
    for (const name of [...Object.keys({ ...dependencies, ...devDependencies, ...optionalDependencies }), ...peers]) {
      const found = resolvePackage(locked, path, name);
      if (found in locked) paths.add(found);
    }
  }
  return [...paths];
}

/**
 * The path at which the package at `from` finds the package `name`: in the nearest node_modules that has it.
 *
 * @param {Packages} locked @param {string} from @param {string} name
 * @returns {string}
 */
function resolvePackage(locked, from, name) {
  const nested = `${from}/node_modules/${name}`;
  if (nested in locked) return nested;
  const parentEnd = from.lastIndexOf("/node_modules/");
  return parentEnd < 0 ? `node_modules/${name}` : resolvePackage(locked, from.slice(0, parentEnd), name);
}

/**
 * The optional packages that hold a package's native code for this platform. It needs one of them: Linux has one for
 * each C library. npm omits them without an error if it cannot download them, or if they need a newer Node.js.
 *
 * @param {Packages} locked
 * @param {string} path of the package
 * @returns {string[]} their paths
 */
function findBinaries(locked, path) {
  return Object.keys(locked[path].optionalDependencies ?? {})
    .map((name) => resolvePackage(locked, path, name))
    .filter((each) => locked[each]?.os?.includes(process.platform) && locked[each].cpu?.includes(process.arch));
}
