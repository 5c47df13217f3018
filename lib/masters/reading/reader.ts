import type { Fault } from "@/lib/engine/core";
import {
  type Connection,
  faultOf,
  keyArgument,
  type Reply,
  runScript,
  swapsFromInfo,
  type TimeLimits,
  UNEXPECTED,
  wholeMicroseconds,
  withinLimit,
} from "@/lib/engine/redis/node-api";
import type { Bytes, KeySample } from "@/lib/masters/layouts";
import { batchKeys } from "../batching";
import { READ, READ_TTLS } from "../lua/scripts.generated";
import {
  ELEMENTS_MAX,
  type KeyReading,
  type ReadAnswer,
  type ReadOptions,
  type ScanAnswer,
  type ScanStep,
} from "../master";
import { COLLECTION_SIZE_COMMANDS, KeySizes } from "./key-sizes";
import { NoAnswer } from "./no-answer";
import type { NoTouch } from "./no-touch";
import { PLAIN_ROUND_TRIPS_MAX, PlainReader, selectNames } from "./plain-reader";
import { type ScanSelection, selectAll, selectByTtl } from "./scan-selection";
import { toRemainingMs } from "./ttl";

/** After a refusal, scripts are tried again after this time, since an operator may have granted the right, milliseconds. */
const SCRIPT_RETRY_MS = 60_000;

/** A command that a script was refused is not tried in scripts for this time, since refusals add to the ACL log. */
const COMMAND_RETRY_MS = 10 * 60_000;

/** The most keys of one call of a script. */
const CALL_KEYS_MAX = 250;

/** What the script says of a collection's elements: see lua/includes/read-key.lua. */
const TOO_LARGE = 1;
const UNMEASURED = 2;

/** The options of one reading, and for a scan its `filter`. */
type Request = ReadOptions & Pick<ScanStep, "filter">;

/** The keys that the script has read. `unmeasured` names the collections among them whose elements it left out. */
type ScriptAnswer =
  { readonly kind: "scripted"; readonly readings: KeyReading[]; readonly unmeasured: Set<string> } | Fault;

type BatchAnswer =
  { readonly kind: "batch"; readonly byName: ReadonlyMap<string, KeyReading>; readonly roundTripMs: number } | Fault;

/** One value of a script's reply; null for false. */
type Word = Bytes | number | null | readonly Word[];

/**
 * Reads keys over one connection, within a time limit: by a script in one round trip, or by ordinary commands
 * (`PlainReader`) where scripts fail. The script declares its keys, so that a sharded server can route or refuse it. A
 * key that the user may not read is returned with the type `unknown`.
 *
 * Reading a value resets the key's idle time, by which the server chooses keys to evict. `NoTouch` prevents that with
 * `CLIENT NO-TOUCH` where the server has it. Elsewhere, a scan can read the TTLs first, and then only some of the
 * values.
 */
export class KeyReader {
  readonly #connection: Connection;
  readonly #limits: TimeLimits;
  readonly #noTouch: NoTouch;
  readonly #sizes: KeySizes;
  /**
   * Whether a key of another type than string was seen. The script then asks for each key's type instead of guessing.
   */
  #isMixed = false;
  /** The reader that replaces the scripts after one failed, and until when; monotonic milliseconds. */
  #plain: { readonly reader: PlainReader; readonly until: number } | null = null;
  /** The endpoint runs a script on one of its shards, where the keys of the others seem to be missing. */
  #isSharded = false;
  /** Reads the collections that the script leaves to ordinary commands. */
  readonly #leftOutReader: PlainReader;
  /** The commands that failed in scripts, and until when they are not tried there; monotonic milliseconds. */
  readonly #refusedUntil = new Map<string, number>();
  /** EXISTS is not tried again after an error: each refusal is an entry in the server's ACL log. */
  #isExistsRefused = false;
  /** The request for the names of the next step of a scan. */
  #ahead: { readonly cursor: string; readonly request: Promise<Reply> } | null = null;

  constructor(connection: Connection, limits: TimeLimits, noTouch: NoTouch, sizes: KeySizes = new KeySizes()) {
    this.#sizes = sizes;
    this.#noTouch = noTouch;
    this.#connection = connection;
    this.#limits = limits;
    this.#leftOutReader = new PlainReader(connection, sizes);
  }

