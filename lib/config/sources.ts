// Collects the settings of this process. Precedence: flag, environment, `.env` files, default.

import { lstatSync, readdirSync } from "node:fs";
import { devNull } from "node:os";
import { resolve } from "node:path";
import { describeFileError, inHome, readTextFile } from "@/lib/engine/node-url";
import { type EnvironmentResult, readEnvironment } from "./config";
import { parseEnvFile } from "./env-file";
import { describeIgnoredLines, SHARED_NAMES } from "./ignored-lines";
import { describeInvocation, type Invocation } from "./invocation";
import { isSetting } from "./names";
import { COMMAND_LINE, ENVIRONMENT, mergeSources, TARGET_SETTINGS } from "./precedence";
import { bareText } from "./quotes";
import type { Variables } from "./setting";
import { readTraceSettings } from "./trace-settings";

export interface Settings extends EnvironmentResult {
  /** Where each variable was set. */
  readonly sources: ReadonlyMap<string, string>;
}

interface LauncherDefaults {
  readonly dataDir: string;
  /** How a user runs the CLI. */
  readonly program: string;
}

// Global, because the command line and the built server each load their own copy of this module.
const shared = globalThis as { __redlockFlags?: Variables; __redlockLauncherDefaults?: LauncherDefaults };

/** Sets the values of the command-line flags, by variable name. */
export function setFlags(values: Variables): void {
  shared.__redlockFlags = values;
}

/** For an installed console, which runs in a folder that is not its own. */
export function setLauncherDefaults(defaults: LauncherDefaults | undefined): void {
  shared.__redlockLauncherDefaults = defaults;
}

/** How a user runs the CLI. In a checkout, `npx` does not find it. */
export function getCliProgram(): string {
  return shared.__redlockLauncherDefaults?.program ?? "npm start --";
}

/** Whether this process runs in the console's container image, whose Containerfile sets the variable. */
export function isInImage(): boolean {
  return process.env.IS_REDLOCK_IMAGE === "1";
}

/** The flags and variables that a command needs to use the same nodes, database and permissions as this process. */
export function getInvocation(env: Variables = process.env): Invocation {
  const file = selectEnvFile(env);
  const REDLOCK_ENV_FILE = file && resolve(/* turbopackIgnore: true */ inHome(file));
  return describeInvocation({ ...shared.__redlockFlags, REDLOCK_ENV_FILE }, Object.fromEntries(settingsIn(env)));
}

function selectEnvFile(env: Variables): string {
  const settings = [...settingsIn(env), ...settingsIn(shared.__redlockFlags ?? {})];
  return bareText(Object.fromEntries(settings).REDLOCK_ENV_FILE ?? "");
}

/** `root` is the folder of the `.env` files; `env.NODE_ENV` selects which are read. */
export function readSettings(
  root: string = /* turbopackIgnore: true */ process.cwd(),
  env: Variables = process.env,
): Settings {
  const { values, sources, errors, warnings } = collectSettings(root, env);
  const launcher = shared.__redlockLauncherDefaults;
  if (launcher && !bareText(values.get("REDLOCK_DATA_DIR") ?? "")) values.set("REDLOCK_DATA_DIR", launcher.dataDir);
  const result = readEnvironment(Object.fromEntries(values), { isTerminal: process.stderr.isTTY === true });
  return {
    ...result,
    errors: [...new Set([...errors, ...result.errors])],
    warnings: [...warnings, ...result.warnings, ...readTraceSettings(env).warnings],
    sources,
  };
}

/** The settings that select the nodes and the database, as flags, wherever they were set. */
export function listTargetFlags(): (Invocation["flags"][number] & { readonly isInFile: boolean })[] {
  const { values, sources } = collectSettings(/* turbopackIgnore: true */ process.cwd(), process.env);
  return TARGET_SETTINGS.flatMap((variable) => {
    const isInFile = ![COMMAND_LINE, ENVIRONMENT].includes(sources.get(variable) ?? "");
    return describeInvocation({ [variable]: values.get(variable) }, {}).flags.map((flag) => ({ ...flag, isInFile }));
  });
}

/** The console, nodes and database that one file names, even where the environment overrides it. */
export function readFileConfig(file: string): EnvironmentResult & { readonly names: readonly string[] } {
  const settings = readChosenFile(file).filter(
    ([name]) => TARGET_SETTINGS.includes(name) || /^REDLOCK_(PUBLIC_URL|TLS_)/.test(name),
  );
  return { ...readEnvironment(Object.fromEntries(settings)), names: settings.map(([name]) => name) };
}

/** The variables of a file that select nodes or a database, and to which the environment gives another value. */
export function listOverriddenTargets(file: string): string[] {
  const { values, sources } = collectSettings(/* turbopackIgnore: true */ process.cwd(), process.env);
  return readChosenFile(file)
    .filter(([name, value]) => TARGET_SETTINGS.includes(name) && values.get(name) !== value)
    .map(([name]) => name)
    .filter((name) =>
      [name, `${name}_FILE`, name.replace(/_FILE$/, "")].some((form) => sources.get(form) === ENVIRONMENT),
    );
}

