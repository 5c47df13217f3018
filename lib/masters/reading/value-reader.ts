// Reads the start of one key's value for display. Unlike the readers of locks, it also reads keys that are large. It
// uses ordinary commands, which take the server a fraction of a script's time for the same bytes.

import type { Fault } from "@/lib/engine/core";
import { type Argument, faultOf, keyArgument, type Send } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";
import { COLLECTION_SIZE_COMMANDS, KeySizes } from "./key-sizes";
import { type Ask, NoAnswer, toAsk } from "./no-answer";

const STRING_BYTES_MAX = 8192;
const WORD_BYTES_MAX = 1024;
const ELEMENTS_MAX = 100;
/** The most elements that the server measures or lists in one command. */
const LISTED_MAX = 10_000;
/** The most members of a set that are listed without knowing the size of any. */
const UNMEASURED_MEMBERS_MAX = 16;
/** Limit for what one reading transfers. No command can cut an element. */
const COPIED_BYTES_MAX = 4 * 1024 * 1024;
/** A larger collection is read in parts only if its elements are smaller than this on average. */
const AVERAGE_BYTES_MAX = COPIED_BYTES_MAX / 16;
/** Reading element by element stops after this time, so that a distant server still gets an answer. */
const ONE_BY_ONE_MS = 1500;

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
  /** The elements were not read, because copying them would delay the server's other clients. */
  readonly isTooLarge?: true;
}

export type ValueAnswer = StoredValue | { readonly kind: "no_key" } | Fault;

type Content = Pick<StoredValue, "elements" | "missingGrants" | "isTooLarge">;

/** One collection, and the means to read it. */
interface Collection {
  readonly ask: Ask;
  /** As `ask`, but returns null if the command is refused. */
  readonly askOptional: Ask;
  readonly key: Argument;
  readonly type: string;
  readonly size: number;
  /** The memory that an element takes on average; null if it cannot be measured. */
  readonly averageBytes: number | null;
}

const TOO_LARGE: Content = { elements: [], isTooLarge: true };

export async function readValue(send: Send, resource: string): Promise<ValueAnswer> {
  const key = keyArgument(resource);
  const ask = toAsk(send);
  // Each reading starts without known refusals, so that a permission takes effect as soon as it is granted.
  const sizes = new KeySizes();
  const askOptional: Ask = (command, ...args) => sizes.askOptional(ask, command, ...args);
  try {
    const type = String(await ask("TYPE", key));
    if (type === "none") return { kind: "no_key" };
    if (type === "string") return await readString(ask, askOptional, key);
    const countCommand = COLLECTION_SIZE_COMMANDS[type];
    if (countCommand === undefined) return { kind: "value", type, size: null, elements: [] };
    const size = Number(await ask(countCommand, key));
    if (size === 0) return { kind: "no_key" };
    const bytes = await sizes.measure(ask, key, size > LISTED_MAX ? ELEMENTS_MAX : 0);
    const isSmall = bytes === null ? await sizes.isCompact(ask, key) : bytes <= COPIED_BYTES_MAX && size <= LISTED_MAX;
    const collection = { ask, askOptional, key, type, size, averageBytes: bytes === null ? null : bytes / size };
    return { kind: "value", type, size, ...(await (isSmall ? readSmall(collection) : readInParts(collection))) };
  } catch (error) {
    if (error instanceof NoAnswer) return faultOf(error.reply);
    throw error;
  }
}

async function readString(ask: Ask, askOptional: Ask, key: Argument): Promise<ValueAnswer> {
  // One byte more is read, which shows that the string is longer.
  const bytes = (await ask("GETRANGE", key, 0, STRING_BYTES_MAX)) as Buffer;
  // GETRANGE answers the same for an empty string and for a key that was just deleted.
  if (bytes.length === 0 && String(await ask("TYPE", key)) === "none") return { kind: "no_key" };
  const length = bytes.length > STRING_BYTES_MAX ? ((await askOptional("STRLEN", key)) as number | null) : bytes.length;
  const start = bytes.toString("latin1", 0, STRING_BYTES_MAX);
  return { kind: "value", type: "string", size: null, elements: [[{ start, length }]] };
}

/** Reads a collection of which the server can copy all. */
async function readSmall(collection: Collection): Promise<Content> {
  const { ask, key, type } = collection;
  if (type === "list" || type === "zset")
    return { elements: toElements(await readRange(collection, 0, ELEMENTS_MAX - 1), type) };
  return { elements: toElements((await ask(type === "hash" ? "HGETALL" : "SMEMBERS", key)) as Buffer[], type) };
}

/** Reads the start of a collection that is large, or cannot be measured. */
function readInParts(collection: Collection): Promise<Content> {
  if (collection.type === "hash") return readFields(collection);
  if ((collection.averageBytes ?? 0) > AVERAGE_BYTES_MAX) return Promise.resolve(TOO_LARGE);
  return collection.type === "set" ? readMembers(collection) : readOneByOne(collection);
}

