// Redis tells only what remains of a TTL. The TTL that a client set follows from that and the time of the write.

import { findExactTtl, type HoldRecord, TIMING_ERROR_MS } from "@/lib/contract";
import { earliestEnd, latestEnd } from "../../observe/mirror/key-state";
import type { KeyWrite } from "../../observe/mirror/key-write";

/** The TTL lies between these. They are equal if it is known. */
export interface TtlRange {
  readonly minMs: number;
  readonly maxMs: number;
}

/**
 * The range of the TTL that a client set. Each write happened between `after` and `by`, so its TTL is at least the
 * expiry minus `by`, and at most the expiry minus `after`.
 *
 * @param writes the writes of one token, on each node that has changed
 */
export function measureTtl(remainingMs: number, writes: readonly KeyWrite[]): TtlRange {
  let [minMs, maxMs] = [remainingMs, Number.POSITIVE_INFINITY];
  for (const { key, by } of writes)
    if (key.remainingMs !== null) minMs = Math.max(minMs, key.remainingMs, earliestEnd(key) - by);
  for (const { key, after } of writes) {
    const ms = latestEnd(key) - after;
    // An upper bound below `minMs` is ignored: this node got a shorter TTL than another.
    if (ms >= minMs - TIMING_ERROR_MS) maxMs = Math.min(maxMs, ms);
  }
  if (maxMs - minMs > 2 * findRoundingMs(minMs)) return { minMs: Math.floor(minMs), maxMs };
  const ms = roundTtl((minMs + maxMs) / 2);
  return { minMs: ms, maxMs: ms };
}

/** The range of a recorded hold's TTL; null without a TTL. */
export function recallTtl(hold: HoldRecord): TtlRange | null {
  return hold.ttlMs === null ? null : { minMs: hold.ttlMs, maxMs: findExactTtl(hold) ?? Number.POSITIVE_INFINITY };
}

export function isLowerBound(ttl: TtlRange | null): boolean {
  return ttl !== null && ttl.minMs < ttl.maxMs;
}

/** Rounds a measured TTL to a nearby round number, since applications choose such numbers. */
function roundTtl(ms: number): number {
  for (const step of [1000, 500, 100]) {
    const near = Math.round(ms / step) * step;
    if (near > 0 && Math.abs(near - ms) <= findRoundingMs(ms)) return near;
  }
  return Math.round(ms);
}

function findRoundingMs(ttlMs: number): number {
  return Math.min(500, Math.max(50, ttlMs / 20));
}
