import { expect, onTestFinished, test } from "vitest";
import { repeat } from "@/lib/engine/core";
import { Scheduler } from "@/lib/locks";
import { Simulation } from "@/test/support/scorecard/simulation";

test.for([1, 5])(
  "beside endless urgent requests, a console on %i nodes says that it is behind, finds a stuck lock, invents nothing and catches up",
  async (nodeCount) => {
    const simulation = new Simulation({ nodeCount, library: "engine", rules: { "lock:stuck": 5 } });
    const scheduler = new Scheduler(simulation.consoleClock, () => true);
    const inventory = await simulation.startConsole(undefined, scheduler);
    onTestFinished(() => inventory.stop());
    inventory.subscribe(() => {});
    await simulation.advanceTo(0);
    const worker = simulation.worker("worker");
    for (let time = 1; time < 55; time += 4)
      simulation.at(time, () => worker.acquire("lock:healthy", { ttl: 10, releaseAfter: 3 }));
    simulation.at(10, () => simulation.worker("hung").acquire("lock:stuck", { ttl: 600 }));
    let behindMs = 0;
    const stop = repeat(simulation.clock, 100, () => {
      scheduler.beginUrgent();
      behindMs = Math.max(behindMs, inventory.progress.behindMs);
    });
    await simulation.advanceTo(60);
    expect(inventory.record.listProblems(9).resources).toEqual(["lock:stuck"]);
    expect(behindMs).toBeGreaterThan(2000);

    stop();
    await simulation.advanceTo(80);
    expect(inventory.progress.behindMs).toBe(0);
    expect(inventory.progress.scan()).toMatchObject({ complete: nodeCount, gaps: [] });
    const { ended } = inventory.record.takeHolds();
    expect(ended.length).toBeGreaterThan(10);
    expect(ended.length).toBeLessThanOrEqual(14);
    expect(new Set(ended.map(({ hold }) => `${hold.resource} ${hold.end}`))).toEqual(
      new Set(["lock:healthy released"]),
    );
    expect([simulation.incidents.list(), inventory.serverEvents.list()]).toEqual([[], []]);
  },
);
