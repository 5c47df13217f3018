// The two rules of Redlock: a majority must grant, and it must leave some validity.

/**
 * Votes needed for a majority.
 *
 * @param membership nodes *configured*, never the number connected (redlock-py once counted the latter: two holders)
 */
export function quorumOf(membership: number): number {
  if (!Number.isInteger(membership) || membership < 1) {
    throw new RangeError(`membership must be a positive integer, got ${membership}`);
  }
  return Math.floor(membership / 2) + 1;
}

export type Tally = "won" | "lost" | "open";

/**
 * What the votes so far decide. Every combination has a result, so an even split is lost at once instead of staying open for ever.
 *
 * @param denied refusals and faults: a node that cannot vote counts here
 */
export function tally({
  granted,
  denied,
  membership,
  quorum = quorumOf(membership),
}: {
  readonly granted: number;
  readonly denied: number;
  readonly membership: number;
  readonly quorum?: number;
}): Tally {
  if (granted >= quorum) return "won";
  return denied > membership - quorum ? "lost" : "open";
}

/** Allowed relative drift between the clocks of client and nodes: 1 %. */
export const DRIFT_FACTOR = 0.01;

/** Redis expires keys with a resolution of one millisecond, on both ends of the interval. */
const EXPIRY_RESOLUTION_MS = 2;

/**
 * By how much the clocks of client and nodes may disagree over one lifetime, milliseconds.
 *
 * @param ttlMs lifetime requested on every node, milliseconds
 */
export function driftMs(ttlMs: number, driftFactor: number = DRIFT_FACTOR): number {
  return ttlMs * driftFactor + EXPIRY_RESOLUTION_MS;
}

/**
 * What is subtracted from the ttl because clocks are not exact, milliseconds: their drift over one lifetime, and twice the error of a node's clock.
 *
 * A node whose clock is `clockErrorMs` behind when it stores the key, and is then set `clockErrorMs` ahead, expires the key
 * 2 × `clockErrorMs` early.
 *
 * @param ttlMs lifetime requested on every node, milliseconds
 */
export function marginMs(
  ttlMs: number,
  { driftFactor, clockErrorMs }: { readonly driftFactor: number; readonly clockErrorMs: number },
): number {
  return driftMs(ttlMs, driftFactor) + 2 * clockErrorMs;
}
