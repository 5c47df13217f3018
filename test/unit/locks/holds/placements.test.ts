import { beforeEach, expect, test } from "vitest";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import { contextAt, statesAt, viewOf } from "../diagnose/lock-store-rig";

// Where the form of a key does not say whether its client asks a majority, the locks named like it do.

let store: LockStore;
let now: number;
beforeEach(() => {
  store = new LockStore({ listsEverything: true, isShared: true, maxTtlMs: null });
  now = 1000;
});

function read(resource: string, text: string): string {
  now += 10;
  const recognition = { id: "uuid", label: "x", confidence: "possible", holderLabel: null, locksOn: "either" } as const;
  const states = statesAt(now, text).map((state) =>
    state.key === null ? state : { ...state, key: { ...state.key, recognition } },
  );
  store.judge(resource, states, contextAt(now));
  return viewOf(store, resource, states, contextAt(now)).verdict;
}

const onMost = (token: string) =>
  [0, 1, 2, 3]
    .map(() => `${token}@90000`)
    .join(" ")
    .concat(" -");

test("a lock that was judged before its like were known is judged again", () => {
  expect(read("orders:0", "u@90000 - - - -")).toBe("held");
  for (const number of [1, 2, 3, 4, 5, 6]) read(`orders:${number}`, onMost(`t${number}`));
  const due = new Set<string>();
  for (let look = 0; look < 20; look += 1) {
    now += 500;
    for (const resource of store.takeDue(now)) due.add(resource);
  }
  expect([...due]).toEqual(["orders:0"]);
  expect(read("orders:0", "u@90000 - - - -")).toBe("leftover");
});

test("in doubt it is held: some here and some there, or one that was extended where it is alone", () => {
  for (const number of [1, 2, 3, 4, 5]) read(`mixed:${number}`, onMost(`t${number}`));
  for (const number of [6, 7]) read(`mixed:${number}`, `u${number}@90000 - - - -`);
  for (const number of [1, 2, 3, 4, 5]) read(`mine:${number}`, onMost(`t${number}`));
  expect(read("mine:6", "u@90000 - - - -")).toBe("leftover");
  now += 1000;
  expect(read("mine:6", "u@95000 - - - -")).toBe("held");
  expect(read("mine:7", "v@95000 - - - -")).toBe("held");
});
