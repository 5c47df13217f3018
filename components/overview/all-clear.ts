import { type Cluster, countOf, type IssueList, isUnanswered, mayLackLocks, SLOW_SCAN_GAPS } from "@/lib/contract";

interface AllClear {
  readonly isClear: boolean;
  readonly title: string;
}

export const OLDER_LOCKS_PATH = "/locks?q=is:older_than_console";

/** Pages count the warnings of traces as issues. */
export function countIssues({ total, traceWarnings = [] }: IssueList): number {
  return total + traceWarnings.length;
}

/** Such a lock may be an orphan, however short the time that the console has seen it. Null if there is none. */
export function describeOlderLocks({
  olderThanConsole: count = 0,
}: Pick<IssueList, "olderThanConsole">): string | null {
  return count === 0 ? null : `${countOf(count, "lock")} ${count === 1 ? "is" : "are"} older than this console`;
}

/**
 * What an empty issue list means. It is an all-clear only when the rules are loaded, nothing awaits a review, every key is read
 * and no lock is older than the console.
 *
 * @param older see `describeOlderLocks`
 */
export function assessAllClear(cluster: Cluster, needsReview: boolean, older: string | null): AllClear {
  if (cluster.databaseOutage?.rulesLoaded === false) return { isClear: false, title: "Rules not loaded" };
  if (needsReview) return { isClear: false, title: "Review needed" };
  if (mayLackLocks(cluster, SLOW_SCAN_GAPS)) return { isClear: false, title: "Scan incomplete" };
  if (older !== null) return { isClear: false, title: older };
  if (mayLackLocks(cluster)) return { isClear: false, title: "No issues in known locks" };
  return { isClear: true, title: "No issues" };
}

/** Whether enough nodes are unread to hide a lock, so that a name without keys may not be free. */
export function mayHideLocks({ nodes, quorum }: Cluster): boolean {
  return nodes.filter((node) => isUnanswered(node) || node.state === "loading").length >= quorum;
}
