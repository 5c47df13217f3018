import { beforeEach, describe, expect, test } from "vitest";
import type { AuditEntry } from "@/lib/contract";
import { Holds } from "@/lib/locks/holds/holds";
import type { NodeKeys, Reading } from "@/lib/locks/holds/observation";
import { HoldBudget } from "@/lib/locks/holds/records/budget";
import { describeTimeline } from "@/lib/locks/holds/records/timeline";
import type { HoldState } from "@/lib/locks/holds/state";
import type { HolderFacts } from "@/lib/locks/observe/clients/directory";
import { statesAt } from "../diagnose/lock-store-rig";

test("a busy pattern gets a small share of the stored holds, and leaves room for a quiet one and for its own notable ones", () => {
  const budget = new HoldBudget();
  const admit = (count: number, pattern: string, kind: "notable" | "ordinary", minute: number) =>
    Array.from({ length: count }).filter(() => budget.admit(pattern, kind, minute * 60_000)).length;
  expect([0, 1, 2].map((minute) => admit(60_000, "busy:*", "ordinary", minute))).toEqual([120, 50, 50]);
  expect([admit(100, "quiet:*", "ordinary", 2), admit(500, "busy:*", "notable", 2)]).toEqual([100, 500]);
});

let holds: Holds;
let at: number;
beforeEach(() => {
  holds = new Holds();
  at = 1000;
});

function readKeys(text: string, more: Partial<NodeKeys> = {}): NodeKeys {
  return { at, states: statesAt(at, text), changes: [], ...more };
}

const gone = (more: Partial<NodeKeys> = {}) => readKeys("-", more);
const reported = (changedAt: number) => ({
  changes: [{ node: "a", fingerprint: "aaaaaaaa", knownUntil: 0, readAt: 0, changedAt, writtenAt: changedAt }],
});

function seen(more: Partial<Reading> = {}, changes: Partial<NodeKeys> = {}): Reading {
  const { remainingMs = 9000, fingerprint = "aaaaaaaa", verdict = "held" } = more;
  const expiresAt = at + (remainingMs ?? 0);
  return {
    ...{
      kind: "reading",
      at,
      writtenAt: at,
      writtenAfter: at,
      verdict,
      fingerprint,
      votes: 5,
      nodeCount: 5,
      quorum: 1,
    },
    ...{ remainingMs, expiresAt, expiry: null, findHolder: null, isRenewed: false, hasSilentNodes: false },
    ...{ hasSameKeys: false, isFound: false, isRevoked: false, scope: "unique", namesHolder: true },
    ttl: remainingMs === null ? null : { minMs: remainingMs, maxMs: remainingMs },
    fate: more.isRenewed ? "renewed" : "unchanged",
    nodeKeys: ["free", "leftover"].includes(verdict) ? gone() : readKeys(`${fingerprint}@${expiresAt}`, changes),
    ...more,
  };
}

const SILENT = { verdict: "possibly_held", votes: 1, hasSilentNodes: true } as const;

/** Seen, renewed so many times, and gone after `ms`. */
function hold(resource: string, ms: number, renewals = 0): void {
  holds.observe(resource, seen());
  for (let count = 0; count < renewals; count += 1) holds.observe(resource, seen({ isRenewed: true }));
  at += ms;
  holds.remove(resource, gone(), false);
}

function action(name: string, resource: string, more: Partial<AuditEntry> = {}): AuditEntry {
  const entry = { id: "1", correlationId: "1", at, phase: "outcome" as const, actor: "ann", action: name };
  const details = { fingerprint: "aaaaaaaa", nodes: [{ node: "a", result: "deleted" }] };
  return { ...entry, target: resource, reason: "stuck", outcome: "expired", details, ...more };
}

function settled(resource: string) {
  holds.settle(at + 3000);
  return holds.factsOf(resource);
}

