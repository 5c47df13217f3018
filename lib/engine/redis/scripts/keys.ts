import type { Argument } from "../connection/command";
import { keyArgument, prefixed } from "../connection/key-bytes";

/** Sorted set of the waiters for a resource; the score is when the wait began. Not listed as a lock. */
const QUEUE_KEY = "redlock:{guard}:queue";

/** Hash with the state of each waiter of a resource, including the one that was handed the key. */
const WAITERS_KEY = "redlock:{guard}:waiters";

/** Prefix of the channels on which hand-overs are published, one per engine: its name is the part of a waiter's name before the dash. */
export const HANDED_CHANNEL = "redlock:{guard}:handed";

/** Key of the highest fence that a node has issued, see `lua/includes/fences.lua`. The guard derives it from the marker's key. */
export const FENCE_KEY = "redlock:{guard}:fence";

/** Key of the restart guard's marker: one per database and key prefix, without expiry, not listed as a lock. */
export const MARKER_KEY = "redlock:{guard}:node";

/** Key of the marker of the guard mode auto. It is separate, because the mode full replaces any other value of its own. */
export const AUTO_MARKER_KEY = "redlock:{guard}:losses";

/** The keys that the scripts of fair locks take after that of the resource. */
export function queueKeys(resource: string): readonly Argument[] {
  return [QUEUE_KEY, WAITERS_KEY].map((name) => prefixed(`${name}:`, keyArgument(resource)));
}

/** The first of `queueKeys`, which exists only while the lock has fair waiters. */
export function queueKey(resource: string): Argument {
  return prefixed(`${QUEUE_KEY}:`, keyArgument(resource));
}

/** The keys that fenced scripts take after those of the resources. */
export function fenceKeys(resources: readonly string[]): readonly Argument[] {
  return [...resources.map(counterKey), FENCE_KEY];
}

export function counterKey(resource: string): Argument {
  return prefixed(`${FENCE_KEY}:`, keyArgument(resource));
}
