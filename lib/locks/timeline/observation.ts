import { formatDuration, LOCK_STATUS_LABELS, type LockEvent } from "@/lib/contract";
import type { VerdictKind } from "@/lib/engine/core";
import type { ExpiryRead } from "./renewal-times";

/** What one reading of a resource showed. */
export interface Observation {
  readonly at: number;
  readonly verdict: VerdictKind;
  readonly fingerprint: string | null;
  readonly votes: number;
  readonly membership: number;
  readonly remainingMs: number | null;
  readonly isRenewed: boolean;
  /** Of the token; null when it never expires. */
  readonly expiry: ExpiryRead | null;
  /** The verdict may only have changed because of unreachable nodes: some are, or every key is the same as in the reading before. */
  readonly isPartlyUnknown: boolean;
  /** A scan found the keys, so the lock was acquired at an unknown time before. */
  readonly isFound: boolean;
  /** The token is the marker that a revoke wrote. */
  readonly isRevoked: boolean;
  /** Null when the token cannot name a client. */
  readonly findClientName: (() => string | undefined) | null;
}

/** A stored event. The first event of a token is completed as more becomes known. */
export interface TimelineEvent extends LockEvent {
  /** Set on the first event of a token: whether a client was seen to hold the lock with it. */
  isAcquisition?: boolean;
  clientName?: string | undefined;
}

export function toLockEvent({ at, kind, text, fingerprint, clientName }: TimelineEvent): LockEvent {
  return { at, kind, text: clientName ? `${text} Client: ${clientName}.` : text, fingerprint };
}

export function isHeld(verdict: VerdictKind): boolean {
  return verdict === "held" || verdict === "at_risk";
}

/** How a lock ended. `unknown`: too few nodes are reachable. */
export type Going = "expired" | "released" | "unknown" | "hidden" | "missing";

export const GOING_TEXTS: Readonly<Record<Going, string>> = {
  expired: "Expired.",
  released: "Released or deleted before expiry.",
  unknown: "State unknown: too few nodes responded.",
  missing: "Missing after a failover or restart: released or lost. Its holder may still be running.",
  hidden: "No longer listed: a rule marks it as not a lock.",
};

/** After PERSIST, or a SET without an expiry. */
export const NO_EXPIRY_TEXT = "TTL removed: the key never expires.";

/** How a token appeared. */
export interface Arrival {
  /** It replaced another token, without a reading in between that ended the lock. */
  readonly isReplacement: boolean;
  /** The timeline already had this token. */
  readonly isRepeated: boolean;
}

/** The first event of a token. A revoke marker or a token without a quorum is no holder. */
export function describeArrival(
  { isReplacement, isRepeated }: Arrival,
  seen: Observation,
): Pick<TimelineEvent, "kind" | "text" | "isAcquisition"> {
  const isAcquisition = isHeld(seen.verdict) && !seen.isRevoked;
  const kind = isAcquisition && isReplacement ? "handed_over" : "seen";
  const state = `${wordOf(seen.verdict)}${share(seen)}`;
  let text = `First seen, ${state}.`;
  if (seen.isRevoked) text = `Revoke marker${share(seen)}${isHeld(seen.verdict) ? ": blocks other clients" : ""}.`;
  // Some clients write the same value at every acquire.
  else if (isRepeated && (isReplacement || !isAcquisition)) text = `Earlier token seen again, ${state}.`;
  else if (kind === "handed_over") text = `New holder ${seen.fingerprint}${share(seen)}.`;
  return { kind, text, isAcquisition };
}

export function renewedText({ remainingMs }: Observation): string {
  return remainingMs === null ? "Renewed." : `Renewed, TTL ${formatDuration(remainingMs)}.`;
}

export function verdictText(was: Observation["verdict"], seen: Observation): string {
  return `Changed from ${wordOf(was)} to ${wordOf(seen.verdict)}${share(seen)}.`;
}

function share({ votes, membership, fingerprint }: Observation): string {
  return fingerprint === null || membership === 1 ? "" : ` on ${votes} of ${membership} nodes`;
}

function wordOf(verdict: Observation["verdict"]): string {
  return LOCK_STATUS_LABELS[verdict];
}

/** The longer of two remaining times; null = no end, which is the longest. */
export function longer(before: number | null, now: number | null): number | null {
  return before === null || now === null ? null : Math.max(before, now);
}
