import { expect, test } from "vitest";
import { LOCK_SORTS, type LockList, locksQuerySchema, mayLackLocks, readLockPages } from "@/lib/contract";
import type { LockStore } from "@/lib/locks/diagnose/lock-store";
import { pageOf } from "@/lib/locks/query/page";
import { scanOf } from "../../../support/fakes/view-fixtures";
import { contextAt, newLockStore, onAll, statesAt } from "../diagnose/lock-store-rig";

const STATES = [
  onAll("t@9000"),
  "u@7000 u@7000 u@8000 - -",
  "t@5000 t@5000 u@5000 - u@5000",
  "v@6000 - - - -",
  onAll("u"),
];
const NAMES = Array.from({ length: 22 }, (_, id) => `lock:${(id * 7) % 22}`);

function createStore(names: readonly string[]): LockStore {
  const store = newLockStore();
  for (const [index, name] of names.entries())
    store.judge(name, statesAt(1000 + index, STATES[index % STATES.length] ?? ""), contextAt(1000 + index));
  return store;
}

function readPage(store: LockStore, query: object): LockList {
  return {
    ...pageOf(store, locksQuerySchema.parse({ q: "lock", ...query }), contextAt(1100)),
    readAt: 0,
    scan: scanOf(5),
  };
}

/** Short pages, from two consoles in turn. */
function createPair(names: readonly string[]): (range: object) => Promise<LockList> {
  const stores = [createStore(names), createStore(names)];
  return async (range) => readPage(stores.reverse()[0] as LockStore, { ...range, limit: 2 });
}

const namesOf = ({ locks }: LockList): string[] => locks.map(({ resource }) => resource);

test.each(LOCK_SORTS.flatMap((sort) => [sort, `-${sort}`]))("two consoles list by %s as one does", async (sort) => {
  for (const limit of [6, 100]) {
    const list = await readLockPages(createPair(NAMES), sort, limit);
    expect(namesOf(list)).toEqual(namesOf(readPage(createStore(NAMES), { sort, limit })));
    expect(list.total).toBe(NAMES.length);
  }
});

test.each(["x", "\u0001", "7"])("a name with thousands of %j can end a page", async (character) => {
  const names = [1, 2, 3, 4, 5].map((id) => `lock:${character.repeat(3000)}:${id}`);
  expect(namesOf(await readLockPages(createPair(names), "resource", 100))).toEqual(names);
});

test("a cursor by name is refused for another filter", () => {
  const store = createStore(NAMES);
  const { nextCursor: cursor } = readPage(store, { sort: "resource", limit: 2 });
  expect(() => readPage(store, { sort: "resource", q: "1", cursor })).toThrow("another query");
});

test("one page from a console that is still scanning makes the list incomplete", async () => {
  const read = createPair(NAMES);
  let pages = 0;
  const readWithGap = async (range: object): Promise<LockList> => {
    pages += 1;
    return { ...(await read(range)), scan: { ...scanOf(5), gaps: pages === 5 ? ["unread_keys"] : [] } };
  };
  expect(mayLackLocks((await readLockPages(readWithGap, "verdict", 100)).scan)).toBe(true);
});
