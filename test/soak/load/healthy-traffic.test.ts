import { expect, test } from "vitest";
import { playRealWorkload } from "@/test/support/workload/real";

// `npm run bench -- accuracy --seconds 1200` plays the same for longer.
test.concurrent.for([
  { library: "redlock-5", nodes: 1, seed: 1 },
  { library: "engine", nodes: 5, seed: 2 },
] as const)(
  "three minutes of healthy traffic give no alert, and traces find no mistake: $library on $nodes nodes",
  async (setup) => {
    const { truth, stats, alerts } = await playRealWorkload({
      ...setup,
      seconds: 180,
      rate: 1,
      nodesDown: 0,
      isPageOpen: false,
      async operate(call) {
        const { refused } = await call("POST /trace", { body: { durationMs: 30_000 } });
        expect(refused.length).toBeGreaterThan(0);
        expect(refused.flatMap(({ conclusions }) => conclusions)).toEqual([]);
        for (const { id } of refused.slice(0, 6))
          expect((await call("POST /locks/{id}/trace", { params: { id }, body: {} })).conclusions).toEqual([]);
      },
    });
    expect(truth.length).toBeGreaterThan(4000);
    expect(stats.patterns.length).toBeGreaterThan(5);
    expect(alerts).toEqual([]);
  },
);
