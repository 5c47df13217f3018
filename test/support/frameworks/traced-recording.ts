// What a console with Identify holders sees of one application, and the application's own log as the truth.

import { readFileSync, writeFileSync } from "node:fs";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import type { Entry } from "../../tools/bench/frameworks/log";

/** A command in lower case and its arguments, as MONITOR prints them. */
export type Words = readonly [name: string, ...args: string[]];

/** `connection` is an index into `connections`. `inner` has the commands that a script ran. */
export type RecordedCall = readonly [atMs: number, connection: number, command: Words, ...inner: Words[]];

export interface ClientConnection {
  /** The number of its machine, from 1, which a restarted process keeps. 0 is the machine of the console and of the proxy. */
  readonly host: number;
  /** Behind a proxy, that of the proxy's client. Null if it is not the application's, or closed before it was found. */
  readonly pid: number | null;
  readonly name: string;
  readonly openedAtMs: number;
  readonly closedAtMs: number | null;
}

export interface TracedRecording {
  /** Epoch milliseconds, from which the times that end in `Ms` count. */
  readonly startedAt: number;
  readonly durationMs: number;
  /** Until then, the application had no fault. */
  readonly healthyMs: number;
  /** By subject: its keys, each with the name of its job, and its log. */
  readonly subjects: Readonly<Record<string, { readonly keys: Record<string, string>; readonly log: Entry[] }>>;
  readonly connections: readonly ClientConnection[];
  readonly calls: readonly RecordedCall[];
}

export const DELETIONS: readonly string[] = ["del", "unlink"];
export const TRACED_RECORDINGS = "test/support/frameworks/traces";
export const FAIR_RECORDINGS = "test/support/frameworks/fair-locks";
export const TRACED_EXTENSION = ".json.br";

/** Lists are stored without their times, which follow as differences. */
interface StoredRecording extends Omit<TracedRecording, "calls" | "subjects"> {
  readonly calls: readonly (readonly [connection: number, command: Words, ...inner: Words[]])[];
  readonly callGaps: readonly number[];
  readonly subjects: readonly {
    readonly id: string;
    readonly keys: Record<string, string>;
    readonly log: readonly (readonly [event: string, job: string, pid: number])[];
    readonly logGaps: readonly number[];
  }[];
}

/** Brotli's window spans a whole recording, so a script's body takes space only once. */
export function writeTracedRecording(file: string, { calls, subjects, ...rest }: TracedRecording): void {
  const stored: StoredRecording = {
    ...rest,
    calls: calls.map(([, ...call]) => call),
    callGaps: toGaps(calls.map(([atMs]) => atMs)),
    subjects: Object.entries(subjects).map(([id, { keys, log }]) => ({
      id,
      keys,
      log: log.map(({ event, job, pid }) => [event, job, pid]),
      logGaps: toGaps(log.map(({ at }) => at)),
    })),
  };
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(file, brotliCompressSync(numberLatches(JSON.stringify(stored)), { params }));
}

export function readTracedRecording(file: string): TracedRecording {
  const { calls, callGaps, subjects, ...rest }: StoredRecording = JSON.parse(
    brotliDecompressSync(readFileSync(file)).toString(),
  );
  return {
    ...rest,
    calls: addTimes(calls, callGaps, (call, atMs): RecordedCall => [atMs, ...call]),
    subjects: Object.fromEntries(
      subjects.map(({ id, keys, log, logGaps }) => [
        id,
        { keys, log: addTimes(log, logGaps, ([event, job, pid], at) => ({ event, job, pid, at, addresses: [] })) },
      ]),
    ),
  };
}

function toGaps(times: readonly number[]): number[] {
  return times.map((time, index) => time - (times[index - 1] ?? 0));
}

function addTimes<Item, Timed>(
  items: readonly Item[],
  gaps: readonly number[],
  add: (item: Item, time: number) => Timed,
): Timed[] {
  let time = 0;
  return items.map((item, index) => {
    time += gaps[index] ?? 0;
    return add(item, time);
  });
}

/** Each of Redisson's unlocks has a key with a random ID. A serial number of the same length compresses. */
function numberLatches(text: string): string {
  const numbers = new Map<string, number>();
  return text.replace(/(redisson_unlock_latch:[^"]*:)([0-9a-f]{32})"/g, (_, prefix: string, id: string) => {
    if (!numbers.has(id)) numbers.set(id, numbers.size);
    return `${prefix}${String(numbers.get(id)).padStart(32, "0")}"`;
  });
}

/** Whether a word names a lock, or has its name as a hash tag, as Redisson's queues and channels do. */
export function concernsLock(word: string, isLock: (key: string) => boolean): boolean {
  const tag = /\{(.+?)\}/.exec(word)?.[1];
  return isLock(word) || (tag !== undefined && isLock(tag));
}
