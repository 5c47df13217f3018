import type { Session } from "./session";

/** Exit codes of every command. `run` also ends with that of the program that it started. */
export const EXIT = {
  done: 0,
  /** The answer is no: not acquired, not held, changed hands. */
  refused: 1,
  /** Without a command: the console did not start. */
  startFailed: 1,
  /** The words on the command line are wrong. Nothing was done. */
  usage: 2,
  /** Nodes that do not answer, or keys that could not be read, leave the answer open. */
  unknown: 3,
  /** `run`: Redis was unavailable, so the program was not started. */
  outage: 69,
  /** `run`: the lock was not acquired, so the program was not started. */
  notStarted: 75,
  /** `run`: the lock was lost after the program had started. */
  lost: 76,
} as const;

/** Where a command writes. */
export interface Output {
  /** Can ask a question and get an answer. */
  readonly isTerminal: boolean;
  print(line: string): void;
  /** Prints an answer as JSON, or calls `show`, which prints it for people. */
  answer(answer: object, show: () => void): void;
  /** For people, on standard error: progress, warnings. */
  note(line: string): void;
}

/** Values of the options, by flag name without dashes. */
export type Values = Readonly<Record<string, string | boolean | undefined>>;

export interface Arguments {
  /** The words that are no options. */
  readonly words: readonly string[];
  readonly values: Values;
  /** What follows `--`. */
  readonly rest: readonly string[];
  readonly output: Output;
  /** Aborts on Ctrl-C and SIGTERM. */
  readonly signal: AbortSignal;
}

/** An option with its line in the help. */
interface CommandOption {
  readonly type: "string" | "boolean";
  /** Name of its value, in the help. */
  readonly takes?: string;
  readonly help: string;
}

export type CommandOptions = Readonly<Record<string, CommandOption>>;

/** What the help and the parser need of a subcommand. */
interface CommandWords {
  /** Word after the name, as in the help: `NAME`, several with `…`, in brackets if it may be left out. Left out: none. */
  readonly takes?: string;
  readonly summary: string;
  readonly options?: CommandOptions;
  /** What the command must reach itself, so that it cannot ask a running console. */
  readonly needsDirect?: "nodes" | "database";
}

/** A subcommand that works on the masters. */
export interface Command extends CommandWords {
  /** It changes nothing, so it may choose a cluster by itself. */
  readonly isRead?: true | ((words: readonly string[]) => boolean);
  /** With this option, a read also acts on the nodes. It then needs a clear target and an audit log, as a change does. */
  readonly actionOption?: string;
  /** It lists locks, so all keys are read first. The others read only the keys that they name, or call `readAllKeys`. */
  readonly readsAll?: true;
  /**
   * It needs a lock's stored holds and actions only in `readLock`, `readLocks` and `readAllKeys`, which then load them.
   * The others load those of all locks at their start.
   */
  readonly defersPast?: true;
  /** @returns the exit code */
  run(given: Arguments, session: Session): Promise<number>;
}

/** A subcommand that needs no masters. */
export interface LocalCommand extends CommandWords {
  /** @returns the exit code */
  runLocally(given: Arguments): Promise<number>;
}

/** Values of the setting flags, by environment variable. */
export type SettingValues = Readonly<Record<string, string>>;

export interface CommandRequest extends Pick<Arguments, "words" | "values" | "rest"> {
  readonly kind: "command";
  readonly name: string;
  readonly command: Command | LocalCommand;
  readonly settings: SettingValues;
}

/** The words on the command line are wrong. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}
