import { Command as Commander, CommanderError, Option, type ParseOptionsResult } from "commander";
import { FLAGS, nearest } from "@/lib/config";
import {
  type Arguments,
  type Command,
  type CommandOptions,
  type CommandRequest,
  EXIT,
  type SettingValues,
  UsageError,
} from "../command";
import { COMMANDS, type Commands, loadCommands } from "./commands";
import { completionScript } from "./completion";
import { OVERVIEW } from "./overview";

type ParsedArguments =
  | CommandRequest
  | { readonly kind: "serve"; readonly settings: SettingValues }
  | { readonly kind: "version" }
  | { readonly kind: "print"; readonly text: string }
  | { readonly kind: "invalid"; readonly message: string; readonly exitCode: number };

/** Options of every command that are not settings. */
const COMMON_OPTIONS: CommandOptions = {
  cluster: {
    type: "string",
    takes: "ID",
    help: "a saved connection or an ID from REDLOCK_CLUSTERS; required if there are several",
  },
  json: { type: "boolean", help: "print JSON" },
};
const SETTINGS = new Map(FLAGS.map((flag) => [flag.name, flag]));
const SWITCHES = new Set(FLAGS.filter(({ value }) => value === undefined).map(({ name }) => name));

const HELP_COLUMNS = 100;

const SETTINGS_FOOTER = `Every setting is a flag of every command.
Flags override environment variables, which override .env files.`;

const HELP_FOOTER = `
Settings are flags too, such as --nodes URLS, --url URL, --token TOKEN, --env-file FILE,
--data-dir FOLDER and --database-url URL. For all, run help settings.

Exit codes: ${EXIT.done} done, ${EXIT.refused} refused or free, ${EXIT.usage} usage or settings error, ${EXIT.unknown} unknown or incomplete.
run returns the program's code, ${EXIT.notStarted} if the lock is held, ${EXIT.outage} in an outage, or ${EXIT.lost} if it was lost.`;

/** Commander with stricter option values, and with errors that never repeat a value, which may be a secret. */
class Program extends Commander {
  override createCommand(name?: string): Program {
    return new Program(name);
  }

  override parseOptions(args: string[]): ParseOptionsResult {
    // A setting, such as a secret, may start with one dash. After a command, that could swallow `-h`.
    const flagPattern = this.parent === null ? /^--/ : /^-./;
    for (const [index, arg] of args.entries()) {
      const option = this.options.find(({ long, required }) => required && long === arg);
      // Commander would take the next flag as the value, as in `--reason $UNSET --dry-run`.
      if (option && flagPattern.test(args[index + 1] ?? "--"))
        throw new UsageError(`${arg} needs a value: ${option.flags}. Use ${arg}=VALUE if it starts with a dash.`);
    }
    const parsed = super.parseOptions(args.map(expandSwitch));
    const [unknown] = parsed.unknown;
    const isForSubcommand = this.commands.some((command) => command.name() === parsed.operands[0]);
    if (unknown === undefined || isForSubcommand) return parsed;
    const flag = /^--[\w-]*/.exec(unknown)?.[0] ?? unknown.slice(0, 2);
    const known = this.options.map((option) => `--${option.name()}`);
    if (known.includes(flag)) {
      const { flags } = this.options[known.indexOf(flag)] ?? {};
      throw new UsageError(`Invalid use of ${flag}. Usage: ${flags}`);
    }
    if (this.commands.some(({ options }) => options.some(({ long }) => long === flag)))
      throw new UsageError(`${flag} must follow the name of its command.`);
    throw new UsageError(`Unknown option ${flag}. Did you mean ${nearest(flag, known)}?`);
  }
}

/** A boolean setting takes a value only after `=`, so that `--read-only list` does not consume the command. */
function expandSwitch(arg: string): string {
  const [, negation, name = ""] = /^--(no-)?(.+)$/.exec(arg) ?? [];
  return SWITCHES.has(name) ? `--${name}=${negation ? 0 : 1}` : arg;
}

function addOptions(parser: Commander, options: CommandOptions): void {
  for (const [name, { type, takes = "VALUE", help }] of Object.entries(options))
    parser.option(type === "string" ? `--${name} <${takes}>` : `--${name}`, help);
  parser.option("-h, --help", "print this help");
  for (const { name, value, help, variable } of FLAGS) {
    if (Object.hasOwn(options, name)) continue;
    const option = new Option(`--${name} ${value ? `<${value}>` : "[=BOOL]"}`, `${help} (${variable})`);
    parser.addOption(option.helpGroup("Settings:").hideHelp(parser.parent !== null));
  }
}

/** The commands that the parser answers itself, without reading any settings. */
export const PARSER_COMMANDS = {
  completion: { takes: "bash|zsh", summary: "Print a shell completion script." },
  help: { takes: "[COMMAND | settings]", summary: "Print the help of a command, or list the settings." },
};

