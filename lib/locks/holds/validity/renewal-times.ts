// Learns how often locks are renewed, to tell when a holder has missed a renewal. Readings show a renewal as a later
// expiry. `advanceRenewals` collects the intervals of one hold. `UsualIntervals` derives a limit from them, or from the
// hold's family (also called `pattern` here) while it has too few. For example, a 30s lock that is renewed every 10s
// has missed a renewal after 15s. A `silent` node is one whose state is unknown at present.

import { findExactTtl, type HoldRecord } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { RecentMap } from "../../common/recent-map";
import { EXPIRY_CHANGE_MS_MIN, earliestEnd, latestEnd, type NodeKeyState } from "../../observe/mirror/key-state";
import { type Quantiles, Sample } from "../baselines/sample";

/** Intervals between renewals that are kept per lock, and how many are needed to expect the next one. */
const INTERVALS_MAX = 8;
const INTERVALS_MIN = 3;
/** Patterns whose intervals are kept, locks of each, and how many locks are needed to judge others by them. */
const PATTERNS_MAX = 500;
const PATTERN_LOCKS_MAX = 100;
const PATTERN_LOCKS_MIN = 5;
/** A renewal reaches one node after another, so all changes within this time are one renewal, milliseconds. */
const SAME_RENEWAL_MS = 500;
/** A TTL that is longer by this factor was set for other work, so the earlier renewal intervals do not apply to it. */
export const LONGER_TTL_FACTOR = 1.1;
/** A renewal is missed when it is late by this share of the interval or of the remaining time, and at least by this many milliseconds. */
const LATE_SHARE = 0.5;
const LATE_MS_MIN = 1000;
/** When less than this share of the time is left at a renewal, a late renewal cannot be distinguished from an ended lock. */
const LEFT_SHARE_MIN = 0.1;

/** A write is early if it follows the last renewal within this share of the shortest interval. */
const EARLY_SHARE = 0.9;

const NONE: readonly number[] = [];

/** What a reading proves about the expiry of a lock; monotonic milliseconds. */
export interface ExpiryRead {
  /** The key expires between these two. */
  readonly earliestEndAt: number;
  readonly latestEndAt: number;
  /** Remaining time when it was read. */
  readonly leftMs: number;
  /** When the reply arrived: the renewal that it shows was before. */
  readonly receivedAt: number;
  /** Every renewal before this time has been read. */
  readonly readUntil: number;
}

/** The last renewal of a token, and the intervals before it. */
export interface RenewalTimes extends ExpiryRead {
  /** Time of the reading that showed it. */
  readonly shownAt: number;
  readonly intervalsMs: readonly number[];
}

/** How long a lock has not been renewed, and how long is normal. */
export interface Unrenewed {
  /** The pattern whose locks were measured; null where the lock's own renewals were. */
  readonly name: string | null;
  /** The longest usual interval, milliseconds. */
  readonly everyMs: number;
  /** The time without a renewal after which the next one counts as missed, milliseconds. */
  readonly limitMs: number;
  /** For at least this time there was no renewal, milliseconds. */
  readonly forMs: number;
  readonly shownAt: number;
}

/**
 * What the nodes prove about the expiry of a token, taken from the key that expires last. Null if no node has the
 * token, or if that key has no TTL.
 *
 * @param readUntil up to when a node's changes have been read, monotonic milliseconds; by default only the replies
 * themselves count
 */
export function expiryOf(
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  readUntil: (node: string) => number = () => Number.NEGATIVE_INFINITY,
): ExpiryRead | null {
  let last: NodeKeyState["key"] = null;
  let allReadUntil = Number.POSITIVE_INFINITY;
  // `allReadUntil` is the earliest time up to which a node has been read. Silent nodes are left out of it if the others
  // form a quorum: a renewal needs a quorum too, so at least one of those others would show it.
  const hasQuorum = states.filter(({ silent }) => silent === null).length >= quorumOf(states.length);
  for (const { node, key, silent } of states) {
    if (silent === null || !hasQuorum)
      allReadUntil = Math.min(allReadUntil, Math.max(readUntil(node), key?.sentAt ?? Number.NEGATIVE_INFINITY));
    if (key === null || key.fingerprint !== fingerprint) continue;
    if (last === null || earliestEnd(key) > earliestEnd(last)) last = key;
  }
  if (fingerprint === null || last === null || last.remainingMs === null) return null;
  return {
    earliestEndAt: earliestEnd(last),
    latestEndAt: latestEnd(last),
    leftMs: last.remainingMs,
    receivedAt: last.receivedAt,
    readUntil: allReadUntil,
  };
}

