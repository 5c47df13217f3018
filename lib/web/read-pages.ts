import { type ListFilter, type LockList, type LockState, type LocksQuery, listQuery } from "@/lib/contract";
import { call } from "./request";

interface ReadPages {
  readonly locks: readonly LockState[];
  /** False if `pagesMax` was reached. */
  readonly isWhole: boolean;
  readonly last: LockList;
}

/** @param list filter and order, as `listQuery` encodes them @throws ApiError */
export function readPage(list: string, range: Pick<LocksQuery, "limit" | "offset" | "cursor">): Promise<LockList> {
  return call("GET /locks", { query: { ...Object.fromEntries(new URLSearchParams(list)), ...range } });
}

/**
 * The first locks that match, in order, and the number of all that match.
 *
 * @param max 1000 at most
 * @throws ApiError
 */
export async function readFirstLocks(
  asked: ListFilter,
  max: number,
): Promise<{ readonly locks: readonly LockState[]; readonly total: number }> {
  const { locks, total, nextCursor } = await readPage(listQuery(asked), { limit: max });
  // A released lock stays in the list for a moment.
  const present = locks.filter(({ verdict }) => verdict !== "free");
  return { locks: present, total: nextCursor === null ? present.length : total };
}

/**
 * Reads a list page by page. The server keeps the order of the first page, so no lock that exists all the time is missed.
 *
 * @param pageLocks rows of a page, 1000 at most
 * @throws ApiError
 */
export async function readPages(asked: ListFilter, pageLocks: number, pagesMax: number): Promise<ReadPages> {
  const list = listQuery(asked);
  const locks = new Map<string, LockState>();
  let page = await readPage(list, { limit: pageLocks });
  for (let pages = 1; ; pages += 1) {
    for (const lock of page.locks) locks.set(lock.id, lock);
    const { nextCursor } = page;
    if (nextCursor === null || pages >= pagesMax) {
      return { locks: [...locks.values()], isWhole: nextCursor === null, last: page };
    }
    page = await readPage(list, { limit: pageLocks, cursor: nextCursor });
  }
}
