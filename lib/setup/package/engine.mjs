// The engine for other programs: one CommonJS build, ES modules that only re-export it so that both have the same classes, and its types.

import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProgram } from "../children.mjs";
import { SetupError } from "../sentences.mjs";

/** Entry files by the names under which programs import them. */
const ENTRIES = {
  index: "lib/engine/package.ts",
  testing: "lib/engine/testing/package.ts",
  compat: "lib/engine/compat/index.ts",
};

/**
 * @param {string} root the project's folder, its packages installed
 * @param {string} target
 * @returns {Promise<void>}
 */
export async function bundleEngine(root, target) {
  await bundleCode(root, target);
  await bundleTypes(root, target);
  const load = createRequire(join(target, "index.cjs"));
  for (const name of Object.keys(ENTRIES)) {
    const lines = reexports(load(`./${name}.cjs`), `./${name}.cjs`);
    writeFileSync(join(target, `${name}.mjs`), lines);
    writeFileSync(join(target, `${name}.d.mts`), `export type * from "./${name}.cjs";\n${lines}`);
  }
}

/**
 * Writes the CommonJS files only.
 *
 * @param {string} root
 * @param {string} target
 * @returns {Promise<void>}
 */
export async function bundleCode(root, target) {
  const { build } = await import("rolldown");
  await build({
    input: Object.fromEntries(Object.entries(ENTRIES).map(([name, file]) => [name, join(root, file)])),
    platform: "node",
    external: ["ioredis"],
    resolve: { alias: { "@": root } },
    transform: { target: "node26" },
    output: {
      dir: target,
      format: "cjs",
      exports: "named",
      entryFileNames: "[name].cjs",
      chunkFileNames: "shared.cjs",
    },
  });
}

/** A name for the default export is needed, since tools differ in what the default import of a CommonJS file is. */
function reexports(exported, file) {
  const names = Object.keys(exported).filter((name) => name !== "default");
  const main = names.find((name) => exported[name] === exported.default);
  return `export { ${[...names, ...(main === undefined ? [] : [`${main} as default`])].join(", ")} } from "${file}";\n`;
}

async function bundleTypes(root, target) {
  const [{ build }, { dts }] = await Promise.all([import("rolldown"), import("rolldown-plugin-dts")]);
  const folder = mkdtempSync(join(tmpdir(), "redlock-console-types-"));
  try {
    await emitTypes(root, folder);
    const entries = Object.entries(ENTRIES).map(([name, file]) => [name, join(folder, file.replace(/ts$/, "d.ts"))]);
    await build({
      input: Object.fromEntries(entries),
      external: ["ioredis", /^node:/],
      resolve: { alias: { "@": folder }, extensions: [".d.ts"], extensionAlias: { ".mjs": [".d.mts"] } },
      plugins: [dts({ dtsOnly: true, generator: "oxc", tsconfig: false })],
      output: { dir: target, format: "es", chunkFileNames: "shared.d.ts" },
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  for (const name of readdirSync(target).filter((file) => file.endsWith(".d.ts"))) {
    const path = join(target, name);
    writeFileSync(path, readFileSync(path, "utf8").replaceAll(/(from "\.\/\w+)\.js"/g, '$1.cjs"'));
    renameSync(path, path.replace(/ts$/, "cts"));
  }
}

/** One declaration file per source file. */
async function emitTypes(root, folder) {
  const config = join(folder, "tsconfig.json");
  const options = { noEmit: false, declaration: true, emitDeclarationOnly: true, incremental: false, plugins: [] };
  const paths = {
    paths: { "@/*": [join(root, "*")] },
    typeRoots: [join(root, "node_modules/@types")],
    types: ["node"],
  };
  writeFileSync(
    config,
    JSON.stringify({
      extends: join(root, "tsconfig.json"),
      compilerOptions: { ...options, ...paths, rootDir: root, outDir: folder },
      include: [],
      files: Object.values(ENTRIES).map((file) => join(root, file)),
    }),
  );
  const { code, output } = await runProgram(process.execPath, [
    join(root, "node_modules/typescript/bin/tsc"),
    "-p",
    config,
  ]);
  if (code !== 0) throw new SetupError(`The engine's type declarations could not be generated:\n${output}`);
}
