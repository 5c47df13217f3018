import { expect, test, vi } from "vitest";
import type { SimulatedMaster } from "@/test/support/scorecard/simulated-master";
import { Simulation } from "@/test/support/scorecard/simulation";

const LOCK = "lock:orders:1";

test("a renewed lock does not expire while its renewals wait to be read", async () => {
  const simulation = new Simulation({ nodeCount: 5, library: "engine" });
  simulation.worker("billing").acquire(LOCK, { ttl: 6, renewEvery: 2 });
  // A waiter has the lock assessed every second.
  simulation.worker("mail").wait(LOCK);
  const inventory = await simulation.startConsole();
  inventory.subscribe(() => {});
  await simulation.advanceTo(5);
  let resume = () => {};
  const resumed = new Promise<void>((resolve) => {
    resume = resolve;
  });
  for (const master of simulation.masters) {
    const read = master.read.bind(master);
    master.read = (resources) => resumed.then(() => read(resources));
  }
  await simulation.advanceTo(15);
  resume();
  await simulation.advanceTo(20);
  const { timeline } = await simulation.clock.until(inventory.lookup.detail(LOCK));
  inventory.stop();
  expect([...new Set(timeline.map(({ kind }) => kind))]).toEqual(["seen", "renewed"]);
});

test("a polled node that hangs delays no other", async () => {
  const simulation = new Simulation({ nodeCount: 5, library: "engine" });
  const [polled, tracked] = simulation.masters as [SimulatedMaster, SimulatedMaster];
  polled.follow = (_, listener) => {
    queueMicrotask(() => listener.lost("CLIENT TRACKING is refused", true));
    return { fence: async () => false, close: async () => {} };
  };
  const inventory = await simulation.startConsole();
  inventory.subscribe(() => {});
  await simulation.advanceTo(1);
  polled.read = () => new Promise(() => {});
  const read = vi.spyOn(tracked, "read");
  for (let index = 1; index <= 4; index += 1) {
    simulation.worker("billing").acquire(`lock:orders:${index}`, { ttl: 60 });
    await simulation.advanceTo(1 + index / 2);
    expect(read.mock.calls.flat(2)).toContain(`lock:orders:${index}`);
  }
  inventory.stop();
});

test("a console that cannot keep up says so, and corrects a verdict whose change waits behind others", async () => {
  const simulation = new Simulation({ nodeCount: 3, library: "unidentified" });
  const { clock, masters } = simulation;
  const token = "8f3a91c21b77f0ab8f3a91c25b77d0ab8f3a91c2";
  const inventory = await simulation.startConsole();
  inventory.subscribe(() => {});
  masters[0]?.set(LOCK, token, 600_000);
  await simulation.advanceTo(2);
  expect(inventory.findListed([LOCK])[0]?.verdict).toBe("leftover");
  for (const master of masters) {
    const read = master.read.bind(master);
    const delay = (ms: number) => new Promise<void>((resolve) => clock.schedule(ms, resolve));
    master.read = (resources) => delay(1.6 * resources.length).then(() => read(resources));
    for (let id = 0; id < 5000; id += 1) master.set(`cache:item:${id}`, "x", Number.POSITIVE_INFINITY);
  }
  for (const master of masters.slice(1)) master.set(LOCK, token, 600_000);
  await simulation.advanceTo(6);
  expect(inventory.progress.scan()).toMatchObject({
    complete: 0,
    nodes: Array(3).fill({ reason: expect.stringContaining("behind") }),
  });
  expect(inventory.progress.behindMs).toBeGreaterThan(3000);
  expect(inventory.findListed([LOCK])[0]?.verdict).toBe("held");
  await simulation.advanceTo(15);
  expect([inventory.progress.scan().complete, inventory.progress.behindMs]).toEqual([3, 0]);
  inventory.stop();
});
