// Says when a lock's warning will become an alert, or why it never will. It has no thresholds of its own: it assesses
// the lock's facts at later times.

import { ISSUES_OF_ALERT, type PendingAlert } from "@/lib/contract";
import { assess, HOLDER_ISSUES } from "./assess";
import { CLEARS_LATE_MS, CLEARS_SOON_MS } from "./conditions/stuck";
import { type Assessment, isHeld, type LockFacts, measureTimeLeft } from "./facts";
import { findHolderState } from "./holder-state";
import { isProgressing } from "./progress";

const HORIZON_MS = 366 * 86_400_000;
const PRECISION_MS = 1000;
const ALERTING = Object.values(ISSUES_OF_ALERT).flat();

/** Undefined unless the lock has a warning without an alert. */
export function findPendingAlert(facts: LockFacts, assessment: Assessment): PendingAlert | undefined {
  if (assessment.issue?.severity !== "warning") return undefined;
  const now = { ...facts, previous: assessment };
  const inMs = findAlertMs(now);
  if (inMs !== null) return { inMs };
  const { kind } = assessment.issue;
  if (kind !== "lost") return { inMs, reason: explainSilence(now, HOLDER_ISSUES.includes(kind)) };
  // The overlap with a second holder has its own alert.
  return isHeld(facts) ? undefined : { inMs, reason: "only another holder of the lost lock causes one." };
}

/** The time until the lock alerts if nothing changes; null if it never does. */
function findAlertMs(facts: LockFacts): number | null {
  const leftMs = keepsRenewing(facts) || facts.verdict.kind === "free" ? HORIZON_MS : measureTimeLeft(facts);
  // A stuck lock that is about to expire stays a warning, so the last moments before that rule applies are tried too.
  const ends = [CLEARS_LATE_MS, CLEARS_SOON_MS, 0].map((ms) => Math.min(leftMs, HORIZON_MS) - ms - PRECISION_MS);
  let until = ends.find((ms) => ms > 0 && isAlerting(advance(facts, ms)));
  if (until === undefined) return null;
  for (let from = 0; until - from > PRECISION_MS;) {
    const middle: number = (from + until) / 2;
    if (isAlerting(advance(facts, middle))) until = middle;
    else from = middle;
  }
  return Math.round(until);
}

export function isAlerting(facts: LockFacts): boolean {
  const { issue } = assess(facts);
  return issue?.severity === "critical" && !issue.isUnconfirmed && ALERTING.includes(issue.kind);
}

/** Whether the TTL is set again regularly, so that the lock will not expire. */
function keepsRenewing(facts: LockFacts): boolean {
  const renewal = findHolderState(facts)?.renewal;
  return renewal === "renewing" || renewal === "ttl_reset";
}

/** The facts after some time in which waiters keep waiting, and the holder keeps renewing or reporting if it does now. */
function advance(facts: LockFacts, ms: number): LockFacts {
  const { hold, verdict, waiting, holder, progress, refusals, vacancy } = facts;
  const add = <Time extends number | null | undefined>(time: Time, byMs = ms): Time =>
    (typeof time === "number" ? time + byMs : time) as Time;
  // What recurs moves along with the time, and what does not grows older.
  const renewedMs = keepsRenewing(facts) ? ms : 0;
  const unrenewedMs = ms - renewedMs;
  return {
    ...facts,
    now: facts.now + ms,
    readAt: facts.readAt + ms,
    unreadMs: 0,
    heldMs: add(facts.heldMs, hold.maybeRetakenAt === undefined ? ms : unrenewedMs),
    verdict: { ...verdict, freeFromMs: verdict.freeFromMs && verdict.freeFromMs - unrenewedMs },
    hold: {
      ...hold,
      maybeRetakenAt: add(hold.maybeRetakenAt, renewedMs),
      rhythm: hold.rhythm && { ...hold.rhythm, lateAt: hold.rhythm.lateAt + renewedMs },
      unrenewed: hold.unrenewed && { ...hold.unrenewed, forMs: hold.unrenewed.forMs + unrenewedMs },
    },
    holder: holder && { ...holder, statusForMs: holder.statusForMs + ms, heldMs: add(holder.heldMs) },
    waiting: waiting?.count ? { ...waiting, longestMs: waiting.longestMs + ms } : waiting,
    refusals: refusals && waiting?.count ? { ...refusals, lastAt: refusals.lastAt + ms } : refusals,
    progress: progress && {
      ...progress,
      at: isProgressing(facts) ? facts.now + ms : progress.at,
      readAt: facts.now + ms,
    },
    vacancy: vacancy && { ...vacancy, freeMs: vacancy.freeMs + ms },
  };
}

/** Why the lock never alerts, and which rule would change that. Each is tested by changing that one fact. */
function explainSilence(facts: LockFacts, isAboutHolder: boolean): string {
  const alertsWith = (changed: Partial<LockFacts>): boolean => findAlertMs({ ...facts, ...changed }) !== null;
  const { hold, verdict, confirmedBy } = facts;
  const expected = { holdMs: 1, pattern: facts.resource };
  const isRuleEnough = hold.expected === undefined && alertsWith({ confirmedBy: "rule", hold: { ...hold, expected } });
  const remedy = isRuleEnough ? " A rule with an expected hold time would change that." : "";
  if (confirmedBy === "cycles" && alertsWith({ confirmedBy: "rule" }))
    return "only its behavior suggests that it is a lock. A rule that marks it as one would change that.";
  if (facts.isInOutage) return "the outage of the nodes explains it.";
  if (isProgressing(facts)) return `its work is progressing.${remedy}`;
  if (facts.progress !== undefined && alertsWith({ progress: { ...facts.progress, isOwn: true } }))
    return `an earlier holder may have reported its last progress.${remedy}`;
  if (alertsWith({ verdict: { ...verdict, freeFromMs: null } }))
    return `it expires too soon, unless it is renewed.${remedy}`;
  return isRuleEnough && isAboutHolder
    ? `nothing shows that a hold of this length is a fault.${remedy}`
    : "this is only ever a warning.";
}
