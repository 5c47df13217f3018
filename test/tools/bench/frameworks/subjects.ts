// The applications, and each use of a lock in them.

import type { ProgramName } from "@/lib/setup/programs/table.mjs";

/** `applications/prepare.ts` says what `file` is for each program. */
export type Command = readonly [program: ProgramName | "node", file: string, ...words: string[]];

/** What a job does once it has removed the file `SUBJECT.KIND`. */
export type RequestKind = "fault" | "slow" | "overrun" | "burst" | "leak" | "deadlock" | "surge";

export interface Subject {
  /** Its name in the applications' log, and that of its recording. */
  readonly id: string;
  readonly label: string;
  readonly commands: readonly Command[];
  /** Without commands: the subject whose processes run it. */
  readonly runsIn?: string;
  /** One by default. */
  readonly masters?: number;
  /** Null if it takes no locks. Where each job has its own key, the group is the job's name. */
  readonly keys: RegExp | null;
  /** A killed worker is started again at once, as by a supervisor; a killed leader is not. */
  readonly fault: "worker killed" | "worker hangs" | "leader killed" | "queue cleared";
  /** False if its holds are not its jobs. */
  readonly locksEachJob?: false;
  /** All that it supports. By default `fault` and `slow`. */
  readonly requests?: readonly RequestKind[];
}

const laravel = (role: string): Command => ["php", "laravel.php", role];
const python = (file: string, ...words: string[]): Command => ["python-frameworks", file, ...words];
const times = (count: number, command: Command): Command[] => Array.from({ length: count }, () => command);

/** A job that takes long would overrun a short TTL, so these subjects have no `slow`. */
const SHORT_TTL: readonly RequestKind[] = ["fault", "overrun", "burst", "surge"];
const LONG_TTL: readonly RequestKind[] = ["fault", "slow", "burst", "surge"];

type Use = Omit<Subject, "commands" | "runsIn" | "fault">;

/** Subjects that share two processes, which belong to the first of them. */
function inTwoProcesses(command: Command, host: Use, ...others: Use[]): Subject[] {
  const common = { fault: "worker killed", requests: LONG_TTL } as const;
  return [
    { ...common, ...host, commands: times(2, command) },
    ...others.map((use) => ({ ...common, ...use, commands: [], runsIn: host.id })),
  ];
}

/** @param suffix of the subjects' IDs and of the Maven profile */
function redisson(version: string, suffix: string, keys: readonly string[]): Subject[] {
  const [watchdog, lease, reentrant, fair, readWrite, ...pair] = keys;
  const use = (kind: string, label: string, key: string | undefined): Use => ({
    id: `redisson-${kind}${suffix}`,
    label: `Redisson ${version}, ${label}`,
    keys: new RegExp(`^(?:${key})$`),
  });
  return inTwoProcesses(
    ["java-frameworks", `redisson${suffix}`, "RedissonApp", suffix, ...keys],
    use("watchdog", "watchdog", watchdog),
    { ...use("lease", "6s lease", lease), requests: SHORT_TTL },
    { ...use("reentrant", "reentrant", reentrant), requests: [...LONG_TTL, "leak"] },
    use("fair", "fair", fair),
    { ...use("read-write", "read-write", readWrite), locksEachJob: false },
    { ...use("deadlock", "two locks", pair.join("|")), requests: ["deadlock"] },
  );
}

function redsync(id: string, label: string, key: string, masters: number): Subject[] {
  return inTwoProcesses(
    ["go-frameworks", "go", "redsync", id, key],
    { id, label, masters, keys: new RegExp(`^${key}$`) },
    {
      id: `${id}-short`,
      label: `${label}, 6s TTL`,
      masters,
      keys: new RegExp(`^${key}-preview$`),
      requests: SHORT_TTL,
    },
  );
}

