// Turns the readings of a primary and its replicas into their states and findings. Pages, commands, issues, alerts and
// metrics all use this result. Nothing is concluded from a server that was not read.
//
// | Read | Finding | An issue |
// |---|---|---|
// | Another server with the primary's data, or one that its Sentinels list after a failover, is a primary too | two_primaries | Critical after 30s |
// | There are replicas, and none that can be promoted keeps up | no_replica | A warning after 30s |
// | The primary cannot be read, and the replicas that can have no link to it | no_failover | No, the node's own is |
// | A replica's READONLY errors are rising | refused_writes | A warning after 30s |
// | The Sentinels that reach each other are too few for a failover | few_sentinels | A warning after 30s |
//
// A failover is no finding here, since how long it matters depends on the lock.

import {
  isKeepingUp,
  isOtherPrimary,
  joinWithAnd,
  type Server,
  type ServerFinding,
  type ServerGroup,
} from "@/lib/contract";
import type { GroupReading } from "@/lib/masters";
import { isForeign, listServers } from "./replica-states";

/** Each manual failover has two primaries for about ten seconds, and then replicas that catch up. */
const ISSUE_AFTER_MS = 30_000;
/** Most Sentinels learn of one failover within this time of each other. It also covers the rounding of their uptimes. */
const SENTINELS_APART_MS = 5000;
/** After SENTINEL RESET, a Sentinel finds the others again by their announcements, which come every two seconds. */
const FIND_PEERS_MS = 5000;

export const DEMOTION_DISCARDS = "Making it a replica discards its writes since the failover.";
const RESTORE_SENTINELS = "Check them with SENTINEL CKQUORUM, and restore those that are down.";

export interface Moment {
  /** Monotonic milliseconds, as in the readings. */
  readonly now: number;
  toEpoch(at: number): number;
}

type SentinelCount = NonNullable<ServerGroup["sentinels"]>;
type Assessment = Pick<ServerGroup, "servers" | "findings">;

/** @param before the previous assessment of this primary, which dates the findings that last */
export function assessServers(group: GroupReading, moment: Moment, before?: Assessment): ServerGroup {
  const servers = keepUnreadPrimaries(listServers(group, moment.now), group, before).map((server) =>
    server.lagMs === undefined ? server : { ...server, lagMs: Math.round(server.lagMs) },
  );
  const readAt = moment.toEpoch(moment.now);
  const date = (finding: ServerFinding, severity: ServerFinding["severity"], knownMs = 0): ServerFinding => {
    const earlier = before?.findings.find(
      ({ kind, headline }) => kind === finding.kind && (kind !== "no_replica" || headline === finding.headline),
    );
    const since = earlier?.since ?? readAt - knownMs;
    return { ...finding, since, severity: readAt - since >= ISSUE_AFTER_MS ? severity : undefined };
  };
  const replicas = servers.slice(1).filter(({ role }) => role === "replica");
  const candidates = replicas.filter(({ isNeverPromoted }) => !isNeverPromoted);
  const findings: ServerFinding[] = [];
  if (servers.some(isOtherPrimary)) findings.push(date(describeTwoPrimaries(servers, group), "critical"));
  const sentinels = countSentinels(group);
  if (awaitsFailover(group)) findings.push(describeNoFailover(group, candidates));
  const refusing = replicas.filter(({ refusedWrites }) => refusedWrites !== undefined);
  if (refusing.length > 0) findings.push(date(describeRefusedWrites(refusing, group.primary.address), "warning"));
  const isSettled = group.sentinels?.some(({ roleSince }) => moment.now - roleSince > FIND_PEERS_MS);
  if (group.primary.info !== null && isSettled && sentinels && sentinels.reached < sentinels.needed)
    findings.push(date(describeFewSentinels(group.primary.address, sentinels), "warning"));
  if (lacksReplica(group, replicas, candidates)) {
    const knownMs = candidates.length === 0 ? 0 : Math.min(...candidates.map(({ lagMs = 0 }) => lagMs));
    findings.push(date(describeNoReplica(group.primary.address, replicas), "warning", knownMs));
  }
  return {
    slots: group.shard?.slots,
    servers,
    sentinels,
    failover: findFailover(group, servers, moment),
    hasFormerId:
      (group.primary.info?.role === "primary" && group.primary.info.formerReplicationId !== null) || undefined,
    findings,
  };
}

