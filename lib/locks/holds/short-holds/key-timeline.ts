// Collects the tracking messages and readings of one key on one node, and puts them in order for `decode`, which infers
// the holds. A message says only that the key changed, while a reading shows whether it exists. Times are monotonic
// milliseconds.

import type { KeyState, TimedKeyReading } from "../../observe/mirror/key-state";
import { findValueScope } from "../../recognize/value-scope";
import { isProbablySameHold } from "../ending/same-hold";

/**
 * Messages and replies use two connections, so a message that arrives this soon after a reply may be of an earlier
 * change.
 */
const RACE_MS = 3;

/** The messages and readings of one key on one node that are not decoded yet. */
export interface KeyTimeline {
  /** The arrival time of each message. */
  times: number[];
  readings: TimedKeyReading[];
  /** How many messages the hold under way had before the first of `times`; 0 if no hold was under way. */
  phase: number;
  /** The start of that hold; negative infinity if it is unknown. */
  startedAt: number;
  /** The key of that hold, if it was read. */
  key: KeyState | null;
}

/**
 * A run of messages taken from a `KeyTimeline`, without those of renewals. `found[i]` says whether a reading after
 * `times[i]` found the key, and is undefined if there was no such reading.
 */
export interface MessageRun {
  readonly phase: number;
  readonly startedAt: number;
  readonly times: readonly number[];
  readonly found: readonly (boolean | undefined)[];
}

/** @param key as it was last read */
export function createTimeline(key: KeyState | null): KeyTimeline {
  return { times: [], readings: [], phase: key === null ? 0 : 1, startedAt: Number.NEGATIVE_INFINITY, key };
}

/**
 * Removes and returns the messages up to the last reading whose position among them is certain.
 *
 * @param takesRest also take the messages after that reading
 */
export function takeMessageRun(timeline: KeyTimeline, takesRest: boolean): MessageRun {
  const times: number[] = [];
  const found: (boolean | undefined)[] = [];
  for (const { sentAt, receivedAt, key } of timeline.readings) {
    const count = timeline.times.findLastIndex((at) => at <= sentAt) + 1;
    if (count === 0 || (timeline.times[count] ?? Number.POSITIVE_INFINITY) <= receivedAt + RACE_MS) continue;
    const between = timeline.times.splice(0, count);
    if (!keyContinuesHold(timeline.key, key, count)) found[times.push(...between) - 1] = key !== null;
    timeline.key = key;
  }
  timeline.readings = [];
  if (takesRest && timeline.times.length > 0) {
    times.push(...timeline.times.splice(0));
    timeline.key = null;
  }
  return { phase: timeline.phase, startedAt: timeline.startedAt, times, found };
}

export function keyContinuesHold(before: KeyState | null, key: KeyState | null, messages: number): boolean {
  if (before === null || key === null || before.fingerprint !== key.fingerprint) return false;
  return isProbablySameHold(messages === 1 ? "renewed" : "rewritten", findValueScope(key));
}
