import { expect, test } from "vitest";
import type { Marker } from "@/lib/engine/core";
import { type Facts, NO_FACTS } from "@/lib/engine/redis/health/facts";
import type { KeyReading, ReadAnswer } from "@/lib/masters";
import { KeyLosses } from "@/lib/masters/reading/key-losses";

test("what is known of flushes is no more complete than before a flush that is still looked into", async () => {
  const losses = new KeyLosses();
  const key: KeyReading = { resource: "r", type: "string", value: "token", elements: null, remainingMs: 60_000 };
  const gone: ReadAnswer = { kind: "readings", readings: [{ ...key, type: "none", value: null }], roundTripMs: 1 };
  let answer: (reading: ReadAnswer) => void = () => {};
  losses.readWith(() => new Promise((resolve) => (answer = resolve)));
  const told = (flushes: number): Facts => ({ ...NO_FACTS, runId: "run", flushes, databaseFlushes: 0 });
  losses.noteKeys({ kind: "page", cursor: "0", readings: [key] });

  losses.learn(told(0), 1, 1000);
  expect(losses).toMatchObject({ flushes: 0, completeUntil: 1000 });
  losses.learn(told(1), 1, 2000);
  losses.learn(told(1), 0, 3000);
  expect(losses).toMatchObject({ flushes: 0, completeUntil: 1000 });
  answer(gone);
  await Promise.resolve();
  await Promise.resolve();
  expect(losses).toMatchObject({ flushes: 1, completeUntil: 2000 });
  losses.learn(told(1), 0, 4000);
  expect(losses).toMatchObject({ flushes: 1, completeUntil: 4000 });
});

test("a flush is found though the node tells of it twice before the keys can be read, and one is taken anew meanwhile", async () => {
  const losses = new KeyLosses();
  const key: KeyReading = { resource: "r", type: "string", value: "token", elements: null, remainingMs: 60_000 };
  const taken: ReadAnswer = { kind: "readings", readings: [{ ...key, value: "another" }], roundTripMs: 1 };
  let answer: ReadAnswer = { kind: "timeout" };
  losses.readWith((resources) => Promise.resolve(resources.length === 0 ? { ...taken, readings: [] } : answer));
  const told = (databaseFlushes: number): Facts => ({ ...NO_FACTS, runId: "run", flushes: 0, databaseFlushes });
  losses.noteKeys({ kind: "page", cursor: "0", readings: [key] });
  losses.learn(told(0), 1, 1000);
  losses.noteFlush();
  await Promise.resolve();
  losses.noteKeys(taken);
  answer = taken;
  losses.learn(told(1), 1, 2000);
  await Promise.resolve();
  await Promise.resolve();
  expect(losses).toMatchObject({ flushes: 1, completeUntil: 2000 });
});

const ENGINE_TOKEN = `${"a".repeat(12)}0${"b".repeat(27)}`;

test.each([
  { kept: "an engine client's token", value: ENGINE_TOKEN, marker: "missing", possibleFlushes: 1 },
  { kept: "an engine client's token", value: ENGINE_TOKEN, marker: "new", possibleFlushes: 1 },
  { kept: "an engine client's token", value: ENGINE_TOKEN, marker: "old", possibleFlushes: 0 },
  { kept: "another library's token", value: "token", marker: "missing", possibleFlushes: 0 },
])(
  "a key that may have been reclaimed does not disprove a flush: $kept, marker $marker",
  async ({ value, marker, possibleFlushes }) => {
    const losses = new KeyLosses();
    const key: KeyReading = { resource: "r", type: "string", value, elements: null, remainingMs: 60_000 };
    const lossTimes = { restartedAt: marker === "new" ? 1500 : 500, flushedAt: 0, evictedAt: 0 };
    losses.readWith(
      async () => ({ kind: "readings", readings: [key], roundTripMs: 1 }),
      () => (marker === "missing" ? undefined : (lossTimes as Marker)),
    );
    const told = (databaseFlushes: number): Facts => ({ ...NO_FACTS, runId: "run", flushes: 0, databaseFlushes });
    losses.noteKeys({ kind: "page", cursor: "0", readings: [key] });
    losses.learn(told(0), 1, 1000);
    losses.learn(told(1), 1, 2000);
    await expect.poll(() => losses.completeUntil).toBe(2000);
    expect(losses).toMatchObject({ flushes: 0, possibleFlushes });
  },
);
