import { expect, onTestFinished, test, vi } from "vitest";
import type { Inventory } from "@/lib/locks";
import { describeEnd, readCluster, readHolds, readIssues } from "@/test/support/scorecard/observe";
import { Hash, type SimulatedMaster } from "@/test/support/scorecard/simulated-master";
import { Simulation } from "@/test/support/scorecard/simulation";
import type { Library } from "@/test/support/scorecard/worker";

const LOCK = "lock:sync";
const TOKEN = "5f0c9a7e31d84b62a9c07e15d3b8f246";
const EMPTY = { isEmpty: true };

function simulate(nodeCount: number, library: Library = "unidentified") {
  const simulation = new Simulation({ nodeCount, library, rules: { "lock:*": 3600 } });
  onTestFinished(() => simulation.stopConsole());
  const startAt = async (time: number) => {
    await simulation.advanceTo(time);
    const inventory = await simulation.startConsole();
    const readAt = async (later: number, name = LOCK) => {
      await simulation.advanceTo(later);
      return simulation.clock.until(inventory.lookup.detail(name));
    };
    return { inventory, readAt };
  };
  return { simulation, startAt };
}

test.each([
  ["an empty restart", /^The server started without data \d+s ago.*an earlier holder may still be working/],
  ["an eviction", /^The server has evicted 1 key.*an earlier holder may still be working/],
  ["a restart with its data", /^$/],
])("a held lock says what %s before the console's start means for it", async (event, expected) => {
  const { simulation, startAt } = simulate(1);
  simulation.at(1, () => simulation.worker("first").acquire(LOCK, { ttl: 60, releaseAfter: 3000 }));
  simulation.at(5, () => {
    if (event === "an eviction") simulation.masters[0]?.delete(LOCK, "eviction");
    else simulation.restartNodes("a", { isEmpty: event === "an empty restart" });
  });
  simulation.at(8, () => simulation.worker("second").tryAcquire(LOCK, { ttl: 60, renewEvery: 20 }));
  const { readAt } = await startAt(10);
  const { status, severity, diagnosis } = await readAt(15);
  expect({ status, severity }).toEqual({ status: "held", severity: null });
  expect(diagnosis.facts.join(" ")).toMatch(expected);
  expect((await readAt(640)).diagnosis.facts).toEqual([]);
});

test.each([0.3, 5])("a lock on one of three masters is lost when that one is down for %ss", async (downFor) => {
  const { simulation, startAt } = simulate(3);
  simulation.at(1, () => simulation.masters[0]?.set(LOCK, TOKEN, 120_000));
  simulation.at(20, () => simulation.restartNodes("a", EMPTY, downFor));
  const { inventory, readAt } = await startAt(0);
  expect((await readAt(40)).status).toBe("lost");
  expect((await readHolds(simulation, inventory, LOCK)).map(describeEnd)).toEqual(["lost by restart"]);
});

test.each([0, 30])(
  "a node's issue lists the lock that lost its key there, if the console starts at %ss",
  async (at) => {
    const { simulation, startAt } = simulate(5);
    simulation.at(1, () => simulation.worker("sync").acquire(LOCK, { ttl: 30, renewEvery: 5 }));
    simulation.at(20, () => simulation.restartNodes("a", EMPTY));
    const { inventory, readAt } = await startAt(at);
    await readAt(40);
    simulation.refuseWrites("a");
    await readAt(45);
    const [issue] = await readIssues(simulation, inventory);
    expect(issue?.lostVotes).toMatchObject({ items: [{ resource: LOCK, votes: 4, nodes: ["a"] }] });
    expect(issue?.lostVotes?.nextStep).toContain("can-restart NODE");
  },
);

test("a holder that renews without restoring its key is not called about to expire", async () => {
  const { simulation, startAt } = simulate(3);
  simulation.at(1, () => simulation.worker("sync").acquire(LOCK, { ttl: 8, renewEvery: 2 }));
  simulation.at(20, () => simulation.restartNodes("a", EMPTY));
  const { readAt } = await startAt(31);
  expect((await readAt(31.5)).advice.reason).toMatch(/has not restored its key on a.*Restart no other node yet/);
  expect((await readAt(40)).advice.reason).toMatch(/renews the lock, but does not restore its key on a.*can-restart/);
});

test.each([
  [[1, 11], true],
  [[1, 11, 21], false],
  [[1], false],
])("a Redisson lock that is written at %j may have stopped renewing: %s", async (times, hasStopped) => {
  const { simulation, startAt } = simulate(1);
  const value = new Hash([["6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:1", 1]]);
  for (const time of times) simulation.at(time, () => simulation.masters[0]?.set("job", value, 30_000));
  const { readAt } = await startAt(0);
  expect((await readAt(20, "job")).advice.action).toBe("none");
  const { advice, severity } = await readAt(29, "job");
  expect(advice.reason.includes("Its renewals may have stopped")).toBe(hasStopped);
  expect(severity).toBeNull();
});

test.each(["engine", "unidentified"] as const)("after a loss, the advice fits an %s holder", async (library) => {
  const { simulation, startAt } = simulate(1, library);
  simulation.at(1, () => simulation.worker("sync").acquire(LOCK, { ttl: 120 }));
  simulation.at(20, () => simulation.restartNodes("a", EMPTY));
  const { advice, status } = await (await startAt(0)).readAt(25);
  expect(status).toBe("lost");
  expect(advice.reason).toContain("can-restart NODE");
  expect(advice.reason.includes("with this project's engine")).toBe(library !== "engine");
});

