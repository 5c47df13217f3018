// What a lock's page and `why` say about errors that keep occurring on its nodes.

import { expect, onTestFinished, test } from "vitest";
import { type LockDetail, selectRising } from "@/lib/contract";
import type { RisingCounter } from "@/lib/masters/rising-counters";
import { Simulation } from "@/test/support/scorecard/simulation";

const NAME = "lock:report";
const TOKEN = "9f3c1a7be2d04c58a6b1f0e4d7c2a985";
const rise = (code: string): RisingCounter => ({ counter: `errorstat_${code}`, count: 3, withinMs: 30_000 });
const RARE_NOPERM: RisingCounter = { ...rise("NOPERM"), mayBeHarmless: true };

async function play(nodeCount: number, nodes: string, counter: RisingCounter, story: (simulation: Simulation) => void) {
  const simulation = new Simulation({ nodeCount, library: "unidentified", rules: { [NAME]: 3600 } });
  simulation.onNodes(nodes, (master) => Object.assign(master, { listRising: () => [counter] }));
  simulation.at(0, () => story(simulation));
  const inventory = await simulation.startConsole();
  inventory.subscribe(() => {});
  onTestFinished(() => simulation.stopConsole());
  return async (at: number): Promise<LockDetail> => {
    await simulation.advanceTo(at);
    return simulation.clock.until(inventory.lookup.detail(NAME, { role: "operator", patterns: null }));
  };
}

function listShown(lock: LockDetail): string[] {
  const rising = ["CROSSSLOT", "ERR", "NOPERM"].map((code) => ({ node: "a", ...rise(code) }));
  return selectRising(rising, lock).map(({ counter }) => counter.replace("errorstat_", ""));
}

test("a lock whose renewals all fail shows the fault, and after its expiry the remedy comes first", async () => {
  const ask = await play(1, "a", rise("CROSSSLOT"), ({ masters }) => masters[0]?.set(NAME, TOKEN, 30_000));
  expect(listShown(await ask(25))).toEqual(["CROSSSLOT"]);
  expect((await ask(35)).advice).toMatchObject({
    summary: expect.stringMatching(/^CROSSSLOT errors keep occurring/),
    nextStep: expect.stringContaining("hash tag"),
  });
});

test("a lock shows the errors once its renewal is late, and none before", async () => {
  const ask = await play(1, "a", rise("CROSSSLOT"), ({ worker, at }) => {
    const hold = worker("app").acquire(NAME, { ttl: 30, renewEvery: 10, value: TOKEN });
    at(65, () => hold.kill());
  });
  const healthy = await ask(64);
  expect([listShown(healthy), healthy.advice.action]).toEqual([[], "none"]);
  const late = await ask(85);
  expect(listShown(late)).toEqual(["CROSSSLOT", "NOPERM"]);
  expect(late.advice.nextStep).toContain("hash tag");
});

function leaveOn(nodes: string): (simulation: Simulation) => void {
  return (simulation) => simulation.onNodes(nodes, (master) => master.set(NAME, TOKEN, 30_000));
}

test("keys that remain only on the nodes that deny a command get its remedy", async () => {
  const { advice } = await (await play(5, "cde", RARE_NOPERM, leaveOn("cde")))(25);
  expect(advice).toMatchObject({ action: "investigate", nextStep: expect.stringContaining("ACL LOG") });
  expect(advice.summary).toMatch(/^NOPERM errors on c, d and e keep occurring/);
});

test.each(["", "cde", "abcde"])("a rare NOPERM on all nodes changes no advice for keys on '%s'", async (nodes) => {
  const { advice } = await (await play(5, "abcde", RARE_NOPERM, leaveOn(nodes)))(3);
  expect(advice.reason).not.toMatch(/NOPERM|ACL/);
});
