import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import {
  type Config,
  FLAGS,
  listOverriddenTargets,
  readSavedConnections,
  readSettings,
  setFlags,
  setLauncherDefaults,
} from "@/lib/config";
import { AppError } from "@/lib/contract";
import type { Host } from "@/lib/server/http";
import type { CommandRequest } from "../command";
import { type Arguments, type Command, EXIT, type Output, UsageError, type Values } from "../command";
import { PROGRAM_SIGNALS } from "../commands/run-watchdog.mjs";
import { plain, toJson } from "../output/text";
import { isRead } from "../sessions/other-clusters";
import { ConsoleError } from "../sessions/remote/failures";
import { REMOTE_FLAGS, selectConsole } from "../sessions/select-console";
import { guardContainerMemory } from "./container-memory";
import { systemDataFolder } from "./data-folder";
import { checkDataFolderLinks } from "./data-folder-links";
import { parseArguments } from "./parser";

/** The settings file of the supplied systemd unit. */
const SERVICE_SETTINGS = "/etc/redlock-console.env";

/** Refusals after which the state of the lock is not known. */
const OPEN = ["quorum_unreachable", "not_recorded", "internal", "starting", "stopping"];
/** They run despite invalid settings. As npm scripts of a checkout, they fail with the same code as `npm start`. */
const SETUP_COMMANDS = ["config", "password"];

/**
 * Serves the console or runs one command. The server and the session are imported on demand, to keep the help fast.
 *
 * @param args the arguments after `redlock-console`
 * @returns the exit code, once the output is flushed
 */
export async function main(args: readonly string[], host: Host): Promise<number> {
  const exitCode = await dispatch(args, host);
  for (const stream of [process.stdout, process.stderr])
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write("", resolve));
  return exitCode;
}

async function dispatch(args: readonly string[], host: Host): Promise<number> {
  const request = await parseArguments(args);
  if (host.installed) {
    const { platform, env } = process;
    setLauncherDefaults({
      program: host.program ?? "npx --no-install redlock-console",
      // Only when needed: `homedir` throws for a container's user without a home folder.
      get dataDir(): string {
        return systemDataFolder({ platform, home: homedir(), env });
      },
    });
  }
  switch (request.kind) {
    case "invalid":
      console.error(request.message);
      return request.exitCode;
    case "print":
      console.log(request.text);
      return EXIT.done;
    case "version":
      console.log(JSON.parse(readFileSync(join(host.root, "package.json"), "utf8")).version);
      return EXIT.done;
    case "serve": {
      setFlags(request.settings);
      const { logConsoleOutput, serve } = await import("@/lib/server/http");
      // In a checkout, npm and the build print plain text anyway.
      if (host.installed && readSettings().config.logFormat === "json") logConsoleOutput();
      const config = checkSettings();
      if (config === null) return EXIT.startFailed;
      return serve(config, host);
    }
    case "command": {
      const exitCode = await runCommand(request).catch((error) => report(error, request));
      const isNpmScript = !host.installed && SETUP_COMMANDS.includes(request.name);
      return isNpmScript && exitCode === EXIT.usage ? EXIT.startFailed : exitCode;
    }
  }
}

async function runCommand({ name, command, words, values, rest, settings }: CommandRequest): Promise<number> {
  setFlags(settings);
  // A command prints its own messages, so by default it logs only errors.
  if (name !== "config" && !readSettings().sources.has("REDLOCK_LOG_LEVEL"))
    setFlags({ ...settings, REDLOCK_LOG_LEVEL: "error" });
  // `run` ignores these until it has a program to forward them to.
  if (name === "run") for (const signal of PROGRAM_SIGNALS) process.on(signal, () => {});
  const stop = new AbortController();
  let url: string | null = null;
  if (!SETUP_COMMANDS.includes(name)) {
    const config = checkSettings();
    if (config === null) return EXIT.usage;
    url = selectConsole({ name, command, values }, readSettings());
    if (url === null) {
      warnOfService();
      checkDataFolderLinks(config.dataDir);
      checkDirectFlags(config, values);
    } else warnOfIgnoredFlags(settings, url);
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop.abort());
  }
  const found = { words, values, rest, output: outputOf(values.json === true), signal: stop.signal };
  if ("runLocally" in command) return command.runLocally(found);
  // `run` needs little memory itself, and must outlive its program.
  if (name !== "run") guardContainerMemory();
  if (url === null) return runDirectly(command, found, name);
  const { openRemoteSession } = await import("../sessions/remote/session");
  return command.run(found, await openRemoteSession(url, command, found));
}

