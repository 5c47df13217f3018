import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { BUILT_IN_LAYOUTS, KNOWN_LAYOUTS } from "@/lib/masters/layouts/table";
import { getCluster } from "@/lib/server";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { listTestedLibraries } from "../../support/locks/tested-libraries";
import { withMarkedText } from "../../support/marked-text.mjs";

const { act, detail, list, server } = apiConsole(1, {}, PATIENT_MS);
const PAGE = resolve("docs/libraries.md");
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
  SECONDS: String(Math.round(END_MS / 1000)),
  TIME: "2026-01-05T10:00:00Z",
  HOST: "web-01",
  PID: "4242",
  THREAD: "42",
};

/** For each layout, a key and the arguments that write it. */
const EXAMPLES: Readonly<Record<string, string>> = {
  "redisson-lock": "<NAME> <UUID>:<THREAD> 1",
  "redisson-read": "<NAME> mode read <UUID>:<THREAD> 1",
  "redisson-write": "<NAME> mode write <UUID>:<THREAD>:write 1",
  "redisson-multi": "<NAME> a <UUID>:<THREAD> a:lock_count 1",
  "redisson-permits": "{<NAME>}:timeout <MS> <HEX32>",
  "sidekiq-unique-jobs": "uniquejobs:<HEX32>:LOCKED job 1",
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
  "node-resque-job": "resque:workerslock:<NAME>:mail:[7] <SECONDS>",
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
/** Checked, but not on the page: they name no library, or repeat another layout's label. */
const UNLISTED = ["own-token", "lock-key", "redlock-prefix", "semaphore-counter", "lock-word", "shedlock-key"];
const WITHOUT_TTL = ["semaphore-counter", "bullmq-deduplication"];
const WRITE_COMMANDS: Readonly<Record<string, string>> = { string: "SET", hash: "HSET", zset: "ZADD", set: "SADD" };

test("docs/libraries.md shows how the console treats an example of every layout; `--update` writes the table", async () => {
  const { client, url } = server("a");
  const tested = await listTestedLibraries(url);
  const types = new Map(BUILT_IN_LAYOUTS.filter(({ id }) => !INTERNAL.includes(id)).map(({ id, type }) => [id, type]));
  expect(Object.keys(EXAMPLES).sort()).toEqual([...types.keys()].sort());

  const keys: string[] = [];
  const rows: string[] = [];
  const untested = { confirmed: [] as string[], possible: [] as string[] };
  for (const [id, type] of types) {
    const example = EXAMPLES[id] ?? "";
    const [key = "", ...args] = example
      .replace(/<(\w+)>/g, (_, name) => PLACEHOLDERS[name] ?? `job${keys.length}`)
      .split(" ");
    keys.push(key);
    const command = WRITE_COMMANDS[type] ?? "";
    const write = client
      .multi()
      .call(command, key, ...args.map((arg) => Buffer.from(arg === '""' ? "" : arg, "latin1")));
    await (WITHOUT_TTL.includes(id) ? write : write.pexpireat(key, END_MS)).exec();

    const { layout, certainty, holder, purpose } = await detail(key);
    expect(layout?.id).toBe(id);
    const { status } = await act(key, "force-expire", {
      fingerprint: holder?.fingerprint,
      reason: "example",
      dryRun: true,
    });
    expect([200, 409]).toContain(status);
    if (UNLISTED.includes(id)) continue;
    if (!tested.has(id)) {
      untested[certainty === "confirmed" ? "confirmed" : "possible"].push(
        `${layout?.label}${status === 200 ? "" : "†"}`,
      );
      continue;
    }
    const code = `\`${command} ${example.replaceAll("|", "\\|")}\``;
    rows.push(
      `| ${[layout?.label, code, purpose, certainty, status === 200 ? "yes" : "refused", tested.get(id)].join(" | ")} |`,
    );
  }
  await settled();
  expect((await list()).total).toBe(keys.length);

  // A console that starts later finds them with a scan, which skips most strings.
  const filter = { mustRead: KNOWN_LAYOUTS.needsAnyValue, readsExpiring: false };
  const page = await (await getCluster()).masters[0]?.scan({ cursor: "0", match: "*", count: 1000, filter });
  const scanned = page?.kind === "page" ? page.readings.filter(({ type }) => type !== "none") : [];
  expect(scanned.map(({ resource }) => resource)).toEqual(expect.arrayContaining(keys));

  const header = "| Layout | Example | Purpose | Listed as | Force-expire | Tested with |\n|---|---|---|---|---|---|";
  const sort = (lines: string[]) => lines.toSorted((a, b) => a.localeCompare(b, "en"));
  const others = Object.entries(untested).map(
    ([certainty, labels]) => `* **Listed as ${certainty}:** ${sort(labels).join("; ")}`,
  );
  const text = withMarkedText(readFileSync(PAGE, "utf8"), "layouts", [header, ...sort(rows)].join("\n"));
  await expect(withMarkedText(text, "other-layouts", others.join("\n"))).toMatchFileSnapshot(PAGE);
});
