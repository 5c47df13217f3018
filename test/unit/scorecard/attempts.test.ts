// What the console makes of keys without a quorum on five masters, without a trace. Times are seconds.

import { expect, onTestFinished, test } from "vitest";
import { describeSituation } from "@/lib/api/actions/removal/situation";
import { isAssumedHeld } from "@/lib/contract";
import { isAboutNodes, readHolds, readIssues } from "../../support/scorecard/observe";
import { Hash } from "../../support/scorecard/simulated-master";
import { simulateTrace } from "../../support/scorecard/simulated-trace";
import { type Settings, Simulation } from "../../support/scorecard/simulation";

const LOCK = "lock:export";
const [A, B, C] = ["a", "b", "c"].map((digit) => `${digit}0b6f3c1e52a74d199c4e7a81d2f0a3b4f528e16`) as [
  string,
  string,
  string,
];

async function start(settings: Settings = {}, prepare?: (simulation: Simulation) => void) {
  const simulation = new Simulation({ nodeCount: 5, library: "unidentified", ...settings });
  prepare?.(simulation);
  const inventory = await simulation.startConsole();
  onTestFinished(() => inventory.stop());
  await simulation.advanceTo(0);
  const seen = new Set<string>();
  let clients = 0;
  return {
    simulation,
    inventory,
    set: (nodes: string, token: string, ttl = 60) =>
      simulation.onNodes(nodes, (node) => node.set(LOCK, token, 1000 * ttl)),
    /** Each node gets another client's ID. */
    setOwners: (nodes: string, ttl = 60) =>
      simulation.onNodes(nodes, (node) => {
        clients += 1;
        node.set(LOCK, new Hash([[`0000000${clients}-bfd3-4e6f-bba3-6f3d66cd176c:1`, 1]]), 1000 * ttl);
      }),
    remove: (nodes: string) => simulation.onNodes(nodes, (node) => node.delete(LOCK)),
    detail: () => simulation.clock.until(inventory.lookup.detail(LOCK)),
    /** @returns the kinds of all issues about locks so far */
    async watchUntil(time: number) {
      while (simulation.now < time) {
        await simulation.advanceTo(Math.min(time, simulation.now + 0.25) + 0.001);
        for (const issue of await readIssues(simulation, inventory)) if (!isAboutNodes(issue)) seen.add(issue.kind);
      }
      return [...seen];
    },
  };
}

test("a retry that resets the TTL of its keys beside a holder is no second holder", async () => {
  const { simulation, set, remove, watchUntil } = await start();
  set("abc", A);
  for (let retry = 0; retry < 6; retry += 1) simulation.at(0.3 * retry, () => set("de", B));
  simulation.at(2, () => remove("de"));
  simulation.at(4, () => remove("abc"));
  expect(await watchUntil(15)).toEqual([]);
  expect(simulation.incidents.list()).toEqual([]);
});

test.each([0.3, 1, 3])(
  "a token that is renewed every %ss beside a holder is a second one after five seconds",
  async (every) => {
    const { simulation, set, watchUntil } = await start();
    set("abc", A);
    for (let at = 0; at < 12; at += every) simulation.at(at, () => set("de", B));
    expect(await watchUntil(4.9)).toEqual([]);
    expect(await watchUntil(Math.max(6.9, 3 * every + 0.9))).toEqual(["two_holders"]);
  },
);

test("a second holder that renews is not counted as a waiter", async () => {
  let connect: ReturnType<typeof simulateTrace> | undefined;
  const { simulation, set, watchUntil, detail } = await start({ identifiesHolders: true }, (each) => {
    connect = simulateTrace(each);
  });
  const [holder, rival] = ["10.0.0.11:1", "10.0.0.12:1"].map((address) => connect?.(address));
  holder?.acquire(LOCK, A, 600_000);
  const renew = (): void => {
    rival?.attempt(LOCK, B);
    set("de", B);
  };
  for (let at = 0.5; at < 12; at += 0.5) simulation.at(at, renew);
  expect(await watchUntil(12)).toContain("two_holders");
  const { waiting, diagnosis } = await detail();
  expect(waiting).toBeNull();
  expect(diagnosis.headline).not.toContain("waiting");
});

