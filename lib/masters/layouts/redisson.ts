import { type Bytes, bytesOf } from "./bytes";
import { jointOwner, type Layout, pairsOf, sharedBy, type WaiterProbe } from "./layout";
import { type ReleaseStep, recipe, refused, TOO_MANY_HOLDERS } from "./release";

// Redisson: a hash with the lock's name, on one server or, as a RedLock, on a majority of several. Each Redisson client has its own id, and a RedLock
// uses one client per server. So the owner is different on each node, but the thread is the same.

// A holder is `<client>:<thread>`, followed by the transaction's ID if there is one. The thread is any Java `long`,
// because asynchronous code chooses it.
export const HOLDER = /^([0-9a-f]{8})-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}:(-?\d+)(?::[0-9a-f-]{32,36})?$/;
const WRITER = /^([0-9a-f]{8})-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}:(-?\d+):write(?::[0-9a-f-]{32,36})?$/;
/** How many nested entries of one reader are removed with it. */
const REENTRIES_MAX = 64;

/** The message that notifies the waiters for a lock. */
const UNLOCK_MESSAGE = "0";
const WRITE_UNLOCK_MESSAGE = "1";

/** RLock, fair lock, fenced lock and spin lock: one field, `<client>:<thread>`, with the number of nested entries. */
const lock: Layout = {
  id: "redisson-lock",
  label: "Redisson lock",
  type: "hash",
  locksOn: "either",
  identify(sample) {
    const { key, elements } = sample;
    const [[field, count] = ["", ""]] = pairsOf(sample);
    const match = HOLDER.exec(field);
    if (elements?.size !== 1 || match === null || !/^\d+$/.test(count)) return null;
    return {
      confidence: "certain",
      holderLabel: Number(count) > 1 ? `${nameOf(match)}, hold count ${count}` : nameOf(match),
      holderProcess: describeClient(match),
      ...describeReentry(count),
      // The thread is the part of the owner that is the same on all nodes.
      group: `lock ${match[2]}`,
      releasesByTtl: false,
      owner: field,
      release: () =>
        recipe(
          key,
          [{ kind: "element", key: bytesOf(key), element: field }],
          [
            { kind: "delete", key: bytesOf(key) },
            notify("redisson_lock__channel", key),
            // Each waiter for a fair lock listens on a channel of its own, and checks itself whether it is next.
            {
              ...notify("redisson_lock__channel", key),
              kind: "publish_to_each",
              queue: relatedName("redisson_lock_queue", key),
            },
          ],
        ),
    };
  },
  waiters: (key) => ({
    ...WAITER_PROBE_DEFAULTS,
    sources: [
      { kind: "list", key: relatedName("redisson_lock_queue", key) },
      { kind: "subscribers", channel: relatedName("redisson_lock__channel", key) },
    ],
  }),
  fairQueue: (key) => ({
    queue: relatedName("redisson_lock_queue", key),
    // Since 4.9, a waiter keeps renewing a short deadline in the first.
    deadlines: [relatedName("redisson_lock_alive", key), relatedName("redisson_lock_timeout", key)],
    channel: relatedName("redisson_lock__channel", key),
  }),
};

/** The read half of a read-write lock: a field per reader, in addition to `mode`. */
const readLock: Layout = {
  id: "redisson-read",
  label: "Redisson read lock",
  type: "hash",
  locksOn: "either",
  identify(sample) {
    const { key, elements } = sample;
    if (!hasMode(sample, "read")) return null;
    const readers = pairsOf(sample).flatMap(([field, count]) => {
      const match = HOLDER.exec(field);
      return match === null ? [] : [{ field, match, count: Math.min(Number(count), REENTRIES_MAX) }];
    });
    // Sessions and settings have a `mode` field too.
    if (readers.length === 0 && pairsOf(sample).length > 1) return null;
    const size = (elements?.size ?? 1) - 1;
    const own = bytesOf(key);
    const one = readers.length === 1 && size === 1 ? readers[0] : undefined;
    const areAll = readers.length === size;
    return {
      confidence: readers.length > 0 ? "certain" : "possible",
      ...sharedBy(
        sample,
        readers.map(({ field }) => field),
        WAITER_PROBE_DEFAULTS.nameOf,
      ),
      holderLabel: one === undefined ? `${size} readers` : nameOf(one.match),
      holderProcess: one ? describeClient(one.match) : null,
      ...(areAll ? { group: jointOwner(readers.map(({ match }) => `read ${match[2]}`)) } : {}),
      owner: areAll ? jointOwner(readers.map(({ field }) => field)) || null : own,
      release() {
        if (!areAll) return TOO_MANY_HOLDERS;
        // A release could not compare anything before it deletes.
        if (readers.length === 0) return refused("The key has no reader to compare. Let it expire.");
        return recipe(
          key,
          readers.map(({ field }) => ({ kind: "element", key: own, element: field })),
          [
            ...readers.flatMap(({ field, count }) => [
              { kind: "remove" as const, key: own, element: field },
              ...Array.from({ length: count }, (_, index) => ({
                kind: "delete" as const,
                key: `${withHashTag(key)}:${field}:rwlock_timeout:${index + 1}`,
              })),
            ]),
            { kind: "delete_if_only", key: own, field: "mode" },
            notify("redisson_rwlock", key),
          ],
        );
      },
    };
  },
  waiters: readWriteWaiters,
};

