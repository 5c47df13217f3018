// @ts-check
// Runs the test runners. Prints their failures, a summary, and one line with the sum of their results.

import { randomInt } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProgram } from "./children.mjs";
import { findProgram } from "./programs/find.mjs";
import {
  failure,
  resultOfExit,
  resultOfPlaywright,
  resultOfSkipped,
  resultOfVitest,
  summaryOf,
  withErrorFromOutput,
} from "./reports.mjs";
import { lastLines, printError, withProgress } from "./sentences.mjs";
import { createTemporaryFolder } from "./temporary-folder.mjs";

/** Has the whole output and the report of each step. */
const RESULTS = "test-results";
const SHOWN_LINES_MAX = 80;
const STEP_MS_MAX = 90 * 60_000;

/**
 * @typedef {import("./reports.mjs").Result} Result
 * @typedef {(script: string, args: readonly string[], env?: Record<string, string>) => Promise<number>} RunTool runs a script in node_modules
 * @typedef {{ name: string, run: (tool: RunTool, report: string, root: string) => Promise<Result> }} Step
 * @typedef {() => Promise<string>} PrepareBrowser builds the pages, and finds a browser
 * @typedef {Promise<{ browser: string } | { error: string }>} Build
 */

/** @type {readonly Step[]} */
const SOURCE_CHECKS = [
  { name: "lint", run: async (tool) => resultOfExit(await tool("@biomejs/biome/bin/biome", ["check", "."])) },
  {
    name: "types",
    async run(tool) {
      // Typegen writes the types of the routes, which a fresh checkout does not have.
      const typegen = await tool("next/dist/bin/next", ["typegen"]);
      // Not incremental: after a change in the JavaScript of lib/setup, tsc 7.0 repeats errors that were fixed.
      return resultOfExit(typegen || (await tool("typescript/bin/tsc", ["--noEmit", "--incremental", "false"])));
    },
  },
];

/** @type {Step} */
const UNUSED_CODE = {
  name: "unused code",
  run: async (tool) => resultOfExit(await tool("knip/bin/knip.js", ["--no-progress"])),
};

/**
 * `npm run check`.
 *
 * @param {string} root the project's folder, its packages installed
 * @returns {Promise<number>} exit code
 */
export function runCheck(root) {
  return runLanes(root, {}, [[vitest("unit"), UNUSED_CODE], SOURCE_CHECKS]);
}

/** `npm test`. @param {string} root @param {PrepareBrowser} prepareBrowser @returns {Promise<number>} */
export function runTests(root, prepareBrowser) {
  const { TEST_SHUFFLE } = process.env;
  if (TEST_SHUFFLE) console.log(`The order is shuffled. To repeat it, set TEST_SHUFFLE=${TEST_SHUFFLE}.`);
  const build = findProgram("chromium") ? startBuild(prepareBrowser) : null;
  const browser = build ? playwright("e2e", build) : skipped(["e2e"], "no browser");
  const folders = ["integration", "isolated"];
  const withServers = findProgram("redis-7") ? vitest(...folders) : skipped(folders, "no Redis 7 or later");
  // The second lane only computes, so it uses the time in which the first one waits.
  // The build and the type check both write to `.next`.
  return runLanes(root, {}, [
    [browser, withServers],
    [vitest("unit", "component"), ...SOURCE_CHECKS.map((step) => after(build, step))],
  ]);
}

/** `npm run test:ci`. @param {string} root @param {PrepareBrowser} prepareBrowser @returns {Promise<number>} */
export function runCiTests(root, prepareBrowser) {
  const lanes = [
    [playwright("ci", startBuild(prepareBrowser)), vitest("ci", "console")],
    [vitest("simulation"), UNUSED_CODE],
  ];
  return runLanes(root, {}, lanes, [vitest("guard")]);
}

/** `npm run soak`. @param {string} root @param {PrepareBrowser} prepareBrowser @returns {Promise<number>} */
export function runSoak(root, prepareBrowser) {
  const TEST_SEED = process.env.TEST_SEED ?? String(randomInt(2 ** 31));
  console.log(`To repeat the random inputs, set TEST_SEED=${TEST_SEED}.`);
  const build = startBuild(prepareBrowser);
  const inBrowser = [playwright("soak", build), playwright("load", build)];
  return runLanes(root, { TEST_SEED }, [[after(build, vitest("soak")), vitest("load"), ...inBrowser]]);
}

/** @param {PrepareBrowser} prepareBrowser @returns {Build} */
function startBuild(prepareBrowser) {
  return prepareBrowser().then(
    (browser) => ({ browser }),
    (error) => {
      printError(error);
      return { error: String(error) };
    },
  );
}

