import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createHold, type HoldRecord } from "@/lib/contract";
import { Store, type StorePlace } from "@/lib/database";
import {
  DatabaseAuditLog,
  HistorySpool,
  HoldRecorder,
  MeasurementRecorder,
  readHolds,
  readHoldsOf,
  readRecentHolds,
  readStats,
  trimStore,
} from "@/lib/history";
import { describeStores, entry, measurement, OWNER } from "../../support/servers/both-stores";

const HOUR_MS = 3_600_000;
const ALL = { from: 0, to: Number.MAX_SAFE_INTEGER, limit: 1000 };

function ended(resource: string, startedAt: number, heldMs: number, more: Partial<HoldRecord> = {}): HoldRecord {
  const times = { endedAt: startedAt + heldMs, seenAt: startedAt + heldMs, ttlMs: 30_000 };
  return { ...createHold(resource, "0a1b2c3d", startedAt), pattern: "orders:*", end: "released", ...times, ...more };
}

function add(recorder: HoldRecorder, now: number, holds: readonly HoldRecord[], waitedMs = new Map()): void {
  const counted = holds
    .filter(({ end }) => end !== null)
    .map((hold) => ({ hold, isStored: true, areWaitersKnown: false }));
  const stored = holds.map((hold) => ({ hold, isNotable: false }));
  recorder.add({ ended: counted, inferred: [], stored, waitedMs }, now, { observedMs: 1000, polledMs: 0 });
}

async function open(place: StorePlace): Promise<Store> {
  const store = await Store.open(place, OWNER);
  onTestFinished(() => store.close());
  return store;
}

async function countHolds(store: Store): Promise<number[]> {
  const now = Date.now();
  const { patterns } = await readStats(store, { from: now - HOUR_MS, to: now }, now);
  return [patterns[0]?.holds ?? 0, (await readHoldsOf(store, "orders:1", ALL)).length];
}

