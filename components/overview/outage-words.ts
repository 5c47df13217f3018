import type { Cluster, Issue } from "@/lib/contract";
import { clusterStatus } from "../nodes/cluster-status";
import { nameSubject } from "./issue-words";

export const BEFORE_EXPOSING =
  "Before you restore a node, check that the holders of these locks have stopped, or let their validity end. Otherwise a second client can acquire them.";

/** What has happened to the nodes of an issue, and what that means for locking. */
export function describeOutage(issue: Issue, cluster: Cluster): string {
  const subject = nameSubject(issue);
  const { locking } = clusterStatus(cluster);
  if (issue.severity !== "critical" || issue.shardOutage !== undefined) return subject;
  if (locking === "stopped") return `${subject}, so no lock can be acquired or extended`;
  return locking === "fragile" ? `${subject}, so one more failure stops locking` : subject;
}
