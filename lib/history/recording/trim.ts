import { sql } from "kysely";
import type { Store } from "@/lib/database";
import { MINUTES_KEPT_MS, STEPS_MS } from "../holds/stats-rows";

/** What bounds the store. */
export interface StoreLimits {
  /** Measurements are kept for so long, milliseconds. */
  readonly retentionMs: number;
  /** Of the file of SQLite, or of the rows of this cluster in PostgreSQL; null = no limit. */
  readonly maxBytes: number | null;
}

/** Measurements of the last hour are kept in any case, milliseconds. */
const KEPT_MS = 60 * 60 * 1000;
/** The part of the oldest actions that is deleted at once. */
const ACTIONS_DELETED = 0.1;
/** Actions or holds per transaction. */
const DELETED_AT_ONCE = 10_000;
/** How much of a table of PostgreSQL is read to estimate its size. */
const SAMPLE_BYTES = 16 * 1024 * 1024;
/** Those that grow. The index of the actions' resources is not counted. */
const TABLES = [
  "actions",
  "notes",
  "node_states",
  "quorum",
  "lock_counts",
  "problem_holds",
  "holds",
  "hold_stats",
  "server_events",
] as const;

/**
 * Deletes measurements that are older than the limit. While the store is too large, half of the remaining time goes as well: first of the single
 * holds, then of the rest. Only then do the oldest actions go.
 *
 * @returns number of deleted actions
 * @throws WriteFailure
 */
export async function trimStore(store: Store, now: number, { retentionMs, maxBytes }: StoreLimits): Promise<number> {
  await deleteHolds(store, now - retentionMs);
  await deleteMeasurements(store, now - retentionMs, now - MINUTES_KEPT_MS);
  if (maxBytes === null) return 0;
  for (const [deleteBefore, keptMsMin] of [
    [deleteHoldsThatCount, 0],
    [deleteMeasurements, KEPT_MS],
  ] as const) {
    for (let keptMs = retentionMs; keptMs > keptMsMin && (await usedBytes(store)) > maxBytes; ) {
      keptMs = keptMs < KEPT_MS ? keptMsMin : Math.max(keptMsMin, keptMs / 2);
      await deleteBefore(store, Math.round(now - keptMs));
    }
  }
  return (await usedBytes(store)) > maxBytes ? deleteOldestActions(store) : 0;
}

/** All clusters share the limit of a file, so the holds of one must not displace the actions of another. */
async function deleteHoldsThatCount(store: Store, before: number): Promise<void> {
  const others = store.isFile ? await store.database.selectFrom("runs").select("cluster").distinct().execute() : [];
  for (const cluster of new Set([store.owner.cluster, ...others.map((run) => run.cluster)]))
    await deleteHolds(store.forCluster(cluster), before);
}

async function deleteHolds(store: Store, before: number): Promise<void> {
  const { cluster } = store.owner;
  const old = store.database
    .selectFrom("holds")
    .select("until")
    .where("cluster", "=", cluster)
    .where("until", "<", before);
  for (let isDone = false; !isDone; ) {
    const last = await old.orderBy("until").offset(DELETED_AT_ONCE).limit(1).executeTakeFirst();
    const until = last?.until ?? before - 1;
    await store.write(async (transaction) => {
      await transaction.deleteFrom("holds").where("cluster", "=", cluster).where("until", "<=", until).execute();
    });
    isDone = last === undefined;
  }
}

async function deleteMeasurements(store: Store, before: number, minutesBefore = before): Promise<void> {
  const { cluster } = store.owner;
  await store.write(async (transaction) => {
    for (const step of STEPS_MS) {
      const until = step === STEPS_MS[0] ? Math.max(before, minutesBefore) : before;
      const stats = transaction.deleteFrom("hold_stats").where("cluster", "=", cluster);
      await stats
        .where("step", "=", step)
        .where("at", "<", until - step)
        .execute();
    }
    await transaction.deleteFrom("lock_counts").where("cluster", "=", cluster).where("at", "<", before).execute();
    for (const table of ["problem_holds", "server_events"] as const)
      await transaction.deleteFrom(table).where("cluster", "=", cluster).where("until", "<", before).execute();
    // The last row before the limit says how it was at the limit, as seen by its console.
    for (const [table, nodes] of [
      ["quorum", sql``],
      ["node_states", sql`AND later.node = ${sql.ref("node_states.node")}`],
    ] as const) {
      await sql`
        DELETE FROM ${sql.table(table)} WHERE cluster = ${cluster} AND EXISTS (
          SELECT 1 FROM ${sql.table(table)} AS later
          WHERE later.cluster = ${cluster} AND later.console = ${sql.ref(`${table}.console`)} ${nodes}
          AND later.at > ${sql.ref(`${table}.at`)} AND later.at < ${before})`.execute(transaction);
    }
  });
}

/** Deletes in parts: others wait for the end of a transaction, and a query may only take a few seconds. */
async function deleteOldestActions(store: Store): Promise<number> {
  const { cluster } = store.owner;
  const { count } = await store.database
    .selectFrom("actions")
    .select(({ fn }) => fn.countAll<number>().as("count"))
    .where("cluster", "=", cluster)
    .executeTakeFirstOrThrow();
  const number = Math.ceil(ACTIONS_DELETED * count);
  for (let left = number; left > 0; left -= DELETED_AT_ONCE) {
    await store.write(async (transaction) => {
      const oldest = transaction
        .selectFrom("actions")
        .select("seq")
        .where("cluster", "=", cluster)
        .orderBy("at")
        .orderBy("seq")
        .limit(Math.min(left, DELETED_AT_ONCE));
      await transaction.deleteFrom("actions").where("seq", "in", oldest).execute();
    });
  }
  return number;
}

function usedBytes(store: Store): Promise<number> {
  return store.isFile ? fileBytes(store) : rowBytes(store);
}

/** Bytes of the file that hold rows: deleted ones do not make it smaller. */
async function fileBytes({ database }: Store): Promise<number> {
  const pages = sql<{ bytes: number }>`
    SELECT (page_count - freelist_count) * page_size AS bytes
    FROM pragma_page_count(), pragma_freelist_count(), pragma_page_size()`;
  const { rows } = await pages.execute(database);
  return rows[0]?.bytes ?? 0;
}

/**
 * Bytes of the rows of this cluster in PostgreSQL, whose files do not shrink either. Of a large table only random pages are read: the size of a million
 * actions takes a tenth of a second, and is wrong by two or three percent.
 */
async function rowBytes({ database, owner }: Store): Promise<number> {
  let sum = 0;
  for (const table of TABLES) {
    const size = await sql<{ bytes: number }>`
      SELECT pg_relation_size(tableoid) AS bytes FROM ${sql.table(table)} LIMIT 1`.execute(database);
    const part = Math.min(1, SAMPLE_BYTES / Math.max(1, size.rows[0]?.bytes ?? 0));
    const sample = sql<{ bytes: number }>`
      SELECT coalesce(sum(pg_column_size(rows.*)), 0)::bigint AS bytes
      FROM ${sql.table(table)} AS rows TABLESAMPLE SYSTEM (${100 * part}) WHERE cluster = ${owner.cluster}`;
    sum += ((await sample.execute(database)).rows[0]?.bytes ?? 0) / part;
  }
  return sum;
}