function createProgram(loaded: Commands): Commander {
  const program = new Program("redlock-console")
    .usage("[COMMAND] [OPTIONS]")
    .enablePositionalOptions()
    .allowExcessArguments()
    .helpOption(false)
    .exitOverride()
    .configureOutput({ outputError: () => undefined })
    .configureHelp({ helpWidth: HELP_COLUMNS, optionTerm: ({ flags }) => flags.replace(" [=", "[=") })
    .option("-v, --version", "print the version");
  addOptions(program, COMMON_OPTIONS);
  const commands: Record<string, Pick<Command, "takes" | "summary" | "options">> = { ...loaded, ...PARSER_COMMANDS };
  for (const [name, { takes = "[OPTIONS]", summary, options }] of Object.entries(commands))
    addOptions(program.command(name).usage(takes).description(summary), { ...options, ...COMMON_OPTIONS });
  return program;
}

/** Parses the arguments after `redlock-console`, without side effects. */
export async function parseArguments(argv: readonly string[]): Promise<ParsedArguments> {
  const parsed = parseWith(await loadCommands(argv), argv);
  // The message for a mistake may name any command or option.
  const needsAll = parsed.kind === "invalid" || argv.includes("completion");
  return needsAll ? parseWith(await loadCommands(Object.keys(COMMANDS)), argv) : parsed;
}

function parseWith(commands: Commands, argv: readonly string[]): ParsedArguments {
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  const args = argv.slice(0, end);
  const program = createProgram(commands);
  // One record for the program and its commands, so that a flag means the same before and after the command name.
  const values: Record<string, string | true> = {};
  let selected = program;
  for (const parser of [program, ...program.commands]) {
    for (const option of parser.options)
      parser.on(`option:${option.name()}`, (value?: string) => recordOption(values, option.name(), value));
    parser.action(() => {
      selected = parser;
    });
  }
  try {
    program.parse(args, { from: "user" });
    return createRequest(selected, commands[selected.name()], values, argv.slice(end + 1));
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof CommanderError)) throw error;
    const name = args.find((arg) => program.commands.some((command) => command.name() === arg));
    const isServing = name === undefined && argv[0]?.startsWith("-");
    return {
      kind: "invalid",
      message: `${error.message}\nSee redlock-console ${name ? `${name} ` : ""}--help.`,
      exitCode: isServing ? EXIT.startFailed : EXIT.usage,
    };
  }
}

/** An unset shell variable or a repeated flag must not select other masters, another database or another identity. */
function recordOption(values: Record<string, string | true>, name: string, value: string | undefined): void {
  if (SETTINGS.has(name) || name === "cluster") {
    if (!value?.trim() && !SWITCHES.has(name)) throw new UsageError(`--${name} is empty. Give it a value, or omit it.`);
    if ((values[name] ?? value) !== value) throw new UsageError(`--${name} is given twice, with different values.`);
  }
  // Keeping only the last one would widen a search that force-expires locks.
  if (["search", "exclude", "family"].includes(name) && name in values)
    throw new UsageError(`--${name} is given twice. Give it once, with all terms in one quoted value.`);
  values[name] = value ?? true;
}

function createRequest(
  parser: Commander,
  command: Commands[string] | undefined,
  values: Arguments["values"],
  rest: readonly string[],
): ParsedArguments {
  const program = parser.parent ?? parser;
  const name = parser.name();
  const words = parser.args;
  const commandNames = program.commands.map((command) => command.name());
  if (parser === program && words[0] !== undefined) {
    const advice = Object.keys(values).some((flag) => SWITCHES.has(flag))
      ? " Use = to pass a value to a boolean flag."
      : "";
    throw new UsageError(`Unknown command. Did you mean ${nearest(words[0], commandNames)}?${advice}`);
  }
  if (values.help || name === "help") {
    return { kind: "print", text: formatHelp(program, name === "help" ? words[0] : name) };
  }
  if (values.version) return { kind: "version" };
  if (name === "completion") return { kind: "print", text: completionScript(program, words[0]) };

  // A command's own option hides the setting: `--token` of `extend` and `release` is the lock's token.
  const flags = FLAGS.filter((flag) => values[flag.name] !== undefined && !command?.options?.[flag.name]);
  const settings = Object.fromEntries(flags.map((flag) => [flag.variable, String(values[flag.name])]));
  if (command === undefined) {
    const misplaced = [...Object.keys(COMMON_OPTIONS), "url"].find((option) => option in values);
    if (misplaced !== undefined) throw new UsageError(`--${misplaced} needs a command.`);
    if (rest.length > 0) throw new UsageError("Only run takes arguments after --.");
    return { kind: "serve", settings };
  }
  if (!acceptsCount(command, words.length) || (rest.length > 0 && name !== "run"))
    throw new UsageError(`Usage: ${name} ${command.takes ?? ""}`);
  return { kind: "command", name, command, words, values, rest, settings };
}

function formatHelp(program: Commander, topic: string | undefined): string {
  const command = program.commands.find((each) => each.name() === topic);
  if (command !== undefined) return `${command.helpInformation()}${HELP_FOOTER}`;
  if (topic !== "settings") return OVERVIEW;
  const lists = program.helpInformation().trimEnd().split("\n\n");
  return [...lists.filter((list) => /^(Options|Settings):/.test(list)), SETTINGS_FOOTER].join("\n\n");
}

function acceptsCount({ takes }: Pick<Command, "takes">, count: number): boolean {
  if (takes === undefined || takes.startsWith("--")) return count === 0;
  return count === 0 ? takes.startsWith("[") : count === 1 || takes.includes("…");
}
