import type { DoubleHolder } from "@/lib/contract";
import { isDatabaseFailure, type Store } from "@/lib/database";
import { eachOnce } from "./double-holders";
import type { Range } from "./timelines";

/** An incident can have a row for each console and update. */
const ROWS_MAX = 50;

/** The latest incidents of one lock, newest first. Without the database, only those in memory. */
export async function readIncidentsOf(
  store: Store,
  inMemory: readonly DoubleHolder[],
  resource: string,
  range: Range,
): Promise<readonly DoubleHolder[]> {
  const stored = await readStored(store, resource, range).catch((error: unknown) => {
    if (!isDatabaseFailure(error)) throw error;
    return [];
  });
  const all = [...inMemory, ...stored].filter(
    ({ lock, at }) => lock.resource === resource && at >= range.from && at <= range.to,
  );
  return eachOnce(all).toSorted((a, b) => b.at - a.at);
}

async function readStored({ database, owner }: Store, resource: string, { from, to }: Range): Promise<DoubleHolder[]> {
  const rows = await database
    .selectFrom("double_holders")
    .select("incident")
    .where("cluster", "=", owner.cluster)
    .where("resource", "=", resource)
    .where("at", ">=", from)
    .where("at", "<=", to)
    .orderBy("at", "desc")
    .limit(ROWS_MAX)
    .execute();
  return rows.map(({ incident }): DoubleHolder => JSON.parse(incident));
}
