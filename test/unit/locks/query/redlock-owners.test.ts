// A Redisson RedLock has another client ID on each master, so a waiter's key looks like one of the holder's.

import { expect, onTestFinished, test } from "vitest";
import { Hash } from "@/test/support/scorecard/simulated-master";
import { Simulation } from "@/test/support/scorecard/simulation";

test("its holder is named once its keys have outlasted an attempt, also in the list and the record", async () => {
  const simulation = new Simulation({ nodeCount: 5, library: "unidentified" });
  const inventory = await simulation.startConsole();
  onTestFinished(() => simulation.stopConsole());
  simulation.at(0, () => {
    for (const [index, master] of simulation.masters.entries())
      master.set("report", new Hash([[`8743c9c${index}-0795-4907-87fd-6c719a6b4586:1`, 1]]), 8000);
  });
  const readLabel = async (at: number) => {
    await simulation.advanceTo(at);
    const { locks } = await simulation.clock.until(inventory.list({ q: "", sort: "resource", limit: 1 }));
    return locks[0]?.holder?.label;
  };
  expect(await readLabel(2)).toBeNull();
  expect(await readLabel(7)).toContain("8743c9c0");
  await simulation.advanceTo(30);
  expect(inventory.record.takeHolds(true).ended).toMatchObject([
    { hold: { label: "client 8743c9c0" }, isAssumed: true },
  ]);
});