const timeline = (resource = "r") => describeTimeline(holds.list(resource), at);
const kinds = () => timeline().map(({ kind }) => kind);
const texts = () => timeline().map(({ text }) => text);

describe("how a hold ends", () => {
  test.each([
    ["a release that is read after the expiry", reported(9900), "released", 9900],
    [
      "a release whose report waited for the console",
      { ...reported(5010), stall: { from: 2000, until: 5000 } },
      "released",
      2000,
    ],
    ["an expiry that is reported late", reported(10_090), "expired", 10_000],
    ["an expiry after a long time without a reading", { readUntil: () => 6000 }, "unknown", 6000],
    ["a key that goes just before its expiry", reported(9980), "unknown", 9980],
    ["too few nodes", { states: statesAt(0, "?") }, "unknown", 1000],
  ])("%s", (_, more, end, endedAt) => {
    holds.observe("r", seen());
    at = 10_200;
    holds.remove("r", gone(more), false);
    expect(holds.list("r")).toMatchObject([{ end, endedAt, startedAt: 1000, ttlMs: 9000 }]);
  });

  test("a value that repeats begins a new hold if the key had expired before it was written", () => {
    const again = (reportedAt: number) => seen({ scope: "reusable", isRenewed: true, votes: 1 }, reported(reportedAt));
    holds.observe("r", seen({ scope: "reusable" }));
    at = 10_100;
    holds.observe("r", again(9950));
    at = 19_300;
    holds.observe("r", again(19_150));
    expect(holds.list("r")).toMatchObject([{ end: "expired", renewals: 1 }, { end: null }]);
  });
});

describe("what is usual", () => {
  test("holds that expired, were force-expired or were revoked do not count", () => {
    for (let index = 0; index < 5; index += 1) hold("r", 10);
    hold("r", 9500);
    hold("r", 8000);
    holds.noteAction(action("lock.force_expired", "r"), 0);
    holds.observe("r", seen());
    at += 7000;
    holds.observe("r", seen({ fingerprint: "bbbbbbbb", isRevoked: true }));
    expect(
      holds
        .list("r")
        .slice(5, 8)
        .map(({ end }) => end),
    ).toEqual(["expired", "force_expired", "revoked"]);
    expect(settled("r").usual.normal).toMatchObject({ holds: 5, holdMs: { p99: 10 } });
  });
});

