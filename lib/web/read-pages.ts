import { type ListFilter, type LockList, type LockState, type LocksQuery, listQuery } from "@/lib/contract";
import { call } from "./request";

const PAGE_LOCKS = 1000;

/** @param list filter and order, as `listQuery` encodes them @throws ApiError */
export function readPage(list: string, range: Pick<LocksQuery, "limit" | "offset" | "cursor">): Promise<LockList> {
  return call("GET /locks", { query: { ...Object.fromEntries(new URLSearchParams(list)), ...range } });
}

/**
 * The first locks that match, in order, and the number of all that match.
 *
 * @throws ApiError
 */
export async function readFirstLocks(
  asked: ListFilter,
  max: number,
): Promise<{ readonly locks: readonly LockState[]; readonly total: number }> {
  const list = listQuery(asked);
  let { locks, total, nextCursor } = await readPage(list, { limit: Math.min(max, PAGE_LOCKS) });
  for (let read = PAGE_LOCKS; read < max && nextCursor !== null; read += PAGE_LOCKS) {
    const next = await readPage(list, { limit: Math.min(max - read, PAGE_LOCKS), cursor: nextCursor });
    locks = [...locks, ...next.locks];
    ({ total, nextCursor } = next);
  }
  // A released lock stays in the list for a moment.
  const present = locks.filter(({ verdict }) => verdict !== "free");
  return { locks: present, total: nextCursor === null ? present.length : total };
}
