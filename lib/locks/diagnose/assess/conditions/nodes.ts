// The conditions in which the nodes disagree, or too few of them count.
//
// `verdict.freeFromMs` is the time until another client can acquire the lock: 0 if the keys block no client, and null
// if no end is known. `lost` is a hold whose keys are gone while its holder may still rely on it. `isMinorityInUse`
// means that a token that never had a quorum is renewed, or reported as held. In a row, `followsNodes` means that a
// node failure can cause the condition, and a number from `detect` is the milliseconds until it applies.

import { type Evidence, formatDuration, nameServers } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { measureHolderValidityMs } from "../../../holds/validity/validity";
import { ATTEMPT_MS } from "../../../holds/verdict/attempts";
import { hasUnexplained, isHeld, type LockFacts } from "../facts";
import { RECHECK_MS_MIN, UNEVEN_MS } from "../limits";
import { measureAttemptsLeftMs } from "../minorities";
import {
  adviseOnNodes,
  describeRemoval,
  hasLastingKey,
  isStoppedOrFenced,
  LEAVE_NEW_HOLDER,
  nameHolder,
} from "../phrases";
import { forceExpire, investigate, none, type Plan } from "../plan";
import type { ConditionRow } from "./row";

/** An extension reaches one node after another, so expiries must differ for this long. */
const UNEVEN_LASTS_MS = 1000;
/** The winner of a race often has a bare quorum, which is no issue until its hold has lasted this long. */
const RACE_WINNER_MS = 10_000;

export const FORCE_EXPIRE_UNFINISHED: ConditionRow = {
  kind: "force_expire_unfinished",
  summary: "A force-expired token remains on some nodes.",
  detect: (facts) => facts.areRulesLoaded && hasLastingOldKey(facts),
  rating: { status: null, severity: "warning" },
  issue: "leftover",
  advice(facts) {
    if (!facts.isForceExpireUnfinished) return LEAVE_NEW_HOLDER;
    const removal = describeRemoval(facts, isStoppedOrFenced(nameHolder(facts)));
    return forceExpire(
      isHeld(facts)
        ? "An operator already force-expired this token, but it still holds the lock: too many nodes have kept it."
        : "An operator already force-expired this token, but some nodes still have it and cannot grant the lock.",
      "check" in removal && removal.buttons?.length ? { ...removal, action: "finish the force-expire" } : removal,
    );
  },
};

export const SPLIT: ConditionRow = {
  kind: "split",
  summary: "No token has a quorum, and the keys of several block the lock. A warning once they have lasted 5s.",
  detect: ({ verdict }) => verdict.kind === "split" && verdict.freeFromMs !== 0,
  rating: (facts) => ({ status: "split", severity: measureAttemptsLeftMs(facts) > 0 ? null : "warning" }),
  worsensIn: (facts) => measureAttemptsLeftMs(facts) || false,
  issue: "split",
  evidence: describeMinority,
  advice: (facts) => adviseOnMinority(facts) ?? adviseOnNodes(facts),
};

export const LEFTOVER: ConditionRow = {
  kind: "leftover",
  summary:
    "Keys remain on a minority. A warning if they have blocked other clients for 5s, or if a recent restart may have cost their token its quorum.",
  detect: ({ verdict }, found) =>
    (verdict.kind === "leftover" || verdict.kind === "split") && !hasUnexplained(found, "split"),
  rating(facts) {
    const blocks = facts.verdict.freeFromMs !== 0 && measureAttemptsLeftMs(facts) === 0;
    return { status: "leftover", severity: blocks || facts.restartDoubts !== undefined ? "warning" : null };
  },
  worsensIn(facts) {
    const [doubt] = facts.restartDoubts ?? [];
    return measureAttemptsLeftMs(facts) || (doubt !== undefined && Math.max(RECHECK_MS_MIN, doubt.endsInMs));
  },
  issue: "leftover",
  followsNodes: true,
  evidence: describeMinority,
  advice(facts) {
    if (facts.verdict.freeFromMs !== 0 || facts.isMinorityInUse || facts.hasRival)
      return adviseOnMinority(facts) ?? adviseOnNodes(facts);
    const effect = hasLastingKey(facts)
      ? "The remaining keys block no client now. Until they expire, their nodes cannot grant this lock, so it tolerates fewer node failures."
      : "The remaining keys block no client and will expire.";
    const isUnknown = measureHolderValidityMs(facts) === null;
    const doubt =
      " It is not known whether the token was released: if other nodes lost it, its holder may still be working.";
    return none(isUnknown ? effect + doubt : effect);
  },
};

export const POSSIBLY_HELD: ConditionRow = {
  kind: "possibly_held",
  summary:
    "Unreachable nodes could complete a quorum. No issue for the 3s in which an engine client can reclaim lost keys.",
  detect: ({ verdict }) => verdict.kind === "possibly_held",
  rating: ({ awaitsReclaim }) => ({ status: "possibly_held", severity: awaitsReclaim ? null : "warning" }),
  issue: "unclear",
  followsNodes: true,
  advice: (facts) => adviseOnNodes(facts),
};

export const AT_RISK: ConditionRow = {
  kind: "at_risk",
  summary:
    "The token has no spare node, or too few nodes can confirm an extension. A warning with several nodes; while all are up, only once the hold has lasted 10s.",
  // A revoked lock has no holder that could lose its quorum.
  detect: ({ verdict, isRevoked }) => verdict.kind === "at_risk" && !isRevoked,
  rating: (facts) => ({
    status: "at_risk",
    severity: facts.nodeCount === 1 || measureRaceLeftMs(facts) > 0 ? null : "warning",
  }),
  worsensIn: (facts) => measureRaceLeftMs(facts) || false,
  issue: "at_risk",
  followsNodes: true,
  advice: (facts, found) => adviseOnNodes(facts, hasUnexplained(found, "uneven_expiry")),
};

