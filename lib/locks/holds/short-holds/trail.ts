// What one node has shown of one key. Times are monotonic milliseconds.

import type { KeyState, Sighting } from "../../observe/mirror/key-state";
import { findValueScope } from "../../recognize/value-scope";
import { isProbablySameHold } from "../same-hold";

/** Messages and replies use two connections, so a message that arrives this soon after a reply may be of an earlier change. */
const RACE_MS = 3;

export interface Trail {
  /** When each message arrived that is not decoded yet. */
  times: number[];
  sightings: Sighting[];
  /** Before the first of them: how many messages the hold under way has had (0 without one), its start, and its key if that was read. */
  phase: number;
  startedAt: number;
  key: KeyState | null;
}

/** Messages without renewals. `found[i]` says whether a reading found the key after `times[i]`; undefined without one. */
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

/** Removes the messages up to the last reading that has a certain place among them. @param takesRest also the later ones */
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
