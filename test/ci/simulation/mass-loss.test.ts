import { expect, onTestFinished, test } from "vitest";
import { Simulation } from "@/test/support/scorecard/simulation";

test("after a flush of more locks than the console keeps, each has its validity or an unknown one", async () => {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", rules: { "lock:*": 7200 } });
  const names = Array.from({ length: 25_000 }, (_, index) => `lock:order:${index}`);
  for (const [index, name] of names.entries())
    simulation.masters[0]?.set(name, `${index}`.padStart(32, "abcdef"), 3_600_000);
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  simulation.at(2, () => simulation.masters[0]?.flush("all"));
  await simulation.advanceTo(6);
  const locks = [...(await inventory.lookup.readLocks(names)).values()];
  expect(locks.filter(({ holderValidityMs }) => holderValidityMs === 0)).toHaveLength(0);
  const unknown = locks.find(({ holderValidityMs }) => holderValidityMs === null);
  const { advice } = await simulation.clock.until(inventory.lookup.detail(unknown?.resource ?? ""));
  expect(advice.reason).toContain("may still rely");
});
