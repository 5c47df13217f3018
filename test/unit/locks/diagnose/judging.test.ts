// How often locks are judged, and that nobody waits for it without an end: counted, since times say little on a busy machine.

import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { locksQuerySchema } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import { VirtualClock } from "@/lib/engine/testing";
import type { Inventory } from "@/lib/locks";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import { Holds } from "@/lib/locks/holds/holds";
import { type FakeMaster, fakeMasters } from "../../../support/fakes/fake-master";
import { inventoryOver } from "../../../support/locks/inventory-over";

const TOKEN = "8f3a91c21b77d0ab8f3a91c25b77d0ab";
/** More than are judged at a stretch. */
const LOCKS = 1500;

let masters: FakeMaster[];
let inventory: Inventory;
let clock: VirtualClock;
beforeEach(() => {
  clock = new VirtualClock(setImmediate);
  // The fake masters read this clock.
  vi.spyOn(performance, "now").mockImplementation(() => clock.now());
  masters = fakeMasters(5);
  for (const master of masters) {
    for (let index = 0; index < LOCKS; index += 1) master.put(`orders:${index}`, TOKEN, 600_000);
  }
});
afterEach(() => {
  inventory.stop();
  vi.restoreAllMocks();
});

async function start(ownClock: Clock = clock): Promise<void> {
  inventory = inventoryOver(masters, { clock: ownClock, wallClock: () => Date.UTC(2026, 0, 1) + clock.now() });
  await clock.until(inventory.start());
}

const list = () => clock.until(inventory.list(locksQuerySchema.parse({ limit: 1 })));
const firstMaster = () => masters[0] ?? fakeMasters(1)[0];

/** Lets more than one turn of the loop pass. */
async function untilLooked(): Promise<void> {
  await clock.advance(400);
  expect((await list()).scan.unjudged).toBeUndefined();
}

describe("a node whose state changes", () => {
  test("has no lock judged again when no verdict rests on it", async () => {
    // No TTL runs, since a deadline would have the locks judged too.
    for (const master of masters) {
      for (let index = 0; index < LOCKS; index += 1) master.put(`orders:${index}`, TOKEN, null);
    }
    await start();
    await untilLooked();
    const judge = vi.spyOn(LockStore.prototype, "judge");
    for (let flap = 0; flap < 5; flap += 1) {
      firstMaster()?.say({ state: "slow" });
      firstMaster()?.say({ state: "up" });
    }
    await untilLooked();
    expect(judge).not.toHaveBeenCalled();
  });

  test("has every lock judged when its vote goes and returns, but not for each of 40 flaps", async () => {
    await start();
    await untilLooked();
    firstMaster()?.say({ condition: "quarantined" });
    await untilLooked();
    expect((await list()).locks[0]?.nodes[0]?.quarantined).toBe(true);
    const observe = vi.spyOn(Holds.prototype, "observe");
    for (let flap = 0; flap < 20; flap += 1) {
      firstMaster()?.say({ condition: "admitted" });
      firstMaster()?.say({ condition: "quarantined" });
    }
    firstMaster()?.say({ condition: "admitted" });
    await untilLooked();
    expect(observe.mock.calls.length).toBeGreaterThanOrEqual(LOCKS);
    // A poll that falls into this time has them judged too.
    expect(observe.mock.calls.length).toBeLessThanOrEqual(4 * LOCKS);
    expect((await list()).locks[0]?.nodes[0]?.quarantined).toBe(false);
  });
});

test("a list does not wait until very many locks are judged, and says how many are not", async () => {
  const pauses: (() => void)[] = [];
  // Others never let the work between two stretches have its turn.
  const busy: Clock = {
    now: () => clock.now(),
    schedule(delayMs, run) {
      if (delayMs > 0) return clock.schedule(delayMs, run);
      pauses.push(run);
      return () => undefined;
    },
  };
  await start(busy);
  expect(await list()).toMatchObject({ total: 100, scan: { complete: 5, unjudged: LOCKS - 100 } });
  for (let stretch = 0; stretch < LOCKS / 100; stretch += 1) {
    for (const run of pauses.splice(0)) run();
    await clock.advance(250);
  }
  expect((await list()).scan.unjudged).toBeUndefined();
  expect(await list()).toMatchObject({ total: LOCKS });
});
