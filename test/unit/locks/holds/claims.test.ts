import { beforeEach, describe, expect, test } from "vitest";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import type { ViewContext } from "@/lib/locks/observe/context";
import type { LocksOn, ValueKind } from "@/lib/masters/layouts";
import { contextAt, statesAt, viewOf } from "../diagnose/lock-store-rig";

// What earlier readings prove of the client behind a key that is on too few nodes for a majority. Five nodes that others use, too.

let store: LockStore;
let now: number;
beforeEach(() => {
  store = new LockStore({ listsEverything: true, isShared: true, maxTtlMs: null });
  now = 1000;
});

/** Judges a reading a second after the last one. @param text as `statesAt` takes it */
function read(
  text: string,
  locksOn: LocksOn = "majority",
  more: Partial<ViewContext> = {},
  valueKind: ValueKind = "token",
): string {
  now += 1000;
  const mayRepeat = valueKind !== "token";
  const recognition = { id: "x", label: "x", confidence: "probable", holderLabel: null, locksOn, mayRepeat } as const;
  const states = statesAt(now, text).map((state) =>
    state.key === null ? state : { ...state, key: { ...state.key, recognition, valueKind } },
  );
  const context = { ...contextAt(now), ...more };
  store.judge("r", states, context);
  const { verdict, votes, holder } = viewOf(store, "r", states, context);
  return `${verdict} ${votes} ${holder?.fingerprint ?? "-"}`;
}

describe("an extension", () => {
  test("proves a holder whatever its layout, for as long as its key lasts", () => {
    expect(read("t@9000 - - - -")).toBe("leftover 1 t");
    expect(read("t@12000 - - - -")).toBe("held 1 t");
    expect(read("t@12000 - - - -")).toBe("held 1 t");
    expect(read("u@20000 - - - -")).toBe("leftover 1 u");
  });

  test("while a majority had the key proves nothing once most of it is gone", () => {
    read("t@9000 t@9000 t@9000 - -");
    read("t@12000 t@12000 t@12000 - -");
    expect(read("t@12000 - - - -")).toBe("leftover 1 t");
  });

  test("is none when an expiry is taken away, or shortened", () => {
    read("t@9000 - - - -");
    expect(read("t - - - -")).toBe("leftover 1 t");
    expect(read("t@9000 - - - -")).toBe("leftover 1 t");
  });

  test("counts at the second time where the clock of the node is wrong, since setting it back looks the same", () => {
    const isClockWrong = (node: string) => node === "a";
    read("t@9000 - - - -");
    expect(read("t@3600000 - - - -", "majority", { isClockWrong })).toBe("leftover 1 t");
    expect(read("t@3700000 - - - -", "majority", { isClockWrong })).toBe("held 1 t");
  });

  test("is taken back when the clock is found wrong right after it", () => {
    read("t@9000 - - - -");
    expect(read("t@3600000 - - - -")).toBe("held 1 t");
    expect(read("t@3600000 - - - -", "majority", { isClockWrong: () => true })).toBe("leftover 1 t");
  });
});

describe("a token whose form does not say where its client locks", () => {
  test("is held wherever its key is, also beside a node that does not answer", () => {
    expect(read("t@9000 - - - -", "either")).toBe("held 1 t");
    expect(read("?t@9000 - - - -", "either")).toBe("possibly_held 0 -");
  });

  test("is of a majority client once several nodes had it, and so it can be left over", () => {
    expect(read("t@9000 t@9000 - - -", "either")).toBe("leftover 2 t");
    expect(read("t@9000 - - - -", "either")).toBe("leftover 1 t");
  });

  test("is held on its own where different clients write the same value", () => {
    expect(read("t@9000 t@9000 - - -", "either", {}, "other")).toBe("held 2 t");
    read("t@9000 t@9000 t@9000 - -", "either", {}, "other");
    expect(read("t@9000 - - - -", "either", {}, "other")).toBe("held 1 t");
  });

  test("is split if it is a word on two nodes, beside another word on two", () => {
    expect(read("alice@9000 alice@9000 - bob@9000 bob@9000", "either", {}, "other")).toBe("split 2 -");
  });

  test("needs a quorum if it names a holder, as worker-7 does, and several nodes had it", () => {
    const readName = (text: string) => read(text, "either", {}, "identifier");
    expect(readName("t@90000 t@90000 t@90000 t@90000 t@90000")).toBe("held 5 t");
    expect(readName("t@90000 t@90000 ?t@90000 ?t@90000 ?t@90000")).toBe("possibly_held 2 t");
    expect(readName("t@90000 t@90000 - - -")).toBe("leftover 2 t");
    expect(readName("u@90000 - - - -")).toBe("held 1 u");
  });

  test("keeps its name beside another holder's on another server, whichever lasts longer", () => {
    expect(read("t@9000 u@8000 - - -", "either")).toBe("held 1 t");
    expect(read("t@9000 u@12000 - - -", "either")).toBe("held 1 t");
    expect(read("- u@12000 - - -", "either")).toBe("held 1 u");
  });
});

