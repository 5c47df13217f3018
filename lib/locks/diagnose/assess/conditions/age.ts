// The conditions of a hold that lasts too long. A hold is *overdue* once it exceeds the hold time that an admin's rule
// expects (`hold.expected`), or else a limit from its purpose and its *baseline*, the normal holds of its name or
// family. A holder is *unidentified* (`facts.holder` is null) unless it is a client of this project's engine.
//
// In each row, `detect` returns whether the condition applies, or in how many milliseconds it will. A rating with
// `status: null` leaves the lock's status to its other conditions.

import { type Evidence, formatDuration, PURPOSES, readableKey } from "@/lib/contract";
import { BLOCKING_STUCK_MS } from "../../../holds/baselines/hold-limits";
import { hasOverdueStuck, hasUnexplained, type LockFacts, measureValueAgeMs } from "../facts";
import { findHolderState } from "../holder-state";
import { listHolderSteps } from "../holder-steps";
import { findBaseline, findHoldLimitMs, findStuckLimitMs, hasBaseline } from "../limits";
import { adviseOnTraffic, ONE_OR_MANY_HOLDS } from "../owner-advice";
import { listExpirySteps } from "../past-advice";
import { describeImpact, WHO_KEEPS_RENEWING } from "../phrases";
import { investigate, type Plan } from "../plan";
import { isJudgedByProgress } from "../progress";
import { detectStatedAge, measureStatedAgeMs } from "../stated-age";
import type { ConditionRow } from "./row";
import { detectHeldFor, isOverdueStuck, measureCertainWaitMs, rateStuck } from "./stuck";

/** An unidentified holder without a known hold time is suspect after this many renewals and `ENDLESS_MS`. */
const ENDLESS_RENEWALS = 10;
const ENDLESS_MS = 5 * 60_000;

export const HELD_LONG: ConditionRow = {
  kind: "held_long",
  summary: "The lock has been held for longer than expected. This can be critical: see [Long holds](#long-holds).",
  detect: detectOverdue,
  worsensIn: (facts) => detectHeldFor(facts, findStuckLimitMs(facts.hold)),
  explainedBy: ["outage", "manual"],
  rating: (facts, found) =>
    isOverdueStuck(facts)
      ? rateStuck(facts, found)
      : { status: hasUnexplained(found, "queue_stalled", "clients_refused") ? null : "suspect", severity: "warning" },
  issue: "stuck",
  evidence(facts) {
    const { text, numbers } = describeOverdue(facts);
    const impact = describeImpact(facts);
    return {
      kind: "held_long",
      text: [impact ?? [], text, facts.hold.maybeRetakenAt === undefined ? [] : ONE_OR_MANY_HOLDS].flat().join(" "),
      numbers: { heldMs: Math.round(facts.heldMs ?? 0), ...numbers },
    };
  },
  advice: adviseOnSlowHolder,
};

export const STATED_AGE: ConditionRow = {
  kind: "stated_age",
  summary:
    "The console missed the start of the hold, and its value states an age that is longer than expected. Its evidence has the kind `held_long`.",
  detect: (facts, found) =>
    !found.some(({ kind }) => kind === "held_long") && !isJudgedByProgress(facts) && detectStatedAge(facts),
  explainedBy: ["outage", "manual"],
  rating: { status: "suspect", severity: "warning" },
  issue: "stuck",
  evidence: (facts) => ({
    kind: "held_long",
    text: "Held longer than expected, according to the time in its value.",
    numbers: { heldMs: Math.round(facts.heldMs ?? 0), statedMs: Math.round(measureStatedAgeMs(facts) ?? 0) },
  }),
  advice: adviseOnSlowHolder,
};

export const RENEWED_LONG: ConditionRow = {
  kind: "renewed_long",
  summary: `The holder has kept the lock for ${formatDuration(ENDLESS_MS)} and renewed it at least ${ENDLESS_RENEWALS} times. This is not reported for engine clients, or for a lock with a baseline or an expected hold time.`,
  detect: (facts) =>
    facts.holder === null &&
    !isJudgedByProgress(facts) &&
    facts.hold.renewals >= ENDLESS_RENEWALS &&
    !hasBaseline(facts.hold) &&
    detectAge(facts, ENDLESS_MS),
  explainedBy: ["outage"],
  rating: { status: "suspect", severity: "warning" },
  issue: "stuck",
  evidence: ({ heldMs, hold: { renewals, ttlJump } }) => ({
    kind: "renewed_long",
    text: ttlJump
      ? `Held for over ${formatDuration(ENDLESS_MS)}.`
      : `Renewed for over ${formatDuration(ENDLESS_MS)}. ${WHO_KEEPS_RENEWING}`,
    numbers: { heldMs: Math.round(heldMs ?? 0), renewals },
  }),
  advice: (facts) => ({ fact: "The lock has been renewed for minutes.", ...adviseOnHolder(facts) }),
};

