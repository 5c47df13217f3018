import { BEFORE_EMPTY_START, type HoldRecord, isRejection, type LockDetail, type LockState } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { boundValidityMs, mayMarkAsLock } from "../../diagnose/assess/actions";
import { advise } from "../../diagnose/assess/advice";
import { assess } from "../../diagnose/assess/assess";
import { findDataSign, warnOfData } from "../../diagnose/assess/data-signs";
import { diagnose, warnOfRestarts } from "../../diagnose/assess/diagnose";
import { isHeld, type LockFacts } from "../../diagnose/assess/facts";
import { findBaseline, hasBaseline } from "../../diagnose/assess/limits";
import { findPendingAlert } from "../../diagnose/assess/pending-alert";
import { escapeClientText } from "../../diagnose/assess/phrases";
import { type AssessedLock, toLockState } from "../../diagnose/lock-state";
import { readFairQueues } from "../../diagnose/waits/fair-queues";
import { dateSharers } from "../../holds/apply/sharers";
import { describeTimeline } from "../../holds/records/timeline";
import { isLasting } from "../../holds/state";
import { selectDeciding, toEpoch, type ViewContext } from "../../observe/context";
import type { Sources } from "../../observe/sources";
import { readTopology, type Topology } from "../../observe/topology";
import { listServerErrors } from "./error-remedies";
import { describeSharing, hintsOf, warnOfMissedKeys } from "./hints";
import { areWritesRefused, nextChanceOf, noteGuardWait, obstaclesOf } from "./obstacles";
import { describeQueued, type EarlyWaiters, reuseWaiters, waitersOf } from "./waiters";
import { findWatchedSince } from "./watched-since";

export interface DetailSources extends Pick<Sources, "masters" | "layouts"> {
  /** The console's own hold of this lock, if it has one. */
  readonly ownedByConsole: (resource: string) => LockDetail["ownedByConsole"];
}

/** A lock with everything its own page shows. Reads its waiters from the nodes, unless `earlyWaiters` is null. */
export async function detailOf(
  assessed: AssessedLock,
  holds: readonly HoldRecord[],
  context: ViewContext,
  { masters, layouts, ownedByConsole }: DetailSources,
  earlyWaiters?: EarlyWaiters | null,
): Promise<LockDetail> {
  const { resource, verdict, hold, nodes } = assessed.facts;
  const { usual, length } = hold;
  const topology = readTopology(masters);
  // Look for fair queues only on nodes that reported no key. A node that did not reply would delay the page.
  const keyless = masters.filter(({ id }) => nodes().some(({ node, reading }) => node === id && reading === "free"));
  const queues =
    verdict.kind === "free" ? await readFairQueues(resource, { masters: keyless, layouts }, context.readAt) : [];
  const [fairQueue] = queues;
  const facts = {
    ...assessed.facts,
    fairQueue,
    areWritesRefused: areWritesRefused(topology),
    serverErrors: listServerErrors(masters),
    rejection: findRejection(assessed.facts, topology),
  };
  const assessment = fairQueue === undefined ? assessed.assessment : assess(facts);
  const lock = toLockState({ ...assessed, facts, assessment }, context);
  const looksLikeData = ![null, "hidden"].includes(findDataSign(facts));
  const obstacles = obstaclesOf(lock, (node) => topology.statuses.get(node), queues, looksLikeData);
  // The lock with only the nodes that decide who holds it: all of them, or one server without its replicas.
  const deciding = { ...lock, nodes: [...selectDeciding(lock.nodes, topology)] };
  const waiters = fairQueue
    ? describeQueued(fairQueue)
    : await (reuseWaiters(earlyWaiters, lock) ?? waitersOf(lock, { masters, layouts }));
  // The queue of a name without a key may have only dead waiters.
  const queued = waiters.atMost || fairQueue ? 0 : (waiters.count ?? 0);
  return {
    ...lock,
    diagnosis:
      looksLikeData && assessment.issue === null
        ? { headline: null, facts: [] }
        : diagnose(facts, assessment, Math.max(queued, facts.waiting?.count ?? 0)),
    pendingAlert: findPendingAlert(facts, assessment),
    restartWarning: lock.certainty === "confirmed" ? warnOfRestarts(facts) : undefined,
    unfinishedWarning: warnOfMissedKeys(facts),
    looksLikeData: looksLikeData || undefined,
    mayMarkAsLock: mayMarkAsLock(facts) || undefined,
    dataWarning: warnOfData(facts),
    rule: facts.rule,
    rulesUnavailable: facts.areRulesLoaded ? undefined : true,
    holding: facts.holder?.holding ?? null,
    lastRenewedAt: lock.lastRenewedAt ?? null,
    mayNotBeLock: lock.certainty === "possible" && lock.nodes.some(({ type }) => type !== null),
    watchedSince: findWatchedSince(facts, assessed.states, context),
    forceExpireUnfinished: facts.isForceExpireUnfinished || undefined,
    advice: advise(facts, assessment),
    stuck: lock.status === "stuck",
    hasBaseline: hasBaseline(facts.hold) && facts.purpose !== "shared",
    sharers: listSharers(facts, context),
    oldHolderMayActForMs: lock.revoked ? boundOldHolderMs(deciding) : undefined,
    hints: looksLikeData ? [] : [...hintsOf(deciding, layouts), ...describeSharing(facts)],
    obstacles,
    nextChance: noteGuardWait(nextChanceOf([...selectDeciding(obstacles, topology)], fairQueue), topology),
    quorum: quorumOf(deciding.nodes.length),
    n: deciding.nodes.length,
    timeline: describeTimeline(holds, context.readAt),
    family: hold.family,
    usual: {
      ...(usual.normal?.name === resource
        ? { resource: usual.normal, pattern: usual.wider ?? null }
        : { resource: null, pattern: findBaseline(hold) }),
      expiry: length && { name: length.name, locks: length.locks, ms: Math.round(length.ms) },
    },
    waiters,
    ownedByConsole: ownedByConsole(lock.resource),
  };
}

