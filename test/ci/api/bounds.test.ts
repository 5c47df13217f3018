import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { countDropsFromNow, createHold, DROP_LIMITS } from "@/lib/contract";
import { Store } from "@/lib/database";
import { VirtualClock } from "@/lib/engine/testing";
import { MeasurementRecorder } from "@/lib/history";
import { IncidentLog, Scheduler } from "@/lib/locks";
import { LateReleases } from "@/lib/locks/holds/holders/late-releases";
import { createTracedHold } from "@/lib/locks/holds/holders/traced-hold";
import { HoldLedger } from "@/lib/locks/holds/records/ledger";
import { createState } from "@/lib/locks/holds/state";
import { ConnectionUse } from "@/lib/locks/observe/traces/connection-use";
import { ServerKeys } from "@/lib/locks/observe/traces/server-keys";
import { StreamQuota } from "@/lib/server/events/quota";
import { serverSentEvents } from "@/lib/server/events/writer";
import { metricsOf } from "@/lib/server/telemetry/metrics";
import { contextAt, newLockStore, statesAt } from "../../unit/locks/diagnose/lock-store-rig";

const CLOCKS = { clock: new VirtualClock(), wallClock: () => 0 };

/** @returns how many of the added items the metric reports as dropped */
function fill(limit: (typeof DROP_LIMITS)[number], count: number, add: (resource: string) => unknown): number {
  const readDrops = countDropsFromNow();
  for (let index = 0; index < count; index += 1) add(`lock:${index}`);
  return Number(
    new RegExp(`^redlock_dropped_total{limit="${limit}"} (.+)`, "m").exec(metricsOf([], undefined, readDrops))?.[1],
  );
}

async function openStore(): Promise<Store> {
  const folder = await mkdtemp(join(tmpdir(), "redlock-bounds-"));
  const store = await Store.open({ kind: "file", path: join(folder, "store.db") }, { cluster: "main", console: "a" });
  onTestFinished(() => store.close().then(() => rm(folder, { recursive: true })));
  return store;
}

test("the manual explains every limit", async () => {
  const page = await readFile("docs/monitoring.md", "utf8");
  expect(DROP_LIMITS.filter((limit) => !page.includes(`\`${limit}\``))).toEqual([]);
});

test("a read too many is refused, and that is no outage of the database", async () => {
  const store = await openStore();
  const read = () => store.database.selectFrom("notes").selectAll().execute();
  const readDrops = countDropsFromNow();
  const results = await Promise.allSettled(Array.from({ length: 5001 }, read));
  const refusals = results.flatMap((result) => (result.status === "rejected" ? result.reason.message : []));
  expect(refusals).toEqual([expect.stringContaining("Too many reads")]);
  expect(readDrops("database_reads")).toBe(1);
  expect(store.failure).toBeNull();
  expect(await read()).toEqual([]);
});

test("rows that wait for the database are bounded", async () => {
  const measurements = new MeasurementRecorder(await openStore());
  expect(fill("history_rows", 20_002, (name) => measurements.addHold(createHold(name, null, 0)))).toBe(2);
  expect(measurements.pending).toHaveLength(20_000);
});

test("holds that wait to be recorded are bounded", () => {
  const store = newLockStore();
  const dropped = fill("settling_holds", 100_002, (name) => {
    for (const key of ["aaaaaaaa@9000", "-"]) store.judge(name, statesAt(0, key), contextAt(0, 1));
  });
  expect(dropped).toBe(4);
});

test("holds that wait to be counted or stored are bounded", () => {
  const ledger = new HoldLedger();
  expect(fill("hold_statistics", 50_002, (name) => ledger.countStart(name, 0))).toBe(2);
  const dropped = fill("hold_records", 10_002, (name) => {
    const slot = { hold: createState(createHold(name, null, 0)) };
    ledger.noteStored(slot);
    ledger.offer(slot, false, 0);
  });
  expect(dropped).toBe(2);
});

test("late releases and traced keys are bounded", () => {
  const releases = new LateReleases();
  const release = { token: "a", hold: createTracedHold(0, []), successor: null, at: 0 };
  expect(fill("late_releases", 10_002, (resource) => releases.add({ ...release, resource }))).toBe(2);
  const yes = (): boolean => true;
  const keys = new ServerKeys(
    {
      findExpiry: () => null,
      isListed: yes,
      isConfirmed: yes,
      mayAcquire: yes,
      hasHolds: yes,
      onEvents() {},
      onDropped() {},
    },
    new ConnectionUse(),
    0,
  );
  const call = { name: "set", address: "app:1", at: 0, serverAt: 0, unit: 0, inner: [], isTruncated: false };
  expect(fill("traced_keys", 20_001, (name) => keys.add({ ...call, args: [name, "a", "NX"] }, 0))).toBe(5000);
});

test("overlaps beyond a family's share are counted", () => {
  const log = new IncidentLog(CLOCKS);
  const now = CLOCKS.clock.now();
  const dropped = fill("overlaps", 5, (name) => {
    const first = { ...createHold(name, "aaaaaaaa", now), end: "expired" as const, endedAt: now };
    log.note({ first, second: createHold(name, "bbbbbbbb", now), until: now, activeAt: null, actions: [] }, now, 0);
  });
  expect([log.list().length, dropped]).toEqual([3, 2]);
});

test("a stream that is not read ends, and is counted once", async () => {
  const source = {
    ...CLOCKS,
    slot: new StreamQuota(new Scheduler(CLOCKS.clock)).acquire("a"),
    leaving: [],
    newId: () => 1,
  };
  const event = { name: "locks", data: { text: "x".repeat(2 ** 20) } };
  let outcome: unknown;
  const { body } = serverSentEvents(source, async (writer) => {
    outcome = [fill("event_streams", 12, () => writer.send(event)), writer.hasEnded()];
  });
  await body?.cancel();
  expect(outcome).toEqual([1, true]);
});
