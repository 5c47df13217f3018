// `npm run lua`: compiles each folder of Lua scripts into a module. The modules are committed, so that importing the
// engine needs no loader or build step.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const LIB = join(dirname(fileURLToPath(import.meta.url)), "..");
const FOLDERS = [
  { folder: "engine/redis/lua", scriptModule: "../scripts/script" },
  { folder: "masters/lua", scriptModule: "@/lib/engine/redis/node-api", hashModule: "trace/parse/hashes.generated.ts" },
];
const HEADER = "// Generated from the .lua files by `npm run lua`. Do not edit.\n";

/**
 * The lines of a file without comments. Each include is expanded where a script first names it.
 *
 * @param {string} path
 * @param {(path: string) => string} read
 * @param {Set<string>} included
 * @returns {string[]}
 */
function expand(path, read, included) {
  if (included.has(path)) return [];
  included.add(path);
  const code = read(path).replace(/^--\[\[[\s\S]*?\]\]/gm, "");
  return code.split(/\r?\n/).flatMap((line) => {
    const name = /^\s*--- @include "(.+)"$/.exec(line)?.[1];
    if (name !== undefined) return expand(join(dirname(path), `${name}.lua`), read, included);
    if (line.includes("@include")) throw new Error(`${path}: expected --- @include "path", found ${line}`);
    return /^\s*(--|$)/.test(line) ? [] : [line];
  });
}

/**
 * @param {(path: string) => string} read returns the text of a Lua file
 * @returns {Map<string, string>} the source of each module, by path
 */
export function generateLuaModules(read = (path) => readFileSync(path, "utf8")) {
  const modules = new Map();
  for (const { folder, scriptModule, hashModule } of FOLDERS) {
    let source = `${HEADER}import { script } from "${scriptModule}";\n`;
    let hashes = `${HEADER}export const SCRIPT_HASHES = {\n`;
    const files = readdirSync(join(LIB, folder)).filter((file) => file.endsWith(".lua"));
    for (const file of files.sort()) {
      const name = basename(file, ".lua").toUpperCase().replaceAll("-", "_");
      const lua = expand(join(LIB, folder, file), read, new Set()).join("\n");
      source += `\nexport const ${name} = script(\`\n${lua.replace(/\\|`|\$\{/g, "\\$&")}\`);\n`;
      hashes += `  ${name}: "${createHash("sha1").update(`\n${lua}`).digest("hex")}",\n`;
    }
    // A trace recognizes the console's own scripts by their SHA-1.
    if (hashModule !== undefined) modules.set(join(LIB, hashModule), `${hashes}};\n`);
    modules.set(join(LIB, folder, "scripts.generated.ts"), source);
  }
  return modules;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [path, source] of generateLuaModules()) writeFileSync(path, source);
}
