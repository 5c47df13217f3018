// The limits beyond which a hold's age or TTL is unusual for its lock. They come from these fields of `ResourceFacts`:
// - `expected`: the hold time that an admin's rule sets, which overrides `limits`
// - `limits`: the ages at which a hold is overdue and stuck, from its purpose and the normal holds (`usual.normal`)
// - `fullMs`: the longest remaining TTL seen in this hold
// - `length`: the usual TTL of its name or family

import type { ResourceFacts } from "../../holds/baselines/baselines";
import type { Normal } from "../../holds/baselines/normal-holds";
import { LONG_TTL_FACTOR, LONG_TTL_MARGIN_MS } from "../../holds/baselines/usual-ttls";

const YEAR_MS = 366 * 24 * 60 * 60_000;
/**
 * A token's expiry times are uneven if they differ between nodes by more than this time and `UNEVEN_SHARE` of the TTL.
 * A slow acquire causes less. An extension that misses a node causes a third of the TTL.
 */
export const UNEVEN_MS = 250;
const UNEVEN_SHARE = 0.05;
/** The shortest delay before a lock is assessed again while unread changes could disprove a condition. */
export const RECHECK_MS_MIN = 250;

export function findBaseline({ usual }: ResourceFacts): Normal | null {
  return usual.normal;
}

/** Whether a rule or the normal holds say how long a hold may take. */
export function hasBaseline(hold: ResourceFacts): boolean {
  return hold.expected !== undefined || hold.usual.normal !== null;
}

/** The age at which a hold is overdue; null if it never is. */
export function findHoldLimitMs({ expected, limits }: ResourceFacts): number | null {
  return expected?.holdMs ?? (Number.isFinite(limits.unusualMs) ? limits.unusualMs : null);
}

/** The age at which a hold is stuck by its length alone; null if it never is. */
export function findStuckLimitMs({ expected, limits }: ResourceFacts): number | null {
  return expected?.holdMs ?? (Number.isFinite(limits.stuckMs) ? limits.stuckMs : null);
}

export function hasLongTtl({ renewals, fullMs, length }: ResourceFacts): boolean {
  if (renewals > 0 || fullMs === null || length === null) return false;
  return fullMs >= LONG_TTL_FACTOR * length.baselineMs && fullMs - length.baselineMs >= LONG_TTL_MARGIN_MS;
}

/** Whether a finite TTL exceeds a year, as it does when a client passes a timestamp as the TTL. */
export function isOverYear(ttlMs: number | null): boolean {
  return ttlMs !== null && Number.isFinite(ttlMs) && ttlMs > YEAR_MS;
}

export function isUneven(spreadMs: number, fullMs: number | null): boolean {
  return spreadMs > Math.max(UNEVEN_MS, UNEVEN_SHARE * (fullMs ?? 0));
}

/** A cheap checksum of a hold's limits, which a row stores to detect that its assessment is outdated. */
export function hashLimits(hold: ResourceFacts): number {
  const limitsMs =
    (findHoldLimitMs(hold) ?? 0) + 3 * (findStuckLimitMs(hold) ?? 0) + 5 * (hold.unrenewed?.limitMs ?? 0);
  return Math.round(2 * limitsMs) + (hasLongTtl(hold) || hold.hadTtl === "family" ? 1 : 0);
}
