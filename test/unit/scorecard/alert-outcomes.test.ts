import { expect, onTestFinished, test, vi } from "vitest";
import { createHold, describePendingAlert, type Rule, summarizeFates } from "@/lib/contract";
import { LockRules } from "@/lib/locks";
import { ServerEvents } from "@/lib/locks/observe/servers/server-events";
import { describeEnd, readHolderAlerts, readHolds, readIssues } from "@/test/support/scorecard/observe";
import type { SimulatedMaster } from "@/test/support/scorecard/simulated-master";
import { Simulation } from "@/test/support/scorecard/simulation";

function simulate(setup: Partial<ConstructorParameters<typeof Simulation>[0]>): Simulation {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", ...setup });
  onTestFinished(() => simulation.stopConsole());
  return simulation;
}

test.each(["stops", "crashes"])("1,400 stuck locks keep their age when the console %s", async (how) => {
  const simulation = simulate({ rules: { "job:*": 10 } });
  const first = await simulation.startConsole();
  const worker = simulation.worker("jobs", { isBackground: true });
  await simulation.advanceTo(1);
  for (let id = 0; id < 1400; id += 1) worker.acquire(`job:${id}`, { ttl: 3600 });
  await simulation.advanceTo(how === "stops" ? 20 : 80);
  first.stop();
  simulation.storeHolds(first, how === "stops");
  const next = await simulation.startConsole();
  await simulation.advanceTo(simulation.now + 3);
  const { locks } = await simulation.clock.until(next.list({ q: "is:stuck", sort: "resource", limit: 2000 }));
  expect(locks.length).toBe(1400);
});

test("a confirmed name is stuck after the expected hold time of a wider rule", async () => {
  const simulation = simulate({});
  const rule: Rule = {
    id: "",
    pattern: "",
    kind: "locks",
    expectedHoldMs: null,
    runbookUrl: null,
    author: "",
    time: 0,
  };
  const rules = new LockRules([
    { ...rule, pattern: "reconcile:eu" },
    { ...rule, pattern: "reconcile:*", expectedHoldMs: 60_000 },
  ]);
  const inventory = simulation.createInventory({ rules });
  onTestFinished(() => inventory.stop());
  await simulation.clock.until(inventory.start());
  simulation.at(1, () => simulation.worker("eu").acquire("reconcile:eu", { ttl: 3600 }));
  await simulation.advanceTo(70);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ kind: "stuck", severity: "critical" }]);
});

test.each([
  { holdTime: 0.06, lastAge: 0.01 },
  { holdTime: 0.7, lastAge: 0.01 },
  { holdTime: 0.7, lastAge: 0.08 },
])("holds of $holdTime s that followed each other on a failed primary are no overlap: $lastAge", async (each) => {
  const { holdTime, lastAge } = each;
  const simulation = simulate({ library: "engine" });
  const inventory = await simulation.startConsole();
  const master = simulation.masters[0] as SimulatedMaster;
  const workers = [simulation.worker("a"), simulation.worker("b")];
  const starts = Array.from({ length: Math.ceil(4 / holdTime) }, (_, index) => 1 + index * (holdTime + 0.005));
  for (const [index, start] of starts.entries())
    simulation.at(start, () => workers[index % 2]?.acquire("lock:busy", { ttl: 10, releaseAfter: holdTime }));
  const killedAt = Math.max(...starts) + lastAge;
  simulation.at(killedAt - 1.5, () => master.cutReplication());
  await simulation.advanceTo(killedAt);
  const finishedBy = simulation.wallClock() - 300 - 2000 * holdTime;
  simulation.restartNodes("a", { isFailover: true }, 3);
  // As behind Sentinel, where the console knows until when the former primary may have granted locks.
  const [status, writableUntil] = [master.status.bind(master), simulation.clock.now() + 100];
  const formerMaster = { replacedAt: writableUntil + 2900, writableUntil };
  vi.spyOn(master, "status").mockImplementation(() => ({ ...status(), ...(master.isUp && { formerMaster }) }));
  await simulation.advanceTo(killedAt + 12);

  expect(await readHolderAlerts(simulation, inventory)).toEqual([]);
  expect(simulation.incidents.list()).toEqual([]);
  const holds = await readHolds(simulation, inventory, "lock:busy");
  const finished = holds.filter(({ startedAt }) => startedAt < finishedBy);
  expect(new Set(finished.map(describeEnd))).toEqual(new Set(["released"]));
});

test("a killed worker's lock with too few holds for a baseline says that no alert comes, and what would help", async () => {
  const simulation = simulate({});
  const inventory = await simulation.startConsole();
  const worker = simulation.worker("export");
  for (let run = 0; run < 7; run += 1)
    simulation.at(1 + 5 * run, () => worker.acquire("lock:export", { ttl: 3600, releaseAfter: 2 }));
  simulation.at(40, () => worker.acquire("lock:export", { ttl: 3600 }).kill());
  simulation.at(45, () => simulation.retryUnseen("lock:export"));
  await simulation.advanceTo(14 * 60);
  const { severity, pendingAlert } = await simulation.clock.until(inventory.lookup.detail("lock:export"));
  expect(severity).toBe("warning");
  expect(pendingAlert && describePendingAlert(pendingAlert)).toMatch(/^Sends no alert: .*A rule with an expected hold/);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ severity: "warning", pendingAlert }]);
  await simulation.advanceTo(30 * 60);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ severity: "warning" }]);
});

