import { expect, test } from "vitest";
import { playSimulatedWorkload } from "@/test/support/workload/simulated";
import { createWorkload } from "../../support/workload/jobs";

test.for([
  { seed: 1, nodeCount: 1, library: "unidentified" },
  { seed: 2, nodeCount: 1, library: "engine" },
  { seed: 3, nodeCount: 5, library: "engine" },
] as const)(
  "a healthy day gives no alert, and an issue for under 1% of the time: seed $seed, $nodeCount nodes, $library",
  { timeout: 3_600_000 },
  async ({ seed, ...setup }, { annotate }) => {
    const { jobs, issues, alarms } = await playSimulatedWorkload(createWorkload(seed, 0.1), { ...setup, hours: 24 });
    await annotate(JSON.stringify({ jobs, issues }));
    expect(jobs).toBeGreaterThan(250_000);
    expect(alarms).toEqual([]);
    expect(issues[0].share).toBeLessThan(0.01);
  },
);
