import { sql } from "kysely";
import type { Store } from "@/lib/database";
import { deleteOldRows } from "./delete-rows";

/**
 * Deletes the runs that ended before `before`, with their quorum and node states. The column `console` names the run. A
 * state is stored when it changes, so a remaining run needs its last old row. `trim.ts` deletes the earlier ones.
 *
 * @param before epoch milliseconds
 * @throws WriteFailure
 */
export async function trimHistory(store: Store, before: number): Promise<void> {
  await deleteOldRows(store, { table: "runs", time: "until", before }, "age");
  const condition = sql`console NOT IN (SELECT console FROM ${sql.table("runs")} WHERE cluster = ${store.owner.cluster})`;
  for (const table of ["quorum", "node_states"] as const)
    await deleteOldRows(store, { table, time: "at", before, condition }, "age");
}
