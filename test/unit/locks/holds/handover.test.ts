// A holder of a constant value renews a TTL of 30s every 6s. Its last renewal is at 42s.

import { expect, test } from "vitest";
import { Simulation } from "../../../support/scorecard/simulation";
import type { Worker } from "../../../support/scorecard/worker";

const LOCK = "lock:job";

/** @returns the status and the renewal state, by default 9s and 21s after the event */
async function play(
  refusesTracking: boolean,
  event: (holder: Worker, simulation: Simulation) => void,
  times = [54, 66],
) {
  const simulation = new Simulation({
    nodeCount: 3,
    library: "unidentified",
    refusesTracking,
    rules: { [LOCK]: 3600 },
  });
  const inventory = await simulation.startConsole();
  await simulation.advanceTo(0);
  const holder = simulation.worker("first").acquire(LOCK, { ttl: 30, renewEvery: 6, value: "locked" });
  await simulation.advanceTo(45);
  event(holder, simulation);
  const states: string[] = [];
  for (const time of times) {
    await simulation.advanceTo(time);
    const { status, holderState } = await simulation.clock.until(inventory.lookup.detail(LOCK));
    states.push(`${status} ${holderState?.renewal}`);
  }
  inventory.stop();
  return states.join();
}

test.each([
  ["tracked", 10],
  ["tracked", 25],
  ["tracked", 30],
  ["tracked", 60],
  ["polled", 10],
  ["polled", 25],
  ["polled", 30],
])("on %s nodes, no renewal is expected of a successor with a TTL of %is", async (watch, ttl) => {
  const states = await play(watch === "polled", (holder, simulation) => {
    holder.release(LOCK);
    simulation.worker("second").acquire(LOCK, { ttl, value: "locked" });
  });
  expect(states).not.toMatch(/stuck|stopped|late/);
});

/** A successor that never renews takes the lock in the same moment in which its key is deleted. */
function takeOver(holder: Worker, simulation: Simulation): void {
  holder.kill();
  simulation.onNodes("abc", (node) => node.delete(LOCK));
  simulation.worker("second").acquire(LOCK, { ttl: 30, value: "locked" });
}

test("no renewal is expected of a successor that takes over when a renewal is overdue", async () => {
  const states = await play(
    false,
    (holder, simulation) => {
      holder.pause();
      simulation.at(53, () => takeOver(holder, simulation));
    },
    [66, 81],
  );
  expect(states).not.toMatch(/stuck|stopped|late/);
});

test("no renewal is expected of a successor that takes over while the console is cut off", async () => {
  const states = await play(false, (holder, simulation) => {
    simulation.onNodes("abc", (node) => node.setCutOff(true));
    simulation.at(47.9, () => takeOver(holder, simulation));
    simulation.at(49, () => simulation.onNodes("abc", (node) => node.setCutOff(false)));
  });
  expect(states).not.toMatch(/stuck|stopped|late/);
});

test.each([9, 15, 45, 47.9])(
  "no renewal is expected of a successor that takes over at %ss while the console is stopped",
  async (time) => {
    const simulation = new Simulation({ nodeCount: 3, library: "unidentified", rules: { [LOCK]: 3600 } });
    await simulation.startConsole();
    await simulation.advanceTo(0);
    const holder = simulation.worker("first").acquire(LOCK, { ttl: 30, renewEvery: 6, value: "locked" });
    await simulation.advanceTo(time - 0.5);
    simulation.stopConsole();
    await simulation.advanceTo(time);
    takeOver(holder, simulation);
    const inventory = await simulation.startConsole();
    await simulation.advanceTo(time + 21);
    const { holderState } = await simulation.clock.until(inventory.lookup.detail(LOCK));
    inventory.stop();
    expect(holderState?.renewal).toBe("ttl_reset");
  },
);

test("on tracked nodes, a holder that stops renewing is found", async () => {
  expect(await play(false, (holder) => holder.pause())).toMatch(/stuck stopped$/);
});

test("a holder that stopped renewing is also found by the next console", async () => {
  const simulation = new Simulation({ nodeCount: 3, library: "unidentified", rules: { [LOCK]: 3600 } });
  await simulation.startConsole();
  await simulation.advanceTo(0);
  const holder = simulation.worker("first").acquire(LOCK, { ttl: 30, renewEvery: 6, value: "locked" });
  await simulation.advanceTo(45);
  holder.kill();
  simulation.stopConsole();
  const inventory = await simulation.startConsole();
  await simulation.advanceTo(66);
  const { holderState } = await simulation.clock.until(inventory.lookup.detail(LOCK));
  inventory.stop();
  expect(holderState?.renewal).toBe("stopped");
});

/** @returns the lock's detail at 66s, after its holder has died at 45s */
async function readDeadHolder(refusesTracking: boolean, value: string, event?: (simulation: Simulation) => void) {
  const simulation = new Simulation({
    nodeCount: 3,
    library: "unidentified",
    refusesTracking,
    rules: { [LOCK]: 3600 },
  });
  const inventory = await simulation.startConsole();
  await simulation.advanceTo(0);
  const holder = simulation.worker("first").acquire(LOCK, { ttl: 30, renewEvery: 6, value });
  await simulation.advanceTo(45);
  holder.kill();
  event?.(simulation);
  await simulation.advanceTo(66);
  const lock = await simulation.clock.until(inventory.lookup.detail(LOCK));
  inventory.stop();
  return lock;
}

test.each(["locked", "billing-service"])(
  "on polled nodes, only the TTL of %s is said to have stopped",
  async (value) => {
    const { status, holderState, facts } = await readDeadHolder(true, value);
    expect([status, holderState?.renewal]).toEqual(["held", "ttl_reset"]);
    expect(JSON.stringify(facts)).toMatch(/TTL reset 2\ds ago, until then every 6s/);
  },
);

test.each(["tracked", "polled"])("on %s nodes, a process that stops renewing is found", async (watch) => {
  const lock = await readDeadHolder(watch === "polled", "web-1:4242");
  expect(lock).toMatchObject({ status: "stuck", holderState: { renewal: "stopped" } });
});

test.each(["tracked", "polled"])("on %s nodes, no renewal is expected of a process's next hold", async (watch) => {
  const lock = await readDeadHolder(watch === "polled", "web-1:4242", (simulation) => {
    simulation.onNodes("abc", (node) => node.delete(LOCK));
    simulation.worker("second").acquire(LOCK, { ttl: 30, value: "web-1:4242" });
  });
  expect(`${lock.status} ${lock.holderState?.renewal}`).not.toMatch(/stuck|stopped|late/);
});
