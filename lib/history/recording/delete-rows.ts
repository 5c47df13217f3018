import { setImmediate as yieldTurn } from "node:timers/promises";
import { type RawBuilder, sql, type Transaction } from "kysely";
import { addDeletions, type Deletion, lockDeletions, type Store, type Tables } from "@/lib/database";
import { lockHolds } from "../holds/hold-rows";

/** Rows per transaction. An action's audit entry waits for its end. */
export const DELETED_AT_ONCE = 2000;

interface OldRows {
  readonly table: keyof Tables;
  /** The column that is compared with `before`. */
  readonly time: "at" | "until";
  /** The column that says when a row began, if that is another one. */
  readonly start?: "since" | "started_at";
  readonly before: number;
  /** Of `hold_stats`. */
  readonly step?: number;
  readonly condition?: RawBuilder<unknown>;
}

/** Deletes rows and records that, in one transaction. */
export async function deleteAndRecord(
  store: Store,
  remove: (transaction: Transaction<Tables>) => Promise<readonly Deletion[]>,
): Promise<void> {
  const { cluster } = store.owner;
  await store.write(async (transaction) => {
    // Writers replace rows in another order, which could deadlock.
    await lockHolds(transaction, cluster);
    await lockDeletions(transaction, cluster);
    await addDeletions(transaction, cluster, await remove(transaction));
  });
  // SQLite runs in this thread.
  await yieldTurn();
}

/** Deletes the oldest rows first, in parts. @param cause null if other rows have the same information */
export async function deleteOldRows(store: Store, old: OldRows, cause: Deletion["cause"] | null): Promise<void> {
  const { table, before, step, condition = sql`TRUE` } = old;
  const [time, start] = [sql.ref(old.time), sql.ref(old.start ?? old.time)];
  const what = table === "holds" ? "holds" : "measurements";
  for (let after = -1; ; ) {
    const remaining = sql`FROM ${sql.table(table)} WHERE cluster = ${store.owner.cluster}
      ${step === undefined ? sql`` : sql`AND step = ${step}`} AND ${time} > ${after}`;
    const next = await sql<{ latest: number | null }>`
      SELECT max(${time}) AS latest FROM (
        SELECT ${time} ${remaining} AND ${time} < ${Math.round(before)} ORDER BY ${time} LIMIT ${sql.lit(DELETED_AT_ONCE)}
      ) AS part`.execute(store.database);
    const latest = next.rows[0]?.latest ?? null;
    if (latest === null) return;
    await deleteAndRecord(store, async (transaction) => {
      const { rows } = await sql<{ began: number; ended: number }>`
        DELETE ${remaining} AND ${time} <= ${latest} AND ${condition}
        RETURNING ${start} AS began, ${time} AS ended`.execute(transaction);
      if (cause === null) return [];
      return rows.map(({ began, ended }) => ({ what, cause, from: began, until: ended + (step ?? 0) }));
    });
    after = latest;
  }
}
