// The conditions of a missing or unusual TTL. In `facts.hold`, `fullMs` is the longest remaining TTL seen for this
// token, `length` is the usual TTL of its name or family, and `ttlJump` is set if a recent renewal raised the TTL far
// above the one before. `found` has the conditions detected so far in `detect`, and all of them in `rating`. A
// condition without a severity is shown, but raises no issue.

import { type Evidence, formatDuration, nameServer, PURPOSES, readableKey } from "@/lib/contract";
import { type DetectedConditions, hasUnexplained, isHeld, type LockFacts, type Rating } from "../facts";
import { describeWorkRemoval, listHolderSteps, toSearch } from "../holder-steps";
import { hasLongTtl, isOverYear } from "../limits";
import { CHECK_UNIT, describeRemoval, hasEnded, isStoppedOrFenced } from "../phrases";
import { forceExpire, investigate } from "../plan";
import { HELD_LONG, STATED_AGE } from "./age";
import { adviseOnMinority } from "./nodes";
import { NO_PROGRESS } from "./progress";
import type { ConditionRow } from "./row";
import { ABANDONED, detectHeldFor } from "./stuck";
import { QUEUE_STALLED } from "./waiters";

/** Some clients set the TTL with a second command, which gets this long to arrive. */
const SECOND_COMMAND_MS = 5000;
/**
 * The factor by which a TTL must jump to be a condition by itself. Smaller jumps are common: a holder may extend once
 * for a long job.
 */
const SUSPECT_JUMP_FACTOR = 50;

export const NO_EXPIRY: ConditionRow = {
  kind: "no_expiry",
  summary: "The lock's key has no TTL, so it never expires. This can be critical: see [Missing TTLs](#missing-ttls).",
  detect: ({ verdict }) => verdict.noExpiry,
  worsensIn: detectMissingTtl,
  rating: rateNoExpiry,
  issue: "no_expiry",
  evidence({ nodes, nodeCount }) {
    const endless = nodes().flatMap((each) =>
      each.type !== null && each.remainingMs === null ? nameServer(each) : [],
    );
    const text = `No TTL ${endless.length === 0 ? "at the last reading" : `on ${endless.join(", ")}`}: the key never expires.`;
    return { kind: "no_expiry", text, numbers: { nodes: endless.length, of: nodeCount } };
  },
  advice: (facts) =>
    facts.isRevoked
      ? forceExpire(
          "The lock was revoked and has no TTL, so it blocks every client until it is force-expired.",
          describeRemoval(facts, isStoppedOrFenced("the old holder")),
        )
      : (adviseOnMinority(facts) ??
        (PURPOSES[facts.purpose].firstStep !== null
          ? investigate("", ...listHolderSteps(facts))
          : {
              fact: "The key has no TTL.",
              ...investigate("It stays even if its holder dies.", ...listHolderSteps(facts)),
            })),
};

export const LONG_EXPIRY: ConditionRow = {
  kind: "long_expiry",
  summary: "The TTL is at least ten times the usual TTL of such locks, or is longer than a year.",
  detect(facts, found) {
    if (lastsOverYear(facts)) return true;
    if (facts.heldMs === null || (facts.purpose === "leader" && !hasUnexplained(found, ...ABANDONED))) return false;
    const { ttlJump } = facts.hold;
    if (ttlJump === undefined || facts.certainty !== "confirmed") return hasLongTtl(facts.hold);
    // A small jump counts only beside another condition.
    return found.length > 0 || ttlJump.toMs >= SUSPECT_JUMP_FACTOR * ttlJump.fromMs;
  },
  rating: (facts) =>
    lastsOverYear(facts) || hasLongTtl(facts.hold)
      ? { status: "expiry", severity: "warning" }
      : { status: null, severity: null },
  issue: "expiry",
  evidence(facts): Evidence | null {
    const { fullMs, length, ttlJump } = facts.hold;
    if (ttlJump) return { kind: "long_expiry", text: describeJump(facts, ttlJump), numbers: { ...ttlJump } };
    if (lastsOverYear(facts))
      return { kind: "long_expiry", text: CHECK_UNIT, numbers: fullMs === null ? {} : { fullMs } };
    if (fullMs === null || length === null) return null;
    const text = `Its TTL is ${formatDuration(fullMs)}, normally ${length.isLowerBound ? "at least " : ""}${formatDuration(length.ms)} for ${readableKey(length.name)}.`;
    return { kind: "long_expiry", text, numbers: { fullMs, usualMs: length.ms, locks: length.locks } };
  },
  advice: (facts) =>
    lastsOverYear(facts)
      ? investigate(
          "With a TTL of over a year, the lock stays if its holder dies. The holder may still be working.",
          "Check the unit of the TTL in the client's code.",
          describeWorkRemoval(facts),
        )
      : {
          fact: "The TTL is unusually long.",
          ...investigate(
            "A long TTL says nothing about the holder.",
            toSearch("Check whether a long job or a time slot needs it."),
            describeRemoval(facts, `no time slot needs the lock, ${hasEnded("its work")}`),
          ),
        },
};

