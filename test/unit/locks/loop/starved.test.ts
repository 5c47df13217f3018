// The demonstration's mail worker, beside a console that gets little CPU time.

import { describe, expect, onTestFinished, test } from "vitest";
import { toApiHold } from "@/lib/contract";
import { SeededRandom } from "@/lib/engine/testing";
import { Simulation } from "@/test/support/scorecard/simulation";
import { runs } from "@/test/support/soak";

const LOCK = "lock:newsletter";
const TTL_MS = 4000;
const SEEDS = [1, 2].slice(0, runs(1, 2));

/** Times are seconds. The console's pauses last up to `pause`, and each way of a reading up to `way`. */
interface Load {
  readonly nodeCount: number;
  readonly work: number;
  readonly pause: number;
  readonly way: number;
}

async function play({ nodeCount, work, pause, way }: Load, seed: number) {
  const simulation = new Simulation({ nodeCount, library: "engine", seed });
  const random = new SeededRandom(seed);
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  inventory.subscribe(() => {});
  const travel = () =>
    new Promise<void>((resolve) => simulation.consoleClock.schedule(1000 * way * random.fraction(), resolve));
  for (const master of simulation.masters) {
    const read = master.read.bind(master);
    master.read = (names) =>
      travel()
        .then(() => read(names))
        .finally(travel);
  }
  const worker = simulation.worker("mail-worker");
  for (let time = 0; time < 90; time += work + 0.3 + 0.6 * random.fraction()) {
    simulation.at(time, () => worker.acquire(LOCK, { ttl: TTL_MS / 1000, releaseAfter: work }));
    // A small server reports an expiry at once.
    if (work > TTL_MS / 1000)
      simulation.at(time + TTL_MS / 1000, () => simulation.onNodes("abcde", (master) => master.delete(LOCK)));
  }
  for (let time = 0; pause > 0 && time < 90;) {
    const seconds = pause * random.fraction();
    simulation.at(time, () => simulation.suspendConsole(seconds));
    time += seconds + 0.006;
  }
  await simulation.advanceTo(120);
  const { ended, inferred } = inventory.record.takeHolds();
  return { holds: ended.map(({ hold }) => toApiHold(hold, true)), inferred, incidents: simulation.incidents.list() };
}

describe.each([1, 5].flatMap((nodeCount) => [2, 5].map((work) => ({ nodeCount, work }))))("%o", (job) => {
  test("a console that keeps up records the TTL", async () => {
    const { holds } = await play({ ...job, pause: 0, way: 0.002 }, 1);
    expect(holds.length).toBeGreaterThan(10);
    expect(holds.filter(({ ttlMs, isTtlLowerBound }) => ttlMs !== TTL_MS || isTtlLowerBound)).toEqual([]);
  });

  test.for([
    { pause: 0.1, way: 0.3 },
    { pause: 0.1, way: 2 },
    { pause: 1, way: 0.01 },
    { pause: 2.5, way: 0.005 },
    { pause: 6, way: 0.003 },
  ])("a starved console states no wrong TTL, overlap or overlong hold: %o", async (load) => {
    let count = 0;
    for (const seed of SEEDS) {
      const { holds, inferred, incidents } = await play({ ...job, ...load }, seed);
      count += holds.length;
      const wrong = holds.filter(({ ttlMs, isTtlLowerBound }) =>
        isTtlLowerBound ? Number(ttlMs) > TTL_MS : ttlMs !== TTL_MS,
      );
      expect.soft(wrong.map(({ ttlMs }) => ttlMs).join(), "TTLs").toBe("");
      expect.soft(incidents.length, "overlaps").toBe(0);
      const lengths = [
        ...holds.map(({ startedAt, endedAt, end }) => ({ end, ms: Number(endedAt) - startedAt })),
        ...inferred.map(({ heldMs }) => ({ end: "inferred", ms: heldMs ?? 0 })),
      ];
      const overlong = lengths.filter(({ ms }) => ms > Math.min(TTL_MS, 1000 * job.work) + 500);
      expect.soft(overlong.map(({ end, ms }) => `${end} ${ms}`).join(), "lengths").toBe("");
    }
    expect(count).toBeGreaterThan(0);
  });
});
