import { type Argument, type Connection, keyArgument, type Reply, resourceOf } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";
import { ELEMENT_BYTES_MAX, ELEMENTS_MAX, type KeyReading, VALUE_BYTES_MAX } from "../master";
import { toRemainingMs } from "./ttl";

/** Most round trips that one reading takes. */
export const PLAIN_ROUND_TRIPS_MAX = 7;

/** No elements are read if the first `ELEMENTS_MAX` are estimated to take more memory than this: a lock is small. */
const LOCK_BYTES_MAX = 16 * ELEMENT_BYTES_MAX;

const SIZE_COMMANDS: Readonly<Record<string, string>> = { hash: "HLEN", zset: "ZCARD", list: "LLEN", set: "SCARD" };

/** Thrown when a command gets an error reply or no reply. */
export class NoAnswer extends Error {
  readonly reply: Exclude<Reply, { kind: "answer" }>;

  constructor(reply: Exclude<Reply, { kind: "answer" }>) {
    super(reply.reason);
    this.reply = reply;
  }

  /** Whether the server refused with an error that matches. */
  says(words: RegExp): boolean {
    return this.reply.kind === "error" && words.test(this.reply.reason);
  }
}

/** The server's error when the user may not read the key with any command. */
export const KEY_REFUSED = /NOPERM.*access/i;
const COMMAND_REFUSED = /NOPERM|unknown command/i;

/**
 * Reads keys by ordinary commands, where scripts are refused or unknown. GET, PTTL, TYPE and SCAN are enough for locks in strings. What it
 * answers is what the scripts would, but the keys are not read at one instant, and a reading takes several round trips.
 */
export class PlainReader {
  readonly #connection: Pick<Connection, "send" | "together">;
  #unsent: (() => void)[] = [];
  /**
   * Whether a key of another type than string was seen. Until then keys are assumed to be strings, which saves TYPE.
   */
  #isMixed = false;
  /** False once GETRANGE was refused. The fallback is GET, which transfers even a long value whole. */
  #canUseGetRange = true;
  /** False once MEMORY USAGE was refused. */
  #canUseMemoryUsage = true;
  /** Types whose content the user may not read. Each refusal is an entry in the server's ACL log. */
  readonly #unreadTypes = new Set<string>();

  constructor(connection: Pick<Connection, "send" | "together">) {
    this.#connection = connection;
  }

