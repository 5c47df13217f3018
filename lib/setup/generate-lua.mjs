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
 * The parts of a file between its includes, and those of the includes, without comments. Each include is expanded where a script first names it.
 *
 * @param {string} path
 * @param {(path: string) => string} read
 * @param {Set<string>} included
 * @returns {{ path: string, code: string }[]}
 */
function expand(path, read, included) {
  if (included.has(path)) return [];
  included.add(path);
  const code = read(path).replace(/^--\[\[[\s\S]*?\]\]/gm, "");
  // The odd parts are the names of includes.
  return code.split(/^[ \t]*--- @include "(.+)"\r?$/m).flatMap((part, index) => {
    if (index % 2 === 1) return expand(join(dirname(path), `${part}.lua`), read, included);
    const lines = part.split(/\r?\n/);
    const wrong = lines.find((line) => line.includes("@include"));
    if (wrong !== undefined) throw new Error(`${path}: expected --- @include "path", found ${wrong}`);
    const kept = lines.filter((line) => !/^\s*(--|$)/.test(line));
    return kept.length === 0 ? [] : [{ path, code: kept.join("\n") }];
  });
}

/** @param {string} path @returns {string} */
function toName(path) {
  return basename(path, ".lua").toUpperCase().replaceAll("-", "_");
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
    /** @type {Map<string, string>} the constant of each included part, which all scripts share */
    const constants = new Map();
    for (const file of files.sort()) {
      const [name, own] = [toName(file), join(LIB, folder, file)];
      const parts = expand(own, read, new Set());
      const texts = parts.map(({ path, code }) => {
        const text = code.replace(/\\|`|\$\{/g, "\\$&");
        if (path === own) return text;
        if (!constants.has(code)) {
          constants.set(code, `${toName(path)}_${constants.size}`);
          source += `\nconst ${constants.get(code)} = \`${text}\`;\n`;
        }
        return `\${${constants.get(code)}}`;
      });
      const lua = parts.map(({ code }) => code).join("\n");
      source += `\nexport const ${name} = script(\`\n${texts.join("\n")}\`);\n`;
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
