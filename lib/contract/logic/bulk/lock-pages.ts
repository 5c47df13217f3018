// Reads a list that is longer than one page. Behind a load balancer, each page may come from another console.

import { mayLackLocks } from "../../schemas/cluster/gaps";
import type { LockList, LockState } from "../../schemas/locks/answers";
import { compareLocks } from "../locks/lock-order";

const PAGE_LOCKS = 1000;

type ReadPage = (range: {
  readonly sort: string;
  readonly limit: number;
  readonly cursor?: string;
}) => Promise<LockList>;

/**
 * The first `max` locks of a list, with the other fields of its first page.
 *
 * Only the console that gave the first page can continue an order in which locks move. If another one is asked, all
 * matches are read by name, which any console can continue, and sorted here with `compare`.
 */
export async function readLockPages(
  readPage: ReadPage,
  sort: string,
  max: number,
  compare: (a: LockState, b: LockState) => number = compareLocks(sort),
): Promise<LockList> {
  let list = await readPage({ sort, limit: Math.min(max, PAGE_LOCKS) });
  try {
    while (list.nextCursor !== null && list.locks.length < max) {
      const limit = Math.min(max - list.locks.length, PAGE_LOCKS);
      list = append(list, await readPage({ sort, limit, cursor: list.nextCursor }));
    }
  } catch (error) {
    // The same query was valid without the cursor.
    if ((error as { readonly code?: string }).code !== "invalid_request") throw error;
    return readByName(readPage, max, compare);
  }
  // Locks come and go between pages.
  return { ...list, total: list.nextCursor === null ? list.locks.length : Math.max(list.total, list.locks.length + 1) };
}

async function readByName(
  readPage: ReadPage,
  max: number,
  compare: (a: LockState, b: LockState) => number,
): Promise<LockList> {
  const range = { sort: "resource", limit: PAGE_LOCKS };
  const keepFirst = (all: LockList): LockList => ({ ...all, locks: all.locks.toSorted(compare).slice(0, max) });
  let list = await readPage(range);
  let total = list.locks.length;
  while (list.nextCursor !== null) {
    const page = await readPage({ ...range, cursor: list.nextCursor });
    total += page.locks.length;
    list = append(list.locks.length > 2 * max ? keepFirst(list) : list, page);
  }
  return { ...keepFirst(list), total };
}

/** One page from a console that has not read every key makes the whole list incomplete. */
function append(list: LockList, { locks, total, nextCursor, scan }: LockList): LockList {
  return {
    ...list,
    locks: list.locks.concat(locks),
    total,
    nextCursor,
    scan: mayLackLocks(list.scan) ? list.scan : scan,
  };
}