/**
 * A second primary that can no longer be read may still serve its clients, so it keeps its role. That applies only once
 * it is an issue: after a planned failover, the former primary is often shut down within seconds.
 */
function keepUnreadPrimaries(servers: Server[], { others }: GroupReading, before: Assessment | undefined): Server[] {
  if (!before?.findings.some(({ kind, severity }) => kind === "two_primaries" && severity)) return servers;
  return servers.map((server) => {
    const { address, problem, sync } = server;
    const earlier = before.servers.find((each) => each.address === address && isOtherPrimary(each));
    const isUnknown = others.some((each) => each.address === address && each.info === null && !each.isStopped);
    const hasRejoined = isKeepingUp(server) || sync === "copying" || sync === "behind";
    return earlier && isUnknown && !hasRejoined ? { address, role: earlier.role, problem } : server;
  });
}

function lacksReplica({ primary }: GroupReading, replicas: readonly Server[], candidates: readonly Server[]): boolean {
  if (primary.info?.role !== "primary" || replicas.length === 0) return false;
  return candidates.every((replica) => replica.sync !== undefined && !isKeepingUp(replica));
}

/** A replica that is still linked shows that only the console has lost the primary. */
function awaitsFailover({ primary, others }: GroupReading): boolean {
  const read = others.flatMap(({ info }) => info ?? []);
  return primary.info === null && read.length > 0 && read.every(({ link }) => link?.state === "down");
}

function describeNoFailover(group: GroupReading, candidates: readonly Server[]): ServerFinding {
  const restart = `Or start ${group.primary.address} again; if it has no data, its replicas lose theirs.`;
  return {
    kind: "no_failover",
    headline: `The primary ${group.primary.address} cannot be read, and no replica has taken over`,
    effect: `Its replicas have lost it too, so clients probably cannot acquire${group.shard ? ", and the whole Cluster may refuse commands" : ""}.`,
    nextStep: `${adviseOnFailover(group, candidates)} ${restart}`,
  };
}

function adviseOnFailover(group: GroupReading, candidates: readonly Server[]): string {
  if (candidates.length === 0)
    return `Its replicas are excluded from failovers by ${group.shard ? "cluster-replica-no-failover" : "replica-priority 0"}. Change that on one of them; its promotion loses the writes that it lacks.`;
  const sentinels = countSentinels(group);
  if (sentinels && sentinels.reached < sentinels.needed)
    return `A failover needs ${sentinels.needed} Sentinels, but has only ${sentinels.reached}. ${RESTORE_SENTINELS}`;
  return "Unless a failover is under way, check the logs of the replicas, and of any Sentinels.";
}

/** Any Sentinel can lead a failover, so the one with the most to spare counts. The console need not reach the others. */
function countSentinels({ sentinels = [] }: GroupReading): SentinelCount | undefined {
  const counts = sentinels.flatMap(({ peers, quorum = 0 }) =>
    peers ? { ...peers, needed: Math.max(quorum, Math.floor(peers.known / 2) + 1) } : [],
  );
  const countSpare = ({ reached, needed }: SentinelCount): number => reached - needed;
  return counts.sort((a, b) => countSpare(b) - countSpare(a) || b.known - a.known)[0];
}

function describeFewSentinels(primary: string, { reached, known, needed }: SentinelCount): ServerFinding {
  return {
    kind: "few_sentinels",
    headline: `${primary} has ${reached} of ${known} Sentinels, and a failover needs ${needed}`,
    effect: "If the primary fails, no replica takes over, and clients cannot acquire.",
    nextStep: RESTORE_SENTINELS,
  };
}

