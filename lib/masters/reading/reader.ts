import type { Fault } from "@/lib/engine/core";
import {
  type Argument,
  type Connection,
  faultOf,
  keyArgument,
  resourceOf,
  runScript,
  type Script,
  swapsFromInfo,
  type TimeLimits,
  UNEXPECTED,
  wholeMicroseconds,
  withinLimit,
} from "@/lib/engine/redis/node-api";
import type { Bytes, Sighting } from "@/lib/masters/layouts";
import { READ, SCAN } from "../lua/scripts.generated";
import type { KeyReading, ReadAnswer, ScanAnswer, ScanStep } from "../master";
import { NoAnswer, PLAIN_TRIPS, PlainReader } from "./plain-reader";

/** After a refusal, scripts are tried again after this time, since an operator may have granted the right, milliseconds. */
const SCRIPTS_AGAIN_MS = 60_000;

/** One value of a script's reply; null for false. */
type Word = Bytes | number | null | readonly Word[];

/**
 * Reads keys over one connection, within a time limit: by a script in one round trip, or by ordinary commands where scripts bring no answer.
 * A key that may not be read is answered as one of type `unknown`.
 */
export class KeyReader {
  readonly #connection: Connection;
  readonly #limits: TimeLimits;
  /** Some keys of this node are not strings: see `LOOK`. */
  #isMixed = false;
  /** Reads instead of the scripts until then, monotonic milliseconds. */
  #plain: { readonly reader: PlainReader; readonly until: number } | null = null;

  constructor(connection: Connection, limits: TimeLimits) {
    this.#connection = connection;
    this.#limits = limits;
  }