describeStores("holds", (newPlace) => {
  test("the figures are the same in every step length, and unknown waiting is not zero", async () => {
    const store = await open(await newPlace());
    const [recorder, now] = [new HoldRecorder(store, () => Date.now()), Date.now()];
    const client = { id: "1", name: "billing", host: "web-1", pid: 7 };
    const holds = Array.from({ length: 99 }, (_, index) => ended(`orders:${index}`, now - 60_000, 1000, { client }));
    add(recorder, now, [...holds, ended("orders:slow", now - 60_000, 30_000, { end: "expired" })]);
    await recorder.flush();
    add(recorder, now, [ended("report", now - 9000, 10, { pattern: "report" })], new Map([["report", 700]]));
    await recorder.flush();
    for (const hours of [1, 8, 24, 168]) {
      const { patterns, sampled, notes } = await readStats(store, { from: now - hours * HOUR_MS, to: now }, now);
      expect(patterns).toMatchObject([
        { pattern: "report", holds: 1, waitMs: 700 },
        {
          pattern: "orders:*",
          holds: 100,
          expired: 1,
          ttlMs: 30_000,
          waitMs: null,
          holders: [{ name: "billing", holds: 99 }],
        },
      ]);
      expect(patterns[1]?.holdMs.p50).toBeCloseTo(1000, -2);
      expect([sampled, notes.join()]).toEqual([false, expect.stringContaining("No observations are on record")]);
    }
    const { patterns } = await readStats(store, { from: now - HOUR_MS, to: now }, now, "orders:*");
    expect(patterns).toMatchObject([{ examples: { expired: [{ resource: "orders:slow", heldMs: 30_000 }] } }]);
  });

  test("a range has at most 200 patterns, and one for the rest", async () => {
    const store = await open(await newPlace());
    const [recorder, now] = [new HoldRecorder(store, () => Date.now()), Date.now()];
    add(
      recorder,
      now,
      Array.from({ length: 230 }, (_, index) => ended(`p${index}`, now - 9, 1, { pattern: `p${index}` })),
    );
    await recorder.flush();
    const { patterns } = await readStats(store, { from: now - HOUR_MS, to: now }, now);
    expect([patterns.length, patterns.at(-1)]).toMatchObject([201, { pattern: "*", holds: 30 }]);
  });

  test.each(["stops", "crashes"])("two consoles count once, also when the one that counts %s", async (fate) => {
    const place = await newPlace();
    const [store, other] = [await open(place), await open(place)];
    const [first, second] = [new HoldRecorder(store, () => Date.now()), new HoldRecorder(other, () => Date.now())];
    const start = Date.now() - 10_000;
    // The same value for every hold, and slightly different times.
    const observe = (recorder: HoldRecorder, index: number, lateMs: number) =>
      add(recorder, start + 1000 * index - lateMs, [ended("orders:1", start + 1000 * index - 3000 + lateMs, 900)]);
    for (let index = 0; index < 3; index += 1) {
      observe(first, index, 0);
      observe(second, index, 40);
      await first.flush(fate === "stops" && index === 2);
      if (index < 2) await second.flush();
    }
    expect(await countHolds(store)).toEqual([3, 3]);
    observe(second, 3, 40);
    await second.flush();
    expect(await countHolds(store)).toEqual(fate === "stops" ? [4, 4] : [3, 3]);
    const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 16_000);
    await second.flush().finally(() => clock.mockRestore());
    expect(await countHolds(store)).toEqual([4, 4]);
  });

  test("a write that failed, or only seemed to, is counted once", async () => {
    const store = await open(await newPlace());
    const [recorder, now, write] = [new HoldRecorder(store, () => Date.now()), Date.now(), store.write.bind(store)];
    const lost = new Error("connection lost");
    vi.spyOn(store, "write")
      .mockRejectedValueOnce(lost)
      .mockImplementationOnce((work) => write(work).then(() => Promise.reject(lost)));
    for (const index of [0, 1]) {
      add(recorder, now, [ended("orders:1", now - 5000 + 2000 * index, 900)]);
      await expect(recorder.flush()).rejects.toBe(lost);
    }
    await recorder.flush();
    expect(await countHolds(store)).toEqual([2, 2]);
  });

  test("a notable hold outlives a console that stops during an outage, and replaces what was stored of it", async () => {
    const [place, dataDir] = [await newPlace(), mkdtempSync(join(tmpdir(), "redlock-holds-"))];
    onTestFinished(() => rmSync(dataDir, { recursive: true }));
    const store = await open(place);
    const [recorder, now] = [new HoldRecorder(store, () => Date.now()), Date.now()];
    add(recorder, now, [ended("orders:1", now - 9000, 3000, { end: null, endedAt: null })]);
    await recorder.flush();
    const asked = { resource: "orders:1", pattern: "orders:*", holds: [], limit: 9 };
    expect((await readHolds(store, asked, now)).holds).toMatchObject([{ end: "unknown", endedAt: now - 6000 }]);
    expect(await readRecentHolds(store)).toMatchObject([{ end: null }]);

    const actions = [{ action: "force_expire" as const, at: now, actor: "ann", reason: "dead" }];
    const forced = ended("orders:1", now - 8950, 8950, { end: "force_expired", actions });
    const measurements = new MeasurementRecorder(store);
    measurements.addHold(forced);
    const options = { dataDir, place, warn: (message: string) => expect.fail(message) };
    await new HistorySpool(store, "main", options).save(measurements.pending);
    await new HistorySpool(store, "main", options).flush();
    expect(await readRecentHolds(store)).toEqual([forced]);
  });

  test.each(["before", "after"])(
    "the holds of an outage are counted once if imported %s the next console writes",
    async (order) => {
      const [place, dataDir] = [await newPlace(), mkdtempSync(join(tmpdir(), "redlock-holds-"))];
      onTestFinished(() => rmSync(dataDir, { recursive: true }));
      const [store, start] = [await open(place), Date.now() - 30_000];
      const [stopped, next] = [new HoldRecorder(store, Date.now), new HoldRecorder(store, Date.now)];
      const measurements = new MeasurementRecorder(store);
      for (let second = 0; second <= 13; second += 1) {
        const at = start + 1000 * second;
        measurements.observe(measurement(at));
        add(second === 13 ? next : stopped, at, [ended("orders:1", at - 500, 500)]);
        if (second === 0) await stopped.flush();
      }
      await measurements.flush();
      const asked = {
        resource: "orders:1",
        pattern: "orders:*",
        holds: [],
        limit: 99,
        from: start,
        to: start + 13_000,
      };
      const readGaps = async () => (await readHolds(store, asked, Date.now())).gaps;
      if (order === "after") {
        await next.flush();
        expect(await readGaps()).toEqual([{ from: start, until: start + 12_000 }]);
      }
      const options = { dataDir, place, warn: (message: string) => expect.fail(message) };
      for (const _copy of [1, 2]) await new HistorySpool(store, "main", options).save([], stopped.pending);
      await new HistorySpool(store, "main", options).flush();
      await next.flush();
      expect([await countHolds(store), await readGaps()]).toEqual([[14, 14], []]);
    },
  );

  test("the version of a hold that knows more wins, in either order", async () => {
    const [store, now] = [await open(await newPlace()), Date.now()];
    const measurements = new MeasurementRecorder(store);
    const versions: Partial<HoldRecord>[] = [
      { end: "unknown" },
      { end: "released" },
      { end: "released", mayBeLostBy: "eviction" },
      { end: "lost", lostBy: "eviction" },
      { end: "lost", lostBy: "eviction", releasedAt: now },
      { end: "force_expired" },
    ];
    const holds = versions.map((version) => ended("orders:1", now - 9000, 3000, version));
    for (const [index, hold] of holds.entries()) {
      for (const version of [hold, ...holds.slice(0, index)]) {
        measurements.addHold(version);
        await measurements.flush();
      }
      expect(await readHoldsOf(store, "orders:1", ALL)).toEqual([hold]);
    }
  });

  test("a process that starts learns of a lost hold, however many holds of its pattern followed", async () => {
    const store = await open(await newPlace());
    const [recorder, now] = [new HoldRecorder(store, Date.now), Date.now()];
    const loss = { cause: "flushed" as const, event: "1", nodes: [], earlyMs: null };
    const lost = ended("orders:lost", now - 600_000, 1000, { end: "lost", lostBy: "flush", loss });
    add(recorder, now, [lost, ...Array.from({ length: 101 }, (_, index) => ended(`orders:${index}`, now - 9, 1))]);
    await recorder.flush();
    expect((await readRecentHolds(store))[0]).toEqual(lost);
  });

  test("a range includes the hold that began before it", async () => {
    const store = await open(await newPlace());
    const [recorder, now] = [new HoldRecorder(store, () => Date.now()), Date.now()];
    add(
      recorder,
      now,
      [5, 3, 1].map((hours) => ended("orders:1", now - hours * HOUR_MS, HOUR_MS)),
    );
    await recorder.flush();
    const asked = { resource: "orders:1", pattern: "orders:*", holds: [], limit: 2 };
    const at = now - 2.5 * HOUR_MS;
    expect(await readHolds(store, { ...asked, from: at, to: at + 1 }, now)).toMatchObject({
      holds: [{ startedAt: now - 3 * HOUR_MS }],
      gaps: [{ from: at, until: at + 1 }],
    });
    expect(await readHolds(store, asked, now)).toMatchObject({
      holds: [{ startedAt: now - HOUR_MS }, {}],
      hasMore: true,
    });
  });

  test("the time of a version that recorded no holds is a gap", async () => {
    const store = await open(await newPlace());
    const [recorder, measurements] = [new HoldRecorder(store, () => Date.now()), new MeasurementRecorder(store)];
    const now = Math.floor(Date.now() / 60_000) * 60_000;
    for (let at = now - 180_000; at <= now; at += 10_000) measurements.observe(measurement(at));
    await measurements.flush();
    add(recorder, now - 60_000, []);
    await recorder.flush();
    const asked = { resource: "a", pattern: "a", holds: [], limit: 9, from: now - 170_000, to: now };
    expect((await readHolds(store, asked, now)).gaps).toEqual([{ from: now - 170_000, until: now - 60_000 }]);
  });

  test("old holds go after the retention, and all of them before an audit entry", async () => {
    const store = await open(await newPlace());
    const [recorder, now] = [new HoldRecorder(store, () => Date.now()), Date.now()];
    const audit = await DatabaseAuditLog.open(store, null);
    await audit.append(entry("1"));
    const label = (index: number) => Array.from({ length: 150 }, (_, each) => Math.sin(index + each)).join();
    const recent = Array.from({ length: 700 }, (_, index) =>
      ended("orders:1", now - 2000 - index, 0, { label: label(index), fingerprint: String(index) }),
    );
    add(recorder, now, [ended("orders:2", now - 48 * HOUR_MS, 1), ...recent]);
    await recorder.flush();
    await trimStore(store, now, { retentionMs: 24 * HOUR_MS, maxBytes: null });
    expect(await readHoldsOf(store, "orders:2", ALL)).toEqual([]);
    expect(await countHolds(store)).toEqual([700, 700]);
    expect(await trimStore(store, now, { retentionMs: 24 * HOUR_MS, maxBytes: 500_000 })).toBe(0);
    expect((await readHoldsOf(store, "orders:1", ALL)).length).toBeLessThan(700);
    expect(await trimStore(store, now, { retentionMs: 24 * HOUR_MS, maxBytes: 1 })).toBe(1);
    expect(await countHolds(store)).toEqual([700, 0]);
  });
});
