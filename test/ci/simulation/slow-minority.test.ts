// Counts the round trips that a request waits for one after the other, on the virtual clock.

import { expect, test } from "vitest";
import { type Clock, sleep } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { Dice } from "@/test/support/scorecard/removals/history";
import { Requests } from "@/test/support/scorecard/removals/requests";
import { World } from "@/test/support/scorecard/removals/world";
import type { SimulatedMaster } from "@/test/support/scorecard/simulated-master";

const ROUND_TRIP_MS = 300;
const LOCK = "lock:job";
const ADMIN = { name: "ann", role: "admin", patterns: null, clusters: null } as const;

/** Delays each reply of a node by a round trip, and a fence by two, unless it follows a reading. */
function moveAway(master: SimulatedMaster, clock: Clock): void {
  const delay =
    <Args extends unknown[], Reply>(request: (...args: Args) => Promise<Reply>, roundTrips = 1) =>
    async (...args: Args): Promise<Reply> => {
      const reply = await request(...args);
      await sleep(clock, roundTrips * ROUND_TRIP_MS);
      return reply;
    };
  const { channels } = master;
  const status = master.status.bind(master);
  const follow = master.follow.bind(master);
  const readStrings = channels.readStrings.bind(channels);
  master.status = () => ({ ...status(), roundTripMs: ROUND_TRIP_MS });
  master.read = delay(master.read.bind(master));
  master.keyspace = delay(master.keyspace.bind(master));
  master.waiters = delay(master.waiters.bind(master));
  master.follow = (...args) => {
    const feed = follow(...args);
    return { ...feed, fence: (isAfterReading) => delay(feed.fence, isAfterReading ? 1 : 2)() };
  };
  channels.readStrings = async (keys) => (keys.length === 0 ? [] : delay(readStrings)(keys));
}

test.for(["locked", "9f2c4e1ab07d43c8a5e6f1302b9d8c74"])(
  "two distant nodes of five add few round trips to the removal of a lock with the value %s",
  async (value) => {
    const world = new World({ seed: 1, nodeCount: 5, isPolled: false, isDedicated: false, locks: [], steps: [] });
    const { clock, masters } = world.simulation;
    for (const master of masters.slice(3)) moveAway(master, clock);
    // A key that ends on a whole second would be deleted under WATCH, which takes three more round trips.
    for (const master of masters) master.set(LOCK, value, 600_400);
    await clock.until(world.startConsole());
    const inventory = await clock.until(world.waitForConsole());
    const requests = new Requests(world, new Dice(1), "console");
    const count = async <Result>(request: () => Promise<Result>): Promise<{ result: Result; roundTrips: number }> => {
      await clock.until(world.pause(10));
      const startedAt = clock.now();
      const result = await clock.until(request());
      return { result, roundTrips: Math.round((clock.now() - startedAt) / ROUND_TRIP_MS) };
    };
    const body = { fingerprint: fingerprintOf(value), reason: "stuck job" };

    const page = await count(() => inventory.lookup.detail(LOCK, ADMIN, undefined, ADMIN, ADMIN));
    const preview = await count(() => requests.send("force-expire", LOCK, { ...body, dryRun: true }));
    const holdId = preview.result.answer?.holdId;
    const confirmation = await count(() => requests.send("force-expire", LOCK, { ...body, holdId }));
    inventory.stop();

    expect(page.result.votes).toBe(5);
    expect(confirmation.result.changed).toHaveLength(5);
    expect({ page: page.roundTrips, preview: preview.roundTrips, confirmation: confirmation.roundTrips }).toEqual({
      page: 1,
      // The keys, a fence, and the expiry times.
      preview: 3,
      // The keys with their expiry times, a fence, the deletion, and the keys again.
      confirmation: 4,
    });
  },
);
