import { randomUUID } from "node:crypto";
import { type RawBuilder, type SqlBool, sql } from "kysely";
import { addEntries, type Store } from "@/lib/database";
import { deleteAndRecord } from "../recording/delete-rows";

/** The fraction of the entries that one call of `deleteOldestActions` deletes. */
const DELETED_SHARE = 0.1;
/** Entries per statement. */
const AT_ONCE = 5000;

/**
 * Deletes the oldest audit log entries under the size limit of a store: those of all clusters in a SQLite file, or
 * those of its own cluster in PostgreSQL.
 *
 * @returns how many were deleted
 */
export async function deleteOldestActions(store: Store, now: number): Promise<number> {
  const sharesLimit = store.isFile ? sql<SqlBool>`TRUE` : sql<SqlBool>`cluster = ${store.owner.cluster}`;
  let deleted = 0;
  for (let left = Math.ceil(DELETED_SHARE * (await countActions(store, sharesLimit))); left > 0; left -= AT_ONCE) {
    const oldest = await store.database
      .selectFrom("actions")
      .select(["seq", "cluster"])
      .where(sharesLimit)
      .orderBy("at")
      .orderBy("seq")
      .limit(Math.min(left, AT_ONCE))
      .execute();
    for (const [cluster, rows] of Map.groupBy(oldest, (row) => row.cluster)) {
      const numbers = rows.map(({ seq }) => seq);
      deleted += await deleteActions(store.forCluster(cluster), numbers, now);
    }
  }
  return deleted;
}

/** Deletes entries of one cluster, and leaves an entry about that in its log. @returns how many were deleted */
async function deleteActions(store: Store, numbers: readonly number[], now: number): Promise<number> {
  let deleted = 0;
  await deleteAndRecord(store, async (transaction) => {
    const rows = await transaction.deleteFrom("actions").where("seq", "in", numbers).returning("at").execute();
    if (rows.length === 0) return [];
    const times = rows.map(({ at }) => at);
    const period = { from: Math.min(...times), until: Math.max(...times) };
    const entry = {
      id: randomUUID(),
      correlationId: randomUUID(),
      at: Math.round(now),
      phase: "outcome",
      actor: "console",
      action: "audit.trimmed",
      target: "Audit log",
      reason: `The database exceeded REDLOCK_STORE_MAX_MB. Entries deleted: ${rows.length}, up to ${new Date(period.until).toISOString()}.`,
      outcome: "deleted",
      details: { entries: rows.length, oldestAt: period.from, newestAt: period.until },
    } as const;
    await addEntries(transaction, [entry], store.owner);
    deleted = rows.length;
    return [{ what: "actions", cause: "size", ...period }];
  });
  return deleted;
}

/** Counts the entries that match `isCounted`. It reads the table in chunks, because no index covers the cluster. */
async function countActions({ database }: Store, isCounted: RawBuilder<SqlBool>): Promise<number> {
  for (let [sum, after] = [0, -1]; ;) {
    const { rows } = await sql<{ total: number; latest: number | null }>`
      SELECT count(*) FILTER (WHERE ${isCounted}) AS total, max(seq) AS latest FROM (
        SELECT seq, cluster FROM ${sql.table("actions")} WHERE seq > ${after} ORDER BY seq LIMIT ${sql.lit(AT_ONCE)}
      ) AS part`.execute(database);
    const { total = 0, latest = null } = rows[0] ?? {};
    if (latest === null) return sum;
    sum += total;
    after = latest;
  }
}
