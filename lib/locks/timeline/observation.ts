import { formatDuration, LOCK_STATUS_LABELS } from "@/lib/api/contract";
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

/** The event of a new token. */
export function beginText(kind: "seen" | "handed_over", seen: Observation): string {
  if (kind === "handed_over") return `New holder ${seen.fingerprint}${share(seen)}.`;
  return `First seen, ${wordOf(seen.verdict)}${share(seen)}.`;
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
