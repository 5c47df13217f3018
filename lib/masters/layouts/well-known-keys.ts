// Layouts of libraries that keep a lock in a plain string and are recognized mostly by its name. An entry applies if
// `key`, `value` and `isLikely` all match, where given. `StringLayout` in layout.ts has all fields; the less obvious
// are:
// - `locksOn`: whether its clients lock on one server or on a majority. By default, they may do either.
// - `refusal`: why the console must not release the lock.
// - `releasesByTtl`: its clients may release by setting a last TTL.
// - `ignoresToken`: by default, some versions release or extend without comparing the token.
// - `mayReturn`: a deleted lock can reappear, because some clients extend it with SET.
// - `counts: "if_agreed"`: without a TTL or a lock-like name, the key is a lock only if several masters have its value.

import {
  type Confidence,
  countOf,
  type Layout,
  MUTEX_WITHOUT_TTL,
  SHARED,
  stringLayout,
  type WaiterProbe,
} from "./layout";
import { SEMAPHORE_REASON } from "./release";
import { isoTime, livesUntil } from "./times";

const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

/** The fewest colon-separated segments in a job lock's name, counted from `bull`. */
const BULL_WORDS_MIN = 4;
/** `bull:<queue>:<job>:lock`. The id of a scheduled job contains colons: `repeat:<scheduler>:<time>`. */
const BULL_LOCK = {
  // Splits the name, because a regular expression would start again at each `bull:`, which is slow if there are many.
  test(key: string): boolean {
    if (!key.endsWith(":lock")) return false;
    const words = key.split(":");
    const at = words.findIndex((word) => /^\{?bull\}?$/.test(word));
    return at !== -1 && words.length - at >= BULL_WORDS_MIN;
  },
};
/** `<worker>:<count>`: the tokens of BullMQ's workers. Python's UUID has no hyphens. A longer number is a time. */
export const WORKER_TOKEN = /^([0-9a-f]{8})(?:-[0-9a-f-]{27}:\d+|[0-9a-f]{24}:\d{1,9})$/;
const PYTHON_TOKEN = /^([0-9a-f]{8})[0-9a-f]{24}:\d{1,9}$/;
const PREFIXED_LOCK = /^(?:[^:]*:){3,}lock$/;
const STALLED_REASON =
  "Without its lock the job looks stalled and the queue runs it a second time. Use the queue's own tooling.";

