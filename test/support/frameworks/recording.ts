// The writes to a framework's lock keys, without connections. A script appears only as the commands that it called.

import { readFileSync } from "node:fs";

export type Write = readonly [atMs: number, command: string, key: string, ...words: string[]];

export interface Recording {
  /** Epoch milliseconds, from which the other times count. */
  readonly startedAt: number;
  readonly faultAtMs: number;
  readonly writes: readonly Write[];
}

export const RECORDINGS = "test/support/frameworks/recordings";

/** The first line lists the keys. Each further line is a write, with the number of its key. */
export function readRecording(file: string): Recording {
  const [{ keys, ...times }, ...lines] = readFileSync(file, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  return { ...times, writes: lines.map(([atMs, command, key, ...words]) => [atMs, command, keys[key], ...words]) };
}
