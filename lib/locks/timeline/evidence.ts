import { type Evidence, formatDuration, type LockState, type Reading, readableKey, type Usual } from "@/lib/contract";
import { quorumOf, type Verdict } from "@/lib/engine/core";
import type { ResourceFacts } from "./history";
import type { Renewing, UsualLength } from "./usual-times";

/**
 * Expiries of one token are uneven when they differ by more than both of these, milliseconds and share of the full time. A slow acquire
 * stays below that. After an extension that reached only some nodes they differ by about a third of the full time.
 */
const UNEVEN_MS = 250;
const UNEVEN_SHARE = 0.05;
/** They are evidence after this time, milliseconds: an extension reaches one node after another. */
const UNEVEN_LASTS_MS = 1000;
/** A hold is far longer than usual from this multiple of the 99th percentile on, and at least this many milliseconds above it. */
const FAR_LONGER = 2;
const FAR_LONGER_BY_MS = 1000;
/** A first renewal is missed after this multiple of the usual time, and at least this many milliseconds after it. */
const FAR_LATER = 1.5;
const FAR_LATER_BY_MS = 1000;

/** While changes of some node are not read, a renewal or release may be among them. Then the lock is judged again after this time, milliseconds. */
const UNPROVED_MS = 250;

/** An expiry is far longer than usual from this multiple on, and at least this many milliseconds above it. */
const FAR_LONGER_EXPIRY = 10;
const FAR_LONGER_EXPIRY_BY_MS = 60_000;

/** A lock at the time of a reading, with all that evidence is computed from. */
export interface Examined {
  readonly verdict: Pick<Verdict, "kind" | "fingerprint" | "votes" | "noExpiry">;
  readonly facts: ResourceFacts;
  readonly readAt: number;
  /** See `heldForMs`. */
  readonly heldMs: number | null;
  /** The operator's limit; null without one. */
  readonly maxTtlMs: number | null;
  /** Difference between the earliest and the latest expiry of the holder's token, milliseconds. */
  readonly spreadMs: number;
  /** For how long the expiries are known to have been uneven, milliseconds; 0 = they are not, or were not before this reading. */
  readonly unevenForMs: number;
  /** Age of the oldest change on a reachable node that may not have been read, milliseconds: it may be a renewal or a release. */
  readonly unreadMs: number;
  /** Only sentences that name nodes need them. */
  nodes(): readonly Reading[];
}

/** The evidence at the time of a reading. */
export interface Findings {
  readonly evidence: Evidence[];
  /** After this time there is more evidence even if nothing changes, milliseconds; infinite = never. */
  readonly moreInMs: number;
}

/** Evidence that becomes true after some time. */
interface TimedEvidence {
  /** Milliseconds; 0 = it is true now. */
  readonly inMs: number;
  /** A function, so that no sentence is made before it is true: there may be a hundred thousand locks. */
  readonly evidence: () => Evidence;
}

/** What is unusual about a lock, with the numbers. None of it proves that the holder is dead. */
export function evidenceOf(lock: Examined): Findings {
  if (lock.verdict.kind === "free") return { evidence: [], moreInMs: Number.POSITIVE_INFINITY };
  const evidence: Evidence[] = [];
  let moreInMs = Number.POSITIVE_INFINITY;
  for (const one of [heldLong(lock), neverRenewed(lock), stoppedRenewing(lock), unevenExpiry(lock)]) {
    if (one === null) continue;
    if (one.inMs <= 0) evidence.push(one.evidence());
    else moreInMs = Math.min(moreInMs, one.inMs);
  }
  for (const one of [noExpiry(lock), minority(lock), aboveMaxTtl(lock), longExpiry(lock)]) {
    if (one !== null) evidence.push(one);
  }
  return { evidence, moreInMs };
}

/**
 * Whether the evidence of a lock is outdated because usual durations changed since.
 *
 * @param lock as it was last published @param kinds of its evidence
 */
export function isOutdated(lock: HeldLock, kinds: string, facts: ResourceFacts, readAt: number): boolean {
  const { renewals, fullMs, usual, renewing, length, unrenewed } = facts;
  const heldMs = heldForMs(lock, facts, readAt) ?? Number.NEGATIVE_INFINITY;
  const known = usual.resource ?? usual.pattern;
  const isLong = heldMs >= (facts.expected?.holdMs ?? (known === null ? Number.POSITIVE_INFINITY : heldLongMs(known)));
  const isLate = renewing !== null && fullMs !== null && renewals === 0 && heldMs >= renewedByMs(renewing, fullMs);
  const isUnrenewed = heldMs >= 0 && unrenewed !== null && readAt - unrenewed.shownAt >= unrenewed.limitMs;
  const isGivenLong = heldMs >= 0 && renewals === 0 && isFarLonger(fullMs, length);
  return (
    isLong !== kinds.includes("held_long") ||
    isLate !== kinds.includes("never_renewed") ||
    isUnrenewed !== kinds.includes("stopped_renewing") ||
    isGivenLong !== kinds.includes("long_expiry")
  );
}

