import type { Bytes } from "@/lib/masters/layouts";
import { READ } from "../lua/scripts.generated";

export interface KeyUser {
  readonly address: string;
  readonly role: "holder" | "waiter" | "other";
  readonly commands: number;
}

interface Activity {
  commands: number;
  hasTriedToAcquire: boolean;
  hasSetTtl: boolean;
  /** Arguments that may be tokens. The byte limit of the trace bounds them. */
  readonly tokens: Set<string>;
}

const CLIENTS_MAX = 1000;
const ROLE_ORDER = ["holder", "waiter", "other"];
const HEADER = /^\+[\d.]+ \[(\d+) (.{1,200}?)\] (?=")/;
const QUOTED = /"([^"\\]*(?:\\.[^"\\]*)*)"/g;
const NUMBER = /^-?[\d.]{1,16}$/;
const ESCAPES: Readonly<Record<string, string>> = {
  "\\": "\\\\",
  '"': '\\"',
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\x07": "\\a",
  "\b": "\\b",
};

/** Bytes as MONITOR prints them. Keys and tokens are compared in this form. */
function escapeBytes(bytes: Bytes): string {
  return bytes.replace(/[^ -~]|["\\]/g, (byte) => ESCAPES[byte] ?? `\\x${Buffer.from(byte, "latin1").toString("hex")}`);
}

/** Excludes TTLs, counters and constants such as `1` or `locked`, which every client sends. */
export function mayBeToken(word: string): boolean {
  return word.length >= 8 && !NUMBER.test(word) && !/^([a-z_-]{1,15}|[A-Z_-]{1,15})$/.test(word);
}

function countKeys(command: string, args: readonly string[]): number {
  if (/^(del|unlink|exists|mget|watch|touch)$/.test(command)) return args.length;
  return /^(echo|ping|s?publish|[ps]?(un)?subscribe)$/.test(command) ? 0 : 1;
}

/** Counts the MONITOR lines that use one key, by connection, and infers each connection's role from its arguments. */
export class KeyTraffic {
  readonly #key: string;
  readonly #database: number;
  readonly #initialTokens: readonly string[];
  readonly #clients = new Map<string, Activity>();
  /** More connections used the key than are listed. */
  isTruncated = false;

  /** @param tokens those in the key when the trace starts */
  constructor(key: Bytes, database: number, tokens: readonly Bytes[]) {
    this.#key = escapeBytes(key);
    this.#database = database;
    this.#initialTokens = tokens.map(escapeBytes);
  }

  add(line: string): void {
    if (!line.includes(this.#key)) return;
    const [header = "", database, address = ""] = HEADER.exec(line) ?? [];
    // Commands inside a script have no address.
    if (Number(database) !== this.#database || address === "lua") return;
    const [name = "", ...args] = Array.from(line.slice(header.length).matchAll(QUOTED), ([, word = ""]) => word);
    const command = name.toLowerCase();
    const isScript = /^(eval|evalsha|fcall)(_ro)?$/.test(command);
    // A console reads the key after every change.
    if (isScript && args[0] === READ.sha) return;
    const keysEnd = isScript ? 2 + Number(args[1]) : countKeys(command, args);
    if (!args.slice(isScript ? 2 : 0, keysEnd).includes(this.#key)) return;
    this.#count(address, isScript ? "script" : command, args.slice(keysEnd));
  }

  #count(address: string, command: string, values: readonly string[]): void {
    const tokens = values.filter(mayBeToken);
    const hasInitialToken = tokens.some((token) => this.#initialTokens.includes(token));
    const isSetNx = command === "setnx" || (command === "set" && values.slice(1).some((word) => /^nx$/i.test(word)));
    let client = this.#clients.get(address);
    if (client === undefined) {
      // Half of the places are reserved, so that a crowd of waiters cannot hide the holder.
      if (this.#clients.size >= (hasInitialToken ? 2 * CLIENTS_MAX : CLIENTS_MAX)) {
        this.isTruncated = true;
        return;
      }
      client = { commands: 0, hasTriedToAcquire: false, hasSetTtl: false, tokens: new Set() };
      this.#clients.set(address, client);
    }
    client.commands += 1;
    const hasOtherToken = command === "script" && tokens.length > 0 && !hasInitialToken;
    client.hasTriedToAcquire ||= isSetNx || (hasOtherToken && values.some((word) => NUMBER.test(word)));
    client.hasSetTtl ||= /^p?expire(at)?$/.test(command);
    // SET NX with the value that the key already has shows a constant value, not ownership.
    if (!(isSetNx && hasInitialToken)) for (const token of tokens) client.tokens.add(token);
  }

  /** @param tokens those in the key when the trace ends; null if the key is gone */
  list(tokens: readonly Bytes[] | null): KeyUser[] {
    const current = tokens?.map(escapeBytes);
    const isSameHolder = current?.join() === this.#initialTokens.join();
    const inferRole = (client: Activity): KeyUser["role"] => {
      if (current?.some((token) => client.tokens.has(token))) return "holder";
      if (client.hasTriedToAcquire) return "waiter";
      return client.hasSetTtl && isSameHolder ? "holder" : "other";
    };
    return [...this.#clients]
      .map(([address, client]) => ({ address, role: inferRole(client), commands: client.commands }))
      .sort((a, b) => ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role) || b.commands - a.commands);
  }
}
