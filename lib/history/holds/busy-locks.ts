// How long each lock of a pattern was held. A pattern can have any number of names, so only the busiest are kept.

import { crc32 } from "node:zlib";
import * as z from "zod";

/** The end of a hold is reported up to about this much later. */
export const END_DELAY_MS = 3000;
/** The most locks that `sumBusyLocks` returns. */
const PENDING_MAX = 256;
/** A stored step keeps this many of the busiest locks. */
const LEADING_MAX = 4;
/** It also keeps this many others, preferably ones in use, so that a lock that becomes busy late can catch up. */
const RISING_MAX = 2;
const SATURATED_ABOVE = 0.8;
const SATURATED_HOLDS_MIN = 3;
/** A lock with a longer average hold is assumed to elect a leader, and is not saturated. */
const SATURATED_HOLD_MS_MAX = 5 * 60_000;

/** A lock's `Usage` as `[CRC-32 of its name, heldMs, holds, longestMs]`. This is a stored format. */
export const busyLockSchema = z.tuple([z.number(), z.number(), z.number(), z.number()]);
export type BusyLock = z.infer<typeof busyLockSchema>;

/** How much one lock was used in some period. */
export interface Usage {
  heldMs: number;
  /**
   * The holds that ended. Left out are those whose purpose has no age limit, those of an operator in the console, and
   * those that probably went on under a new write.
   */
  holds: number;
  longestMs: number;
}

export function toBusyLock(resource: string, { heldMs, holds, longestMs }: Usage): BusyLock {
  return [crc32(resource), Math.round(heldMs), holds, Math.round(longestMs)];
}

/** One entry for each lock, busiest first. */
export function sumBusyLocks(locks: readonly BusyLock[]): BusyLock[] {
  const sums = new Map<number, BusyLock>();
  for (const lock of locks) {
    const sum = sums.get(lock[0]);
    sums.set(
      lock[0],
      sum === undefined ? lock : [lock[0], sum[1] + lock[1], sum[2] + lock[2], Math.max(sum[3], lock[3])],
    );
  }
  return [...sums.values()].sort((a, b) => b[1] - a[1] || a[0] - b[0]).slice(0, PENDING_MAX);
}

/**
 * The locks that a stored step keeps.
 *
 * @param all the step's locks, busiest first
 * @param added the usage that this write adds, which shows the locks in use
 */
export function selectStoredLocks(all: readonly BusyLock[], added: readonly BusyLock[]): BusyLock[] {
  const inUse = new Set(added.map(([id]) => id));
  const isIdle = ([id]: BusyLock): number => Number(!inUse.has(id));
  const others = all.slice(LEADING_MAX).sort((a, b) => isIdle(a) - isIdle(b));
  return [...all.slice(0, LEADING_MAX), ...others.slice(0, RISING_MAX)];
}

/**
 * The usage of the lock that was held longest over several steps. Of many equally busy locks, each step keeps different
 * ones. So a lock that is missing from a full step is credited with the usage of that step's last leading lock, if that
 * lock was acquired more than once.
 */
export function findBusiest(steps: readonly (readonly BusyLock[])[]): Usage {
  // `base` is the credit that every lock gets. `leads` has each stored lock's usage minus its step's credit.
  const base = { heldMs: 0, holds: 0 };
  const leads = steps.flatMap((locks) => {
    const last = locks.length >= LEADING_MAX + RISING_MAX ? locks[LEADING_MAX - 1] : undefined;
    const [, baseMs, baseHolds] = last !== undefined && last[2] > 1 ? last : [0, 0, 0];
    base.heldMs += baseMs;
    base.holds += baseHolds;
    return locks.map(([id, heldMs, holds, longestMs]): BusyLock => [id, heldMs - baseMs, holds - baseHolds, longestMs]);
  });
  const [, heldMs, holds, longestMs] = sumBusyLocks(leads)[0] ?? [0, 0, 0, 0];
  return { heldMs: base.heldMs + heldMs, holds: base.holds + holds, longestMs };
}

/**
 * The observed time whose holds have been reported. While a lock is in use, the last seconds are left out, because
 * their holds are still to be reported.
 *
 * @param quietMs the time since the last counted use
 */
export function findReportedMs(observedMs: number, quietMs: number): number {
  return quietMs < 0 || quietMs > 2 * END_DELAY_MS
    ? observedMs
    : observedMs - Math.min(quietMs, END_DELAY_MS, observedMs / 2);
}

export function findBusyShare({ heldMs }: Usage, observedMs: number): number {
  return Math.min(1, Number((heldMs / observedMs).toPrecision(3)));
}

/** Whether a lock was held nearly all the time, in many holds rather than one long one. */
export function isSaturated({ heldMs, holds, longestMs }: Usage, observedMs: number): boolean {
  if (longestMs > heldMs / 2) return false;
  return (
    heldMs > SATURATED_ABOVE * observedMs && holds >= Math.max(SATURATED_HOLDS_MIN, heldMs / SATURATED_HOLD_MS_MAX)
  );
}