/** @param {Build | null} build @param {Step} step @returns {Step} starts once the build has ended */
function after(build, step) {
  return { ...step, run: (...args) => Promise.resolve(build).then(() => step.run(...args)) };
}

/**
 * @param {string} root
 * @param {Record<string, string>} env
 * @param {readonly (readonly Step[])[]} lanes run side by side, each step after step
 * @param {readonly Step[]} [last] run after the lanes, with the machine to themselves
 * @returns {Promise<number>} exit code
 */
async function runLanes(root, env, lanes, last = []) {
  mkdirSync(join(root, RESULTS), { recursive: true });
  const temporary = createTemporaryFolder();
  /** @param {readonly Step[]} steps */
  const runLane = (steps) =>
    Array.fromAsync(steps, (step) =>
      withProgress(step.name, () => runStep(root, { ...env, TMPDIR: temporary.path }, step)),
    );
  const done = await Promise.all(lanes.map(runLane))
    .then(async (rows) => [...rows, await runLane(last)])
    .finally(temporary.remove);
  const { text, failed } = summaryOf(done.flat());
  console.log(`\n${text}`);
  return failed === 0 ? 0 : 1;
}

/** @param {string} root @param {Record<string, string>} shared @param {Step} step */
async function runStep(root, shared, { name, run }) {
  const file = join(RESULTS, name.replace(/\W+/g, "-"));
  const report = join(root, `${file}.json`);
  rmSync(report, { force: true });
  let log = "";
  /** @type {RunTool} */
  const tool = async (script, args, own) => {
    const env = { ...process.env, NEXT_TELEMETRY_DISABLED: "1", NO_COLOR: "1", ...shared, ...own };
    // Each tool sets its own mode.
    Reflect.deleteProperty(env, "NODE_ENV");
    const words = [join(root, "node_modules", script), ...args];
    const { code, output } = await runProgram(process.execPath, words, { cwd: root, env, limitMs: STEP_MS_MAX });
    log += output;
    return code;
  };
  const startedAt = performance.now();
  const outcome = await run(tool, report, root);
  const result = withErrorFromOutput(outcome, name, log);
  writeFileSync(join(root, `${file}.log`), log);
  if (result.failed > 0 && log !== "") {
    // Vitest lists its failures after the servers' logs.
    const from = log.search(/^.*(Failed (Suites|Tests)|Unhandled Errors)/m);
    const shown = from < 0 ? lastLines(log, SHOWN_LINES_MAX) : log.slice(from);
    console.log(`\n── ${name} failed. The whole output is in ${file}.log.\n${shown}\n`);
  }
  return { name, result, seconds: (performance.now() - startedAt) / 1000 };
}

/** @param {string[]} projects of vitest.config.ts @returns {Step} */
function vitest(...projects) {
  return {
    name: projects.join(", "),
    async run(tool, report, root) {
      const args = ["run", ...projects.map((project) => `--project=${project}`)];
      args.push("--reporter=default", "--reporter=json", `--outputFile.json=${report}`);
      const code = await tool("vitest/vitest.mjs", args);
      return resultOfVitest(readReport(report), code, root);
    },
  };
}

/**
 * Replaces a step whose program is missing, and counts its files.
 *
 * @param {readonly string[]} folders in `test`
 * @param {string} reason
 * @returns {Step}
 */
function skipped(folders, reason) {
  return {
    name: folders.join(", "),
    async run(_tool, _report, root) {
      const files = folders.flatMap((folder) =>
        readdirSync(join(root, "test", folder), { recursive: true, encoding: "utf8" })
          .filter((file) => /\.(test|spec)\.ts$/.test(file))
          .map((file) => join("test", folder, file)),
      );
      return resultOfSkipped(files.sort(), reason, Boolean(process.env.CI));
    },
  };
}

/**
 * Without built pages only this step fails: the others still run.
 *
 * @param {string} project of playwright.config.ts
 * @param {Build} build
 * @returns {Step}
 */
function playwright(project, build) {
  return {
    name: `${project} in the browser`,
    async run(tool, report) {
      const built = await build;
      if ("error" in built) return { ...resultOfExit(1), failures: [failure("build", "", built.error)] };
      const env = { CHROMIUM_PATH: built.browser, PLAYWRIGHT_JSON_OUTPUT_FILE: report };
      const code = await tool("@playwright/test/cli.js", ["test", `--project=${project}`, "--reporter=list,json"], env);
      return resultOfPlaywright(readReport(report), code);
    },
  };
}

/** @param {string} path */
function readReport(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    return null; // The runner crashed before the report was complete. That is counted as a failure.
  }
}
