// Tracks when each node's key of a hold disappears, which is called its departure. `fates.ts` compares that time with
// the key's expiry to tell a release from an expiry or a loss. Times are monotonic milliseconds.
//
// A *report* is a tracking message: it dates a change of the key, and a later *reading* shows what the change was. In a
// *stall* the console handles no messages, so reports arrive late. A *long stall* lasts several seconds. `isGap` and
// `isAfterGap` refer to such a stall, and not to the disruption of kind `gap`, which is a break in tracking.

import { driftMs } from "@/lib/engine/core";
import { CATCH_UP_MS, isGap } from "../../observe/event-loop-delay";
import {
  EXPIRY_CHANGE_MS_MIN,
  earliestEnd,
  hasOtherExpiry,
  isRenewed,
  type KeyState,
  latestEnd,
  type NodeKeyState,
} from "../../observe/mirror/key-state";
import type { NodeKeys } from "../observation";
import { isLastTtl } from "./ending";

/** A key that has gone, or will go early because its TTL was shortened. */
export interface Departure {
  readonly node: string;
  /** When it was reported or found gone; infinite while it is there. */
  readonly at: number;
  /** Whether `at` is the time of a reported change, rather than of a reading. */
  readonly isReported: boolean;
  /** When a reading found the key gone. The earlier report that set `at` may have been of a renewal. */
  readonly foundAt?: number;
  /** When the key was last read. */
  readonly readAt: number;
  /** Until when its deletion would have been noticed. */
  readonly watchedUntil: number;
  /**
   * Set only if a stall may have delayed `at`: the last time at which the key is known to have existed. That is the
   * start of the stall or the key's last reading, whichever is later, and at most `at`.
   */
  readonly stalledAt?: number | undefined;
  /** The expiry that its holder was given, before any shortening. */
  readonly endAt: number;
  /** When `endAt` was read. Unlike `readAt`, it stays the same when the key is read with a shortened TTL. */
  readonly datedAt: number;
  /** The new expiry if its TTL was shortened; otherwise null. */
  readonly shortenedTo: number | null;
}

interface Keys {
  readonly keys: readonly NodeKeyState[];
  readonly departures: readonly Departure[];
}

export function hasToken({ key }: NodeKeyState, fingerprint: string | null, at: number): boolean {
  return key !== null && key.fingerprint === fingerprint && earliestEnd(key) > at;
}

/**
 * Updates a hold's departures with one more reading. For each node that answered, `old` is the hold's key in the
 * previous reading (null once it has departed), and `key` is its key now:
 *
 * - Only `old` exists: the key has gone, and its departure is completed.
 * - Only `key` exists: the key is new or has come back, so the node has no departure.
 * - Both exist: the node has a pending departure if the TTL was shortened.
 * - Neither exists: nothing changes.
 *
 * @param fingerprint identifies the hold's token
 * @param isTakenAgain a key whose expiry has moved belongs to another hold with the same value, so `old` has gone
 */
export function trackDepartures(
  { keys, departures }: Keys,
  fingerprint: string | null,
  nodeKeys: NodeKeys,
  isTakenAgain = false,
): readonly Departure[] {
  let all = departures;
  for (const [index, state] of nodeKeys.states.entries()) {
    const before = keys[index];
    if (state.silent !== null || before === undefined) continue;
    const known = all.find(({ node }) => node === state.node);
    const old = before.key?.fingerprint === fingerprint && !Number.isFinite(known?.at) ? before.key : null;
    const key = hasToken(state, fingerprint, nodeKeys.at) ? state.key : null;
    let departure = known;
    if (old !== null && (key === null || (isTakenAgain && hasOtherExpiry(old, key))))
      departure = completeDeparture(
        known ?? createPendingDeparture(state.node, old),
        old,
        nodeKeys,
        before.silent !== null,
      );
    else if (key !== null) departure = old === null ? undefined : findShortening(state.node, old, key, known);
    if (departure === known) continue;
    if (known !== undefined) all = all.filter((each) => each !== known);
    if (departure !== undefined) all = [...all, departure];
  }
  return all;
}

/** A *pending* departure: that of a key that is still there, so its `at` is infinite. */
function createPendingDeparture(node: string, key: KeyState): Departure {
  const { sentAt } = key;
  const [at, endAt] = [Number.POSITIVE_INFINITY, earliestEnd(key)];
  return {
    node,
    at,
    isReported: false,
    readAt: sentAt,
    watchedUntil: sentAt,
    endAt,
    datedAt: sentAt,
    shortenedTo: null,
  };
}

