import { describe, expect, test } from "vitest";
import type { Before, Facts } from "@/lib/alerts/facts";
import { alertListOf, recheckAlerts } from "@/lib/alerts/list";
import { maintenanceIn } from "@/lib/alerts/node-rules";
import { withNews } from "@/lib/alerts/outbox";
import { observeProblems } from "@/lib/alerts/problems";
import { progress } from "@/lib/alerts/progress";
import { isAlertSilenced } from "@/lib/alerts/silences";
import { readState, type Silence, type StoredAlert } from "@/lib/alerts/state";
import { type Cluster, type ClusterNode, codedIdOf, type Issue, type LockState } from "@/lib/contract";
import {
  causeOf,
  clusterNode,
  clusterOf,
  HELD_SPECS,
  incidentOf,
  lockView,
  NODE_IDS,
  type ReadingSpec,
} from "../../support/fakes/view-fixtures";

const NOW = 1_800_000_000_000;
const DOWN: Partial<ClusterNode> = { state: "down", condition: "unreachable", voting: false };
const QUARANTINED: Partial<ClusterNode> = { condition: "quarantined", voting: false, quarantineReason: "it restarted" };
const DRAINED: Partial<ClusterNode> = { condition: "drained", voting: false };

/** Five nodes, of which these differ. */
function cluster(changes: Readonly<Record<string, Partial<ClusterNode>>> = {}): Cluster {
  const nodes = NODE_IDS.map((id) => clusterNode(id, changes[id]));
  const voting = nodes.filter((node) => node.voting).length;
  return clusterOf({ nodes, voting, canLose: voting - 3 });
}

function facts({ causes = [], ...over }: Partial<Facts> & { readonly causes?: readonly Issue[] } = {}): Facts {
  const issues = causes.map((cause) => ({ ...cause, locks: cause.items, describe: () => cause }));
  const nothing = { now: NOW, cluster: cluster(), issues, areIssuesComplete: true, incidents: [] };
  return { ...nothing, lockOf: () => undefined, ...over };
}

const NOTHING: Before = { alerts: [], mutes: [], maintenance: [], seenHere: new Set() };
const problemsIn = (now: Facts, before: Partial<Before> = {}) =>
  observeProblems(now, { ...NOTHING, ...before }).problems.map(({ cause }) => cause);

/** The alert that these facts give rise to. */
function alertIn(now: Facts): StoredAlert {
  const [problem] = observeProblems(now, NOTHING).problems;
  if (problem === undefined) throw new Error("There is no problem.");
  return { ...problem, since: NOW, goneAt: null, told: {} };
}
const isOver = (alert: StoredAlert, now: Facts, before: Partial<Before> = {}) =>
  observeProblems(now, { ...NOTHING, alerts: [alert], ...before }).isOver(alert);

const muteOf = (node: string): Silence => ({
  ...{ id: "1", at: NOW, until: NOW + 1, person: "ann", reason: null, cause: null, node },
});

describe("when issues merge", () => {
  /** @returns evaluates the locks by issue ID, and gives the messages */
  function watch(mutes: Silence[] = []): (issues: Record<string, string[]>) => string[] {
    let alerts: StoredAlert[] = [];
    return (issues) => {
      const causes = Object.entries(issues).map(([id, names]) => {
        const items = names.map((resource) => ({
          id: resource,
          resource,
          pathId: codedIdOf(resource),
          fingerprint: "0a1b2c3d",
        }));
        return causeOf({ id: `stuck-${id}`, kind: "stuck", severity: "critical", locks: items.length, items });
      });
      const next = progress(alerts, observeProblems(facts({ causes }), { ...NOTHING, alerts, mutes }), {
        channels: [{ id: "chat", causes: ["stuck"], afterMs: 0 }],
        isSilenced: (alert) => isAlertSilenced(alert, mutes),
        now: NOW,
      });
      alerts = readState(JSON.stringify({ ...readState(null), alerts: next.alerts })).alerts;
      return next.news.map(({ event, alert }) => `${event} ${alert.id}`);
    };
  }

  test("their alerts continue, and one of them lasts as long as the merged issue", () => {
    const see = watch();
    expect(see({ a: ["a"], b: ["b"] })).toEqual(["began stuck-a", "began stuck-b"]);
    expect(see({ all: ["a", "b", "c"] })).toEqual([]);
    expect(see({ all: ["b", "c"] })).toEqual([]);
    expect(see({ all: ["d"] })).toEqual(["ended stuck-b"]);
    expect(see({})).toEqual(["ended stuck-a"]);
  });

  test.each(["stuck-a", "lock:a"])("the silence of %s covers its lock and no other", (cause) => {
    const mutes: Silence[] = [];
    const see = watch(mutes);
    see({ a: ["a"] });
    mutes.push({ ...muteOf(""), node: null, cause });
    see({ a: ["a"] });
    expect(see({ all: ["a"] })).toEqual([]);
    expect(see({ all: ["a", "b"] })).toEqual(["began stuck-all"]);
    expect(see({ all: ["a"] })).toEqual(["ended stuck-all"]);
  });
});