test("a node that may not vote is no vote, not free, and proves nothing", () => {
  const notCounted = (node: string) => (node === "b" ? "a replica" : null);
  expect(read("t@9000 t@9000 - - -", "majority", { notCounted })).toBe("leftover 1 t");
  expect(read("t@9000 t@9000 t@9000 - -", "majority", { notCounted })).toBe("leftover 2 t");
  expect(read("t@9000 t@9000 t@9000 t@9000 -", "majority", { notCounted })).toBe("at_risk 3 t");
  expect(read("u@9000 u@9000 - - -", "either", { notCounted })).toBe("held 1 u");
});

test("where fewer nodes than a quorum may vote, nobody can say that a lock is free", () => {
  const notCounted = (node: string) => (node < "d" ? "a replica" : null);
  expect(read("- - - t@9000 -", "majority", { notCounted })).toBe("possibly_held 1 t");
  expect(read("- - - t@9000 t@9000", "majority", { notCounted })).toBe("possibly_held 2 t");
});

test("nobody can tell what a key on a replica of a master outside the list is worth", () => {
  const notCounted = (node: string) => (node === "b" ? "a replica" : null);
  const more = { notCounted, hasVotesOfOthers: (node: string) => node === "b" };
  expect(read("t@9000 t@9000 t@9000 - -", "majority", more)).toBe("possibly_held 2 t");
  expect(read("t@9000 - t@9000 - -", "majority", more)).toBe("leftover 2 t");
  expect(read("- t@9000 - - -", "majority", more)).toBe("leftover 0 -");
  expect(read("- u@9000 - - -", "either", more)).toBe("held 1 u");
});

describe.each(["majority", "either"] as const)("a renewal on a minority, layout %s", (locksOn) => {
  const ALL = "t@20000 t@20000 t@20000 t@20000 t@20000";

  test.each([
    ["three nodes stopped", ALL, "t@N t@N ?t@20000 ?t@20000 ?t@20000", "possibly_held 2 t"],
    ["three nodes lost the key", ALL, "t@N t@N - - -", "leftover 2 t"],
    ["four nodes lost the key", ALL, "t@N - - - -", "leftover 1 t"],
    ["three nodes were down from the start", "t@20000 t@20000 ? ? ?", "t@N t@N ? ? ?", "possibly_held 2 t"],
    ["four nodes were down from the start", "t@20000 ? ? ? ?", "t@N ? ? ? ?", "possibly_held 1 t"],
    ["its client may use only two nodes", "t@20000 t@20000 - - -", "t@N t@N - - -", "possibly_held 2 t"],
  ])("neither holds the lock nor counts when %s", (_, first, later, expected) => {
    read(first, locksOn);
    for (const end of ["25000", "30000"]) expect(read(later.replaceAll("N", end), locksOn)).toBe(expected);
    expect(store.holds.factsOf("r")).toMatchObject({ renewals: 0, lastRenewedAt: null });
  });

  test("counts once, when it reaches a quorum", () => {
    read(ALL, locksOn);
    read("t@30000 t@30000 t@20000 t@20000 t@20000", locksOn);
    expect(store.holds.factsOf("r").renewals).toBe(0);
    read("t@30000 t@30000 t@30000 t@20000 t@20000", locksOn);
    const renewedAt = now;
    read("t@30000 t@30000 t@30000 t@30000 t@30000", locksOn);
    expect(store.holds.factsOf("r")).toMatchObject({ renewals: 1, lastRenewedAt: renewedAt });
  });
});

test("a single-server lock first seen during an outage is held once a quorum can be read, and through the next outage", () => {
  expect(read("t@9000 - ? ? ?", "either")).toBe("possibly_held 1 t");
  expect(read("t@9000 - - - -", "either")).toBe("held 1 t");
  expect(read("t@9000 - ? ? ?", "either")).toBe("held 1 t");
});