export const SUBJECTS: readonly Subject[] = [
  {
    id: "laravel-unique",
    label: "Laravel ShouldBeUnique",
    commands: [laravel("dispatch"), laravel("work"), laravel("work")],
    keys: /unique_job:SendInvoice\D*(\d+)/,
    fault: "worker killed",
  },
  {
    id: "laravel-delayed",
    label: "Laravel ShouldBeUnique, 150s delay",
    commands: [],
    runsIn: "laravel-unique",
    keys: /unique_job:SendDigest/,
    fault: "queue cleared",
  },
  {
    id: "laravel-overlap",
    label: "Laravel WithoutOverlapping",
    commands: [],
    runsIn: "laravel-unique",
    keys: /laravel-queue-overlap:\D*(\d+)/,
    fault: "worker killed",
  },
  {
    id: "laravel-schedule",
    label: "Laravel scheduler, withoutOverlapping",
    commands: [laravel("schedule"), laravel("schedule")],
    keys: /framework\/schedule-\w{40}$/,
    fault: "worker killed",
  },
  {
    id: "laravel-one-server",
    label: "Laravel scheduler, onOneServer",
    commands: [],
    runsIn: "laravel-schedule",
    keys: /framework\/schedule-\w{44}$/,
    fault: "worker killed",
  },
  {
    id: "celery",
    label: "Celery with a redis-py lock",
    commands: [python("celery_app.py", "worker"), python("celery_app.py", "beat")],
    keys: /^lock:import-feed$/,
    fault: "worker killed",
  },
  {
    id: "rq",
    label: "RQ scheduler",
    commands: [python("rq_app.py", "work"), python("rq_app.py", "dispatch")],
    keys: /^rq:scheduler-lock:/,
    fault: "leader killed",
    locksEachJob: false,
  },
  {
    id: "dogpile",
    label: "dogpile.cache",
    commands: [python("dogpile_app.py"), python("dogpile_app.py")],
    keys: /^_lock\D*(\d+)/,
    fault: "worker killed",
  },
  {
    id: "sidekiq",
    label: "Sidekiq",
    commands: [["sidekiq", "sidekiq.rb"]],
    keys: null,
    fault: "worker killed",
    locksEachJob: false,
  },
  {
    id: "bullmq",
    label: "BullMQ",
    commands: [["node", "node-main.mjs", "bullmq"]],
    keys: /^bull:mail:(\d+):lock$/,
    fault: "worker hangs",
  },
  {
    id: "semaphore",
    label: "redis-semaphore, 3 permits",
    commands: [["node", "node-main.mjs", "semaphore"]],
    keys: /^semaphore:/,
    fault: "worker hangs",
    locksEachJob: false,
  },
  {
    id: "django-redis",
    label: "django-redis, with threads",
    commands: times(2, ["python", "django_app.py"]),
    keys: /^:1:newsletter$/,
    fault: "worker killed",
  },
  {
    id: "symfony",
    label: "Symfony Lock",
    commands: times(3, ["php", "symfony.php"]),
    keys: /^pdf-creation$/,
    fault: "worker killed",
  },
  {
    id: "node-redlock",
    label: "node-redlock, one master",
    commands: times(3, ["node", "redlock-main.mjs", "node-redlock", "120000", "1"]),
    keys: /^locks:account:/,
    fault: "worker killed",
  },
  {
    id: "node-redlock-five",
    label: "node-redlock, five masters",
    commands: times(3, ["node", "redlock-main.mjs", "node-redlock-five", "120000", "1"]),
    masters: 5,
    keys: /^locks:account:/,
    fault: "worker killed",
  },
  ...redisson("4.8", "", [
    "inventory:sync",
    "invoice:export",
    "account:rebalance",
    "payout:batch",
    "catalog:prices",
    "ledger:debit",
    "ledger:credit",
  ]),
  ...redisson("3.27", "-3", [
    "warehouse:sync",
    "report:export",
    "wallet:rebalance",
    "refund:batch",
    "tariff:rates",
    "stock:inbound",
    "stock:outbound",
  ]),
  ...inTwoProcesses(
    ["java-frameworks", "spring", "SpringApp"],
    { id: "shedlock", label: "ShedLock", keys: /^job-lock:default:sendReminders$/ },
    { id: "shedlock-at-least", label: "ShedLock, lockAtLeastFor", keys: /^job-lock:default:purgeSessions$/ },
    { id: "shedlock-short", label: "ShedLock, 6s TTL", keys: /^job-lock:default:refreshRates$/, requests: SHORT_TTL },
    { id: "spring-registry", label: "Spring RedisLockRegistry", keys: /^billing:close$/ },
    { id: "spring-set", label: "Spring setIfAbsent", keys: /^lock:settlement$/ },
    { id: "spring-set-short", label: "Spring setIfAbsent, 6s TTL", keys: /^lock:reconciliation$/, requests: SHORT_TTL },
    { id: "spring-set-order", label: "Spring setIfAbsent, a key for each order", keys: /^lock:order:(\d+)$/ },
  ),
  ...inTwoProcesses(
    ["java-frameworks", "jedis", "JedisApp"],
    { id: "jedis", label: "Jedis pool", keys: /^lock:shipment$/ },
    { id: "jedis-short", label: "Jedis pool, 6s TTL", keys: /^lock:manifest$/, requests: SHORT_TTL },
  ),
  ...redsync("redsync", "redsync, one master", "lock:payroll", 1),
  ...redsync("redsync-five", "redsync, five masters", "lock:statement", 5),
  ...inTwoProcesses(["go-frameworks", "go", "redislock", "redislock", "lock:transcode"], {
    id: "redislock",
    label: "bsm/redislock",
    keys: /^lock:transcode$/,
  }),
  {
    id: "celery-once",
    label: "celery-once",
    commands: [
      ["python-pip", "celery_once_app.py", "web"],
      ["python-pip", "celery_once_app.py", "worker"],
    ],
    keys: /^qo_shop\.tasks\.sync$/,
    fault: "worker killed",
  },
];