describe("the quorum", () => {
  test("is lost, or one failure away: never both at once", () => {
    expect(problemsIn(facts({ cluster: cluster({ a: DOWN }) }))).toEqual([]);
    const close = facts({ cluster: cluster({ a: DOWN, b: DOWN }) });
    const lost = facts({ cluster: cluster({ a: DOWN, b: DOWN, c: DOWN }) });
    expect([problemsIn(close), problemsIn(lost)]).toEqual([["one_failure_away"], ["no_quorum"]]);
    // It got worse, so the first message is not followed by one that it is over.
    expect(isOver(alertIn(close), lost)).toBe(false);
    expect(isOver(alertIn(close), facts())).toBe(true);
    expect(isOver(alertIn(lost), close)).toBe(true);
  });

  test("is only possibly lost if the missing nodes may be replicas of the remaining one", () => {
    const unread = { ...DOWN, role: null };
    const readTitle = (e: Partial<ClusterNode>): string =>
      alertIn(facts({ cluster: { ...cluster({ b: unread, c: unread, d: unread, e }), embedded: false } })).title;
    expect(readTitle(unread)).toMatch(/^Possible outage/);
    for (const master of [{}, DOWN]) expect(readTitle(master)).toMatch(/^No quorum/);
  });

  test("of one or two nodes, which can never lose one, is no problem while all vote", () => {
    const nodes = [clusterNode("a"), clusterNode("b")];
    expect(problemsIn(facts({ cluster: clusterOf({ nodes, n: 2, quorum: 2, voting: 2, canLose: 0 }) }))).toEqual([]);
  });

  test("is not reported for nodes in maintenance, until another one fails", () => {
    const away = cluster({ a: DRAINED, b: DRAINED });
    expect(problemsIn(facts({ cluster: away }), { maintenance: maintenanceIn(away, []) })).toEqual([]);
    const muted = { mutes: [muteOf("a"), muteOf("b")] };
    expect(problemsIn(facts({ cluster: cluster({ a: DOWN, b: DOWN }) }), muted)).toEqual([]);
    const worse = facts({ cluster: cluster({ a: DOWN, b: DOWN, c: DOWN }) });
    expect(problemsIn(worse, muted)).toEqual(["no_quorum"]);
  });
});

describe("a quarantined node", () => {
  test("is a problem until it is known that it may vote again", () => {
    const alert = alertIn(facts({ cluster: cluster({ c: QUARANTINED }) }));
    expect(alert).toMatchObject({ cause: "quarantined", title: "Node c is quarantined", nodes: ["c"] });
    expect(isOver(alert, facts({ cluster: cluster({ c: DOWN }) }))).toBe(false);
    expect(isOver(alert, facts())).toBe(true);
  });

  test("that does not answer stays in the alert that another one keeps alive", () => {
    const alert = alertIn(facts({ cluster: cluster({ c: QUARANTINED }) }));
    const now = facts({ cluster: cluster({ c: DOWN, d: QUARANTINED }) });
    expect(
      observeProblems(now, { ...NOTHING, alerts: [alert] }).problems.find(({ id }) => id === "quarantined")?.nodes,
    ).toEqual(["d", "c"]);
  });

  test("is none while it is in maintenance, from the drain over the restart to its next vote", () => {
    let maintenance: string[] = [];
    for (const state of [DRAINED, DOWN, QUARANTINED, DOWN, QUARANTINED]) {
      const now = cluster({ c: state });
      maintenance = maintenanceIn(now, maintenance);
      expect(problemsIn(facts({ cluster: now }), { maintenance })).toEqual([]);
    }
    maintenance = maintenanceIn(cluster(), maintenance);
    expect(problemsIn(facts({ cluster: cluster({ c: QUARANTINED }) }), { maintenance })).toEqual(["quarantined"]);
  });
});

