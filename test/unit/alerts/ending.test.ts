import { expect, onTestFinished, test } from "vitest";
import { readState } from "@/lib/alerts/state";
import { evaluate } from "@/test/support/scorecard/evaluate";
import { Simulation } from "@/test/support/scorecard/simulation";

test.each([
  [12, "11 holds were force-expired. 1 hold was released."],
  [30, "14 holds were force-expired. 1 hold was released. See History for at least 15 more."],
])("an alert whose %i locks end in several steps counts them all once it has resolved", async (count, text) => {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", rules: { "lock:orders:*": 5 } });
  const inventory = await simulation.startConsole();
  onTestFinished(() => simulation.stopConsole());
  const names = Array.from({ length: count }, (_, index) => `lock:orders:${100 + index}`);
  for (const name of names) simulation.worker("shop").acquire(name, { ttl: 3600 });
  let state = readState(null);
  const evaluateAt = async (time: number): Promise<void> => {
    await simulation.advanceTo(time);
    state = await evaluate(state, simulation, inventory);
  };
  await evaluateAt(30);
  for (const name of names.slice(0, -3)) simulation.forceExpire(name);
  await evaluateAt(35);
  expect(state.alerts).toMatchObject([{ title: "3 stuck locks: lock:orders:*", goneAt: null }]);
  for (const name of names.slice(-3, -1)) simulation.forceExpire(name);
  simulation.onNodes("a", (master) => master.delete(names.at(-1) ?? ""));
  await evaluateAt(40);
  expect(state.alerts).toMatchObject([{ title: `${count} stuck locks: lock:orders:*`, ending: { text } }]);
});
