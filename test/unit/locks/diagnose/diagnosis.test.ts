import { expect, onTestFinished, test } from "vitest";
import { lockRule } from "@/lib/alerts/lock-rules";
import { describeRenewing, formatSteps, labelAdvice } from "@/lib/contract";
import { readCluster, readIssues } from "@/test/support/scorecard/observe";
import { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK } from "@/test/support/scorecard/world";

const RENEWING = { ttl: 10, renewEvery: 3 };

async function start(settings: Partial<ConstructorParameters<typeof Simulation>[0]> = {}) {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", ...settings });
  const inventory = await simulation.startConsole();
  onTestFinished(() => simulation.stopConsole());
  await simulation.advanceTo(0);
  return { simulation, inventory, read: () => simulation.clock.until(inventory.lookup.detail(LOCK)) };
}

test("a leaked lock with a long TTL opens with its age, and its TTL is a second fact", async () => {
  const { simulation, read } = await start();
  const worker = simulation.worker("shop");
  for (let index = 0; index < 30; index += 1)
    simulation.at(index, () => worker.acquire(`lock:orders:${100 + index}`, { ttl: 10, releaseAfter: 0.6 }));
  simulation.at(35, () => worker.acquire(LOCK, { ttl: 3600 }));
  await simulation.advanceTo(40 + 9 * 60);
  const { diagnosis, advice, severity } = await read();
  expect(diagnosis.headline).toMatch(/^Held for 9m, normally [56]\d\dms$/);
  expect(diagnosis.facts.join(" ")).toContain("Its TTL is 1h, normally 10s");
  expect([severity, advice.reason]).toEqual(["critical", expect.stringContaining("expected to be released sooner")]);
  expect(advice.buttons).toContain("force_expire");
});

test("a holder that keeps renewing gets the buttons of its steps, and no force-expire", async () => {
  const { simulation, read } = await start();
  simulation.worker("scheduler").acquire(LOCK, RENEWING);
  await simulation.advanceTo(310);
  const { diagnosis, advice } = await read();
  expect(diagnosis.headline).toMatch(/^Held for 5m and renewed at least \d+ times$/);
  expect(advice.buttons).toEqual(["find_holder", "leader", "hold_time"]);
});

test("an alert opens with the headline and facts of the lock's page", async () => {
  const { simulation, inventory, read } = await start({ library: "engine", rules: { [LOCK]: 20 } });
  simulation.worker("billing").acquire(LOCK, RENEWING);
  simulation.at(2, () => simulation.worker("mail").wait(LOCK));
  await simulation.advanceTo(70);
  const { headline, facts } = (await read()).diagnosis;
  expect(headline).toBe("Held for 1m, expected at most 20s. Its holder keeps renewing it, and 1 is waiting");
  const cluster = readCluster(simulation, inventory);
  const issues = (await inventory.issues(cluster, false)).all();
  const [alert] = lockRule("stuck").find(
    { now: 0, cluster, issues, incidents: [], areIssuesComplete: true, lockOf: () => undefined },
    { alerts: [], mutes: [], maintenance: [], seenHere: new Set() },
  );
  expect(alert?.text.split(" Held by ")[0]).toBe(`${headline}. ${facts.join(" ")}`);
  expect(alert).toMatchObject({
    title: `Stuck lock: ${LOCK}`,
    nextStep: formatSteps((await read()).advice),
  });
});

test("the example of an issue is its worst lock, not one that is about to expire", async () => {
  const { simulation, inventory } = await start({ rules: { "lock:orders:*": 5 } });
  for (const [index, ttl] of [65, 600, 300].entries())
    simulation.worker("shop").acquire(`lock:orders:10${index}`, { ttl });
  await simulation.advanceTo(60);
  const [issue] = await readIssues(simulation, inventory);
  expect([issue?.locks, issue?.items[0]?.resource, issue?.advice?.action]).toEqual([
    3,
    "lock:orders:101",
    "investigate",
  ]);
});

test("a leader's lock that ends while no console runs becomes critical after 15 minutes", async () => {
  const { simulation } = await start({ rules: { [LOCK]: "leader" } });
  const leader = simulation.worker("scheduler").acquire(LOCK, RENEWING);
  await simulation.advanceTo(20);
  simulation.stopConsole();
  leader.kill();
  await simulation.advanceTo(32);
  const inventory = await simulation.startConsole();
  for (const [time, severity] of [
    [14 * 60, "warning"],
    [16 * 60, "critical"],
  ] as const) {
    await simulation.advanceTo(time);
    expect(await readIssues(simulation, inventory)).toMatchObject([{ kind: "no_leader", severity }]);
  }
  const { diagnosis } = await simulation.clock.until(inventory.lookup.detail(LOCK));
  expect(diagnosis.facts.join(" ")).toContain("ended while unobserved");
});

test("a deadlock stays, with its age, when a quorum is away for a moment", async () => {
  const { simulation, inventory } = await start({ library: "engine", nodeCount: 5 });
  const names = ["lock:a", "lock:b"];
  for (const [index, name] of names.entries()) {
    const worker = simulation.worker(`service-${index}`).acquire(name, { ttl: 600 });
    simulation.at(3, () => worker.wait(names[1 - index] ?? ""));
  }
  simulation.at(30, () => simulation.stopNodes("abc"));
  simulation.at(33, () => simulation.startNodes("abc"));
  const starts: (number | undefined)[] = [];
  for (let time = 20; time <= 60; time += 1) {
    await simulation.advanceTo(time);
    starts.push((await readIssues(simulation, inventory)).find(({ kind }) => kind === "deadlock")?.since);
  }
  expect([...new Set(starts)]).toEqual([expect.any(Number)]);
});

