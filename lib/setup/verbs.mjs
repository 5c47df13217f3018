import { dirname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { ensureBuild } from "./build.mjs";
import { bundleDemonstrationClient, bundleLabClient } from "./bundle.mjs";
import { runCheck, runCiTests, runSoak, runTests } from "./check.mjs";
import { endWithSignals, runProgram } from "./children.mjs";
import { ensureCliBundle } from "./cli-bundle.mjs";
import { ensureDependencies } from "./dependencies.mjs";
import { withLock } from "./lock.mjs";
import { makeDist, pack } from "./package/make.mjs";
import { ensureEmbeddedServer, ensurePrograms } from "./programs/ensure.mjs";
import { pathForTests, requireProgram } from "./programs/find.mjs";
import { ALL_PROGRAMS } from "./programs/table.mjs";
import { failure } from "./reports.mjs";
import { printError, SetupError, surviveClosedOutput } from "./sentences.mjs";
import { findTestFile, runTestFile } from "./test-file.mjs";

const ROOT = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

/** @typedef {readonly import("./programs/table.mjs").ProgramName[]} Programs */

/** @type {Programs} */
const REDIS = ["redis", "redis-cli"];
/** @type {Programs} `npm test` cannot run without these. */
const TEST_PROGRAMS = [...REDIS, "openssl"];
/** @type {Programs} Without one of these, `npm test` skips the tests that need it. */
const OPTIONAL_TEST_PROGRAMS = ["redis-7", "postgres", "chromium"];
/** @type {Programs} The tests replay recordings of these. */
const FRAMEWORKS = ["python-frameworks", "python-pip", "sidekiq", "java-frameworks", "maven", "go-frameworks"];
/** @type {Record<string, Programs>} What a benchmark needs besides Redis. */
const BENCH_PROGRAMS = {
  page: ["chromium"],
  clients: ["chromium"],
  history: ["postgres"],
  holds: ["postgres"],
  frameworks: ["haproxy", "php", "python", ...FRAMEWORKS],
};

const SOAK_PROGRAMS = ALL_PROGRAMS.filter((name) => !FRAMEWORKS.includes(name));
const SOAK_ONLY_PROGRAMS = ["firefox", "apache"];
const CI_PROGRAMS = SOAK_PROGRAMS.filter((name) => !SOAK_ONLY_PROGRAMS.includes(name));

/** @type {Record<string, Programs>} What one test file may need, by its first folder in `test`. */
const FILE_PROGRAMS = {
  unit: [],
  isolated: [...TEST_PROGRAMS, "redis-7"],
  integration: [...TEST_PROGRAMS, "redis-7", "postgres"],
  e2e: [...TEST_PROGRAMS, "chromium"],
  ci: CI_PROGRAMS,
  soak: SOAK_PROGRAMS,
};

/** What each npm script does. @type {Record<string, () => Promise<number | undefined>>} a number is the exit code */
const VERBS = {
  start: () => runCli([]),
  dev: () => runCli([], { dev: true }),
  test: () =>
    process.argv.length > 3 ? testOneFile() : testWith(runTests, "local", TEST_PROGRAMS, OPTIONAL_TEST_PROGRAMS),
  "test:ci": () => testWith(runCiTests, "release", CI_PROGRAMS),
  soak: () => testWith(runSoak, "release", SOAK_PROGRAMS),
  check,
  config: () => runCli(["config"]),
  password: () => runCli(["password"]),
  build,
  package: makePackages,
  prepare,
  dependencies: installAll,
  programs: getPrograms,
  screenshots: () => tool("test/support/browser/screenshots.mjs", [...REDIS, "chromium"]),
  fault: () => tool("test/tools/fault/main.mjs"),
  lab: () => tool("test/tools/lab/main.mjs"),
  simulate: () => tool("test/tools/simulation/main.mjs"),
  versions: () => tool("test/tools/versions/main.mjs", process.argv.length < 4 ? ["redis"] : []),
  bench: () => tool("test/tools/bench/main.mjs", [...REDIS, ...(BENCH_PROGRAMS[process.argv[3] ?? ""] ?? [])]),
};

/**
 * Runs one verb. A failure is printed as a sentence and sets a non-zero exit code.
 *
 * @param {string | undefined} verb
 * @returns {Promise<void>}
 */
export async function run(verb) {
  surviveClosedOutput();
  process.chdir(ROOT);
  try {
    if (!Object.hasOwn(VERBS, verb ?? "")) {
      throw new SetupError(`Specify a command: ${Object.keys(VERBS).join(", ")}. Example: npm start`);
    }
    process.exitCode = (await VERBS[verb]()) ?? 0;
  } catch (error) {
    printError(error);
    // The last line of a test run always has the result.
    if (["test", "test:ci", "soak", "check"].includes(verb ?? ""))
      console.log(`failed: ${failure("set-up", "", String(error))}\n0 passed, 1 failed`);
    process.exitCode = 1;
  }
}

/**
 * Runs lib/cli in this process, as the installed command does.
 *
 * @param {readonly string[]} command precedes the user's arguments
 * @returns {Promise<never>}
 */
async function runCli(command, { dev = false } = {}) {
  const leaveSignals = endWithSignals();
  const file = await ensureCliBundle(ROOT, "product");
  leaveSignals();
  // The mode depends on the command only, not on NODE_ENV of the shell.
  process.env.NODE_ENV = dev ? "development" : "production";
  const { main } = await import(pathToFileURL(file).href);
  const host = { root: ROOT, installed: false, dev, prepare: (config) => prepareServer(config, dev) };
  process.exit(await main([...command, ...process.argv.slice(3)], host));
}

/**
 * @param {{ nodes: unknown, clusters: unknown, basePath: string }} config
 * @param {boolean} dev
 */
async function prepareServer(config, dev) {
  const leaveSignals = endWithSignals();
  const results = await Promise.allSettled([
    ensureEmbeddedServer(config, dev ? "npm run dev --" : "npm start --"),
    withLock(ROOT, async () => {
      if (dev) await Promise.all([bundleLabClient(ROOT), bundleDemonstrationClient(ROOT)]);
      else await ensureBuild(ROOT);
    }),
  ]);
  // An error ends this process, so it waits for both steps. Otherwise the other step's program would keep running.
  for (const result of results) if (result.status === "rejected") throw result.reason;
  leaveSignals();
}

/** Always builds, even if nothing has changed. */
async function build() {
  endWithSignals();
  await withLock(ROOT, async () => {
    await ensureDependencies(ROOT, "product");
    await ensureBuild(ROOT, { kind: "release", force: true });
  });
  // A built checkout must start without writing to its folder.
  await ensureCliBundle(ROOT, "product");
  return 0;
}

async function makePackages() {
  await buildDist();
  for (const file of await pack(ROOT)) console.log(`Created ${file}`);
  return 0;
}

/** npm runs this after every `npm ci` too. Only when it packs the project, to install it from its repository, does it set this variable. */
async function prepare() {
  if (process.env.npm_package_resolved !== undefined) await buildDist();
  return 0;
}

async function buildDist() {
  endWithSignals();
  await withLock(ROOT, async () => {
    await ensureDependencies(ROOT, "product");
    await ensureBuild(ROOT, { kind: "release" });
    await makeDist(ROOT);
  });
}

/** Gets the programs that are named after the verb, or those of the tests, and prints their paths. */
async function getPrograms() {
  endWithSignals();
  const words = new Set(process.argv.slice(3));
  const names = words.size === 0 ? CI_PROGRAMS : ALL_PROGRAMS.filter((name) => words.has(name));
  if (names.length < words.size) throw new SetupError(`Unknown program. Choose from: ${ALL_PROGRAMS.join(", ")}.`);
  await ensurePrograms(names);
  for (const name of names) console.log(requireProgram(name));
  return 0;
}

/**
 * @param {typeof runTests} runner
 * @param {import("./build.mjs").BuildKind} kind `release` if a test makes the package, which would replace a local build
 * @param {Programs} programs
 * @param {Programs} [optional] the run continues without these
 */
async function testWith(runner, kind, programs, optional = []) {
  endWithSignals();
  await ensureCliBundle(ROOT, "all");
  await ensurePrograms(programs);
  for (const name of optional) await ensurePrograms([name]).catch(printError);
  const prepareBrowser = async () => {
    await withLock(ROOT, () => ensureBuild(ROOT, { kind }));
    return requireProgram("chromium");
  };
  return runner(ROOT, prepareBrowser);
}

/** Sets up what the test file after the verb needs, and runs it with the remaining arguments. */
async function testOneFile() {
  endWithSignals();
  const [given = "", ...options] = process.argv.slice(3);
  // npm runs a script in the project's folder, and passes the user's folder in this variable.
  const file = findTestFile(ROOT, given, process.env.INIT_CWD ?? ROOT);
  const programs = FILE_PROGRAMS[file.folder] ?? [];
  const kind = file.folder === "e2e" ? "local" : "release";
  await ensureCliBundle(ROOT, "all");
  await ensurePrograms(programs);
  if (programs.includes("chromium")) await withLock(ROOT, () => ensureBuild(ROOT, { kind }));
  return runTestFile(ROOT, file, options);
}

async function installAll() {
  endWithSignals();
  await withLock(ROOT, () => ensureDependencies(ROOT, "all"));
  return 0;
}

async function check() {
  await installAll();
  return runCheck(ROOT);
}

/**
 * Runs a program for tests, measurements or screenshots, with the arguments after the verb.
 *
 * @param {string} program
 * @param {Programs} [programs] that it starts. With Chromium, the pages are built too
 */
async function tool(program, programs = REDIS) {
  endWithSignals();
  await withLock(ROOT, async () => {
    await ensureDependencies(ROOT, "all");
    if (programs.includes("chromium")) await ensureBuild(ROOT, { kind: "release" });
  });
  await ensurePrograms(programs);
  const env = { ...process.env, PATH: pathForTests() };
  const words = process.argv.slice(3);
  const { code } = await runProgram(process.execPath, [program, ...words], { cwd: ROOT, env, output: "show" });
  return code;
}
