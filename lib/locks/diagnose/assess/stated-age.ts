// What a client states about the age of a hold. Its clock may be wrong, so this supports at most a warning.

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

/** The time until the stated age is one at which an observed hold would get a warning; false if never. */
export function detectStatedAge(facts: LockFacts): false | number {
  const { hold, purpose, verdict, unreadMs } = facts;
  const { age } = PURPOSES[purpose];
  const ageMs = measureStatedAgeMs(facts);
  if (ageMs === null || age === null) return false;
  const limitMs = findHoldLimitMs(hold);
  if (limitMs === null && !verdict.noExpiry) return false;
  // Without a baseline, the limit of the hold is the shorter one for an unknown age.
  const warningMs = limitMs !== null && hasBaseline(hold) ? limitMs : Math.max(limitMs ?? 0, age.initial.warningMs);
  return ageMs - unreadMs >= warningMs ? 0 : Math.max(1000, warningMs - ageMs);
}

export function describeAgeDoubt(facts: LockFacts): string {
  const isStated = measureStatedAgeMs(facts) !== null || facts.neighbor?.startedAt != null;
  return isStated ? "The console did not see it being acquired" : "Its age is unknown";
}