describe("the timeline", () => {
  test("tells a release from an expiry", () => {
    hold("r", 100);
    hold("r", 9100);
    expect(kinds()).toEqual(["seen", "released", "seen", "expired"]);
  });

  test("a force-expire that is reported after the next hold replaces only its own release", () => {
    hold("r", 100);
    const forced = action("lock.force_expired", "r");
    at += 1000;
    hold("r", 100);
    holds.noteAction(forced, 0);
    expect(kinds()).toEqual(["seen", "forced", "seen", "released"]);
    expect(texts()[1]).toBe("Force-expired by ann: “stuck”.");
  });

  test.each([
    ["an intent", { phase: "intent" as const }],
    ["a refusal", { outcome: "refused: lock_changed" }],
    ["one that changed nothing", { outcome: "none" }],
    ["another verb", { action: "lock.extended" }],
  ])("is not changed by %s", (_, more) => {
    hold("r", 100);
    holds.noteAction(action("lock.force_expired", "r", more), 0);
    expect(kinds()).toEqual(["seen", "released"]);
  });

  test("what a revoke leaves behind is handed over to nobody", () => {
    holds.observe("r", seen());
    at += 700;
    holds.observe("r", seen({ fingerprint: "bbbbbbbb", isRevoked: true }));
    holds.noteAction(action("lock.revoked", "r", { outcome: "revoked", at: at + 5 }), 0);
    at += 9000;
    holds.remove("r", gone(), false);
    expect(kinds()).toEqual(["seen", "seen", "revoked", "expired"]);
  });

  test.each([100, 5000])("a token is a hold only once it has a quorum, after %d ms", (ms) => {
    holds.observe("r", seen({ verdict: "leftover", votes: 2 }));
    expect(holds.list("r")).toMatchObject([{ kind: "keys" }]);
    at += ms;
    holds.observe("r", seen());
    expect(holds.list("r")).toMatchObject([{ kind: "hold" }]);
  });

  test("a lock that was freed during an outage does not expire later", () => {
    holds.observe("r", seen());
    at += 100;
    holds.observe("r", seen({ verdict: "free", fingerprint: null, votes: 0, hasSilentNodes: true }));
    at += 9000;
    holds.remove("r", gone(), false);
    expect(kinds()).toEqual(["seen", "released"]);
  });

  test("names a client whose record is read after its release", () => {
    let holder: HolderFacts | null = null;
    holds.observe("r", seen({ findHolder: () => holder }));
    holds.remove("r", gone(), false);
    holder = { client: { id: "1", name: "mailer" }, holding: {}, heldMs: null, loss: null } as HolderFacts;
    settled("r");
    expect(texts()[0]).toContain("Client: mailer.");
  });

  test.each([
    [1900, ["First seen, held on 5 of 5 nodes."]],
    [
      2000,
      [
        "First seen, held on 5 of 5 nodes.",
        "Changed from held to unknown on 1 of 5 nodes.",
        "Changed from unknown to held on 5 of 5 nodes.",
      ],
    ],
  ])("has a silence of most nodes only if it lasts: %d ms", (ms, expected) => {
    holds.observe("r", seen());
    holds.observe("r", seen(SILENT));
    at += ms;
    holds.observe("r", seen({ hasSameKeys: true }));
    at += 5000;
    expect(texts()).toEqual(expected);
  });

  test("tells what a short silence hid against what was before it", () => {
    holds.observe("r", seen());
    holds.observe("r", seen(SILENT));
    at += 500;
    holds.observe("r", seen({ verdict: "at_risk", votes: 3 }));
    at += 2000;
    holds.observe("r", seen(SILENT));
    at += 500;
    holds.remove("r", gone(), false);
    expect(texts().slice(1)).toEqual([
      "Changed from held to at risk on 3 of 5 nodes.",
      "Released or deleted before expiry.",
    ]);
  });

  test("tells of a lock that is taken and given back once each, though it reaches one node after another", () => {
    holds.observe("r", seen(SILENT));
    holds.observe("r", seen({ verdict: "at_risk", votes: 3 }));
    at += 300;
    holds.observe("r", seen());
    at += 5000;
    holds.observe("r", seen({ verdict: "leftover", votes: 1 }));
    at += 300;
    holds.remove("r", gone(), false);
    expect(texts()).toEqual(["First seen, held on 5 of 5 nodes.", "Released or deleted before expiry."]);
  });

  test("tells of a lock that is put back where it was missing", () => {
    holds.observe("r", seen({ verdict: "at_risk", votes: 3 }));
    at += 2000;
    holds.observe("r", seen());
    expect(texts().at(-1)).toBe("Changed from at risk to held on 5 of 5 nodes.");
  });

  test("is bounded, by events and by resources; what is there now is not forgotten", () => {
    for (let index = 0; index < 60; index += 1) hold("r", 10, 20);
    expect(timeline()).toHaveLength(50);
    holds.observe("kept", seen());
    for (let index = 0; index < 5000; index += 1) hold(`r${index}`, 1);
    expect(timeline()).toEqual([]);
    expect(timeline("kept")).toHaveLength(1);
  });
});

test("a hold is counted even if its end is dated later after it was queued", () => {
  for (let index = 0; index < 5; index += 1) {
    const startedAt = at;
    hold("r", 10);
    holds.noteTiming(holds.listStates("r").at(-1) as HoldState, startedAt, at + 20);
    at += 2500;
    holds.settle(at);
  }
  expect(settled("r").usual.normal).toMatchObject({ holds: 5, longestMs: 30 });
});
