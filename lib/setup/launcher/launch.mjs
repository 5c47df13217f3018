import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { readSettings, requireSettings, setSettings } from "../../config/settings.mjs";
import { TARGET_SETTINGS } from "../../config/sources.mjs";
import { serve } from "../../server/http/serve.mjs";
import { PLACEHOLDER } from "../build-path.mjs";
import { requireRedis } from "../redis.mjs";
import { printError, surviveClosedOutput } from "../sentences.mjs";
import { systemDataFolder } from "./data-folder.mjs";
import { helpLines, readFlags } from "./flags.mjs";

/** The packed console: `lib`, `.next` and the packages that Next loads. */
const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
/** Bundle of lib/cli/main.ts. */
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
  try {
    if (words.length > 0 && !words[0].startsWith("-")) {
      chooseDataFolder();
      // Reads the words itself, from `process.argv`.
      await import(pathToFileURL(COMMANDS).href);
    } else await run(readFlags(words));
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

/** @param {ReturnType<typeof readFlags>} request */
async function run(request) {
  if (request.kind === "help") return console.log(helpLines().join("\n"));
  if (request.kind === "version")
    return console.log(JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")).version);
  const options = Object.entries(request.settings);
  for (const [variable, value] of options) setVariable(variable, value);
  setSettings(Object.fromEntries(options.filter(([variable]) => TARGET_SETTINGS.includes(variable))));
  if (!process.env.REDLOCK_ENV_FILE) {
    // Another program's `.env` in the current folder often has its own HOST and PORT.
    process.env.HOST ||= "127.0.0.1";
    process.env.PORT ||= "3000";
  }
  chooseDataFolder();
  const settings = requireSettings(process.cwd(), process.env);
  if (settings.nodes === null && settings.clusters === null)
    requireRedis("npx redlock-console --nodes redis://host1:6379,redis://host2:6379,redis://host3:6379");
  // Otherwise Next would need next.config.js, and the tools that read it.
  const files = readFileSync(join(ROOT, ".next/required-server-files.json"), "utf8");
  const { config } = JSON.parse(files.replaceAll(PLACEHOLDER, settings.basePath));
  process.env.__NEXT_PRIVATE_STANDALONE_CONFIG = JSON.stringify(config);
  await serve(ROOT, settings, { verb: "npx" });
}

/** Sets a variable in place of the one that the shell has, in any letter case, as a value or as a file. */
function setVariable(variable, value) {
  const base = variable.replace(/_FILE$/, "");
  for (const name of Object.keys(process.env))
    if (variable !== "REDLOCK_ENV_FILE" && [base, `${base}_FILE`].includes(name.toUpperCase()))
      delete process.env[name];
  process.env[variable] = value;
}

/** Unlike a checkout, an installed console has no folder of its own for data. */
function chooseDataFolder() {
  if (readSettings(process.cwd(), process.env).sources.has("REDLOCK_DATA_DIR")) return;
  const { platform, env } = process;
  if (env.REDLOCK_DATA_DIR !== undefined)
    console.error("Warning: REDLOCK_DATA_DIR is empty in the environment, and is ignored.");
  process.env.REDLOCK_DATA_DIR = systemDataFolder({ platform, home: homedir(), env });
}
