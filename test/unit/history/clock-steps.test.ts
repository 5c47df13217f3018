import { expect, onTestFinished, test, vi } from "vitest";
import { readEnvironment } from "@/lib/config";
import { addRows, type Store } from "@/lib/database";
import { VirtualClock } from "@/lib/engine/testing";
import { BUCKET_MS, HoldRecorder, RetentionClock, readHistory } from "@/lib/history";
import { type ClusterConfig, clusterConfigsOf } from "@/lib/server/env";
import { startMeasuring } from "@/lib/server/measuring";
import { incidentsOf } from "@/lib/server/readings";
import { MINUTE_MS, VirtualAlerts } from "../../support/console/virtual-alerts";
import { fakeMasters } from "../../support/fakes/fake-master";
import { inventoryOver } from "../../support/locks/inventory-over";
import { until } from "../../support/until";

const STEP_MS = 10 * MINUTE_MS;
const HOUR_MS = 60 * MINUTE_MS;
const YEAR_MS = 365 * 24 * HOUR_MS;
/** One for the alerts and three for the history. A write in progress has another one. */
const IDLE_TIMERS = 4;

/** @returns stops it, and waits for its writes */
function startRecording(world: VirtualAlerts, store: Store = world.store): () => Promise<void> {
  const { clock, wallClock } = world;
  return startMeasuring({
    clock,
    wallClock,
    store,
    config: clusterConfigsOf(readEnvironment({ REDLOCK_DATA_DIR: world.folder }).config)[0] as ClusterConfig,
    inventory: inventoryOver(fakeMasters(1), { clock, wallClock }),
    incidents: incidentsOf({ clock, wallClock }),
    recorder: new HoldRecorder(store, wallClock),
    cluster: () => world.cluster,
    onClusterChange: () => () => undefined,
    isClusterRemoved: () => false,
  }).stop;
}

async function playMeasurement(world: VirtualAlerts): Promise<void> {
  const isIdle = (): boolean => world.clock.pending === IDLE_TIMERS;
  await until(isIdle, "earlier writes");
  world.clock.stall(BUCKET_MS - 1);
  await world.advance(1);
  await until(isIdle, "the measurement to be written");
}

async function playOutage(world: VirtualAlerts): Promise<void> {
  for (const voting of [2, 5]) {
    world.voting = voting;
    await playMeasurement(world);
  }
}

async function listOutageLengths({ store, wallClock }: VirtualAlerts): Promise<(number | null)[]> {
  const now = wallClock();
  const { events } = await readHistory(store, { from: now - HOUR_MS, to: now + 1, tz: "UTC" }, now);
  return events.filter((event) => event.kind === "outage").map((each) => each.until && each.until - each.at);
}

test.each([
  ["ahead and most of the way back", [STEP_MS, MINUTE_MS]],
  ["back", [-STEP_MS]],
])("an outage is recorded and notified after the clock has stepped %s", async (_, leads) => {
  const world = await VirtualAlerts.open();
  world.start();
  const stop = startRecording(world);
  for (const leadMs of leads) {
    world.wallLeadMs = leadMs;
    await playMeasurement(world);
  }
  world.voting = 2;
  await playMeasurement(world);
  expect(await listOutageLengths(world)).toEqual([null]);
  world.voting = 5;
  await playMeasurement(world);
  await stop();
  expect(await listOutageLengths(world)).toEqual([BUCKET_MS]);
  expect(world.events).toEqual(["began", "ended"]);
});

test.each(["main", "added"])(
  "a start of cluster %s with the clock a year ahead deletes no history",
  async (cluster) => {
    const world = await VirtualAlerts.open();
    world.start();
    const stop = startRecording(world);
    await playOutage(world);
    await stop();
    world.wallLeadMs = YEAR_MS;
    const stopAhead = startRecording(world, world.store.forCluster(cluster));
    await until(() => world.clock.pending === IDLE_TIMERS, "the trim");
    await stopAhead();
    world.wallLeadMs = 0;
    expect(await listOutageLengths(world)).toEqual([BUCKET_MS]);
  },
);

test("a stop ends a long trim, and logs no failure", async () => {
  const world = await VirtualAlerts.open();
  world.start();
  const store = world.store.forCluster("main");
  const { cluster } = store.owner;
  const rows = Array.from({ length: 20_000 }, (_, at) => ({ cluster, console: "old", at, voting: 5, n: 5 }));
  await store.write((transaction) => addRows(transaction, "quorum", rows));
  const hasRow = async (at: number): Promise<boolean> =>
    (await store.database.selectFrom("quorum").select("at").where("at", "=", at).execute()).length > 0;
  const logged = vi.spyOn(process.stderr, "write");
  onTestFinished(() => logged.mockRestore());

  const stop = startRecording(world, store);
  // Reads queue with the trim's transactions, so this ends after the first of ten.
  for (let isThere = true; isThere;) isThere = await hasRow(0);
  await stop();
  await store.runInTurn(async () => undefined);
  expect(await hasRow(rows.length - 2)).toBe(true);
  expect(logged.mock.calls).toEqual([]);
});

test("retention follows a long sleep of the machine only after a day awake", () => {
  const clock = new VirtualClock();
  const retention = new RetentionClock({ clock, wallClock: () => clock.now() });
  clock.stall(YEAR_MS);
  const leads = Array.from({ length: 24 }, () => {
    clock.stall(HOUR_MS);
    return Math.round(retention.measureLead() / YEAR_MS);
  });
  expect([leads[0], leads[20], leads[23]]).toEqual([1, 1, 0]);
});
