import { expect, test } from "vitest";
import { getIssueLook, issueFacts, issueTitle } from "@/components/overview/issue-words";
import type { Advice, Cluster, ClusterNode } from "@/lib/contract";
import { assess } from "@/lib/locks/diagnose/assess/assess";
import type { LockFacts } from "@/lib/locks/diagnose/assess/facts";
import { investigate, toAdvice } from "@/lib/locks/diagnose/assess/plan";
import { listIssues } from "@/lib/locks/diagnose/issues/group";
import { IssueAges } from "@/lib/locks/diagnose/issues/issue-ages";
import { LockRow } from "@/lib/locks/diagnose/rows/row";
import { RowGroups } from "@/lib/locks/diagnose/rows/row-groups";
import { clusterNode, clusterOf, NODE_IDS } from "../../../support/fakes/view-fixtures";
import { type FactChanges, factsOf, OVERDUE } from "./facts-rig";
import { contextAt, onAll, statesAt } from "./lock-store-rig";

const HELD = onAll("t@60000");
const AT_RISK = "t@60000 t@60000 t@60000 - ?";
const UNCLEAR = "t@60000 t@60000 ? ? ?";
const LEFTOVER = "t@60000 t@60000 - - ?";
const SPLIT = "t@60000 t@60000 u@60000 u@60000 -";

/** @param text as `statesAt` takes it */
function lock(resource: string, text: string, changes: FactChanges = {}): LockRow {
  const facts = factsOf(text, { ...changes, resource });
  const proof = { confirmedBy: "layout", observedBy: null } as const;
  const source = { states: statesAt(0, text), facts, assessment: assess(facts), proof };
  return new LockRow({ ...source, claims: [], uneven: null }, contextAt(0));
}

const stuck = (resource: string, text = HELD, changes: FactChanges = {}) =>
  lock(resource, text, { ...OVERDUE, ...changes });
const heldBy = (holderLabel: string): Pick<LockFacts, "layout"> => ({
  layout: { id: "x", label: "x", confidence: "probable", locksOn: "majority", holderLabel },
});

/** A cluster in which these nodes are down. */
function without(...down: readonly string[]): Cluster {
  const nodes = NODE_IDS.map((id) => clusterNode(id, down.includes(id) ? { state: "down", voting: false } : {}));
  const voting = 5 - down.length;
  return clusterOf({ nodes, voting, canLose: voting - 3 });
}

function grouped(
  locks: readonly LockRow[],
  cluster = clusterOf(),
  now = 0,
  adviseLock = (_resource: string): Advice => toAdvice(investigate("Check the holder.")),
) {
  const grouping = {
    now,
    ages: new IssueAges(),
    toEpoch: (at: number) => at,
    adviseLock: ({ resource }: LockRow) => adviseLock(resource),
    countWaiting: () => null,
    findPendingAlert: () => undefined,
    diagnose: () => ({ headline: null, facts: [] }),
    findLostVotes: () => undefined,
  };
  const groups = new RowGroups();
  for (const each of locks) groups.put(each, undefined);
  return listIssues(groups.list(), cluster, grouping).map((issue) => issue.describe(3));
}
const brief = (locks: readonly LockRow[], cluster?: Cluster) =>
  grouped(locks, cluster).map(({ kind, names, holder, locks: count }) => [kind, names, holder, count]);

test("stuck locks of one family are one cause, which names a holder only if it has them all", () => {
  const shipments = Array.from({ length: 40 }, (_, index) =>
    stuck(`shipment:${index}`, HELD, heldBy("worker-07, pid 3")),
  );
  const others = [stuck("shipment:99", HELD, heldBy("worker-08, pid 9")), stuck("order:1")];
  expect(brief(shipments)).toEqual([["stuck", "shipment:*", "worker-07, pid 3", 40]]);
  expect(brief([...shipments, ...others])).toEqual(
    expect.arrayContaining([
      ["stuck", "shipment:*", null, 41],
      ["stuck", "order:1", null, 1],
    ]),
  );
});

test("what follows from stopped nodes is one cause, with the nodes and every lock of it", () => {
  const silent = ["c", "d", "e"];
  const unclear = Array.from({ length: 263 }, (_, index) => lock(`any${index}:x`, UNCLEAR));
  // Without a quorum no client can renew a lock, so that is no sign of its own.
  const causes = grouped([...unclear, stuck("order:1", UNCLEAR)], without(...silent));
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
  const locks = [lock("a:1", "t@60000 t@60000 - ? ?"), lock("b:1", UNCLEAR)];
  const causes = grouped(locks, withNodes({ a: DOWN, b: DRAINED, c: QUARANTINED, d: DOWN, e: DOWN }));
  expect(causes).toMatchObject([{ kind: "no_quorum", trouble: "down", nodes: NODE_IDS, locks: 2 }]);
  expect(causes.map(issueTitle)).toEqual(["3 nodes are down, node c is quarantined, node b is drained"]);
});

test("an outage keeps its ID until the last node has recovered", () => {
  const id = grouped([], without("c", "d", "e"))[0]?.id;
  expect(grouped([], withNodes({ d: QUARANTINED, e: DOWN }))).toMatchObject([{ id, kind: "nodes", trouble: "down" }]);
  expect(grouped([], withNodes({ e: QUARANTINED }))).toMatchObject([{ id, trouble: "quarantined" }]);
});

test("with a quorum, drained and slow nodes are not part of a failure", () => {
  const causes = grouped([], withNodes({ c: { state: "slow" }, d: DRAINED, e: DOWN }));
  expect(causes.map(issueTitle)).toEqual(["Node e is down", "Node d is drained", "Node c is slow"]);
});

