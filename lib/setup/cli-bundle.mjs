// The cached bundle of lib/cli, which the npm scripts of a checkout run.

import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { fingerprintOf } from "./build.mjs";
import { runProgram } from "./children.mjs";
import { ensureDependencies, isInstalled } from "./dependencies.mjs";
import { withLock } from "./lock.mjs";
import { lastLines, SetupError } from "./sentences.mjs";

const SOURCES = ["lib", "package.json", "package-lock.json", "tsconfig.json"];
/** Not in `.next`, which `next build` clears while the bundle is running. */
const CACHE = "node_modules/.cache/redlock-console-cli";
const BUNDLE_TIMEOUT_MS = 300_000;
const OUTPUT_LINES = 40;

/**
 * Installs the packages and bundles lib/cli, unless both are up to date. Prints nothing to standard output.
 *
 * @param {string} root the project's folder
 * @param {import("./dependencies.mjs").Scope} scope the packages to install
 * @returns {Promise<string>} the module that exports `main`
 * @throws {SetupError}
 */
export async function ensureCliBundle(root, scope) {
  // Checked before locking, so that `npm run config` does not wait for another process's build.
  if (!isInstalled(root, scope)) await withLock(root, () => ensureDependencies(root, scope));
  const cache = join(root, CACHE);
  const folder = join(cache, fingerprintOf(root, SOURCES));
  const file = join(folder, "main.mjs");
  if (existsSync(file)) return file;
  try {
    mkdirSync(cache, { recursive: true });
    await withLock(cache, async () => {
      if (existsSync(file)) return;
      for (const name of readdirSync(cache)) rmSync(join(cache, name), { recursive: true, force: true });
      const draft = mkdtempSync(join(cache, "draft-"));
      await runBundler(root, draft);
      // mkdtemp makes a private folder, but a service may run as another user than the one who built it.
      chmodSync(draft, statSync(cache).mode);
      // Atomic, because readers take no lock.
      renameSync(draft, folder);
    });
  } catch (error) {
    if (error.syscall === undefined) throw error;
    throw new SetupError(
      `Cannot write to ${cache} (${error.code}). Make it writable, or run \`npm run build\` as its owner.`,
    );
  }
  return file;
}

/**
 * Uses a child process, so that the server does not keep the bundler in memory.
 *
 * @param {string} root
 * @param {string} outDir
 */
async function runBundler(root, outDir) {
  const script = "const [, url, ...args] = process.argv; import(url).then(({ bundleCli }) => bundleCli(...args));";
  const args = ["-e", script, new URL("bundle.mjs", import.meta.url).href, root, outDir];
  const env = { ...process.env, NODE_ENV: "production" };
  const { code, output } = await runProgram(process.execPath, args, { env, limitMs: BUNDLE_TIMEOUT_MS });
  if (code !== 0) throw new SetupError(`Bundling lib/cli failed:\n${lastLines(output, OUTPUT_LINES)}`);
}