function describeTwoPrimaries(servers: readonly Server[], group: GroupReading): ServerFinding {
  const all = servers.filter(isOtherPrimary);
  const read = all.filter(({ problem }) => problem === undefined);
  const others = joinWithAnd((read.length > 0 ? read : all).map(({ address }) => address));
  if (read.length === 0)
    return {
      kind: "two_primaries",
      headline: `${servers[0]?.address} is the primary, and it is unknown whether ${others} still accepts writes too`,
      effect: "Clients that still reach it can hold a lock at the same time as those of the primary.",
      nextStep: `Check ${others}, which the console can no longer read. If it is gone for good, remove it from the console's nodes, or from the Sentinels with SENTINEL RESET.`,
    };
  const isUnproven = group.others.some(
    ({ address, info }) => info && isForeign(info, group) && read.some((each) => each.address === address),
  );
  const check = isUnproven
    ? `The Sentinels list ${others}, but no replication ID shows that it has this primary's data. If it now belongs to another service, run SENTINEL RESET. Otherwise`
    : "Unless a failover is just finishing,";
  return {
    kind: "two_primaries",
    headline: `${servers[0]?.address} is the primary, but ${others} also accepts writes`,
    effect: "Clients of different servers can hold one lock at the same time.",
    nextStep: `${check} stop the clients of ${others}, and check what the holders on both did. ${DEMOTION_DISCARDS}`,
  };
}

function describeRefusedWrites(replicas: readonly Server[], primary: string): ServerFinding {
  const addresses = joinWithAnd(replicas.map(({ address }) => address));
  return {
    kind: "refused_writes",
    headline: `A client writes to ${addresses}, which ${replicas.length === 1 ? "is a replica and answers" : "are replicas and answer"} READONLY`,
    effect: "That client can neither acquire nor release a lock there.",
    nextStep: `Reconnect that client to the primary, ${primary}, or restart it. CLIENT LIST on ${addresses} shows who is connected.`,
  };
}

function describeNoReplica(primary: string, replicas: readonly Server[]): ServerFinding {
  if (replicas.some(isKeepingUp))
    return {
      kind: "no_replica",
      headline: `No replica of ${primary} that can be promoted is in sync`,
      effect: "A failover now could lose or bring back locks, or find no replica to promote.",
      nextStep: "Restore a replica that can be promoted, or allow the promotion of one that is in sync.",
    };
  return {
    kind: "no_replica",
    headline: `No replica of ${primary} is in sync`,
    effect: "A failover now could lose or bring back locks, and clients that wait for a replica may fail to acquire.",
    nextStep: `Check ${joinWithAnd(replicas.map(({ address }) => address))}, and start no failover until a replica is in sync.`,
  };
}

function findFailover(group: GroupReading, servers: readonly Server[], { toEpoch }: Moment): ServerGroup["failover"] {
  if (group.failover !== null) return { at: toEpoch(group.failover.at), from: group.failover.from ?? undefined };
  const at = dateBySentinels(group);
  const from = servers.find(({ role }) => role === "former_primary")?.address;
  return at === null ? undefined : { at: toEpoch(at), from, isFromSentinels: true };
}

/**
 * Since when the Sentinels know this server as the primary, if that is due to a failover. Their own restart, SENTINEL
 * RESET and a restart of the primary reset that time too.
 */
function dateBySentinels({ primary: { info }, sentinels = [] }: GroupReading): number | null {
  if (info?.role !== "primary" || info.formerReplicationId === null) return null;
  const times = sentinels
    .filter(({ configEpoch, roleSince, startedAt }) => configEpoch > 0 && roleSince > (startedAt ?? roleSince) + 2000)
    .map(({ roleSince }) => roleSince);
  const first = Math.min(...times);
  // The Sentinel that leads a failover switches only after it has reconfigured the replicas, which can take minutes.
  const agreeing = times.filter((time) => time - first <= SENTINELS_APART_MS);
  const isOlder = sentinels.some(({ roleSince }) => roleSince < first - SENTINELS_APART_MS);
  const wasRunning = info.receivedAt - (info.uptimeMs ?? 0) < first;
  return 2 * agreeing.length > sentinels.length && !isOlder && wasRunning ? first : null;
}
