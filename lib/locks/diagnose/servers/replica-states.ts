// Decides the role and state of each server behind a node. Times are monotonic milliseconds.

import type { Server } from "@/lib/contract";
import {
  type AttachedReplica,
  type GroupReading,
  isPromotedFrom,
  isRelated,
  type ServerInfo,
  type ServerReading,
  wasRelated,
} from "@/lib/masters";

/** A replica is in sync if it has what the primary had written this long before. It acknowledges once a second. */
const SYNC_MS = 2000;
/** An older sample of the primary's offset can show that a replica is behind, but not that it is in sync. */
const SAMPLE_AGE_MS_MAX = 6000;
/** A replica that only the primary's INFO named may have been removed on purpose. */
const FORGET_MS = 10 * 60_000;

type Sync = Pick<Server, "sync" | "lagMs">;

/** The primary, and then the others by address. */
export function listServers(group: GroupReading, now: number): Server[] {
  const { primary, others } = group;
  const attached = (primary.info?.role === "primary" && primary.info.replicas) || [];
  // After a replica has reconnected, the primary lists its dead connection first, until `repl-timeout`.
  const findAttached = ({ address }: ServerReading) => attached.findLast((replica) => replica.address === address);
  const listed = others.map((server) => describeListed(server, findAttached(server), group, now));
  const isListed = (address: string): boolean => others.some((server) => server.address === address);
  // The primary may know a listed replica under another address, such as its IP address in place of its name.
  const renamed = others.filter(
    (each) => each.info?.link?.state === "up" && !isForeign(each.info, group) && !findAttached(each),
  );
  const unlisted = attached.filter(({ address }) => !isListed(address));
  const further = unlisted.length <= renamed.length ? [] : unlisted;
  const gone = [...(others.length === 0 && primary.info?.replicas ? group.onlineAt : [])].filter(
    ([address, at]) => now - at < FORGET_MS && attached.every((replica) => replica.address !== address),
  );
  const rest: Server[] = [
    ...listed,
    ...further.map((each) => ({
      address: each.address,
      role: "replica" as const,
      ...judgeAttached(each, null, group, now),
    })),
    ...gone.map(([address, at]) => ({ address, role: "replica", sync: "unlinked", lagMs: now - at }) as const),
  ];
  const role = primary.info?.role === "replica" ? "replica" : "primary";
  const byAddress = (a: Server, b: Server): number => a.address.localeCompare(b.address, "en", { numeric: true });
  return [{ ...describeReading(primary, now), role }, ...rest.sort(byAddress)];
}

function describeReading({ address, info, problem, refusedWrites }: ServerReading, now: number): Omit<Server, "role"> {
  const uptimeMs =
    info?.uptimeMs == null ? undefined : info.uptimeMs + 1000 * Math.floor((now - info.receivedAt) / 1000);
  return { address, uptimeMs, problem: problem ?? undefined, refusedWrites };
}

function describeListed(
  server: ServerReading,
  attached: AttachedReplica | undefined,
  group: GroupReading,
  now: number,
): Server {
  const { info, listing } = server;
  const reading = describeReading(server, now);
  const role = attached?.isOnline ? "replica" : findRole(info, group);
  if (role !== "replica") return { ...reading, role };
  return {
    ...reading,
    role,
    ...(attached === undefined ? judgeDetached(server, group, now) : judgeAttached(attached, info, group, now)),
    refusedWrites: info !== null && isForeign(info, group) ? undefined : reading.refusedWrites,
    isNeverPromoted:
      listing?.isNeverPromoted || (group.shard === undefined && info?.link?.isNeverPromoted) || undefined,
    // A member of a Redis Cluster redirects every write to the primary.
    isWritable: (group.shard === undefined && info?.link?.isWritable) || undefined,
  };
}

/** Whether a listed server shares no known replication history with the primary. */
export function isForeign(info: ServerInfo, { primary, failover }: GroupReading): boolean {
  if (primary.info === null) return false;
  return !isRelated(info, primary.info, primary.address) && !wasRelated(info, primary.info, failover);
}

