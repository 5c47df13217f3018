import { isGuardKey } from "@/lib/engine/core";

/**
 * Matches key names that suggest a lock, even inside a longer word. It excludes `block`, `clock`, `release` and
 * `leaderboard`.
 */
export const LOCK_LIKE_NAME = /(?<![bc])lock|mutex|(?<!re)lease|semaphore|leader(?!board)/i;

/** The engine of 0.14 writes `auto` in place of `losses`. */
const GUARD_MARKER = /redlock:\{guard\}:(?:auto|losses|node)$/;

/** Whether it is a marker of the engine's restart guard, with or without the key prefix of an application. */
export function isGuardMarker(key: string): boolean {
  return GUARD_MARKER.test(key);
}

/** Follows a lock's name in the key with which any holder can report progress. */
export const PROGRESS_SUFFIX = ":redlock-progress";

/** Keys that clients store in addition to their locks. They are not locks, and deleting them would do harm. */
const HELPER_KEYS: readonly RegExp[] = [
  // The engine's client records, under the key prefix of an application.
  /redlock:\{guard\}:(?:clients$|client:|owner:)/,
  GUARD_MARKER,
  new RegExp(`${PROGRESS_SUFFIX}$`),
  /^redisson_/,
  /:rwlock_timeout:/,
  /:stalled(-check)?$/,
  /^health:check:/,
  /^__redlock4j_cad_test__/,
  /^symfony_check_support_time$/,
  /^syncguard:(id|fence):/,
  /^nextid:/,
  /^lock-signal:/,
  // redlock4j: one key per reader, in addition to their count.
  /:readers:[0-9a-f]{40}$/,
];

/** `HELPER_KEYS` as one expression, for speed: it runs for every change that a node reports. */
const HELPER_KEY = new RegExp(HELPER_KEYS.map(({ source }) => source).join("|"));

/**
 * The longest key name that can be a lock, in characters. Longer names are not listed, and regular expressions are not
 * applied to them, since that could take very long.
 */
export const NAME_LENGTH_MAX = 8192;

/** Whether the name of a key is longer than those of any known client. */
export function isNameTooLong(key: string): boolean {
  return key.length > NAME_LENGTH_MAX;
}

/**
 * Matches a sidekiq-unique-jobs lock with a custom `lock_prefix`, where only the MD5 or SHA3-256 digest identifies the
 * gem.
 */
const SIDEKIQ_DIGEST = /:(?:[0-9a-f]{32}){1,2}(?::RUN)?:[A-Z]+$/;

/** sidekiq-unique-jobs stores several keys per job. The lock is the hash `:LOCKED`, or in version 6 the string `:EXISTS`. */
export function isSidekiqLock(key: string, suffix: ":LOCKED" | ":EXISTS"): boolean {
  return key.endsWith(suffix) && (key.includes("uniquejobs:") || SIDEKIQ_DIGEST.test(key));
}

/** Keys whose names an ordinary lock could have, so their type is checked as well. */
const TYPED_HELPER_KEYS: readonly { readonly key: RegExp; readonly type: string }[] = [
  // Waiters of redlock4j's fair lock.
  { key: /:queue$/, type: "zset" },
];

/**
 * Whether a key is an additional key of a lock client, not a lock.
 *
 * @param key as stored in Redis
 * @param type Redis type name, if known
 */
export function isHelperKey(key: string, type?: string): boolean {
  if (isGuardKey(key)) return true;
  if (isNameTooLong(key)) return false;
  return (
    (key.includes("uniquejobs:") && /(^|:)uniquejobs:/.test(key) && !/:(?:LOCKED|EXISTS)$/.test(key)) ||
    HELPER_KEY.test(key) ||
    TYPED_HELPER_KEYS.some((helper) => helper.type === type && helper.key.test(key))
  );
}
