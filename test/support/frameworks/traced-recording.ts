// What a console with Identify holders sees of one application, and the application's own log as the truth.

import { readFileSync, writeFileSync } from "node:fs";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import type { Entry } from "../../bench/frameworks/log";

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
export const TRACED_EXTENSION = ".json.br";

/** Brotli's window spans a whole recording, so a script's body takes space only once. */
export function writeTracedRecording(file: string, recording: TracedRecording): void {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(file, brotliCompressSync(JSON.stringify(recording), { params }));
}

export function readTracedRecording(file: string): TracedRecording {
  return JSON.parse(brotliDecompressSync(readFileSync(file)).toString());
}

/** Whether a word names a lock, or has its name as a hash tag, as Redisson's queues and channels do. */
export function concernsLock(word: string, isLock: (key: string) => boolean): boolean {
  const tag = /\{(.+?)\}/.exec(word)?.[1];
  return isLock(word) || (tag !== undefined && isLock(tag));
}
