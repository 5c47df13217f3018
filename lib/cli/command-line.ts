import { type ParseArgsConfig, parseArgs } from "node:util";
import { AppError } from "@/lib/api/contract";
import { BootError, readEnv, setSettings } from "@/lib/server";
import { type Command, EXIT, type LocalCommand, type Output, UsageError, type Values } from "./command";
import { COMMANDS, COMMON_OPTIONS } from "./commands";
import { completionFor } from "./completion";
import { helpOf } from "./help";
import { plain } from "./text";

/** Refusals after which the state of the lock is not known. */
const OPEN = ["quorum_unreachable", "not_recorded", "internal", "starting", "stopping"];
/** Options that select the masters, the database or the identity. An unset shell variable must not select the default. */
const TARGET_OPTIONS = ["nodes", "cluster", "data-dir", "token"];

/**
 * Runs one command.
 *
 * @param argv the words after `redlock-console`
 * @returns the exit code
 */
export async function runCommandLine(argv: readonly string[]): Promise<number> {
  const [name = "help", ...given] = argv;
  if (name === "completion") return completion(given[0]);
  const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
  if (command === undefined) {
    const isHelp = name === "help" || name === "--help";
    for (const line of helpOf(null)) (isHelp ? console.log : console.error)(line);
    return isHelp ? EXIT.done : EXIT.usage;
  }
  try {
    return await runCommand(name, command, given);
  } catch (error) {
    return report(error, name);
  }
}

async function runCommand(name: string, command: Command | LocalCommand, given: readonly string[]): Promise<number> {
  const { words, values, rest } = read(command, given);
  if (values.help === true) {
    for (const line of helpOf(name)) console.log(line);
    return EXIT.done;
  }
  if (!isTaken(words.length, command) || (rest.length > 0 && name !== "run"))
    throw new UsageError(`Write it as: ${name} ${command.takes ?? ""}`);
  // `extend` and `release` have a `--token` of their own: that of the lock.
  applySettings(command.options?.token ? { ...values, token: undefined } : values);
  if (name !== "password") checkSettings(values);
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop.abort());
  const found = { words, values, rest, output: outputOf(values.json === true), signal: stop.signal };
  if ("runLocally" in command) return command.runLocally(found);
  // Everything that talks to the masters is loaded only now, so that the help is there at once.
  const { openSession } = await import("./session");
  const session = await openSession(command, found);
  try {
    return await command.run(found, session);
  } finally {
    await session.shutdown();
  }
}

/** Whether a command takes so many words. Those that begin with dashes are options. */
function isTaken(count: number, { takes = "--" }: Pick<Command, "takes">): boolean {
  if (takes.startsWith("--")) return count === 0;
  return count === 0 ? takes.startsWith("[") : count === 1 || takes.includes("…");
}

/** @throws UsageError */
function read(command: Pick<Command, "options">, given: readonly string[]) {
  const end = given.indexOf("--");
  const [args, rest] = end === -1 ? [given, []] : [given.slice(0, end), given.slice(end + 1)];
  const options: ParseArgsConfig["options"] = { ...COMMON_OPTIONS, ...command.options };
  try {
    const { positionals, values, tokens } = parseArgs({
      args: [...args],
      options,
      allowPositionals: true,
      tokens: true,
    });
    for (const name of TARGET_OPTIONS) {
      const all = tokens.flatMap((token) => (token.kind === "option" && token.name === name ? [token.value] : []));
      if (all.some((value) => !value?.trim())) throw new UsageError(`--${name} is empty. Give it a value, or omit it.`);
      if (new Set(all).size > 1) throw new UsageError(`--${name} is given twice, with different values.`);
    }
    return { words: positionals, values: values as Values, rest };
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

/** Messages of the log are for a server; a command prints its own. */
function applySettings({ nodes, "data-dir": dataDir, token }: Values): void {
  setSettings({
    REDLOCK_LOG_LEVEL: "error",
    ...(typeof nodes === "string" ? { REDLOCK_NODES: nodes } : {}),
    ...(typeof dataDir === "string" ? { REDLOCK_DATA_DIR: dataDir } : {}),
    ...(typeof token === "string" ? { REDLOCK_TOKEN: token } : {}),
  });
}

/** Prints warnings about the settings. @throws BootError for invalid settings, before anything is opened */
function checkSettings({ nodes, cluster, "data-dir": dataDir }: Values): void {
  const { config, errors, warnings } = readEnv();
  if (nodes !== undefined && cluster !== undefined) warnings.push("--nodes overrides --cluster.");
  if (dataDir !== undefined && config.databaseUrl !== null)
    warnings.push("REDLOCK_DATABASE_URL is set, so --data-dir does not select the database.");
  for (const warning of warnings) console.error(`Warning: ${plain(warning)}`);
  if (errors.length > 0) throw new BootError(errors.join("\n"));
  // Without REDLOCK_CLUSTERS the only cluster is called main, as in the HTTP API.
  if (config.clusters === null && nodes === undefined && cluster !== undefined && cluster !== "main")
    throw new UsageError(`Unknown --cluster ${plain(String(cluster))}: REDLOCK_CLUSTERS is not set.`);
}

function outputOf(isJson: boolean): Output {
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  return {
    isTerminal: process.stdin.isTTY === true,
    print,
    answer: (answer, show) => (isJson ? print(JSON.stringify(answer)) : show()),
    note: (line) => void process.stderr.write(`${line}\n`),
  };
}

/** Prints what went wrong. @returns the exit code */
function report(error: unknown, name: string): number {
  if (error instanceof UsageError) {
    console.error(`${error.message}\nredlock-console ${name} --help shows the options.`);
    return EXIT.usage;
  }
  if (AppError.is(error)) {
    console.error(plain(error.message));
    if (error.code === "invalid_request") return EXIT.usage;
    return OPEN.includes(error.code) ? EXIT.unknown : EXIT.refused;
  }
  if (error instanceof BootError) {
    console.error(error.message);
    return EXIT.usage;
  }
  if (error instanceof Error && error.name === "AbortError") return EXIT.refused;
  throw error;
}

function completion(shell: string | undefined): number {
  const script = completionFor(shell);
  if (script === null) console.error("Write it as: completion bash, or: completion zsh");
  else console.log(script);
  return script === null ? EXIT.usage : EXIT.done;
}