test("a lock whose few renewals have ended announces no alert just before it expires", async () => {
  const simulation = simulate({ rules: { "lock:job": 330 } });
  const inventory = await simulation.startConsole();
  const worker = simulation.worker("hung");
  simulation.at(1, () => worker.acquire("lock:job", { ttl: 320, renewEvery: 10 }));
  simulation.at(25, () => worker.pause());
  await simulation.advanceTo(335);
  const pendingAlert = { inMs: null, reason: "it expires too soon, unless it is renewed." };
  expect(await readIssues(simulation, inventory)).toMatchObject([{ severity: "warning", pendingAlert }]);
});

test("a lost lock says that only a second holder alerts, and nothing once there is one", async () => {
  const simulation = simulate({});
  const inventory = await simulation.startConsole();
  const read = () => simulation.clock.until(inventory.lookup.detail("lock:job"));
  simulation.at(1, () => simulation.worker("first").acquire("lock:job", { ttl: 600 }));
  simulation.at(10, () => simulation.restartNodes("a", { isEmpty: true }));
  await simulation.advanceTo(20);
  expect((await read()).pendingAlert?.reason).toContain("only another holder");
  simulation.worker("second").acquire("lock:job", { ttl: 600, renewEvery: 10 });
  await simulation.advanceTo(60);
  expect(await read()).toMatchObject({ severity: "warning", pendingAlert: undefined });
});

test("after a failover, a holder has 30s to renew on the new primary", async () => {
  const simulation = simulate({});
  const inventory = await simulation.startConsole();
  const worker = simulation.worker("slow to follow");
  simulation.at(1, () => worker.acquire("lock:job", { ttl: 120, renewEvery: 2 }));
  simulation.at(30, () => worker.pause());
  // A planned one has no outage.
  simulation.at(30.5, () => {
    (simulation.masters[0] as SimulatedMaster).isUp = false;
    simulation.startNodes("a", { isFailover: true });
  });
  await simulation.advanceTo(55);
  expect(await readIssues(simulation, inventory)).toEqual([]);
  await simulation.advanceTo(70);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ kind: "stuck" }]);
});

test("a hung job of another library is not taken for progressing after the console restarts", async () => {
  const simulation = simulate({});
  const first = await simulation.startConsole();
  const options = { ttl: 30, renewEvery: 10, progress: { every: 5, until: 400 } };
  simulation.at(1, () => simulation.worker("hung").acquire("lock:job", options));
  await simulation.advanceTo(730);
  expect(await readIssues(simulation, first)).toMatchObject([{ kind: "stuck", severity: "critical" }]);
  first.stop();
  simulation.storeHolds(first, true);
  const next = await simulation.startConsole();
  await simulation.advanceTo(745);
  expect(await readIssues(simulation, next)).toMatchObject([{ kind: "stuck", severity: "critical" }]);
});

test("a restart counts each of 2,500 locks once, and names 500", async () => {
  const simulation = simulate({ rules: { "job:*": 7200 } });
  const inventory = await simulation.startConsole();
  const worker = simulation.worker("jobs", { isBackground: true });
  await simulation.advanceTo(1);
  for (let id = 0; id < 2500; id += 1) worker.acquire(`job:${id}`, { ttl: 3600 });
  simulation.at(10, () => simulation.restartNodes("a", { isEmpty: true }, 1));
  await simulation.advanceTo(60);
  const [event] = inventory.serverEvents.list();
  expect([event?.fates, event?.holds.length]).toEqual([{ lost: 0, gone: 2500, back: 0, kept: 0 }, 500]);
});

test("a loss that is reported after its failover was accounted for is still listed", () => {
  const events = new ServerEvents();
  const id = events.add("failover", "a", 0);
  const hold = { id: "job", resource: "job", fingerprint: "1" };
  events.noteFates(id, { fates: { lost: 0, gone: 1, back: 0, kept: 5 }, holds: [{ ...hold, fate: "gone" }] });
  for (const resource of ["job", "unseen"])
    events.noteLost({ ...createHold(resource, "1", 0), loss: { event: id } as never }, false);
  expect(summarizeFates(events.list())).toBe("2 locks lost, 5 kept (job, unseen)");
});

test("a lock with a TTL of an hour, in a family of brief holds, is critical after five minutes", async () => {
  const simulation = simulate({});
  const inventory = await simulation.startConsole();
  const worker = simulation.worker("orders");
  for (let id = 0; id < 100; id += 1)
    simulation.at(1 + id, () => worker.acquire(`lock:order:${1000 + id}`, { ttl: 10, releaseAfter: 0.5 }));
  simulation.at(110, () => worker.acquire("lock:order:2000", { ttl: 3600 }));
  await simulation.advanceTo(110 + 4 * 60);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ severity: "warning" }]);
  await simulation.advanceTo(110 + 5.5 * 60);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ kind: "stuck", severity: "critical" }]);
});