test("a bare quorum on healthy nodes is an issue only once the hold has lasted ten seconds", async () => {
  const { set, watchUntil, detail } = await start();
  set("abc", A, 12);
  expect(await watchUntil(9.5)).toEqual([]);
  expect(await detail()).toMatchObject({ status: "at_risk", severity: null, advice: { action: "none" } });
  expect(await watchUntil(11.5)).toEqual(["at_risk"]);
});

test("a split vote is an issue only once its keys have lasted five seconds", async () => {
  const { set, watchUntil, detail } = await start();
  set("ab", A);
  set("cd", B);
  set("e", C);
  expect(await watchUntil(4.5)).toEqual([]);
  expect(await detail()).toMatchObject({ status: "split", severity: null, advice: { action: "wait" } });
  expect(await watchUntil(6)).toEqual(["split"]);
});

test("a split that is older than the console is an issue at once", async () => {
  const { watchUntil } = await start({}, ({ onNodes }) => {
    onNodes("ab", (node) => node.set(LOCK, A, 60_000));
    onNodes("cd", (node) => node.set(LOCK, B, 60_000));
  });
  expect(await watchUntil(0.25)).toEqual(["split"]);
});

test("a hold begins with the retry that gets the quorum", async () => {
  const { simulation, inventory, set, remove, watchUntil } = await start();
  set("ab", A);
  simulation.at(2, () => set("abcde", A));
  simulation.at(3, () => remove("abcde"));
  await watchUntil(10);
  const holds = await readHolds(simulation, inventory, LOCK);
  expect(holds.map(({ startedAt, endedAt, renewals }) => [Number(endedAt) - startedAt, renewals])).toEqual([[1000, 0]]);
});

test("keys that last beside a holder without a renewal may be a second holder's, but are no incident", async () => {
  const { simulation, set, watchUntil, detail } = await start();
  set("ab", A);
  set("cde", B);
  await watchUntil(3);
  expect((await detail()).advice.reason).not.toContain("second holder");
  for (const time of [6, 12]) {
    await watchUntil(time);
    const { advice } = await detail();
    expect(advice.reason).toMatch(/on a and b\. .*attempt that failed.*second holder/);
    expect(advice.buttons).toEqual(["trace"]);
  }
  expect(simulation.incidents.list()).toEqual([]);
});

test.each(["cde", "cd"])(
  "Redisson owners on a and b, and three seconds later on %s, may be several holders",
  async (nodes) => {
    const { simulation, inventory, setOwners, watchUntil, detail } = await start();
    setOwners("ab");
    simulation.at(3, () => setOwners(nodes));
    await watchUntil(4);
    const lock = await detail();
    expect(lock.verdict).toBe("held");
    expect(isAssumedHeld(lock)).toBe(true);
    const { locks } = await simulation.clock.until(inventory.list({ q: "", sort: "resource", limit: 1 }));
    expect(locks.map(({ owners }) => owners)).toEqual([lock.owners]);
    expect(lock.owners?.map(({ node }) => node).join("")).toBe(`ab${nodes}`);
    expect(lock.hints.join()).toMatch(
      /several holders.*client 00000001, thread 1 on a;.*client 00000004, thread 1 on d/,
    );
    const keys = lock.nodes.map(({ node, fingerprint }) => ({
      node,
      fingerprint,
      isRead: true,
      hasTarget: fingerprint !== null,
      isChanged: fingerprint !== null,
      age: "unknown",
    }));
    const situation = describeSituation({
      verb: "force-expire",
      fingerprint: String(lock.holder?.fingerprint),
      lock,
      client: null,
      clientSilenceMs: 0,
      dataWarning: null,
      isOneServer: false,
      isRevokeMarker: false,
      isConsoleLock: false,
      nodes: keys as never,
      ages: { forceExpires: [], now: 0 } as never,
    });
    expect(situation).toMatchObject({
      tone: "danger",
      holder: null,
      fact: expect.stringMatching(/several holders.*on d/),
    });
  },
);

