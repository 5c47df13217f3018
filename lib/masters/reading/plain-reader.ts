import { type Argument, type Connection, keyArgument, resourceOf } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";
import { ELEMENT_BYTES_MAX, ELEMENTS_MAX, type KeyReading, type ReadOptions, VALUE_BYTES_MAX } from "../master";
import { COLLECTION_SIZE_COMMANDS, KeySizes, LOCK_BYTES_MAX } from "./key-sizes";
import { type Ask, isCommandRefused, KEY_REFUSED, NoAnswer } from "./no-answer";
import { toRemainingMs } from "./ttl";

/** The time limit of a reading, in limits of one round trip. */
export const PLAIN_ROUND_TRIPS_MAX = 7;

/** What is known of a collection before its elements are read. `bytes` is null if it cannot be measured. */
interface Collection {
  readonly type: string;
  readonly size: number;
  readonly bytes: number | null;
}

/**
 * Reads keys by ordinary commands, where scripts are refused or unknown. GET, PTTL, TYPE and SCAN are enough for locks in strings. What it
 * answers is what the scripts would, but the keys are not read at one instant, and a reading takes several round trips.
 */
export class PlainReader {
  readonly #connection: Pick<Connection, "send" | "together">;
  readonly #sizes: KeySizes;
  #unsent: (() => void)[] = [];
  /**
   * Whether a key of another type than string was seen. Until then keys are assumed to be strings, which saves TYPE.
   */
  #isMixed = false;
  /** False once GETRANGE was refused. The fallback is GET, which transfers even a long value whole. */
  #canUseGetRange = true;
  /** Types whose content the user may not read. Each refusal is an entry in the server's ACL log. */
  readonly #unreadTypes = new Set<string>();

  constructor(connection: Pick<Connection, "send" | "together">, sizes: KeySizes = new KeySizes()) {
    this.#sizes = sizes;
    this.#connection = connection;
  }

