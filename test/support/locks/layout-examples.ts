import type { Cluster, Redis } from "ioredis";
import { BUILT_IN_LAYOUTS } from "@/lib/masters/layouts/table";

const END_MS = Date.now() + 3_600_000;
/** The present time as a version 1 UUID has it. */
const TICKS = (BigInt(Date.now() + 12_219_292_800_000) * 10_000n).toString(16).padStart(15, "0");

const PLACEHOLDERS: Readonly<Record<string, string>> = {
  UUID: "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c",
  UUID1_HEX: `${TICKS.slice(7)}${TICKS.slice(3, 7)}1${TICKS.slice(0, 3)}925a0242ac110002`,
  HEX16: "8f3a91c21b77d0ab",
  HEX32: "8f3a91c21b77d0ab8f3a91c25b77d0ab",
  HEX40: "8f3a91c21b77d0ab8f3a91c25b77d0ab4c1e09d7",
  ALNUM16: "q7GhT2kLm9XwZp4R",
  ALNUM22: "q7GhT2kLm9XwZp4Rb8NcYd",
  BASE64_22: "q7GhT2kLm9XwZp4Rb8N+/w",
  BASE64URL_22: "q7GhT2kLm9XwZp4Rb8N-_w",
  BASE64_24: "q7GhT2kLm9XwZp4Rb8N+/w12",
  BASE64_43: "q7GhT2kLm9XwZp4Rb8N+/q7GhT2kLm9XwZp4Rb8N+/w",
  BYTES20: "\xff".repeat(20),
  MS: String(END_MS),
  TIME: "2026-01-05T10:00:00Z",
  HOST: "web-01",
  PID: "4242",
  THREAD: "42",
};

