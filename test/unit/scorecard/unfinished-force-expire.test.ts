// A node is down during a force-expire, and returns with its key while other workers keep taking the lock.

import { expect, onTestFinished, test } from "vitest";
import { describeHeadline } from "@/components/overview/issue-words";
import { isAboutNodes, readIssues } from "../../support/scorecard/observe";
import { Simulation } from "../../support/scorecard/simulation";

const LOCK = "lock:export";

/** Node c is back at 20s, and its key expires at 600s. */
async function start(nodeCount: number, library: "engine" | "unidentified") {
  const simulation = new Simulation({ nodeCount, library });
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  await simulation.advanceTo(0);
  const first = simulation.worker("first").acquire(LOCK, { ttl: 600 });
  simulation.at(5, () => simulation.stopNodes("c"));
  simulation.at(10, () => {
    simulation.forceExpire(LOCK);
    first.kill();
  });
  simulation.at(20, () => simulation.startNodes("c"));
  return {
    simulation,
    listIssues: async () => (await readIssues(simulation, inventory)).filter((issue) => !isAboutNodes(issue)),
    readLock: () => simulation.clock.until(inventory.lookup.detail(LOCK)),
    listHolds: () => inventory.record.takeHolds(true).stored,
  };
}

test.each([
  [3, "engine"],
  [5, "unidentified"],
] as const)(
  "on %i nodes (%s), the issue and the sentence are steady until the key is gone",
  async (nodeCount, library) => {
    const { simulation, listIssues, readLock, listHolds } = await start(nodeCount, library);
    const workers = ["second", "third"].map((name) => simulation.worker(name));
    for (let turn = 0; turn < 40; turn += 1)
      simulation.at(11 + 2 * turn, () => workers[turn % 2]?.acquire(LOCK, { ttl: 30, releaseAfter: 1.6 }));
    const [seen, verdicts] = [new Set<string>(), new Set<string>()];
    for (let time = 30; time < 90; time += 0.7) {
      await simulation.advanceTo(time);
      const lock = await readLock();
      const issues = await listIssues();
      verdicts.add(lock.verdict);
      const shown = issues.map((issue) => [issue.id, issue.since, issue.holder, describeHeadline(issue)]);
      seen.add(JSON.stringify([shown, lock.unfinishedWarning, lock.diagnosis.headline]));
      // The new holder is not the one to remove.
      for (const { counts, advice } of issues) expect(advice?.action === "force_expire").toBe(counts.leftover === 1);
      if (lock.verdict === "leftover") continue;
      expect(lock.advice.action).toBe("investigate");
      expect(lock.advice.buttons ?? []).not.toContain("force_expire");
    }
    expect(verdicts.size).toBeGreaterThan(1);
    expect([...seen]).toEqual([
      expect.stringMatching(/has an unfinished force-expire".*missed c, and the old key is still there/),
    ]);
    expect(listHolds().filter(({ isNotable }) => isNotable).length).toBeLessThan(5);

    simulation.onNodes("c", (node) => node.delete(LOCK));
    await simulation.advanceTo(95);
    expect([await listIssues(), (await readLock()).unfinishedWarning]).toEqual([[], undefined]);
  },
);

test("a new holder's own issue comes first, and the sentence stays", async () => {
  const { simulation, listIssues, readLock } = await start(5, "engine");
  const holder = simulation.worker("second");
  simulation.at(11, () => holder.acquire(LOCK, { ttl: 3600 }));
  simulation.at(30, () => holder.kill());
  await simulation.advanceTo(90);
  expect(await listIssues()).toMatchObject([{ kind: "client", forceExpireUnfinished: undefined }]);
  expect((await readLock()).unfinishedWarning).toContain("missed c");
});

test.each([
  ["force-expire", 600_000],
  ["force-expire", Number.POSITIVE_INFINITY],
  ["flush", 600_000],
] as const)("after a %s, a returning constant with a TTL of %d is no second holder", async (removal, ttlMs) => {
  const simulation = new Simulation({ nodeCount: 3, library: "unidentified", rules: { "lock:*": 600 } });
  let inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  const acquire = (nodes: string) => simulation.onNodes(nodes, (node) => node.set(LOCK, "locked", ttlMs));
  await simulation.advanceTo(0);
  acquire("abc");
  simulation.at(5, () => simulation.stopNodes("c"));
  simulation.at(10, () =>
    removal === "flush" ? simulation.onNodes("ab", (node) => node.flush("all")) : simulation.forceExpire(LOCK),
  );
  simulation.at(20, () => simulation.startNodes("c"));
  await simulation.advanceTo(30);
  expect(simulation.incidents.list()).toEqual([]);

  simulation.stopConsole();
  inventory = await simulation.startConsole();
  await simulation.advanceTo(40);
  expect(simulation.incidents.list()).toEqual([]);

  acquire("ab");
  await simulation.advanceTo(50);
  expect(simulation.incidents.list()).toHaveLength(1);
});