/** A warning for each line of the files that looks like a setting, but has no effect. */
export function listIgnoredLines(
  root: string = /* turbopackIgnore: true */ process.cwd(),
  env: Variables = process.env,
): string[] {
  const chosen = selectEnvFile(env);
  // In a checkout, Next.js loads the other variables of the default files.
  if (!chosen && !shared.__redlockLauncherDefaults) return [];
  return (chosen ? [chosen] : filesOf(env)).flatMap((file) => {
    try {
      return describeIgnoredLines({ file, text: readTextFile(resolve(root, inHome(file))), isNamed: !!chosen }, env);
    } catch {
      return []; // `readSettings` reports a file that cannot be read.
    }
  });
}

/** `readSettings` reports its errors. */
function readChosenFile(file: string): [string, string][] {
  const request = { root: ".", file: bareText(file), env: process.env, isOptional: false, errors: [], warnings: [] };
  return readFile(request).filter(([, value]) => value.trim() !== "");
}

function collectSettings(root: string, env: Variables): ReturnType<typeof mergeSources> {
  const errors: string[] = [];
  const warnings: string[] = [];
  const launcher = shared.__redlockLauncherDefaults;
  const flags = settingsIn(shared.__redlockFlags ?? {});
  const environment = settingsIn(env);
  const chosen = selectEnvFile(env);
  const ignored = launcher && !chosen ? SHARED_NAMES : [];
  const variables = { ...env, ...Object.fromEntries(flags) };
  const files = (chosen ? [chosen] : filesOf(env)).map((file) => ({
    source: file,
    settings: readFile({ root, file, env: variables, isOptional: !chosen, errors, warnings }).filter(
      ([name]) => !ignored.includes(name),
    ),
  }));
  const merged = mergeSources([
    { source: COMMAND_LINE, settings: flags },
    { source: ENVIRONMENT, settings: environment },
    ...files,
  ]);
  return { ...merged, errors: [...errors, ...merged.errors], warnings: [...warnings, ...merged.warnings] };
}

/** The same files as Next reads, in the same order. The first one with a setting is used. */
function filesOf({ NODE_ENV }: Variables): string[] {
  const mode = NODE_ENV === "development" ? "development" : "production";
  return [`.env.${mode}.local`, ".env.local", `.env.${mode}`, ".env"];
}

/** The console's variables, with their names in upper case. */
function settingsIn(variables: Variables): [string, string][] {
  const settings = new Map<string, string>();
  for (const [name, value] of Object.entries(variables)) {
    if (!isSetting(name) || value === undefined) continue;
    const upper = name.toUpperCase();
    // As in curl, a proxy variable in lower case takes precedence.
    const preferred = upper.endsWith("_PROXY") ? variables[name.toLowerCase()] : undefined;
    settings.set(upper, preferred || value || (settings.get(upper) ?? ""));
  }
  return [...settings];
}

interface FileRequest extends Pick<Settings, "errors" | "warnings"> {
  readonly root: string;
  readonly file: string;
  readonly env: Variables;
  readonly isOptional: boolean;
}

function readFile({ root, file, env, isOptional, errors, warnings }: FileRequest): [string, string][] {
  const path = resolve(root, inHome(file));
  try {
    const entry = lstatSync(path, { throwIfNoEntry: false });
    // A dangling symbolic link has an entry, and fails below.
    if (isOptional && entry === undefined) return [];
    // Docker mounts a missing file as an empty folder.
    if (entry?.isDirectory() && readdirSync(path).length === 0)
      warnings.push(`${file} is an empty folder, not a file.`);
    const { settings, ...problems } = parseEnvFile(readTextFile(path), env);
    for (const sentence of problems.errors) errors.push(`${file}, ${sentence}`);
    for (const sentence of problems.warnings) warnings.push(`${file}, ${sentence}`);
    const found = settingsIn(
      Object.fromEntries(
        [...settings].map(([name, value]) => [/_proxy$/.test(name) ? name : name.toUpperCase(), value]),
      ),
    );
    if (!isOptional && found.length === 0 && file !== devNull) warnings.push(`${file} contains no settings.`);
    if (settings.get("REDLOCK_ENV_FILE")?.trim())
      warnings.push(`REDLOCK_ENV_FILE has no effect in ${file}: set it in the environment.`);
    return found.filter(([name]) => name !== "REDLOCK_ENV_FILE");
  } catch (error) {
    // EISDIR: a folder named .env is a virtual environment of Python.
    if (!isOptional || (error as NodeJS.ErrnoException).code !== "EISDIR")
      errors.push(`${path} cannot be read (${describeFileError(error)}).`);
    return [];
  }
}

/** The number of threads in libuv's pool, which the console's launchers enlarge. */
export function getThreadPoolSize(): number {
  return Number(process.env.UV_THREADPOOL_SIZE) || 4;
}