async function runDirectly(command: Command, found: Arguments, name: string): Promise<number> {
  const { openDirectSession } = await import("../sessions/direct-session");
  const session = await openDirectSession(command, found, name);
  const { store, rules } = session.direct.cluster;
  const hasDatabase = store.isAvailable;
  // The session's warning about the rules has already printed this cause.
  const printed = rules.isLoaded ? "" : (store.failure?.message ?? "");
  try {
    return await command.run(found, session);
  } catch (error) {
    if (hasDatabase || !AppError.is(error) || error.code !== "record_unavailable") throw error;
    console.error(plain(error.message.replace(printed, "").trim() || "The database is unavailable."));
    // Not `refused`: a script would take that for "another host has the lock" and skip its job.
    return EXIT.usage;
  } finally {
    await session.direct.console.shutdown();
  }
}

/** Prints warnings and errors about the settings. @returns null if they are invalid */
function checkSettings(): Config | null {
  const { config, errors, warnings } = readSettings();
  warnings.forEach(warn);
  if (errors.length === 0) return config;
  console.error(errors.join("\n"));
  return null;
}

function warn(warning: string): void {
  console.warn(`Warning: ${plain(warning)}`);
}

function warnOfIgnoredFlags(settings: CommandRequest["settings"], url: string): void {
  for (const { name, variable } of FLAGS)
    if (variable in settings && !REMOTE_FLAGS.test(name))
      warn(`--${name} is ignored: the console at ${url} has its own settings.`);
}

/** In another folder than the service's, a command would back up or audit into a database that no console reads. */
function warnOfService(): void {
  const { config, sources } = readSettings();
  if (sources.has("REDLOCK_DATA_DIR") || !existsSync(SERVICE_SETTINGS)) return;
  warn(
    `This machine has a console service, but this command uses the data folder ${config.dataDir}, so it may miss the service's database and audit log. Pass --env-file ${SERVICE_SETTINGS}, which must set REDLOCK_DATA_DIR.`,
  );
}

function checkDirectFlags(config: Config, values: Values): void {
  const { cluster, "env-file": file } = values;
  for (const variable of typeof file === "string" ? listOverriddenTargets(file) : [])
    warn(`${variable} in ${file} is ignored, because the environment sets another value.`);
  const nodesFlag = ["nodes", "nodes-file"].find((flag) => flag in values);
  if (nodesFlag !== undefined && cluster !== undefined) warn(`--${nodesFlag} overrides --cluster.`);
  if ("data-dir" in values && config.databaseUrl !== null)
    warn("REDLOCK_DATABASE_URL is set, so --data-dir does not select the database.");
  // Without REDLOCK_CLUSTERS or a saved connection, the only cluster is called main, as in the HTTP API.
  const isOther = config.clusters === null && nodesFlag === undefined && cluster !== undefined && cluster !== "main";
  if (isOther && (config.nodes !== null || readSavedConnections(config.dataDir).length === 0))
    throw new UsageError("Unknown --cluster: REDLOCK_CLUSTERS is not set, so the only cluster is main.");
}

function outputOf(isJson: boolean): Output {
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  return {
    isTerminal: process.stdin.isTTY === true,
    print,
    answer: (answer, show) => (isJson ? print(toJson(answer)) : show()),
    note: (line) => void process.stderr.write(`${line}\n`),
  };
}

/** Prints what went wrong. @returns the exit code */
function report(error: unknown, { name, command, words }: CommandRequest): number {
  // For a read, `refused` is an answer, such as "free" or "no holds".
  const isReading = "run" in command && isRead(command, words);
  if (error instanceof UsageError) {
    console.error(`${error.message}\nSee redlock-console ${name} --help.`);
    return EXIT.usage;
  }
  if (error instanceof ConsoleError) {
    console.error(plain(error.message));
    return error.exitCode;
  }
  if (AppError.is(error)) {
    console.error(plain(error.message));
    if (error.code === "invalid_request") return EXIT.usage;
    if (isReading) return error.status === 401 || error.status === 403 ? EXIT.usage : EXIT.unknown;
    return OPEN.includes(error.code) ? EXIT.unknown : EXIT.refused;
  }
  if (error instanceof Error && ["BootError", "SetupError"].includes(error.name)) {
    console.error(error.message);
    return EXIT.usage;
  }
  if (error instanceof Error && error.name === "AbortError") return isReading ? EXIT.unknown : EXIT.refused;
  if (!isReading) throw error;
  console.error(error);
  return EXIT.unknown;
}
