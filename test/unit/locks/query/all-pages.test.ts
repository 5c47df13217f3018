import * as fc from "fast-check";
import { expect, test } from "vitest";
import { AppError, LOCK_SORTS, type LocksQuery, locksQuerySchema } from "@/lib/contract";
import { pageOf } from "@/lib/locks/query/page";
import { runs } from "../../../support/soak";
import { contextAt, newLockStore, onAll, statesAt } from "../diagnose/lock-store-rig";

// Pages of a list between which locks are renewed, taken over, given back and lost from sight.

const LIMIT = 4;
const LOCKS = 20;

/** What the nodes may say of a lock that is there all the time: held, at risk, possibly held, split, left over, without an end. */
const THERE = [
  "t@END t@END t@END t@END t@END",
  "t@END t@END t@END - -",
  "t@END t@END ? ? ?",
  "t@END t@END u@END - u@END",
];
const WORDS = [...THERE, "t@END - - - -", "u u u u u", "?t@END ?t@END t@END t@END t@END"];

const change = fc.record({
  index: fc.nat(LOCKS - 1),
  words: fc.constantFrom(...WORDS),
  lifeMs: fc.integer({ min: 100_000, max: 900_000 }),
});
/** What happens between two pages: many locks change at once when a node stops. */
const meanwhile = fc.record({
  changes: fc.array(change, { maxLength: LOCKS }),
  visitors: fc.array(fc.nat(9), { maxLength: 5 }),
  waitMs: fc.nat(5000),
  votingNodes: fc.constantFrom(5, 5, 2),
});

const listing = fc.record({
  sort: fc.constantFrom(...LOCK_SORTS.flatMap((column) => [column, `-${column}`])),
  filter: fc.constantFrom<object>(
    {},
    {},
    { verdict: "held,at_risk" },
    { verdict: "possibly_held" },
    { q: "is:problem" },
    { node: "a" },
  ),
});

test("a lock that is there all the time is on exactly one page, in every order and filter, whatever changes in between", async () => {
  await fc.assert(
    fc.property(listing, fc.array(meanwhile, { minLength: 12, maxLength: 12 }), ({ sort, filter }, steps) => {
      const store = newLockStore();
      let now = 1000;
      const judge = (resource: string, words: string, lifeMs = 500_000) =>
        store.judge(resource, statesAt(now, words.replaceAll("END", String(now + lifeMs))), contextAt(now));
      for (let index = 0; index < LOCKS; index += 1) judge(`lock:${index}`, WORDS[index % WORDS.length] ?? "");

      const query = (more: object): LocksQuery => locksQuerySchema.parse({ sort, ...filter, ...more });
      const names = (page: ReturnType<typeof pageOf>) => page.locks.map(({ resource }) => resource);
      let votingNodes = 5;
      const fitting = () => new Set(names(pageOf(store, query({ limit: "1000" }), contextAt(now, votingNodes))));

      let always = fitting();
      let page = pageOf(store, query({ limit: String(LIMIT) }), contextAt(now, votingNodes));
      const read = names(page);
      for (const { changes, visitors, waitMs, ...state } of steps) {
        if (page.nextCursor === null) break;
        now += waitMs;
        votingNodes = state.votingNodes;
        for (const { index, words, lifeMs } of changes) judge(`lock:${index}`, words, lifeMs);
        for (const visitor of visitors) judge(`a-visitor:${visitor}`, now % 2 === 0 ? onAll("v@END") : onAll("-"));
        const present = fitting();
        always = new Set([...always].filter((name) => present.has(name)));
        const more = { limit: String(LIMIT), cursor: page.nextCursor };
        page = pageOf(store, query(more), contextAt(now, votingNodes));
        read.push(...names(page));
      }
      expect(page.nextCursor).toBeNull();
      expect(read).toEqual([...new Set(read)]);
      expect(read).toEqual(expect.arrayContaining([...always]));
    }),
    { numRuns: runs(15, 600) },
  );
});

const storeOf = (count: number) => {
  const store = newLockStore();
  for (let index = 0; index < count; index += 1) {
    store.judge(`lock:${index}`, statesAt(1000, onAll("t@900000")), contextAt(1000));
  }
  return store;
};

test("locks that come to fit while the pages are read are on the following ones", () => {
  const store = storeOf(6);
  const query = { verdict: "at_risk", limit: "2" };
  const judge = (name: string) => store.judge(name, statesAt(1000, "t@900000 t@900000 t@900000 - -"), contextAt(1000));
  for (const name of ["lock:3", "lock:4", "lock:5"]) judge(name);
  const first = pageOf(store, locksQuerySchema.parse(query), contextAt(1000));
  judge("lock:0");
  const second = pageOf(store, locksQuerySchema.parse({ ...query, cursor: first.nextCursor ?? "" }), contextAt(1000));
  expect([first, second].flatMap(({ locks }) => locks.map(({ resource }) => resource))).toEqual([
    "lock:3",
    "lock:4",
    "lock:0",
    "lock:5",
  ]);
  expect(second).toMatchObject({ total: 4, nextCursor: null });
});

test("the same cursor brings the same page again: an answer may get lost", () => {
  const store = storeOf(9);
  const { nextCursor } = pageOf(store, locksQuerySchema.parse({ limit: "3" }), contextAt(1000));
  const next = () => pageOf(store, locksQuerySchema.parse({ limit: "3", cursor: nextCursor ?? "" }), contextAt(1000));
  expect(next()).toEqual(next());
});

test("programs that read only first pages do not take the order from one that reads on", () => {
  const store = storeOf(3000);
  const read = (cursor?: string) => pageOf(store, locksQuerySchema.parse({ limit: "1", cursor }), contextAt(1000));
  const second = read(read().nextCursor ?? "");
  for (let reads = 0; reads < 1500; reads += 1) read();
  expect(read(second.nextCursor ?? "").locks).toHaveLength(1);
});

test("a cursor that was not used for long, or is none of this console, is refused with the way out: no gap", () => {
  const store = storeOf(3);
  const read = (cursor: string | undefined, now: number) =>
    pageOf(store, locksQuerySchema.parse({ limit: "1", cursor }), contextAt(now));
  const cursor = read(undefined, 1000).nextCursor ?? "";
  expect(read(cursor, 500_000).locks).toHaveLength(1);
  const cursorOf = (parts: readonly unknown[]) => Buffer.from(JSON.stringify(parts)).toString("base64url");
  const [id] = JSON.parse(Buffer.from(cursor, "base64url").toString());
  for (const [given, now] of [
    [cursor, 1_200_000],
    [cursorOf(["verdict", 4, "lock:1"]), 1000],
    [cursorOf([id, -1]), 500_000],
    [cursorOf([id, 0.5]), 500_000],
  ] as const) {
    expect(() => read(given, now)).toThrow(AppError);
    expect(() => read(given, now)).toThrow(/Retry without a cursor/);
  }
});
