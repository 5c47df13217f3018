import { type Argument, keyArgument } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";
import { ELEMENT_BYTES_MAX, ELEMENTS_MAX, type Elements } from "../master";
import { COLLECTION_SIZE_COMMANDS, type KeySizes, LOCK_BYTES_MAX, TRIMMED_BYTES_MAX } from "./key-sizes";
import { type Ask, isCommandRefused, isCommandRejected } from "./no-answer";

/** A refused command is tried again after this time, since an operator may have granted it. */
const REFUSED_MS = 60_000;
/** After this many bytes of sets that turned out to be large, no further one is checked for `PROBE_PAUSE_MS`. */
const PROBED_BYTES_MAX = 2 * TRIMMED_BYTES_MAX;
const PROBE_PAUSE_MS = 1000;

/** What is known of a collection before its elements are read. */
interface Collection {
  readonly resource: string;
  readonly key: Argument;
  readonly type: string;
  readonly size: number;
  /** Null if it cannot be measured. */
  readonly bytes: number | null;
  /** It was measured, and takes more memory for each element than a lock needs. */
  readonly seemsLarge: boolean;
}

/** The words of `Elements`, or why there are none. `refused`: the user may not run the commands that were tried. */
type Words = readonly Bytes[] | "too_large" | "refused" | "gone";

/**
 * Reads hashes, sets, sorted sets and lists by ordinary commands. It corresponds to `readCollection` in
 * lua/includes/read-key.lua, and also reads the keys that the script leaves out. ACLs and providers allow different
 * commands, so each step uses the cheapest one that is allowed.
 */
export class CollectionReader {
  readonly #ask: Ask;
  readonly #sizes: KeySizes;
  /** By command, monotonic milliseconds. Each refusal adds to the server's ACL log. */
  readonly #refusedUntil = new Map<string, number>();
  #lastProbe: Promise<unknown> = Promise.resolve();
  #probed = { bytes: 0, at: 0 };

  constructor(ask: Ask, sizes: KeySizes) {
    this.#ask = ask;
    this.#sizes = sizes;
  }

  /**
   * @returns null if the content may not be read, and `gone` if the key was deleted meanwhile
   * @throws NoAnswer
   */
  async read(resource: string, type: string, isRequested: boolean): Promise<Elements | null | "gone"> {
    const command = COLLECTION_SIZE_COMMANDS[type];
    if (command === undefined) return null;
    const key = keyArgument(resource);
    const [size, bytes] = await Promise.all([
      this.#askAllowed(command, key),
      this.#sizes.measure(this.#ask, key, ELEMENTS_MAX),
    ]);
    if (typeof size !== "number") return null;
    if (size === 0) return "gone";
    const seemsLarge = bytes !== null && bytes * Math.min(1, ELEMENTS_MAX / size) > LOCK_BYTES_MAX;
    const words = await this.#readWords({ resource, key, type, size, bytes, seemsLarge }, isRequested);
    if (words === "gone") return words;
    if (words === "refused") return null;
    return words === "too_large" ? { size, words: [], isTooLarge: true } : { size, words: truncateWords(words) };
  }

  /** Reads the elements that a layout could use. */
  async #readWords(collection: Collection, isRequested: boolean): Promise<Words> {
    const { resource, key, type, size, bytes, seemsLarge } = collection;
    if (type === "set" && size > ELEMENTS_MAX) return [];
    // No layout is a list.
    if (type === "list") return seemsLarge ? "too_large" : [];
    const mayBeDeclared = type === "hash" && size <= ELEMENTS_MAX && this.#sizes.mayHaveLargeField(resource);
    if (seemsLarge && Number(bytes) > TRIMMED_BYTES_MAX && !mayBeDeclared) return "too_large";
    // The samples of a sorted set are the members that are read. Those of a hash with many fields are other fields.
    const hasManyFields = type === "hash" && size > ELEMENTS_MAX;
    const isSmall =
      !hasManyFields && (bytes === null ? await this.#sizes.isCompact(this.#ask, key) : bytes <= LOCK_BYTES_MAX);
    const whole = isSmall ? await this.#readAtOnce(collection) : "refused";
    if (whole !== "refused") return whole;
    if (!isSmall && !isRequested && this.#sizes.wasTooLarge(resource)) return "too_large";
    return seemsLarge && type !== "hash" && !isRequested ? this.#probe(collection) : this.#readAndNote(collection);
  }

  async #readAndNote(collection: Collection): Promise<Words> {
    const words = await this.#readInSteps(collection);
    this.#sizes.noteCopied(collection.resource, words === "too_large");
    return words;
  }

