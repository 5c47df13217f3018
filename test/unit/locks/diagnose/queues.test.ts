import { expect, test } from "vitest";
import { contextAt, newLockStore, onAll, statesAt } from "./lock-store-rig";

function watchLocks(names: readonly string[]) {
  const store = newLockStore();
  const checked: string[] = [];
  let now = 0;
  let token = "one";
  const judge = (name: string) => store.judge(name, statesAt(0, onAll(`${token}@900000`)), contextAt(now));
  names.forEach(judge);
  return {
    checked,
    blocking: () =>
      store.rows.list({ q: "is:problem", sort: "attention" }, contextAt(now)).map(({ resource }) => resource),
    handOver(): void {
      token = "two";
      names.forEach(judge);
    },
    async pass(seconds: number, waiters: number | null): Promise<void> {
      const countWaiters = async ({ resource }: { readonly resource: string }) => {
        checked.push(resource);
        return waiters;
      };
      for (const end = now + seconds * 1000; now < end; now += 1000) {
        const changed = await store.queues.poll({ hasQueue: () => true, countWaiters }, now);
        for (const row of store.rows.all.values()) row.isOutdated = changed.includes(row.resource);
        changed.forEach(judge);
      }
    },
  };
}

test("a stalled queue is an issue without a baseline, until it is known to be empty", async () => {
  const { pass, blocking } = watchLocks(["report"]);
  await pass(20, 10);
  expect(blocking()).toEqual([]);
  await pass(10, 10);
  expect(blocking()).toEqual(["report"]);
  await pass(5, null);
  expect(blocking()).toEqual(["report"]);
  await pass(2, 0);
  expect(blocking()).toEqual([]);
});

test("a new holder ends the stall although clients still wait", async () => {
  const { pass, blocking, handOver } = watchLocks(["report"]);
  await pass(40, 10);
  handOver();
  expect(blocking()).toEqual([]);
  await pass(20, 9);
  expect(blocking()).toEqual([]);
});

test("every lock is checked in turn, at a bounded rate", async () => {
  const { pass, checked } = watchLocks(Array.from({ length: 200 }, (_, index) => `job:${index}`));
  await pass(15, 0);
  expect(checked).toHaveLength(200);
  expect(new Set(checked).size).toBe(200);
});
