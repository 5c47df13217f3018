import { expect, onTestFinished, test } from "vitest";
import { readHolds } from "@/test/support/scorecard/observe";
import { Simulation } from "@/test/support/scorecard/simulation";

async function start() {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", rules: { "lock:*": 7200 } });
  const inventory = await simulation.startConsole();
  onTestFinished(() => simulation.stopConsole());
  await simulation.advanceTo(0);
  return { simulation, inventory };
}

test("a hold that began between two samples of the offset is uncertain after a promotion, and a later one is lost", async () => {
  const { simulation, inventory } = await start();
  const { at, onNodes, worker, stopNodes, startNodes } = simulation;
  at(5.3, () => worker("billing").acquire("lock:replicated", { ttl: 600 }));
  at(5.4, () => onNodes("a", (master) => master.cutReplication()));
  at(5.5, () => onNodes("a", (master) => master.set("cache", "1", 600_000)));
  at(8, () => worker("mail").acquire("lock:later", { ttl: 600 }));
  at(11, () => stopNodes("a"));
  // The holder releases on the new primary before the console has read it.
  at(11.5, () => {
    startNodes("a", { isFailover: true });
    onNodes("a", (master) => master.delete("lock:replicated"));
  });
  await simulation.advanceTo(20);
  expect(await readHolds(simulation, inventory, "lock:replicated")).toMatchObject([
    { end: "unknown", mayBeLostBy: "failover" },
  ]);
  expect(await readHolds(simulation, inventory, "lock:later")).toMatchObject([{ end: "lost", lostBy: "failover" }]);
});

test.each([
  ["at once", 0],
  ["after a stall", 30],
])("a restart that is noticed %s is dated at the server's start", async (_, stall) => {
  const { simulation, inventory } = await start();
  simulation.at(5, () => simulation.restartNodes("a", {}, 55));
  if (stall > 0) simulation.at(58, () => simulation.suspendConsole(stall));
  const startedAt = simulation.wallClock() + 60_000;
  await simulation.advanceTo(100);
  const events = inventory.serverEvents.list();
  expect(events).toMatchObject([{ kind: "restart" }]);
  expect(Math.abs((events[0]?.at ?? 0) - startedAt)).toBeLessThanOrEqual(2000);
});
