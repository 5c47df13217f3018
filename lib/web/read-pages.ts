import { type ListFilter, type LockList, type LockState, type LocksQuery, listQuery } from "@/lib/contract";
import { call } from "./request";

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
