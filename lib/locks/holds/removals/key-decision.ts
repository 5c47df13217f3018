// Decides whether a force-expire or a revoke may change one node's key. A renewal and a new hold with the same value
// both mean that somebody is at work, so they are not told apart. Expiry times are Unix milliseconds on the clock of
// the server that has the key, or `NO_TTL`.

import { EXPIRY_TOLERANCE_MS } from "@/lib/masters";

export const NO_TTL = -1;
/** The keys of one acquire or renewal expire within this time of each other, also if a node is slow. */
export const EXPIRY_SPREAD_MS = 1000;

/** What a preview recorded of one node. */
export type KeyRecord =
  /** `expiries` is empty if the expiry was not read. It has several times if the request does not say which node had which. */
  { readonly kind: "shown"; readonly expiries: readonly number[] } | { readonly kind: "spared" | "unread" };

/**
 * What was seen of a key since its record.
 *
 * - ended: it was gone, released in a trace, or had another value
 * - written: its name was written
 * - unchanged: an unbroken watch saw no write
 * - none: no write was seen, but nothing watched it throughout
 */
export type KeyWatch = "ended" | "written" | "unchanged" | "none";

export interface KeyFacts {
  readonly record: KeyRecord;
  /** The key's expiry now; null if it could not be read. */
  readonly expiresAt: number | null;
  readonly watch: KeyWatch;
  /** The value is a token of this engine, which no later hold can have. */
  readonly isEngineToken: boolean;
  /** The value rises and falls with each attempt, while the key stays. */
  readonly isCounter: boolean;
  /** The operator has accepted an active holder. */
  readonly acceptsActive: boolean;
  /** Whether the node can make a change under `WATCH`. */
  readonly canGuard: boolean;
}

export type KeepReason = "not_shown" | "ended" | "written" | "unseen";

/** The node always compares the value. It also compares `expiries`, if there are any. */
export type KeyDecision =
  | { readonly kind: "keep"; readonly reason: KeepReason }
  | { readonly kind: "expiry"; readonly expiries: readonly number[] }
  /** Redis must confirm that nobody has written the key since this decision. */
  | { readonly kind: "untouched"; readonly expiries: readonly number[] }
  | { readonly kind: "value"; readonly expiries?: undefined };

/** The first rule that applies decides. */
export function decideKey(facts: KeyFacts): KeyDecision {
  const { record, expiresAt, watch, isEngineToken, isCounter, acceptsActive, canGuard } = facts;
  if (record.kind !== "shown") return isEngineToken ? { kind: "value" } : { kind: "keep", reason: "not_shown" };
  if (watch === "ended" && !(isCounter && acceptsActive)) return { kind: "keep", reason: "ended" };
  if (isEngineToken || acceptsActive) return { kind: "value" };

  const { expiries } = record;
  const hasMoved = expiresAt !== null && expiries.length > 0 && !isOneOf(expiresAt, expiries);
  if (watch === "written" || hasMoved) return { kind: "keep", reason: "written" };

  const isGuarded = watch === "unchanged" && canGuard;
  const times = expiresAt === NO_TTL ? [] : expiries.filter((time) => time !== NO_TTL);
  if (times.length > 0) return { kind: isGuarded && times.some(isFixedEnd) ? "untouched" : "expiry", expiries: times };
  return isGuarded ? { kind: "untouched", expiries } : { kind: "keep", reason: "unseen" };
}

/** Whether a later hold may well have this end too. A program that locks until midnight names a whole second. */
export function isFixedEnd(time: number): boolean {
  return isOneOf(time, [1000 * Math.round(time / 1000)]);
}

export function isOneOf(time: number, times: readonly number[], toleranceMs: number = EXPIRY_TOLERANCE_MS): boolean {
  return times.some((each) => Math.abs(time - each) <= toleranceMs);
}
