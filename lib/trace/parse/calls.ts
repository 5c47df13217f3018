import type { Bytes } from "@/lib/masters/layouts";
import type { MonitorLine } from "./monitor-lines";
import { CONNECTION_NAME, READING_SCRIPTS } from "./own-commands";

export interface Command {
  /** In lower case. */
  readonly name: string;
  /** As MONITOR prints them: see `escapeBytes`. */
  readonly args: readonly string[];
  /** It has an option that this server's version lacks. */
  readonly isUnsupported?: boolean;
}

/** One command of one connection. */
export interface Call extends Command {
  readonly address: string;
  /**
   * When the server ran it, in milliseconds since the start of the trace. `serverAt` is the same moment in Unix time.
   */
  readonly at: number;
  readonly serverAt: number;
  /** A transaction ID: the calls from MULTI to EXEC share one, and every other call has its own. */
  readonly unit: number;
  /** The commands that a script ran; empty for any other call. */
  readonly inner: Command[];
  /** It ran more commands than `inner` has. */
  isTruncated: boolean;
  /** It ran commands in another database, which `inner` lacks. */
  usesOtherDatabase?: boolean;
  readonly isInTransaction?: boolean;
  readonly isFromConsole?: boolean;
}

/**
 * Matches the time, database and client address that begin a line. Kvrocks prints a namespace in place of the database,
 * and only the commands that its user may see.
 */
const HEADER = /^\+?([\d.]+) \[(\S+) (.{1,200}?)\] $/;
const COMPARISON = /^if(eq|ne|deq|dne)$/i;
const INNER_BYTES_MAX = 512 * 1024;
/**
 * A line is late if it arrives with more than this delay. The reader is behind when consecutive late lines exceed
 * `LATE_BYTES_MAX`. Delay alone is not enough, since a short stall leaves little for the server to buffer.
 */
const LATE_MS = 1000;
const LATE_BYTES_MAX = 2 ** 20;
/**
 * The offset to the server's clock is measured over the last two periods of this length, since clocks drift and jump.
 */
const OFFSET_PERIOD_MS = 30_000;
const NAME_LENGTH_MAX = 200;
const CONNECTIONS_MAX = 20_000;
const ESCAPES: Readonly<Record<string, string>> = {
  "\\": "\\\\",
  '"': '\\"',
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\x07": "\\a",
  "\b": "\\b",
};
const UNESCAPES = new Map(Object.entries(ESCAPES).map(([byte, escaped]) => [escaped, byte]));

