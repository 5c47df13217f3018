// @ts-check
// `npm test -- FILE [OPTION…]`: runs one test file with its own runner, and shows that runner's output.

import { statSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { runProgram } from "./children.mjs";
import { SetupError } from "./sentences.mjs";
import { createTemporaryFolder } from "./temporary-folder.mjs";

/**
 * @typedef {object} TestFile
 * @property {string} path from the project's folder, with forward slashes
 * @property {string} folder its first folder in `test`, such as `unit`
 * @property {boolean} usesBrowser whether Playwright runs it instead of Vitest
 */

const TEST_FILE = /^test\/(unit|isolated|integration|e2e|ci|soak)\/.+\.(test\.tsx?|spec\.ts)$/;

/**
 * @param {string} root the project's folder
 * @param {string} given the path that the user typed, from `cwd` or from `root`
 * @param {string} cwd the folder in which the user typed it
 * @returns {TestFile}
 * @throws {SetupError} if it names no test file
 */
export function findTestFile(root, given, cwd) {
  const found = [resolve(cwd, given), resolve(root, given)].find((path) =>
    statSync(path, { throwIfNoEntry: false })?.isFile(),
  );
  const path = found === undefined ? "" : relative(root, found).replaceAll(sep, "/");
  const folder = TEST_FILE.exec(path)?.[1];
  if (folder === undefined)
    throw new SetupError(`${given} is not a test file. Example: npm test -- test/unit/setup/reports.test.ts`);
  return { path, folder, usesBrowser: path.endsWith(".spec.ts") };
}

/**
 * @param {string} root the project's folder, with the packages and programs that the file needs
 * @param {TestFile} file
 * @param {readonly string[]} options for the runner, such as `--update`
 * @returns {Promise<number>} the runner's exit code
 */
export async function runTestFile(root, { path, usesBrowser }, options) {
  const [script, verb] = usesBrowser ? ["@playwright/test/cli.js", "test"] : ["vitest/vitest.mjs", "run"];
  const temporary = createTemporaryFolder();
  const env = { ...process.env, TMPDIR: temporary.path };
  // The runner sets its own mode.
  Reflect.deleteProperty(env, "NODE_ENV");
  const words = [join(root, "node_modules", script), verb, path, ...options];
  const running = runProgram(process.execPath, words, { cwd: root, env, output: "show" });
  return (await running.finally(temporary.remove)).code;
}
