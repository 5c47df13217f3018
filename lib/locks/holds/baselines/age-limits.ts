import type { AgeLimits, HoldRecord } from "@/lib/contract";
import type { Recognition } from "@/lib/masters/layouts";
import { type Expectation, findHoldLimits, type HoldLimits, NO_LIMITS } from "./hold-limits";

/** The longest TTL that, if it is never renewed, is taken as the intended length of the hold. */
export const ANNOUNCED_MS_MAX = 60 * 60_000;
const TTL_ERROR_MS = 2000;

/**
 * The ages from which a current hold is unusual, and stuck.
 *
 * An *unbounded* hold is one that no TTL ends in useful time: it has none, or only a last resort such as a day. Such a
 * hold can become stuck even without a baseline. A *last TTL* is one that a client sets in place of a release, so that
 * the key stays for a while after the work has ended.
 *
 * @param usual the baseline that the hold is compared with
 * @param age the limits of the lock's purpose; null if the length of its holds says nothing
 */
export function findAgeLimits(
  hold: HoldRecord | undefined,
  usual: Expectation,
  age: AgeLimits | null,
  layout: Recognition | null,
): HoldLimits {
  if (age === null) return NO_LIMITS;
  const hasNoTtl = hold?.expiresAt === null;
  const stuckMs = layout?.usage?.stuckMs;
  if (hasNoTtl && stuckMs !== undefined) return { unusualMs: stuckMs, stuckMs };
  const mayBeReleased = hold !== undefined && layout?.releasesByTtl === true && mayHaveLastTtl(hold);
  const isUnbounded = hasNoTtl || (age.isUnbounded && !mayBeReleased);
  const limits = findHoldLimits(usual, age, { isUnbounded, isStartExact: hold?.isStartExact !== false });
  const lastTtlMs = layout?.usage?.lastTtlMs;
  return lastTtlMs ? { unusualMs: limits.unusualMs + lastTtlMs, stuckMs: limits.stuckMs + lastTtlMs } : limits;
}

/**
 * Whether the holder may already have released by setting a last TTL. ShedLock releases by setting the rest of
 * `lockAtLeastFor` as the TTL, which cannot be seen if it equals `lockAtMostFor`.
 */
function mayHaveLastTtl({ isHandedOver, startedAt, expiresAt, ttlMs }: HoldRecord): boolean {
  if (ttlMs === null || expiresAt === null) return false;
  // The hold directly replaced another token, its TTL is short enough to be the intended length, or its expiry is
  // earlier than its start and TTL imply.
  return isHandedOver || ttlMs <= ANNOUNCED_MS_MAX || expiresAt < startedAt + ttlMs - TTL_ERROR_MS;
}
