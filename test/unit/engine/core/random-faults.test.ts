import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { makeRig } from "../../../support/engine/redlock-rig";
import { World, type WorldPlan } from "../../../support/engine/redlock-world";
import { expectSound } from "../../../support/engine/sound-property";
import {
  fairPlans,
  fairStepPlans,
  faultPlans,
  shortFairPlans,
  shortFaultPlans,
  stepPlans,
} from "../../../support/engine/world-plans";
import { SEED } from "../../../support/seed";
import { runs } from "../../../support/soak";

vi.setConfig({ testTimeout: 1_200_000 });

describe(`random faults on virtual time (seed ${SEED})`, () => {
  test.each([
    ["plain locks", faultPlans, runs(40, 2000)],
    ["plain locks in short schedules", shortFaultPlans, runs(400, 20_000)],
    ["fair locks", fairPlans, runs(20, 1000)],
    ["fair locks in short schedules", shortFairPlans, runs(200, 10_000)],
  ])("never let two hold %s, and a free one is granted again afterwards", async (_, plans, count) => {
    await expectSound(plans, SEED, count);
  });

  test.each([
    ["plain", stepPlans, runs(300, 1500), 1],
    ["fair", fairStepPlans, runs(20, 1000), 0],
  ])(
    "leave the fences of %s locks unique and ordered, also where clocks that jump let two hold",
    async (_, plans, count, overlapsMin) => {
      let grants = 0;
      let overlaps = 0;
      const property = fc.property(plans, async (given) => {
        const history = await new World(given).run();
        grants += history.grants;
        overlaps += history.violations.length;
        expect(history.fenceViolations).toEqual([]);
      });
      await fc.assert(property, { seed: SEED, numRuns: count });
      // A checker that saw nothing proves nothing: there must have been locks, and some of them held by two.
      expect(grants).toBeGreaterThan(count);
      expect(overlaps).toBeGreaterThanOrEqual(overlapsMin);
    },
  );
});

describe(`fair locks when nothing fails (seed ${SEED})`, () => {
  const visits = fc.array(
    fc.record({ client: fc.nat(5), afterMs: fc.integer({ min: 3, max: 30 }), holdMs: fc.integer({ min: 0, max: 40 }) }),
    { minLength: 2, maxLength: 30 },
  );
  const membership = fc.constantFrom(1, 2, 3, 4, 5);

  test("are had in the order in which they were asked for, by clients with lines of their own", async () => {
    const property = fc.property(membership, visits, async (nodes, plan) => {
      const rig = makeRig(nodes);
      const engines = Array.from({ length: 6 }, () => rig.join().engine);
      const sleep = (ms: number) => new Promise<void>((resolve) => rig.clock.schedule(ms, resolve));
      const order: number[] = [];
      let at = 0;
      const work = plan.map(async ({ client, afterMs, holdMs }, index) => {
        at += afterMs;
        await sleep(at);
        const lock = await engines[client]?.acquire(["r"], 10_000, { fair: true, waitMs: 60_000 });
        order.push(index);
        await sleep(holdMs);
        await lock?.release();
      });
      await rig.clock.until(Promise.all(work));
      expect(order).toEqual(plan.map((_, index) => index));
    });
    await fc.assert(property, { seed: SEED, numRuns: runs(25, 1000) });
  });
});

describe("the checker", () => {
  const calm: WorldPlan = { seed: 1, membership: 3, clients: 3, ttlMs: 60, spanMs: 1500, faults: [] };

  test("sees many grants without faults, and no violation", async () => {
    const history = await new World(calm).run();
    expect(history.grants).toBeGreaterThan(10);
    expect(history.violations).toEqual([]);
  });

  const forgetting = (kind: "wipe" | "flush") =>
    Array.from({ length: 60 }, (_, index) => ({ kind, node: index % 3, at: index * 50 }));

  test("sees the violation when nodes forget their votes past the restart guard", async () => {
    const history = await new World({ ...calm, faults: forgetting("wipe") }).run();
    expect(history.violations).not.toEqual([]);
  });

  test("sees none when the same nodes are found out and kept out", async () => {
    const history = await new World({ ...calm, faults: forgetting("flush") }).run();
    expect(history.violations).toEqual([]);
  });
});