  /** @throws NoAnswer */
  read(resources: readonly string[], { isRequested = false }: ReadOptions = {}): Promise<readonly KeyReading[]> {
    return Promise.all(resources.map((resource) => this.#readKey(resource, isRequested)));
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

  async #readKey(resource: string, isRequested: boolean): Promise<KeyReading> {
    const key = keyArgument(resource);
    const reading = { resource, value: null, elements: null, remainingMs: null };
    try {
      const type = this.#isMixed ? String(await this.#ask("TYPE", key)) : "string";
      const content =
        type === "string" ? this.#valueOf(resource, isRequested) : this.#elementsOf(resource, type, isRequested);
      // Value and TTL are requested together, so that they almost always belong to the same hold.
      const [found, pttl] = await Promise.all([content, this.#ask("PTTL", key)]);
      if (pttl === -2) return { ...reading, type: "none" };
      return { ...reading, type, ...found, remainingMs: toRemainingMs(Number(pttl)) };
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      if (error.says(KEY_REFUSED)) return { ...reading, type: "unknown" };
      if (!error.says(/^WRONGTYPE/)) throw error;
      this.#isMixed = true;
      return this.#readKey(resource, isRequested);
    }
  }

  async #valueOf(resource: string, isRequested: boolean): Promise<Pick<KeyReading, "value">> {
    const key = keyArgument(resource);
    // Copied, because a refusal for another key may clear the flag while this reply is pending.
    const isPart = this.#canUseGetRange;
    if (!isPart && !isRequested && this.#sizes.wasTooLarge(resource)) return { value: null };
    try {
      const value = await (isPart ? this.#ask("GETRANGE", key, 0, VALUE_BYTES_MAX) : this.#ask("GET", key));
      if (!(value instanceof Buffer)) return { value: null };
      if (!isPart) this.#sizes.noteCopied(resource, value.length > LOCK_BYTES_MAX);
      return { value: value.length <= VALUE_BYTES_MAX ? value.toString("latin1") : null };
    } catch (error) {
      if (!isPart || !isCommandRefused(error)) throw error;
      this.#canUseGetRange = false;
      return this.#valueOf(resource, isRequested);
    }
  }

  async #elementsOf(resource: string, type: string, isRequested: boolean): Promise<Pick<KeyReading, "elements">> {
    const command = COLLECTION_SIZE_COMMANDS[type];
    if (command === undefined || this.#unreadTypes.has(type)) return { elements: null };
    const key = keyArgument(resource);
    try {
      const [size, bytes] = await Promise.all([
        this.#ask(command, key).then(Number),
        this.#sizes.measure(this.#ask, key, ELEMENTS_MAX),
      ]);
      const words = await this.#readWords(resource, { type, size, bytes }, isRequested);
      return {
        elements: words === null ? { size, words: [], isTooLarge: true } : { size, words: truncateWords(words) },
      };
    } catch (error) {
      if (!isCommandRefused(error)) throw error;
      this.#unreadTypes.add(type);
      return { elements: null };
    }
  }

  /**
   * Reads the elements that a layout could use. It corresponds to `readCollection` in lua/includes/read-key.lua.
   *
   * @returns null if they are too large for a lock
   */
  async #readWords(
    resource: string,
    { type, size, bytes }: Collection,
    isRequested: boolean,
  ): Promise<readonly Bytes[] | null> {
    const key = keyArgument(resource);
    // The key was deleted after TYPE. The commands for an unmeasured key may be refused, which would disable its type.
    if (size === 0) return [];
    if (type === "set" && size > ELEMENTS_MAX) return [];
    if (bytes !== null && bytes * Math.min(1, ELEMENTS_MAX / size) > LOCK_BYTES_MAX) return null;
    // No layout is a list.
    if (type === "list") return [];
    // The samples of a sorted set are the members that are read. Those of a large hash are other fields.
    const isSmall =
      bytes === null
        ? await this.#sizes.isCompact(this.#ask, key)
        : bytes <= LOCK_BYTES_MAX && (type === "zset" || size <= ELEMENTS_MAX);
    if (isSmall && (bytes !== null || type !== "hash" || size <= ELEMENTS_MAX)) return this.#wordsOf(key, type, size);
    if (!isRequested && this.#sizes.wasTooLarge(resource)) return null;
    const words = await (bytes !== null && type === "hash"
      ? this.#wordsOf(key, type, size)
      : this.#readUnmeasured(key, type, size));
    const isTooLarge = words.some(isLong);
    this.#sizes.noteCopied(resource, isTooLarge);
    return isTooLarge ? null : words;
  }

  /** Reads a collection whose elements may have any size. It copies one, and reads on only while they are small. */
  async #readUnmeasured(key: Argument, type: string, size: number): Promise<readonly Bytes[]> {
    if (type === "zset") {
      const words: Bytes[] = [];
      for (let index = 0; index < Math.min(size, ELEMENTS_MAX) && !words.some(isLong); index += 1)
        words.push(...bytesIn(await this.#ask("ZRANGE", key, index, index, "WITHSCORES")));
      return words;
    }
    // No command reads a set or a hash by position.
    const command = type === "set" ? "SRANDMEMBER" : "HRANDFIELD";
    const sample =
      size > 1 && size <= ELEMENTS_MAX ? bytesIn(await this.#sizes.askOptional(this.#ask, command, key, 1)) : [];
    if (sample.some(isLong)) return sample;
    if (type === "set") return this.#wordsOf(key, type, size);
    // Of a large hash only `mode` is read, the field that marks a Redisson read-write lock.
    const fields = size <= ELEMENTS_MAX ? bytesIn(await this.#ask("HKEYS", key)) : ["mode"];
    if (fields.some(isLong)) return fields;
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
    if (type === "set") return bytesIn(await this.#ask("SMEMBERS", key));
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
    const words = bytesIn(some);
    if (words.some(isLong)) return words;
    const field = words.find((word, index) => index % 2 === 0 && word.indexOf(":") > 0);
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
  readonly #ask: Ask = (command, ...args) =>
    new Promise((resolve, reject) => {
      if (this.#unsent.length === 0) process.nextTick(() => this.#flush());
      this.#unsent.push(() => {
        void this.#connection
          .send(command, ...args)
          .then((reply) => (reply.kind === "answer" ? resolve(reply.value) : reject(new NoAnswer(reply))));
      });
    });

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

/** Whether a word is too long to belong to a lock. */
function isLong(word: Bytes): boolean {
  return word.length > ELEMENT_BYTES_MAX;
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