/**
 * Updates a token's renewal times with one more reading. In order:
 * 1. The expiry is unknown, or there is none: null.
 * 2. The token is new, or its TTL was shortened or made clearly longer: start again without intervals.
 * 3. There was no renewal, or the last one has reached another node: only `readUntil` advances.
 * 4. There was a new renewal: add its interval.
 *
 * @param before the result for the previous reading; null for a new token
 */
export function advanceRenewals(
  before: RenewalTimes | null,
  { at, isRenewed, expiry }: { readonly at: number; readonly isRenewed: boolean; readonly expiry: ExpiryRead | null },
): RenewalTimes | null {
  if (expiry === null) return null;
  const isShortened = before !== null && expiry.latestEndAt < before.earliestEndAt - EXPIRY_CHANGE_MS_MIN;
  const isLonger = before !== null && isRenewed && expiry.leftMs > LONGER_TTL_FACTOR * before.leftMs;
  if (before === null || isShortened || isLonger) {
    const { earliestEndAt, latestEndAt, leftMs, receivedAt, readUntil } = expiry;
    // Written out, since a spread takes ten times as long and this runs for every new lock.
    return { earliestEndAt, latestEndAt, leftMs, receivedAt, readUntil, shownAt: at, intervalsMs: NONE };
  }
  if (!isRenewed || expiry.receivedAt - before.receivedAt < SAME_RENEWAL_MS) {
    return { ...before, readUntil: expiry.readUntil };
  }
  // If both renewals set the same ttl, the expiries differ by the time between the renewals, however late they were read.
  const intervalMs = Math.max(expiry.earliestEndAt - before.earliestEndAt, expiry.receivedAt - before.receivedAt);
  const intervalsMs = [...before.intervalsMs, intervalMs].slice(-INTERVALS_MAX);
  const leftMs = Math.max(before.leftMs, expiry.leftMs);
  return { ...expiry, leftMs, shownAt: at, intervalsMs };
}

/**
 * Rebuilds the renewal times from a hold's record, after a time in which it was not observed. Null unless the last
 * recorded renewal accounts for the recorded expiry.
 */
export function resumeRenewals(hold: HoldRecord, expiry: ExpiryRead | null): RenewalTimes | null {
  const last = hold.renewedAt.at(-1);
  if (expiry === null || last?.ttlMs == null || hold.expiresAt === null) return null;
  if (Math.abs(hold.expiresAt - last.ttlMs - last.at) > LATE_MS_MIN) return null;
  return { ...expiry, leftMs: last.ttlMs, receivedAt: last.at, shownAt: last.at, intervalsMs: listIntervals(hold) };
}

/**
 * When one hold was last renewed, how often until then, and when its next renewal counts as late. It is derived from
 * the hold's record, whereas `RenewalTimes` is kept up to date from readings.
 */
export interface RenewalTiming {
  readonly lastAt: number;
  /** Null until two renewals were timed. */
  readonly everyMs: number | null;
  readonly lateAt: number;
}

/**
 * The timing of a recorded hold's renewals. Null if it has no renewal or no expiry, or if no renewal can be dated,
 * either by its recorded time or by an exact TTL.
 */
export function findRenewalTiming(hold: HoldRecord): RenewalTiming | null {
  const { renewals, renewedAt, expiresAt, ttlMs, firstSeenAt, seenAt } = hold;
  if (renewals === 0 || expiresAt === null || ttlMs === null) return null;
  if (renewedAt.length === 0 && findExactTtl(hold) === null) return null;
  // The expiry minus the TTL dates a renewal that was not observed. That does not work if refused clients extend the
  // TTL too.
  const impliedAt = hold.refusals?.extendsTtl ? firstSeenAt : Math.min(seenAt, expiresAt - ttlMs);
  const lastAt = Math.max(renewedAt.at(-1)?.at ?? firstSeenAt, impliedAt);
  const intervalsMs = listIntervals(hold).toSorted((a, b) => a - b);
  // Without a measured interval, as after renewals in quick succession, the average over the hold is used.
  const longestMs = intervalsMs.at(-1) ?? (lastAt - firstSeenAt) / renewals;
  const lateAt = lastAt + findLateMs(longestMs);
  return { lastAt, everyMs: intervalsMs[intervalsMs.length >> 1] ?? null, lateAt };
}

/** The time after a renewal at which the next one is late by the hold's shortest interval; 0 without two intervals. */
export function findShortestLateMs(hold: HoldRecord): number {
  const intervalsMs = listIntervals(hold);
  return intervalsMs.length < 2 ? 0 : findLateMs(Math.min(...intervalsMs));
}

