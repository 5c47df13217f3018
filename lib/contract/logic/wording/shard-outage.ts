import type { ClusterNode } from "../../schemas/cluster/cluster-answer";

/** A headline that names the failed shards: the node's name may be the address of a healthy member. Undefined unless a shard is unread. */
export function describeShardOutage(node: Pick<ClusterNode, "state" | "shards"> | undefined): string | undefined {
  const unread = node?.shards?.filter(({ problem }) => problem !== null) ?? [];
  if (unread.length === 0) return undefined;
  const failed = unread.filter(({ isClusterDown }) => !isClusterDown).map(({ address }) => address);
  const headline = `Redis Cluster is ${node?.state === "down" ? "unavailable" : "partly unavailable"}`;
  if (failed.length === 0) return headline;
  return `${headline}: ${failed.length === 1 ? "shard" : "shards"} ${failed.join(", ")} cannot be read`;
}