async function readOneByOne(collection: Collection): Promise<Content> {
  const words: Buffer[] = [];
  const deadline = performance.now() + ONE_BY_ONE_MS;
  let copiedBytes = 0;
  for (let index = 0; index < Math.min(collection.size, ELEMENTS_MAX); index += 1) {
    const element = await readRange(collection, index, index);
    words.push(...element);
    copiedBytes += element[0]?.length ?? 0;
    if (copiedBytes > AVERAGE_BYTES_MAX || performance.now() > deadline) break;
  }
  return { elements: toElements(words, collection.type) };
}

async function readMembers(collection: Collection): Promise<Content> {
  const { askOptional, key, size, averageBytes } = collection;
  const sample = averageBytes === null ? ((await askOptional("SRANDMEMBER", key, 1)) as Buffer[] | null) : null;
  const memberBytes = averageBytes ?? sample?.[0]?.length;
  if (sample !== null && (memberBytes ?? 0) > AVERAGE_BYTES_MAX) return { elements: toElements(sample, "set") };
  if (averageBytes === null && size <= UNMEASURED_MEMBERS_MAX) return readSmall(collection);
  if (memberBytes === undefined)
    return { elements: [], missingGrants: `${size > LISTED_MAX ? "+sscan " : ""}+memory|usage` };
  const count = Math.min(ELEMENTS_MAX, Math.ceil(AVERAGE_BYTES_MAX / memberBytes));
  const page = (await askOptional("SSCAN", key, 0, "COUNT", count)) as [unknown, Buffer[]] | null;
  return page === null ? { elements: [], missingGrants: "+sscan" } : { elements: toElements(page[1], "set") };
}

/**
 * Reads the names of a hash, and then the values that fit, so that a large field does not hide the others. Nothing
 * measures the names apart from the values, so one name is copied first.
 */
async function readFields({ askOptional, key, size, averageBytes }: Collection): Promise<Content> {
  const sample = size > 1 ? ((await askOptional("HRANDFIELD", key, 1)) as Buffer[] | null) : null;
  const isLongName = (sample?.[0]?.length ?? 0) > WORD_BYTES_MAX;
  const listing: Parameters<Ask> = size > ELEMENTS_MAX ? ["HRANDFIELD", key, ELEMENTS_MAX] : ["HKEYS", key];
  const names = isLongName ? sample : ((await askOptional(...listing)) as Buffer[] | null);
  const refused: Content = { elements: [], missingGrants: "+hkeys +hrandfield +hstrlen +hget" };
  if (names === null) {
    const fits = averageBytes !== null && averageBytes * ELEMENTS_MAX <= COPIED_BYTES_MAX;
    const page = fits
      ? ((await askOptional("HSCAN", key, 0, "COUNT", ELEMENTS_MAX)) as [unknown, Buffer[]] | null)
      : null;
    return page === null ? refused : { elements: toElements(page[1], "hash") };
  }
  // Asking for the value of a name would send that name back to the server.
  const listed = names.filter((name) => name.length <= AVERAGE_BYTES_MAX).sort(Buffer.compare);
  if (listed.length === 0) return TOO_LARGE;
  const lengths = await Promise.all(listed.map((name) => askOptional("HSTRLEN", key, name)));
  if (lengths.includes(null)) return refused;
  let bytesLeft = COPIED_BYTES_MAX;
  const elements = listed.map(async (name, index): Promise<ValueWord[]> => {
    const length = Number(lengths[index]);
    const fits = length <= Math.max(bytesLeft, WORD_BYTES_MAX);
    if (fits) bytesLeft -= length;
    const value = fits ? await askOptional("HGET", key, name) : null;
    return [cutWord(name), value instanceof Buffer ? cutWord(value) : { start: "", length }];
  });
  return { elements: await Promise.all(elements) };
}

async function readRange({ ask, key, type }: Collection, first: number, last: number): Promise<Buffer[]> {
  const words = type === "list" ? ask("LRANGE", key, first, last) : ask("ZRANGE", key, first, last, "WITHSCORES");
  return (await words) as Buffer[];
}

/** Groups the words of a reply. A hash or set is sorted, so that equal keys on two nodes give equal answers. */
function toElements(words: readonly Buffer[], type: string): Content["elements"] {
  const width = type === "hash" || type === "zset" ? 2 : 1;
  const elements = Array.from({ length: words.length / width }, (_, at) => words.slice(at * width, (at + 1) * width));
  if (type === "hash" || type === "set") elements.sort(([a], [b]) => Buffer.compare(a as Buffer, b as Buffer));
  return elements.slice(0, ELEMENTS_MAX).map((element) => element.map(cutWord));
}

function cutWord(bytes: Buffer): ValueWord {
  return { start: bytes.toString("latin1", 0, WORD_BYTES_MAX), length: bytes.length };
}
