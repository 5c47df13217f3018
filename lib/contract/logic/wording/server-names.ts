// A node's ID is for the API and for stored records. Unless it is a label, the ID of a Redis Cluster is the address
// through which it was found, and that server may be dead or have other keys. So text for people uses these names.

import type { Cluster, ClusterNode } from "../../schemas/cluster/cluster-answer";
import type { ServerEvent } from "../../schemas/history/server-events";

/** What one node has of one lock: a reading, the result of a removal, or a trace. */
export interface OnServer {
  readonly node: string;
  readonly server?: string | undefined;
}

/** Where a lock is: on its shard's primary in a Redis Cluster, and otherwise on the node. */
export function nameServer({ node, server }: OnServer): string {
  return server ?? node;
}

/** As `nameServer`, for node IDs. @param readings those of the same lock */
export function nameServers(nodes: readonly string[], readings: readonly OnServer[]): string[] {
  return nodes.map((node) => readings.find((each) => each.node === node)?.server ?? node);
}

/** The name of a Redis Cluster without a label; undefined for any other node. @param n the number of nodes */
export function nameRedisCluster(
  { id, address, shards }: Pick<ClusterNode, "id" | "address" | "shards">,
  { n }: { readonly n: number },
): string | undefined {
  if (shards === undefined || id !== address) return undefined;
  return n === 1 ? "Redis Cluster" : `Redis Cluster via ${address}`;
}

/** A node as a whole, by its ID. */
export function nameNode(id: string, cluster: Pick<Cluster, "n" | "nodes">): string {
  const node = cluster.nodes.find((each) => each.id === id);
  return (node && nameRedisCluster(node, cluster)) ?? id;
}

/** Such as "from 10.0.0.5:6379 to 10.0.0.6:6379", after the labels of the nodes; undefined if no primary is known. */
export function describeNewPrimaries({
  nodes,
  primaries = [],
}: Pick<ServerEvent, "nodes" | "primaries">): string | undefined {
  if (primaries.length === 0) return undefined;
  const labels = nodes.filter((id) => !/:\d+$/.test(id));
  const changes = primaries.map(({ from, to }) => `from ${from} to ${to}`).join(", ");
  return labels.length === 0 ? changes : `on ${labels.join(", ")} ${changes}`;
}
