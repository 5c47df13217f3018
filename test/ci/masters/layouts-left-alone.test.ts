import type { Redis } from "ioredis";
import { beforeEach, expect, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, errorOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { until } from "../../support/until";

// What the console must not list, or not take away: ordinary values, what clients keep beside their locks, and locks that are more than
// a key.

const { act, detail, everywhere, list, ownConsole, remove, server } = apiConsole(3, {}, PATIENT_MS);
beforeEach(ownConsole);
const CLIENT = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const readers = Array.from({ length: 20 }, (_, thread) => `${CLIENT}:${thread}`);
const machineOf = (_: string, index: number) => `WEB-${index}_4711_${"0f".repeat(16)}`;

test.each([
  ["semaphore:pool", (client: Redis) => client.zadd("semaphore:pool", 1_764_550_000_000, CLIENT)],
  ["pool:readers", (client: Redis) => client.set("pool:readers", "3", "PX", 60_000)],
  [
    "uniquejobs:0123456789abcdef0123456789abcdef:LOCKED",
    (client: Redis) => client.hset("uniquejobs:0123456789abcdef0123456789abcdef:LOCKED", "jid", "1764550000.1"),
  ],
])("%s is not released from outside", async (key, write) => {
  await everywhere(write);
  const { holder, layout } = await detail(key);
  expect(layout).not.toBeNull();
  const body = { fingerprint: holder?.fingerprint, reason: "stuck job" };
  const error = await errorOf(remove(key, "force-expire", body));
  expect(error).toMatchObject({ status: 409, code: "layout_refused" });
  expect(await server("a").client.exists(key)).toBe(1);
});

test.each([
  ["Redisson", (client: Redis) => client.hset("res", "mode", "read", ...readers.flatMap((id) => [id, "1"])), "res"],
  [".NET", (client: Redis) => client.sadd("res.readers", ...readers.map(machineOf)), "res.readers"],
])("%s's lock of more readers than can be compared is held, and is not released", async (_client, write, key) => {
  await everywhere(async (client) => {
    await write(client);
    await client.pexpire(key, 60_000);
  });
  const { holder, verdict } = await detail(key);
  expect({ holder, verdict }).toMatchObject({ verdict: "held", holder: { label: "20 readers" } });
  expect((await list()).locks.map(({ resource }) => resource)).toEqual([key]);
  const error = await errorOf(remove(key, "force-expire", { fingerprint: holder?.fingerprint, reason: "stuck job" }));
  expect(error).toMatchObject({ code: "layout_refused", message: expect.stringContaining("to compare") });
});

test("ordinary values that look like tokens are only possible locks, but a lock that lost its TTL is confirmed", async () => {
  const token = "0a".repeat(16);
  await server("a").client.mset("email:ann", CLIENT, "etag:17", token, "name:17", "Zoë van der Berg-Lo");
  await server("a").client.set("job.lock", CLIENT);
  await everywhere((client) => client.set("orders:42", token));
  await until(
    async () => (await list("?q=orders:42&certainty=confirmed")).total === 1,
    "the lock to be seen on enough nodes",
  );
  const possible = await list("?sort=resource&certainty=possible");
  expect(possible.locks.map(({ resource }) => resource)).toEqual(["email:ann", "etag:17"]);
  const { locks } = await list("?sort=resource&certainty=confirmed");
  expect(locks.map(({ resource, noExpiry }) => [resource, noExpiry])).toEqual([
    ["job.lock", true],
    ["orders:42", true],
  ]);
});

test.each([
  ["this library's fence", "redlock:{guard}:fence:orders"],
  ["syncguard's fence", "syncguard:fence:orders"],
  ["pottery's counter", "nextid:orders"],
  ["Redisson's fence", "redisson_lock_token:{orders}"],
  ["a Redisson semaphore", "pool"],
  ["a redlock4j latch", "pool", 60_000],
])("%s, %s, is neither listed nor taken away", async (_what, key, ttlMs?: number) => {
  await everywhere((client) => (ttlMs === undefined ? client.set(key, "17") : client.set(key, "17", "PX", ttlMs)));
  const body = { fingerprint: fingerprintOf("17"), reason: "stuck job" };
  for (const verb of ["force-expire", "revoke"]) {
    expect(await errorOf(act(key, verb, body))).toMatchObject({ status: 409, code: "layout_refused" });
  }
  expect(await server("a").client.get(key)).toBe("17");
  expect((await list()).locks).toEqual([]);
});

test.each([
  ["as it is", ""],
  ["written as bytes", "\u0000bytes:"],
])("what the guard of this library keeps, %s, cannot be locked, extended or released", async (_how, mark) => {
  const guardKey = "redlock:{guard}:fence:orders";
  const key = `${mark}${guardKey}`;
  await everywhere((client) => client.set(guardKey, "17"));
  const refused = { status: 400, code: "invalid_request", message: expect.stringContaining("guard") };
  const resources = [key];
  expect(await errorOf(act(key, "release", { token: "17" }))).toMatchObject(refused);
  expect(await errorOf(act("orders", "release", { token: "17", resources }))).toMatchObject(refused);
  expect(await errorOf(act(key, "extend", { token: "17", ttlMs: 1000 }))).toMatchObject(refused);
  const acquired = callApi("locks", { method: "POST", body: { resources, ttlMs: 1000 } });
  expect(await errorOf(acquired)).toMatchObject(refused);
  const body = { fingerprint: fingerprintOf("17"), reason: "stuck job" };
  expect(await errorOf(remove(key, "force-expire", body))).toMatchObject({ code: "layout_refused" });
  expect(await server("a").client.get(guardKey)).toBe("17");
  expect(await server("a").client.pttl(guardKey)).toBe(-1);
});

test("a lock that is more than a token cannot be revoked, only forced", async () => {
  await server("a").client.hset("orders", `${CLIENT}:42`, "1");
  const { holder } = await detail("orders");
  const error = await errorOf(
    remove("orders", "revoke", { fingerprint: holder?.fingerprint, expiry: "any", reason: "stuck job" }),
  );
  expect(error).toMatchObject({
    status: 409,
    code: "layout_refused",
    message: expect.stringContaining("Force-expire"),
  });
});