/** For each layout, a key and the arguments that write it. */
export const EXAMPLES: Readonly<Record<string, string>> = {
  "redisson-lock": "<NAME> <UUID>:<THREAD> 1",
  "redisson-read": "<NAME> mode read <UUID>:<THREAD> 1",
  "redisson-write": "<NAME> mode write <UUID>:<THREAD>:write 1",
  "redisson-multi": "<NAME> a <UUID>:<THREAD> a:lock_count 1",
  "redisson-permits": "{<NAME>}:timeout <MS> <HEX32>",
  "sidekiq-unique-jobs": "uniquejobs:<HEX32>:LOCKED job 1",
  "sidekiq-unique-jobs-6": "uniquejobs:<HEX32>:EXISTS <HEX16>",
  symfony: "<NAME> <MS> <BASE64_43>= <MS> __write__",
  "redis-semaphore-semaphore": "semaphore:<NAME> <MS> <UUID>",
  "distributed-lock-net-semaphore": "<NAME> <MS> <HOST>_<PID>_<HEX32>",
  "distributed-lock-net-readers": "<NAME>.readers <HOST>_<PID>_<HEX32>",
  nextcloud: '<NAME>/lockfiles/<HEX32> "exclusive"',
  "laravel-schedule": "shop_cache:framework/schedule-<HEX40> b:1;",
  "laravel-schedule-run": "shop_cache:framework/schedule-<HEX40>0930 b:1;",
  "laravel-job": "shop_cache:laravel_unique_job:<NAME> <ALNUM16>",
  "laravel-command": "shop_cache:framework/command-<NAME> <ALNUM16>",
  "asynq-unique": "asynq:{default}:unique:email:<HEX32> <UUID>",
  arq: "arq:in-progress:<HEX32> 1",
  "bullmq-deduplication": "bull:mail:de:<NAME> 17",
  "node-resque-scheduler": "resque:resque_scheduler_leader_lock <HOST>:<PID>",
  "node-resque-job": "resque:workerslock:<NAME>:mail:[7] <HOST>:<PID>:<HEX16>",
  "celery-once": "qo_<NAME> <HEX32>",
  dogpile: "_lock<NAME> <UUID1_HEX>",
  redbeat: "redbeat::lock <UUID1_HEX>",
  "rq-scheduler": "rq:scheduler-lock:<NAME> <PID>",
  "phpredis-session": "PHPREDIS_SESSION:<NAME>_LOCK <HOST>|<PID>",
  resque: "resque:lock:<NAME> true",
  "spring-cache": '<NAME>~lock ""',
  "gitlab-lease": "gitlab:exclusive_lease:<NAME> <UUID>",
  shedlock: "job-lock:<NAME> ADDED:<TIME>@<HOST>:<UUID>",
  "distributed-lock-net-writer-waiting": "<NAME>.writer <HOST>_<PID>_<HEX32>_WRITERWAITING",
  "distributed-lock-net": "<NAME> <HOST>_<PID>_<HEX32>",
  "redlock-universal-lean": "<NAME> <MS>-k3j9x-<PID>",
  "redlock-universal-metadata": "<NAME> <HOST>:<MS>:<HEX16>",
  syncguard: 'syncguard:<NAME> {"lockId":"<BASE64URL_22>"}',
  bullmq: "bull:<NAME>:17:lock <UUID>:1",
  medusa: "medusa_lock:<NAME> *",
  "shedlock-key": "job-lock:<NAME> ADDED:<TIME>@<HOST>",
  "redis-semaphore": "mutex:<NAME> <UUID>",
  "redlock-key": "redlock:<NAME> <UUID>",
  laravel: "shop_cache:<NAME> <ALNUM16>",
  "redlock4j-permit": "<NAME>:permit:<HEX32> <HEX40>",
  "redlock4j-write": "<NAME>:write <HEX40>",
  "redlock4j-readers": "<NAME>:readers 2",
  "npm-redis-lock": "lock.<NAME> <MS>",
  "python-redis-lock": "lock:<NAME> <BASE64_24>",
  "redis-py": "<NAME> <UUID1_HEX>",
  redlock4j: "<NAME> <HEX40>",
  "redlock-hex": "<NAME> <HEX32>",
  redsync: "<NAME> <BASE64_22>==",
  "redlock-py": "<NAME> <ALNUM22>",
  "redis-kit": "<NAME> <BASE64_22>",
  "bsm-redislock": "<NAME> <BASE64URL_22>",
  "symfony-string": "<NAME> <BASE64_43>=",
  rslock: "<NAME> <BYTES20>",
  "redlock-uuid": "<NAME> <UUID>",
  "own-token": "lock.<NAME> <TIME>::<UUID>",
  "lock-key": "lock:<NAME> 1",
  "redlock-prefix": "redlock:<NAME> 1",
  "semaphore-counter": "<NAME>:semaphore 3",
  "lock-word": "<NAME>:lock 1",
};

/** Layouts that no lock client writes. */
const INTERNAL = ["operator-revoke", "number"];
const WITHOUT_TTL = ["semaphore-counter", "bullmq-deduplication"];
export const WRITE_COMMANDS: Readonly<Record<string, string>> = {
  string: "SET",
  hash: "HSET",
  zset: "ZADD",
  set: "SADD",
};

/** The Redis type of each layout that a lock client writes. */
export const LAYOUT_TYPES = new Map(
  BUILT_IN_LAYOUTS.filter(({ id }) => !INTERNAL.includes(id)).map(({ id, type }) => [id, type]),
);

/** Writes the example of a layout, and returns its key. @param name replaces `<NAME>` */
export async function writeExample(client: Redis | Cluster, id: string, name: string): Promise<string> {
  const [key = "", ...args] = (EXAMPLES[id] ?? "")
    .replace(/<(\w+)>/g, (_, word) => PLACEHOLDERS[word] ?? name)
    .split(" ");
  const command = WRITE_COMMANDS[LAYOUT_TYPES.get(id) ?? ""] ?? "";
  const write = client.multi().call(command, key, ...args.map((arg) => Buffer.from(arg === '""' ? "" : arg, "latin1")));
  await (WITHOUT_TTL.includes(id) ? write : write.pexpireat(key, END_MS)).exec();
  return key;
}