test("a stored lock alert does not resolve because the rules are missing", () => {
  const alert: StoredAlert = {
    ...alertIn(facts({ cluster: cluster({ c: QUARANTINED }) })),
    id: "no_expiry-jobs",
    cause: "no_expiry",
    locks: [{ resource: "jobs", fingerprint: null, nodes: [...NODE_IDS] }],
  };
  expect(isOver(alert, facts({ areRulesMissing: true }))).toBe(false);
  expect(isOver(alert, facts({ areRulesMissing: true }), { seenHere: new Set([alert.id]) })).toBe(true);
  expect(isOver(alert, facts())).toBe(true);
});

describe("a lock", () => {
  const specs = (holder: ReadingSpec, nodes: string) =>
    NODE_IDS.map((id): ReadingSpec => (nodes.includes(id) ? holder : "-"));
  const withLock = (lock: LockState, kind: "stuck" | "no_expiry", more: Parameters<typeof facts>[0] = {}) =>
    facts({ causes: [causeOf({ kind })], lockOf: () => lock, ...more });
  const seenHere = new Set([causeOf().id]);

  test("that is stuck is told with its holder, its evidence and its page", () => {
    const diagnose = () => ({ headline: "Held 5m", facts: [] });
    const lock = lockView("held", HELD_SPECS);
    const now = withLock(lock, "stuck", { causes: [causeOf({ holder: "web-3\n<!channel>" })] });
    expect(alertIn({ ...now, issues: now.issues.map((issue) => ({ ...issue, diagnose })) })).toMatchObject({
      title: "Stuck lock: orders:42",
      text: "Held 5m. Held by web-3\\x0a<!channel>.",
      page: "/locks/orders%3A42",
      locks: [{ resource: "orders:42", nodes: [...NODE_IDS] }],
    });
  });

  test("alerts only while it is critical, and is not resolved while it is stuck", () => {
    const stuck = lockView("held", HELD_SPECS, { status: "stuck" });
    const warned = (status: LockState["status"]) =>
      facts({ causes: [causeOf({ severity: "warning" })], lockOf: () => ({ ...stuck, status, severity: "warning" }) });
    expect(problemsIn(warned("stuck"))).toEqual([]);
    const alert = { ...alertIn(withLock(stuck, "stuck")), told: { hook: { since: NOW, ends: 0 } } };
    expect(isOver(alert, warned("stuck"), { seenHere })).toBe(false);
    expect(isOver(alert, warned("blocking"), { seenHere })).toBe(true);
    // As an earlier version stored it. A console that has just started lacks the baseline.
    const released = { ...alert, issueKind: undefined };
    expect([warned("stuck"), warned("blocking"), facts()].map((now) => isOver(released, now))).toEqual([
      false,
      false,
      true,
    ]);
  });

  test("that is only a warning is left out of its issue's alert", () => {
    const items = ["orders:1", "orders:2"].map((resource) => ({
      id: resource,
      resource,
      pathId: codedIdOf(resource),
      fingerprint: "8f3a91c2",
    }));
    const cause = causeOf({ locks: 2, names: "orders:*", items });
    const locks = items.toReversed();
    expect(alertIn(facts({ issues: [{ ...cause, locks, warnings: 1, describe: () => cause }] }))).toMatchObject({
      title: "Stuck lock: orders:2",
      locks: [{ resource: "orders:2" }],
    });
  });

  test("without an expiry is no longer one only when each node that had it says so", () => {
    const alert = alertIn(withLock(lockView("leftover", specs(["8f3a91c2", null], "a")), "no_expiry"));
    expect(isOver(alert, facts({ cluster: cluster({ a: DOWN }) }))).toBe(false);
    expect(isOver(alert, facts({ cluster: cluster({ b: DOWN }) }))).toBe(true);
  });

  test("that was stuck on a majority is free when no majority can have it", () => {
    const alert = alertIn(withLock(lockView("held", HELD_SPECS), "stuck"));
    expect(isOver(alert, facts({ cluster: cluster({ a: DOWN, b: DOWN }) }))).toBe(true);
    const rest = lockView("possibly_held", specs(["8f3a91c2", 9000], "c"));
    expect(isOver(alert, facts({ cluster: cluster({ a: DOWN, b: DOWN }), lockOf: () => rest }))).toBe(false);
    expect(isOver(alert, facts({ cluster: cluster({ a: DOWN, b: DOWN, c: DOWN }) }))).toBe(false);
  });

  test("that is still held is fine only for a process that saw it stuck, and while there is a quorum", () => {
    const lock = lockView("held", HELD_SPECS);
    const alert = alertIn(withLock(lock, "stuck"));
    const renewed = facts({ lockOf: () => lock });
    expect([isOver(alert, renewed), isOver(alert, renewed, { seenHere })]).toEqual([false, true]);
    const barred = cluster({ a: QUARANTINED, b: QUARANTINED, c: QUARANTINED });
    expect(isOver(alert, { ...renewed, cluster: barred }, { seenHere })).toBe(false);
  });

  test.each(["stuck", "no_expiry"] as const)("keeps its %s alert when a restart makes it a possible lock", (kind) => {
    const keys = specs(["8f3a91c2", kind === "stuck" ? 9000 : null], "abcde");
    const restarted = facts({ lockOf: () => lockView("held", keys, { certainty: "possible", confirmedBy: null }) });
    const recheck = (confirmedBy: LockState["confirmedBy"], now: Facts): StoredAlert | undefined => {
      const alerts = [alertIn(withLock(lockView("held", keys, { confirmedBy }), kind))];
      return recheckAlerts(readState(JSON.stringify({ ...readState(null), alerts })), now).alerts[0];
    };
    for (const evidence of ["behavior", "client", "console", "masters"] as const) {
      expect(recheck(evidence, restarted)).toMatchObject({ goneAt: null, isUnconfirmed: true });
      expect(recheck(evidence, facts())?.goneAt).toBe(NOW);
    }
    // A removed rule or pattern, and an alert of an earlier version.
    for (const evidence of ["rule", "configuration", null] as const)
      expect(recheck(evidence, restarted)?.goneAt).toBe(NOW);
  });

  test("that an alert does not name keeps it firing while a node that may have it is down", () => {
    const lock = lockView("leftover", specs(["8f3a91c2", null], "a"));
    const issues = withLock(lock, "no_expiry").issues.map((issue) => ({
      ...issue,
      locks: [...issue.locks, { resource: "orders:43", fingerprint: null }],
      describe: () => ({ ...issue.describe(1), locks: 2 }),
    }));
    const alert = alertIn(facts({ issues, lockOf: () => lock }));
    expect([isOver(alert, facts({ cluster: cluster({ b: DOWN }) })), isOver(alert, facts())]).toEqual([false, true]);
  });

  test("that every node reports as free is over, even without rules and a complete list", () => {
    const alert = alertIn(withLock(lockView("held", HELD_SPECS), "stuck"));
    const reread = new Map([["orders:42", lockView("free", specs("-", ""))]]);
    expect(isOver(alert, facts({ areRulesMissing: true, areIssuesComplete: false, reread }))).toBe(true);
  });

  test("keeps firing on renamed nodes before the list has it again", () => {
    const lock = lockView("held", HELD_SPECS);
    const alert = alertIn(withLock(lock, "stuck"));
    const locks = alert.locks.map((each) => ({ ...each, nodes: each.nodes.map((node) => `old-${node}`) }));
    expect(isOver({ ...alert, locks }, facts({ reread: new Map([["orders:42", lock]]) }))).toBe(false);
    expect(isOver({ ...alert, locks }, facts())).toBe(true);
  });

  test("is not judged before all locks are", () => {
    const alert = alertIn(withLock(lockView("held", HELD_SPECS), "stuck"));
    expect(isOver(alert, facts({ areIssuesComplete: false }))).toBe(false);
  });
});

