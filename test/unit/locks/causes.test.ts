import { expect, test } from "vitest";
import { causeFacts, causeTitle, getCauseLook } from "@/components/overview/cause-words";
import type { Cluster, ClusterNode, Evidence } from "@/lib/contract";
import { listIssues, type ProblemLock } from "@/lib/locks/problems/group";
import { clusterNode, clusterOf, NODE_IDS } from "../../support/fakes/view-fixtures";

type Made = Partial<Omit<ProblemLock, "evidence" | "states">> & {
  readonly signs?: readonly Evidence["kind"][];
  /** Nodes that do not answer. */
  readonly silent?: readonly string[];
};

const adviseLock = () => ({ action: "investigate", reason: "Check the holder.", check: null }) as const;

function lock(resource: string, { signs = [], silent = [], ...more }: Made = {}): ProblemLock {
  return {
    ...{
      resource,
      verdict: "held",
      noExpiry: false,
      freeFromMs: 60_000,
      fingerprint: "8f3a91c2",
      holderProcess: null,
      at: 0,
    },
    evidence: signs.map((kind) => ({ kind })),
    states: NODE_IDS.map((node) => ({ node, silent: silent.includes(node) ? "no answer" : null })),
    ...more,
  };
}

const stuck = (resource: string, more: Made = {}) => lock(resource, { signs: ["never_renewed"], ...more });
const heldBy = (holderProcess: string | null) => ({ holderProcess });

/** A cluster in which these nodes are down. */
function without(...down: readonly string[]): Cluster {
  const nodes = NODE_IDS.map((id) => clusterNode(id, down.includes(id) ? { state: "down", voting: false } : {}));
  const voting = 5 - down.length;
  return clusterOf({ nodes, voting, canLose: voting - 3 });
}

function grouped(locks: readonly ProblemLock[], cluster = clusterOf(), now = 0) {
  return listIssues(locks, cluster, { now, adviseLock }).map((issue) => issue.describe(3));
}
const brief = (locks: readonly ProblemLock[], cluster?: Cluster) =>
  grouped(locks, cluster).map(({ kind, names, holder, locks: count }) => [kind, names, holder, count]);

test("locks of one pattern, problem and process are one cause, whatever their tokens and times", () => {
  const shipments = Array.from({ length: 40 }, (_, index) => stuck(`shipment:${index}`, heldBy("worker-07, pid 3")));
  const others = [stuck("shipment:99", heldBy("worker-08, pid 9")), stuck("order:1")];
  expect(brief([...shipments, ...others])).toEqual(
    expect.arrayContaining([
      ["stuck", "shipment:*", "worker-07, pid 3", 40],
      ["stuck", "shipment:99", "worker-08, pid 9", 1],
      ["stuck", "order:1", null, 1],
    ]),
  );
});

test("what follows from stopped nodes is one cause, with the nodes and every lock of it", () => {
  const silent = ["c", "d", "e"];
  const unclear = Array.from({ length: 263 }, (_, index) =>
    lock(`any${index}:x`, { verdict: "possibly_held", silent, freeFromMs: null }),
  );
  // Without a quorum no client can renew a lock, so that is no sign of its own.
  const causes = grouped([...unclear, stuck("order:1", { verdict: "possibly_held", silent })], without(...silent));
  expect(causes).toHaveLength(1);
  expect(causes[0]).toMatchObject({ kind: "no_quorum", trouble: "down", nodes: silent, locks: 264, freeFromMs: null });
  expect(causes[0]?.items).toHaveLength(3);
});

const DOWN = { state: "down", voting: false } as const;
const QUARANTINED = { condition: "quarantined", voting: false, openToOthers: true } as const;
const DRAINED = { condition: "drained", voting: false, openToOthers: true } as const;

function withNodes(changes: Readonly<Record<string, Partial<ClusterNode>>>): Cluster {
  const nodes = NODE_IDS.map((id) => clusterNode(id, changes[id]));
  const voting = nodes.filter((node) => node.voting).length;
  return clusterOf({ nodes, voting, canLose: voting - 3, embedded: false });
}

