import { type Bytes, bytesOf } from "./bytes";

// Releases are data: a layout lists what to compare, what to remove and whom to notify. `Master.releaseLock` runs that
// recipe with lua/release-by-recipe.lua.

/** A condition. If one is not met, nothing is done. */
type Expectation =
  | { readonly kind: "value"; readonly key: Bytes; readonly value: Bytes }
  /** A field of a hash (with this value, when given), or a member of a set or sorted set. */
  | { readonly kind: "element"; readonly key: Bytes; readonly element: Bytes; readonly value?: Bytes };

interface Message {
  readonly channel: Bytes;
  readonly message: Bytes;
  /** On a Redis Cluster, its listeners may use SSUBSCRIBE. */
  readonly isSharded?: true;
}

/** One step, done after all conditions were met. An element that no longer exists is not an error. */
export type ReleaseStep =
  | { readonly kind: "delete"; readonly key: Bytes }
  /** Removes a field, member or item from a key of any type. */
  | { readonly kind: "remove"; readonly key: Bytes; readonly element: Bytes }
  /** Deletes a hash if it has no other field. */
  | { readonly kind: "delete_if_only"; readonly key: Bytes; readonly field: Bytes }
  /** Makes the key a list with this one item, for clients that wait with a blocking pop. */
  | { readonly kind: "signal"; readonly key: Bytes; readonly item: Bytes; readonly ttlMs: number }
  | (Message & {
      readonly kind: "publish";
      /** Its listeners subscribe to a pattern, so they are not among the channel's subscribers. */
      readonly isPattern?: boolean;
    })
  /** Publishes to `channel:<item>` for each item of a list, since the waiters at its head may have died. */
  | (Message & { readonly kind: "publish_to_each"; readonly queue: Bytes });

/** How to release one lock on one node in one atomic step. Contains the token: secret. */
export interface ReleaseRecipe {
  /** The lock's own key. */
  readonly key: Bytes;
  readonly expects: readonly Expectation[];
  /** The key must also expire at one of these times: Unix time in milliseconds on the node's clock, or -1 for no TTL. */
  readonly expiresAt?: readonly number[];
  readonly steps: readonly ReleaseStep[];
}

/** Whether and how the console may release a lock. */
export type Release =
  | { readonly kind: "recipe"; readonly recipe: ReleaseRecipe }
  /** A release would do harm. `reason` is a sentence for the operator. */
  | { readonly kind: "refused"; readonly reason: string };

/** For every lock in a plain string: delete the key if it still has the value that was read, then notify the waiters. */
export function compareAndDelete(key: string, value: Bytes, wake: readonly ReleaseStep[] = []): Release {
  const own = bytesOf(key);
  return recipe(key, [{ kind: "value", key: own, value }], [{ kind: "delete", key: own }, ...signalFor(own), ...wake]);
}

const SIGNALLED_PREFIX = "lock:";
/** How long the signal of python-redis-lock exists, milliseconds. */
const SIGNAL_MS = 1000;

/** The signal of python-redis-lock for clients that wait in BLPOP. Its users may choose the token, so it can only be recognised by the key. */
function signalFor(key: Bytes): readonly ReleaseStep[] {
  if (!key.startsWith(SIGNALLED_PREFIX)) return [];
  return [{ kind: "signal", key: `lock-signal:${key.slice(SIGNALLED_PREFIX.length)}`, item: "1", ttlMs: SIGNAL_MS }];
}

/**
 * Removes members of a set or sorted set, if all of `members` still exist. `alongside` is removed without that check.
 */
export function removeMembers(key: string, members: readonly Bytes[], alongside: readonly Bytes[] = []): Release {
  const own = bytesOf(key);
  return recipe(
    key,
    members.map((element) => ({ kind: "element", key: own, element })),
    [...members, ...alongside].map((element) => ({ kind: "remove", key: own, element })),
  );
}

export function recipe(key: string, expects: readonly Expectation[], steps: readonly ReleaseStep[]): Release {
  return { kind: "recipe", recipe: { key: bytesOf(key), expects, steps } };
}

export function refused(reason: string): Release {
  return { kind: "refused", reason };
}

/** Why the console does not release permits of a semaphore. */
export const SEMAPHORE_REASON =
  "This is a semaphore: removing a permit admits another client while the old holder keeps working. Stop the holder if it makes no progress: its permit then expires.";

/** Why the console does not release a lock if only some of its holders were read. */
export const TOO_MANY_HOLDERS = refused(
  "The key has too many holders to compare. Stop a holder if it makes no progress: its entry then expires.",
);

/** Why the console does not release a lock whose key outlives its last holder. */
export const NOBODY_HOLDS = refused("The last holder has expired, so there is nothing to release.");