test.each([
  { nodeCount: 1, emptied: "a", isReclaimed: true },
  { nodeCount: 1, emptied: "a", isReclaimed: false },
  { nodeCount: 5, emptied: "abc", isReclaimed: true },
  { nodeCount: 5, emptied: "abc", isReclaimed: false },
  { nodeCount: 5, emptied: "abcde", isReclaimed: true },
])(
  "a lock is possibly held while its reclaim is awaited: $emptied of $nodeCount emptied, reclaimed $isReclaimed",
  async ({ nodeCount, emptied, isReclaimed }) => {
    const { simulation, startAt } = simulate(nodeCount, "engine");
    simulation.at(1, () => simulation.worker("sync").acquire(LOCK, { ttl: 60 }));
    simulation.at(10, () => simulation.restartNodes(emptied, EMPTY));
    const { inventory, readAt } = await startAt(0);
    await readAt(9);
    const token = simulation.masters[0]?.getString(LOCK) ?? "";
    if (isReclaimed) simulation.at(12.6, () => simulation.onNodes(emptied, (node) => node.set(LOCK, token, 48_400)));

    for (let time = 10.5; time < 12.6; time += 0.25) {
      const lock = await readAt(time);
      expect(lock).toMatchObject({ verdict: "possibly_held", status: "possibly_held", advice: { action: "wait" } });
      expect(lock.holderValidityMs).toBeGreaterThan(40_000);
      const { locks } = await simulation.clock.until(inventory.list({ q: "", sort: "resource", limit: 10 }));
      expect(locks).toMatchObject([{ resource: LOCK, status: "possibly_held", certainty: "confirmed" }]);
      if (time > 11) expect(await readIssues(simulation, inventory)).toEqual([]);
    }
    for (let time = 13; time < 20; time += 0.25) {
      const { status } = await readAt(time);
      expect(isReclaimed ? ["held"] : ["possibly_held", "lost"]).toContain(status);
      if (isReclaimed) expect(await readIssues(simulation, inventory)).toEqual([]);
    }
    expect((await readAt(20)).status).toBe(isReclaimed ? "held" : "lost");
    expect(await readHolds(simulation, inventory, LOCK)).toMatchObject([{ end: isReclaimed ? null : "lost" }]);
  },
);

test.each([
  ["before", 1],
  ["after", 11],
])("a lock acquired %s an empty restart blocks a bootstrap before the quarantined node is scanned", async (_, at) => {
  const { simulation, startAt } = simulate(5, "engine");
  const { inventory } = await startAt(0);
  const node = simulation.masters[4] as SimulatedMaster;
  const worker = simulation.worker("sync");
  simulation.at(at, () => worker.acquire(LOCK, { ttl: 60 }));
  await simulation.advanceTo(10);
  worker.cutOff("e");
  node.stop();
  await simulation.advanceTo(12);
  const status = node.status.bind(node);
  vi.spyOn(node, "status").mockImplementation(() => ({ ...status(), condition: "quarantined" }));
  vi.spyOn(node, "scan").mockReturnValue(new Promise(() => {}));
  simulation.startNodes("e", EMPTY);
  expect(await simulation.clock.until(inventory.listUnprotected())).toEqual([LOCK]);
});

async function checkRestarts(simulation: Simulation, inventory: Inventory) {
  const reader = { role: "admin" as const, patterns: null };
  const question = { keepsData: false, hasRules: true, reader, readCluster: () => readCluster(simulation, inventory) };
  return (await simulation.clock.until(inventory.restarts.check(question))).nodes;
}

test.each([
  ["no lock", "", "yes yes yes yes"],
  ["a lock on all nodes", "abcde", "yes yes yes yes"],
  ["a lock that needs the node that is down", "abce", "not_yet not_yet not_yet yes"],
  ["a lock that may be held", "abe", "not_yet not_yet yes yes"],
])("while one of five nodes is down, the restart checks are certain with %s", async (_, nodes, answers) => {
  const { simulation, startAt } = simulate(5);
  simulation.at(1, () => simulation.onNodes(nodes, (node) => node.set(LOCK, TOKEN, 600_000)));
  simulation.at(10, () => simulation.masters[4]?.stop());
  const { inventory, readAt } = await startAt(0);
  await readAt(20);
  const checks = await checkRestarts(simulation, inventory);
  expect(checks.slice(0, 4).map(({ answer }) => answer)).toEqual(answers.split(" "));
});

test.each([
  [150_000, "not_yet not_yet yes"],
  [200, "yes yes yes"],
])("if one key of an hour's lock ends %d ms early, the restart checks say: %s", async (earlyMs, answers) => {
  const { simulation, startAt } = simulate(3);
  simulation.at(1, () => simulation.onNodes("ab", (node) => node.set(LOCK, TOKEN, 3_600_000)));
  simulation.at(1, () => simulation.masters[2]?.set(LOCK, TOKEN, 3_600_000 - earlyMs));
  const { inventory, readAt } = await startAt(0);
  await readAt(20);
  expect((await checkRestarts(simulation, inventory)).map(({ answer }) => answer)).toEqual(answers.split(" "));
});

test.each([
  ["renews", { ttl: 8, renewEvery: 2 }, true],
  ["does not renew", { ttl: 600 }, false],
])(
  "a restart check says whether waiting helps for a holder that %s after it lost a key",
  async (_, hold, isEndless) => {
    const { simulation, startAt } = simulate(3);
    simulation.at(1, () => simulation.worker("sync").acquire(LOCK, hold));
    simulation.at(20, () => simulation.restartNodes("a", EMPTY));
    const { inventory, readAt } = await startAt(0);
    await readAt(40);
    const [, check] = await checkRestarts(simulation, inventory);
    expect(check?.answer).toBe("not_yet");
    expect(/Waiting will not help.*make it release the lock/.test(`${check?.summary}`)).toBe(isEndless);
  },
);
