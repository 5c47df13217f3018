// Says what the state of the servers means for one lock.

import { isOtherPrimary, joinWithAnd, type Server, type ServerFinding, type ServerGroup } from "@/lib/contract";

import { measureRecentMs } from "../../observe/servers/replacement";
import { DEMOTION_DISCARDS } from "./assess-servers";

/** Servers that are started together have uptimes within this of each other. */
const STARTS_APART_MS = 3000;
const ORDER: readonly ServerFinding["kind"][] = [
  "two_primaries",
  "no_failover",
  "writable_replica",
  "refused_writes",
  "no_replica",
  "failover",
  "empty_start",
];

/** One group's servers, with the lock's key where that was read. */
export interface LockOnGroup extends ServerGroup {
  /** Null if the primary could not be read. */
  readonly hasKey: boolean | null;
  /** The writable replicas that have a key which the primary has not sent them. */
  readonly lockedReplicas: readonly string[];
  /** For the only primary of all nodes: since when it has run, if it started without data. */
  readonly emptySince: number | undefined;
}

/** @param readAt Unix milliseconds */
export function listLockFindings(
  groups: readonly LockOnGroup[],
  readAt: number,
  longestTtlMs: number,
): ServerFinding[] {
  const isRecent = (at: number): boolean => readAt - at < measureRecentMs(longestTtlMs);
  const findings = groups.flatMap((group) => {
    const { hasKey, emptySince, servers } = group;
    const failover = group.failover && isRecent(group.failover.at) ? [describeFailover(group, group.failover)] : [];
    const own = group.findings.flatMap((finding) => {
      if (finding.kind === "two_primaries") return describeTwoPrimaries(finding, group);
      if (finding.kind === "no_failover") return finding;
      if (finding.kind === "few_sentinels") return [];
      // A client of any other key can cause these errors.
      if (finding.kind === "refused_writes") return hasKey === false || failover.length > 0 ? finding : [];
      return isFirstCopy(servers) && finding.severity === undefined ? [] : describeNoReplica(finding, group);
    });
    const isEmptyStart =
      (hasKey === false || hasOlderReplicas(servers)) && emptySince !== undefined && isRecent(emptySince);
    const emptyStart = isEmptyStart ? [describeEmptyStart(servers, emptySince)] : [];
    return [
      ...own,
      ...group.lockedReplicas.map((each) => describeLockedReplica(each, servers)),
      ...failover,
      ...emptyStart,
    ];
  });
  return findings.sort((a, b) => ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind));
}

/** Replicas that have run for longer than their primary suggest that it has restarted. */
export function hasOlderReplicas([primary, ...replicas]: readonly Server[]): boolean {
  const limitMs = (primary?.uptimeMs ?? Number.POSITIVE_INFINITY) + STARTS_APART_MS;
  return replicas.length > 0 && replicas.every(({ uptimeMs = 0 }) => uptimeMs > limitMs);
}

/** Every new replica begins with a copy, which is over in seconds for a small data set. */
function isFirstCopy([, ...replicas]: readonly Server[]): boolean {
  return replicas.every(({ sync, lagMs }) => sync === "copying" && lagMs === undefined);
}

function describeTwoPrimaries(finding: ServerFinding, { servers, hasKey }: LockOnGroup): ServerFinding {
  const other = servers.find((server) => isOtherPrimary(server) && server.key && server.key.value !== "none");
  if (other === undefined || hasKey === null) return finding;
  const subject = `${other.role === "former_primary" ? "The former primary" : "A second primary,"} ${other.address}`;
  const verb = other.role === "former_primary" ? " still accepts" : ", accepts";
  // Since when that server has had this lock is unknown.
  const undated = { ...finding, since: undefined };
  // The same value can be a copy of one holder's key, or two holders of a constant.
  if (other.key?.value === "same")
    return { ...undated, headline: `${subject}${verb} writes, and has this lock with the same value` };
  return {
    ...undated,
    severity: "critical",
    headline: `${subject}${verb} writes, and has this lock${hasKey ? " with another value" : ""}`,
    effect: hasKey
      ? `Its holder and the one on the primary, ${servers[0]?.address}, do not exclude each other.`
      : `A second client can acquire it on the primary, ${servers[0]?.address}.`,
    nextStep: `Stop the clients of ${other.address}, and check what ${hasKey ? "both holders" : "its holder"} did. ${DEMOTION_DISCARDS}`,
  };
}

function describeNoReplica(finding: ServerFinding, { servers, hasKey }: LockOnGroup): ServerFinding {
  const replicas = servers.slice(1).filter(({ role, isNeverPromoted }) => role === "replica" && !isNeverPromoted);
  const isMissing = replicas.length > 0 && replicas.every(({ key }) => key !== undefined && key.value !== "same");
  if (!hasKey || !isMissing) return finding;
  return { ...finding, effect: finding.effect.replace(/could lose or bring back locks/, "would lose this lock") };
}

function describeLockedReplica(address: string, [primary]: readonly Server[]): ServerFinding {
  return {
    kind: "writable_replica",
    severity: "critical",
    headline: `A client has written this lock on ${address}, which is a writable replica`,
    effect: "The primary does not have that key, so it excludes no client of the primary.",
    nextStep: `Point that client at the primary, ${primary?.address}. With replica-read-only yes, a replica refuses such writes.`,
  };
}

function describeFailover({ servers }: LockOnGroup, failover: NonNullable<ServerGroup["failover"]>): ServerFinding {
  const { at, from, isFromSentinels } = failover;
  const unread = servers
    .slice(1)
    .flatMap(({ address, problem }) => (problem && address === (from ?? address) ? address : []));
  const checkRole =
    unread.length === 0
      ? ""
      : ` The console could not read ${joinWithAnd(unread)}: check with ROLE there that no former primary still accepts writes.`;
  const event = `${servers[0]?.address} took over${from === undefined ? "" : ` from ${from}`} in a failover`;
  return {
    kind: "failover",
    since: at,
    headline: isFromSentinels ? `According to the Sentinels, ${event}` : event,
    effect: "That can have lost a lock that was just acquired, or brought back one that was just released.",
    nextStep: `Check in your application's logs whether a holder from before the failover is still working.${checkRole}`,
  };
}

function describeEmptyStart([primary]: readonly Server[], since: number): ServerFinding {
  return {
    kind: "empty_start",
    since,
    headline: `${primary?.address} started without data`,
    effect: "If that was a restart, it lost the locks that were held then.",
    nextStep: "If a client held this lock before, check whether it is still working.",
  };
}