function findRejection({ nodes }: LockFacts, { statuses }: Topology): string | undefined {
  const unread = nodes().flatMap(({ node, reading }) => (reading === "unknown" && statuses.get(node)) || []);
  const hasOwnStep = unread.every((node) => (node.state === "down" ? isRejection(node) : node.refusesWrites));
  const fault = unread[0]?.faults[0];
  if (!hasOwnStep || fault === undefined) return undefined;
  // A container that was stopped has no host name either.
  const mayBeStarted = unread.some(({ state }) => state === "down");
  return escapeClientText(fault) + (mayBeStarted ? ` ${BEFORE_EMPTY_START}` : "");
}

function listSharers(facts: LockFacts, context: ViewContext): LockDetail["sharers"] {
  if (facts.layout?.sharers === undefined || !isHeld(facts)) return undefined;
  const known = facts.holds.findLast(isLasting)?.record.sharers ?? [];
  return dateSharers(facts.layout.sharers, known, facts.now).map(({ at, ...sharer }) => ({
    ...sharer,
    firstSeenAt: toEpoch(at, context),
  }));
}

/**
 * The longest time for which the holder of a revoked lock may still rely on it; null if no end is known. A revoke keeps
 * each key's TTL. A node without a key may have just lost it, so it is counted with the longest TTL of the other nodes.
 */
function boundOldHolderMs({ nodes }: LockState): number | null {
  const endless = Number.POSITIVE_INFINITY;
  const keysMs = nodes.map(({ reading, type, remainingMs }) =>
    reading === "unknown" ? undefined : type === null ? null : (remainingMs ?? endless),
  );
  const latestMs = Math.max(0, ...keysMs.map((ms) => ms ?? 0));
  const quorum = nodes.some(({ isEnough }) => isEnough) ? 1 : quorumOf(nodes.length);
  const boundMs = boundValidityMs(
    keysMs.map((ms) => (ms === undefined ? endless : (ms ?? latestMs))),
    quorum,
  );
  return Number.isFinite(boundMs) ? boundMs : null;
}
