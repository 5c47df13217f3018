import { expect, test } from "vitest";
import { Simulation } from "@/test/support/scorecard/simulation";

const [FROM, TO] = [15, 45];

/** Commands per second that the console sends to the busiest of three nodes, beside an application that takes short locks. */
async function measureCost({ pages, locksPerSecond }: { pages: number; locksPerSecond: number }) {
  const simulation = new Simulation({ nodeCount: 3, library: "unidentified" });
  const billing = simulation.worker("billing");
  for (let index = 0; index < TO * locksPerSecond; index += 1) {
    const acquire = () => billing.acquire(`lock:orders:${index}`, { ttl: 30, releaseAfter: 0.03 });
    simulation.at(index / locksPerSecond, acquire);
  }
  const inventory = await simulation.startConsole();
  for (let page = 0; page < pages; page += 1) inventory.subscribe(() => {});
  await simulation.advanceTo(FROM);
  const before = simulation.masters.map(({ commands }) => commands);
  await simulation.advanceTo(TO);
  inventory.stop();
  return Math.max(...simulation.masters.map(({ commands }, index) => commands - (before[index] ?? 0))) / (TO - FROM);
}

test.each([0, 10])("an idle console sends a node at most two commands a second, at %i locks a second", async (rate) => {
  expect(await measureCost({ pages: 0, locksPerSecond: rate })).toBeLessThanOrEqual(2);
});

test("the number of commands does not grow with the rate of locks", async () => {
  const slow = await measureCost({ pages: 1, locksPerSecond: 10 });
  expect(await measureCost({ pages: 1, locksPerSecond: 40 })).toBeLessThan(1.5 * slow);
});

test("ten pages cost the nodes no more than one", async () => {
  const one = await measureCost({ pages: 1, locksPerSecond: 10 });
  expect(await measureCost({ pages: 10, locksPerSecond: 10 })).toBe(one);
});