/** The more specific layouts come first. */
export const wellKnownKeys: readonly Layout[] = [
  stringLayout({ ...jobLock("certain"), key: BULL_LOCK, value: WORKER_TOKEN, holder: workerOf }),
  // With another prefix than the usual one, which may contain colons. A hand-written lock can have a random ID and a
  // PID, which looks like Python's token, so an operator can overrule that guess.
  stringLayout({
    ...jobLock("probable"),
    key: PREFIXED_LOCK,
    value: PYTHON_TOKEN,
    holder: workerOf,
    refusal: undefined,
  }),
  stringLayout({ ...jobLock("probable"), key: PREFIXED_LOCK, value: WORKER_TOKEN, holder: workerOf }),
  // Bull, the predecessor of BullMQ, writes a plain UUID. Applications that fetch jobs themselves choose their own token.
  stringLayout({ ...jobLock("probable"), label: "Bull job lock", key: BULL_LOCK }),
  stringLayout({ id: "medusa", ...medusa(/^\*$/), holder: () => "anonymous: any client can release it" }),
  stringLayout({ id: "medusa", ...medusa(/^execute:/), holder: () => "an execute() call" }),
  stringLayout({ id: "medusa", ...medusa() }),
  stringLayout({
    id: "shedlock-key",
    locksOn: "one_server",
    label: "ShedLock",
    releasesByTtl: true,
    usage: { purpose: "schedule" },
    ignoresToken: true,
    confidence: "probable",
    key: /^job-lock:/,
    value: /^ADDED:(?:([0-9T:.Z+-]+)@([^:]+)$)?/,
    holder: ([, since, host]) => (host === undefined ? null : `${host}, since ${since}`),
    holderProcess: ([, , host]) => host ?? null,
  }),
  stringLayout({
    id: "redis-semaphore",
    label: "redis-semaphore mutex",
    confidence: "probable",
    key: /^mutex:/,
    value: /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/,
  }),
  stringLayout({
    id: "redlock-key",
    mayReturn: true,
    label: "RedLock.net or pottery",
    confidence: "probable",
    key: /^redlock:/,
    value: UUID,
  }),
  stringLayout({
    id: "laravel",
    locksOn: "one_server",
    label: "Laravel atomic lock",
    usage: MUTEX_WITHOUT_TTL,
    confidence: "possible",
    // The token is 16 random letters and digits, plain or serialized by phpredis. The lookahead excludes lowercase
    // words and hex numbers, but other cached text of that length still matches.
    value: /^(?:s:16:")?(?=[a-z0-9]*(?:[A-Z]|\d[g-z]|[g-z]\d))[A-Za-z0-9]{16}(?:";)?$/,
    // `<redis prefix><cache prefix><name>`, by version: app_database_app_cache_:report, …_cache_report, app-database-app-cache-report
    isLikely: ({ key }) => /laravel[_-]|[_-]cache[_:-]/i.test(key),
  }),
  stringLayout({
    id: "redlock4j-permit",
    label: "redlock4j semaphore permit",
    confidence: "probable",
    key: /:permit:[0-9a-f]{32}$/,
    value: /^[0-9a-f]{40}$/,
    refusal: SEMAPHORE_REASON,
  }),
  stringLayout({
    id: "redlock4j-write",
    locksOn: "majority",
    label: "redlock4j write lock",
    // An API key with write access looks the same, so without a TTL or a lock-like name the masters must agree.
    confidence: "possible",
    counts: "if_agreed",
    key: /:write$/,
    value: /^[0-9a-f]{40}$/,
  }),
  stringLayout({
    id: "redlock4j-readers",
    label: "redlock4j readers",
    usage: SHARED,
    confidence: "possible",
    key: /:readers$/,
    value: /^(\d{1,9})$/,
    isLikely: ({ hasExpiry }) => hasExpiry,
    holder: (match) => `${countOf(Number(match[1]), "reader")} (client's count)`,
    refusal:
      "This is a reader count, not a lock, and does not identify the readers. It expires once they have all stopped.",
  }),
  stringLayout({
    id: "npm-redis-lock",
    locksOn: "one_server",
    label: "redis-lock (npm)",
    confidence: "probable",
    key: /^lock\./,
    value: /^(\d{13})$/,
    holder: (match) => `until ${isoTime(Number(match[1]))} (client clock)`,
    holderProcess: () => null,
    // This library's value is the key's expiry; `at` is when the key was read, if known. A value well in the past may
    // be another library's acquisition time. That key still blocks SET NX, so it is left to the other layouts.
    isLikely: ({ value, at }) => at === undefined || livesUntil(value) > at,
  }),
  stringLayout({
    id: "python-redis-lock",
    locksOn: "one_server",
    label: "python-redis-lock",
    usage: {
      ...MUTEX_WITHOUT_TTL,
      howToClear: "call `redis_lock.Lock(client, NAME).reset()`, where NAME is the key without the leading `lock:`",
      ttlOption: "the lock's `expire`",
    },
    confidence: "probable",
    key: /^lock:/,
    value: /^[A-Za-z0-9+/]{24}$/,
    waiters: signalWaiters,
  }),
];

function jobLock(confidence: Confidence) {
  return {
    id: "bullmq",
    locksOn: "one_server",
    label: "BullMQ job lock",
    confidence,
    refusal: STALLED_REASON,
    usage: { purpose: "job" },
  } as const;
}

function workerOf(match: RegExpExecArray): string {
  return `worker ${match[1]}`;
}

function medusa(value?: RegExp) {
  const common = {
    label: "Medusa locking-redis",
    confidence: "certain",
    locksOn: "one_server",
    key: /^medusa_lock:/,
    usage: MUTEX_WITHOUT_TTL,
  } as const;
  return value === undefined ? common : { ...common, value };
}

function signalWaiters(): WaiterProbe {
  return {
    sources: [{ kind: "blocked_clients" }],
    isComplete: true,
    note: "This library's clients wait in BLPOP, so only blocked clients are counted.",
    nameOf: () => null,
  };
}
