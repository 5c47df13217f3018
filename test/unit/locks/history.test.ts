import { beforeEach, describe, expect, test } from "vitest";
import type { AuditEntry } from "@/lib/contract";
import { namePatternOf } from "@/lib/contract";
import { History } from "@/lib/locks/timeline/history";
import type { Observation } from "@/lib/locks/timeline/observation";

test.each([
  ["orders:42", "orders:*"],
  ["shop:orders:2f1c-77ab", "shop:orders:*"],
  ["/jobs/nightly/7", "/jobs/nightly/*"],
  ["report.daily", "report.*"],
  ["lock-17", "lock-*"],
  ["nightly_job", "nightly_*"],
  ["nightly", null],
  [":42", null],
  ["orders:", "orders:*"],
])("%s is one of %s", (name, pattern) => {
  expect(namePatternOf(name)).toBe(pattern);
});

let history: History;
let at: number;
beforeEach(() => {
  history = new History();
  at = 1000;
});

function seen(more: Partial<Observation> = {}): Observation {
  const verdict = "held" as const;
  return {
    at,
    verdict,
    fingerprint: "aaaaaaaa",
    votes: 5,
    membership: 5,
    remainingMs: 9000,
    isRenewed: false,
    expiry: null,
    isPartlyUnknown: false,
    isFound: false,
    isRevoked: false,
    findClientName: null,
    ...more,
  };
}

/** Seen, renewed so many times, and gone after `ms`. */
function hold(resource: string, ms: number, renewals = 0): void {
  history.observe(resource, seen());
  for (let count = 0; count < renewals; count += 1) history.observe(resource, seen({ isRenewed: true }));
  at += ms;
  history.end(resource, { at, going: "released" });
}

function action(name: string, resource: string, more: Partial<AuditEntry> = {}): AuditEntry {
  const entry = { id: "1", correlationId: "1", at, phase: "outcome" as const, actor: "ann", action: name };
  const details = { fingerprint: "aaaaaaaa" };
  return { ...entry, target: resource, reason: "stuck", outcome: "expired", details, ...more };
}

const kinds = (resource: string) => history.timelineOf(resource).map(({ kind }) => kind);

describe("what is usual", () => {
  test("per name and per pattern of names, with renewals", () => {
    for (let index = 0; index < 10; index += 1) hold(`orders:${index}`, 100 + index, 2);
    for (let index = 0; index < 5; index += 1) hold("orders:7", 1000, 1);
    const { usual } = history.factsOf("orders:7");
    expect(usual.resource).toEqual({
      name: "orders:7",
      holds: 6,
      holdMs: { p50: 1000, p99: 1000 },
      renewals: { p50: 1, p99: 2 },
    });
    expect(usual.pattern).toMatchObject({ name: "orders:*", holds: 15, holdMs: { p50: 107, p99: 1000 } });
    expect(history.factsOf("orders:new").usual).toMatchObject({ resource: null, pattern: { holds: 15 } });
    expect(history.factsOf("other:7").usual).toEqual({ resource: null, pattern: null });
  });

  test("not known before five holds were seen", () => {
    for (let index = 0; index < 4; index += 1) hold("orders:7", 1000);
    expect(history.factsOf("orders:7").usual).toEqual({ resource: null, pattern: null });
  });

  test("and when the first renewal comes, where half of the holds are renewed", () => {
    const renewedAfter = (ms: number) => {
      history.observe("jobs:1", seen({ remainingMs: 30_000 }));
      at += ms;
      history.observe("jobs:1", seen({ remainingMs: 30_000, isRenewed: true }));
      at += 9000;
      history.observe("jobs:1", seen({ remainingMs: 30_000, isRenewed: true }));
      history.end("jobs:1", { at, going: "released" });
    };
    for (const ms of [9000, 10_000, 10_000, 10_000]) renewedAfter(ms);
    expect(history.factsOf("jobs:2").renewing).toBeNull();
    renewedAfter(12_000);
    const renewing = { name: "jobs:*", holds: 5, atPercent: { p50: 33, p99: 40 } };
    expect(history.factsOf("jobs:2").renewing).toEqual(renewing);
    for (let index = 0; index < 5; index += 1) hold("jobs:3", 100);
    expect(history.factsOf("jobs:2").renewing).toBeNull();
    expect(history.factsOf("jobs:1").renewing).toMatchObject({ name: "jobs:1", holds: 5 });
  });

  test("patterns are bounded", () => {
    for (let index = 0; index < 5; index += 1) hold("first:1", 10);
    for (let index = 0; index < 500; index += 1) hold(`p${index}:1`, 10);
    expect(history.factsOf("first:2").usual.pattern).toBeNull();
  });

  test("a hold that an operator cut short does not count", () => {
    for (let index = 0; index < 5; index += 1) hold("orders:7", 10);
    hold("orders:7", 3_600_000);
    expect(history.factsOf("orders:7").usual.resource?.holdMs.p99).toBe(3_600_000);
    history.noteAction(action("lock.force_expired", "orders:7"));
    expect(history.factsOf("orders:7").usual.resource).toMatchObject({ holds: 5, holdMs: { p99: 10 } });
    expect(history.factsOf("orders:7").usual.pattern).toMatchObject({ holds: 5, holdMs: { p99: 10 } });
  });
});

