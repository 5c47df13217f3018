import { expect, onTestFinished, test } from "vitest";
import {
  createHold,
  explainSuccession,
  formatUpperBound,
  type HoldRecord,
  OVERLAP_TITLES,
  toApiHold,
} from "@/lib/contract";
import { Simulation } from "@/test/support/scorecard/simulation";

const LOCK = "lock:report";
const VALUES = ["1", "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c", "0123456789abcdef0123456789abcdef"];

async function start(nodeCount: number, seed = 1) {
  const simulation = new Simulation({ nodeCount, library: "unidentified", seed, rules: { "lock:*": 7200 } });
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  const write = (time: number, value: string, ttlMs: number) =>
    simulation.at(time, () => simulation.onNodes("abcde", (master) => master.set(LOCK, value, ttlMs)));
  const releaseAndCount = async (time: number) => {
    simulation.at(time, () => simulation.onNodes("abcde", (master) => master.delete(LOCK)));
    await simulation.advanceTo(time + 15);
    const { ended, inferred } = inventory.record.takeHolds();
    return [...ended.map(({ hold }) => hold.end), ...inferred.map(() => "released")];
  };
  return { simulation, write, releaseAndCount };
}

test.for(VALUES.flatMap((value) => [1, 5].flatMap((nodes) => [2, 180].map((seconds) => ({ value, nodes, seconds })))))(
  "a lock that is renewed while the console is suspended stays one hold: %o",
  async ({ value, nodes, seconds }) => {
    for (const seed of [1, 2, 3]) {
      const { simulation, write, releaseAndCount } = await start(nodes, seed);
      for (let time = 0; time < seconds + 25; time += Math.min(5, seconds / 4)) write(time, value, 25_000);
      simulation.at(12.1, () => simulation.suspendConsole(seconds));
      expect(await releaseAndCount(seconds + 26)).toEqual(["released"]);
    }
  },
);

test.for(VALUES.flatMap((value) => [0, 20].map((startsAt) => ({ value, startsAt }))))(
  "SETNX and EXPIRE are one hold, for an active and an idle console: %o",
  async ({ value, startsAt }) => {
    for (const delay of [0.001, 0.005, 0.05, 0.3])
      for (const length of [0.4, 2, 15]) {
        const { write, releaseAndCount } = await start(1);
        write(startsAt + 0.1, value, Infinity);
        write(startsAt + 0.1 + delay, value, 60_000);
        expect.soft(await releaseAndCount(startsAt + 0.1 + length), `${delay}s, ${length}s`).toEqual(["released"]);
      }
  },
);

test("an upper bound is rounded up", () => {
  expect([726.2, 1098, 60_001, 3_600_000].map(formatUpperBound)).toEqual(["727ms", "1.1s", "1m 1s", "1h"]);
});

function explain(first: Partial<HoldRecord>, more = {}) {
  const holds = [
    createHold(LOCK, "b", 12_000),
    { ...createHold(LOCK, "a", 5000), end: "released" as const, endedAt: 11_000, ...first },
  ];
  return explainSuccession({ holds: holds.map((hold) => toApiHold(hold, false)), gaps: [], ...more });
}

test("a removed key is not stated to be a release", () => {
  expect(explain({})).toMatchObject({
    certainty: "successive",
    summary: expect.stringContaining("deleted by someone else"),
  });
  expect(OVERLAP_TITLES.successive).not.toMatch(/after the other/);
});

test.for([
  ["its holder was active later", { provenUntil: 13_000 }, {}],
  ["the console was absent", {}, { gaps: [{ from: 8000, until: 11_500 }] }],
  ["nodes restarted", {}, { serverEvents: [{ kind: "restart", at: 9000, until: 9000 }] }],
] as const)("no sequence of holds is claimed if %s", ([, first, more]) => {
  expect(explain(first, more)?.certainty).toBe("unobserved");
});
