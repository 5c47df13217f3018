// When a hold departs from what is usual for its name.

import type { Usual } from "@/lib/contract";
import type { ResourceFacts } from "../holds/holds";

/** A hold is long from this multiple of the 99th percentile on, and a first renewal late from this one. Both by at least `MARGIN_MS`. */
const LONG_HOLD_FACTOR = 2;
const LATE_RENEWAL_FACTOR = 1.5;
const MARGIN_MS = 1000;
/** A TTL is long from this multiple of the usual one on, and at least this much above it. */
const LONG_TTL_FACTOR = 10;
const LONG_TTL_MARGIN_MS = 60_000;
/** A slow acquire spreads the expiries of one token by less than these. An extension that misses a node spreads them by a third of the TTL. */
export const UNEVEN_MS = 250;
const UNEVEN_SHARE = 0.05;

export function findBaseline({ usual }: ResourceFacts): Usual | null {
  return usual.resource ?? usual.pattern;
}

/** The hold time that a rule or the baseline allows; null without either. */
export function findHoldLimitMs(hold: ResourceFacts): number | null {
  if (hold.expected !== undefined) return hold.expected.holdMs;
  const p99 = findBaseline(hold)?.holdMs.p99;
  return p99 === undefined ? null : Math.max(LONG_HOLD_FACTOR * p99, p99 + MARGIN_MS);
}

/** When the first renewal is overdue; null unless most locks of the name are renewed, and this one was not. */
export function findFirstRenewalLimitMs({ renewals, renewing, fullMs }: ResourceFacts): number | null {
  if (renewals > 0 || renewing === null || fullMs === null) return null;
  const latestMs = (renewing.atPercent.p99 / 100) * fullMs;
  return Math.max(LATE_RENEWAL_FACTOR * latestMs, latestMs + MARGIN_MS);
}

export function hasLongTtl({ renewals, fullMs, length }: ResourceFacts): boolean {
  if (renewals > 0 || fullMs === null || length === null) return false;
  return fullMs >= LONG_TTL_FACTOR * length.baselineMs && fullMs - length.baselineMs >= LONG_TTL_MARGIN_MS;
}

export function isUneven(spreadMs: number, fullMs: number | null): boolean {
  return spreadMs > Math.max(UNEVEN_MS, UNEVEN_SHARE * (fullMs ?? 0));
}

/** A number that changes when any limit of the hold does. */
export function summarizeExpectation(hold: ResourceFacts): number {
  const limitsMs =
    (findHoldLimitMs(hold) ?? 0) + 3 * (findFirstRenewalLimitMs(hold) ?? 0) + 5 * (hold.unrenewed?.limitMs ?? 0);
  return Math.round(2 * limitsMs) + (hasLongTtl(hold) ? 1 : 0);
}