export const ABOVE_MAX_TTL: ConditionRow = {
  kind: "above_max_ttl",
  summary:
    "You have set `REDLOCK_MAX_TTL_MS`, and the lock's TTL exceeds it. This is a warning for as long as the keys keep others from acquiring the lock.",
  detect: ({ maxTtlMs, hold: { fullMs } }) => maxTtlMs !== null && fullMs !== null && fullMs > maxTtlMs,
  rating: ({ verdict }) => ({ status: "expiry", severity: verdict.freeFromMs === 0 ? null : "warning" }),
  issue: "expiry",
  evidence({ maxTtlMs, hold: { fullMs } }) {
    if (fullMs === null || maxTtlMs === null) return null;
    const text = `TTL ${formatDuration(fullMs)} exceeds REDLOCK_MAX_TTL_MS (${formatDuration(maxTtlMs)}): the restart quarantine does not cover it.`;
    return { kind: "above_max_ttl", text, numbers: { fullMs, maxTtlMs } };
  },
  advice: (facts) => ({
    fact: "The TTL exceeds REDLOCK_MAX_TTL_MS.",
    ...investigate(
      "",
      {
        text: "Raise the setting. Lower the client's TTL only if its work always ends or renews within the shorter one.",
        brief: "Raise REDLOCK_MAX_TTL_MS.",
      },
      ...(isHeld(facts) ? [toSearch("Go on only if work is blocked."), ...listHolderSteps(facts)] : []),
    ),
  }),
};

/**
 * Whether a TTL is missing where one is expected; a number is the milliseconds after which to check again.
 *
 * It is expected at once if the token is on several masters, if its client reports itself (`holder`), or if this hold
 * had a TTL before. It is expected after `SECOND_COMMAND_MS` if the family's holds normally have one, or if the lock's
 * purpose needs one, unless its library sets none by default.
 */
function detectMissingTtl(facts: LockFacts): boolean | number {
  const { hold, heldMs, verdict, holder, purpose, layout } = facts;
  // A revoked key, or one without a quorum, has no age to be judged by.
  if (heldMs === null || verdict.votes > 1 || holder !== null || hold.hadTtl === "hold") return true;
  const isExpected = hold.hadTtl === "family" || (PURPOSES[purpose].needsTtl && !layout?.usage?.setsNoTtl);
  return isExpected && detectHeldFor(facts, SECOND_COMMAND_MS);
}

/**
 * Rates a lock without a TTL. It takes the highest severity of the conditions that show it to be overdue, so that the
 * lock has one status and one alert, whichever of them applies.
 */
function rateNoExpiry(facts: LockFacts, found: DetectedConditions): Rating {
  const severities = [NO_PROGRESS, HELD_LONG, STATED_AGE, QUEUE_STALLED]
    .filter(({ kind }) => hasUnexplained(found, kind))
    .map(({ rating }) => (typeof rating === "function" ? rating(facts, found) : rating).severity);
  if (detectMissingTtl(facts) === true) severities.push("critical");
  const before = facts.previous?.conditions.find(({ kind }) => kind === "no_expiry")?.severity ?? null;
  const hasRule = (facts.rule?.expectedHoldMs ?? facts.rule?.intent) !== undefined;
  // The evidence can disappear while the problem remains, as in an outage or when another abandoned lock is removed. So
  // an outage keeps the previous severity, and `critical` stays until a rule sets a hold time or an intent.
  if (facts.isInOutage || (before === "critical" && !hasRule)) severities.push(before);
  const severity = (["critical", "warning"] as const).find((each) => severities.includes(each)) ?? null;
  return { status: severity && "no_expiry", severity };
}

function lastsOverYear({ certainty, isRevoked, verdict }: LockFacts): boolean {
  return (
    certainty === "confirmed" &&
    !isRevoked &&
    !verdict.noExpiry &&
    isOverYear(verdict.freeFromMs ?? verdict.heldForAtLeastMs)
  );
}

/** Describes a jump of the TTL. The time since then is in whole minutes, or the lock's row would change each second. */
function describeJump({ now, hold }: LockFacts, { fromMs, toMs }: NonNullable<LockFacts["hold"]["ttlJump"]>): string {
  const minutes = Math.floor((now - (hold.lastRenewedAt ?? now)) / 60_000);
  const age = minutes < 1 ? "less than a minute" : formatDuration(minutes * 60_000);
  const count = hold.renewals === 1 ? "once," : `${hold.renewals} times, last`;
  return `Renewed ${count} ${age} ago. The TTL jumped from ${formatDuration(fromMs)} to ${formatDuration(toMs)}: check its unit.`;
}
