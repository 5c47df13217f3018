// When a hold is stuck, and how severe that is. Several conditions share these rules.
//
// A hold is *overdue* when it lasts unusually long (the condition `held_long`), and *abandoned* when its holder is
// disconnected, is unresponsive or has stopped renewing. A condition is *unexplained* unless an outage, the lock's
// purpose or a manual hold makes it expected. `previous` is the last assessment of the same hold, and
// `hold.wasCritical` says that the hold was stuck and critical before this process resumed it from the database.

import {
  type ConditionKind,
  type DetectedConditions,
  hasOverdueStuck,
  hasUnexplained,
  type LockFacts,
  measureTimeLeft,
  type Rating,
} from "../facts";
import { findStuckLimitMs, hasBaseline, RECHECK_MS_MIN } from "../limits";

/** Waiting behind one holder is a warning after this time. */
export const BLOCKING_MS = 20_000;
/** A stuck lock that nobody renews stays a warning if it expires within this time, before anyone could act. */
export const CLEARS_SOON_MS = 30_000;
/** An abandoned lock with more time left is critical even without known waiters. */
export const CLEARS_LATE_MS = 10 * 60_000;
export const HOLDER_ABSENT: readonly ConditionKind[] = ["holder_disconnected", "holder_unresponsive"];
export const ABANDONED: readonly ConditionKind[] = [...HOLDER_ABSENT, "stopped_renewing"];

/**
 * The longest wait that counts toward a stuck lock. It is 0 if only a trace shows the waiters and the lock has no
 * baseline (no expected or normal hold time), since such waiters may be a leader's standbys. They still count if the
 * holder's connection is closed and their attempts keep extending the TTL.
 */
export function measureHarmfulWaitMs(facts: LockFacts): number {
  const { isWaitingTraced, hold, refusals, connection } = facts;
  const isLeft = refusals?.extendsTtl && connection?.status === "closed";
  return isWaitingTraced && !hasBaseline(hold) && !isLeft ? 0 : measureCertainWaitMs(facts);
}

/**
 * The part of the longest wait that is known to have been behind one hold. If the key may have been released and taken
 * again, `heldMs` counts only from then, and limits the wait.
 */
export function measureCertainWaitMs({ waiting, hold, heldMs }: LockFacts): number {
  const longestMs = waiting?.longestMs ?? 0;
  return hold.maybeRetakenAt === undefined ? longestMs : Math.min(longestMs, heldMs ?? 0);
}

/**
 * Whether the hold has lasted for `limitMs`, or in how many milliseconds to check again. The last `unreadMs` are left
 * out, since a change in that time may be a release that the console has yet to read.
 */
export function detectHeldFor(
  { heldMs, unreadMs }: Pick<LockFacts, "heldMs" | "unreadMs">,
  limitMs: number | null,
): boolean | number {
  if (heldMs === null || limitMs === null) return false;
  return heldMs - unreadMs >= limitMs || Math.max(RECHECK_MS_MIN, limitMs - heldMs);
}

/**
 * Whether an overdue hold is stuck, not just suspect: it has passed the stuck limit, or it keeps clients waiting. It
 * then stays stuck, even if its waiters give up or other holders recover.
 */
export function isOverdueStuck(facts: LockFacts): boolean {
  const { hold, previous } = facts;
  if (hold.wasCritical || hasOverdueStuck(previous) || detectHeldFor(facts, findStuckLimitMs(hold)) === true)
    return true;
  // A tentative baseline comes from other names, which may be different jobs.
  return !hold.usual.isTentative && measureHarmfulWaitMs(facts) >= BLOCKING_MS;
}

/** A stuck lock is critical unless it clears by itself before it does much harm. It then stays critical, so that its alert lasts as long as it does. */
export function rateStuck(facts: LockFacts, found: DetectedConditions): Rating {
  const { previous, waiting, trace, hold } = facts;
  const isAbandoned = hasUnexplained(found, ...ABANDONED);
  const patienceMs = isAbandoned && !waiting?.count && !trace?.isBlocking ? CLEARS_LATE_MS : CLEARS_SOON_MS;
  // Until its interval is known, a renewal is expected before the last third of the TTL.
  const isOnTime = hold.rhythm?.everyMs
    ? facts.now < hold.rhythm.lateAt
    : 3 * measureTimeLeft(facts) > (hold.fullMs ?? 0);
  const mayBeRenewed = hold.renewals > 0 && isOnTime;
  // The other holders of a shared lock keep extending its key.
  const clears = facts.purpose !== "shared" && (isAbandoned || !mayBeRenewed) && measureTimeLeft(facts) <= patienceMs;
  const wasCritical = hold.wasCritical || (previous?.status === "stuck" && previous.issue?.severity === "critical");
  return { status: "stuck", severity: clears && !wasCritical ? "warning" : "critical" };
}
