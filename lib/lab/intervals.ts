import type { LabClaim, LabEvent } from "@/lib/contract";

export type EventOf<Kind extends LabEvent["kind"]> = Extract<LabEvent, { readonly kind: Kind }>;

/**
 * What clients claimed, in the order of each client. Times are milliseconds on a clock that all clients share, see `nowMs`. A grant is stamped after
 * its acquire has resolved, and an end before its release is called. So a recorded interval lies inside the real one, and two recorded intervals that
 * overlap really did.
 */
export type ClaimRecord =
  /** Requested just before the acquire; valid until `untilMs`. */
  | Pick<EventOf<"granted">, "kind" | "id" | "resource" | "askedMs" | "atMs" | "untilMs" | "fence">
  | Pick<EventOf<"extended">, "kind" | "id" | "askedMs" | "atMs" | "untilMs">
  /** ending: before a release. lost: the holder found its lock lost. */
  | Pick<EventOf<"ending"> | EventOf<"lost">, "kind" | "id" | "atMs">;

/** A period in which a client claimed a lock. */
export type Interval = Readonly<Omit<LabClaim, "client">>;

/** Two clients claim one resource at the same time. */
export interface Overlap {
  readonly kind: "overlap";
  readonly first: Interval;
  readonly second: Interval;
  readonly overlapMs: number;
}

/** A grant with its last claimed end. */
export interface Claim {
  readonly interval: Interval;
  /** How long after the end the extension was requested that revived a lock, milliseconds; null = none did. */
  readonly revived: number | null;
}

/** Milliseconds, to the microsecond, on the clock that all processes of this machine share. */
export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** A clock that was 0 at a moment of `nowMs`. */
export function clockSince(startedMs: number): () => number {
  return () => Math.round(1000 * (nowMs() - startedMs)) / 1000;
}

/** Each grant with its last claimed end, including those that had ended before they were recorded. */
export function claimsOf(records: readonly ClaimRecord[]): readonly Claim[] {
  const claims = new Map<string, { interval: Interval & { untilMs: number }; revived: number | null }>();
  for (const record of records) {
    if (record.kind === "granted") {
      const { id, resource, atMs, untilMs } = record;
      claims.set(id, { interval: { id, resource, fromMs: atMs, untilMs }, revived: null });
      continue;
    }
    const claim = claims.get(record.id);
    if (claim === undefined) continue;
    const { interval } = claim;
    if (record.kind === "extended") {
      const lateMs = record.askedMs - interval.untilMs;
      // If it was requested in time and recorded late, because the process was paused, then it was claimed all along.
      if (lateMs >= 0) claim.revived ??= lateMs;
      interval.untilMs = Math.max(interval.untilMs, record.untilMs);
    } else {
      interval.untilMs = Math.min(interval.untilMs, record.atMs);
    }
  }
  return [...claims.values()];
}

/** The claims in the order in which they began, without grants that had ended before they were recorded. */
export function intervalsOf(records: readonly ClaimRecord[]): readonly Interval[] {
  return claimsOf(records)
    .map(({ interval }) => interval)
    .filter(({ fromMs, untilMs }) => fromMs < untilMs)
    .sort((a, b) => a.fromMs - b.fromMs);
}

/** Pairs of claims of one resource that overlap. Intervals that only touch do not. */
export function overlaps(intervals: readonly Interval[]): readonly Overlap[] {
  const found: Overlap[] = [];
  const longest = new Map<string, Interval>();
  for (const second of [...intervals].sort((a, b) => a.fromMs - b.fromMs)) {
    const first = longest.get(second.resource);
    if (first !== undefined && second.fromMs < first.untilMs) {
      const overlapMs = Math.min(first.untilMs, second.untilMs) - second.fromMs;
      found.push({ kind: "overlap", first, second, overlapMs });
    }
    if (first === undefined || second.untilMs > first.untilMs) longest.set(second.resource, second);
  }
  return found;
}
