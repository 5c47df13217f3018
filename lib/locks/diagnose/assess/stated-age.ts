// Some libraries write the time of the acquire into the lock's value. That gives the *stated age* of a hold whose start
// the console missed. The client's clock may be wrong, so a stated age leads at most to a warning. A search by age uses it too.

import { PURPOSES } from "@/lib/contract";
import { isHeld, type LockFacts } from "./facts";
import { findHoldLimitMs, hasBaseline } from "./limits";

/**
 * The hold's age according to the start time in the lock's value. Null unless the console missed the start, and that
 * age is greater than the observed one.
 */
export function measureStatedAgeMs(facts: LockFacts): number | null {
  const { layout, hold, heldMs, readAt } = facts;
  if (layout?.statedStart === undefined || hold.isStartExact || !isHeld(facts)) return null;
  const ageMs = readAt - layout.statedStart;
  return ageMs > (heldMs ?? 0) ? ageMs : null;
}

/**
 * Milliseconds until the stated age reaches the age at which an observed hold gets a warning: 0 if it has, and false if
 * it never will. The last `unreadMs` do not count, since a change that is still unread may be a release.
 */
export function detectStatedAge(facts: LockFacts): false | number {
  const { hold, purpose, verdict, unreadMs } = facts;
  const { age } = PURPOSES[purpose];
  const ageMs = measureStatedAgeMs(facts);
  if (ageMs === null || age === null) return false;
  const limitMs = findHoldLimitMs(hold);
  if (limitMs === null && !verdict.noExpiry) return false;
  // Without a baseline or an expected hold time, `limitMs` may be the short limit for holds of unknown age. This age is
  // stated, so the purpose's usual warning age is the minimum.
  const warningMs = limitMs !== null && hasBaseline(hold) ? limitMs : Math.max(limitMs ?? 0, age.initial.warningMs);
  return ageMs - unreadMs >= warningMs ? 0 : Math.max(1000, warningMs - ageMs);
}

/** Says why the age is uncertain. `neighbor` is a library's key beside the lock, which may also state the start. */
export function describeAgeDoubt(facts: LockFacts): string {
  const isStated = measureStatedAgeMs(facts) !== null || facts.neighbor?.startedAt != null;
  return isStated ? "The console did not see it being acquired" : "Its age is unknown";
}
