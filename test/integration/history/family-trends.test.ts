import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Store } from "@/lib/database";
import { FamilyTrends } from "@/lib/history/holds/family-trends";
import { createFigures } from "@/lib/history/holds/figures";
import { readStats } from "@/lib/history/holds/read-stats";
import { type Slice, writeSlices } from "@/lib/history/holds/stats-rows";

const BURST_AT = Date.UTC(2026, 0, 10);
const [FAMILY, HOLDS] = ["order:*", 120];

async function openStore(slices: readonly Slice[]): Promise<Store> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-trends-"));
  const owner = { cluster: "main", console: "test" };
  const store = await Store.open({ kind: "file", path: join(folder, "console.db") }, owner);
  onTestFinished(async () => {
    await store.close();
    rmSync(folder, { recursive: true, force: true });
  });
  await store.write((transaction) => writeSlices(transaction, owner.cluster, slices));
  return store;
}

function toSlice(minute: number, holds: number, observedMs = 60_000): Slice {
  const figures = new Map(holds === 0 ? [] : [[FAMILY, { ...createFigures(), holds }]]);
  return { at: BURST_AT + minute * 60_000, observedMs, polledMs: 0, figures };
}

test("a family's rate counts a burst for a minute, and is zero afterwards", async () => {
  const store = await openStore([toSlice(0, HOLDS, 40_000)]);
  const trends = new FamilyTrends(store, (name) => name);
  trends.add(Array(HOLDS).fill({ pattern: FAMILY, at: BURST_AT }), BURST_AT);
  let passedMs = 0;
  const readRate = async (afterMs: number) => {
    for (; passedMs <= afterMs; passedMs += 1000) trends.add([], BURST_AT + passedMs);
    return (await trends.read(BURST_AT + afterMs)).byFamily.get(FAMILY)?.perSecond;
  };
  await expect.poll(() => readRate(40_000)).toBe(HOLDS / 40);
  await expect.poll(() => readRate(70_000)).toBe(0);
});

test("the rate of a family that has stopped stays zero while its average falls", async () => {
  const quiet = Array.from({ length: 9 }, (_, index) => toSlice(1 + index, 0));
  const trends = new FamilyTrends(await openStore([toSlice(0, HOLDS), ...quiet]), (name) => name);
  for (let second = 0; second <= 600; second += 1) trends.add([], BURST_AT + 1000 * second);
  await expect.poll(async () => (await trends.read(BURST_AT + 600_000)).byFamily.get(FAMILY)?.perSecond).toBe(0);
});

test.each([
  ["since it was confirmed", [], 0.1],
  ["over all minutes if it was known before", [toSlice(-60, 1)], 0.05],
])("a family's rate is the average %s", async (_, earlier, perSecond) => {
  const store = await openStore([...earlier, ...[0, 0, 3, 6, 6].map((holds, minute) => toSlice(minute, holds))]);
  const trends = new FamilyTrends(store, (name) => name);
  trends.add([{ pattern: FAMILY, at: BURST_AT + 150_000 }], BURST_AT + 150_000);
  await expect
    .poll(async () => (await trends.read(BURST_AT + 300_000)).byFamily.get(FAMILY)?.perSecond)
    .toBe(perSecond);
});

test("the unrecorded time is that of the range in the answer", async () => {
  const store = await openStore([56, 58, 59].map((minute) => toSlice(minute, 1)));
  const to = BURST_AT + 3_600_000;
  for (const [isTrimmed, shown, unrecorded] of [
    [true, 4, 1],
    [false, 60, 57],
  ] as const) {
    const { from, notes } = await readStats(store, { from: BURST_AT, to, isTrimmed }, to);
    expect(to - from).toBe(shown * 60_000);
    expect(notes).toContain(`No observations are on record for ${unrecorded}m of this range.`);
  }
});