test("many second holders with one reason are one problem, until the time of the first ones is over", () => {
  const at = NOW - 1000;
  const incidents = ["a", "b", "c"].map((resource) =>
    incidentOf({
      at,
      lock: { id: resource, resource },
      first: { ...incidentOf().first, promisedUntil: NOW + 600_000 },
    }),
  );
  const alert = alertIn(facts({ incidents }));
  expect(alert.title).toBe("Two clients may have held each of 3 locks at the same time: a, b, c");
  // After a restart nothing is known of them but the alert.
  expect([isOver(alert, facts()), isOver(alert, facts({ now: NOW + 600_000 }))]).toEqual([false, true]);
  expect(problemsIn(facts({ incidents, now: NOW + 600_000 }))).toEqual([]);
});

test("a responding node without a vote is reported with its fault", () => {
  const nodes = [clusterNode("a", { voting: false, faults: ["It can evict locks."] })];
  const { text, nextStep } = alertIn(facts({ cluster: clusterOf({ nodes, n: 1, quorum: 1, voting: 0, canLose: -1 }) }));
  expect(text).toContain("It can evict locks.");
  expect(`${text} ${nextStep}`).not.toMatch(/no client|start/i);
});

describe("stored alerts", () => {
  const outage = cluster({ a: DOWN, b: DOWN, c: DOWN });
  const stuck = alertIn(facts({ causes: [causeOf({ kind: "stuck" })], lockOf: () => lockView("held", HELD_SPECS) }));
  const state = { ...readState(null), alerts: [stuck, alertIn(facts({ cluster: outage }))] };

  test("are shown as resolved on a healthy cluster", () => {
    expect(recheckAlerts(state, facts()).alerts.map(({ goneAt }) => goneAt)).toEqual([NOW, NOW]);
  });

  test("advise waiting during an outage", () => {
    const lock = lockView("held", HELD_SPECS);
    const [alert] = recheckAlerts(state, facts({ cluster: outage, lockOf: () => lock })).alerts;
    expect(alert).toMatchObject({ goneAt: null, nextStep: expect.stringMatching(/^Wait/) });
    expect(alert?.text).toMatch(/^Not confirmed now/);
  });
});

