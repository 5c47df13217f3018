import { expect, onTestFinished, test } from "vitest";
import { describeNextStep, describeTraceWarning } from "@/lib/cli/output/lock-text";
import { readCluster } from "@/test/support/scorecard/observe";
import { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK } from "@/test/support/scorecard/world";
import { outlastTtl } from "./series-worlds";

const FIX = "Renew the lock or raise its TTL.";

/** The lock after its story: without, and then with the harm that a trace has found. */
async function readBoth(story: (simulation: Simulation) => void) {
  const simulation = new Simulation({ nodeCount: 5, library: "engine" });
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  await simulation.advanceTo(0);
  story(simulation);
  await simulation.advanceTo(50);
  const read = async () => ({
    ...(await simulation.clock.until(inventory.lookup.detail(LOCK))),
    issues: (await inventory.issues(readCluster(simulation, inventory), false)).all().map(({ id }) => id),
  });
  const before = await read();
  inventory.harms.add({ resource: LOCK, at: before.readAt, finding: { kind: "outlasts_ttl", level: "harm" } });
  const after = await read();
  expect(after).toMatchObject({ status: before.status, verdict: before.verdict, issues: before.issues });
  expect(describeTraceWarning(after)).toEqual([expect.stringContaining("outlasts the TTL"), `Fix: ${FIX}`]);
  return { before, after };
}

test.each<[string, (simulation: Simulation) => void]>([
  ["is free", () => {}],
  ["is held", ({ worker }) => worker("a").acquire(LOCK, { ttl: 600 })],
  ["keeps expiring", (simulation) => outlastTtl(simulation)],
])("the fix of a trace is the only advice for a lock that %s", async (_, story) => {
  const { after } = await readBoth(story);
  expect(after.advice).toMatchObject({ action: "investigate", nextStep: FIX, steps: [FIX], buttons: [] });
  expect(describeNextStep(after, null)).toEqual(["Advice: Apply the fix above."]);
});

test("an outage is more urgent than the fix of a trace", async () => {
  const { before, after } = await readBoth(({ stopNodes }) => stopNodes("abc"));
  expect(after.advice).toEqual(before.advice);
});
