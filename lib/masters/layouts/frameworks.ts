import { countOf, type Layout, MUTEX_WITHOUT_TTL, SHARED, type StringLayout, stringLayout } from "./layout";
import { REDIS_PY_TOKEN } from "./random-tokens";
import { isoTime, livesUntil } from "./times";

// Locks built into applications and frameworks. Most have no token, so the name and the value must both match.

function frameworkLock(layout: Omit<StringLayout, "confidence"> & Partial<StringLayout>): Layout {
  return stringLayout({ confidence: "certain", locksOn: "one_server", ...layout });
}

/**
 * Settings for locks without a token. Their clients decode the value and release without checking the owner, so a
 * revoke would break them or have no effect.
 */
export const WITHOUT_TOKEN = { mayRepeat: true, isRevocable: false, ignoresToken: true };

const NEXTCLOUD = { ...WITHOUT_TOKEN, id: "nextcloud", label: "Nextcloud file lock" };
const NEXTCLOUD_COUNT = { ...NEXTCLOUD, key: /\/lockfiles\/[0-9a-f]+$/ };
const LARAVEL_JOB = { id: "laravel-job", value: /^(?:s:16:")?[A-Za-z0-9]{16}(?:";)?$/ };
/** `<prefix>:lock`, where the prefix is `redbeat:` by default. */
const REDBEAT = {
  id: "redbeat",
  label: "RedBeat scheduler",
  key: /redbeat(?:.{0,100}:|\})?:lock$/,
  // Between its attempts to acquire, it sleeps for Celery's `beat_max_loop_interval`.
  usage: { purpose: "leader", tip: describeSlowStandby("five minutes") },
} as const;
const RQ_SCHEDULER = {
  ...WITHOUT_TOKEN,
  id: "rq-scheduler",
  label: "RQ scheduler",
  key: /(?:^|:)rq:scheduler-lock:/,
  // A worker tries at its start, and then with its maintenance tasks.
  usage: { purpose: "leader", tip: describeSlowStandby("ten minutes") },
} as const;
const PHP_SESSION = { id: "phpredis-session", label: "phpredis session lock" };
/** resque-lock acquires when the job is queued. resque-lock-timeout acquires when it starts, but writes the same keys. */
const RESQUE = {
  ...WITHOUT_TOKEN,
  id: "resque",
  label: "resque-lock or resque-lock-timeout",
  key: /(?:^|:)resque:(?:[^:]+:){0,2}lock:/,
  usage: { purpose: "unique", setsNoTtl: true },
} as const;

function describeForceRelease(prefix: string): string {
  return `call \`Cache::lock(NAME)->forceRelease()\`, where NAME is the part of the key that starts with \`${prefix}\``;
}

function describeSlowStandby(interval: string): string {
  return `Start a new scheduler only once the lock is free: one that finds it held tries again after ${interval} by default.`;
}

