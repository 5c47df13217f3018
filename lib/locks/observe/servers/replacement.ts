// Detects that a restart or failover has replaced a node's server, and whether the new server started without keys.
// Times are monotonic milliseconds.

import { RECENT_RESTART_MS, type ServerEvent } from "@/lib/contract";
import { findLatestStart, type MasterStatus, UPTIME_ERROR_MS } from "@/lib/engine/redis";

/** Servers whose uptimes differ by at most this may have started together. */
export const SAME_START_MS = 2 * UPTIME_ERROR_MS;

/** For how long a restart or failover concerns a lock, given the longest TTL that is known of it. */
export function measureRecentMs(longestTtlMs: number): number {
  return Math.max(RECENT_RESTART_MS, longestTtlMs);
}

/** A node's status, which was current at `checkedAt` or later. */
export interface DatedStatus {
  readonly status: MasterStatus;
  readonly address: string;
  readonly checkedAt: number;
}

export function findReplacement(
  { status: before, checkedAt, address: oldAddress }: DatedStatus,
  { status, address }: DatedStatus,
  now: number,
): "restart" | "failover" | null {
  if (before.shards && status.shards) return findShardReplacement(before, status);
  if (before.shards || status.shards) return null;
  const wasRunning = findLatestStart(status.uptimeMs, now) < checkedAt;
  if (before.runId !== null && status.runId !== null && before.runId !== status.runId)
    return wasRunning || address !== oldAddress ? "failover" : "restart";
  if (status.runId === null && !wasRunning && (status.uptimeMs ?? Number.POSITIVE_INFINITY) < (before.uptimeMs ?? 0))
    return "restart";
  // A promotion changes the replication ID, and so does following another primary.
  return (before.replica || status.replica) && before.replicationId !== status.replicationId ? "failover" : null;
}

function findShardReplacement(before: MasterStatus, status: MasterStatus): "restart" | "failover" | null {
  // After a takeover, the former primary stays listed without slots until the cluster finds that it has failed.
  const [old = [], shards = []] = [before, status].map((each) => each.shards?.filter(({ slots }) => slots > 0));
  const hasNewPrimary =
    old.length === shards.length && shards.some(({ address }) => old.every((each) => each.address !== address));
  if (hasNewPrimary || (status.redirectsToReplicas ?? 0) > (before.redirectsToReplicas ?? 0)) return "failover";
  const isRestarted = shards.some(({ address, runId }) =>
    old.some((each) => each.address === address && each.runId && runId && each.runId !== runId),
  );
  return isRestarted ? "restart" : null;
}

/** The old and the new primaries of a failover; none if the node's address hides them, as a provider's does. */
export function listNewPrimaries(before: DatedStatus, after: DatedStatus): NonNullable<ServerEvent["primaries"]> {
  const changes = after.status.shards?.flatMap(({ firstSlot, address }) => {
    const old = before.status.shards?.find((each) => each.slots > 0 && each.firstSlot === firstSlot);
    return old === undefined ? [] : { from: old.address, to: address };
  });
  return (changes ?? [{ from: before.address, to: after.address }]).filter(({ from, to }) => from !== to);
}

/** The time by which a server that restarted between `checkedAt` and `now` had started. */
export function findStart({ uptimeMs }: MasterStatus, checkedAt: number, now: number): number {
  const startedBy = findLatestStart(uptimeMs, now);
  // In a Redis Cluster, the uptime may be that of a shard that kept running.
  return startedBy < checkedAt ? now : startedBy;
}

/** Whether a server is known to have started without keys. */
export function hasStartedEmpty({ persistence, counters }: MasterStatus): boolean {
  const loadedKeys = counters?.loadedKeys ?? null;
  // `loadedKeys` counts the keys of a snapshot, so it is ignored for a server with an append-only file.
  return loadedKeys === null || persistence?.startsWith("aof") ? persistence === "none" : loadedKeys === 0;
}