test("an outage is one cause, whatever makes each node unavailable", () => {
  const locks = [lock("a:1", { verdict: "possibly_held", silent: ["d", "e"] }), lock("b:1", { verdict: "leftover" })];
  const causes = grouped(locks, withNodes({ a: DOWN, b: DRAINED, c: QUARANTINED, d: DOWN, e: DOWN }));
  expect(causes).toMatchObject([{ kind: "no_quorum", trouble: "down", nodes: NODE_IDS, locks: 2 }]);
  expect(causes.map(causeTitle)).toEqual(["3 nodes are down, node c is quarantined, node b is drained"]);
});

test("an outage keeps its ID until the last node has recovered", () => {
  const id = grouped([], without("c", "d", "e"))[0]?.id;
  expect(grouped([], withNodes({ d: QUARANTINED, e: DOWN }))).toMatchObject([{ id, kind: "nodes", trouble: "down" }]);
  expect(grouped([], withNodes({ e: QUARANTINED }))).toMatchObject([{ id, trouble: "quarantined" }]);
});

test("with a quorum, drained and slow nodes are not part of a failure", () => {
  const causes = grouped([], withNodes({ c: { state: "slow" }, d: DRAINED, e: DOWN }));
  expect(causes.map(causeTitle)).toEqual(["Node e is down", "Node d is drained", "Node c is slow"]);
});

test("missing nodes that may be replicas rank as an outage, labelled as possible", () => {
  const unread = { ...DOWN, role: null };
  const causes = grouped([], withNodes({ b: unread, c: unread, d: unread, e: unread }));
  expect(causes.map((cause) => [cause.kind, getCauseLook(cause).word])).toEqual([["no_quorum", "possible outage"]]);
});

test("a lock that is stuck by itself stays a cause of its own while a node is down", () => {
  const locks = [lock("a:1", { verdict: "at_risk", silent: ["e"] }), stuck("order:1", { silent: ["e"] })];
  expect(brief(locks, without("e"))).toEqual([
    ["stuck", "order:1", null, 1],
    ["nodes", null, null, 1],
  ]);
});

test("a node that is down is a cause also without a lock", () => {
  expect(brief([], without("e"))).toEqual([["nodes", null, null, 0]]);
  expect(grouped([])).toEqual([]);
});

test("the most urgent cause is the first one, and of two alike the one that lasts longer", () => {
  const locks = [
    lock("risk:1", { verdict: "at_risk" }),
    lock("half:1", { verdict: "leftover" }),
    lock("for:ever", { noExpiry: true, freeFromMs: null }),
    stuck("short:1", { freeFromMs: 1000 }),
    stuck("long:1", { freeFromMs: 9000 }),
    lock("two:1", { verdict: "split", fingerprint: null }),
  ];
  expect(brief(locks).map(([, names]) => names)).toEqual([
    "two:1",
    "long:1",
    "short:1",
    "for:ever",
    "half:1",
    "risk:1",
  ]);
});

test("a split that keeps no client out is as harmless as a leftover", () => {
  expect(brief([lock("two:1", { verdict: "split", freeFromMs: 0 })])[0]?.[0]).toBe("leftover");
});

test("a cause keeps its id while locks come and go, and its time runs down", () => {
  const [one] = grouped([stuck("order:1")]);
  const [two] = grouped([stuck("order:1"), stuck("order:2")], clusterOf(), 10_000);
  expect(two?.id).toBe(one?.id);
  expect(two).toMatchObject({ names: "order:*", freeFromMs: 50_000 });
});

test("a failed node's issue counts the affected locks that have issues of their own", () => {
  const unfinished = lock("orders:1", { verdict: "leftover", silent: ["e"] });
  const readFacts = (locks: readonly ProblemLock[]) => {
    const grouping = { now: 0, adviseLock, unfinished: new Set([unfinished]) };
    const causes = listIssues(locks, without("e"), grouping).map((issue) => issue.describe(3));
    return causes.filter(({ kind }) => kind === "nodes").map(causeFacts);
  };
  expect(readFacts([unfinished])).toEqual(["1 lock, listed in another issue"]);
  const others = [
    lock("report", { noExpiry: true, silent: ["e"] }),
    lock("mail", { verdict: "at_risk", silent: ["e"] }),
  ];
  expect(readFacts(others)).toEqual(["1 lock: at risk; 2 more in other issues"]);
});
