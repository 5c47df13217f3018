import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { History } from "@/lib/contract";
import { Store } from "@/lib/database";
import { readHistory } from "@/lib/history";

const NOW = Date.UTC(2026, 0, 10);
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
let folder: string;
let store: Store;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["Date"], now: NOW });
  folder = mkdtempSync(join(tmpdir(), "redlock-range-"));
  store = await Store.open({ kind: "file", path: join(folder, "console.db") }, { cluster: "main", console: "test" });
});
afterEach(async () => {
  vi.useRealTimers();
  await store.close();
  rmSync(folder, { recursive: true, force: true });
});

function addRun(sinceAgoMs: number, untilAgoMs: number): Promise<unknown> {
  const since = NOW - sinceAgoMs;
  return store.write(async (transaction) => {
    await transaction
      .insertInto("runs")
      .values({ ...store.owner, since, until: NOW - untilAgoMs })
      .execute();
    await transaction
      .insertInto("quorum")
      .values({ ...store.owner, at: since, voting: 3, n: 3 })
      .execute();
  });
}

const read = (from = 0, to = 0): Promise<History> => readHistory(store, { from, to, tz: "UTC" }, Date.now());

test("the default range starts with the data, and reaches across a long pause just after a start", async () => {
  expect((await read()).defaultFrom).toBeNull();
  await addRun(2 * MINUTE, 0);
  expect((await read()).defaultFrom).toBe(NOW - 2 * MINUTE);
  await addRun(73 * HOUR, 72 * HOUR);
  expect((await read()).defaultFrom).toBe(NOW - 73 * HOUR);
  await addRun(20 * HOUR, HOUR);
  expect((await read()).defaultFrom).toBe(NOW - 8 * HOUR);
});

test("seconds that are not stored yet are no gap, but a stopped console leaves one", async () => {
  await addRun(2 * MINUTE, 12_000);
  expect((await read(NOW - MINUTE, NOW + 10_000)).events).toEqual([]);
  expect((await read(NOW - MINUTE, NOW + HOUR)).events).toEqual([]);
  expect((await read(NOW - 5000, NOW)).events).toEqual([]);
  vi.setSystemTime(NOW + MINUTE);
  expect((await read(NOW - MINUTE, NOW + MINUTE)).events).toMatchObject([{ kind: "gap" }]);
});
