// What follows from the traffic of a key. MONITOR shows no replies, so a refusal is always inferred.

import type { LockState, TraceFinding } from "@/lib/contract";
import { contentOf, isProbablyUnique, mayProve, PROOFS, WRITTEN_ONCE } from "@/lib/locks";
import { type TracedKey, toKeySample } from "@/lib/masters";
import type { Layouts } from "@/lib/masters/layouts";
import type { Span } from "@/lib/trace/effect";
import type { ClusterServices } from "../context";

/** Attempts run through a trace if there are this many, from its first third to its last. A shorter trace shows only a burst, or misses the waiters. */
const ATTEMPTS_MIN = PROOFS.retries.behavior.timesMin;
const DURATION_MS_MIN = 900;

/** Whether a client can have been refused this key. Scripts also look at settings and queues without writing them. */
export function mayRefuse({ reading, field, mistakes }: TracedKey, layouts: Layouts): boolean {
  if (reading === null || field !== null || reading.type === "string" || reading.type === "none") return true;
  return mistakes.length > 0 || layouts.identify(toKeySample(reading)) !== null;
}

/** Null unless one holder had the key throughout. @param lock as read after the trace */
export function toFinding(
  { resource, field, reading, hasSameHolder, isCounter, clients, refused: allRefusals, offersSameForm }: TracedKey,
  lock: LockState | undefined,
  durationMs: number,
  { layouts, inventory }: Pick<ClusterServices, "layouts" | "inventory">,
): TraceFinding | null {
  const fingerprint = lock?.holder?.fingerprint;
  if (fingerprint === undefined || field !== null || !hasSameHolder || durationMs < DURATION_MS_MIN) return null;
  // A count of zero would claim that nobody was refused.
  if (isCounter && allRefusals.count === 0) return null;
  const isThroughout = ({ count, from, until }: Span): boolean =>
    count >= ATTEMPTS_MIN && from <= durationMs / 3 && until >= (2 * durationMs) / 3;
  const refusals = clients.map(({ refused }) => refused).filter(({ count }) => count > 0);
  const key = reading && contentOf(reading, layouts, null);
  const isUnique = key !== null && isProbablyUnique(inventory.values.find(key));
  return {
    resource,
    fingerprint,
    isUnique,
    waiters: refusals.length,
    waitedMs: Math.round(Math.max(0, ...refusals.map(({ from, until }) => until - from))),
    isBlocking: isThroughout(allRefusals),
    confirms: isUnique && refusals.some(isThroughout) && mayProve("retries", resource, key, reading?.remainingMs ?? 0),
    ...(offersSameForm && allRefusals.count >= ATTEMPTS_MIN && !WRITTEN_ONCE.test(resource) && { offersSameForm }),
  };
}
