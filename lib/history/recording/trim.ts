import { sql } from "kysely";
import { type Deletion, lockDeletions, type Store } from "@/lib/database";
import { deleteOldestActions } from "../audit/trim-actions";
import { MINUTES_KEPT_MS, STEPS_MS } from "../holds/stats-rows";
import { deleteOldRows } from "./delete-rows";
import { findLastRunEnd } from "./last-run";
import { listStoresSharingLimit } from "./sharing-limit";
import { trimFamilies } from "./trim-families";
import { trimHistory } from "./trim-history";

/** What bounds the store. */
export interface StoreLimits {
  /** Measurements are kept for so long, milliseconds. */
  readonly retentionMs: number;
  /** Size limit of the SQLite file, or of this cluster's PostgreSQL rows; null for no limit. */
  readonly maxBytes: number | null;
  /** The audit log does not count toward the limit, and is never trimmed. Only for SQLite. */
  readonly sparesAudit?: boolean;
}

type IsRemoved = (cluster: string) => boolean;

/** Measurements of the last hour are kept in any case, milliseconds. */
const KEPT_MS = 60 * 60 * 1000;
/** A cluster without a measurement for this long is not watched by any console. */
const UNWATCHED_MS = 10 * 60 * 1000;
/** How much of a table of PostgreSQL is read to estimate its size. */
const SAMPLE_BYTES = 16 * 1024 * 1024;
/** The tables that count toward the size limit in PostgreSQL. `action_resources` is not counted. */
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
 * Deletes what is older than the retention period. While the store is too large, more goes, in this order: the ordinary
 * holds of the busiest families, their other holds, all holds, measurements, and the oldest actions. Each stage covers
 * all clusters that share the limit. One trim runs at a time, or each would make room for the same excess.
 *
 * @param isRemoved whether a cluster, given by its stored name, is known to be no longer configured
 * @returns number of deleted actions
 * @throws WriteFailure
 */
export function trimStore(
  store: Store,
  now: number,
  limits: StoreLimits,
  isRemoved: IsRemoved = () => false,
): Promise<number> {
  return store.runInTurn(() => trim(store, now, limits, isRemoved));
}

async function trim(
  store: Store,
  now: number,
  { retentionMs, maxBytes, sparesAudit = false }: StoreLimits,
  isRemoved: IsRemoved,
): Promise<number> {
  await deleteExpired(store, now, retentionMs);
  const stores = await listStoresSharingLimit(store);
  for (const other of stores.slice(1)) await expireIfUnwatched(other, now, retentionMs, isRemoved);
  if (maxBytes === null) return 0;

  // The size in PostgreSQL is an estimate, so measuring again after it has fit could start the next stage by chance.
  let excess = Number.POSITIVE_INFINITY;
  let auditBytes = 0;
  const measureExcess = async (): Promise<number> => {
    if (excess > 0) excess = (await usedBytes(store)) - auditBytes - maxBytes;
    return excess;
  };
  if ((await measureExcess()) <= 0) return 0;
  if (sparesAudit) auditBytes = await measureAuditLog(store);
  if ((await measureExcess()) <= 0) return 0;
  for (const other of stores.slice(1)) await deleteExpired(other, now, retentionMs);
  await trimFamilies(stores, "ordinary", measureExcess);
  await trimFamilies(stores, "any", measureExcess);
  for (const [deleteBefore, keptMsMin] of [
    [deleteHolds, 0],
    [deleteMeasurements, KEPT_MS],
  ] as const) {
    for (let keptMs = retentionMs; keptMs > keptMsMin && (await measureExcess()) > 0;) {
      keptMs = keptMs < KEPT_MS ? keptMsMin : Math.max(keptMsMin, keptMs / 2);
      for (const each of stores) await deleteBefore(each, now - keptMs, "size");
    }
  }
  return !sparesAudit && (await measureExcess()) > 0 ? deleteOldestActions(store, now) : 0;
}

/**
 * Applies the retention period to a cluster that no console trims now. Only a removed one also loses its alerts and
 * silences: after a long stop, a configured cluster looks just as unwatched until it has been opened.
 */
async function expireIfUnwatched(store: Store, now: number, retentionMs: number, isRemoved: IsRemoved): Promise<void> {
  const watchedUntil = (await findLastRunEnd(store)) ?? 0;
  if (now - watchedUntil < UNWATCHED_MS) return;
  if (watchedUntil < now - retentionMs && isRemoved(store.owner.cluster)) {
    // These rows have the addresses of holders, and only a console that watches the cluster replaces them.
    const names = ["possible holders", "alerts"].map((name) => `${name} ${store.owner.cluster}`);
    await store.write((transaction) => transaction.deleteFrom("store_values").where("name", "in", names).execute());
  }
  await trimHistory(store, now - retentionMs);
  await deleteExpired(store, now, retentionMs);
}

async function deleteExpired(store: Store, now: number, retentionMs: number): Promise<void> {
  // Records which periods earlier versions of the console deleted. That is inferred from the remaining rows, so it must
  // come before any deletion.
  await store.write((transaction) => lockDeletions(transaction, store.owner.cluster));
  await deleteHolds(store, now - retentionMs, "age");
  await deleteMeasurements(store, now - retentionMs, "age");
  const [step] = STEPS_MS;
  await deleteOldRows(store, { table: "hold_stats", time: "at", step, before: now - MINUTES_KEPT_MS - step }, null);
}

function deleteHolds(store: Store, before: number, cause: Deletion["cause"]): Promise<void> {
  return deleteOldRows(store, { table: "holds", time: "until", start: "started_at", before }, cause);
}

async function deleteMeasurements(store: Store, before: number, cause: Deletion["cause"]): Promise<void> {
  for (const step of STEPS_MS)
    await deleteOldRows(store, { table: "hold_stats", time: "at", step, before: before - step }, cause);
  for (const table of ["lock_counts", "double_holders", "hold_times"] as const)
    await deleteOldRows(store, { table, time: "at", before }, cause);
  await deleteOldRows(store, { table: "problem_holds", time: "until", start: "since", before }, cause);
  await deleteOldRows(store, { table: "server_events", time: "until", before }, cause);
  // Each console's last row before the cutoff is kept, because it gives the state at the cutoff.
  for (const [table, nodes] of [
    ["quorum", sql``],
    ["node_states", sql`AND later.node = ${sql.ref("node_states.node")}`],
  ] as const) {
    const condition = sql`EXISTS (
      SELECT 1 FROM ${sql.table(table)} AS later
      WHERE later.cluster = ${store.owner.cluster} AND later.console = ${sql.ref(`${table}.console`)} ${nodes}
      AND later.at > ${sql.ref(`${table}.at`)} AND later.at < ${Math.round(before)})`;
    await deleteOldRows(store, { table, time: "at", before, condition }, cause);
  }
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

/** The size of the audit log in the SQLite file, if it alone exceeds `maxBytes`; otherwise null. */
export async function findLargeAuditLog(store: Store, maxBytes: number): Promise<number | null> {
  const bytes = (await fileBytes(store)) > maxBytes ? await measureAuditLog(store) : 0;
  return bytes > maxBytes ? bytes : null;
}

/** Bytes of the audit log's tables and indexes in the SQLite file. This reads all their pages. */
async function measureAuditLog({ database }: Store): Promise<number> {
  const pages = sql<{ bytes: number }>`
    SELECT sum((SELECT pgsize FROM dbstat WHERE aggregate = TRUE AND dbstat.name = listed.name)) AS bytes
    FROM sqlite_schema AS listed WHERE tbl_name IN ('actions', 'action_resources')`;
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
