import { setImmediate as yieldTurn } from "node:timers/promises";
import { type RawBuilder, sql, type Transaction } from "kysely";
import { addDeletions, type Deletion, lockDeletions, type Store, type Tables } from "@/lib/database";
import { lockHolds } from "../holds/hold-rows";

/** Rows deleted per transaction. Limited, because an action's audit entry must wait for the transaction to end. */
export const DELETED_AT_ONCE = 2000;

interface OldRows {
  readonly table: keyof Tables;
  /** The column that is compared with `before`. */
  readonly time: "at" | "until";
  /** The column that says when a row began, if that is another one. */
  readonly start?: "since" | "started_at";
  readonly before: number;
  /** For `hold_stats`: only rows with this step length, in milliseconds. */
  readonly step?: number;
  readonly condition?: RawBuilder<unknown>;
}

/** Runs `remove` and stores the periods that it reports as deleted, in one transaction. */
export async function deleteAndRecord(
  store: Store,
  remove: (transaction: Transaction<Tables>) => Promise<readonly Deletion[]>,
): Promise<void> {
  const { cluster } = store.owner;
  await store.write(async (transaction) => {
    // Excludes the writers of holds: they lock rows in another order, which could deadlock.
    await lockHolds(transaction, cluster);
    await lockDeletions(transaction, cluster);
    await addDeletions(transaction, cluster, await remove(transaction));
  });
  // SQLite blocks this thread, so other work gets a turn between transactions.
  await yieldTurn();
}

/**
 * Deletes old rows in chunks, oldest first.
 *
 * @param cause null records no deletion, for rows whose information other rows still have
 */
export async function deleteOldRows(store: Store, old: OldRows, cause: Deletion["cause"] | null): Promise<void> {
  const { table, before, step, condition = sql`TRUE` } = old;
  const [time, start] = [sql.ref(old.time), sql.ref(old.start ?? old.time)];
  const what = table === "holds" ? "holds" : "measurements";
  for (let after = -1; ;) {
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