/**
 * The departure of a key that is still there, if its TTL was shortened. It allows for a slow reply or a drifting clock,
 * which also make an expiry look earlier. A TTL on a key that had none is no shortening.
 */
function findShortening(node: string, old: KeyState, key: KeyState, known?: Departure): Departure | undefined {
  if (old === key) return known;
  if (old.remainingMs === null || isRenewed(old, key)) return undefined;
  const errorMs = 2 * EXPIRY_CHANGE_MS_MIN + driftMs(Math.max(0, old.remainingMs));
  const change = { movedMs: latestEnd(key) - earliestEnd(old), errorMs, hadTtl: true, rewritesValue: false };
  if (!isLastTtl(change, key.recognition?.releasesByTtl)) return known;
  return { ...(known ?? createPendingDeparture(node, old)), readAt: key.sentAt, shortenedTo: earliestEnd(key) };
}

/**
 * Completes the departure of a key that a reading has found gone at `now`. It decides when the key went (`at`), until
 * when a deletion would have been noticed (`watchedUntil`), and whether a stall makes `at` uncertain (`stalledAt`).
 *
 * Normally, `at` and `watchedUntil` are both the time of the report. A stall separates them. For example, a key is read
 * at 3 s and due to expire at 10 s, the console stalls from 4 s to 12 s, and a reading finds the key gone at 13 s. Then
 * `at` is 13 s, and `watchedUntil` and `stalledAt` are 4 s: the key may have been released, or may have expired.
 *
 * @param key the pending departure (a `Departure`, unlike `key` in the functions above)
 * @param old the key as it was last read
 * @param wasSilent its node was unreachable in the previous reading
 */
function completeDeparture(
  key: Departure,
  old: KeyState,
  { at: now, changes, stall: latestStall, readUntil }: NodeKeys,
  wasSilent: boolean,
): Departure {
  // A *change* is the mirror's record that this node's key changed. It has the time of the first report (`changedAt`,
  // infinite without one), and that of the mirror's last reading of the old key (`readAt`). It is found by the value on
  // this node, which is `ownFingerprint` where a holder writes a different value to each node.
  const change = changes.find(
    ({ node, fingerprint }) => node === key.node && fingerprint === (old.ownFingerprint ?? old.fingerprint),
  );
  // The stall in which the change may have happened, or else the console's latest one, which may be unrelated.
  const stall = change?.stall ?? latestStall;
  // Whether the key may have gone during a long stall. Either the mirror has linked the change to that stall, or the
  // key cannot have outlasted it without a renewal: both its last reading and its expiry came by the stall's end.
  const isAfterGap =
    stall !== undefined &&
    isGap(stall) &&
    (stall === change?.stall || (key.readAt < stall.until && key.endAt <= stall.until));
  // The report dates the departure, or else this reading does. After a long stall, the report is ignored if the key's
  // expiry has passed: it may have been that of a renewal.
  const at = isAfterGap && key.endAt <= now ? now : Math.min(now, change?.changedAt ?? now);
  const isReported = at === change?.changedAt;
  const readAt = Math.max(key.readAt, change?.readAt ?? key.readAt);
  // A deletion would have been noticed until the first of these that applies:
  // 1. The node was unreachable: the key's last reading.
  // 2. The key was due to expire during the stall: the start of the stall, because a late report cannot tell a release
  //    from that expiry. With `isAfterGap`, an expiry between the end of the stall and `now` counts too.
  // 3. A report dates the departure: that report.
  // 4. Otherwise: the time up to which the node's changes have been read (`readUntil`).
  let watchedUntil = isReported ? at : Math.min(now, readUntil?.(key.node) ?? now);
  if (wasSilent) watchedUntil = readAt;
  else if (stall !== undefined && stall.from < key.endAt && key.endAt <= (isAfterGap ? now : stall.until))
    watchedUntil = stall.from;
  // `at` may be too late with `isAfterGap`, or if it is among the messages handled at the end of any stall.
  const isLate = stall !== undefined && (isAfterGap || Math.abs(at - stall.until) <= CATCH_UP_MS);
  const stalledAt = isLate ? Math.min(at, Math.max(readAt, stall.from)) : undefined;
  // Written out, since a spread that adds properties is slow, and a flush does this for every key.
  const { node, endAt, datedAt, shortenedTo } = key;
  return { node, endAt, datedAt, shortenedTo, at, foundAt: now, isReported, readAt, watchedUntil, stalledAt };
}
