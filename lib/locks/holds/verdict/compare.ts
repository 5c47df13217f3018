// Compares readings of one lock's keys, with one state per node. The round trip of a reading makes an expiry uncertain:
// it lies between `earliestEnd` and `latestEnd`. `silent` is why a node's state is unknown, and null if it is known.

import { quorumOf } from "@/lib/engine/core";
import type { ViewContext } from "../../observe/context";
import {
  EXPIRY_CHANGE_MS_MIN,
  earliestEnd,
  isChanged,
  isRenewed,
  latestEnd,
  type NodeKeyState,
} from "../../observe/mirror/key-state";

/**
 * Whether the expiry that decides the lock moved forward: the quorum-th latest, or the latest of a token on fewer nodes. A renewal that reaches one
 * node after another therefore counts once, when it reaches a quorum. PERSIST is no renewal: no client runs it on its own lock.
 */
export function isExtended(
  before: readonly NodeKeyState[],
  after: readonly NodeKeyState[],
  fingerprint: string | null,
): boolean {
  if (fingerprint === null) return false;
  const oldEnds: number[] = [];
  const newEnds: number[] = [];
  for (const [index, { key: old }] of before.entries()) {
    // A node that gets the key only now, in the course of one slow acquire, renews nothing.
    if (old?.fingerprint !== fingerprint) continue;
    oldEnds.push(latestEnd(old));
    const key = after[index]?.key;
    if (key?.fingerprint === fingerprint) newEnds.push(earliestEnd(key));
  }
  const quorum = quorumOf(after.length);
  const rank = newEnds.length >= quorum ? quorum : 1;
  const [oldEnd, newEnd] = [oldEnds, newEnds].map((ends) => ends.sort((a, b) => b - a)[rank - 1]);
  return (
    oldEnd !== undefined && newEnd !== undefined && Number.isFinite(newEnd) && newEnd > oldEnd + EXPIRY_CHANGE_MS_MIN
  );
}

/** Whether a token's expiry moved on any node, in either direction. Every extension does that. */
export function hasExpiryMoved(before: readonly NodeKeyState[], after: readonly NodeKeyState[]): boolean {
  return after.some(({ key }, index) => {
    const old = before[index]?.key ?? null;
    if (old === key || old === null || key === null || old.fingerprint !== key.fingerprint) return false;
    return isRenewed(old, key) || isRenewed(key, old);
  });
}

/** Whether a key kept its token but its reading changed, as with a new expiry or a much more exact one. */
export function hasOtherCountdown(before: readonly NodeKeyState[], after: readonly NodeKeyState[]): boolean {
  return after.some(({ key }, index) => {
    const old = before[index]?.key ?? null;
    return old !== key && old !== null && old.fingerprint === key?.fingerprint && isChanged(old, key);
  });
}

/** A reading of one resource, and when it was taken, monotonic milliseconds. */
interface TimedReading {
  readonly states: readonly NodeKeyState[];
  readonly at: number;
}

/** Whether every node has the same token as before: then only the set of reachable nodes can differ. */
export function hasSameKeys(before: TimedReading, after: TimedReading): boolean {
  return after.states.every(({ key }, index) => {
    const old = before.states[index]?.key ?? null;
    return tokenAt(old, before.at) === tokenAt(key, after.at);
  });
}

/** A key's fingerprint, or its type if it has none; null if the key is missing or has expired by `at`. */
function tokenAt(key: NodeKeyState["key"], at: number): string | null {
  return key === null || earliestEnd(key) <= at ? null : (key.fingerprint ?? key.type);
}

/** How far the expiries of a token lie apart on the nodes that answer, milliseconds. */
export function spreadOf(states: readonly NodeKeyState[], fingerprint: string | null, now: number): number {
  let [longest, shortest] = [0, Number.POSITIVE_INFINITY];
  for (const { key, silent } of states) {
    if (silent !== null || key === null || key.fingerprint !== fingerprint) continue;
    const end = earliestEnd(key);
    if (end <= now || !Number.isFinite(end)) continue;
    longest = Math.max(longest, end);
    shortest = Math.min(shortest, end);
  }
  return fingerprint === null ? 0 : Math.max(0, Math.round(longest - shortest));
}

/** Monotonic milliseconds. */
export interface Period {
  readonly since: number;
  readonly until: number;
}

/**
 * The period during which a token's keys have certainly had different expiries, however late they were read; null if
 * they do not differ. It ends where the readings end: a busy console may not know yet that a renewal has reached all
 * nodes.
 *
 * @param before the result for the previous reading
 */
export function unevenPeriod(
  resource: string,
  states: readonly NodeKeyState[],
  fingerprint: string | null,
  { now, readUntil }: Pick<ViewContext, "now" | "readUntil">,
  before: Period | null,
): Period | null {
  const ends: number[] = [];
  const latestEnds: number[] = [];
  let until: number = now;
  for (const { node, key, silent } of states) {
    if (key === null || key.fingerprint !== fingerprint) continue;
    ends.push(earliestEnd(key));
    latestEnds.push(latestEnd(key));
    if (silent === null) until = Math.min(until, Math.max(key.sentAt, readUntil?.(node, resource) ?? 0));
  }
  if (Math.max(...ends) - Math.min(...latestEnds) <= EXPIRY_CHANGE_MS_MIN) return null;
  const since = before?.since ?? now;
  return { since, until: Math.max(since, until, before?.until ?? 0) };
}
