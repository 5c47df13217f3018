import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareNames, listQuery, locksQuerySchema, nameInSearch, searchedName, splitSearch } from "@/lib/contract";
import type { LockStore } from "@/lib/locks/diagnose/lock-store";
import { pageOf } from "@/lib/locks/query/page";
import { contextAt, newLockStore, statesAt } from "../diagnose/lock-store-rig";

const NAMES = ["App\\Jobs\\Sync7", "lock:import:9", "lock:import:10", "old:lock:import:3", "order:1:lock", "what?now"];

function hold(names: readonly string[], store: LockStore = newLockStore()): LockStore {
  for (const name of names) store.judge(name, statesAt(1000, "t@9000 t@9000 t@9000 - -"), contextAt(1000));
  return store;
}

function find(store: LockStore, query: object): string[] {
  const { locks } = pageOf(store, locksQuerySchema.parse({ sort: "resource", ...query }), contextAt(1000));
  return locks.map(({ resource }) => resource);
}

test.each([
  [{ q: "lock:import:*" }, ["lock:import:9", "lock:import:10"]],
  [{ q: "LOCK:import:?" }, ["lock:import:9"]],
  [{ q: "*import:[13]*" }, ["lock:import:10", "old:lock:import:3"]],
  [{ q: "App\\Jobs\\*" }, ["App\\Jobs\\Sync7"]],
  [{ q: "t?n" }, ["what?now"]],
  [{ q: "import", exclude: "old *:10" }, ["lock:import:9"]],
  [{ q: "order", exclude: '""' }, ["order:1:lock"]],
])("the search %j finds %j, among present locks and recorded names", (search, found) => {
  expect(find(hold(NAMES), search)).toEqual(found);
  const part = nameInSearch(search.q).toLowerCase();
  expect(NAMES.filter((name) => name.toLowerCase().includes(part)).filter(searchedName(search))).toEqual(found);
});

test("a qualifier excludes as it includes", () => {
  expect(find(hold(NAMES), { exclude: "ttl>1s" })).toEqual([]);
  expect(find(hold(NAMES), { exclude: "no-expiry" })).toEqual(NAMES);
});

test.each([
  ["client:acme", [1], "import:client:acme"],
  ["*:eu,*:us", [1, 0], "import:1:eu"],
  ["*:us, *:eu,", [0, 1], "import:1:eu"],
  ["import:[1,2]:eu", [1], "import:1:eu"],
  ['"a b","c,d"', [0, 1], "import:c,d"],
  ["verdict:split,possibly held,revoked", [0, 1], "import:revoked"],
])("the exclusion %s spares %j locks", (exclude, counts, name) => {
  const query = locksQuerySchema.parse({ q: "import", exclude, count: "excluded" });
  const { locks, excluded } = pageOf(hold([name, "import:3:c", "other:eu"]), query, contextAt(1000));
  expect([locks.map(({ resource }) => resource), excluded?.map(({ count }) => count)]).toEqual([
    ["import:3:c"],
    counts,
  ]);
});

test.each(["node:7:lock", "client:acme:lock", "holder:9", "verdict:12", "evidence:4:lock", "revoked"])(
  "%s is found by its name, which looks like a filter",
  (name) => expect(find(hold([name, `${name}2`]), { q: name })).toEqual([name]),
);

test("a family as a pattern matches its names, whatever characters they have", () => {
  for (const name of [...NAMES, "job[7]:lock", "job:2026-01-31:9", "get:https://example.test/?a=1:lock"]) {
    const store = hold([name]);
    const family = store.holds.families.find(name);
    expect(find(store, { family, pattern: family })).toEqual([name]);
  }
});

test("the list of a family follows a merge", () => {
  const store = hold([...NAMES, "tenant:aa:sync", "tenant:ab:sync"]);
  expect(find(store, { family: "lock:import:*" })).toEqual(["lock:import:9", "lock:import:10"]);
  expect(find(store, { family: "tenant:aa:sync" })).toEqual(["tenant:aa:sync"]);
  expect(find(store, { family: "tenant:*:sync" })).toEqual([]);
  store.holds.families.add(["tenant:*:sync"]);
  for (const family of ["tenant:*:sync", "tenant:aa:sync"])
    expect(find(store, { family })).toEqual(["tenant:aa:sync", "tenant:ab:sync"]);
});

test("in a search box, a minus excludes unless it is quoted or inside a word", () => {
  expect(splitSearch('a-b -c "-d" - -"e f" -verdict:at risk "g -h"')).toEqual({
    q: 'a-b "-d" - "g -h"',
    exclude: 'c "e f" verdict:at risk',
  });
  expect(listQuery({ q: "-a", family: "b:*", preset: "all", sort: "since" })).toBe("sort=since&exclude=a&family=b%3A*");
});

test("numbers sort by their value, and all names have one order", async () => {
  const sorted = ["a", "a0", "a00", "a2", "a2b", "a02", "a10", "a99999999999999999998", "a99999999999999999999", "ab"];
  expect(sorted.toReversed().sort(compareNames)).toEqual(sorted);
  const name = fc.string({ unit: fc.constantFrom("0", "1", "9", "-", "a"), maxLength: 5 });
  const isOrdered = (names: string[]): boolean =>
    names
      .sort(compareNames)
      .every((a, at) => names.slice(at + 1).every((b) => compareNames(a, b) < 0 && compareNames(b, a) > 0));
  await fc.assert(fc.property(fc.uniqueArray(name, { minLength: 10 }), isOrdered), { seed: 1 });
});
