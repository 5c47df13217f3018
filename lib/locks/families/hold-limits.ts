// Any percentile is exceeded by a fixed share of healthy holds, so it would alert in proportion to the traffic. These limits compare with the longest.

import type { Normal } from "./normal-holds";

const UNUSUAL_MS = 30_000;
const UNUSUAL_FACTOR = 3;
const EXTREME_MS = 5 * 60_000;
const EXTREME_FACTOR = 10;
const EXTREME_HOLDS_MIN = 20;
/** Clients that wait this long behind one holder suffer harm, unless holds that long are normal. */
export const BLOCKING_STUCK_MS = 5 * 60_000;

export function findUnusualMs({ longestMs }: Normal): number {
  return Math.max(UNUSUAL_MS, UNUSUAL_FACTOR * longestMs);
}

/** From when on a hold is stuck although nobody is known to wait. */
export function findExtremeMs({ longestMs, holds }: Normal): number {
  return holds < EXTREME_HOLDS_MIN ? Number.POSITIVE_INFINITY : Math.max(EXTREME_MS, EXTREME_FACTOR * longestMs);
}