  /** Reads the given keys; by a script all at one instant. */
  async read(resources: readonly string[]): Promise<ReadAnswer> {
    if (resources.length === 0) return { kind: "readings", readings: [], roundTripMs: 0 };
    const sentAt = performance.now();
    const answer = await this.#eitherWay<ReadAnswer>(
      () => this.#readByScript(resources),
      async (reader) => ({ kind: "readings", readings: await reader.read(resources), roundTripMs: 0 }),
    );
    if (answer.kind !== "readings") return answer;
    return { ...answer, roundTripMs: wholeMicroseconds(performance.now() - sentAt) };
  }

  /** One step of a scan, its keys already read. */
  async scan(step: ScanStep): Promise<ScanAnswer> {
    const answer = await this.#eitherWay<ScanAnswer>(
      () => this.#scanByScript(step),
      async (reader) => ({ kind: "page", ...(await reader.scan(step)) }),
    );
    if (answer.kind !== "page") return answer;
    // A scan may name a key twice, and by ordinary commands one can be gone before it is read.
    return { ...answer, readings: answer.readings.filter(({ type }) => type !== "none") };
  }

  /** If the server refuses a script, it may still execute ordinary commands. If not, its error for these is easier to understand. */
  async #eitherWay<Answer extends { readonly kind: string }>(
    byScript: () => Promise<Answer | Fault>,
    plainly: (reader: PlainReader) => Promise<Answer>,
  ): Promise<Answer | Fault> {
    if (!this.#connection.isUsable) return { kind: "unreachable", reason: this.#connection.reason };
    const now = performance.now();
    const known = this.#plain !== null && now < this.#plain.until ? this.#plain.reader : null;
    if (known === null) {
      const answer = await byScript();
      if (answer.kind !== "error") return answer;
    }
    const reader = known ?? new PlainReader(this.#connection);
    try {
      const answer = await withinLimit(plainly(reader), PLAIN_TRIPS * this.#limits.readMs);
      if (known === null && answer.kind !== "timeout") this.#plain = { reader, until: now + SCRIPTS_AGAIN_MS };
      return answer;
    } catch (error) {
      if (error instanceof NoAnswer) return faultOf(error.reply);
      throw error;
    }
  }

  async #readByScript(resources: readonly string[]): Promise<ReadAnswer> {
    const words = await this.#run(READ, resources.map(keyArgument));
    if (!areWords(words)) return words;
    if (words.length !== 2 * resources.length) return UNEXPECTED;
    const readings: KeyReading[] = [];
    for (const [index, resource] of resources.entries()) {
      const reading = this.#readingOf(resource, words[2 * index], words[2 * index + 1]);
      if (reading === null) return UNEXPECTED;
      readings.push(reading);
    }
    return { kind: "readings", readings, roundTripMs: 0 };
  }

  async #scanByScript({ cursor: from, match, count, prefixes = [] }: ScanStep): Promise<ScanAnswer> {
    const words = await this.#run(SCAN, [from, match, count, ...prefixes]);
    if (!areWords(words)) return words;
    const [cursor] = words;
    if (typeof cursor !== "string" || words.length % 3 !== 1) return UNEXPECTED;
    const readings: KeyReading[] = [];
    for (let at = 1; at < words.length; at += 3) {
      const key = words[at];
      const reading = typeof key === "string" ? this.#readingOf(resourceOf(key), words[at + 1], words[at + 2]) : null;
      if (reading === null) return UNEXPECTED;
      readings.push(reading);
    }
    return { kind: "page", cursor, readings };
  }

  async #run(script: Script, args: readonly Argument[]): Promise<readonly Word[] | Fault> {
    const input = { keys: [], args: [this.#isMixed ? "1" : "0", ...args] };
    const reply = await withinLimit(runScript(this.#connection.send, script, input), this.#limits.readMs);
    if (reply.kind === "timeout") return reply;
    if (reply.kind !== "answer") return faultOf(reply);
    return Array.isArray(reply.value) ? reply.value.map(wordOf) : UNEXPECTED;
  }

  /** @param found @param pttl as `READ` returns them @returns null for anything else */
  #readingOf(resource: string, found: Word | undefined, pttl: Word | undefined): KeyReading | null {
    if (typeof pttl !== "number") return null;
    // -1: no expiry; -2: no key.
    const remainingMs = pttl < 0 ? null : pttl;
    if (typeof found === "string") return { resource, type: "string", value: found, elements: null, remainingMs };
    if (found === null) return { resource, type: "none", value: null, elements: null, remainingMs };
    if (typeof found !== "object") return null;
    const [type, size, ...words] = found;
    if (typeof type !== "string") return null;
    this.#isMixed ||= type !== "string" && type !== "unknown";
    const elements =
      typeof size === "number" ? { size, words: words.filter((word) => typeof word === "string") } : null;
    return { resource, type, value: null, elements, remainingMs };
  }
}

/** See `Master.swaps`. */
export async function readSwaps(connection: Connection, limitMs: number): Promise<number | null> {
  const reply = await withinLimit(connection.send("INFO", "commandstats"), limitMs);
  return reply.kind === "answer" ? swapsFromInfo(String(reply.value)) : null;
}

/** @param value as ioredis returns it: anything but a Buffer, list or number was false */
function wordOf(value: unknown): Word {
  if (value instanceof Buffer) return value.toString("latin1");
  if (Array.isArray(value)) return value.map(wordOf);
  return typeof value === "number" ? value : null;
}

function areWords(answer: readonly Word[] | Fault): answer is readonly Word[] {
  return Array.isArray(answer);
}

/** A reading as the layouts see it. @param at when it was read by the node's clock, epoch milliseconds: see `Sighting` */
export function asSighting({ resource, type, value, elements, remainingMs }: KeyReading, at?: number): Sighting {
  return { key: resource, type, value, elements, hasExpiry: remainingMs !== null, remainingMs, at };
}

/** See `Master.keyspace`. */
export async function readKeyspace({ send }: Connection, limitMs: number): Promise<ReadonlyMap<number, number> | null> {
  const reply = await withinLimit(send("INFO", "keyspace"), limitMs);
  if (reply.kind !== "answer") return null;
  // db0:keys=12,expires=12,avg_ttl=29000
  const databases = String(reply.value).matchAll(/^db(\d+):keys=(\d+)/gm);
  return new Map(Array.from(databases, ([, database, keys]) => [Number(database), Number(keys)]));
}
