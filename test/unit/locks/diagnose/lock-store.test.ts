import { beforeEach, describe, expect, test, vi } from "vitest";
import { monotonicMs } from "@/lib/engine/core";
import { LockStore, type Recheck } from "@/lib/locks/diagnose/lock-store";
import type { ViewContext } from "@/lib/locks/observe/context";
import type { NodeKeyState } from "@/lib/locks/observe/mirror/key-state";
import { contextAt, judged, newLockStore, onAll, statesAt, timelineOf } from "./lock-store-rig";

let store: LockStore;
let now: number;
beforeEach(() => {
  store = newLockStore();
  now = 1000;
});

const AT_ONCE: Recheck = { kind: "none" };

function judge(text: string, recheck: Recheck = { kind: "second_reading" }, resource = "r") {
  return judgeAgain(statesAt(now, text), {}, recheck, resource);
}

/** Judges what was read before, as of now. */
function judgeAgain(
  known: readonly NodeKeyState[],
  more: Partial<ViewContext> = {},
  recheck: Recheck = AT_ONCE,
  resource = "r",
) {
  return judged(store, resource, known, { ...contextAt(now), ...more }, recheck);
}

describe("what is published", () => {
  test("a new lock at once, and then no mere countdown", () => {
    expect(judge("t@9000 t@9000 t@9000 t@9000 t@9001")).toMatchObject({ kind: "changed", view: { verdict: "held" } });
    now += 2000;
    expect(judge("t@9000 t@9002 t@8999 t@9000 t@9001").kind).toBe("same");
  });

  test("a renewal, once, also when nodes follow one after another", () => {
    judge(onAll("t@5000"));
    now += 1000;
    expect(judge("t@8000 t@8000 t@5000 t@5000 t@5000")).toMatchObject({ kind: "changed", view: { renewals: 0 } });
    expect(judge("t@8000 t@8001 t@8002 t@8000 t@8000")).toMatchObject({ kind: "changed", view: { renewals: 1 } });
    expect(timelineOf(store, now).map(({ kind }) => kind)).toEqual(["seen", "renewed"]);
  });

  test("an acquire that reaches one node after another, which is no renewal", () => {
    judge("t@9000 t@9000 t@9000 - -", AT_ONCE);
    expect(judge("t@9000 t@9000 t@9000 t@9600 t@9700")).toMatchObject({ kind: "changed", view: { renewals: 0 } });
  });

  test("a shortened expiry, which is no renewal", () => {
    judge(onAll("t@9000"));
    expect(judge(onAll("t@4000"))).toMatchObject({ kind: "changed", view: { renewals: 0 } });
  });

  test("an expiry that a slow reply had dated too early", () => {
    const slow = statesAt(now, onAll("t@9000")).map((state) => ({
      ...state,
      key: state.key && { ...state.key, receivedAt: monotonicMs(4000) },
    }));
    now = 4000;
    judgeAgain(slow);
    expect(judge(onAll("t@12000"))).toMatchObject({ kind: "changed", view: { renewals: 0 } });
  });

  test("a hand-over, which begins a new age", () => {
    judge(onAll("t@9000"));
    now += 500;
    const next = judge(onAll("u@9000"));
    expect(next).toMatchObject({ kind: "changed", view: { firstSeenAt: 5000 + now, renewals: 0 } });
    expect(timelineOf(store, now).at(-1)?.kind).toBe("handed_over");
  });

  test("an alarming verdict only when a second look agrees", () => {
    const first = judge("t@9000 t@9000 - - -");
    if (first.kind !== "unconfirmed") throw new Error(`published as ${first.kind}`);
    expect(store.rows.all.size).toBe(0);
    now += 60;
    expect(judge("t@9000 t@9000 u@9000 - -", { kind: "same_finding", finding: first.finding }).kind).toBe(
      "unconfirmed",
    );
    expect(judge("t@9000 t@9000 - - -", { kind: "same_finding", finding: first.finding })).toMatchObject({
      kind: "changed",
      view: { verdict: "leftover" },
    });
  });

  test("no alarm for an acquire that was under way", () => {
    expect(judge("t@9000 t@9000 - - -").kind).toBe("unconfirmed");
    now += 60;
    expect(judge(onAll("t@9000"))).toMatchObject({ view: { verdict: "held" } });
  });

  test("what the console itself did, without a second look", () => {
    expect(judge("t@9000 t@9000 - - -", AT_ONCE)).toMatchObject({ kind: "changed", view: { verdict: "leftover" } });
  });

  test("silent nodes, with what the others say", () => {
    judge(onAll("t@9000"));
    expect(judge("t@9000 t@9000 ? ? ?")).toMatchObject({ view: { verdict: "possibly_held", votes: 2 } });
  });

  test("the end: released before its time, or over", () => {
    judge(onAll("t@9000"));
    expect(judge(onAll("-"))).toEqual({ kind: "removed" });
    expect(timelineOf(store, now).at(-1)?.text).toContain("Released or deleted");
    judge(onAll("u@9000"));
    now = 9001;
    judge(onAll("-"));
    expect(timelineOf(store, now).at(-1)?.text).toContain("Expired");
  });

  test("an expiry as such, although the TTL came in a slow reply", () => {
    const slow = statesAt(now, onAll("t@9000")).map((state) => ({
      ...state,
      key: state.key && { ...state.key, receivedAt: monotonicMs(now + 150) },
    }));
    judgeAgain(slow);
    now = 9001;
    judge(onAll("-"));
    expect(timelineOf(store, now).map(({ kind }) => kind)).toEqual(["seen", "expired"]);
  });

  test("a moment's silence of most nodes at once, but not in the timeline; a key that is gone is there", () => {
    const all = onAll("t@9000");
    judge(all);
    const silent = statesAt(now, all).map((state, index) =>
      index < 3 ? { ...state, silent: "silent for 96 ms" } : state,
    );
    now += 100;
    expect(judgeAgain(silent)).toMatchObject({ kind: "changed", view: { verdict: "possibly_held" } });
    now += 100;
    expect(judge(all)).toMatchObject({ kind: "changed", view: { verdict: "held" } });
    now += 2500;
    expect(store.takeDue(now)).toEqual([]);
    judge("t@9000 t@9000 t@9000 - -", AT_ONCE);
    const texts = timelineOf(store, now).map(({ text }) => text);
    expect(texts).toEqual(["First seen, held on 5 of 5 nodes.", "Changed from held to at risk on 3 of 5 nodes."]);
  });

  test("keys that run out one after another are no silence", () => {
    judge("t@9000 t@9000 t@9000 t@4000 t@4000");
    now = 4500;
    judge("t@9000 t@9000 t@9000 t@4000 t@4000", AT_ONCE);
    expect(timelineOf(store, now).at(-1)?.text).toBe("Changed from held to at risk on 3 of 5 nodes.");
  });

  test("nothing that does not look like a lock, unless everything is to be listed", () => {
    store = new LockStore({ listsEverything: false, maxTtlMs: null });
    const text = statesAt(1000, "t - - - -").map((state) => ({
      ...state,
      key: state.key && { ...state.key, valueKind: "other" as const },
    }));
    expect(store.judge("greeting", text, contextAt(1000)).kind).toBe("same");
    expect(judge("t@9000 t@9000 t@9000 - -", AT_ONCE)).toMatchObject({ view: { layout: { id: "redlock-unknown" } } });
  });
});

