import { expect, test } from "vitest";
import { observeProblems } from "@/lib/alerts/problems";
import { progress } from "@/lib/alerts/progress";
import type { StoredAlert } from "@/lib/alerts/state";
import { type ClientStatus, type HolderClient, issueSchema, type LockHolding } from "@/lib/contract";
import { advise } from "@/lib/locks/diagnose/assess/advice";
import { Issues } from "@/lib/locks/diagnose/issues/issues";
import { buildBlockingTree } from "@/lib/locks/diagnose/waits/blocking";
import type { ClientDirectory } from "@/lib/locks/observe/clients/directory";
import { clusterOf } from "../../../support/fakes/view-fixtures";
import { contextAt, newLockStore, onAll, statesAt } from "./lock-store-rig";

/** @param holders client by resource @param waiters clients by resource, one letter per call */
function watch(holders: Record<string, string>, waiters: Record<string, string> = {}, isRenewing = false) {
  const store = newLockStore();
  const cluster = clusterOf();
  const statuses = new Map<string, Partial<HolderClient>>();
  const requests = new Map<string, number>();
  const messages: string[] = [];
  let alerts: StoredAlert[] = [];
  let now = 0;
  let turn = 0;
  const client = (id: string): HolderClient => ({
    id,
    name: id,
    host: "web-1",
    pid: id.charCodeAt(0),
    status: "responsive",
    statusSince: 0,
    ...statuses.get(id),
  });
  const holding = (id: string): LockHolding => ({
    label: null,
    acquiredAt: null,
    intent: null,
    canRequestRelease: true,
    releaseRequestedAt: requests.get(id) ?? null,
  });
  const clients: ClientDirectory = {
    findById: () => null,
    findClient: (token) => (token ? client(token.charAt(0)) : null),
    summarizeActivity: (resource) => waiters[resource]?.length ?? 0,
    findHolder(token) {
      if (!token) return null;
      const id = token.charAt(0);
      const { readAt } = contextAt(now);
      const askedAt = requests.get(id);
      return {
        client: client(id),
        holding: holding(id),
        statusForMs: readAt - client(id).statusSince,
        heldMs: null,
        releaseRequestedMsAgo: askedAt === undefined ? null : readAt - askedAt,
        loss: null,
      };
    },
    listWaiters: (resource) => [...(waiters[resource] ?? "")].map((id) => ({ ...client(id), waitingMs: now })),
    listAwaited: () => Object.keys(waiters),
  };
  const context = () => ({ ...contextAt(now), clients });
  const lock = (resource: string) => store.published(resource, context());
  const advice = (resource: string) => {
    const { facts, assessment } = store.inspector.inspect(resource, context());
    return advise(facts, assessment);
  };
  const causes = () =>
    new Issues(store)
      .at(cluster, context())
      .list()
      .causes.map((cause) => issueSchema.parse(cause));
  const notify = (): void => {
    const issues = new Issues(store).at(cluster, context()).all();
    const facts = { now, cluster, issues, areIssuesComplete: true, lockOf: lock, incidents: [] };
    const observed = observeProblems(facts, {
      alerts,
      mutes: [],
      maintenance: [],
      seenHere: new Set(alerts.map(({ id }) => id)),
    });
    const next = progress(alerts, observed, {
      channels: [{ id: "hook", causes: ["stuck"], afterMs: 0 }],
      isSilenced: () => false,
      now,
    });
    alerts = next.alerts;
    messages.push(...next.news.map(({ event, alert }) => `${event}: ${alert.title}. ${alert.text}`));
  };
  return {
    advice,
    causes,
    messages,
    tree: (name: string) =>
      buildBlockingTree(lock(name), store.rows.all, clients)?.locks.map(
        ({ depth, resource, state }) => `${depth} ${resource} ${state}`,
      ),
    setStatus: (id: string, status: ClientStatus) => statuses.set(id, { status, statusSince: context().readAt }),
    requestRelease: (id: string) => requests.set(id, context().readAt),
    reacquire: () => turn++,
    pass(seconds: number): void {
      for (const end = now + seconds * 1000; now < end; now += 1000) {
        store.waits.update(context());
        for (const [resource, id] of Object.entries(holders))
          store.judge(resource, statesAt(now, onAll(`${id}${turn}@${900_000 + (isRenewing ? now : 0)}`)), context());
        notify();
      }
    },
  };
}

