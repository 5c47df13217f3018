// The conditions of a lock that others wait for, as rows of `CONDITIONS`. Terms from other files:
// - `hasUnexplained`: one of the given conditions was found, and nothing, such as an outage, accounts for it.
// - `HOLDER_ABSENT`: the holder is disconnected or unresponsive. `ABANDONED` adds that it has stopped renewing.
// - `hold.expected`: the hold time that an admin's rule sets.
// - `hold.maybeRetakenAt`: set if the key was rewritten, so that it may have been one long hold or many short ones.
// - `isRevoked`: an operator replaced the token with a marker, which blocks all clients until it expires.

import { atLeast, formatDuration } from "@/lib/contract";
import { ANNOUNCED_MS_MAX } from "../../../holds/baselines/age-limits";
import { hasBlocked } from "../../../holds/baselines/expectations";
import { BLOCKING_STUCK_MS } from "../../../holds/baselines/hold-limits";
import {
  type DetectedConditions,
  findRaised,
  hasUnexplained,
  type LockFacts,
  measureTimeLeft,
  measureValueAgeMs,
  wasTraced,
} from "../facts";
import { listHolderSteps, toSearch } from "../holder-steps";
import { findBaseline, findHoldLimitMs, hasBaseline } from "../limits";
import { adviseOnDeadlock, describeDeadlockDoubt, nameDeadlocked, ONE_OR_MANY_HOLDS } from "../owner-advice";
import { ONLY_IF_BLOCKED } from "../phrases";
import { investigate } from "../plan";
import { isJudgedByProgress } from "../progress";
import { adviseOnHolder } from "./age";
import type { ConditionRow } from "./row";
import {
  ABANDONED,
  BLOCKING_MS,
  CLEARS_SOON_MS,
  HOLDER_ABSENT,
  isOverdueStuck,
  measureHarmfulWaitMs,
  rateStuck,
} from "./stuck";

/** Waiting behind a holder that is already overdue or absent is a warning after this time. */
const BLOCKING_WHEN_OVERDUE_MS = 2000;
/** The layouts whose value names one thread. */
const THREAD_LAYOUTS: readonly string[] = ["redisson-lock", "redisson-write"];

export const DEADLOCK: ConditionRow = {
  kind: "deadlock",
  summary: "Two or more holders are [waiting for each other's locks](#deadlocks).",
  detect: ({ deadlock }) => deadlock !== null,
  explainedBy: ["outage"],
  rating: { status: "stuck", severity: "critical" },
  issue: "deadlock",
  evidence: ({ deadlock }) =>
    deadlock && {
      kind: "deadlock",
      text: `Possible deadlock: ${nameDeadlocked(deadlock)} have waited for each other's locks for longer than the ${formatDuration(deadlock.limitMs)} threshold. ${describeDeadlockDoubt(deadlock)}`,
      numbers: { clients: deadlock.clients, limitMs: deadlock.limitMs },
    },
  advice: adviseOnDeadlock,
};

