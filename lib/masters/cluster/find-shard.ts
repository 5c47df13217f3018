import type { MasterStatus } from "@/lib/engine/redis/node-api";

/** The shard that serves a key; undefined unless the node is a Redis Cluster in which the key's slot has a primary. */
export function findShard(
  status: MasterStatus | undefined,
  resource: string,
): NonNullable<MasterStatus["shards"]>[number] | undefined {
  return status?.shards?.find(({ covers }) => covers?.(resource));
}