export const frameworkLocks: readonly Layout[] = [
  // MemcacheLockingProvider: `<instance>/lock<path>`, where the path of a file is `files/<MD5>`.
  frameworkLock({ ...NEXTCLOUD, key: /\/lock./, value: /^"exclusive"$/, holder: () => "held exclusively" }),
  frameworkLock({ ...NEXTCLOUD_COUNT, value: /^-\d{1,9}$/, holder: () => "negative reader count" }),
  frameworkLock({
    ...NEXTCLOUD_COUNT,
    value: /^\d{1,9}$/,
    usage: SHARED,
    holder: ([count]) => countOf(Number(count), "reader"),
    // A writer acquires by replacing 0. Every other count blocks it.
    heldUntil: ([count]) => (Number(count) === 0 ? 0 : undefined),
  }),
  // CacheEventMutex, for withoutOverlapping(). The value is `true` in any serialization, or a lock owner in later versions.
  frameworkLock({
    ...WITHOUT_TOKEN,
    id: "laravel-schedule",
    label: "Laravel scheduler mutex",
    key: /framework[/\\]schedule-[0-9a-f]{40}$/,
    // No `howToClear`: `schedule:clear-cache` also deletes the mutexes of running tasks.
    usage: { purpose: "schedule", tip: "Its task is the one whose `mutexName()` ends the key." },
  }),
  // CacheSchedulingMutex appends the hour and minute. It is never released and does not block later runs, so it must raise no issue.
  frameworkLock({
    ...WITHOUT_TOKEN,
    id: "laravel-schedule-run",
    ignoresToken: false,
    label: "Laravel onOneServer marker",
    confidence: "possible",
    key: /framework[/\\]schedule-[0-9a-f]{40}\d{4}$/,
    usage: { purpose: "expire" },
  }),
  // CacheCommandMutex, for `--isolated`. A cached page can have such a name too, so the value must be `true` or a lock owner.
  frameworkLock({
    ...WITHOUT_TOKEN,
    id: "laravel-command",
    label: "Laravel isolated command",
    key: /framework[/\\]command-./,
    value: /^(?:s:\d+:")?(?:b:1;|[A-Za-z0-9]{16})(?:";)?$/,
    usage: { purpose: "mutex", tip: "Until then, the command does nothing when it is run with `--isolated`." },
  }),
  // ShouldBeUnique: the dispatcher acquires it. In older versions, the worker releases it without a token.
  frameworkLock({
    ...LARAVEL_JOB,
    label: "Laravel unique job",
    key: /laravel_unique_job:/,
    ignoresToken: true,
    usage: { purpose: "unique", setsNoTtl: true, howToClear: describeForceRelease("laravel_unique_job:") },
  }),
  frameworkLock({
    ...LARAVEL_JOB,
    label: "Laravel non-overlapping job",
    key: /laravel-queue-overlap:/,
    usage: {
      ...MUTEX_WITHOUT_TTL,
      howToClear: describeForceRelease("laravel-queue-overlap:"),
      ttlOption: "`expireAfter()`",
    },
  }),
  // No separator follows the prefix, so the name has no lock word.
  frameworkLock({
    ...REDIS_PY_TOKEN,
    id: "dogpile",
    label: "dogpile.cache lock",
    key: /^_lock./,
    usage: { ...MUTEX_WITHOUT_TTL, ttlOption: "`lock_timeout`" },
  }),
  // The process that queues the task acquires it, and the worker deletes it.
  frameworkLock({
    id: "celery-once",
    label: "celery-once",
    key: /^qo_./,
    value: /^[0-9a-f]{32}$/,
    ignoresToken: true,
    usage: { purpose: "unique" },
  }),
  frameworkLock({ ...REDBEAT, ...REDIS_PY_TOKEN }),
  // Matches by name alone: a leader can keep its token until the time in it is too old for `REDIS_PY_TOKEN`.
  frameworkLock(REDBEAT),
  // A PID does not identify a process across hosts.
  frameworkLock({ ...RQ_SCHEDULER, value: /^\d{1,10}$/, holder: ([pid]) => `PID ${pid}`, holderProcess: () => null }),
  frameworkLock(RQ_SCHEDULER),
  // The session prefix is configurable; the suffix is not.
  frameworkLock({
    ...PHP_SESSION,
    key: /_LOCK$/,
    value: /^([\w.-]{1,255})\|(\d{1,10})$/,
    holder: ([, host, pid]) => `${host}, PID ${pid}`,
  }),
  // Later versions write a random token.
  frameworkLock({ ...PHP_SESSION, key: /^\{?PHPREDIS_(?:CLUSTER_)?SESSION:.+_LOCK$/, value: /^[0-9a-f]{32}$/ }),
  frameworkLock({ ...RESQUE, value: /^true$/ }),
  // With a timeout, the value is the Unix time in seconds after which the next job takes the lock over.
  frameworkLock({
    ...RESQUE,
    value: /^\d{10}$/,
    holder: ([seconds]) => `until ${isoTime(Number(seconds) * 1000)} (client clock)`,
    holderProcess: () => null,
    heldUntil: ([seconds]) => livesUntil(`${seconds}999`),
  }),
  // The locking RedisCacheWriter: `<cache>~lock`, empty, and by default without a TTL. Every use of the cache waits for it.
  frameworkLock({
    ...WITHOUT_TOKEN,
    id: "spring-cache",
    label: "Spring cache lock",
    key: /.~lock$/,
    value: /^$/,
    usage: { purpose: "mutex", setsNoTtl: true, stuckMs: 60_000 },
  }),
  // ExclusiveLease.throttle uses the same prefix for rate limits.
  frameworkLock({
    id: "gitlab-lease",
    label: "GitLab exclusive lease",
    key: /(?:^|:)gitlab:exclusive_lease:(?!el:throttle:)/,
  }),
];
