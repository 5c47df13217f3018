import { expect, test } from "vitest";
import { playRealWorkload } from "@/test/support/workload/real";

// `npm run bench -- accuracy --seconds 1200` plays the same for longer.
test.concurrent.for([
  { library: "redlock-5", nodes: 1, seed: 1 },
  { library: "engine", nodes: 5, seed: 2 },
] as const)("three minutes of healthy traffic give no alert: $library on $nodes nodes", async (setup) => {
  const { truth, stats, alerts } = await playRealWorkload({
    ...setup,
    seconds: 180,
    rate: 1,
    nodesDown: 0,
    isPageOpen: false,
  });
  expect(truth.length).toBeGreaterThan(4000);
  expect(stats.patterns.length).toBeGreaterThan(5);
  expect(alerts).toEqual([]);
});
