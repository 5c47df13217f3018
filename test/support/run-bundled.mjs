// For the programs behind `npm run bench`, `fault`, `lab` and `simulate`.

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { inspect } from "node:util";
import { bundle } from "../../lib/setup/bundle.mjs";

/** The project's folder. */
export const ROOT = fileURLToPath(new URL("../..", import.meta.url)).replace(/\/$/, "");

/** A new folder for bundles, below the packages that are not bundled. */
export function makeBundleFolder() {
  const cache = join(ROOT, "node_modules", ".cache");
  mkdirSync(cache, { recursive: true });
  return mkdtempSync(join(cache, "redlock-bundle-"));
}

/**
 * Bundles programs, loads the first of them and ends this process when `run` is through. What goes wrong is printed.
 *
 * @param {Readonly<Record<string, string>>} programs files below the project's folder, by name
 * @param {(exports: any, pathOf: (name: string) => string) => Promise<number | void>} run comes back with the exit code; 0 when left out
 * @returns {Promise<never>}
 */
export async function runBundled(programs, run) {
  const outDir = makeBundleFolder();
  /** @param {string} name */
  const pathOf = (name) => join(outDir, `${name}.mjs`);
  let exitCode = 1;
  try {
    await bundle(ROOT, programs, outDir);
    const [first = ""] = Object.keys(programs);
    exitCode = (await run(await import(pathToFileURL(pathOf(first)).href), pathOf)) ?? 0;
  } catch (error) {
    process.stderr.write(`${inspect(error)}\n`);
  } finally {
    rmSync(outDir, { recursive: true, force: true });
  }
  // Not left to Node.js, which was seen to spin for ever while it tore down its handles after a run with many broken connections.
  process.exit(exitCode);
}