  /** A member cannot be measured before it is copied, so sets that seem large are checked one at a time, within a budget. */
  #probe(collection: Collection): Promise<Words> {
    const probe = this.#lastProbe.then(async (): Promise<Words> => {
      const spent = performance.now() - this.#probed.at < PROBE_PAUSE_MS ? this.#probed.bytes : 0;
      if (spent >= PROBED_BYTES_MAX) return "too_large";
      const words = await this.#readAndNote(collection);
      if (words === "too_large") this.#probed = { bytes: spent + Number(collection.bytes), at: performance.now() };
      return words;
    });
    this.#lastProbe = probe.catch(() => null);
    return probe;
  }

  async #readAtOnce({ key, type }: Collection): Promise<Words> {
    const reply = await (type === "zset"
      ? this.#askAllowed("ZRANGE", key, 0, ELEMENTS_MAX - 1, "WITHSCORES")
      : this.#askAllowed(type === "set" ? "SMEMBERS" : "HGETALL", key));
    if (reply === undefined) return "refused";
    const words = bytesIn(reply);
    if (words.length === 0) return "gone";
    return type === "hash" ? emptyLongValues(words) : keepSmall(words);
  }

  /** Reads a collection whose elements may have any size. It copies one, and reads on only while they are small. */
  async #readInSteps(collection: Collection): Promise<Words> {
    const { key, type, size, seemsLarge } = collection;
    if (type === "zset") return this.#readMemberByMember(collection);
    if (type === "set") {
      // No command reads a set by position.
      const sample = size > 1 ? bytesIn(await this.#askAllowed("SRANDMEMBER", key, 1)) : [];
      return sample.some(isLong) ? "too_large" : this.#readAtOnce(collection);
    }
    if (size > ELEMENTS_MAX) return this.#readManyFields(collection);
    const words = await this.#readFieldByField(collection);
    if (words !== "refused") return words;
    return seemsLarge ? "too_large" : this.#scanFields(collection);
  }

  async #readMemberByMember({ key, size }: Collection): Promise<Words> {
    const words: Bytes[] = [];
    for (let index = 0; index < Math.min(size, ELEMENTS_MAX) && !words.some(isLong); index += 1) {
      const pair = await this.#askAllowed("ZRANGE", key, index, index, "WITHSCORES");
      if (pair === undefined) return "refused";
      words.push(...bytesIn(pair));
    }
    return words.length === 0 ? "gone" : keepSmall(words);
  }

  /** Reads the names of a hash, and then its short values. A long value is returned as an empty one. */
  async #readFieldByField({ resource, key, size, seemsLarge }: Collection): Promise<Words> {
    const sample = size > 1 ? bytesIn(await this.#askAllowed("HRANDFIELD", key, 1)) : [];
    if (sample.some(isLong)) return "too_large";
    const names = await this.#askAllowed("HKEYS", key);
    if (names === undefined) return "refused";
    const fields = bytesIn(names);
    if (fields.length === 0) return "gone";
    if (fields.some(isLong)) return "too_large";
    const lengths = await Promise.all(fields.map((field) => this.#measureField(key, field)));
    if (lengths.includes(null)) return "refused";
    const isShort = lengths.map((length) => Number(length) <= ELEMENT_BYTES_MAX);
    if (seemsLarge && isShort.includes(false) && !this.#sizes.mayHaveLargeField(resource)) return "too_large";
    const values = await Promise.all(fields.map((field, at) => (isShort[at] ? this.#copyField(key, field) : "")));
    if (values.includes(null)) return "refused";
    return fields.flatMap((field, at) => [field, values[at] ?? ""]);
  }

  /** Reads a hash of which nothing can be measured. HSCAN returns a compact one whole, and otherwise about one field. */
  async #scanFields(collection: Collection): Promise<Words> {
    const fields = new Map<Bytes, Bytes>();
    let cursor = "0";
    let copiedBytes = 0;
    for (let step = 0; step < ELEMENTS_MAX; step += 1) {
      const page = await this.#askAllowed("HSCAN", collection.key, cursor, "COUNT", 1);
      if (!Array.isArray(page)) break;
      const words = bytesIn(page[1]);
      copiedBytes += words.reduce((sum, word) => sum + word.length, 0);
      if (copiedBytes > LOCK_BYTES_MAX) return "too_large";
      for (let at = 0; at < words.length; at += 2) fields.set(words[at] ?? "", words[at + 1] ?? "");
      cursor = String(page[0]);
      if (cursor === "0") return fields.size === 0 ? "gone" : emptyLongValues([...fields].flat());
    }
    return this.#readAtOnce(collection);
  }

  /** A hash with many fields may be a Redisson read-write lock, which has the field `mode`, or a Redisson multi-lock. */
  async #readManyFields(collection: Collection): Promise<Words> {
    const mode = await this.#readField(collection, "mode");
    if (typeof mode === "string") return mode;
    if (mode[0] !== "") return ["mode", ...mode];
    return collection.size % 3 === 0 ? this.#readOneOfManyLocks(collection) : [];
  }

  /** Reads one lock of a hash in which Redisson keeps many locks, with three fields for each. */
  async #readOneOfManyLocks(collection: Collection): Promise<Words> {
    const { key, bytes, seemsLarge } = collection;
    const first = bytes === null || seemsLarge ? await this.#sampleFields(key, 1) : [];
    const fields = typeof first === "string" ? first : await this.#sampleFields(key, ELEMENTS_MAX);
    if (typeof fields === "string") return fields;
    const field = fields.find((each) => each.indexOf(":") > 0);
    if (field === undefined) return [];
    const name = field.slice(0, field.indexOf(":"));
    const found = await this.#readField(collection, name);
    if (typeof found === "string") return found;
    const [owner = ""] = found;
    if (owner === "") return [];
    const counts = [`${name}:${owner}:lock_count`, `${name}:lock_count`];
    const entered = await Promise.all(counts.map((count) => this.#readField(collection, count)));
    if (entered.includes("too_large")) return "too_large";
    const count = counts.find((_, at) => typeof entered[at] !== "string" && entered[at]?.[0] !== "");
    // The count field is returned with a placeholder value: the layout only tests that the field exists.
    return count === undefined ? [] : [name, owner, count, "1"];
  }

  /** The names of about `count` fields; none if no command lists them. */
  async #sampleFields(key: Argument, count: number): Promise<Words> {
    const names = await this.#askAllowed("HRANDFIELD", key, count);
    if (names !== undefined) return keepSmall(bytesIn(names));
    const page = await this.#askAllowed("HSCAN", key, 0, "COUNT", count);
    const words = Array.isArray(page) ? bytesIn(page[1]) : [];
    return words.some(isLong) ? "too_large" : words.filter((_, at) => at % 2 === 0);
  }

  /** One word: the value of a field, or an empty one if the field is missing or was measured as long. */
  async #readField({ key, seemsLarge }: Collection, field: Bytes): Promise<Words> {
    const length = await this.#measureField(key, field);
    if (length === null && seemsLarge) return "too_large";
    if (length !== null && (length === 0 || length > ELEMENT_BYTES_MAX)) return [""];
    const value = await this.#copyField(key, field);
    return value === null ? "refused" : keepSmall([value]);
  }

  async #measureField(key: Argument, field: Bytes): Promise<number | null> {
    const length = await this.#askAllowed("HSTRLEN", key, Buffer.from(field, "latin1"));
    return typeof length === "number" ? length : null;
  }

  /** @returns "" for a missing field, and null if the command is refused */
  async #copyField(key: Argument, field: Bytes): Promise<Bytes | null> {
    const reply = await this.#askAllowed("HMGET", key, Buffer.from(field, "latin1"));
    return reply === undefined ? null : (bytesIn([reply].flat())[0] ?? "");
  }

  /**
   * Only a refusal of the command itself is remembered, so that one key's error does not affect the others.
   *
   * @returns undefined if the server rejects the command, since null is a reply
   */
  async #askAllowed(command: string, ...args: readonly Argument[]): Promise<unknown> {
    if (performance.now() < (this.#refusedUntil.get(command) ?? 0)) return undefined;
    try {
      return await this.#ask(command, ...args);
    } catch (error) {
      if (!isCommandRejected(error)) throw error;
      if (isCommandRefused(error)) this.#refusedUntil.set(command, performance.now() + REFUSED_MS);
      return undefined;
    }
  }
}

/** Whether a word is too long to belong to a lock. */
function isLong(word: Bytes): boolean {
  return word.length > ELEMENT_BYTES_MAX;
}

function keepSmall(words: readonly Bytes[]): Words {
  return words.some(isLong) ? "too_large" : words;
}

/** @param words fields and values in turn */
function emptyLongValues(words: readonly Bytes[]): Words {
  return keepSmall(words.map((word, at) => (at % 2 === 1 && isLong(word) ? "" : word)));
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