/** Whether the last of these intervals is clearly shorter than several earlier ones. */
export function isEarly(intervalsMs: readonly number[]): boolean {
  const [earlierMs, lastMs] = [intervalsMs.slice(0, -1), intervalsMs.at(-1) ?? 0];
  const [shortestMs, longestMs] = [Math.min(...earlierMs), Math.max(...earlierMs)];
  // The more the intervals differ, the earlier a renewal may come.
  return intervalsMs.length >= INTERVALS_MIN && lastMs < EARLY_SHARE * shortestMs - (longestMs - shortestMs);
}

/** Whether the last of these intervals fits several earlier ones: it is neither early nor late. */
export function isOnSchedule(intervalsMs: readonly number[]): boolean {
  const isLate = (intervalsMs.at(-1) ?? 0) >= findLateMs(Math.max(...intervalsMs.slice(0, -1)));
  return intervalsMs.length >= INTERVALS_MIN && !isEarly(intervalsMs) && !isLate;
}

/** The time after a renewal at which the next one is late. */
function findLateMs(longestMs: number): number {
  return longestMs + Math.max(LATE_MS_MIN, LATE_SHARE * longestMs);
}

/** How often locks are renewed, and which of them no longer are. */
export class UsualIntervals {
  readonly #patterns = new RecentMap<{ readonly everyMs: Sample; readonly leftMs: Sample }>(PATTERNS_MAX);

  /** Adds the intervals of a lock to its pattern, once it has enough of them. */
  noteRenewals(family: string, before: RenewalTimes | null, after: RenewalTimes | null): void {
    if (after?.intervalsMs.length === INTERVALS_MIN && before?.intervalsMs.length === INTERVALS_MIN - 1)
      this.#note(family, Math.max(...after.intervalsMs), after.leftMs);
  }

  /** Adds the intervals of a stored hold to its pattern. */
  learn(family: string, hold: HoldRecord): void {
    const intervalsMs = listIntervals(hold);
    if (intervalsMs.length >= INTERVALS_MIN) this.#note(family, Math.max(...intervalsMs), hold.ttlMs ?? 0);
  }

  /** Null when it is not known how often the lock is renewed. */
  unrenewed(family: string, times: RenewalTimes | null): Unrenewed | null {
    if (times === null) return null;
    const isOwn = times.intervalsMs.length >= INTERVALS_MIN;
    const name = isOwn ? null : family;
    const usual = isOwn ? quantilesOf(times.intervalsMs) : this.#usualOf(name, times.leftMs);
    const limitMs = usual === null ? null : limitOf(usual, times.leftMs);
    if (usual === null || limitMs === null) return null;
    const forMs = times.readUntil - times.receivedAt;
    return { name, everyMs: usual.p99, limitMs, forMs, shownAt: times.shownAt };
  }

  #usualOf(pattern: string | null, leftMs: number): Quantiles | null {
    const known = this.#patterns.get(pattern ?? "");
    if (known === undefined || known.everyMs.size < PATTERN_LOCKS_MIN) return null;
    return leftMs > LONGER_TTL_FACTOR * known.leftMs.quantile(0.5) ? null : known.everyMs.quantiles();
  }

  #note(pattern: string, everyMs: number, leftMs: number): void {
    const known = this.#patterns.get(pattern) ?? {
      everyMs: new Sample(PATTERN_LOCKS_MAX),
      leftMs: new Sample(PATTERN_LOCKS_MAX),
    };
    known.everyMs.add(everyMs);
    known.leftMs.add(leftMs);
    this.#patterns.set(pattern, known);
  }
}

function listIntervals({ renewedAt }: HoldRecord): readonly number[] {
  const intervalsMs = renewedAt.slice(1).map(({ at }, index) => at - (renewedAt[index]?.at ?? at));
  return intervalsMs.filter((ms) => ms >= SAME_RENEWAL_MS).slice(-INTERVALS_MAX);
}

/**
 * The time without a renewal after which one counts as missed. The more the intervals differ, the longer it is. Null if
 * too little of the TTL is left at a usual renewal to tell a late renewal from an ended lock.
 */
function limitOf({ p50, p99 }: Quantiles, leftMs: number): number | null {
  const restMs = leftMs - p99;
  if (restMs < LEFT_SHARE_MIN * leftMs) return null;
  return p99 + (p99 - p50) + Math.max(LATE_MS_MIN, LATE_SHARE * Math.min(p99, restMs));
}

function quantilesOf(values: readonly number[]): Quantiles {
  const sample = new Sample(values.length);
  for (const value of values) sample.add(value);
  return sample.quantiles();
}
