// The settings from the environment and from `.env` files. The launcher, `npm run config` and the server all use this file, so that `config` prints the
// settings that the console really has.

import { lstatSync, readdirSync } from "node:fs";
import { devNull } from "node:os";
import { resolve } from "node:path";
import { SetupError } from "../setup/sentences.mjs";
import { parseEnvFile } from "./env-file.mjs";
import { maskedLines, readEnvironment } from "./environment.mjs";
import { isSetting } from "./environment-names.mjs";
import { bareText } from "./quotes.mjs";
import { COMMAND_LINE, mergeSources } from "./sources.mjs";
import { inHome, readTextFile } from "./text-file.mjs";

const ENVIRONMENT = "the environment";

/** @typedef {import("./environment.d.mts").EnvironmentResult & { sources: ReadonlyMap<string, string> }} Settings `sources`: where each name was set */

/**
 * @param {string} root the project's folder, where the files are
 * @param {Readonly<Record<string, string | undefined>>} env takes precedence over the files; `NODE_ENV` decides which of them are read
 * @returns {Settings}
 */
export function readSettings(root, env) {
  const errors = [];
  const warnings = [];
  const environment = settingsIn(env);
  const chosen = bareText(Object.fromEntries(environment).REDLOCK_ENV_FILE ?? "");
  const files = (chosen ? [chosen] : filesOf(env)).map((file) => ({
    source: file,
    settings: readFile({ root, file, env, isOptional: !chosen, errors, warnings }),
  }));
  const merged = mergeSources([
    { source: COMMAND_LINE, settings: Object.entries(globalThis.__redlockOptions ?? {}) },
    { source: ENVIRONMENT, settings: environment },
    ...files,
  ]);
  const result = readEnvironment(Object.fromEntries(merged.values), { isTerminal: process.stderr.isTTY === true });
  return {
    ...result,
    errors: [...new Set([...errors, ...merged.errors, ...result.errors])],
    warnings: [...warnings, ...merged.warnings, ...result.warnings],
    sources: merged.sources,
  };
}

/**
 * Sets the settings given as command-line options, which override every other source.
 *
 * @param {Readonly<Record<string, string>>} settings by variable name
 */
export function setSettings(settings) {
  // Global, because the launcher and the built server each load their own copy of this module.
  globalThis.__redlockOptions = settings;
}

/** The same files as Next reads, in the same order. The first one with a setting is used. */
function filesOf({ NODE_ENV }) {
  const mode = NODE_ENV === "development" ? "development" : "production";
  return [`.env.${mode}.local`, ".env.local", `.env.${mode}`, ".env"];
}

/**
 * The settings. Prints the warnings.
 *
 * @param {string} root
 * @param {Readonly<Record<string, string | undefined>>} env as for `readSettings`
 * @returns {import("./environment.d.mts").EnvironmentConfig}
 * @throws {SetupError} with all errors
 */
export function requireSettings(root, env) {
  const { config, warnings, errors } = readSettings(root, env);
  for (const warning of warnings) console.error(`Warning: ${warning}`);
  if (errors.length > 0) throw new SetupError(errors.join("\n"));
  return config;
}

/**
 * The effective settings as `NAME=value` lines, secrets masked, and a comment that says which were set where.
 *
 * @param {Settings} settings
 * @returns {string[]}
 */
export function settingsLines(settings) {
  const places = [...new Set(settings.sources.values())].map((place) => {
    const names = [...settings.sources].filter(([, source]) => source === place).map(([name]) => name);
    return `# set in ${place}: ${names.join(", ")}`;
  });
  return [...maskedLines(settings), ...places];
}

/**
 * Removes the settings that Next has added to the environment from `.env`. It ends a value at the first `#`, which would cut off a list of masters.
 *
 * @param {Record<string, string | undefined>} env as Next has left it
 * @param {Readonly<Record<string, string | undefined>>} initialEnv as it was before
 */
export function removeForeignSettings(env, initialEnv) {
  for (const name of Object.keys(env)) if (isSetting(name) && initialEnv[name] === undefined) delete env[name];
}

/** @returns {[string, string][]} the settings of the console among `variables`, in any letter case */
function settingsIn(variables) {
  return Object.entries(variables)
    .filter(([name, value]) => isSetting(name) && value !== undefined)
    .map(([name, value]) => [name.toUpperCase(), value]);
}

function readFile({ root, file, env, isOptional, errors, warnings }) {
  const path = resolve(root, inHome(file));
  try {
    const entry = lstatSync(path, { throwIfNoEntry: false });
    // A dangling symbolic link has an entry, and fails below.
    if (isOptional && entry === undefined) return [];
    // Docker mounts a missing file as an empty folder.
    if (entry?.isDirectory() && readdirSync(path).length === 0)
      warnings.push(`${file} is an empty folder, not a file.`);
    const { settings, errors: wrong } = parseEnvFile(readTextFile(path), env);
    for (const sentence of wrong) errors.push(`${file}, ${sentence}`);
    const found = settingsIn(Object.fromEntries([...settings].map(([name, value]) => [name.toUpperCase(), value])));
    if (!isOptional && found.length === 0 && file !== devNull) warnings.push(`${file} contains no settings.`);
    if (settings.get("REDLOCK_ENV_FILE")?.trim())
      warnings.push(`REDLOCK_ENV_FILE has no effect in ${file}: set it in the environment.`);
    return found.filter(([name]) => name !== "REDLOCK_ENV_FILE");
  } catch (error) {
    // EISDIR: a folder named .env is a virtual environment of Python.
    if (!isOptional || error.code !== "EISDIR") errors.push(`${file} cannot be read (${error.code ?? error.message}).`);
    return [];
  }
}
