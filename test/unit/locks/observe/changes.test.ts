import { expect, test, vi } from "vitest";
import { countDropsFromNow } from "@/lib/contract";
import { VirtualClock } from "@/lib/engine/testing";
import { ChangeQueue } from "@/lib/locks/observe/mirror/changes";
import type { ReadAnswer } from "@/lib/masters";

const ANSWERED: ReadAnswer = { kind: "readings", readings: [], roundTripMs: 1 };

/** @param answer is called during each read */
function queueOver(answer: (queue: ChangeQueue, count: number) => ReadAnswer = () => ANSWERED) {
  const clock = new VirtualClock();
  const reads: (readonly string[])[] = [];
  const onOverflow = vi.fn();
  const areGone = vi.fn(async (resources: readonly string[]) => !resources.includes("extended"));
  const queue: ChangeQueue = new ChangeQueue({
    clock,
    waitingMax: 1000,
    read: async (resources) => answer(queue, reads.push(resources)),
    isStored: (resource) => resource === "stored",
    areGone,
    onOverflow,
  });
  return { clock, reads, queue, areGone, onOverflow };
}

const names = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}:${index}`);

test("changed keys are read together, each once", async () => {
  const { reads, queue } = queueOver();
  queue.add(["a", "b", "a", "c", "a"]);
  expect(await queue.readAll()).toBe(true);
  expect(reads).toEqual([["a", "b", "c"]]);
  expect(queue.has("a")).toBe(false);
});

test("a key that changes during its read waits for the next one, and does not prolong this one", async () => {
  const { reads, queue } = queueOver((queue) => {
    queue.add(["a"]);
    return ANSWERED;
  });
  queue.add(["a"]);
  expect(await queue.readAll()).toBe(true);
  expect(queue.has("a")).toBe(true);
  await queue.readAll();
  expect(reads).toEqual([["a"], ["a"]]);
});

test("after a failure the keys stay unread, and come before newer ones in smaller batches", async () => {
  const { reads, queue } = queueOver((queue, count) => {
    if (count > 1) return ANSWERED;
    queue.add(["new"]);
    return { kind: "timeout" };
  });
  queue.add(names("old", 600));
  expect(await queue.readAll()).toBe(false);
  expect(queue.has("old:0")).toBe(true);
  expect(await queue.readAll()).toBe(true);
  expect(reads.map(({ length }) => length)).toEqual([500, 250, 351]);
  expect(reads.slice(1).flat()).toEqual([...names("old", 600), "new"]);
});

test("readLasting puts off new keys that may be short locks, and readAll reads them", async () => {
  const { clock, reads, queue } = queueOver();
  queue.add(["lasting", "released", "stored", "released", "stored"]);
  await queue.readLasting();
  await clock.advance(250);
  queue.add(["recent"]);
  await queue.readLasting();
  expect(queue.has("released")).toBe(true);
  await queue.readAll();
  expect(reads).toEqual([["stored"], ["lasting"], ["released", "recent"]]);
});

test("readSettled reads no short lock that is gone, and puts off only the latest changes", async () => {
  const { clock, reads, queue, areGone } = queueOver();
  queue.add(["lasting", "a", "a", "b", "b", "stored", "stored"]);
  await clock.advance(250);
  queue.add(["recent"]);
  expect(await queue.readSettled()).toBe(true);
  expect(areGone.mock.calls).toEqual([[["a", "b"]]]);
  expect(reads).toEqual([["lasting", "stored"]]);
  expect(["a", "recent"].map((resource) => queue.has(resource))).toEqual([false, true]);
});

test("readSettled reads keys that were reported twice if one of them still exists", async () => {
  const { reads, queue } = queueOver();
  queue.add(["a", "a", "extended", "extended"]);
  await queue.readSettled();
  expect(reads).toEqual([["a", "extended"]]);
});

test("readAll does not read many short locks that are gone", async () => {
  const { reads, queue } = queueOver();
  queue.add([...names("short", 200), ...names("short", 200), "recent"]);
  expect(await queue.readAll()).toBe(true);
  expect(reads).toEqual([["recent"]]);
});

test("too many keys clear the queue, and the read under way proves nothing", async () => {
  const readDrops = countDropsFromNow();
  const { queue, onOverflow } = queueOver((queue) => {
    queue.add(names("key", 1001));
    return ANSWERED;
  });
  queue.add(["a"]);
  expect(await queue.readAll()).toBe(false);
  expect(onOverflow).toHaveBeenCalledTimes(1);
  expect(readDrops("changed_keys")).toBe(1001);
  expect(queue.has("key:0")).toBe(false);
});

test("the queue is crowded only while short locks come by the hundreds", async () => {
  const { clock, queue } = queueOver();
  const crowded: boolean[] = [];
  for (const perSecond of [50, 200, 50]) {
    for (let second = 0; second < 15; second += 1) {
      await clock.advance(1000);
      queue.add([...names("short", perSecond), ...names("short", perSecond)]);
    }
    crowded.push(queue.hasManyShortLocks);
  }
  expect(crowded).toEqual([false, true, false]);
});
