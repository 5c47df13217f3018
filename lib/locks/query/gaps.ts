import type { ListGap, Scan } from "@/lib/contract";

/**
 * Lists the *gaps*: the reasons why locks may be missing from an answer. `gapsSchema` in lib/contract explains each.
 * Lists, issues and the cluster all carry them.
 *
 * In the scan's progress, `discovery` is set for a node on which only a slow scan finds new locks, `unjudged` counts
 * the locks that wait for a verdict, and `failure` is an internal error of the console.
 *
 * @param statuses one per node; `unknown` is set if the console may not check whether that node refuses writes
 */
export function findGaps(
  { nodes, unjudged, failure }: Omit<Scan, "gaps">,
  statuses: readonly { readonly unknown?: string | null }[],
): ListGap[] {
  const gaps = new Set<ListGap>();
  const doubtful = nodes.filter(({ state, problem }) => state !== "complete" || problem !== undefined);
  const isMinorityDown =
    doubtful.length <= nodes.length / 2 && doubtful.every(({ problem }) => problem === "unreachable");
  for (const { state, problem, mode, discovery } of nodes) {
    if (discovery !== undefined) gaps.add(mode === "tracking" ? "new_families" : "new_names");
    if (state === "complete") continue;
    if (problem === "other_database" || problem === "pattern") gaps.add("out_of_scope");
    else gaps.add(isMinorityDown ? "unreachable_minority" : "unread_keys");
  }
  if (unjudged !== undefined) gaps.add("pending_locks");
  if (failure !== undefined) gaps.add("internal_error");
  if (statuses.some(({ unknown }) => unknown != null)) gaps.add("unchecked_node");
  return [...gaps];
}
