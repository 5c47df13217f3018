// The licences of the packages that are contained in the packed console.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

/** Next contains packages of its own. Each has its licence there. */
const PACKAGE = /node_modules\/(next\/dist\/compiled\/(?:@[^/]+\/)?[^/]+|(?:@[^/]+\/)?[^/]+)\//g;
const LICENSE = /^(licen[cs]e|copying|notice)(\.(md|txt))?$/i;
/** Matches an import in TypeScript or CSS, and captures the name of its package. */
const IMPORT = /(?:from |import |import\()"((?:@[\w-]+\/)?\w[\w.-]*)[/"]/g;

/**
 * @param {string} root the project's folder, built
 * @param {string} folder the packed console
 * @returns {string} the text of THIRD-PARTY-LICENSES
 */
export function thirdPartyLicenses(root, folder) {
  const paths = [
    ...filesIn(folder, "node_modules").map((path) => relative(folder, path)),
    // Vite writes the name of each source file above its code.
    ...[...filesIn(folder, ".next", ".mjs"), ...filesIn(folder, "commands")].flatMap(
      (path) =>
        readFileSync(path, "utf8")
          .match(/^\s*\/\/.* \S*node_modules\/\S+$/gm)
          ?.map((line) => `${line}/`) ?? [],
    ),
    ...findImportedPackages(root).map((name) => `node_modules/${name}/`),
  ];
  const names = new Set(paths.flatMap((path) => [...path.matchAll(PACKAGE)].map(([, name]) => name)));
  /** @type {Map<string, string[]>} packages by the text of their licence */
  const byText = new Map();
  for (const name of [...names].sort()) {
    const text = licenseOf(join(root, "node_modules", name));
    if (text !== null) byText.set(text, [...(byText.get(text) ?? []), name]);
  }
  const parts = [...byText].map(([text, packages]) => `${packages.join(", ")}\n\n${text}`);
  return `Redlock Console is built from these packages.\n\n${parts.join(`\n\n${"-".repeat(80)}\n\n`)}\n`;
}

/**
 * The packages that the source imports, and their dependencies. Next's minified bundles do not name what they contain.
 *
 * @param {string} root
 * @returns {string[]}
 */
function findImportedPackages(root) {
  const sources = ["app", "components", "lib"]
    .flatMap((folder) => filesIn(root, folder))
    .filter((path) => /\.(tsx?|css)$/.test(path));
  const names = new Set(
    sources.flatMap((path) => [...readFileSync(path, "utf8").matchAll(IMPORT)].map(([, name]) => name)),
  );
  // The loop also visits the names that it adds.
  for (const name of names) {
    const manifest = join(root, "node_modules", name, "package.json");
    if (!existsSync(manifest)) continue;
    for (const dependency of Object.keys(JSON.parse(readFileSync(manifest, "utf8")).dependencies ?? {}))
      names.add(dependency);
  }
  return [...names];
}

/** @returns {string | null} null when the folder is no package */
function licenseOf(folder) {
  if (!existsSync(folder)) return null;
  const files = readdirSync(folder).filter((name) => LICENSE.test(name));
  if (files.length > 0) return files.map((name) => readFileSync(join(folder, name), "utf8").trim()).join("\n\n");
  if (!existsSync(join(folder, "package.json"))) return null;
  const { license, author } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return `License: ${license}${author === undefined ? "" : `, ${author.name ?? author}`}`;
}

function filesIn(root, folder, end = "") {
  return readdirSync(join(root, folder), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(end))
    .map((entry) => join(entry.parentPath, entry.name));
}