  /** Reads the given keys, together with those of concurrent callers. A script reads each key at one instant. */
  async read(resources: readonly string[], options: ReadOptions = {}): Promise<ReadAnswer> {
    if (resources.length === 0) return { kind: "readings", readings: [], roundTripMs: 0 };
    const answer = await (options.isRequested ? this.#readRequested : this.#readOthers)(resources);
    if (answer.kind !== "batch") return answer;
    const readings = resources.flatMap((resource) => answer.byName.get(resource) ?? []);
    return { kind: "readings", readings, roundTripMs: answer.roundTripMs };
  }

  readonly #readRequested = batchKeys((resources) => this.#readBatch(resources, { isRequested: true }));
  readonly #readOthers = batchKeys((resources) => this.#readBatch(resources, {}));

  async #readBatch(resources: readonly string[], options: ReadOptions): Promise<BatchAnswer> {
    this.#noTouch.request();
    const sentAt = performance.now();
    const answer = await this.#read(resources, options);
    if (answer.kind !== "readings") return answer;
    const roundTripMs = wholeMicroseconds(performance.now() - sentAt);
    return { kind: "batch", byName: new Map(answer.readings.map((each) => [each.resource, each])), roundTripMs };
  }

  /**
   * Reads names that are probably missing or forbidden, and leaves those out. It uses no script, because a script that
   * is refused for one forbidden name would switch all reads to ordinary commands.
   */
  async readGuessed(resources: readonly string[]): Promise<ReadAnswer> {
    if (!this.#connection.isUsable) return { kind: "unreachable", reason: this.#connection.reason };
    this.#noTouch.request();
    const request = new PlainReader(this.#connection, this.#sizes).readExisting(resources);
    return this.#awaitPlain(request.then((readings): ReadAnswer => ({ kind: "readings", readings, roundTripMs: 0 })));
  }

  /** Whether none of these keys exists, by one EXISTS. False also when that is not known. */
  async areGone(resources: readonly string[]): Promise<boolean> {
    if (this.#isExistsRefused || this.#isSharded || !this.#connection.isUsable) return false;
    const reply = await withinLimit(
      this.#connection.send("EXISTS", ...resources.map(keyArgument)),
      this.#limits.readMs,
    );
    this.#isExistsRefused ||= reply.kind === "error" && /NOPERM|CROSSSLOT|unknown command/i.test(reply.reason);
    return reply.kind === "answer" && reply.value === 0;
  }

  /** One step of a scan, its keys already read. */
  async scan(step: ScanStep): Promise<ScanAnswer> {
    const { cursor: from, match, count, prefixes = [], isKnown, filter } = step;
    if (!this.#connection.isUsable) return { kind: "unreachable", reason: this.#connection.reason };
    this.#noTouch.request();
    const ask = (at: string): Promise<Reply> => this.#connection.send("SCAN", at, "MATCH", match, "COUNT", count);
    const request = step.readsAhead && this.#ahead?.cursor === from ? this.#ahead.request : ask(from);
    this.#ahead = null;
    const reply = await withinLimit(request, this.#limits.readMs);
    if (reply.kind === "timeout") return reply;
    if (reply.kind !== "answer") return faultOf(reply);
    const [next, keys] = Array.isArray(reply.value) ? reply.value : [];
    if (!Array.isArray(keys)) return UNEXPECTED;
    const cursor = String(next);
    if (step.readsAhead && cursor !== "0") this.#ahead = { cursor, request: ask(cursor) };
    const names = selectNames(keys, prefixes).filter((name) => !isKnown?.(name));
    const selection = await this.#select(names, step);
    if ("kind" in selection) return selection;
    const answer = await this.#readScanned(selection.wanted, filter);
    if (answer.kind !== "readings") return answer;
    const { readings } = answer;
    return { kind: "page", cursor, readings: readings.filter(exists), skipped: selection.listSkipped(readings) };
  }

  /**
   * Chooses the scanned names whose values are read: those that the caller's `needsContent` accepts, given their TTLs.
   * All are chosen without that callback, or if NO-TOUCH is on.
   */
  async #select(names: readonly string[], { needsContent, isFirst, filter }: ScanStep): Promise<ScanSelection | Fault> {
    if (needsContent === undefined || this.#noTouch.isOn || names.length === 0) return selectAll(names);
    // A first scan has no earlier TTLs to compare with, so it saves the round trip and assumes -1 (no TTL). That is
    // true of every key that the read script skips, provided that the script reads all keys with a TTL
    // (`readsExpiring`).
    if (isFirst && filter?.readsExpiring !== false)
      return selectByTtl(names, new Array<number>(names.length).fill(-1), needsContent);
    const plain = this.#plainReaderInUse;
    if (plain === null && !this.#isSharded) {
      const requests = splitIntoCalls(names).map((batch) =>
        withinLimit(
          runScript(this.#connection.send, READ_TTLS, { keys: batch.map(keyArgument), args: [] }),
          this.#limits.readMs,
        ),
      );
      const replies = await Promise.all(requests);
      const failure = replies.find((reply) => reply.kind !== "answer");
      const pttls = replies.flatMap((reply) =>
        reply.kind === "answer" && Array.isArray(reply.value) ? reply.value : [],
      );
      if (failure === undefined)
        return pttls.length === names.length ? selectByTtl(names, pttls, needsContent) : UNEXPECTED;
      if (failure.kind === "timeout") return failure;
      if (failure.kind !== "error") return faultOf(failure);
    }
    const request = (plain ?? new PlainReader(this.#connection, this.#sizes)).readTtls(names);
    return this.#awaitPlain(request.then((pttls) => selectByTtl(names, pttls, needsContent)));
  }

  get #plainReaderInUse(): PlainReader | null {
    return this.#plain !== null && performance.now() < this.#plain.until ? this.#plain.reader : null;
  }

  async #readScanned(names: readonly string[], filter: ScanStep["filter"]): Promise<ReadAnswer> {
    const [firstKey] = names;
    if (firstKey === undefined) return { kind: "readings", readings: [], roundTripMs: 0 };
    const answer = await this.#read(names, { filter });
    if (answer.kind !== "readings") return answer;
    const missing = answer.readings.filter(({ type }) => type === "none").map(({ resource }) => resource);
    if (missing.length === 0) return answer;
    const again = await this.#readMissing(missing, firstKey);
    return again.kind === "readings" ? { ...answer, readings: [...answer.readings, ...again.readings] } : again;
  }

  /**
   * Reads again, with ordinary commands, the keys that SCAN returned and the script did not find. They were deleted in
   * between, or they are on another shard than the script's first key, which sets `#isSharded`.
   */
  async #readMissing(missing: readonly string[], firstKey: string): Promise<ReadAnswer> {
    const reader = this.#plain?.reader ?? new PlainReader(this.#connection, this.#sizes);
    const answer = await this.#readPlainly(reader, missing);
    const found = answer.kind === "readings" ? answer.readings.filter(exists) : [];
    if (found.length === 0 || this.#isSharded) return answer;
    // The key may just have been acquired again. Sharding is proven only if a key has the same content before and after
    // a script that misses it.
    const names = found.map(({ resource }) => resource);
    const scripted = await this.#readByScript([firstKey, ...names]);
    const after = await this.#readPlainly(reader, names);
    if (scripted.kind !== "readings" || after.kind !== "readings") return answer;
    const toText = (reading?: KeyReading): string => JSON.stringify({ ...reading, remainingMs: null });
    this.#isSharded ||= found.some(
      (before, at) => scripted.readings[at + 1]?.type === "none" && toText(before) === toText(after.readings[at]),
    );
    return after;
  }

  /**
   * Reads by script, and falls back to ordinary commands if the script fails. A server that refuses scripts may still
   * run those, and otherwise its error for them is easier to understand.
   */
  async #read(resources: readonly string[], request: Request): Promise<ReadAnswer> {
    if (!this.#connection.isUsable) return { kind: "unreachable", reason: this.#connection.reason };
    const now = performance.now();
    const known = this.#plainReaderInUse;
    if (known === null && !this.#isSharded) {
      const answer = await this.#readByScript(resources, request);
      if (answer.kind === "readings") return this.#addLeftOut(answer, request);
      if (answer.kind !== "error") return answer;
    }
    const reader = known ?? new PlainReader(this.#connection, this.#sizes);
    const answer = await this.#readPlainly(reader, resources, request);
    if (known === null && answer.kind === "readings") this.#plain = { reader, until: now + SCRIPT_RETRY_MS };
    return answer;
  }

  /** Reads by ordinary commands the collections whose content the script left out. */
  async #addLeftOut(scripted: Extract<ReadAnswer, { kind: "readings" }>, options: ReadOptions): Promise<ReadAnswer> {
    const names = scripted.readings
      .filter(({ type, elements }) => elements === null && type in COLLECTION_SIZE_COMMANDS)
      .map(({ resource }) => resource);
    if (names.length === 0) return scripted;
    const answer = await this.#readPlainly(this.#leftOutReader, names, options);
    if (answer.kind !== "readings") return answer;
    const byName = new Map(answer.readings.map((reading) => [reading.resource, reading]));
    return { ...scripted, readings: scripted.readings.map((reading) => byName.get(reading.resource) ?? reading) };
  }

  /** Whether a hash that was too large to read whole may be a declared lock with a large field. */
  #mayBeLargeLock({ resource, type, elements }: KeyReading): boolean {
    const isLargeHash = type === "hash" && elements?.isTooLarge === true && elements.size <= ELEMENTS_MAX;
    return isLargeHash && this.#sizes.mayHaveLargeField(resource);
  }

  #readPlainly(reader: PlainReader, resources: readonly string[], options?: ReadOptions): Promise<ReadAnswer> {
    const request = reader.read(resources, options);
    return this.#awaitPlain(request.then((readings): ReadAnswer => ({ kind: "readings", readings, roundTripMs: 0 })));
  }

  async #awaitPlain<Result>(request: Promise<Result>): Promise<Result | Fault> {
    try {
      return await withinLimit(request, PLAIN_ROUND_TRIPS_MAX * this.#limits.readMs);
    } catch (error) {
      if (error instanceof NoAnswer) return faultOf(error.reply);
      throw error;
    }
  }

  /**
   * Reads keys with the `READ` script. A first pass copies only elements that are known to be small. A second one reads
   * the collections that could not be measured, except those that were too large before.
   */
  async #readByScript(resources: readonly string[], { filter, isRequested }: Request = {}): Promise<ReadAnswer> {
    const first = await this.#runScripts(resources, filter, false);
    if (first.kind !== "scripted") return first;
    const isIncomplete = (reading: KeyReading): boolean =>
      first.unmeasured.has(reading.resource) || this.#mayBeLargeLock(reading);
    const wanted = first.readings
      .filter((reading) => isIncomplete(reading) && (isRequested || !this.#sizes.wasTooLarge(reading.resource)))
      .map(({ resource }) => resource);
    if (wanted.length === 0) return { kind: "readings", readings: first.readings, roundTripMs: 0 };
    const second = await this.#runScripts(wanted, undefined, true);
    if (second.kind !== "scripted") return second;
    const byName = new Map(second.readings.map((reading) => [reading.resource, reading]));
    const readings = first.readings.map((reading) => byName.get(reading.resource) ?? reading);
    return { kind: "readings", readings, roundTripMs: 0 };
  }

  /**
   * Runs `READ` until it has handled all keys. The server serves nobody during a call, so each gets a limited number of
   * keys, and stops early after a number of bytes.
   */
  async #runScripts(
    resources: readonly string[],
    filter: Request["filter"],
    copiesUnmeasured: boolean,
  ): Promise<ScriptAnswer> {
    const answer: ScriptAnswer = { kind: "scripted", readings: [], unmeasured: new Set() };
    const readBatch = async (batch: readonly string[]): Promise<ScriptAnswer[]> => {
      const part = await withinLimit(this.#runScript(batch, filter, copiesUnmeasured), this.#limits.readMs);
      const hasRest = part.kind === "scripted" && part.handled < batch.length;
      return hasRest ? [part, ...(await readBatch(batch.slice(part.handled)))] : [part];
    };
    for (const part of (await Promise.all(splitIntoCalls(resources).map(readBatch))).flat()) {
      if (part.kind !== "scripted") return part;
      answer.readings.push(...part.readings);
      for (const resource of part.unmeasured) answer.unmeasured.add(resource);
    }
    return answer;
  }

  /**
   * Runs `READ` once. With a `filter`, the script skips strings that are too short for a token, except the names that
   * `mustRead` accepts and, with `readsExpiring`, the keys with a TTL. It has no time limit, so that a key is
   * remembered as too large even if copying it took too long for the caller.
   */
  async #runScript(
    resources: readonly string[],
    filter: Request["filter"],
    copiesUnmeasured: boolean,
  ): Promise<(Extract<ScriptAnswer, { kind: "scripted" }> & { readonly handled: number }) | Fault> {
    const required = filter === undefined ? "" : resources.map((name) => (filter.mustRead(name) ? "1" : "0")).join("");
    const now = performance.now();
    const refused = [...this.#refusedUntil].flatMap(([command, until]) => (now < until ? command : []));
    const guessesStrings = !this.#isMixed;
    const args = [
      Number(this.#isMixed),
      required,
      Number(filter?.readsExpiring === true),
      refused.join(" "),
      Number(copiesUnmeasured),
    ];
    const reply = await runScript(this.#connection.send, READ, { keys: resources.map(keyArgument), args });
    if (reply.kind !== "answer") return faultOf(reply);
    if (!Array.isArray(reply.value)) return UNEXPECTED;
    const [handled, newlyRefused, ...words] = reply.value.map(wordOf);
    if (typeof handled !== "number" || handled < 1) return UNEXPECTED;
    if (filter === undefined && words.length !== 3 * handled) return UNEXPECTED;
    for (const command of Array.isArray(newlyRefused) ? newlyRefused : [])
      this.#refusedUntil.set(String(command), now + COMMAND_RETRY_MS);
    const readings: KeyReading[] = [];
    const unmeasured = new Set<string>();
    for (let at = 0; at < words.length; at += 3) {
      const resource = resources[Number(words[at]) - 1];
      const found = words[at + 1];
      const reading = resource === undefined ? null : this.#readingOf(resource, found, words[at + 2]);
      if (reading === null) return UNEXPECTED;
      readings.push(reading);
      if (Array.isArray(found) && found[2] === UNMEASURED) unmeasured.add(reading.resource);
      if (copiesUnmeasured) this.#sizes.noteCopied(reading.resource, reading.elements?.isTooLarge === true);
    }
    // The script has tried GETRANGE on the first key of another type: once to read it, and with a filter once before.
    if (guessesStrings && readings.some(({ type }) => type !== "string" && type !== "none")) {
      this.#connection.noteServerError("WRONGTYPE");
      if (filter !== undefined) this.#connection.noteServerError("WRONGTYPE");
    }
    return { kind: "scripted", readings, unmeasured, handled };
  }

  /** Converts one key's content and PTTL in the reply of `READ` to a reading; null if they have an unexpected form. */
  #readingOf(resource: string, found: Word | undefined, pttl: Word | undefined): KeyReading | null {
    if (typeof pttl !== "number") return null;
    // -1: no expiry; -2: no key.
    const remainingMs = toRemainingMs(pttl);
    if (typeof found === "string") return { resource, type: "string", value: found, elements: null, remainingMs };
    if (found === null) return { resource, type: "none", value: null, elements: null, remainingMs };
    if (typeof found !== "object") return null;
    const [type, size, outcome, ...words] = found;
    if (typeof type !== "string") return null;
    this.#isMixed ||= type !== "string";
    if (typeof size !== "number") return { resource, type, value: null, elements: null, remainingMs };
    // A collection stays unmeasured only if it was too large at an earlier reading.
    const elements =
      outcome === TOO_LARGE || outcome === UNMEASURED
        ? ({ size, words: [], isTooLarge: true } as const)
        : { size, words: words.filter((word) => typeof word === "string") };
    return { resource, type, value: null, elements, remainingMs };
  }
}

/** Reads how often the server has run SWAPDB; null if it does not tell. */
export async function readSwaps(connection: Connection, limitMs: number): Promise<number | null> {
  const reply = await withinLimit(connection.send("INFO", "commandstats"), limitMs);
  return reply.kind === "answer" ? swapsFromInfo(String(reply.value)) : null;
}

/**
 * Converts a value of a script's reply. Anything but a Buffer, an array or a number was Lua's `false`, and becomes
 * null.
 */
function wordOf(value: unknown): Word {
  if (value instanceof Buffer) return value.toString("latin1");
  if (Array.isArray(value)) return value.map(wordOf);
  return typeof value === "number" ? value : null;
}

function splitIntoCalls(resources: readonly string[]): readonly (readonly string[])[] {
  return Array.from({ length: Math.ceil(resources.length / CALL_KEYS_MAX) }, (_, index) =>
    resources.slice(index * CALL_KEYS_MAX, (index + 1) * CALL_KEYS_MAX),
  );
}

function exists({ type }: KeyReading): boolean {
  return type !== "none";
}

/**
 * Converts a reading to the input of `Layouts.identify`.
 *
 * @param at when the key was read, epoch milliseconds on the node's clock
 */
export function toKeySample({ resource, type, value, elements, remainingMs }: KeyReading, at?: number): KeySample {
  return { key: resource, type, value, elements, hasExpiry: remainingMs !== null, remainingMs, at };
}

/** Reads the number of keys in each database that has any; null if the server does not tell. */
export async function readKeyspace({ send }: Connection, limitMs: number): Promise<ReadonlyMap<number, number> | null> {
  const reply = await withinLimit(send("INFO", "keyspace"), limitMs);
  if (reply.kind !== "answer") return null;
  // db0:keys=12,expires=12,avg_ttl=29000
  const databases = String(reply.value).matchAll(/^db(\d+):keys=(\d+)/gm);
  return new Map(Array.from(databases, ([, database, keys]) => [Number(database), Number(keys)]));
}
