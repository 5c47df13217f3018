import { expect, test } from "vitest";
import { sleep } from "@/lib/engine/core";
import { SharedWork, shareRuns } from "@/lib/locks/common/shared-work";
import { Simulation } from "@/test/support/scorecard/simulation";

/** Callers that each ask once a second for a minute. @returns the runs, and for each call how long after it its run began */
async function poll(callers: number) {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified" });
  const { clock } = simulation;
  const shared = new SharedWork(clock);
  const waitedMs: number[] = [];
  let runs = 0;
  const work = async () => {
    runs += 1;
    const beganAt = clock.now();
    await sleep(clock, 25);
    return beganAt;
  };
  await simulation.advanceTo(0);
  for (let call = 0; call < 60 * callers; call += 1)
    simulation.at(call / callers, () => {
      const calledAt = clock.now();
      void shared.run(["key"], work).then((beganAt) => waitedMs.push(beganAt - calledAt));
    });
  await simulation.advanceTo(62);
  expect(waitedMs).toHaveLength(60 * callers);
  return { runs, waitedMs };
}

test.each([1, 30])("%i calls a second never wait while each follows the result of the last", async (perSecond) => {
  expect(Math.max(...(await poll(perSecond)).waitedMs)).toBe(0);
});

test("fifty callers cause about two runs a second, each after the calls that it answers", async () => {
  const { runs, waitedMs } = await poll(50);
  expect(runs).toBeLessThan(2.5 * 60);
  expect(Math.min(...waitedMs)).toBeGreaterThanOrEqual(0);
  expect(Math.max(...waitedMs)).toBeLessThanOrEqual(1000);
});

test("the calls during one run share the next, which begins after them", async () => {
  let runs = 0;
  const run = shareRuns(async () => ++runs);
  const calls = [run(), run(), run()];
  expect(runs).toBe(1);
  expect(await Promise.all(calls)).toEqual([1, 2, 2]);
  expect(await run()).toBe(3);
});

test("a run that fails does not fail the next", async () => {
  let runs = 0;
  const run = shareRuns(async () => {
    if (++runs === 1) throw new Error("first");
    return runs;
  });
  expect(await Promise.allSettled([run(), run()])).toMatchObject([{ status: "rejected" }, { value: 2 }]);
});