/** Bytes as MONITOR prints them. Keys and tokens are compared in this form. */
export function escapeBytes(bytes: Bytes): string {
  return bytes.replace(/[^ -~]|["\\]/g, (byte) => ESCAPES[byte] ?? `\\x${Buffer.from(byte, "latin1").toString("hex")}`);
}

export function unescapeBytes(printed: string): Bytes {
  return printed.replace(
    /\\(?:x([0-9a-f]{2})|.)/g,
    (escaped, hex: string) => UNESCAPES.get(escaped) ?? String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

/** Copies a string that will be stored. A substring would keep its whole chunk of input in memory. */
export function copyText(text: Bytes): Bytes {
  // V8 always copies a substring of under 13 characters.
  return text.length < 13 ? text : Buffer.from(text, "latin1").toString("latin1");
}

/** Null for a line that names none. */
export function readDatabase({ head }: MonitorLine): number | null {
  const database = Number(HEADER.exec(head)?.[2]);
  return Number.isInteger(database) ? database : null;
}

export function isScript({ name }: Command): boolean {
  return /^(eval|evalsha|fcall)(_ro)?$/.test(name);
}

/** Turns the lines of one MONITOR into calls. The commands of a script have no address, and follow the line that called it. */
export class CallReader {
  readonly #database: number;
  readonly #isDragonfly: boolean;
  readonly #onCall: (call: Call) => void;
  /** True once the server has printed a command from inside a script. Some servers never do. */
  showsScripts = false;
  /** Kvrocks prints the commands of a script as those of its client, without the call. */
  hidesScriptCalls = false;
  /** By address: the names that connections gave themselves. Those over a Unix socket share one address. */
  readonly names = new Map<string, string>();
  /** The size of the lines so far, without those of consoles. */
  applicationBytes = 0;
  /** The addresses of this console's connections. Other consoles are recognized by their name and their scripts. */
  ownAddresses: Pick<ReadonlySet<string>, "has"> = new Set();
  /** Whether to report the scripts of other databases too, since one may select this database. */
  followsEveryScript = false;
  /** The server rejects IFEQ and the other comparisons of SET. */
  lacksComparisons = false;
  /** The time of the latest line, on the clock of the calls' `at`. */
  lastAt = 0;
  #isConsoleCall = false;
  #script: Call | null = null;
  #startedAt: number | null = null;
  #hasOtherLines = false;
  #offset = { since: 0, current: Number.NEGATIVE_INFINITY, previous: Number.NEGATIVE_INFINITY };
  #units = 0;
  readonly #transactions = new Map<string, number>();
  #innerBytes = 0;
  #lateBytes = 0;
  /** Dragonfly appends the digit 6 to the microseconds instead of padding them to six digits. A line without it shows a version that does not. */
  #appendsSix = true;

  constructor(database: number, onCall: (call: Call) => void, isDragonfly = false) {
    this.#isDragonfly = isDragonfly;
    this.#database = database;
    this.#onCall = onCall;
  }

  /** The Unix time on the server's clock from which the calls' `at` counts; null before the first line. */
  get origin(): number | null {
    return this.#startedAt;
  }

  /** The server prints commands in an unknown format. */
  get isUnreadable(): boolean {
    return this.#hasOtherLines && this.#startedAt === null;
  }

  /** The server sends lines faster than they are read. */
  get isBehind(): boolean {
    return this.#lateBytes > LATE_BYTES_MAX;
  }

  /**
   * Parses one line, and reports each call that is now complete.
   *
   * @param receivedAt milliseconds since the start of the trace. Only that of the first line sets the calls' `at`,
   * since later lines can arrive late.
   */
  add({ head, words, bytes }: MonitorLine, receivedAt: number): void {
    // Upstash sends bulk strings, whose length is on a line of its own.
    if (head.startsWith("$")) return;
    const [header = "", time = "", database, address = ""] = HEADER.exec(head) ?? [];
    if (address !== "lua") this.end();
    this.#hasOtherLines ||= header === "" && head.includes(" ");
    const serverAt = header === "" ? Number.NaN : this.#toMilliseconds(time);
    if (words.length === 0 || !Number.isFinite(serverAt)) return;
    const [name = "", ...args] = words;
    const lowerName = name.toLowerCase();
    const isUnsupported =
      this.lacksComparisons && lowerName === "set" && args.slice(2).some((each) => COMPARISON.test(each));
    const command = { name: lowerName, args, isUnsupported };
    this.#startedAt ??= serverAt - receivedAt;
    const at = serverAt - this.#startedAt;
    this.lastAt = at;
    this.#noteOffset(serverAt - receivedAt, receivedAt);
    this.#noteName(address, command);
    if (address !== "lua") this.#isConsoleCall = this.#isFromConsole(address, command);
    const applicationBytes = this.#isConsoleCall ? 0 : bytes;
    this.applicationBytes += applicationBytes;
    this.#lateBytes = receivedAt - this.toOwnTime(serverAt) > LATE_MS ? this.#lateBytes + applicationBytes : 0;
    this.hidesScriptCalls = !Number.isInteger(Number(database));
    const isOtherDatabase = !this.hidesScriptCalls && Number(database) !== this.#database;
    if (isOtherDatabase && address === "lua" && this.#script !== null) this.#script.usesOtherDatabase = true;
    const isFollowed =
      command.name === "flushall" || command.name === "swapdb" || (this.followsEveryScript && isScript(command));
    if (isOtherDatabase && !isFollowed) return;
    if (address === "lua") {
      this.showsScripts = true;
      this.#innerBytes += words.reduce((sum, word) => sum + word.length + 3, head.length);
      if (this.#innerBytes <= INNER_BYTES_MAX) this.#script?.inner.push(command);
      else if (this.#script !== null) this.#script.isTruncated = true;
      return;
    }
    const unit = this.#transactions.get(address) ?? ++this.#units;
    if (command.name === "multi" && this.#transactions.size < CONNECTIONS_MAX)
      this.#transactions.set(copyText(address), unit);
    else if (command.name === "exec" || command.name === "discard") this.#transactions.delete(address);
    const call = {
      name: command.name,
      args,
      isUnsupported,
      address,
      at,
      serverAt,
      unit,
      inner: [],
      isTruncated: false,
      isInTransaction: this.#transactions.has(address),
      isFromConsole: this.#isConsoleCall,
    };
    if (isScript(call)) this.#script = call;
    else this.#onCall(call);
  }

  /** Converts a server time to the clock of `receivedAt`, using the offset of the least delayed recent line. */
  toOwnTime(serverAt: number): number {
    return serverAt - Math.max(this.#offset.current, this.#offset.previous);
  }

  #noteOffset(offsetMs: number, receivedAt: number): void {
    const { since, current } = this.#offset;
    if (receivedAt - since > OFFSET_PERIOD_MS)
      this.#offset = { since: receivedAt, current: offsetMs, previous: current };
    else if (offsetMs > current) this.#offset.current = offsetMs;
  }

  #noteName(address: string, { name, args }: Command): void {
    if ((name !== "client" && name !== "hello") || address.startsWith("unix:")) return;
    const given = args.find((_, index) => /^setname$/i.test(args[index - 1] ?? ""));
    if (!given) return;
    if (this.names.size >= CONNECTIONS_MAX) this.names.delete(this.names.keys().next().value ?? "");
    this.names.set(copyText(address), copyText(unescapeBytes(given.slice(0, NAME_LENGTH_MAX))));
  }

  #isFromConsole(address: string, { name, args: [script = ""] }: Command): boolean {
    return (
      this.ownAddresses.has(address) ||
      this.names.get(address) === CONNECTION_NAME ||
      (name === "evalsha" && READING_SCRIPTS.has(script))
    );
  }

  #toMilliseconds(time: string): number {
    if (!this.#isDragonfly) return 1000 * Number(time);
    this.#appendsSix &&= time.endsWith("6");
    const [seconds, microseconds = 0] = (this.#appendsSix ? time.slice(0, -1) : time).split(".");
    return 1000 * Number(seconds) + Number(microseconds) / 1000;
  }

  /** Reports the pending script call, if any. Call it when no more of the script's commands can follow. */
  end(): void {
    if (this.#script !== null) this.#onCall(this.#script);
    this.#script = null;
    this.#innerBytes = 0;
  }
}
