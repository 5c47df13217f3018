import { expect, onTestFinished, test } from "vitest";
import { readPages } from "@/test/support/scorecard/observe";
import { Simulation } from "@/test/support/scorecard/simulation";

async function start() {
  const simulation = new Simulation({ nodeCount: 5, library: "engine", rules: {} });
  const inventory = await simulation.startConsole();
  onTestFinished(() => simulation.stopConsole());
  return { simulation, inventory };
}

test("while two masters are down, the issues count the locks that Locks counts, and no unknown lock as held", async () => {
  const { simulation, inventory } = await start();
  const worker = simulation.worker("billing");
  simulation.at(1, () => worker.acquire("orders", { ttl: 1080 }).acquire("report", { ttl: 1080 }));
  simulation.at(2, () => simulation.onNodes("de", (master) => master.delete("report")));
  simulation.at(10, () => simulation.stopNodes("ab"));
  await simulation.advanceTo(30);
  const { issues, problems, details } = await readPages(simulation, inventory, []);
  expect(issues.map(({ locks }) => locks)).toEqual([problems.length]);
  expect(await simulation.clock.until(inventory.listFamilies(true))).toMatchObject([
    { family: "orders", held: 1, unconfirmed: 0 },
    { family: "report", held: 1, unconfirmed: 1 },
  ]);
  for (const { advice } of details)
    expect(advice.nextStep).toMatch(/^Restore the nodes, and keep the others running\./);
});

test("a responsive client names those that it blocks, once its lock has an issue", async () => {
  const { simulation, inventory } = await start();
  simulation.at(1, () => simulation.worker("report-builder").acquire("report", { ttl: 3600 }));
  simulation.at(2, () => simulation.worker("mail").wait("report"));
  const readAt = async (time: number) => {
    await simulation.advanceTo(time);
    const { clients } = await simulation.clock.until(inventory.listClients());
    return clients.find(({ name }) => name === "report-builder");
  };
  expect(await readAt(4)).toMatchObject({ blocks: [] });
  expect(await readAt(60)).toMatchObject({ status: "responsive", waits: 0, blocks: ["mail"] });
});

test("locks that end during an outage stay counted until it is over", async () => {
  const { simulation, inventory } = await start();
  const worker = simulation.worker("billing");
  simulation.at(1, () => worker.acquire("orders", { ttl: 20 }).acquire("report", { ttl: 1080 }));
  simulation.at(10, () => simulation.pauseNodes("abc", 50));
  const countAt = async (time: number) => {
    await simulation.advanceTo(time);
    const families = await simulation.clock.until(inventory.listFamilies(true));
    return Object.fromEntries(families.map(({ family, held, heldBeforeOutage }) => [family, [held, heldBeforeOutage]]));
  };
  expect(await countAt(50)).toEqual({ orders: [0, 1], report: [1, undefined] });
  expect(await countAt(80)).toEqual({ report: [1, undefined] });
});
