import type { LockDetail } from "@/lib/contract";

/** How long a client of Present may rely on its lock. */
export interface Validity {
  /** Monotonic milliseconds. */
  readonly untilMs: number;
  /** The latest renewal was not confirmed by a quorum. */
  readonly isFailing: boolean;
}

/**
 * The validity after a reading of the lock; null if the lock has ended.
 *
 * @param lock null if it could not be read
 */
export function updateValidity(
  before: Validity,
  fingerprint: string,
  lock: LockDetail | null,
  nowMs: number,
): Validity | null {
  if (lock !== null) {
    const { ownedByConsole: own, holder, votes, quorum, heldForAtLeastMs, nodes } = lock;
    if (own?.renewal?.fingerprint === fingerprint) {
      // A holder believes in its lock until a renewal fails, also if the keys are gone.
      return { untilMs: nowMs + own.renewal.validityMs, isFailing: own.extensionFailing === true };
    }
    const possible = nodes.filter((node) => node.reading === "unknown" || node.fingerprint === fingerprint);
    if (possible.length < quorum) return null;
    // Behind a load balancer, another console may answer than the one that renews.
    if (holder?.fingerprint === fingerprint && votes >= quorum && heldForAtLeastMs) {
      return { ...before, untilMs: nowMs + heldForAtLeastMs };
    }
  }
  return before.untilMs > nowMs ? before : null;
}