function findRole(info: ServerInfo | null, group: GroupReading): Server["role"] {
  const { primary, shard, failover } = group;
  // A Cluster's primary that is cut off stops accepting writes by itself, although it keeps its role.
  if (info === null || primary.info === null || shard !== undefined) return "replica";
  if (info.role !== "primary") return "replica";
  // A restart from an append-only file, or before Redis 7, keeps no replication ID. Only the Sentinels' list is left.
  const hasFailedOver =
    group.sentinels && (failover !== null || group.sentinels.some(({ configEpoch }) => configEpoch > 0));
  if (isForeign(info, group) && !hasFailedOver) return "unrelated";
  // Two addresses can lead to one server.
  if (info.runId !== null && info.runId === primary.info.runId) return "unrelated";
  if (primary.info.role !== "primary") return "primary";
  // A promotion changes the replication ID, so this is one server too.
  if (info.replicationId === primary.info.replicationId) return "unrelated";
  const isFormer = isPromotedFrom(primary.info, info) || info.runId === failover?.fromRunId;
  return isFormer ? "former_primary" : "second_primary";
}

/** A replica that the primary's INFO lists. */
function judgeAttached(replica: AttachedReplica, info: ServerInfo | null, group: GroupReading, now: number): Sync {
  const { address, isOnline, offset, lagMs } = replica;
  const at = group.primary.info?.sentAt ?? 0;
  // While a replica loads its copy, the primary already calls it online, with offset 0. That offset is also right just
  // after the primary's first write. Providers that always print 0 hide the primary's own.
  const earlier = group.offsets.findLast((sample) => sample.at <= at - SYNC_MS) ?? group.offsets[0];
  const isLoading = (!offset && info?.link?.state === "copying") || (offset === 0 && (earlier?.offset ?? 0) > 0);
  if (!isOnline || isLoading) return { sync: "copying", lagMs: measureUnlinkedMs({ address, info }, group, now) };
  const byOffset = compareOffsets(offset, at, group);
  if ((lagMs ?? 0) <= SYNC_MS) return byOffset;
  return { sync: "behind", lagMs: Math.max(lagMs ?? 0, byOffset.lagMs ?? 0) };
}

/** A listed server that the primary's INFO does not list, or not under this address. */
function judgeDetached(server: ServerReading, group: GroupReading, now: number): Sync {
  const { info, listing } = server;
  const primary = group.primary.info;
  const link = info?.link;
  const lagMs = measureUnlinkedMs(server, group, now);
  if (info === null && listing?.hasFailed) return { sync: "failed", lagMs };
  if (link?.state === "copying") return { sync: "copying", lagMs };
  if (link?.state === "down") return { sync: "unlinked", lagMs };
  if (primary?.role !== "primary") return {};
  // It may be linked under another address or through another replica, but not to a primary without any.
  if (primary.replicas?.length === 0) return { sync: "unlinked", lagMs };
  if (info === null) {
    const areAllListed = primary.replicas?.every(({ address }) =>
      group.others.some((each) => each.address === address),
    );
    return areAllListed ? { sync: "unlinked", lagMs } : {};
  }
  if (info.replicationId !== primary.replicationId) return { sync: "unlinked", lagMs };
  return compareOffsets(info.offset, info.sentAt, group);
}

/** For how long a replica has been without a link, at least; undefined unless it is known to have had one. */
function measureUnlinkedMs(
  { address, info, listing }: Pick<ServerReading, "address" | "info" | "listing">,
  { onlineAt }: GroupReading,
  now: number,
): number | undefined {
  const sinceOnlineMs = now - (onlineAt.get(address) ?? Number.NaN);
  const known = [info?.link?.downMs, listing?.hasFailed ? listing.downMs : null, sinceOnlineMs];
  const timesMs = known.filter((ms): ms is number => Number.isFinite(ms));
  return timesMs.length === 0 ? undefined : Math.max(...timesMs);
}

/** @param at when the replica had this offset */
function compareOffsets(offset: number | null, at: number, { offsets }: GroupReading): Sync {
  const earlier = offsets.findLast((sample) => sample.at <= at - SYNC_MS);
  // Some providers print 0 for every replica.
  if (!offset || earlier === undefined) return { sync: "linked" };
  if (offset >= earlier.offset) return { sync: at - earlier.at <= SAMPLE_AGE_MS_MAX ? "in_sync" : "linked" };
  const firstMissing = offsets.find((sample) => sample.offset > offset) ?? earlier;
  return { sync: "behind", lagMs: at - firstMissing.at };
}