/** The write half: `<client>:<thread>:write`, possibly with a read entry of the same thread. */
const writeLock: Layout = {
  id: "redisson-write",
  label: "Redisson write lock",
  type: "hash",
  locksOn: "either",
  identify(sample) {
    const { key } = sample;
    if (!hasMode(sample, "write")) return null;
    const [field, count] = pairsOf(sample).find(([name]) => WRITER.test(name)) ?? ["", ""];
    const match = WRITER.exec(field);
    if (match === null) return null;
    return {
      confidence: "certain",
      holderLabel: nameOf(match),
      holderProcess: describeClient(match),
      ...describeReentry(count),
      group: `write ${match[2]}`,
      // Re-entering doubles the TTL until the next unlock.
      releasesByTtl: false,
      owner: field,
      release: () =>
        recipe(
          key,
          [{ kind: "element", key: bytesOf(key), element: field }],
          [{ kind: "delete", key: bytesOf(key) }, notify("redisson_rwlock", key, WRITE_UNLOCK_MESSAGE)],
        ),
    };
  },
  waiters: readWriteWaiters,
};

/** Locks of Redisson that end when their key expires. */
export const redisson: readonly Layout[] = [lock, readLock, writeLock];

/** The fields that the `WaiterProbe`s of all Redisson layouts share. */
export const WAITER_PROBE_DEFAULTS = {
  isComplete: true,
  note: "Counts subscribed processes or fair queue entries, which may be dead, but no waiters of a spin lock.",
  nameOf(entry: Bytes): string | null {
    const match = HOLDER.exec(entry);
    return match === null ? null : nameOf(match);
  },
};

/** The step that wakes the waiters on one of a lock's channels. */
export function notify(
  prefix: string,
  key: string,
  message: Bytes = UNLOCK_MESSAGE,
): Extract<ReleaseStep, { kind: "publish" }> {
  return { kind: "publish", channel: relatedName(prefix, key), message, isSharded: true };
}

function describeReentry(count: Bytes): { readonly holdCount?: number } {
  return Number(count) > 1 ? { holdCount: Number(count) } : {};
}

function readWriteWaiters(key: string): WaiterProbe {
  return { ...WAITER_PROBE_DEFAULTS, sources: [{ kind: "subscribers", channel: relatedName("redisson_rwlock", key) }] };
}

/** @param match a match of `HOLDER` or `WRITER` */
export function nameOf(match: RegExpExecArray): string {
  return `${describeClient(match)}, thread ${match[2]}`;
}

/** @param match a match of `HOLDER` or `WRITER` */
export function describeClient(match: RegExpExecArray): string {
  return `client ${match[1]}`;
}

/** A holder or waiter whose token names its process and its thread. */
export interface Thread {
  /** `<client>:<thread>`. Secret, since it is the token. */
  readonly id: string;
  readonly clientId: string;
  readonly label: string;
}

export function parseThread(token: Bytes): Thread | null {
  const match = HOLDER.exec(token) ?? WRITER.exec(token);
  if (match === null) return null;
  const clientId = token.slice(0, token.indexOf(":"));
  return { id: `${clientId}:${match[2]}`, clientId, label: nameOf(match) };
}

/**
 * Whether a script's keys are those of one of Redisson's unlocks. That identifies a late unlock, which changes nothing
 * and would otherwise look like a failed renewal. Older versions have no latch, and only their unlocks get a channel.
 * Since 4.9, a fair lock's acquire gets one too, with the set of live waiters.
 */
export function areUnlockKeys(keys: readonly Bytes[]): boolean {
  const has = (name: string): boolean => keys.some((key) => key.startsWith(name));
  if (has("redisson_unlock_latch:") || has("redisson_rwlock:")) return true;
  return has("redisson_lock__channel:") && !has("redisson_lock_alive:");
}

/** The waiter that listens on this channel, and the two names that its fair lock may have; null for any other channel. */
export function parseFairChannel(channel: Bytes): { readonly names: readonly Bytes[]; readonly thread: Thread } | null {
  const [, name = "", token = ""] = /^redisson_lock__channel:(.{1,1000}):([0-9a-f-]{36}:-?\d+)$/.exec(channel) ?? [];
  const thread = parseThread(token);
  return thread && { names: [name.slice(1, -1), name], thread };
}

function hasMode(sample: Parameters<typeof pairsOf>[0], mode: "read" | "write"): boolean {
  return pairsOf(sample).some(([field, value]) => field === "mode" && value === mode);
}

/** The name that Redisson gives to a key or channel that belongs to another key: with hash-tag braces, unless the key has some already. */
function relatedName(prefix: string, key: string): Bytes {
  return `${prefix}:${withHashTag(key)}`;
}

function withHashTag(key: string): Bytes {
  const own = bytesOf(key);
  return own.includes("{") ? own : `{${own}}`;
}