  /** @throws NoAnswer */
  read(resources: readonly string[]): Promise<readonly KeyReading[]> {
    return Promise.all(resources.map((resource) => this.#readKey(resource)));
  }

  /** Leaves out missing and forbidden keys. @throws NoAnswer */
  async readExisting(resources: readonly string[]): Promise<readonly KeyReading[]> {
    const pttls = await this.readTtls(resources);
    return this.read(resources.filter((_, index) => pttls[index] !== -2));
  }

  /** The PTTL of each key; -2 also where the server replies with an error. @throws NoAnswer */
  readTtls(resources: readonly string[]): Promise<readonly number[]> {
    const asMissing = (error: unknown): number => {
      if (error instanceof NoAnswer && error.reply.kind === "error") return -2;
      throw error;
    };
    return Promise.all(resources.map((resource) => this.#ask("PTTL", keyArgument(resource)).then(Number, asMissing)));
  }

  async #readKey(resource: string): Promise<KeyReading> {
    const key = keyArgument(resource);
    const reading = { resource, value: null, elements: null, remainingMs: null };
    try {
      const type = this.#isMixed ? String(await this.#ask("TYPE", key)) : "string";
      const content = type === "string" ? this.#valueOf(key) : this.#elementsOf(key, type);
      // Value and TTL are requested together, so that they almost always belong to the same hold.
      const [found, pttl] = await Promise.all([content, this.#ask("PTTL", key)]);
      if (pttl === -2) return { ...reading, type: "none" };
      return { ...reading, type, ...found, remainingMs: toRemainingMs(Number(pttl)) };
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      if (error.says(KEY_REFUSED)) return { ...reading, type: "unknown" };
      if (!error.says(/^WRONGTYPE/)) throw error;
      this.#isMixed = true;
      return this.#readKey(resource);
    }
  }

  async #valueOf(key: Argument): Promise<Pick<KeyReading, "value">> {
    // Copied, because a refusal for another key may clear the flag while this reply is pending.
    const isPart = this.#canUseGetRange;
    try {
      const value = await (isPart ? this.#ask("GETRANGE", key, 0, VALUE_BYTES_MAX) : this.#ask("GET", key));
      const isShort = value instanceof Buffer && value.length <= VALUE_BYTES_MAX;
      return { value: isShort ? value.toString("latin1") : null };
    } catch (error) {
      if (!isPart || !isRefusal(error)) throw error;
      this.#canUseGetRange = false;
      return this.#valueOf(key);
    }
  }

  async #elementsOf(key: Argument, type: string): Promise<Pick<KeyReading, "elements">> {
    const command = SIZE_COMMANDS[type];
    if (command === undefined || this.#unreadTypes.has(type)) return { elements: null };
    try {
      const [size, bytes] = await Promise.all([this.#ask(command, key).then(Number), this.#measure(key)]);
      if (bytes === null)
        return { elements: { size, words: truncateWords(await this.#readUnmeasured(key, type, size)) } };
      const isSmall = bytes * Math.min(1, ELEMENTS_MAX / size) <= LOCK_BYTES_MAX;
      return { elements: { size, words: isSmall ? truncateWords(await this.#wordsOf(key, type, size)) : [] } };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#unreadTypes.add(type);
      return { elements: null };
    }
  }

  /** The memory that a key takes, bytes; null where the server does not tell, as some managed ones. */
  async #measure(key: Argument): Promise<number | null> {
    if (!this.#canUseMemoryUsage) return null;
    try {
      return Number(await this.#ask("MEMORY", "USAGE", key, "SAMPLES", ELEMENTS_MAX));
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#canUseMemoryUsage = false;
      return null;
    }
  }

  /**
   * Reads the elements of a collection whose memory usage is unknown. Hash values and list items can be large
   * documents, so a hash value is transferred only if it is short. Lists are not read, since no lock is a list.
   */
  async #readUnmeasured(key: Argument, type: string, size: number): Promise<readonly Bytes[]> {
    if (type === "list") return [];
    if (type !== "hash") return this.#wordsOf(key, type, size);
    // Of a large hash only `mode` is read, the field that marks a Redisson read-write lock.
    const fields = size <= ELEMENTS_MAX ? bytesIn(await this.#ask("HKEYS", key)) : ["mode"];
    const pairs = fields.map(async (field) => {
      const name = Buffer.from(field, "latin1");
      const length = Number(await this.#ask("HSTRLEN", key, name));
      if (length === 0 && size > ELEMENTS_MAX) return [];
      const [value = ""] = length <= ELEMENT_BYTES_MAX ? bytesIn(await this.#ask("HMGET", key, name)) : [];
      return [field, value];
    });
    return (await Promise.all(pairs)).flat();
  }

  /** Reads a collection's elements in the format of `Elements.words`. */
  async #wordsOf(key: Argument, type: string, size: number): Promise<readonly Bytes[]> {
    const last = ELEMENTS_MAX - 1;
    if (type === "zset") return bytesIn(await this.#ask("ZRANGE", key, 0, last, "WITHSCORES"));
    if (type === "list") return bytesIn(await this.#ask("LRANGE", key, 0, last));
    if (type === "set") return size <= ELEMENTS_MAX ? bytesIn(await this.#ask("SMEMBERS", key)) : [];
    if (size <= ELEMENTS_MAX) return bytesIn(await this.#ask("HGETALL", key));
    // A large hash may be a Redisson read-write lock, which has the field `mode`, or a Redisson multi-lock.
    const [mode = ""] = bytesIn(await this.#ask("HMGET", key, "mode"));
    if (mode !== "") return ["mode", mode];
    return size % 3 === 0 ? this.#oneOfManyLocks(key) : [];
  }

  /**
   * Reads one lock of a hash in which Redisson keeps many locks, with three fields for each. It corresponds to
   * `oneOfManyLocks` in lua/includes/read-key.lua.
   */
  async #oneOfManyLocks(key: Argument): Promise<readonly Bytes[]> {
    const [, some] = (await this.#ask("HSCAN", key, 0, "COUNT", ELEMENTS_MAX)) as [unknown, unknown];
    const field = bytesIn(some).find((word, index) => index % 2 === 0 && word.indexOf(":") > 0);
    if (field === undefined) return [];
    const name = field.slice(0, field.indexOf(":"));
    const valuesOf = async (...fields: readonly Bytes[]) =>
      bytesIn(await this.#ask("HMGET", key, ...fields.map((each) => Buffer.from(each, "latin1"))));
    const [owner = ""] = await valuesOf(name);
    const counts = [`${name}:${owner}:lock_count`, `${name}:lock_count`];
    const entered = await valuesOf(...counts);
    const count = counts.find((_, index) => entered[index] !== "");
    // The count field is returned with a placeholder value: the layout only tests that the field exists.
    return count === undefined ? [] : [name, owner, count, "1"];
  }

  /** Sends a command. Commands of the same tick are batched into one socket write. @throws NoAnswer */
  #ask(command: string, ...args: readonly Argument[]): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#unsent.length === 0) process.nextTick(() => this.#flush());
      this.#unsent.push(() => {
        void this.#connection
          .send(command, ...args)
          .then((reply) => (reply.kind === "answer" ? resolve(reply.value) : reject(new NoAnswer(reply))));
      });
    });
  }

  #flush(): void {
    const writes = this.#unsent;
    this.#unsent = [];
    this.#connection.together(() => {
      for (const write of writes) write();
    });
  }
}

/** The names in a SCAN reply that have one of the prefixes; all of them if there are no prefixes. */
export function selectNames(keys: readonly Buffer[], prefixes: readonly string[]): readonly string[] {
  const names = keys.map((key) => resourceOf(key.toString("latin1")));
  return prefixes.length === 0 ? names : names.filter((name) => prefixes.some((prefix) => name.startsWith(prefix)));
}

function isRefusal(error: unknown): boolean {
  return error instanceof NoAnswer && error.says(COMMAND_REFUSED) && !error.says(KEY_REFUSED);
}

/** Converts an array reply to byte strings. An item that is not a Buffer becomes "". */
function bytesIn(reply: unknown): readonly Bytes[] {
  return Array.isArray(reply) ? reply.map((word) => (word instanceof Buffer ? word.toString("latin1") : "")) : [];
}

/** Returns the leading words that together fit in `ELEMENT_BYTES_MAX`. */
function truncateWords(words: readonly Bytes[]): readonly Bytes[] {
  let bytes = 0;
  const end = words.findIndex((word) => {
    bytes += word.length;
    return bytes > ELEMENT_BYTES_MAX;
  });
  return end === -1 ? words : words.slice(0, end);
}
