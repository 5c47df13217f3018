import { sql } from "kysely";
import type { Store } from "@/lib/database";

/** The tables that trimming deletes from, apart from the audit log. Each has an index that begins with the cluster. */
const TABLES = [
  "runs",
  "holds",
  "hold_stats",
  "hold_times",
  "lock_counts",
  "problem_holds",
  "double_holders",
  "server_events",
  "quorum",
  "node_states",
] as const;

/**
 * The clusters that share the size limit of a store, its own first. In SQLite, those are all that have rows in the
 * file, including clusters that were removed from the configuration, which no console trims anymore.
 */
export async function listStoresSharingLimit(store: Store): Promise<Store[]> {
  const clusters = new Set([store.owner.cluster]);
  for (const table of store.isFile ? TABLES : []) {
    // DISTINCT would read the whole index.
    const { rows } = await sql<{ cluster: string }>`
      WITH RECURSIVE found(cluster) AS (
        SELECT min(cluster) FROM ${sql.table(table)}
        UNION ALL
        SELECT (SELECT min(cluster) FROM ${sql.table(table)} WHERE cluster > found.cluster)
        FROM found WHERE found.cluster IS NOT NULL
      ) SELECT cluster FROM found WHERE cluster IS NOT NULL`.execute(store.database);
    for (const { cluster } of rows) clusters.add(cluster);
  }
  return [...clusters].map((cluster) => store.forCluster(cluster));
}
