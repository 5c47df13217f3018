import type { NodeId } from "@/lib/engine/core";
import { type Cause, SILENT, serverCause } from "../connection/cause";
import { DOWN_AFTER_MS } from "../connection/connection";
import type { NodeLimits } from "../connection/node-limits";
import { isUndrainable, type Standing } from "../guard/node-guard";
import type { MasterStatus, ReplicaStatus } from "../master";
import type { Facts } from "./facts";
import { withNextStep } from "./next-step";
import { describeClockOffset, mayEvict } from "./warnings";
import { writeRefusal } from "./writes";

/** All that is known of a node and its connections at one moment. */
export interface Outlook {
  /** The connection of the votes. */
  readonly locks: Link;
  /** The connection on which keys are read. */
  readonly reads: Link;
  /** See `MasterStatus.holdsBackScripts`. */
  readonly holdsBackScripts?: boolean;
  /** On either connection; null when there never was one. */
  readonly lastAnswerMsAgo: number | null;
  readonly facts: Facts;
  /** Without the restart guard, eviction and cluster mode are warnings. */
  readonly isGuarded: boolean;
  /** The error message if the last vote was refused for a missing permission. */
  readonly denial: string | null;
  readonly roundTripMs: number | null;
  readonly limits: Pick<NodeLimits, "voteMsMax">;
  /** Another configured node that is the same server. */
  readonly twin: NodeId | null;
  /** See `Sentinels.doubt`. */
  readonly sentinelDoubt: Cause | null;
  readonly isNamedBySentinel?: boolean | undefined;
  /** See `Rights.missing`. */
  readonly missingRights: string | null;
  /** See `Rights.missingForFair`. */
  readonly missingForFair: string | null;
  /** The state of the restart guard. */
  readonly standing: Standing;
  /** How far its clock is ahead of the median of the nodes, milliseconds. */
  readonly clockDeviationMs: number;
  /** How far ahead or behind it may be. */
  readonly clockToleranceMs: number;
  /** Its fence counters may have been restored with a value that is too low. */
  readonly areFencesDoubtful: boolean;
}

export interface Link {
  readonly isOpen: boolean;
  /** 0 = not silent, milliseconds. */
  readonly silentForMs: number;
  /** Why it is not usable. */
  readonly cause: Cause;
}

/**
 * A node is slow when a round trip takes more than this part of the highest time limit that it can get. The current limit follows the round trips, so
 * on a network with varying delays some take more than half of it without a problem.
 */
const SLOW_FRACTION = 0.5;

/** The part of `MasterStatus` that depends on votes. */
export function votingStatus(
  outlook: Outlook,
): Pick<
  MasterStatus,
  "state" | "condition" | "isVoting" | "quarantinedForMs" | "quarantineReason" | "isUndrainable" | "lastAnswerMsAgo"
> {
  const { standing, lastAnswerMsAgo } = outlook;
  const state = stateOf(outlook);
  return {
    state,
    condition: conditionOf(outlook),
    isVoting: isVoting(outlook),
    quarantinedForMs: standing.kind === "quarantined" ? standing.forMs : 0,
    quarantineReason: standing.kind === "quarantined" ? standing.reason : null,
    isUndrainable: state !== "down" && isUndrainable(standing),
    lastAnswerMsAgo,
  };
}

/** Whether the node replies, and how fast. */
function stateOf({ locks, reads, facts, roundTripMs, limits }: Outlook): MasterStatus["state"] {
  if (!locks.isOpen || locks.silentForMs >= DOWN_AFTER_MS) return "down";
  if (facts.isLoading) return "loading";
  const isLate = locks.silentForMs > 0 || reads.silentForMs > 0 || !reads.isOpen;
  return isLate || (roundTripMs !== null && roundTripMs > limits.voteMsMax * SLOW_FRACTION) ? "slow" : "up";
}

/** Whether the votes of the node count, and if not, why. */
export function conditionOf(outlook: Outlook): MasterStatus["condition"] {
  if (stateOf(outlook) === "down") return "unreachable";
  if (unsafeReason(outlook) !== null) return "unsafe";
  if (outlook.standing.kind === "config_mismatch") return "config_mismatch";
  if (clockReason(outlook) !== null) return "clock";
  if (outlook.standing.kind === "drained") return "drained";
  if (outlook.standing.kind !== "admitted") return "quarantined";
  return degradations(outlook).length > 0 ? "degraded" : "admitted";
}

/** See `MasterStatus.isVoting`. */
function isVoting(outlook: Outlook): boolean {
  const { isOpen, silentForMs } = outlook.locks;
  const condition = conditionOf(outlook);
  const isBarred = condition !== "admitted" && condition !== "degraded";
  return isOpen && silentForMs === 0 && !outlook.facts.isLoading && !isBarred;
}

/** Why a vote of this node must not count, although it replies: its keys could be lost early, or it is not an independent master. */
export function unsafeReason({
  facts,
  isGuarded,
  twin,
  missingRights,
  sentinelDoubt,
  isNamedBySentinel,
}: Pick<Outlook, "facts" | "isGuarded" | "twin" | "missingRights" | "sentinelDoubt" | "isNamedBySentinel">):
  | string
  | null {
  if (sentinelDoubt !== null) return withNextStep(sentinelDoubt);
  const wrongServer = findWrongServer({ facts, isNamedBySentinel });
  if (wrongServer !== null) return wrongServer;
  if (facts.role !== null && facts.role !== "master") return describeWrongRole(facts);
  if (isGuarded && facts.isCluster) {
    return "cluster mode is on, so keys move between servers: use an independent master instead";
  }
  if (isGuarded && mayEvict(facts)) {
    return `maxmemory-policy is ${facts.evictionPolicy}, so locks may be evicted: set the policy to noeviction, which makes writes of any data fail when memory is full, or turn the restart guard off and accept that an eviction or restart can let two clients hold one lock`;
  }
  if (twin !== null) {
    return `the same server as node ${twin}, so its vote would count twice: use another master instead, in all clients (docs/maintenance.md)`;
  }
  return missingRights;
}