test("owners whose writes were not seen are compared by their expiries", async () => {
  const owner = (id: string): Hash => new Hash([[`0000000${id}-bfd3-4e6f-bba3-6f3d66cd176c:1`, 1]]);
  for (const [laterMs, count] of [
    [200, undefined],
    [3000, 5],
  ] as const) {
    const { detail } = await start({}, ({ onNodes }) =>
      onNodes("abcde", (node) => node.set(LOCK, owner(node.id), 60_000 + (node.id > "b" ? laterMs : 0))),
    );
    expect((await detail()).owners?.length).toBe(count);
  }
});

test("one Redisson holder is not assumed, and its lease after a short first TTL is no jump", async () => {
  const { simulation, setOwners, watchUntil, detail } = await start();
  setOwners("abcd", 2);
  simulation.at(0.6, () => setOwners("e", 2));
  simulation.at(0.7, () => simulation.onNodes("abcde", (node) => node.set(LOCK, node.getSortedSet(LOCK), 120_000)));
  expect(await watchUntil(20)).toEqual([]);
  expect(await detail()).toMatchObject({ status: "held", owners: undefined, evidence: [] });
});

test("nodes that started together and empty cause no warning about a restart, but a later restart does", async () => {
  const simulation = new Simulation({ nodeCount: 5, library: "unidentified" });
  simulation.stopNodes("abcde");
  simulation.startNodes("abcde", { isEmpty: true });
  await simulation.advanceTo(60);
  simulation.onNodes("ab", (node) => node.set(LOCK, A, 600_000));
  const readWarning = async (): Promise<string | undefined> => {
    const inventory = await simulation.startConsole();
    const { restartWarning } = await simulation.clock.until(inventory.lookup.detail(LOCK));
    inventory.stop();
    return restartWarning;
  };
  expect(await readWarning()).toBeUndefined();
  simulation.restartNodes("c", { isEmpty: true });
  await simulation.advanceTo(70);
  expect(await readWarning()).toMatch(/^Node c restarted/);
});

test("an attempt during an outage was not held before it", async () => {
  const { simulation, inventory, set, watchUntil } = await start();
  simulation.onNodes("abcde", (node) => node.set("lock:other", B, 60_000));
  simulation.at(1, () => simulation.stopNodes("abc"));
  simulation.at(3, () => set("de", A));
  await watchUntil(5);
  const families = await simulation.clock.until(inventory.listFamilies(false));
  expect(Object.fromEntries(families.map(({ family, held }) => [family, held]))).toEqual({
    "lock:other": 1,
    [LOCK]: 0,
  });
});

test.each([[[0, 0.06, 0.12, 0.18, 0.24]], [[0, 0, 0.12, 0.12, 0.25]]])(
  "holds that follow each other on nodes with the delays %j are all recorded",
  async (delays) => {
    const { simulation, inventory, set, remove, watchUntil } = await start();
    for (let hold = 0; hold < 10; hold += 1)
      for (const [index, delay] of delays.entries()) {
        const node = "abcde".charAt(index);
        simulation.at(2.02 * hold + delay, () => set(node, `${hold}${A.slice(1)}`));
        simulation.at(2.02 * hold + 2 + delay, () => remove(node));
      }
    await watchUntil(30);
    const { ended, inferred } = inventory.record.takeHolds();
    expect(ended.length + inferred.length).toBe(10);
  },
);

test("clients of one server that start together on two nodes are no attempt", async () => {
  const { simulation, inventory, remove, watchUntil, detail } = await start();
  const own = (node: string, thread: number): void =>
    simulation.onNodes(node, (master) =>
      master.set(LOCK, new Hash([[`0000000${node}-bfd3-4e6f-bba3-6f3d66cd176c:${thread}`, 1]]), 30_000),
    );
  own("a", 41);
  simulation.at(0.02, () => own("b", 77));
  simulation.at(3, () => remove("ab"));
  await watchUntil(2);
  expect((await detail()).verdict).toBe("held");
  await watchUntil(10);
  expect(await readHolds(simulation, inventory, LOCK)).toHaveLength(1);
});

test("nodes that come back with the keys that they had cause no warning about a restart", async () => {
  const { simulation, set, watchUntil, detail } = await start();
  set("ab", A, 600);
  set("cd", B, 600);
  set("e", C, 600);
  simulation.at(30, () => simulation.restartNodes("abe"));
  await watchUntil(40);
  expect(await detail()).toMatchObject({ verdict: "split", restartWarning: undefined });
});
