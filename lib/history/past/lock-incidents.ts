import { addPathId, type DoubleHolder } from "@/lib/contract";
import { isDatabaseFailure, type Store } from "@/lib/database";
import { readDoubleHolders } from "./double-holders";
import type { Range } from "./timelines";

/** The latest incidents of one lock, newest first. Without the database, only those in memory. */
export async function readIncidentsOf(
  store: Store,
  inMemory: readonly DoubleHolder[],
  resource: string,
  range: Range,
): Promise<readonly DoubleHolder[]> {
  const recent = inMemory.filter(({ lock, at }) => lock.resource === resource && at >= range.from && at <= range.to);
  try {
    return await readDoubleHolders(store, { ...range, resource }, recent);
  } catch (error) {
    if (!isDatabaseFailure(error)) throw error;
    return recent.map(addPathId).toSorted((a, b) => b.at - a.at);
  }
}
