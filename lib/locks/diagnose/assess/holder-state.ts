// Says what a holder is doing, from observations alone: whether it is connected, and whether it renews. Times are
// monotonic milliseconds. Fields from other files:
// - `hold.fullMs`: the longest remaining TTL that was read. `hold.ttlJump`: a recent renewal raised the TTL greatly.
// - `hold.maybeRetakenAt`: the key was rewritten, so it may have been released and taken again.
// - `refusals.extendsTtl`: the failed attempts of other clients reset the TTL.
//
// Three functions test the time since the last renewal. `hasMissedRenewal` uses the limit that the usual interval
// gives. `detectStoppedRenewal` also allows the pauses that are normal for the library or purpose, and
// `detectLongPause` those of a holder that has slowed down.

import type { HolderState } from "@/lib/contract";
import { findDataSign } from "./data-signs";
import { isHeld, type LockFacts } from "./facts";
import { RECHECK_MS_MIN } from "./limits";

/** The longest pause that slower renewals can explain: this share of the TTL, up to `SLOW_RENEWAL_MS_MAX`. */
const SLOW_RENEWAL_SHARE = 1 / 3;
const SLOW_RENEWAL_MS_MAX = 10 * 60_000;
/** Redisson's default. Its watchdog renews a lock when two thirds of this are left. */
const WATCHDOG_TTL_MS = 30_000;

const CONNECTIONS = {
  responsive: "connected",
  open: "connected",
  unresponsive: "unresponsive",
  disconnected: "disconnected",
  closed: "disconnected",
  unknown: "unknown",
} as const;

/** Null unless a client holds the lock. */
export function findHolderState(facts: LockFacts): HolderState | null {
  if (!isHeld(facts) || facts.isRevoked) return null;
  const status = facts.holder?.client.status ?? facts.connection?.status ?? "unknown";
  return { connection: CONNECTIONS[status], renewal: findRenewalState(facts) };
}

/** Whether the keys were seen renewed, and nothing shows that this has ended. */
export function isRenewed(facts: LockFacts): boolean {
  const wasRenewed = facts.hold.renewals > 0 || facts.tracedRenewalAt !== undefined;
  const isGone = facts.isRevoked || findHolderState(facts)?.connection === "disconnected";
  return wasRenewed && !isGone && detectStoppedRenewal(facts) !== true;
}

/**
 * Whether enough renewals were seen to know their interval. A single interval is measured too short if the console read
 * its start late.
 */
export function hasKnownRenewalInterval({ hold }: LockFacts): boolean {
  return hold.renewals > 2;
}

/** `ttl_reset` means that the TTL was set again, but possibly by someone other than the holder. */
function findRenewalState(facts: LockFacts): HolderState["renewal"] {
  const { hold, verdict, refusals, purpose, now } = facts;
  // The renewals of a lock that is left to expire are meant to end.
  if (purpose !== "expire" && detectStoppedRenewal(facts) === true) return "stopped";
  // After a jump of the TTL, no further renewal is due for long.
  if (hold.renewals === 0 || hold.ttlJump !== undefined || verdict.noExpiry) return "unknown";
  if (hold.renewals === 1) return "once";
  if (refusals?.extendsTtl || hold.maybeRetakenAt !== undefined) return "ttl_reset";
  if (hold.rhythm !== null && now >= hold.rhythm.lateAt) return "late";
  return isRenewedByHolder(facts) ? "renewing" : "ttl_reset";
}

/**
 * Whether a new TTL is the holder's renewal. A new hold with the same value resets the TTL too, and so does
 * hand-written code that sends EXPIRE after a refusal. In order:
 * 1. False if either may have happened, or the key may be data.
 * 2. True if the holder's client or connection is known.
 * 3. Otherwise true, except for a string whose value is not a token, such as `1`. That counts only for a leader.
 */
export function isRenewedByHolder(facts: LockFacts): boolean {
  const { holder, connection, hold, key, purpose, refusals } = facts;
  if (refusals?.extendsTtl || hold.maybeRetakenAt !== undefined || findDataSign(facts) !== null) return false;
  if (holder !== null || connection !== undefined) return true;
  return key?.valueKind === "token" || key?.type !== "string" || purpose === "leader";
}

/** Whether a regular renewal is later than its library and purpose explain; or in how many milliseconds it will be. */
export function detectStoppedRenewal(facts: LockFacts): boolean | number {
  return detectUnrenewedFor(facts, findNormalPauseMs(facts));
}

/** Like `detectStoppedRenewal`, for a pause that is too long even for a holder that now renews more slowly. */
export function detectLongPause(facts: LockFacts): boolean | number {
  return detectUnrenewedFor(facts, findSlowRenewalMs(facts));
}

/**
 * Whether a regular renewal is missing, even if the library or the purpose explains that. `unrenewed` has the time
 * since the last renewal and its limit, and is null while the usual interval is unknown.
 */
export function hasMissedRenewal({ unrenewed }: LockFacts["hold"]): boolean {
  return unrenewed !== null && unrenewed.forMs >= unrenewed.limitMs;
}

/**
 * Whether a Redisson lock that was seen renewed has too little time left for its watchdog, whose interval is known in
 * advance. This is only a guess: a thread that re-enters a lock with a fixed lease also resets its TTL.
 */
export function hasMissedWatchdog({ layout, hold, verdict, unreadMs }: LockFacts): boolean {
  if (!layout?.id.startsWith("redisson-") || hold.renewals === 0 || verdict.freeFromMs === null) return false;
  const hasDefaultTtl = Math.abs((hold.fullMs ?? 0) - WATCHDOG_TTL_MS) < WATCHDOG_TTL_MS / 3;
  return hasDefaultTtl && verdict.freeFromMs + unreadMs < WATCHDOG_TTL_MS / 2;
}

/** A pause between renewals that is normal for the purpose. BullMQ's timer skips a renewal whenever it fires a moment early. */
function findNormalPauseMs(facts: LockFacts): number {
  const { purpose, hold, layout } = facts;
  // Redisson's watchdog renews in bursts, so its short intervals do not predict the next one.
  if (purpose !== "leader" && layout?.id.startsWith("redisson-")) return (hold.fullMs ?? 0) / 2;
  if (purpose === "job") return Math.min(2.5 * (hold.unrenewed?.everyMs ?? 0), 0.6 * (hold.fullMs ?? 0));
  return purpose === "leader" ? findSlowRenewalMs(facts) : 0;
}

function findSlowRenewalMs({ hold }: LockFacts): number {
  return Math.min(SLOW_RENEWAL_MS_MAX, SLOW_RENEWAL_SHARE * (hold.fullMs ?? 0));
}

/**
 * True if the time without a renewal has reached both its usual limit and `leastMs`. Otherwise the milliseconds after
 * which to test again: what remains of that limit since the reading that showed the last renewal (`shownAt`). False if
 * nobody holds the lock, or its usual interval is unknown.
 */
function detectUnrenewedFor({ now, heldMs, hold: { unrenewed } }: LockFacts, leastMs: number): boolean | number {
  if (heldMs === null || unrenewed === null) return false;
  const limitMs = Math.max(unrenewed.limitMs, leastMs);
  return unrenewed.forMs >= limitMs || Math.max(RECHECK_MS_MIN, limitMs - (now - unrenewed.shownAt));
}
