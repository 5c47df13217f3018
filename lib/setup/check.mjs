// `npm run check`, `npm test` and `npm run soak`: run the test runners, then print one line with the sum of their results.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProgram, undoAtEnd } from "./children.mjs";
import { resultOfExit, resultOfPlaywright, resultOfVitest, summaryOf } from "./reports.mjs";
import { printError, SetupError } from "./sentences.mjs";

/**
 * Format and lint, types, unused code, and the unit tests. Component tests take longer and only run in `npm test`.
 *
 * @param {string} root the project's folder, its packages installed
 * @returns {Promise<number>} exit code
 */
export function runCheck(root) {
  return runSteps(root, process.env, (tools) => [vitest(tools, "unit", ["unit"]), ...startSourceChecks(tools)]);
}

/**
 * The check, component tests, integration tests on real redis-server processes, and browser tests on the built console.
 *
 * @param {string} root the project's folder, its packages installed
 * @param {PrepareBrowser} prepareBrowser
 * @returns {Promise<number>} exit code
 */
export function runTests(root, prepareBrowser) {
  return runWithBrowser(root, prepareBrowser, (tools, problem) => [
    vitest(tools, "unit, component", ["unit", "component"]),
    ...startSourceChecks(tools),
    vitest(tools, "integration", ["integration", "isolated"]),
    browserTests(tools, "browser", problem),
  ]);
}

/**
 * The long tests: many random schedules and faults, every scenario, and minutes in the browser.
 *
 * @param {string} root the project's folder, its packages installed
 * @param {PrepareBrowser} prepareBrowser
 * @returns {Promise<number>} exit code
 */
export function runSoak(root, prepareBrowser) {
  const steps = (tools, problem) => [
    vitest(tools, "soak", ["soak", "soak-load", "soak-heavy"]),
    browserTests(tools, "soak", problem),
  ];
  return runWithBrowser(root, prepareBrowser, steps, { SOAK: "1" });
}

/**
 * Finds a browser and builds the pages. When that fails, only the browser tests fail: the others still run.
 *
 * @typedef {() => Promise<string>} PrepareBrowser
 */

/** @param {string} root @param {PrepareBrowser} prepareBrowser @param {(tools: Tools, problem: string | null) => Step[]} stepsOf */
async function runWithBrowser(root, prepareBrowser, stepsOf, more = {}) {
  let problem = null;
  const env = { ...process.env, ...more };
  try {
    env.CHROMIUM_PATH = await prepareBrowser();
  } catch (error) {
    printError(error);
    problem = error instanceof SetupError ? error.message : String(error);
  }
  return runSteps(root, env, (tools) => stepsOf(tools, problem));
}

/** With `kept`, `node` adds the output to it instead of showing it. @typedef {{ node: (script: string, args: string[], env?: NodeJS.ProcessEnv, kept?: string[]) => Promise<number>, report: (name: string) => string, root: string }} Tools */
/** @typedef {{ name: string, run: () => Promise<import("./reports.mjs").Result>, note?: string }} Step */

async function runSteps(root, env, stepsOf) {
  const folder = mkdtempSync(join(tmpdir(), "redlock-console-reports-"));
  const removeFolder = undoAtEnd(() => rmSync(folder, { recursive: true, force: true }));
  // Each tool sets its own mode.
  const { NODE_ENV: _, ...clean } = env;
  /** @type {Tools} */
  const tools = {
    root,
    report: (name) => join(folder, `${name}.json`),
    node: async (script, args, more = {}, kept) => {
      const options = {
        cwd: root,
        env: { ...clean, NEXT_TELEMETRY_DISABLED: "1", ...more },
        output: kept ? "keep" : "show",
      };
      const { code, output } = await runProgram(
        process.execPath,
        [join(root, "node_modules", script), ...args],
        options,
      );
      kept?.push(output);
      return code;
    },
  };
  const done = [];
  for (const { name, run, note } of stepsOf(tools)) {
    console.log(`\n── ${name}`);
    const startedAt = performance.now();
    const result = await run();
    done.push({ name, result, note, seconds: (performance.now() - startedAt) / 1000 });
  }
  removeFolder();
  const { text, failed } = summaryOf(done);
  console.log(`\n${text}`);
  return failed === 0 ? 0 : 1;
}

/**
 * Starts lint, types and unused code, one after the other, to use the processor time that the unit tests leave.
 *
 * @param {Tools} tools
 * @returns {Step[]} each waits for its check and shows the output
 */
function startSourceChecks(tools) {
  let previous = Promise.resolve();
  return [lint, types, unusedCode].map((createStep) => {
    const kept = [];
    const { name, run } = createStep({ ...tools, node: (script, args) => tools.node(script, args, {}, kept) });
    const result = previous.then(run);
    previous = result;
    return { name, run: () => result.finally(() => process.stdout.write(kept.join(""))) };
  });
}

/** @param {Tools} tools @returns {Step} */
function lint({ node }) {
  const run = async () => resultOfExit(await node("@biomejs/biome/bin/biome", ["check", "."]));
  return { name: "format and lint", run };
}

/** @param {Tools} tools @returns {Step} */
function unusedCode({ node }) {
  const run = async () => resultOfExit(await node("knip/bin/knip.js", ["--no-progress"]));
  return { name: "unused code", run };
}

/** @param {Tools} tools @returns {Step} */
function types({ node }) {
  const run = async () => {
    // Typegen writes the types of the routes, which a fresh checkout does not have.
    const typegen = await node("next/dist/bin/next", ["typegen"]);
    // Not incremental: after a change in the JavaScript of lib/setup, tsc 7.0 repeats errors that were fixed.
    const code = typegen === 0 ? await node("typescript/bin/tsc", ["--noEmit", "--incremental", "false"]) : typegen;
    return resultOfExit(code);
  };
  return { name: "types", run };
}

/** @param {Tools} tools @param {string} name @param {string[]} projects of vitest.config.ts @returns {Step} */
function vitest({ node, report, root }, name, projects) {
  const run = async () => {
    const file = report(projects.join("-"));
    const args = ["run", ...projects.flatMap((project) => ["--project", project])];
    args.push("--reporter=default", "--reporter=json", `--outputFile.json=${file}`);
    const code = await node("vitest/vitest.mjs", args);
    return resultOfVitest(readReport(file), code, root);
  };
  return { name, run };
}

/** @param {Tools} tools @param {"browser" | "soak"} project of Playwright @param {string | null} problem why they cannot run @returns {Step} */
function browserTests({ node, report }, project, problem) {
  const name = project === "soak" ? "soak in the browser" : project;
  if (problem !== null) {
    const run = async () => {
      console.log(problem);
      return resultOfExit(1);
    };
    return { name, run, note: problem.split("\n")[0] };
  }
  const run = async () => {
    const args = ["test", `--project=${project}*`, "--reporter=list,json"];
    const code = await node("@playwright/test/cli.js", args, { PLAYWRIGHT_JSON_OUTPUT_FILE: report("browser") });
    return resultOfPlaywright(readReport(report("browser")), code);
  };
  return { name, run };
}

function readReport(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch {
    return null; // The runner crashed before the report was complete. That is counted as a failure.
  }
}
