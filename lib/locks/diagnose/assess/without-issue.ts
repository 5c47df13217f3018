// Advice for a held key that has no issue. The thresholds for issues are high to avoid needless alerts, so a lock
// without an issue is not necessarily healthy. `hold.occupiedSince` is set if the key was written again without being
// seen free. A purpose's `age` is null if the length of its holds says nothing.

import { PURPOSES } from "@/lib/contract";
import { isHolderUnreachable, type LockFacts, measureValueAgeMs } from "./facts";
import { findHolderState, hasKnownRenewalInterval, hasMissedWatchdog } from "./holder-state";
import { listHolderSteps, toSearch } from "./holder-steps";
import { findBaseline, hasBaseline } from "./limits";
import { ONE_OR_MANY_HOLDS } from "./owner-advice";
import { listExpirySteps } from "./past-advice";
import { ONLY_IF_BLOCKED, ONLY_IF_LOCK } from "./phrases";
import type { Plan } from "./plan";
import { isProgressing } from "./progress";
import { describeAgeDoubt } from "./stated-age";

/** A hold is far beyond its baseline above this multiple of the longest normal hold, and above `FAR_BEYOND_MS_MIN`. */
const FAR_BEYOND_FACTOR = 3;
const FAR_BEYOND_MS_MIN = 30_000;

const NOT_SEEN_FREE = `The key was written again without being seen free. ${ONE_OR_MANY_HOLDS}`;
const LOCK_OR_DATA = "This may be a lock, or data such as an idempotency key.";
export const CHECK_NAME = toSearch("Check that your application uses this name as a lock.");

/** An observation that deserves a look, although healthy holders can cause it too; null without one. */
function describeConcern(facts: LockFacts): string | null {
  const { purpose, hold, holder } = facts;
  const { connection, renewal } = findHolderState(facts) ?? {};
  if (connection === "disconnected" && !PURPOSES[purpose].ignores.includes("connection_closed"))
    return `${holder === null ? "The holder's connection closed" : "The holder disconnected"}. It may have exited, or still be working.`;
  if (holder?.client.status !== "responsive" && purpose !== "shared") {
    if ((renewal === "late" && hasKnownRenewalInterval(facts)) || renewal === "stopped")
      return "Its next renewal is overdue. The holder may have exited or hung, or only renew less often now.";
    if (hasMissedWatchdog(facts))
      return "Its renewals may have stopped: Redisson's watchdog normally renews a lock when 20s are left. A lock with a fixed lease looks the same.";
    if (purpose === "leader" && hold.renewals === 0 && !hold.isStartExact)
      return "No renewal by this leader was seen yet, which does not prove that it has stopped.";
  }
  const longestMs = hold.expected === undefined ? findBaseline(hold)?.longestMs : undefined;
  if (longestMs === undefined || PURPOSES[purpose].age === null || isProgressing(facts)) return null;
  return (facts.heldMs ?? 0) > Math.max(FAR_BEYOND_MS_MIN, FAR_BEYOND_FACTOR * longestMs)
    ? "It has been held for far longer than usual."
    : null;
}

/** The observation that shows a lock to be in normal use; null without one. */
export function describeNormalUse(facts: LockFacts): string | null {
  const { purpose, hold, holder } = facts;
  if (describeConcern(facts) !== null || isHolderUnreachable(facts)) return null;
  if (isProgressing(facts)) return "Its work is progressing, so leave the lock alone.";
  if (purpose === "leader")
    return findHolderState(facts)?.renewal === "renewing" ? `It is renewed on time. ${PURPOSES.leader.meaning}` : null;
  if (hold.occupiedSince !== undefined) return null;
  const ageMs = holder?.heldMs ?? (hold.isStartExact ? measureValueAgeMs(facts) : null);
  const limitMs = hold.expected?.holdMs ?? findBaseline(hold)?.longestMs;
  if (ageMs === null || limitMs === undefined || ageMs > limitMs) return null;
  return `Its age is within ${hold.expected === undefined ? "what is normal for this lock" : "the hold time of its rule"}.`;
}

/**
 * The general advice for a held key: what to verify first, then the steps for the holder's state, which end with the
 * removal that the layout allows.
 */
export function adviseWithSteps(facts: LockFacts, hasCondition: boolean): Plan {
  const concern = describeConcern(facts);
  const isConfirmed = facts.certainty === "confirmed";
  const caveats = isConfirmed
    ? [concern ?? describeDoubt(facts)]
    : [LOCK_OR_DATA, concern ?? (facts.hold.occupiedSince === undefined ? [] : NOT_SEEN_FREE)].flat();
  const proviso = isConfirmed ? ONLY_IF_BLOCKED : ONLY_IF_LOCK;
  return {
    action: concern !== null || hasCondition ? "investigate" : "none",
    caveats: [...caveats, proviso],
    proviso,
    steps: [...(isConfirmed ? [] : [CHECK_NAME]), ...listExpirySteps(facts), ...listHolderSteps(facts)],
  };
}

function describeDoubt(facts: LockFacts): string {
  const { purpose, hold, holder } = facts;
  const { meaning, age } = PURPOSES[purpose];
  if (hold.occupiedSince !== undefined) return purpose === "mutex" ? NOT_SEEN_FREE : `${meaning} ${NOT_SEEN_FREE}`;
  if (purpose === "leader") return `${meaning} Too few renewals were seen to tell whether they are on time.`;
  if (age === null && !hasBaseline(hold))
    return `${meaning} A holder that hangs is found only by a rule with a hold time.`;
  if (!hold.isStartExact && holder?.heldMs == null)
    return hold.renewals > 0 || hold.maybeRetakenAt !== undefined
      ? `${describeAgeDoubt(facts)}, but a client has reset its TTL, so it may be in use.`
      : `${describeAgeDoubt(facts)}, so it may be in use or left behind.`;
  return hasBaseline(hold)
    ? "It has lasted longer than usual: its work may be slow, hung or gone."
    : "The console has not seen this lock released often enough to know how long it is usually held.";
}