test("missing nodes that may be replicas rank as an outage, labelled as possible", () => {
  const unread = { ...DOWN, role: null };
  const causes = grouped([], withNodes({ b: unread, c: unread, d: unread, e: unread }));
  expect(causes.map((cause) => [cause.kind, getIssueLook(cause).word])).toEqual([["no_quorum", "possible outage"]]);
});

test("a lock that is stuck by itself stays a cause of its own while a node is down", () => {
  const locks = [lock("a:1", AT_RISK), stuck("order:1", "t@60000 t@60000 t@60000 t@60000 ?")];
  expect(brief(locks, without("e"))).toEqual([
    ["stuck", "order:1", null, 1],
    ["nodes", null, null, 1],
  ]);
});

test("a node that is down is a cause also without a lock", () => {
  expect(brief([], without("e"))).toEqual([["nodes", null, null, 0]]);
  expect(grouped([])).toEqual([]);
});

test("of two critical issues, the one with many more waiters comes first, whatever its TTL", () => {
  const waitedFor = (resource: string, ttlMs: number, count: number) =>
    stuck(resource, onAll(`t@${ttlMs}`), { waiting: { count, longestMs: 1000 } });
  const locks = [waitedFor("a:1", 90_000, 2), waitedFor("b:1", 40_000, 30), stuck("c:1")];
  expect(brief(locks).map(([, names]) => names)).toEqual(["b:1", "a:1", "c:1"]);
});

test("critical issues come first, then the most urgent kind", () => {
  const locks = [
    lock("risk:1", "t@60000 t@60000 t@60000 - -", { heldMs: 10_000 }),
    lock("half:1", LEFTOVER),
    lock("for:ever", onAll("t")),
    stuck("short:1", onAll("t@40000")),
    stuck("long:1", onAll("t@90000")),
    lock("two:1", SPLIT),
  ];
  expect(brief(locks).map(([, names]) => names)).toEqual([
    "long:1",
    "short:1",
    "for:ever",
    "two:1",
    "half:1",
    "risk:1",
  ]);
});

test("a cause keeps its id while locks come and go, and its time runs down", () => {
  const [one] = grouped([stuck("order:1")]);
  const [two] = grouped([stuck("order:1"), stuck("order:2")], clusterOf(), 10_000);
  expect(two?.id).toBe(one?.id);
  expect(two).toMatchObject({ names: "order:*", freeFromMs: 50_000 });
});

test("a failed node's issue counts the affected locks that have issues of their own", () => {
  const unfinished = lock("orders:1", LEFTOVER, { isForceExpireUnfinished: true });
  const readFacts = (locks: readonly LockRow[]) =>
    grouped(locks, without("e"))
      .filter(({ kind }) => kind === "nodes")
      .map(issueFacts);
  expect(readFacts([unfinished])).toEqual(["1 lock, listed in another issue"]);
  const others = [lock("report", "t t t t ?"), lock("mail", AT_RISK)];
  expect(readFacts([unfinished, ...others])).toEqual(["1 lock: at risk; 2 more in other issues"]);
});

test("a group gets destructive advice only if each of its locks does", () => {
  const revoke: Advice = { action: "revoke", reason: "Hung.", check: "Has it stopped?" };
  const actionFor = (adviseLock: (resource: string) => Advice) =>
    grouped([lock("order:1", SPLIT), lock("order:2", SPLIT)], clusterOf(), 0, adviseLock)[0]?.advice?.action;
  expect(actionFor(() => revoke)).toBe("revoke");
  expect(actionFor((name) => (name === "order:1" ? revoke : toAdvice(investigate("Slow."))))).toBe("investigate");
});

test("no action covers locks that share only a family or a missing TTL", () => {
  const remove = (): Advice => ({ action: "force_expire", reason: "It is stuck.", check: "Has it stopped?" });
  for (const text of [onAll("t"), HELD]) {
    const locks = [1, 2].map((id) => stuck(`laravel-queue-overlap:${id}`, text, heldBy("worker-07, pid 3")));
    expect(grouped(locks, clusterOf(), 0, remove)).toMatchObject([
      { locks: 2, sharesEvidence: undefined, advice: { action: "investigate" } },
    ]);
  }
});

test("one action covers the locks of one process that stopped renewing", () => {
  const unrenewed = { name: null, everyMs: 1000, limitMs: 1500, forMs: 9000, shownAt: 0 };
  const locks = [1, 2].map((id) => stuck(`job:${id}`, HELD, { ...heldBy("worker-07, pid 3"), hold: { unrenewed } }));
  expect(grouped(locks)).toMatchObject([{ locks: 2, sharesEvidence: true }]);
});

test("an outage is dated from the loss of the quorum, not from the first failure", () => {
  const ages = new IssueAges();
  const dates = (["nodes", "nodes", "no_quorum", "no_quorum"] as const).map((kind, second) => {
    const issue = { kind, sample: [], since: 1000 * second };
    ages.update(new Map([["nodes down", issue]]), issue.since);
    return issue.since;
  });
  expect(dates).toEqual([0, 0, 2000, 2000]);
});

test("a split keeps its age while a failed node hides it", () => {
  const ages = new IssueAges();
  const update = (key: string, kind: "split" | "nodes", text: string, now: number) => {
    const { assessment, verdict } = lock("r", text);
    const issue = { kind, sample: [{ assessment, verdict, firstSeenAt: 0 }], since: now };
    ages.update(new Map([[key, issue]]), now);
    return issue.since;
  };
  update("split", "split", SPLIT, 5000);
  for (const now of [10_000, 300_000]) update("nodes down", "nodes", "t@60000 t@60000 u@60000 u@60000 ?", now);
  expect(update("split", "split", SPLIT, 301_000)).toBe(5000);
});