test("a lasting cycle is one issue and one alert that names each holder", () => {
  const { pass, causes, messages, tree, reacquire } = watch(
    { x: "a", y: "b", z: "c", other: "d" },
    { x: "cd", y: "a", z: "b" },
  );
  pass(25);
  expect(causes()).toMatchObject([{ kind: "deadlock", locks: 3, advice: { action: "request_release" } }]);
  expect(messages).toEqual([
    expect.stringMatching(/^began: Possible deadlock: x, y, z.*PID 97.*PID 98.*PID 99 on web-1/),
  ]);
  expect(tree("x")).toEqual(["0 x waiting", "1 y waiting", "2 z waiting", "3 x cycle"]);
  reacquire();
  pass(1);
  expect(messages.slice(1)).toEqual([expect.stringMatching(/^ended/)]);
});

test("two cycles are two issues, without the lock that connects them", () => {
  const { pass, causes } = watch(
    { p: "a", q: "b", r: "c", s: "d", link: "c" },
    { p: "b", q: "a", r: "d", s: "c", link: "a" },
  );
  pass(7);
  expect(
    causes()
      .map(({ names }) => names)
      .sort(),
  ).toEqual(["p, q", "r, s"]);
});

test("a cycle whose holders change is no issue", () => {
  const { pass, reacquire, messages } = watch({ x: "a", y: "b" }, { x: "b", y: "a" });
  for (let round = 0; round < 8; round += 1) {
    pass(4);
    reacquire();
  }
  expect(messages).toEqual([]);
});

test("a chain leads to its root blocker, and tasks queueing in one process are no deadlock", () => {
  const { pass, causes, tree } = watch({ x: "a", y: "b" }, { x: "ac", y: "aabb" });
  pass(10);
  expect(causes()).toEqual([]);
  expect(tree("x")).toEqual(["0 x waiting", "1 y root"]);
});

test("a deadlock's advice asks each holder in turn before it revokes", () => {
  const { pass, causes, requestRelease } = watch({ x: "a", y: "b" }, { x: "b", y: "a" }, true);
  const next = () => causes().map(({ advice, items }) => `${advice?.action} ${items[0]?.resource}`);
  pass(7);
  requestRelease("a");
  expect(next()).toEqual(["wait x"]);
  pass(10);
  expect(next()).toEqual(["request_release y"]);
  requestRelease("b");
  pass(10);
  expect(next()).toEqual(["revoke x"]);
});

test.each([
  ["disconnected", "force_expire"],
  ["unresponsive", "investigate"],
] as const)("all locks of a client that is %s are one issue: %s", (status, action) => {
  const { pass, causes, advice, setStatus } = watch({ x: "a", y: "a", z: "b" }, { y: "b" });
  setStatus("a", status);
  pass(9);
  expect(causes()).toMatchObject([
    { kind: "client", locks: 2, client: { id: "a" }, advice: { action: "investigate" } },
  ]);
  pass(1);
  expect(causes()[0]?.advice?.action).toBe(action);
  expect(advice("y").check ?? advice("y").reason).toContain("PID 97 on web-1");
  expect(advice("x").action).toBe("investigate");
});

test("an alert does not resolve because a hung holder crashes, or its status becomes unknown", () => {
  const { pass, advice, setStatus, messages } = watch({ x: "a" }, { x: "b" }, true);
  pass(302);
  expect(advice("x").action).toBe("request_release");
  setStatus("a", "disconnected");
  pass(5);
  setStatus("a", "unknown");
  pass(5);
  expect(messages).toEqual([
    expect.stringMatching(/^began.*PID 97/),
    expect.stringMatching(/^began.*a is disconnected/),
  ]);
});
