// Decides at what age a hold is unusual or stuck. The limits are multiples of the longest normal hold. A percentile
// would be exceeded by a fixed share of healthy holds, and so would alert in proportion to the traffic.

import type { AgeLimits } from "@/lib/contract";
import type { Normal } from "./normal-holds";

const UNUSUAL_FACTOR = 3;
const STUCK_FACTOR = 10;
/** A hold that its TTL will end can become stuck by age only if its baseline has at least this many holds. */
const STUCK_HOLDS_MIN = 20;
const NEVER = Number.POSITIVE_INFINITY;
/** Clients that wait this long behind one holder suffer harm, unless holds that long are normal. */
export const BLOCKING_STUCK_MS = 5 * 60_000;

/** How long a lock is expected to be held. */
export interface Expectation {
  /** The normal holds that the lock is compared with; null while there are too few. */
  readonly normal: Normal | null;
  /** `normal` comes from other names, which may be different jobs. */
  readonly isTentative: boolean;
  /** The normal holds of the next wider family, for display beside `normal`. */
  readonly wider?: Normal | null | undefined;
  /** The longest hold of this exact name that was not stuck, however few holds the name has had. */
  readonly longestMs: number;
}

/** From what age a hold is unusual, and from what age it is stuck although nobody is known to wait. Infinite if never. */
export interface HoldLimits {
  readonly unusualMs: number;
  readonly stuckMs: number;
}

export const NO_LIMITS: HoldLimits = { unusualMs: NEVER, stuckMs: NEVER };

/**
 * Computes a hold's limits. `age` has the minimum limits for the lock's purpose. A hold is *unbounded* if no TTL will
 * end it soon: it has none, or one that is only a last resort, such as a day.
 *
 * - With a baseline that is not tentative, the limits are multiples of its longest hold. A bounded hold also needs
 *   `STUCK_HOLDS_MIN` normal holds for that.
 * - Any other bounded hold is never stuck by age, and is unusual only if it has a baseline.
 * - Any other unbounded hold gets the limits in `age.initial`, raised if longer holds were seen. A tentative baseline
 *   can make it unusual sooner. If its start was missed (`isStartExact` is false), it may be much older than it seems,
 *   and `foundMs` replaces `warningMs`.
 */
export function findHoldLimits(
  { normal, isTentative, longestMs }: Expectation,
  age: AgeLimits,
  { isUnbounded, isStartExact }: { readonly isUnbounded: boolean; readonly isStartExact: boolean },
): HoldLimits {
  const unusualMs = normal === null ? NEVER : Math.max(age.unusualMs, UNUSUAL_FACTOR * normal.longestMs);
  if (normal !== null && !isTentative && (isUnbounded || normal.holds >= STUCK_HOLDS_MIN))
    return { unusualMs, stuckMs: Math.max(age.stuckMs, STUCK_FACTOR * normal.longestMs) };
  if (!isUnbounded) return { unusualMs, stuckMs: NEVER };
  const earliestMs = UNUSUAL_FACTOR * Math.max(longestMs, normal?.longestMs ?? 0);
  const { warningMs, foundMs, criticalMs } = age.initial;
  return {
    unusualMs: Math.min(unusualMs, Math.max(earliestMs, isStartExact ? warningMs : foundMs)),
    stuckMs: Math.max(earliestMs, criticalMs),
  };
}
