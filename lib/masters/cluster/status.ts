import type { NodeWarning } from "@/lib/engine/core";
import { keyArgument, type MasterStatus } from "@/lib/engine/redis/node-api";
import type { Members } from "./members";
import { hashSlot, servesSlot } from "./topology";

const FAILOVER_WARNING: NodeWarning = {
  code: "cluster_mode",
  message: "Redis Cluster replicates asynchronously, so a failover may lose the newest locks.",
};

/**
 * The status of a whole Redis Cluster as one node. It is down if no shard can be read, and degraded if some hash slots
 * cannot be read or a shard refuses to grant locks.
 *
 * Of its members, `primaries` are the shards, `readable` are the primaries whose keys can be read, and `reachable` are
 * all servers that commands are sent to, including replicas.
 *
 * @param seed the status of the configured server, which supplies the remaining fields if no shard can be read
 * @param runId the ID that stands for the whole cluster
 * @param unsafe why its vote must not count; null if it may
 */
export function describeCluster(
  members: Members,
  seed: MasterStatus,
  runId: string | null,
  unsafe: string | null,
): MasterStatus {
  const statuses = new Map(members.reachable.map((member) => [member, member.status()]));
  // The statuses of the readable shards that own hash slots.
  const read = members.readable.flatMap((member) => (member.info.slots > 0 && statuses.get(member)) || []);
  const shards = members.primaries.map((member) => ({
    address: member.address,
    runId: member.status().runId,
    replication: statuses.get(member),
    covers: (resource: string) => servesSlot(member.info, hashSlot(keyArgument(resource))),
    firstSlot: member.info.ranges[0]?.[0],
    slots: member.info.slots,
    replicas: members.reachable.filter(({ info }) => info.primaryId === member.info.id).length,
    keys: statuses.get(member)?.keys ?? null,
    problem: member.problem,
    refusesDeletions: statuses.get(member)?.refusesDeletions,
    isClusterDown: member.isClusterDown || undefined,
  }));
  const refusals = members.readable.flatMap((member) => {
    const refusal = statuses.get(member)?.refusesGrants ?? null;
    return refusal === null ? [] : [`shard ${member.address}: ${refusal}`];
  });
  const problems = [...new Set(members.listGaps().map(({ reason }) => reason)), ...refusals];
  const warnings = [...read.flatMap((status) => status.warnings ?? []), FAILOVER_WARNING];
  const troubled = members.primaries.filter(
    (member) => member.problem !== null || statuses.get(member)?.state !== "up",
  );
  const isDown = read.length === 0;
  const health = problems.length > 0 ? "degraded" : "admitted";
  // A sum that lacks a shard would jump when it returns.
  const sum = (name: "evictedKeys" | "flushes"): number | null =>
    problems.length > 0 ? null : read.reduce((total, { counters }) => total + (counters?.[name] ?? 0), 0);
  return {
    // The remaining fields come from one shard, preferably one that accepts writes: one refusal does not apply to the
    // whole cluster.
    ...(read.find(({ refusesGrants }) => refusesGrants === null) ?? read[0] ?? seed),
    state: isDown ? "down" : read.some(({ state }) => state !== "up") ? "slow" : "up",
    condition: unsafe !== null ? "unsafe" : isDown ? "unreachable" : health,
    isVoting: !isDown && unsafe === null,
    isReconnecting: troubled.length > 0 && troubled.every((member) => member.status().isReconnecting),
    holdsBackScripts: false,
    role: "master",
    roleName: null,
    // During CLUSTERDOWN, the configured server may still answer.
    ...(isDown && { lastAnswerMsAgo: members.readableAt === null ? null : performance.now() - members.readableAt }),
    replica: null,
    replicationId: null,
    formerReplicationId: null,
    // `isCluster` marks a single member of a cluster. The status of a whole cluster has `shards` instead.
    isCluster: false,
    runId,
    memberRunIds: [...statuses.values()].flatMap((status) => status.runId ?? []),
    redirectsToReplicas: members.redirectsToReplicas,
    quarantinedForMs: 0,
    quarantineReason: null,
    keys: shards.every(({ keys }) => keys === null) ? null : shards.reduce((sum, { keys }) => sum + (keys ?? 0), 0),
    // `flushes` counts how often a node was found to have lost its keys, but a shard also becomes empty when its slots
    // move away. `counters.flushes` counts flush commands, so it can be added up.
    flushes: null,
    counters: { evictedKeys: sum("evictedKeys"), flushes: sum("flushes") },
    faults: [...problems, ...(unsafe === null ? [] : [unsafe])].map(
      (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`,
    ),
    warnings: [...new Map(warnings.map((warning) => [warning.code, warning])).values()],
    notes: [...new Set(read.flatMap(({ notes }) => notes ?? []))],
    shards,
  };
}