describe("what nobody touched", () => {
  let known: NodeKeyState[];
  beforeEach(() => {
    known = statesAt(now, "t@9000 t@9000 t@9000 t@9000 t@8800");
    judgeAgain(known);
    now += 500;
  });

  test("is not judged again, however often its nodes' states change", () => {
    const observe = vi.spyOn(store.holds, "observe");
    for (let look = 0; look < 10; look += 1) {
      now += 100;
      const again = known.map((state) => ({ ...state, roundTripMs: look }));
      expect(judgeAgain(again)).toEqual({ kind: "same" });
    }
    expect(observe).not.toHaveBeenCalled();
    judgeAgain(statesAt(now, "t@9000 t@9000 t@9000 t@9000 t@8800"));
    expect(observe).toHaveBeenCalledTimes(1);
  });

  test("is another once the time of a key is over", () => {
    now = 8801;
    expect(judgeAgain(known)).toMatchObject({ kind: "changed", view: { votes: 4 } });
    now = 9001;
    expect(judgeAgain(known)).toMatchObject({ kind: "removed" });
  });

  test("is another when a node's word no longer counts, and when it does again", () => {
    const silent = known.map((state, index) => (index === 1 ? { ...state, silent: "no answer" } : state));
    expect(judgeAgain(silent)).toMatchObject({ kind: "changed", view: { votes: 4 } });
    expect(judgeAgain(known)).toMatchObject({ kind: "changed", view: { votes: 5 } });
  });

  test("is another when a node is in quarantine, or too few vote to extend it", () => {
    const quarantined = { isQuarantined: (node: string) => node === "b" };
    expect(judgeAgain(known, quarantined)).toMatchObject({ kind: "changed", view: { verdict: "held" } });
    expect(judgeAgain(known, quarantined)).toEqual({ kind: "same" });
    expect(judgeAgain(known, { votingNodes: 2 })).toMatchObject({ kind: "changed", view: { verdict: "at_risk" } });
    expect(judgeAgain(known, { votingNodes: 4 })).toMatchObject({ kind: "changed", view: { verdict: "held" } });
  });

  test("is judged when time has added to the evidence", () => {
    for (let count = 0; count < 5; count += 1) {
      judge(onAll("t@900000"), AT_ONCE, "r:1");
      now += 100;
      judge(onAll("-"), AT_ONCE, "r:1");
    }
    store.holds.settle(now, true);
    const long = statesAt(now, onAll("u@900000"));
    judgeAgain(long, {}, AT_ONCE, "r:1");
    now += 30_000;
    const judged = judgeAgain(long, {}, AT_ONCE, "r:1");
    expect(judged).toMatchObject({ kind: "changed", view: { evidence: [{ kind: "held_long" }] } });
  });
});

test("a listed lock moves to a merged family whose name is as long as its own", () => {
  const names = [..."ghijklmnopqrstuvwxyzGHIJ"].map((letter) => `lock:${letter}`);
  for (const name of names) judge(onAll("t@600000"), AT_ONCE, name);
  for (const end = now + 30_000; now < end; now += 1000)
    for (const name of store.takeDue(now)) judgeAgain(store.statesOf(name), {}, AT_ONCE, name);
  expect(names.map((name) => store.rows.all.get(name)?.family)).toEqual(names.map(() => "lock:*"));
});
