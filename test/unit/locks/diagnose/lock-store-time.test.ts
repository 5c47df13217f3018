import { beforeEach, describe, expect, test } from "vitest";
import type { LockStore } from "@/lib/locks/diagnose/lock-store";
import { contextAt, judged, newLockStore, onAll, statesAt, timelineOf } from "./lock-store-rig";

let store: LockStore;
let now: number;
beforeEach(() => {
  store = newLockStore();
  now = 1000;
});

function judge(text: string, resource = "r") {
  return judged(store, resource, statesAt(now, text), contextAt(now));
}

describe("what only time shows", () => {
  const due = () => store.takeDue(now);

  test("an uneven expiry is published once it has lasted, not while an extension is on its way", () => {
    judge(onAll("t@9000"));
    now += 1000;
    expect(judge("t@20000 t@20000 t@9000 t@9000 t@9000")).toMatchObject({ view: { evidence: [] } });
    expect(due()).toEqual([]);
    now += 1000;
    expect(due()).toEqual(["r"]);
    const later = judge("t@20000 t@20000 t@9000 t@9000 t@9000");
    expect(later).toMatchObject({ kind: "changed", view: { evidence: [{ kind: "uneven_expiry" }] } });
    now += 500;
    expect(due()).toEqual([]);
    expect(judge(onAll("t@20000"))).toMatchObject({ view: { evidence: [] } });
  });

  test("an uneven expiry does not last while a busy console has not read what came after it", () => {
    const uneven = statesAt(1000, "t@20000 t@20000 t@9000 t@9000 t@9000");
    const judgeLate = (now: number, readUntil: number) =>
      judged(store, "r", uneven, { ...contextAt(now), readUntil: () => readUntil });
    judgeLate(1000, 100);
    expect(judgeLate(2500, 1200)).toEqual({ kind: "same" });
    expect(judgeLate(3400, 3300)).toMatchObject({ view: { evidence: [{ kind: "uneven_expiry" }] } });
  });

  test("two holders that are each read during an extension have no uneven expiry", () => {
    judge("t@20000 t@20000 t@9000 t@9000 t@9000");
    now += 1500;
    expect(judge("u@20000 u@20000 u@9000 u@9000 u@9000")).toMatchObject({ view: { evidence: [] } });
  });

  /** Holds of a name like that of `r:1`, each for so long. */
  function holdOthers(ms: number, times = 5): void {
    for (let count = 0; count < times; count += 1) {
      judge(onAll("t@9000000"), "r:2");
      now += ms;
      judge(onAll("-"), "r:2");
    }
    store.holds.settle(now, true);
  }
  const long = onAll("u@9000000");
  const dueSoon = () => {
    // Every lock is looked at within ten looks.
    for (let look = 0; look < 10; look += 1) {
      now += 500;
      const resources = due();
      if (resources.length > 0) return resources;
    }
    return [];
  };

  test("a lock is not called held too long while its release may be unread", () => {
    holdOthers(100);
    const states = statesAt(now, long);
    const [takenAt, after] = [now, 30_300];
    const judgeLate = (readUntil: number) =>
      judged(store, "r:1", states, { ...contextAt(now), readUntil: () => readUntil });
    judgeLate(now);
    now = takenAt + after;
    expect(judgeLate(takenAt + 100)).toEqual({ kind: "same" });
    now += 1000;
    expect(judgeLate(now)).toMatchObject({ view: { evidence: [{ kind: "held_long" }] } });
  });

  test("a lock that is held too long becomes a problem without any change on a node", () => {
    holdOthers(2000);
    judge(long, "r:1");
    now += 30_000;
    expect(due()).toEqual(["r:1"]);
    expect(judge(long, "r:1")).toMatchObject({ kind: "changed", view: { evidence: [{ kind: "held_long" }] } });
    expect(dueSoon()).toEqual([]);
  });

  test("what is usual has become longer: a lock that was held too long no longer is", () => {
    holdOthers(100);
    judge(long, "r:1");
    now += 30_000;
    due();
    expect(judge(long, "r:1")).toMatchObject({ view: { evidence: [{ kind: "held_long" }] } });
    holdOthers(20_000, 1);
    expect(dueSoon()).toEqual(["r:1"]);
    expect(judge(long, "r:1")).toMatchObject({ kind: "changed", view: { evidence: [] } });
    expect(dueSoon()).toEqual([]);
  });

  test("a lock of an hour that is not renewed is none", () => {
    judge(long, "r:1");
    now += 3_000_000;
    expect(dueSoon()).toEqual([]);
    expect(judge(long, "r:1")).toEqual({ kind: "same" });
  });
});

describe("a lock whose time is over while most nodes are silent", () => {
  const kinds = () => timelineOf(store, now).map(({ kind }) => kind);
  const seenAt = 6000;
  beforeEach(() => {
    judge(onAll("t@9000"));
    now = 8000;
    judge("t@9000 t@9000 ?t@9000 ?t@9000 ?t@9000");
    now = 9500;
    expect(judge("- - ? ? ?")).toMatchObject({ kind: "removed" });
  });

  test("is not said to have ended: its holder may have renewed it where nobody can look", () => {
    expect(kinds()).not.toContain("expired");
    expect(timelineOf(store, now).at(-1)?.text).toMatch(/^State unknown/);
  });

  test("is the one it was when the nodes still have it, held since it was seen first", () => {
    now = 12_000;
    expect(judge(onAll("t@19000"))).toMatchObject({ view: { firstSeenAt: seenAt } });
    expect(kinds().filter((kind) => kind === "seen")).toHaveLength(1);
  });

  test("is another one when they have another", () => {
    now = 12_000;
    expect(judge(onAll("u@19000"))).toMatchObject({ view: { firstSeenAt: 17_000 } });
    expect(kinds().at(-1)).toBe("seen");
  });
});

describe("a lock whose TTL runs out before it is read again", () => {
  test("stays as it is counted, without validity, because it may have been renewed", () => {
    judge("t@9000 t@9000 t@9000 t@30000 -");
    const lock = store.published("r", contextAt(20_000));
    expect(lock).toMatchObject({ verdict: "held", votes: 4, heldForAtLeastMs: 0, severity: null });
    expect(lock.nodes.map(({ remainingMs }) => remainingMs)).toEqual([0, 0, 0, 10_000, null]);
  });

  test("does not count as renewed on a minority", () => {
    judge("t@9000 t@9000 - - -");
    expect(store.published("r", contextAt(20_000)).verdict).toBe("leftover");
  });

  test("does not get back a key that had expired at its last reading", () => {
    judge("t@500 t@9000 t@9000 t@9000 t@9000");
    expect(store.published("r", contextAt(20_000)).votes).toBe(4);
  });
});

test("without a quorum, the locks that still have votes are listed first", () => {
  const outage = { released: "?t@9000 ?t@9000 ?t@9000 - -", working: "?t@9000 ?t@9000 ?t@9000 t@9000 t@9000" };
  for (const [resource, text] of Object.entries(outage)) {
    judge(onAll("t@9000"), resource);
    judged(store, resource, statesAt(now, text), contextAt(now, 2));
  }
  const rows = store.rows.list({ q: "", sort: "attention" }, contextAt(now, 2));
  expect(rows.map(({ resource }) => resource)).toEqual(["working", "released"]);
});