export const QUEUE_STALLED: ConditionRow = {
  kind: "queue_stalled",
  summary:
    "Other processes have waited unusually long behind the same holder. This can be critical: see [Stalled queues](#stalled-queues).",
  detect: (facts, found) => facts.waiting !== null && facts.waiting.longestMs >= findWaitLimitMs(facts, found),
  explainedBy: ["outage"],
  // How serious the wait is. In order:
  // 1. Behind a revoked lock: a warning.
  // 2. Behind a holder that has abandoned the lock, or is overdue enough to be stuck: `rateStuck` decides.
  // 3. A wait of `BLOCKING_STUCK_MS` is stuck, unless the holder reports progress, the TTL announced so long a hold,
  //    or the hold is expected to last.
  //    Only the part of the wait that `measureHarmfulWaitMs` returns counts.
  // 4. Any other wait is `blocking`, and critical only if one Redisson thread keeps the lock.
  rating(facts, found) {
    if (facts.isRevoked) return { status: "blocking", severity: "warning" };
    if (hasUnexplained(found, ...ABANDONED) || (hasUnexplained(found, "held_long") && isOverdueStuck(facts)))
      return rateStuck(facts, found);
    if (isJudgedByProgress(facts)) return { status: "blocking", severity: "warning" };
    // A TTL that nobody extends announces the intended length of the hold, up to `ANNOUNCED_MS_MAX`.
    const isAnnounced =
      !facts.verdict.noExpiry &&
      !facts.refusals?.extendsTtl &&
      facts.hold.renewals === 0 &&
      (facts.holder?.heldMs ?? facts.heldMs ?? 0) < ANNOUNCED_MS_MAX;
    // With a known hold time, the hold is expected to last until case 2 applies. The exception is a hold that exceeds a
    // tentative baseline, which comes from other names. Without a known hold time, it is expected to last if the
    // previous hold behaved like a leader's.
    const isExpected = hasExpectedHoldTime(facts)
      ? !(facts.hold.usual.isTentative && hasUnexplained(found, "held_long"))
      : followsLeader(facts);
    const isStuck = !isAnnounced && !isExpected && measureHarmfulWaitMs(facts) >= BLOCKING_STUCK_MS;
    if (isStuck) return { status: "stuck", severity: "critical" };
    return { status: "blocking", severity: isKeptByOneThread(facts) ? "critical" : "warning" };
  },
  issue: "stuck",
  evidence(facts, found) {
    const { count = 0, longestMs = 0 } = facts.waiting ?? {};
    const doubt =
      facts.hold.maybeRetakenAt === undefined || hasUnexplained(found, "held_long") ? "" : ` ${ONE_OR_MANY_HOLDS}`;
    const onlyOwner = isKeptByOneThread(facts) ? ", and no other owner was seen" : "";
    const text = `${count} waiting for ${atLeast(formatDuration(longestMs))} behind ${facts.isRevoked ? "the revoked lock" : "this holder"}${onlyOwner}.${doubt}`;
    const numbers = { waiters: count, stalledMs: longestMs, limitMs: findWaitLimitMs(facts, found) };
    return { kind: "queue_stalled", text, numbers };
  },
  advice: (facts) => ({ fact: "Others are waiting, and the queue is not moving.", ...adviseOnHolder(facts) }),
};

export const CLIENTS_REFUSED: ConditionRow = {
  kind: "clients_refused",
  summary: "Throughout a trace, other connections kept trying to acquire the lock and failing.",
  detect: (facts, found) =>
    facts.trace?.isBlocking === true &&
    facts.heldMs !== null &&
    (!hasExpectedHoldTime(facts) || facts.heldMs >= findWaitLimitMs(facts, found)),
  explainedBy: ["outage"],
  rating: { status: "blocking", severity: "warning" },
  issue: "stuck",
  evidence({ trace }) {
    const { waiters = 0, waitedMs = 0, durationMs = 0 } = trace ?? {};
    const text = `${waiters === 1 ? "1 connection" : `${waiters} connections`} kept failing to take this lock during a trace of ${formatDuration(durationMs)}.`;
    return { kind: "clients_refused", text, numbers: { waiters, waitedMs, durationMs } };
  },
  advice: (facts) =>
    investigate(
      `Clients were refused during a trace. The holder may be slow, hung or gone.${facts.hold.renewals === 0 ? " If this is an idempotency key, the refusals are normal." : ""}`,
      ...listHolderSteps(facts),
    ),
};

export const ACCESSED: ConditionRow = {
  kind: "accessed",
  summary:
    "Some process keeps accessing the key. It may be waiting for the lock, or only reading it. This is reported only for a lock with neither a baseline nor an expected hold time.",
  detect(facts) {
    const { isAccessed, waiting, trace, hold } = facts;
    return isAccessed && !waiting?.count && !trace?.isBlocking && !hasBaseline(hold) && !isJudgedByProgress(facts);
  },
  explainedBy: ["outage"],
  rating: { status: "suspect", severity: "warning" },
  issue: "stuck",
  evidence: () => ({
    kind: "accessed",
    text: "Another client keeps accessing this key. It may be waiting for the lock, or only reading it.",
    numbers: {},
  }),
  advice(facts) {
    const text =
      "Trace the lock (admin role) to see which connections try, or look for failed acquires in your application's logs.";
    const steps = listHolderSteps(facts);
    return wasTraced(facts)
      ? investigate(`The last trace saw no client that kept retrying. ${ONLY_IF_BLOCKED}`, ...steps)
      : investigate("This is only a hint that a client is blocked.", toSearch({ text, buttons: ["trace"] }), ...steps);
  },
};