test("a lock whose holders release late is not offered as left to expire", async () => {
  const { simulation, read } = await start({ library: "engine" });
  simulation.worker("settle").wait(LOCK, { ttl: 3, releaseAfter: 5, repeats: true });
  await simulation.advanceTo(30);
  expect(await read()).toMatchObject({ status: "expiring", advice: { buttons: [] } });
});

test("the age of a hold from before the console is a lower bound", async () => {
  const simulation = new Simulation({ nodeCount: 1, library: "unidentified", rules: { [LOCK]: 20 } });
  simulation.worker("billing").acquire(LOCK, { ttl: 600 });
  await simulation.advanceTo(100);
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  await simulation.advanceTo(170);
  expect((await simulation.clock.until(inventory.lookup.detail(LOCK))).diagnosis.headline).toMatch(
    /^Held for at least 1m,/,
  );
});

test.each(["unidentified", "engine"] as const)("a holder (%s) keeps renewing until it dies", async (library) => {
  const { simulation, read } = await start({ library });
  const worker = simulation.worker("scheduler");
  worker.acquire(LOCK, { ttl: 30, renewEvery: 3 });
  await simulation.advanceTo(2);
  expect(describeRenewing(await read())).toBeNull();
  await simulation.advanceTo(100);
  expect(describeRenewing(await read())).toBe("Keeps renewing");
  worker.kill();
  await simulation.advanceTo(120);
  const lock = await read();
  expect([lock.verdict, describeRenewing(lock)]).toEqual(["held", null]);
});

test.each<Record<string, number>>([{ [LOCK]: 600 }, {}])(
  "a hold whose start nobody saw gets no all-clear, with the rules %j",
  async (rules) => {
    const { simulation } = await start({ rules });
    simulation.stopConsole();
    simulation.worker("shop").acquire(LOCK, { ttl: 7200 });
    await simulation.advanceTo(3600);
    const inventory = await simulation.startConsole();
    const lock = await simulation.clock.until(inventory.lookup.detail(LOCK));
    expect(lock.advice.reason).toContain("Its age is unknown");
    expect(labelAdvice(lock.advice, lock)).toBeNull();
  },
);

test.each(["unidentified", "engine"] as const)(
  "a process that continues from the record knows that a holder (%s) keeps renewing",
  async (library) => {
    const { simulation } = await start({ library });
    simulation.worker("scheduler").acquire(LOCK, RENEWING);
    await simulation.advanceTo(100);
    simulation.stopConsole();
    await simulation.advanceTo(150);
    const inventory = await simulation.startConsole();
    expect(describeRenewing(await simulation.clock.until(inventory.lookup.detail(LOCK)))).toBe("Keeps renewing");
  },
);

test.each([
  ["redlock-console", "acquired it by hand"],
  ["cron", "left to expire on purpose"],
])("the advice names a purpose only if its holder chose one: %s", async (name, reason) => {
  const { simulation, read } = await start({ library: "engine" });
  simulation.worker(name).acquire(LOCK, { ttl: 3600, intent: "expire" });
  await simulation.advanceTo(10);
  expect((await read()).advice).toMatchObject({ action: "none", reason: expect.stringContaining(reason) });
});

test("a holder that stopped renewing is dated from its missed renewal, not from the warning of its long hold", async () => {
  const { simulation, inventory } = await start();
  const leader = simulation.worker("scheduler").acquire(LOCK, { ttl: 60, renewEvery: 3 });
  await simulation.advanceTo(396);
  expect(await readIssues(simulation, inventory)).toMatchObject([{ holderState: "renewing" }]);
  const killedAt = simulation.wallClock();
  leader.kill();
  for (let time = 397; time <= 420; time += 1) {
    await simulation.advanceTo(time);
    await readIssues(simulation, inventory);
  }
  const [issue] = await readIssues(simulation, inventory);
  expect(issue?.holderState).toBe("stopped_renewing");
  expect(issue?.since).toBeGreaterThan(killedAt);
  expect(issue?.since).toBeLessThan(killedAt + 15_000);
});

test("short holds in a row beyond a rule are called not seen free, not held", async () => {
  const { simulation, read } = await start({ rules: { [LOCK]: 8 } });
  // Simulated nodes report no time, so a time in a value is compared with the real clock.
  const startedAt = Date.now();
  for (let time = 0; time < 20; time += 1.5)
    simulation.at(time, () =>
      simulation.onNodes("a", (master) => {
        master.delete(LOCK);
        master.set(LOCK, `6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c ${startedAt + 1000 * time}`, 30_000);
      }),
    );
  await simulation.advanceTo(19);
  const { evidence, diagnosis, advice, severity } = await read();
  expect([severity, diagnosis.headline]).toEqual(["warning", expect.stringMatching(/^Not seen free for 1\ds/)]);
  expect(evidence.map(({ text }) => text)).toEqual([
    `Not seen free for longer than the expected hold time of 8s, set by the rule ${LOCK}. This is one long hold, or many in a row.`,
  ]);
  expect(advice.reason).toContain("expected to be seen free sooner");
});

test("the issue of a job says that its renewal is late before it says that its renewals have stopped", async () => {
  const { simulation, inventory } = await start({ rules: { [LOCK]: "job" } });
  const job = simulation.worker("worker").acquire(LOCK, { ttl: 60, renewEvery: 6 });
  simulation.at(2, () => simulation.worker("mail").wait(LOCK));
  await simulation.advanceTo(396);
  job.kill();
  const states = new Set<string | undefined>();
  for (let time = 397; time <= 420; time += 1) {
    await simulation.advanceTo(time);
    states.add((await readIssues(simulation, inventory))[0]?.holderState);
  }
  expect([...states]).toEqual(["renewing", "late", "stopped_renewing"]);
});
