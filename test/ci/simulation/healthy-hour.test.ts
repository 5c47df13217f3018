import { expect, test } from "vitest";
import { playSimulatedWorkload } from "@/test/support/workload/simulated";
import { createWorkload } from "../../support/workload/jobs";

// The engine's clients report their waits and their exits, so more conditions apply to them. test/soak plays days, also with another library.
test("an hour of healthy traffic raises nothing that could alert", async () => {
  const { jobs, alarms } = await playSimulatedWorkload(createWorkload(1, 0.1), {
    hours: 1,
    nodeCount: 1,
    library: "engine",
  });
  expect(jobs).toBeGreaterThan(10_000);
  expect(alarms).toEqual([]);
});
