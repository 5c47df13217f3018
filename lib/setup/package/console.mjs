// The console as it is packed: a folder like the project's, with only what `next build` made and the files that its server loads.

import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";

/** Next lists these files, but never loads them: pictures are not optimized, and no route runs in the edge environment. */
const NOT_LOADED =
  /\/node_modules\/(sharp|@img|semver|detect-libc)(\/|$)|capsize-font-metrics|\/(edge-runtime|@mswjs|tar)(\/|$)|experimental\.runtime\.prod\.js$/;
/** Next links to the packages that it does not bundle, but npm packs no links. */
const LINKS = ".next/standalone/.next/node_modules";
const NOT_PACKED = /\.(map|nft\.json)$/;
/** Started or compiled at run time, see lib/embedded/program-file.ts. */
const PROGRAMS = [
  ".next/demonstration-client.mjs",
  ".next/lab-client.mjs",
  "lib/embedded/keeper.mjs",
  "lib/embedded/process-start.mjs",
  "lib/embedded/server-shim.c",
];

/**
 * @param {string} root the project's folder, built
 * @param {string} target
 */
export function copyConsole(root, target) {
  const copy = (from, to, isWanted = () => true) =>
    cpSync(join(root, from), join(target, to), {
      recursive: true,
      filter: (path) => isWanted(`/${relative(root, path)}`),
    });
  copy(".next/standalone/node_modules", "node_modules", (path) => !NOT_LOADED.test(path));
  copy(".next/standalone/.next", ".next", (path) => !NOT_PACKED.test(path) && path !== `/${LINKS}`);
  loadByName(readdirSync(join(root, LINKS)), join(target, ".next/server"));
  copy(".next/static", ".next/static");
  for (const program of PROGRAMS) copy(program, program);
  hideFolder(join(target, ".next/required-server-files.json"), root);
}

/** The server loads such a package by the name of the link, which ends with a hash, as in `pg-587764f78a6c7a9c`. */
function loadByName(links, folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true, recursive: true })) {
    if (!entry.isFile() || !entry.name.endsWith(".js")) continue;
    const file = join(entry.parentPath, entry.name);
    const text = readFileSync(file, "utf8");
    const changed = links.reduce((code, link) => code.replaceAll(link, link.replace(/-[0-9a-f]+$/, "")), text);
    if (changed !== text) writeFileSync(file, changed);
  }
}

/** Next writes the project's folder into its configuration, but does not use it at run time. */
function hideFolder(file, root) {
  writeFileSync(file, readFileSync(file, "utf8").replaceAll(JSON.stringify(root), '"."'));
}