/** Whether the expiries of the holder's token differ by more than a slow acquire explains. */
export function isUneven(spreadMs: number, fullMs: number | null): boolean {
  return spreadMs > Math.max(UNEVEN_MS, UNEVEN_SHARE * (fullMs ?? 0));
}

function heldLong({ heldMs, unreadMs, facts: { usual, expected } }: Examined): TimedEvidence | null {
  if (heldMs === null) return null;
  if (expected !== undefined) {
    const evidence = (): Evidence => ({
      kind: "held_long",
      text: `Held longer than the expected hold time of ${formatDuration(expected.holdMs)}, set by the rule ${readableKey(expected.pattern)}.`,
      numbers: { heldMs, expectedHoldMs: expected.holdMs },
    });
    return { inMs: provedIn(heldMs, expected.holdMs, unreadMs), evidence };
  }
  const known = usual.resource ?? usual.pattern;
  if (known === null) return null;
  const { p50, p99 } = known.holdMs;
  const limitMs = heldLongMs(known);
  const evidence = (): Evidence => {
    const text = `Held over ${formatDuration(limitMs)}, p99 ${formatDuration(p99)} (${known.holds} holds of ${readableKey(known.name)}).`;
    return { kind: "held_long", text, numbers: { heldMs, usualP99Ms: p99, usualP50Ms: p50, holds: known.holds } };
  };
  return { inMs: provedIn(heldMs, limitMs, unreadMs), evidence };
}

/** When it will be proved that a lock was held for longer than a limit, milliseconds from now; 0 = it is proved. */
function provedIn(heldMs: number, limitMs: number, unreadMs: number): number {
  if (heldMs - unreadMs >= limitMs) return 0;
  return heldMs < limitMs ? limitMs - heldMs : UNPROVED_MS;
}

/** A hold longer than this is far longer than usual, milliseconds. */
function heldLongMs({ holdMs: { p99 } }: Usual): number {
  return Math.max(FAR_LONGER * p99, p99 + FAR_LONGER_BY_MS);
}

/**
 * That a lock was never renewed is evidence only where most locks with such names are renewed, and where this one is far past the share of its
 * time at which they are. Other holders acquire a lock for as long as they need it.
 */
function neverRenewed({ heldMs, unreadMs, facts }: Examined): TimedEvidence | null {
  const { fullMs, renewals, renewing } = facts;
  if (heldMs === null || renewals > 0 || renewing === null || fullMs === null) return null;
  const limitMs = renewedByMs(renewing, fullMs);
  const { holds, name, atPercent } = renewing;
  const evidence = (): Evidence => {
    const percent = Math.round((100 * limitMs) / fullMs);
    const text = `Not renewed for over ${formatDuration(limitMs)} (${percent}% of TTL). First renewal p99: ${atPercent.p99}% of TTL (${holds} holds of ${readableKey(name)}).`;
    const numbers = { heldMs, fullMs, renewals, renewedHolds: holds, usualAtPercentP99: atPercent.p99 };
    return { kind: "never_renewed", text, numbers };
  };
  return { inMs: provedIn(heldMs, limitMs, unreadMs), evidence };
}

/** A first renewal later than this is missed, milliseconds. Where locks are renewed shortly before their end, this is after the end. */
function renewedByMs({ atPercent: { p99 } }: Renewing, fullMs: number): number {
  const latestMs = (p99 / 100) * fullMs;
  return Math.max(FAR_LATER * latestMs, latestMs + FAR_LATER_BY_MS);
}

/** The limit leaves room for a holder that is late, and for one that finishes within the remaining time. */
function stoppedRenewing({ heldMs, readAt, facts: { renewals, unrenewed } }: Examined): TimedEvidence | null {
  if (heldMs === null || unrenewed === null) return null;
  const { name, everyMs, limitMs, forMs, shownAt } = unrenewed;
  const evidence = (): Evidence => {
    const reference = name === null ? "Previous interval" : `Usual interval of ${readableKey(name)}`;
    const text = `Not renewed for over ${formatDuration(limitMs)}. ${reference}: up to ${formatDuration(everyMs)}.`;
    return { kind: "stopped_renewing", text, numbers: { forMs, limitMs, everyMs, renewals } };
  };
  return { inMs: forMs >= limitMs ? 0 : Math.max(UNPROVED_MS, limitMs - (readAt - shownAt)), evidence };
}

