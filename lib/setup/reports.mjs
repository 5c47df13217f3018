// @ts-check
// Converts the reports of the test runners to results, and adds them up.

import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";

/**
 * @typedef {object} Result
 * @property {number} passed
 * @property {number} failed
 * @property {readonly string[]} skips the reason for each test that this machine cannot run; any other skip is a failure
 * @property {readonly string[]} failures the failed tests by name, one line each
 */

const SKIPPED = "skipped unexpectedly";

/** Of a runner that left no report, so that the number of its tests is not known. @type {Result} */
const CRASHED = { passed: 0, failed: 1, skips: [], failures: [] };

/**
 * A runner without a report counts as one test.
 *
 * @param {number} code
 * @returns {Result}
 */
export function resultOfExit(code) {
  return code === 0 ? { ...CRASHED, passed: 1, failed: 0 } : CRASHED;
}

/**
 * Each file that was not run counts as one test.
 *
 * @param {readonly string[]} files
 * @param {string} reason
 * @param {boolean} isRequired whether they count as failed
 * @returns {Result}
 */
export function resultOfSkipped(files, reason, isRequired) {
  const lines = files.map((file) => failure(file, "", reason));
  return isRequired ? withCode(1, 0, [], lines) : withCode(0, 0, Array(files.length).fill(reason), []);
}

/**
 * @param {{ numPassedTests: number, testResults: readonly { name: string, status: string,
 *   message?: string, assertionResults: readonly { status: string, fullName: string, meta?: { lacks?: string },
 *   failureMessages?: readonly string[] | null }[] }[] } | null} report
 *   of vitest's JSON reporter; null when there is none
 * @param {number} code exit code of vitest
 * @param {string} root the project's folder
 * @returns {Result}
 */
export function resultOfVitest(report, code, root) {
  if (report === null) return CRASHED;
  const [skips, failures] = /** @type {[string[], string[]]} */ ([[], []]);
  for (const file of report.testResults) {
    const path = relative(root, file.name);
    const others = file.assertionResults.filter(({ status }) => status !== "passed");
    // A file that cannot be loaded or set up counts as one test that failed.
    if (file.status === "failed" && others.every(({ status }) => status !== "failed")) {
      failures.push(failure(path, "", file.message));
      continue;
    }
    for (const { status, fullName, meta, failureMessages } of others) {
      if (status !== "failed" && meta?.lacks) skips.push(meta.lacks);
      else failures.push(failure(path, fullName, failureMessages?.[0] ?? SKIPPED));
    }
  }
  return withCode(code, report.numPassedTests, skips, failures);
}

/**
 * @typedef {{ file: string, line: number, title: string, tests: readonly { status: string,
 *   results: readonly { error?: { message?: string } }[] }[] }} Spec
 * @typedef {{ specs: readonly Spec[], suites?: readonly Suite[] }} Suite
 */

/**
 * @param {{ stats: { expected: number }, suites: readonly Suite[] } | null} report
 *   of Playwright's JSON reporter; null when there is none
 * @param {number} code exit code of Playwright
 * @returns {Result} a test that only passed at the second attempt counts as failed
 */
export function resultOfPlaywright(report, code) {
  if (report === null) return CRASHED;
  /** @param {Suite} suite @returns {string[]} */
  const failuresIn = (suite) => [
    ...suite.specs
      .filter(({ tests }) => tests.some(({ status }) => status !== "expected"))
      .map(({ file, line, title, tests }) => {
        const error = tests.flatMap(({ results }) => results).find((result) => result.error !== undefined)?.error;
        return failure(`${file}:${line}`, title, error?.message ?? SKIPPED);
      }),
    ...(suite.suites ?? []).flatMap(failuresIn),
  ];
  return withCode(code, report.stats.expected, [], report.suites.flatMap(failuresIn));
}

/** @param {string} place @param {string} name @param {string | undefined} message only its first line is used */
function failure(place, name, message) {
  const reason = stripVTControlCharacters(message ?? "").split("\n")[0];
  return [place, name, reason].filter((part) => part !== "").join(" › ");
}

/**
 * A runner may fail although every test passed: because of an error outside the tests, or without any test.
 *
 * @param {number} code @param {number} passed @param {string[]} skips @param {string[]} failures @returns {Result}
 */
function withCode(code, passed, skips, failures) {
  return { passed, failed: failures.length || (code === 0 ? 0 : 1), skips, failures };
}

/**
 * @param {readonly { name: string, result: Result, seconds: number }[]} steps
 * @returns {{ text: string, failed: number }} `text`: a table with a row for each step, each reason to skip, the failed tests, and as the last line `N passed, N failed`, and
 *   `, N skipped` if any were
 */
export function summaryOf(steps) {
  const width = Math.max(...steps.map((step) => step.name.length));
  /** @param {string} name @param {(string | number)[]} cells */
  const row = (name, cells) => `${name.padEnd(width)}${cells.map((cell) => String(cell).padStart(9)).join("")}`;
  /** @param {"passed" | "failed"} key */
  const sum = (key) => steps.reduce((sofar, { result }) => sofar + result[key], 0);
  const [failed, skips] = [sum("failed"), steps.flatMap(({ result }) => result.skips)];
  const lines = [
    row("", ["passed", "failed", "skipped", "seconds"]),
    ...steps.map(({ name, result, seconds }) =>
      row(name, [result.passed, result.failed, result.skips.length, seconds.toFixed(1)]),
    ),
    "",
    ...[...new Set(skips)].map((reason) => `${skips.filter((each) => each === reason).length} skipped: ${reason}`),
    ...steps.flatMap(({ result }) => result.failures.map((line) => `failed: ${line}`)),
    `${sum("passed")} passed, ${failed} failed${skips.length > 0 ? `, ${skips.length} skipped` : ""}`,
  ];
  return { text: lines.join("\n"), failed };
}