/**
 * How long a wait must last to be a condition. In order:
 * 1. A revoked lock: any wait counts if the lock has over `CLEARS_SOON_MS` left, or if this condition was already
 *    raised for it. Otherwise none does.
 * 2. The holder is absent, or overdue enough to be stuck: `BLOCKING_WHEN_OVERDUE_MS`.
 * 3. No hold time is known, the holder has stopped renewing, or the hold is too long: `BLOCKING_MS`.
 * 4. The hold is within the hold time of a rule: infinite, since any wait is normal.
 * 5. Otherwise the 99th percentile of the normal holds, or the longest one if the lock may have been taken again; at
 *    least `BLOCKING_MS`.
 */
function findWaitLimitMs(facts: LockFacts, found: DetectedConditions): number {
  const { hold } = facts;
  // Nobody can release a revoked lock, so its waiters stay blocked until it expires.
  if (facts.isRevoked) {
    const isLong = measureTimeLeft(facts) > CLEARS_SOON_MS || findRaised(facts, "queue_stalled") !== undefined;
    return isLong && facts.waiting?.count ? 0 : Number.POSITIVE_INFINITY;
  }
  if (hasUnexplained(found, ...HOLDER_ABSENT) || (hasUnexplained(found, "held_long") && isOverdueStuck(facts)))
    return BLOCKING_WHEN_OVERDUE_MS;
  if (!hasExpectedHoldTime(facts) || hasUnexplained(found, ...ABANDONED, "held_long")) return BLOCKING_MS;
  const { holdMs, longestMs } = findBaseline(hold) ?? {};
  const normalMs = hold.maybeRetakenAt === undefined ? holdMs?.p99 : longestMs;
  return hold.expected ? Number.POSITIVE_INFINITY : Math.max(BLOCKING_MS, normalMs ?? 0);
}

/**
 * Whether one Redisson thread has been the only owner for too long while others wait. One long hold and many holds by
 * one thread starve the waiters alike. A constant value or a process's ID proves nothing, because the workers that
 * share it may be taking turns.
 */
function isKeptByOneThread(facts: LockFacts): boolean {
  const { hold, layout, waiting, isWaitingTraced } = facts;
  if (hold.maybeRetakenAt === undefined || !THREAD_LAYOUTS.includes(layout?.id ?? "")) return false;
  // Waiters that only a trace shows may be a leader's standbys.
  if (isWaitingTraced || !hasExpectedHoldTime(facts) || (waiting?.longestMs ?? 0) < BLOCKING_STUCK_MS) return false;
  const limitMs = findHoldLimitMs(hold);
  return limitMs !== null && (measureValueAgeMs(facts) ?? 0) >= limitMs;
}

/** Whether a rule or the normal holds say how long this hold may take. */
function hasExpectedHoldTime({ hold, isManual }: LockFacts): boolean {
  return hold.expected !== undefined || (findBaseline(hold) !== null && !isManual);
}

/**
 * Whether the previous hold behaved like a leader's: it also blocked a client for minutes, and was then released
 * without an operator's action, shortly before this hold began. A hung job does not do that.
 */
function followsLeader({ holds }: LockFacts): boolean {
  const [before, current] = holds.flatMap(({ record }) => (record.kind === "hold" ? record : [])).slice(-2);
  if (before?.end !== "released" || current === undefined || before.actions.length > 0) return false;
  return hasBlocked(before) && current.startedAt - before.seenAt <= BLOCKING_MS;
}