function detectOverdue(facts: LockFacts): boolean | number {
  return detectAge(facts, facts.hold.expected?.holdMs ?? (isJudgedByProgress(facts) ? null : findOverdueMs(facts)));
}

/**
 * Whether the hold has reached an age limit, or in how many milliseconds it will. A key that was rewritten with the
 * same value may have been released and taken again, so `heldMs` counts only the time that it was certainly held. The
 * whole age of the value is used instead with a rule, or on a polled node, where a renewal looks like a new hold. That
 * age gives at most a warning.
 */
function detectAge(facts: LockFacts, limitMs: number | null): boolean | number {
  const { expected, isResetUntracked } = facts.hold;
  const heldMs = expected !== undefined || isResetUntracked ? measureValueAgeMs(facts) : facts.heldMs;
  return detectHeldFor({ unreadMs: facts.unreadMs, heldMs }, limitMs);
}

function describeOverdue({ hold, layout }: LockFacts): Omit<Evidence, "kind"> {
  // A key that was rewritten may have been held many times, each of them briefly.
  const [longer, over] =
    hold.maybeRetakenAt === undefined
      ? ["Held longer", "Held for over"]
      : ["Not seen free for longer", "Not seen free for over"];
  if (hold.expected !== undefined) {
    const { holdMs, pattern } = hold.expected;
    const text = `${longer} than the expected hold time of ${formatDuration(holdMs)}, set by the rule ${readableKey(pattern)}.`;
    return { text, numbers: { expectedHoldMs: holdMs } };
  }
  const baseline = findBaseline(hold);
  if (baseline === null) {
    const limitMs = hold.limits.unusualMs;
    const start = hold.isStartExact ? "" : ", and for an unknown time before the console saw it";
    const normal = layout?.usage?.stuckMs
      ? `A ${layout.label} is normally held for a moment.`
      : "Its normal hold time is not known yet.";
    return { text: `${over} ${formatDuration(limitMs)}${start}. ${normal}`, numbers: { limitMs } };
  }
  const { name, holds, holdMs, longestMs } = baseline;
  const longest = longestMs < 1000 ? "under a second" : formatDuration(longestMs);
  const text = `${longer} than every normal hold of ${readableKey(name)}. The longest took ${longest}.`;
  return { text, numbers: { longestMs, usualP99Ms: holdMs.p99, usualP50Ms: holdMs.p50, holds } };
}

/**
 * The age at which a hold without a rule is overdue. Once clients have waited for minutes, it is the length of the
 * longest normal hold.
 */
function findOverdueMs(facts: LockFacts): number | null {
  const { hold, previous } = facts;
  const isHarmful = measureCertainWaitMs(facts) >= BLOCKING_STUCK_MS || hasOverdueStuck(previous);
  return (isHarmful ? findBaseline(hold)?.longestMs : null) ?? findHoldLimitMs(hold);
}

/** A caveat on what the renewals of a holder that does not report itself may mean; empty if there is none. */
function describeRenewalDoubt(facts: LockFacts): string {
  const { holder, hold, purpose } = facts;
  const { renewal, connection } = findHolderState(facts) ?? {};
  if (holder !== null || hold.renewals === 0 || purpose !== "mutex") return "";
  const isRegular = renewal !== "once" && renewal !== "unknown";
  if (isRegular && (connection === "disconnected" || renewal === "stopped")) return "";
  if (isRegular) return `Its holder may ${hasBaseline(hold) ? "" : "be a leader, or "}have skipped its release.`;
  const once = hold.renewals === 1 ? " once" : "";
  const jump = hold.ttlJump ? ", and its TTL jumped: check the unit that the client passes" : "";
  return `The lock was renewed${once}${jump}. Its holder may have exited since, or still be working.`;
}

export function adviseOnHolder(facts: LockFacts): Plan {
  const byTraffic = PURPOSES[facts.purpose].firstStep === null ? adviseOnTraffic(facts) : null;
  return byTraffic ?? investigate(describeRenewalDoubt(facts), ...listExpirySteps(facts), ...listHolderSteps(facts));
}

function adviseOnSlowHolder(facts: LockFacts): Plan {
  const expected = facts.hold.maybeRetakenAt === undefined ? "released" : "seen free";
  return { fact: `The lock was expected to be ${expected} sooner.`, ...adviseOnHolder(facts) };
}
