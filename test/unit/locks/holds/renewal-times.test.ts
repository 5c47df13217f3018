import { beforeEach, expect, test } from "vitest";
import type { LockStore } from "@/lib/locks/diagnose/lock-store";
import { contextAt, judged, newLockStore, onAll, statesAt, viewOf } from "../diagnose/lock-store-rig";

let store: LockStore;
let now: number;
beforeEach(() => {
  store = newLockStore();
  now = 1000;
});

/** What five nodes have at `now`. @returns the kinds of evidence */
function read(text: string, resource = "jobs:1", at = now): readonly string[] {
  store.judge(resource, statesAt(at, text), contextAt(now));
  return viewOf(store, resource, statesAt(at, text), contextAt(now)).evidence.map(({ kind }) => kind);
}

/** Renews for so long each time, then waits. */
function renew(everyMs: readonly number[], ttlMs = 30_000, resource = "jobs:1"): string {
  let token = onAll(`${resource}@${now + ttlMs}`);
  read(token, resource);
  for (const intervalMs of everyMs) {
    now += intervalMs;
    token = onAll(`${resource}@${now + ttlMs}`);
    expect(read(token, resource)).toEqual([]);
  }
  return token;
}

test("a lock that was renewed at intervals and is no longer is found long before it ends, with the numbers", () => {
  const token = renew([10_000, 10_000, 10_000]);
  now += 14_900;
  expect(read(token)).toEqual([]);
  now += 100;
  expect(read(token)).toEqual(["stopped_renewing"]);
  const { evidence } = viewOf(store, "jobs:1", statesAt(now, token), contextAt(now));
  expect(evidence).toEqual([
    {
      kind: "stopped_renewing",
      text: "Not renewed for over 15s. Previous interval: up to 10s.",
      numbers: { forMs: 15_000, limitMs: 15_000, everyMs: 10_000, renewals: 3 },
    },
  ]);
  expect(read(onAll(`jobs:1@${now + 30_000}`))).toEqual([]);
});

test("time alone makes it due, without any change on a node", () => {
  const token = renew([10_000, 10_000, 10_000]);
  const due = () => store.takeDue(now);
  now += 14_000;
  expect(due()).toEqual([]);
  now += 1000;
  expect(due()).toEqual(["jobs:1"]);
  expect(judged(store, "jobs:1", statesAt(now, token), contextAt(now), { kind: "second_reading" })).toMatchObject({
    kind: "changed",
    view: { evidence: [{ kind: "stopped_renewing" }] },
  });
});

test.each([
  ["renews at the very end", [28_500, 28_600, 28_500, 28_600], 30_000, 29_900],
  ["renews when its work has come so far", [3000, 14_000, 6000, 2000, 9000], 30_000, 25_000],
  ["renewed too few times to call it regular", [10_000, 10_000], 30_000, 29_000],
])("a holder that %s raises nothing", (_, everyMs, ttlMs, waitMs) => {
  const token = renew(everyMs, ttlMs);
  now += waitMs;
  expect(read(token)).toEqual([]);
});

test("a holder that extends once by a long time and works on raises nothing, also beside others that renew often", () => {
  for (const name of [2, 3, 4, 5, 6]) renew([10_000, 10_000, 10_000], 30_000, `jobs:${name}`);
  renew([10_000, 10_000, 10_000, 10_000]);
  now += 10_000;
  const long = onAll(`jobs:1@${now + 600_000}`);
  expect(read(long)).toEqual([]);
  now += 590_000;
  expect(read(long)).toEqual([]);
});

test("a holder that gives its lock more time from now on is measured anew", () => {
  renew([10_000, 10_000, 10_000]);
  let token = "";
  for (let renewal = 0; renewal < 4; renewal += 1) {
    now += 20_000;
    token = onAll(`jobs:1@${now + 60_000}`);
    expect(read(token)).toEqual([]);
  }
  now += 29_900;
  expect(read(token)).toEqual([]);
  now += 100;
  expect(read(token)).toEqual(["stopped_renewing"]);
});

test("a holder that gives its lock less time from now on is measured anew", () => {
  renew([10_000, 10_000, 10_000], 60_000);
  now += 5000;
  const token = onAll(`jobs:1@${now + 25_000}`);
  expect(read(token)).toEqual([]);
  now += 24_000;
  expect(read(token)).toEqual([]);
});

test("a lock with few renewals of its own is measured by the locks named like it", () => {
  for (const name of [2, 3, 4, 5, 6]) renew([10_000, 10_000, 10_000], 30_000, `jobs:${name}`);
  const token = renew([10_000]);
  now += 14_900;
  expect(read(token)).toEqual([]);
  now += 100;
  expect(read(token)).toEqual(["stopped_renewing"]);
  const { evidence } = viewOf(store, "jobs:1", statesAt(now, token), contextAt(now));
  expect(evidence[0]?.text).toBe("Not renewed for over 15s. Usual interval of jobs:*: up to 10s.");
});

test.for([
  [2, ["stopped_renewing"]],
  [3, []],
] as const)("only time that a quorum was read counts: with %i silent nodes, the evidence is %j", ([silent, kinds]) => {
  const token = renew([10_000, 10_000, 10_000]);
  const renewedAt = now;
  now += 20_000;
  // What is known of the nodes is as old as the last renewal.
  expect(read(token, "jobs:1", renewedAt)).toEqual([]);
  const old = statesAt(renewedAt, token).map((state) => ({ ...state, silent: "no answer" }));
  const partly = [...old.slice(0, silent), ...statesAt(now, token).slice(silent)];
  expect(store.judge("jobs:1", partly, contextAt(now)).kind).not.toBe("removed");
  expect(viewOf(store, "jobs:1", partly, contextAt(now)).evidence.map(({ kind }) => kind)).toEqual(kinds);
});

test("renewals that are read late and some of them not at all are no shorter intervals", () => {
  let token = "";
  const startedAt = now;
  // Renewed every 4 s, read every 5 s.
  for (let reading = 0; reading < 12; reading += 1) {
    now = startedAt + reading * 5000;
    token = onAll(`jobs:1@${now - ((reading * 5000) % 4000) + 30_000}`);
    expect(read(token)).toEqual([]);
  }
  now += 16_000;
  expect(read(token)).toEqual(["stopped_renewing"]);
});

test("a lock that was unknown for a while may have been renewed meanwhile", () => {
  renew([10_000, 10_000, 10_000]);
  now += 5000;
  read("- - ? ? ?");
  now += 24_000;
  const token = onAll(`jobs:1@${now + 10_000}`);
  expect(read(token)).toEqual([]);
  now += 9000;
  expect(read(token)).toEqual([]);
});