function unevenExpiry(lock: Examined): TimedEvidence | null {
  const { spreadMs, unevenForMs } = lock;
  if (!isUneven(spreadMs, lock.facts.fullMs)) return null;
  const evidence = (): Evidence => {
    const ends = endsOf(lock);
    const longestMs = Math.max(...ends.map(({ remainingMs }) => remainingMs));
    const reached = ends.filter(({ remainingMs }) => longestMs - remainingMs <= UNEVEN_MS).map(({ node }) => node);
    const text = `TTLs differ by ${formatDuration(spreadMs)}. Longest on ${reached.join(", ")} (${reached.length} of ${ends.length} nodes).`;
    const numbers = { spreadMs, longestMs, shortestMs: longestMs - spreadMs, reached: reached.length, of: ends.length };
    return { kind: "uneven_expiry", text, numbers };
  };
  return { inMs: unevenForMs >= UNEVEN_LASTS_MS ? 0 : Math.max(UNPROVED_MS, UNEVEN_LASTS_MS - unevenForMs), evidence };
}

function noExpiry(lock: Examined): Evidence | null {
  if (!lock.verdict.noExpiry) return null;
  const all = lock.nodes();
  const nodes = all.filter(isEndless).map(({ node }) => node);
  const text = `No TTL on ${nodes.join(", ")}: the key never expires.`;
  return { kind: "no_expiry", text, numbers: { nodes: nodes.length, of: all.length } };
}

function minority(lock: Examined): Evidence | null {
  const { kind, votes } = lock.verdict;
  if (votes === 0 || !(kind === "leftover" || kind === "split")) return null;
  const nodes = lock.nodes();
  const quorum = quorumOf(nodes.length);
  const what = kind === "split" ? "No token on more than" : "Token on";
  const isFree = nodes.filter(({ reading }) => reading === "free").length >= quorum;
  const but = isFree ? "can be acquired" : "but blocks other clients";
  const text = `${what} ${votes} of ${nodes.length} nodes, ${quorum} needed: not held, ${but}.`;
  return { kind: "minority", text, numbers: { votes, quorum, of: nodes.length } };
}

function aboveMaxTtl({ maxTtlMs, facts: { fullMs } }: Examined): Evidence | null {
  if (maxTtlMs === null || fullMs === null || fullMs <= maxTtlMs) return null;
  const text = `TTL ${formatDuration(fullMs)} exceeds REDLOCK_MAX_TTL_MS (${formatDuration(maxTtlMs)}): the restart quarantine does not cover it.`;
  return { kind: "above_max_ttl", text, numbers: { fullMs, maxTtlMs } };
}

function longExpiry({ heldMs, facts: { fullMs, renewals, length } }: Examined): Evidence | null {
  if (heldMs === null || renewals > 0 || length === null || fullMs === null) return null;
  if (!isFarLonger(fullMs, length)) return null;
  const text = `Unusually long TTL: ${formatDuration(fullMs)}. Typical TTL of ${length.name}: ${formatDuration(length.ms)}.`;
  return { kind: "long_expiry", text, numbers: { fullMs, usualMs: length.ms, locks: length.locks } };
}

function isFarLonger(fullMs: number | null, length: UsualLength | null): boolean {
  if (fullMs === null || length === null) return false;
  return fullMs >= FAR_LONGER_EXPIRY * length.baselineMs && fullMs - length.baselineMs >= FAR_LONGER_EXPIRY_BY_MS;
}

interface HeldLock {
  readonly verdict: LockState["verdict"];
  /** An operator's revoke put its token there. */
  readonly revoked: boolean;
}

/** How long the holder has been known, milliseconds; null when the lock is not held. */
export function heldForMs(
  { verdict, revoked }: HeldLock,
  { firstSeenAt }: Pick<ResourceFacts, "firstSeenAt">,
  readAt: number,
): number | null {
  const isHeld = verdict === "held" || verdict === "at_risk" || verdict === "possibly_held";
  return isHeld && !revoked && firstSeenAt !== null ? Math.max(0, readAt - firstSeenAt) : null;
}

/** Remaining time on each node that has the holder's token with an expiry. */
function endsOf({ nodes, verdict }: Examined): { readonly node: string; readonly remainingMs: number }[] {
  return nodes().flatMap(({ node, fingerprint, remainingMs }) =>
    fingerprint !== null && fingerprint === verdict.fingerprint && remainingMs !== null ? [{ node, remainingMs }] : [],
  );
}

function isEndless({ reading, remainingMs }: Reading): boolean {
  return (reading === "token" || reading === "foreign") && remainingMs === null;
}
