import { expect, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { dataOf, errorOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";

// test/soak/masters/mixed-keyspace.test.ts does the same with the real libraries.

const { detail, list, ownConsole, remove, server } = apiConsole(1, {}, PATIENT_MS);
const UUID = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const HEX32 = "8f3a91c21b77d0ab8f3a91c25b77d0ab";
const HEX40 = `${HEX32}4c1e09d7`;

const LOCKS = [
  { key: "9c1f/lockfiles/ab12", value: '"exclusive"', ttl: 3600, holder: "held exclusively" },
  { key: "9c1f/lockfiles/cd34", value: "2", ttl: 3600, holder: "2 readers" },
  { key: `shop_cache:framework/schedule-${HEX40}`, value: "b:1;", ttl: 86_400 },
  { key: `shop-cache-framework\\schedule-${HEX40}`, value: "q7GhT2kLm9XwZp4R", ttl: 86_400 },
  { key: "PHPREDIS_SESSION:abc_LOCK", value: "web1|4242", holder: "web1, PID 4242" },
  { key: "shop:abc_LOCK", value: "web-2.example|7", holder: "web-2.example, PID 7" },
  { key: "lock.global.init", value: `2026-01-05T10:00:00::${UUID}` },
  { key: "billingMutex", value: `web1:4242:${HEX32}`, holder: "web1:4242:…" },
  { key: "resque:lock:SyncJob:7", value: "true" },
  { key: "gitlab:exclusive_lease:geo_bulk:7", value: UUID, ttl: 3600 },
  { key: "app:jobs:gc:lock", value: "1", certainty: "possible" },
  { key: "IMPORT_MUTEX", value: "web1", ttl: 600, certainty: "possible" },
  { key: "orders:42", value: `web1:${UUID}`, ttl: 600, certainty: "possible" },
];

const OTHER_KEYS = [
  `SET team:7:leader ${UUID}`,
  `SET locker:12:owner ${UUID}`,
  `SET sherlock ${UUID}`,
  "SET shop_cache:2fa_secret:7 JBSWY3DPEHPK3PXP",
  `SET password_reset:7 ${HEX40} EX 3600`,
  `SET session:abc ${UUID} EX 3600`,
  `SET session:def user_42_${HEX32} EX 3600`,
  `SET csrf:7 ${HEX32} EX 600`,
  `SET api_key:7:write ${HEX40} EX 3600`,
  "SET upload:7 1764550000000-k3j9x-1 EX 3600",
  `SET parking:permit:${HEX32} valid`,
  "SET mutex:stats:waits 17",
  "SET job-lock:enabled yes",
  "SET views:/locksmiths 17",
  `SET product:bike-lock {"id":"${UUID}"}`,
  `SET image:bike-lock https://shop.example/${UUID}.png`,
  `SET gitlab:exclusive_lease:el:throttle:mail:7 ${UUID} EX 3600`,
  "HSET share:7 mode read user ann",
  "HSET share:8 mode read",
  "HSET account:7 ann active ann:lock_count 2",
  `SADD sessions:42 user_42_${HEX32}`,
  `ZADD sessions:timeout 9764550000000 ${HEX32}`,
  `ZADD refresh_tokens 9764550000000 ${"A".repeat(43)}=`,
  "ZADD semaphore:builds 17 main",
];

test("on a shared server, every lock is listed and can be force-expired, and no other key is confirmed", async () => {
  await ownConsole();
  const { client } = server("a");
  for (const [command = "", ...args] of OTHER_KEYS.map((line) => line.split(" "))) await client.call(command, args);
  for (const { key, value, ttl } of LOCKS) await client.call("SET", key, value, ...(ttl ? ["EX", ttl] : []));

  const lockKeys = LOCKS.map(({ key }) => key);
  const listKeys = async (query = "") => (await list(query)).locks.map(({ resource }) => resource);
  await settled();
  expect(await listKeys()).toEqual(expect.arrayContaining(lockKeys));
  expect.soft((await listKeys("?certainty=confirmed")).filter((key) => !lockKeys.includes(key))).toEqual([]);

  for (const { key, ttl, holder = null, certainty = "confirmed" } of LOCKS) {
    const lock = await detail(key);
    expect.soft(lock, key).toMatchObject({ verdict: "held", certainty, noExpiry: !ttl, holder: { label: holder } });
    const body = { fingerprint: lock.holder?.fingerprint, reason: "holder crashed" };
    const { outcome, warnings = [] } = await dataOf(remove(key, "force-expire", body), forceExpireAnswerSchema);
    expect(outcome, key).toBe("expired");
    expect(
      warnings.some(({ kind }) => kind === "may_not_be_lock"),
      key,
    ).toBe(certainty === "possible");
  }
  expect(await client.exists(lockKeys)).toBe(0);
});

test.each([
  ["9c1f/lockfiles/ef56", "0"],
  ["resque:lock:SyncJob:8", "1600000000"],
])("%s with the value %s is free, because the next client takes it over", async (key, value) => {
  await server("a").client.set(key, value);
  expect((await detail(key)).verdict).toBe("free");
});

test("a lock whose client decodes the value cannot be revoked", async () => {
  const key = `framework/schedule-${HEX40}`;
  await server("a").client.set(key, "b:1;", "EX", 600);
  const body = { fingerprint: (await detail(key)).holder?.fingerprint, reason: "holder crashed" };
  const message = expect.stringContaining("no replaceable token");
  expect(await errorOf(remove(key, "revoke", { ...body, expiry: "any" }))).toMatchObject({
    code: "layout_refused",
    message,
  });
  expect(await server("a").client.get(key)).toBe("b:1;");
});