export const IS_SENTINEL =
  "this is a Sentinel, which stores no locks: replace all Sentinels with one entry that names their master, sentinel://HOST:PORT,HOST:PORT/NAME";

/** See `MasterStatus.wrongServer`. */
export function findWrongServer({
  facts,
  isNamedBySentinel,
}: Pick<Outlook, "facts" | "isNamedBySentinel">): string | null {
  if (facts.role === "sentinel") return IS_SENTINEL;
  if (!isNamedBySentinel || facts.role !== "replica") return null;
  return `Sentinel names a replica as the master, so its clients cannot acquire, renew or release locks: unless a failover is under way, point the Sentinels at the primary${facts.primary === null ? "" : `, ${facts.primary}`}`;
}

function describeWrongRole({ roleName, primary }: Facts): string {
  return `role is ${roleName}, not master: use an independent master instead${primary === null ? "" : `. Its primary is ${primary}`}`;
}

export function readReplicaStatus(facts: Facts): ReplicaStatus | null {
  if (facts.role !== "replica") return null;
  return { primary: facts.primary, isLinked: facts.isLinkedToPrimary, message: sentence(describeWrongRole(facts)) };
}

/** Why the server would refuse to write the key of a lock, although its vote would count; null when no reason is known. */
export function grantRefusal({ facts, denial }: Pick<Outlook, "facts" | "denial">): string | null {
  if (facts.refusal !== null && (facts.refusesAll || serverCause(facts.refusal).code === "login"))
    return withNextStep(serverCause(facts.refusal));
  const refusal = writeRefusal(facts);
  if (refusal !== null) return refusal;
  return denial === null ? null : `no permission (${denial}): grant its user the key, +@scripting, +set and +get`;
}

/** See `MasterStatus.isLoginRefused`. */
export function isLoginRefused({ locks, facts }: Outlook): boolean {
  const { code } = locks.isOpen ? serverCause(facts.refusal ?? "") : locks.cause;
  return ["login", "password_file", "sentinel_login"].includes(code);
}

/** Why a vote must not count because of the node's clock. */
export function clockReason({
  clockDeviationMs,
  clockToleranceMs,
}: Pick<Outlook, "clockDeviationMs" | "clockToleranceMs">): string | null {
  if (Math.abs(clockDeviationMs) <= clockToleranceMs) return null;
  return `its clock is ${describeClockOffset(clockDeviationMs)}, so keys expire at the wrong time: synchronize it (NTP)`;
}

/** All problems, each a sentence with the next step for the operator. */
export function faultsOf(outlook: Outlook): readonly string[] {
  const unsafe = unsafeReason(outlook);
  const clock = clockReason(outlook);
  const linkFaults = linkFault(outlook);
  return [
    ...(linkFaults === null ? [] : [linkFaults]),
    ...(unsafe === null ? [] : [sentence(unsafe)]),
    ...(clock === null ? [] : [sentence(clock)]),
    ...standingFaults(outlook),
    ...degradations(outlook),
    // Not among the degradations, since it only concerns clients that use fair locks.
    ...(outlook.missingForFair === null || unsafe !== null ? [] : [outlook.missingForFair]),
  ];
}

function standingFaults({ standing }: Outlook): readonly string[] {
  switch (standing.kind) {
    case "admitted":
      return [];
    case "unverified":
    case "config_mismatch":
    case "drained":
      return [sentence(standing.reason)];
    case "quarantined":
      return [
        `Quarantined: ${standing.reason}. The quarantine ends automatically; until then the node grants no locks to clients that use the restart guard.`,
      ];
    default:
      return standing satisfies never;
  }
}

function linkFault({ locks, reads, holdsBackScripts, roundTripMs, limits }: Outlook): string | null {
  if (holdsBackScripts)
    return "Responds, but not to scripts, so its writes may be paused: look for a CLIENT PAUSE or a FAILOVER.";
  if (!locks.isOpen) return sentence(withNextStep(locks.cause));
  if (locks.silentForMs > 0 || reads.silentForMs > 0) return sentence(withNextStep(SILENT));
  if (!reads.isOpen)
    return sentence(`responds, but keys cannot be read: ${reads.cause.text}; raise maxclients if it is full`);
  if (roundTripMs !== null && roundTripMs > limits.voteMsMax * SLOW_FRACTION) {
    return `Slow: latency ${Math.round(roundTripMs)}ms, timeout ${limits.voteMsMax}ms. Check for slow commands (SLOWLOG GET) or raise the timeout (nodeTimeoutMs in the engine, REDLOCK_NODE_TIMEOUT_MS in the console).`;
  }
  return null;
}

function degradations({ facts, areFencesDoubtful }: Outlook): readonly string[] {
  const faults: string[] = [];
  if (areFencesDoubtful) {
    faults.push(
      "Fencing degraded: too many nodes lost their fence counters at once. For 10 minutes, fencing token order depends on the clients' clocks. Keep them synchronized (NTP).",
    );
  }
  if (facts.isLoading) faults.push("Loading its data: it grants no locks until loading completes.");
  if (facts.refusal !== null) faults.push(sentence(withNextStep(serverCause(facts.refusal))));
  const refusal = writeRefusal(facts);
  if (refusal !== null) faults.push(sentence(refusal));
  return faults;
}

/** A setting or file name at the start, such as `maxmemory-policy`, keeps its case. */
function sentence(text: string): string {
  if (/^\w+[-_./]\w/.test(text)) return `${text}.`;
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
