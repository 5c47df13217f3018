// Reads the start of one key's value for display. Unlike the readers of locks, it also reads keys that are large.

import type { Fault } from "@/lib/engine/core";
import { type Argument, faultOf, keyArgument, runScript, type Send } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";
import { READ_VALUE } from "../lua/scripts.generated";
import { isRefusal } from "../refusal";
import { KEY_REFUSED, NoAnswer } from "./plain-reader";

const STRING_BYTES_MAX = 8192;
const WORD_BYTES_MAX = 1024;
const ELEMENTS_MAX = 100;
/** The largest hash or set that is listed whole. Listing a larger one would block the server. */
const LISTED_MAX = 10_000;
/** Limit for what a script copies, and for what ordinary commands transfer: they cannot cut an element. */
const COPIED_BYTES_MAX = 16 * 1024 * 1024;

const COLLECTIONS = {
  hash: { count: "HLEN", scan: "HSCAN", all: "HGETALL", width: 2, grants: "+eval +evalsha +hkeys +hstrlen +hget" },
  set: { count: "SCARD", scan: "SSCAN", all: "SMEMBERS", width: 1, grants: "+eval +evalsha" },
  zset: { count: "ZCARD", width: 2, grants: "+eval +evalsha" },
  list: { count: "LLEN", width: 1, grants: "+eval +evalsha" },
} as const;
type Collection = keyof typeof COLLECTIONS;

/** A string, or one field, value, member, score or item of a collection. */
export interface ValueWord {
  readonly start: Bytes;
  /** Bytes of the whole word; null if it is longer than `start` and the server does not tell. */
  readonly length: number | null;
}

/** The start of a value. It is secret. */
export interface StoredValue {
  readonly kind: "value";
  /** Redis type name. Only strings, hashes, sets, sorted sets and lists have elements. */
  readonly type: string;
  /** Number of elements in a collection; null for other types. */
  readonly size: number | null;
  /** Field and value of a hash, member and score of a sorted set, and otherwise one word. */
  readonly elements: readonly (readonly ValueWord[])[];
  /** The ACL rules without which the elements of this collection cannot be read within the limits. */
  readonly missingGrants?: string;
}

export type ValueAnswer = StoredValue | { readonly kind: "no_key" } | Fault;

/** Sends a command. @throws NoAnswer */
type Ask = (command: string, ...args: readonly Argument[]) => Promise<unknown>;

export async function readValue(send: Send, resource: string): Promise<ValueAnswer> {
  const key = keyArgument(resource);
  const ask: Ask = async (command, ...args) => {
    const reply = await send(command, ...args);
    if (reply.kind !== "answer") throw new NoAnswer(reply);
    return reply.value;
  };
  try {
    const type = String(await ask("TYPE", key));
    if (type === "none") return { kind: "no_key" };
    if (type === "string") return await readString(ask, key);
    if (!isCollection(type)) return { kind: "value", type, size: null, elements: [] };
    const value = (await readByScript(send, key, type)) ?? (await readPlainly(ask, key, type));
    return value.size === 0 ? { kind: "no_key" } : value;
  } catch (error) {
    if (error instanceof NoAnswer) return faultOf(error.reply);
    throw error;
  }
}

function isCollection(type: string): type is Collection {
  return Object.hasOwn(COLLECTIONS, type);
}

async function readString(ask: Ask, key: Argument): Promise<ValueAnswer> {
  // One byte more is read, which shows that the string is longer.
  const bytes = (await ask("GETRANGE", key, 0, STRING_BYTES_MAX)) as Buffer;
  // GETRANGE answers the same for an empty string and for a key that was just deleted.
  if (bytes.length === 0 && String(await ask("TYPE", key)) === "none") return { kind: "no_key" };
  const length = bytes.length > STRING_BYTES_MAX ? await ask("STRLEN", key).then(Number, ignoreRefusal) : bytes.length;
  const start = bytes.toString("latin1", 0, STRING_BYTES_MAX);
  return { kind: "value", type: "string", size: null, elements: [[{ start, length }]] };
}

/**
 * Reads a collection with a script, which the Operator ACL allows.
 *
 * @returns null if the script or one of its commands is refused
 */
async function readByScript(send: Send, key: Argument, type: Collection): Promise<StoredValue | null> {
  const args = [type, ELEMENTS_MAX, WORD_BYTES_MAX, LISTED_MAX, COPIED_BYTES_MAX];
  const reply = await runScript(send, READ_VALUE, { keys: [key], args });
  if (reply.kind === "error") return null;
  if (reply.kind !== "answer") throw new NoAnswer(reply);
  const [size, ...rest] = reply.value as readonly unknown[];
  const words = chunk(rest, 2).map(([start, length]) => ({
    start: (start as Buffer).toString("latin1"),
    length: Number(length),
  }));
  return { kind: "value", type, size: Number(size), elements: chunk(words, COLLECTIONS[type].width) };
}

/** Reads a collection with ordinary commands, for the Reader ACL, which allows no scripts. */
async function readPlainly(ask: Ask, key: Argument, type: Collection): Promise<StoredValue> {
  const collection = COLLECTIONS[type];
  const size = Number(await ask(collection.count, key));
  const value = { kind: "value", type, size, elements: [] } as const;
  const isLarge = size > LISTED_MAX;
  const scanGrant = isLarge && "scan" in collection ? `+${collection.scan.toLowerCase()} ` : "";
  // With 0 samples, the server measures every element.
  const memory = await ask("MEMORY", "USAGE", key, "SAMPLES", isLarge ? ELEMENTS_MAX : 0).then(Number, ignoreRefusal);
  if (memory === null) return { ...value, missingGrants: `${scanGrant}+memory|usage` };
  if (memory * (isLarge ? ELEMENTS_MAX / size : 1) > COPIED_BYTES_MAX)
    return { ...value, missingGrants: collection.grants };
  let words: unknown;
  if (!("scan" in collection)) {
    const last = ELEMENTS_MAX - 1;
    words = await (type === "list" ? ask("LRANGE", key, 0, last) : ask("ZRANGE", key, 0, last, "WITHSCORES"));
  } else if (isLarge) {
    const page = await ask(collection.scan, key, 0, "COUNT", ELEMENTS_MAX).catch(ignoreRefusal);
    if (page === null) return { ...value, missingGrants: scanGrant.trim() };
    words = (page as readonly unknown[])[1];
  } else words = await ask(collection.all, key);
  const elements = chunk(words as readonly Buffer[], collection.width);
  if ("scan" in collection) elements.sort(([a], [b]) => Buffer.compare(a as Buffer, b as Buffer));
  return { ...value, elements: elements.slice(0, ELEMENTS_MAX).map((element) => element.map(cutWord)) };
}

function cutWord(bytes: Buffer): ValueWord {
  return { start: bytes.toString("latin1", 0, WORD_BYTES_MAX), length: bytes.length };
}

/** @throws any other error than the refusal of a command */
function ignoreRefusal(error: unknown): null {
  if (error instanceof NoAnswer && isRefusal(error.reply) && !error.says(KEY_REFUSED)) return null;
  throw error;
}

function chunk<Item>(items: readonly Item[], size: number): Item[][] {
  return Array.from({ length: items.length / size }, (_, index) => items.slice(index * size, (index + 1) * size));
}
