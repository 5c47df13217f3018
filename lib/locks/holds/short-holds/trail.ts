// Collects the tracking messages and readings of one key on one node, and puts them in order for `decode`. Times are
// monotonic milliseconds.

import type { KeyState, Sighting } from "../../observe/mirror/key-state";
import { findValueScope } from "../../recognize/value-scope";
import { isProbablySameHold } from "../same-hold";

/** Messages and replies use two connections, so a message that arrives this soon after a reply may be of an earlier change. */
const RACE_MS = 3;

/** The messages and readings of one key on one node that are not decoded yet. */
export interface Trail {
  /** The arrival time of each message. */
  times: number[];
  sightings: Sighting[];
  /** How many messages the hold under way had before the first of `times`; 0 if no hold was under way. */
  phase: number;
  /** The start of that hold; negative infinity if it is unknown. */
  startedAt: number;
  /** The key of that hold, if it was read. */
  key: KeyState | null;
}

/**
 * A run of messages taken from a `Trail`, without those of renewals. `found[i]` says whether a reading after `times[i]`
 * found the key, and is undefined if there was no such reading.
 */
export interface Stretch {
  readonly phase: number;
  readonly startedAt: number;
  readonly times: readonly number[];
  readonly found: readonly (boolean | undefined)[];
}

/** @param key as it was last read */
export function createTrail(key: KeyState | null): Trail {
  return { times: [], sightings: [], phase: key === null ? 0 : 1, startedAt: Number.NEGATIVE_INFINITY, key };
}

/**
 * Removes and returns the messages up to the last reading whose position among them is certain.
 *
 * @param takesRest also take the messages after that reading
 */
export function takeStretch(trail: Trail, takesRest: boolean): Stretch {
  const times: number[] = [];
  const found: (boolean | undefined)[] = [];
  for (const { sentAt, receivedAt, key } of trail.sightings) {
    const count = trail.times.findLastIndex((at) => at <= sentAt) + 1;
    if (count === 0 || (trail.times[count] ?? Number.POSITIVE_INFINITY) <= receivedAt + RACE_MS) continue;
    const between = trail.times.splice(0, count);
    if (!isSameHold(trail.key, key, count)) found[times.push(...between) - 1] = key !== null;
    trail.key = key;
  }
  trail.sightings = [];
  if (takesRest && trail.times.length > 0) {
    times.push(...trail.times.splice(0));
    trail.key = null;
  }
  return { phase: trail.phase, startedAt: trail.startedAt, times, found };
}

function isSameHold(before: KeyState | null, key: KeyState | null, messages: number): boolean {
  if (before === null || key === null || before.fingerprint !== key.fingerprint) return false;
  return isProbablySameHold(messages === 1 ? "renewed" : "rewritten", findValueScope(key));
}
