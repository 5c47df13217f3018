/** The row of `store_values` with the ID of the cluster that is stored as `main`. */
export const FIRST_CLUSTER = "first cluster";

/** The row of `store_values` with the addresses in REDLOCK_NODES at the last start on SQLite, as a JSON list. */
export const UNNAMED_NODES = "unnamed nodes";

/**
 * The value of a cluster's `cluster` columns. The first cluster of the first list continues the rows from before REDLOCK_CLUSTERS, so they stay
 * visible when the setting is removed or reordered.
 *
 * @param id null without REDLOCK_CLUSTERS
 */
export function storedClusterName(id: string | null, firstId: string): string {
  if (id === null || id === firstId) return "main";
  // No ID contains a space, so this name is free.
  return id === "main" ? "main 2" : id;
}