export const UNEVEN_EXPIRY: ConditionRow = {
  kind: "uneven_expiry",
  summary:
    "The lock's expiry times on different nodes are more than 5% of its TTL apart. This is a warning for as long as the keys keep others from acquiring the lock.",
  detect(facts) {
    const { unevenForMs, spreadMs, hold } = facts;
    // A client that got some nodes only in a retry, or after a wait, has keys of different ages.
    const isFromAcquire = hold.isStartExact && hold.renewals === 0 && spreadMs < ATTEMPT_MS;
    if (unevenForMs === null) return false;
    const waitMs = isFromAcquire ? RACE_WINNER_MS - (facts.heldMs ?? 0) : 0;
    const dueInMs = Math.max(waitMs, UNEVEN_LASTS_MS - unevenForMs);
    return dueInMs <= 0 || Math.max(RECHECK_MS_MIN, dueInMs);
  },
  rating: ({ verdict }) => ({ status: "expiry", severity: verdict.freeFromMs === 0 ? null : "warning" }),
  issue: "expiry",
  followsNodes: true,
  evidence({ nodes, verdict, spreadMs }) {
    const ends = nodes().flatMap(({ node, fingerprint, remainingMs }) =>
      fingerprint === verdict.fingerprint && remainingMs !== null ? { node, remainingMs } : [],
    );
    const longestMs = Math.max(0, ...ends.map(({ remainingMs }) => remainingMs));
    const reached = ends.filter(({ remainingMs }) => longestMs - remainingMs <= UNEVEN_MS).map(({ node }) => node);
    const text = `TTLs differ by ${formatDuration(spreadMs)}. Longest on ${nameServers(reached, nodes()).join(", ")} (${reached.length} of ${ends.length} nodes).`;
    const numbers = {
      spreadMs,
      longestMs,
      shortestMs: longestMs - spreadMs,
      reached: reached.length,
      of: ends.length,
    };
    return { kind: "uneven_expiry", text, numbers };
  },
  advice: (facts) => adviseOnNodes(facts, true),
};

/** Whether a force-expired token has a key that will not expire soon, whatever other keys the lock has. */
function hasLastingOldKey(facts: LockFacts): boolean {
  const { isForceExpireUnfinished, missedKeys, nodes } = facts;
  if (isForceExpireUnfinished) return hasLastingKey(facts);
  if (missedKeys?.isToken !== true) return false;
  return hasLastingKey({ nodes: () => nodes().filter(({ node }) => missedKeys.nodes.includes(node)) });
}

/** For how much longer a bare quorum may be the result of a race; 0 if it cannot be, as while a node is down. */
function measureRaceLeftMs({ nodes, isInOutage, hold, heldMs, verdict, measureAgeMs }: LockFacts): number {
  if (isInOutage || nodes().some((node) => node.reading === "unknown" || node.quarantined || node.notCounted)) return 0;
  const ageMs = hold.isStartExact ? heldMs : measureAgeMs?.(verdict.fingerprint ?? "");
  return Math.max(0, RACE_WINNER_MS - (ageMs ?? RACE_WINNER_MS));
}

function describeMinority({
  verdict: { kind, votes },
  nodes,
  nodeCount,
  lost,
  isMinorityInUse,
}: LockFacts): Evidence | null {
  if (votes === 0) return null;
  const quorum = quorumOf(nodeCount);
  const isFree = nodes().filter(({ reading }) => reading === "free").length >= quorum;
  const tokens = `${kind === "split" ? "No token on more than" : "Token on"} ${votes} of ${nodeCount} nodes`;
  const text = `${tokens}, ${quorum} needed: ${lost === null && !isMinorityInUse ? `not held, ${isFree ? "can be acquired" : "but blocks other clients"}` : "no quorum"}.`;
  return { kind: "minority", text, numbers: { votes, quorum, of: nodeCount } };
}

/**
 * Advice for keys that have no quorum; null where no specific advice applies. A force-expire is advised only if the
 * keys block other clients, every node was read, and none of the keys can hold the lock by itself.
 */
export function adviseOnMinority(facts: LockFacts): Plan | null {
  const { verdict, layout, nodes, lost, isMinorityInUse } = facts;
  if (isMinorityInUse && lost === null && (verdict.kind === "split" || verdict.kind === "leftover"))
    return investigate(
      "A client still uses a token that has no quorum on these nodes. It may have one in another list of masters, and be working: compare the clients' lists.",
    );
  if (facts.hasRival && (verdict.kind === "split" || verdict.kind === "leftover"))
    return investigate(
      "No token has a quorum, so nobody holds the lock, provided that all its clients use Redlock. For a client of a single server, one key is enough.",
      ...(verdict.noExpiry ? [] : ["Wait for the keys to expire."]),
      { check: "no client is still working under this lock", isStrict: true, action: "force-expire the keys" },
    );
  const blocks = (verdict.kind === "split" || verdict.kind === "leftover") && verdict.freeFromMs !== 0;
  const isCertain = nodes().every(
    ({ reading, isEnough, quarantined, notCounted }) =>
      (reading === "token" || reading === "free") && isEnough !== true && !quarantined && notCounted === undefined,
  );
  if (!blocks || verdict.votes === 0 || layout?.locksOn === "one_server" || !isCertain || lost) return null;
  return forceExpire(
    "No token has a quorum, but the keys block other clients.",
    describeRemoval(facts, "no client is still working under this lock, as one may be after a node lost its key"),
  );
}
