import { type Cluster, mayLackLocks, SLOW_SCAN_GAPS } from "@/lib/contract";

interface AllClear {
  readonly isClear: boolean;
  readonly title: string;
}

/**
 * What an empty issue list means. It is an all-clear only when the rules are loaded, nothing awaits a review and every key is read.
 */
export function assessAllClear(cluster: Cluster, needsReview: boolean): AllClear {
  if (cluster.databaseOutage?.rulesLoaded === false) return { isClear: false, title: "Rules not loaded" };
  if (needsReview) return { isClear: false, title: "Review needed" };
  if (mayLackLocks(cluster, SLOW_SCAN_GAPS)) return { isClear: false, title: "Scan incomplete" };
  if (mayLackLocks(cluster)) return { isClear: false, title: "No issues in known locks" };
  return { isClear: true, title: "No issues" };
}

/** Whether enough nodes are down to hide a lock, so that a name without keys may not be free. */
export function mayHideLocks({ nodes, quorum }: Cluster): boolean {
  return nodes.filter(({ state }) => state === "down" || state === "loading").length >= quorum;
}