test("an alert states the connection, and only webhooks and operators get its host", () => {
  const lock = lockView("held", HELD_SPECS);
  const connection = { address: null, name: null, library: null, status: "closed", closedAt: NOW } as const;
  const items = [
    {
      id: lock.id,
      resource: lock.resource,
      pathId: codedIdOf(lock.resource),
      fingerprint: lock.holder?.fingerprint ?? null,
    },
  ];
  const now = facts({
    causes: [causeOf({ kind: "stuck", severity: "critical", locks: 1, items, connection })],
    lockOf: () => lock,
    findConnection: () => ({ ...connection, address: "192.0.2.7:4000" }),
  });
  const { alerts, news } = progress([], observeProblems(now, NOTHING), {
    channels: [{ id: "chat", causes: ["stuck"], afterMs: 0 }],
    isSilenced: () => false,
    now: NOW,
  });
  const state = readState(JSON.stringify({ ...readState(null), alerts, messages: withNews([], news, NOW) }));
  expect(state.messages[0]?.text).toMatch(/Disconnected at .* Holder's host: 192.0.2.7\.$/);
  for (const isOperator of [false, true]) {
    const text = JSON.stringify(alertListOf(state, new Map(), { now: NOW, browsers: "" }, () => isOperator));
    expect(text).toContain("Disconnected");
    expect(text.includes("192.0.2.7")).toBe(isOperator);
  }
});
