/** Unix time in milliseconds, over 100,000 years ahead. Redis accepts later expiries, which fit neither a safe integer nor a `Date`. */
const LATEST_EXPIRY = 4e15;

/**
 * Converts a PTTL reply to the remaining time; null without a TTL or a key. A huge TTL is capped at a fixed date, not a
 * fixed duration, since a TTL that does not count down would look renewed.
 */
export function toRemainingMs(pttl: number): number | null {
  if (pttl < 0) return null;
  if (pttl < LATEST_EXPIRY / 2) return pttl;
  return Math.min(pttl, LATEST_EXPIRY - Math.round(performance.timeOrigin + performance.now()));
}
