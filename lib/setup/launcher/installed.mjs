import { readFileSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { PLACEHOLDER } from "../build-path.mjs";
import { cacheRoot, isOwnFolder } from "../cache.mjs";
import { endWithSignals } from "../children.mjs";
import { printError, surviveClosedOutput } from "../sentences.mjs";
import { findCliProgram } from "./program.mjs";

/** The packed console: `lib`, `.next` and the packages that Next loads. */
const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
/** Bundle of lib/cli. */
const COMMANDS = join(ROOT, "commands/main.mjs");

const PARENT_CHECK_MS = 500;

/**
 * Runs the command `redlock-console`. The current folder stays the user's, so that relative paths mean what the user typed.
 *
 * @param {readonly string[]} words after the name of the command
 * @returns {Promise<void>}
 */
export async function launch(words) {
  surviveClosedOutput();
  process.env.NODE_ENV = "production";
  globalThis.__redlockPrograms = ROOT;
  endWithNpm();
  // Others could plant code in Node's default, the temporary folder, and in the home folder that `sudo` passes on.
  if (isOwnFolder(cacheRoot())) enableCompileCache(`${cacheRoot()}/compiled`);
  try {
    const { main } = await import(pathToFileURL(COMMANDS).href);
    process.exit(await main(words, { root: ROOT, installed: true, program: findCliProgram(), dev: false, prepare }));
  } catch (error) {
    printError(error);
    process.exitCode = 1;
  }
}

/** Ends when npm does: `npx` passes SIGTERM only to the shell between itself and this process. */
function endWithNpm() {
  if (process.env.npm_lifecycle_event === undefined) return;
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, PARENT_CHECK_MS);
  timer.unref();
}

/** @param {{ nodes: unknown, clusters: unknown, basePath: string }} settings */
async function prepare(settings) {
  const leaveSignals = endWithSignals();
  const { ensureEmbeddedServer } = await import("../programs/ensure.mjs");
  await ensureEmbeddedServer(settings, findCliProgram());
  leaveSignals();
  // Otherwise Next would need next.config.js, and the tools that read it.
  const files = readFileSync(join(ROOT, ".next/required-server-files.json"), "utf8");
  const { config } = JSON.parse(files.replaceAll(PLACEHOLDER, settings.basePath));
  process.env.__NEXT_PRIVATE_STANDALONE_CONFIG = JSON.stringify(config);
}