describe("the timeline", () => {
  test("tells a release from an expiry", () => {
    hold("r", 100);
    history.observe("r", seen());
    history.end("r", { at, going: "expired" });
    expect(kinds("r")).toEqual(["seen", "released", "seen", "expired"]);
  });

  test("names the operator instead of a release, where the record speaks of it", () => {
    hold("r", 100);
    history.noteAction(action("lock.force_expired", "r"));
    expect(kinds("r")).toEqual(["seen", "forced"]);
    expect(history.timelineOf("r").at(-1)?.text).toBe("Force-expired by ann: “stuck”.");
  });

  test("a force-expire that is reported after the next hold replaces only its own release", () => {
    hold("r", 100);
    const forced = { ...action("lock.force_expired", "r"), at };
    at += 1000;
    hold("r", 100);
    history.noteAction(forced);
    expect(kinds("r")).toEqual(["seen", "forced", "seen", "released"]);
  });

  test.each([
    ["an intent", { phase: "intent" as const }],
    ["a refusal", { outcome: "refused: lock_changed" }],
    ["one that changed nothing", { outcome: "none" }],
    ["another verb", { action: "lock.extended" }],
  ])("is not changed by %s", (_, more) => {
    hold("r", 100);
    history.noteAction(action("lock.force_expired", "r", more));
    expect(kinds("r")).toEqual(["seen", "released"]);
  });

  test("a revoke: what it leaves behind is handed over to nobody and no hold", () => {
    for (let index = 0; index < 5; index += 1) hold("r", 10);
    history.observe("r", seen());
    at += 700;
    history.observe("r", seen({ fingerprint: "bbbbbbbb", isRevoked: true }));
    history.noteAction(action("lock.revoked", "r", { outcome: "revoked" }));
    at += 9000;
    history.end("r", { at, going: "expired" });
    expect(kinds("r").slice(-4)).toEqual(["seen", "seen", "revoked", "expired"]);
    expect(history.factsOf("r").usual.resource).toMatchObject({ holds: 5, holdMs: { p99: 10 } });
  });

  test.each([100, 5000])("a token is an acquisition only once it has a quorum, after %d ms", (ms) => {
    history.observe("r", seen());
    history.observe("r", seen({ fingerprint: "bbbbbbbb", verdict: "leftover", votes: 2 }));
    expect(history.timelineOf("r")[1]).toMatchObject({ kind: "seen", isAcquisition: false });
    at += ms;
    history.observe("r", seen({ fingerprint: "bbbbbbbb" }));
    expect(history.timelineOf("r")[1]?.isAcquisition).toBe(true);
  });

  test("a lock that was freed during an outage does not expire later", () => {
    history.observe("r", seen());
    history.observe("r", seen({ verdict: "free", fingerprint: null, votes: 0, isPartlyUnknown: true }));
    history.end("r", { at: at + 9000, going: "expired" });
    expect(kinds("r")).toEqual(["seen", "verdict"]);
  });

  test("names a client whose record is read after its release", () => {
    let name: string | undefined;
    history.observe("r", seen({ findClientName: () => name }));
    history.end("r", { at, going: "released" });
    name = "mailer";
    history.settle(at + 1000);
    expect(history.timelineOf("r")[0]?.clientName).toBe("mailer");
  });

  test("has no silence that is over within two seconds: who hears late has not seen anything happen", () => {
    history.observe("r", seen());
    for (const ms of [400, 1900]) {
      history.observe("r", seen({ verdict: "possibly_held", votes: 1, isPartlyUnknown: true }));
      at += ms;
      history.settle(at);
      history.observe("r", seen({ isPartlyUnknown: true }));
    }
    at += 5000;
    history.settle(at);
    expect(kinds("r")).toEqual(["seen"]);
  });

  test("has a silence that lasts, with the moment it began, and its end", () => {
    history.observe("r", seen());
    history.observe("r", seen({ verdict: "possibly_held", votes: 1, isPartlyUnknown: true }));
    at += 2000;
    history.settle(at);
    expect(history.timelineOf("r").at(-1)).toMatchObject({
      at: 1000,
      text: "Changed from held to unknown on 1 of 5 nodes.",
    });
    history.observe("r", seen({ isPartlyUnknown: true }));
    at += 2000;
    history.settle(at);
    expect(history.timelineOf("r").map(({ text }) => text)).toEqual([
      "First seen, held on 5 of 5 nodes.",
      "Changed from held to unknown on 1 of 5 nodes.",
      "Changed from unknown to held on 5 of 5 nodes.",
    ]);
  });

  test("counts a silence from one token to the next state of the keys: what a short one hid is told against what was before it", () => {
    history.observe("r", seen());
    history.observe("r", seen({ verdict: "possibly_held", votes: 1, isPartlyUnknown: true }));
    at += 500;
    history.observe("r", seen({ verdict: "at_risk", votes: 3 }));
    expect(history.timelineOf("r").at(-1)?.text).toBe("Changed from held to at risk on 3 of 5 nodes.");
    at += 2000;
    history.observe("r", seen({ verdict: "possibly_held", votes: 2, isPartlyUnknown: true }));
    at += 500;
    history.end("r", { at, going: "released" });
    expect(kinds("r")).toEqual(["seen", "verdict", "released"]);
  });

  test("tells of a lock that is taken and given back once each, though it reaches one node after another", () => {
    const texts = () => history.timelineOf("r").map(({ text }) => text);
    history.observe("r", seen({ verdict: "possibly_held", votes: 1, isPartlyUnknown: true }));
    history.observe("r", seen({ verdict: "at_risk", votes: 3 }));
    at += 300;
    history.observe("r", seen());
    expect(texts()).toEqual(["First seen, held on 5 of 5 nodes."]);
    at += 5000;
    history.observe("r", seen({ verdict: "leftover", votes: 1 }));
    expect(texts()).toHaveLength(2);
    at += 300;
    history.end("r", { at, going: "released" });
    history.settle(at + 5000);
    expect(texts()).toEqual(["First seen, held on 5 of 5 nodes.", "Released or deleted before expiry."]);
  });

  test("tells of a lock that is put back where it was missing", () => {
    history.observe("r", seen({ verdict: "at_risk", votes: 3 }));
    at += 2000;
    history.observe("r", seen());
    expect(history.timelineOf("r").at(-1)?.text).toBe("Changed from at risk to held on 5 of 5 nodes.");
  });

  test("is bounded, by events and by resources; what is there now is not forgotten", () => {
    history.observe("kept", seen());
    for (let index = 0; index < 60; index += 1) history.observe("kept", seen({ isRenewed: true }));
    expect(history.timelineOf("kept")).toHaveLength(50);
    for (let index = 0; index < 5000; index += 1) history.observe(`r${index}`, seen());
    expect(history.timelineOf("kept")).toEqual([]);
    expect(history.factsOf("kept")).toMatchObject({ firstSeenAt: 1000, renewals: 60 });
  });
});
