// @ts-check
// Finds programs and downloads nothing. The server includes this file: `turbopackIgnore` keeps its build from packing what the paths might name.

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { dirname } from "node:path";
import { cacheRoot, home } from "../cache.mjs";
import { SetupError } from "../sentences.mjs";
import { ALL_PROGRAMS, PROGRAMS } from "./table.mjs";

/** @import { Program, ProgramName } from "./table.mjs" */

const CHECK_TIMEOUT_MS = 30_000;

/** @returns {string} has one folder per program, which is complete once it contains `bin` */
export function cacheFolder() {
  return `${cacheRoot()}/programs-${process.arch}`;
}

/** @returns {string[]} the folders of the PATH, then those of the downloaded programs */
function searchPath() {
  const cached = ALL_PROGRAMS.flatMap((name) => expandFolder(cacheFolder(), `/${name}/bin`));
  return [...new Set([...(process.env.PATH ?? "").split(":").filter((folder) => folder.startsWith("/")), ...cached])];
}

/** @returns {string} a PATH with the downloaded programs, on which no older `redis-server` hides the one for the tests */
export function pathForTests() {
  const folders = searchPath();
  const server = findProgram("redis-7");
  const [first] = filesIn(folders, PROGRAMS["redis-7"].commands);
  return (server === null || server === first ? folders : [dirname(server), ...folders]).join(":");
}

/**
 * The first installation that works. A download stops working when a system library that it uses is removed.
 *
 * @param {ProgramName} name
 * @returns {string | null} its path
 * @throws {SetupError} the program's variable names one that does not work
 */
export function findProgram(name) {
  const program = PROGRAMS[name];
  const named = program.variable && process.env[program.variable];
  if (named) {
    // The user's own choice only has to run.
    if (checkProgram({ check: program.check }, named) === null) return named;
    throw new SetupError(
      `${program.variable} is ${named}, which is not a working ${program.label}. Correct or unset it.`,
    );
  }
  const usual = (program.folders ?? []).flatMap((folder) => expandFolder("", folder.replace("~", home)));
  const files = filesIn([...searchPath(), ...usual], program.commands);
  return files.find((file) => checkProgram(program, file) === null) ?? null;
}

/**
 * @param {ProgramName} name
 * @returns {string} its path
 * @throws {SetupError} it is missing
 */
export function requireProgram(name) {
  const file = findProgram(name);
  if (file !== null) return file;
  throw new SetupError(`${PROGRAMS[name].label} is missing. Get it with: node lib/setup/main.mjs programs ${name}`);
}

/**
 * @param {Pick<Program, "check" | "minimum" | "unsuitable">} program
 * @param {string} file
 * @returns {string | null} why it cannot be used; null if it can
 */
export function checkProgram({ check = ["--version"], minimum, unsuitable }, file) {
  const { status, error, stdout, stderr } = spawnSync(/* turbopackIgnore: true */ file, check, {
    env: { ...process.env, LC_ALL: "C" },
    encoding: "utf8",
    timeout: CHECK_TIMEOUT_MS,
    killSignal: "SIGKILL",
  });
  const output = stdout + stderr;
  if (status !== 0) return error?.message ?? output;
  if (unsuitable?.test(output)) return `This build is not supported: ${output}`;
  const version = /\d+\.\d+/.exec(output)?.[0];
  const isTooOld = version && minimum && version.localeCompare(minimum, "en", { numeric: true }) < 0;
  return isTooOld ? `Its version is ${version}, but ${minimum} or later is needed.` : null;
}

/**
 * @param {readonly string[]} folders
 * @param {readonly string[]} names
 * @returns {string[]} the paths that exist, in the order of the folders
 */
export function filesIn(folders, names) {
  const files = folders.flatMap((folder) => names.map((name) => `${folder}/${name}`));
  return files.filter((file) => existsSync(/* turbopackIgnore: true */ file));
}

/**
 * @param {string} root
 * @param {string} pattern starts with a slash; `*` is any folder
 * @returns {string[]} the paths below `root` that match
 */
export function expandFolder(root, pattern) {
  let folders = [root];
  for (const part of pattern.split("/").slice(1))
    folders = folders.flatMap((folder) => filesIn([folder], part === "*" ? namesIn(folder) : [part]));
  return folders;
}

/** @param {string} folder @returns {string[]} the latest version first */
function namesIn(folder) {
  try {
    return readdirSync(/* turbopackIgnore: true */ folder).sort((a, b) => b.localeCompare(a, "en", { numeric: true }));
  } catch {
    return []; // Not a readable folder.
  }
}
