import type { HoldRecord } from "@/lib/contract";

/** The keys of one hold expire this far apart, so a node may report the expiry this much before the quorum's. */
const EXPIRY_SPREAD_MS = 25;
/** If the console could not have noticed a release for longer than this before the expiry, it cannot tell one from the other. */
const BLIND_MS_MAX = 750;

/** What is known about the disappearance of a token. Times are monotonic milliseconds. */
export interface Disappearance {
  readonly now: number;
  /** When a node reported the change; undefined where it was found by a scan or by the time. */
  readonly reportedAt: number | undefined;
  /** Until when the console would have noticed a release before this expiry. */
  watchedUntil(expiresAt: number): number;
  /** Enough nodes answer to know that the token is gone. */
  readonly isKnown: boolean;
  /** A failover or restart can explain it. */
  readonly mayBeLost: boolean;
}

/** How and when a hold ended. @param isShortened its holder shortened the TTL, which is how some libraries release */
export function decideEnd(
  { kind, expiresAt, seenAt, startedAt }: HoldRecord,
  { now, reportedAt, watchedUntil, isKnown, mayBeLost }: Disappearance,
  isShortened: boolean,
): { readonly end: NonNullable<HoldRecord["end"]>; readonly at: number } {
  if (!isKnown) return { end: "unknown", at: seenAt };
  const goneAt = Math.max(startedAt, reportedAt ?? now);
  if (expiresAt === null || goneAt < expiresAt - EXPIRY_SPREAD_MS)
    return { end: mayBeLost ? "lost" : "released", at: goneAt };
  if (isShortened && kind === "hold") return { end: "released", at: expiresAt };
  const until = watchedUntil(expiresAt);
  return expiresAt - until > BLIND_MS_MAX
    ? { end: "unknown", at: Math.max(seenAt, until) }
    : { end: "expired", at: expiresAt };
}
