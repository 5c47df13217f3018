import { WITHOUT_TOKEN } from "./frameworks";
import { type Layout, stringLayout } from "./layout";
import { WORKER_TOKEN } from "./well-known-keys";

// Keys that job queues use as locks.

const CERTAIN = { confidence: "certain", locksOn: "one_server", mayRepeat: true } as const;

const ARQ = {
  ...CERTAIN,
  ...WITHOUT_TOKEN,
  id: "arq",
  label: "arq job",
  value: /^1$/,
  // When a cron job ends, its key gets this TTL instead of being deleted. A key's name need not show that the job is a
  // cron job.
  usage: { purpose: "job", lastTtlMs: 60_000 },
  refusal: "Without this key, another worker starts the job a second time. It expires soon after the job's timeout.",
} as const;

/** BullMQ's deduplication key. Its value is the ID of the job that was accepted into the queue. */
const DEDUPLICATION = {
  ...CERTAIN,
  id: "bullmq-deduplication",
  label: "BullMQ deduplication",
  key: /(?:^|:)\{?bull\}?:[^:]+:de:./,
  value: /^[ -~]{1,200}$/,
  holder: ([id]: RegExpExecArray): string => `job ${id}`,
  holderProcess: (): null => null,
  isRevocable: false,
} as const;

const RESQUE_LEADER = {
  ...CERTAIN,
  id: "node-resque-scheduler",
  label: "node-resque scheduler",
  key: /(?:^|:)resque_scheduler_leader_lock$/,
  usage: { purpose: "leader" },
} as const;

/** node-resque's JobLock writes `<namespace>:workerslock:<job>:<queue>:<arguments as JSON>`. Arguments may be secret. */
export function hasJobArguments(key: string): boolean {
  return key.startsWith("workerslock:") || key.includes(":workerslock:");
}

/** The name may contain secret arguments, and every user sees the name of a confirmed lock, so only a rule confirms this one. */
const RESQUE_JOB = {
  id: "node-resque-job",
  label: "node-resque job lock",
  confidence: "possible",
  locksOn: "one_server",
  key: { test: hasJobArguments },
} as const;

export const jobQueueLocks: readonly Layout[] = [
  stringLayout({ ...ARQ, key: /^arq:in-progress:[0-9a-f]{32}$/ }),
  // A cron job can use one ID for all runs, so a new key after an expiry is no rerun.
  stringLayout({ ...ARQ, key: /^arq:in-progress:./, releasesByTtl: true }),
  stringLayout({
    ...DEDUPLICATION,
    isLikely: ({ hasExpiry }) => !hasExpiry,
    usage: {
      purpose: "unique",
      setsNoTtl: true,
      howToClear: "call `queue.removeDeduplicationKey(ID)`, where ID is the part of the key after `:de:`",
    },
  }),
  // With a TTL it throttles or debounces, and the end of its job does not delete it. A key with a worker's token is
  // excluded: `bull:<queue>:de:lock` is the lock of a job whose ID is `de`.
  stringLayout({ ...DEDUPLICATION, isLikely: ({ value }) => !WORKER_TOKEN.test(value), usage: { purpose: "expire" } }),
  // The producer writes the task's ID, and the worker deletes the key. A task without a payload has no MD5 in its name.
  stringLayout({
    ...CERTAIN,
    id: "asynq-unique",
    label: "asynq unique task",
    key: /^asynq:\{[^}]+\}:unique:.*:(?:[0-9a-f]{32})?$/,
    isRevocable: false,
    usage: { purpose: "unique" },
  }),
  stringLayout({
    ...RESQUE_LEADER,
    value: /^([\w.-]{1,255}):(\d{1,10})$/,
    holder: ([, host, pid]) => `${host}, PID ${pid}`,
  }),
  stringLayout(RESQUE_LEADER),
  // Since 9.8 the value is a token that starts with the worker's name. Before, it is a deadline.
  stringLayout({ ...RESQUE_JOB, value: /^(.{1,255}):[0-9a-f]{16}$/, holder: ([, name]) => `worker ${name}` }),
  stringLayout({ ...RESQUE_JOB, ...WITHOUT_TOKEN, value: /^\d{10}$/ }),
];

/** What to do about a lock that is one field of a hash. */
export function adviseOnField(key: string, field: string): string {
  return key.startsWith("huey.results.") && field.includes(".lock.")
    ? "Only this field is the lock. Do not delete the hash, which also has huey's results and other locks. If the task runs on no worker, call `huey.lock_task(NAME).clear()`, where NAME is the part of the field after `.lock.`."
    : "Only this field is the lock. Do not delete the hash, which may have other data. If its work has ended, release it with its library's own tools.";
}
