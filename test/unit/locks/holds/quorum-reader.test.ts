// A holder has two of three nodes from 100 ms to 900 ms, and some readings fail.

import { expect, test } from "vitest";
import { QuorumReader } from "@/lib/locks/holds/short-holds/quorum-reader";
import { Attempts } from "@/lib/locks/holds/verdict/attempts";
import type { KeyState } from "@/lib/locks/observe/mirror/key-state";

const KEY = { type: "string", fingerprint: "0a1b2c3d", valueKind: "token", recognition: null } as KeyState;
const HOLD = { startedAt: 100, endedAt: 900 };
const FAILS = undefined;

function start() {
  const answers: (KeyState | null | undefined)[] = [];
  let readings = 0;
  const read = async (node: number) => {
    readings += 1;
    return answers[node];
  };
  const setup = {
    resource: "lock:job",
    nodeCount: 3,
    earlierKeys: [],
    attempts: new Attempts(),
    read,
    onContention: () => undefined,
  };
  const reader = new QuorumReader(setup, 0);
  /** The first nodes report a change, and their readings give these answers. */
  const change = async (at: number, ...next: typeof answers): Promise<void> => {
    answers.splice(0, next.length, ...next);
    for (const node of next.keys()) reader.noteMessage(node, at);
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { reader, change, countReadings: () => readings };
}

test("a failed reading does not end a hold, and is not repeated before the next change", async () => {
  const { reader, change, countReadings } = start();
  await change(100, KEY, KEY);
  await change(400, FAILS);
  expect([reader.takeSpans([], 0), reader.isOpen, countReadings()]).toEqual([[], true, 3]);
  await change(600, KEY);
  await change(900, null, null);
  expect(reader.takeSpans([], 0)).toEqual([HOLD]);
});

test("a release is counted although one of its readings fails", async () => {
  const { reader, change } = start();
  await change(100, KEY, KEY);
  await change(900, FAILS, null);
  expect(reader.takeSpans([], 0)).toEqual([HOLD]);
});

test("a hold whose readings all fail is taken from the messages", async () => {
  const { reader, change } = start();
  await change(100, FAILS, FAILS);
  await change(900, FAILS, FAILS);
  expect(reader.takeSpans([HOLD], 0)).toEqual([HOLD]);
});
