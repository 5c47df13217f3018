import { Redis } from "ioredis";
import { afterEach, beforeEach, expect, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

// Locks of other languages, written byte for byte as their clients do, and what such a client would hear when it waits.

const { detail, everywhere, list, ownConsole, remove, server } = apiConsole(3, {}, PATIENT_MS);
beforeEach(ownConsole);
const CLIENT = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const clientOn = (index: number) => CLIENT.replace("6f0829ed", `6f0829e${index}`);

let waiter: Redis;
let heard: string[];
beforeEach(() => {
  heard = [];
  waiter = new Redis(server("a").url);
  waiter.on("message", (channel: string, message: string) => heard.push(`${channel} ${message}`));
  waiter.on("pmessage", (_: string, channel: string, message: string) => heard.push(`${channel} ${message}`));
});
afterEach(() => waiter.disconnect());

async function forced(resource: string) {
  const { holder } = await detail(resource);
  const body = { fingerprint: holder?.fingerprint, reason: "stuck job" };
  return dataOf(remove(resource, "force-expire", body), forceExpireAnswerSchema);
}

test("a Redisson RedLock is one held lock though each server knows another client, and its waiters are woken", async () => {
  await everywhere(async (client, index) => {
    await client.hset("orders", `${clientOn(index)}:42`, "1");
    await client.pexpire("orders", 30_000);
  });
  await waiter.subscribe("redisson_lock__channel:{orders}");
  const lock = await detail("orders");
  expect(lock).toMatchObject({
    verdict: "held",
    votes: 3,
    layout: { id: "redisson-lock", confidence: "certain" },
    // Keys this new may include a waiter's.
    holder: { label: null, shortLabel: null },
    waiters: { visible: true, count: 1, atMost: false, order: null },
    nodes: [{ type: "hash" }, { type: "hash" }, { type: "hash" }],
  });
  expect(await forced("orders")).toMatchObject({ outcome: "expired", freeFromMs: 0 });
  await until(() => heard.length > 0, "the message to the waiters");
  expect(heard).toEqual(["redisson_lock__channel:{orders} 0"]);
  expect(await detail("orders")).toMatchObject({ verdict: "free" });
});

if (IS_SOAK)
  test("a Redisson RedLock can be forced while the node is silent whose fingerprint it was shown by", async () => {
    await everywhere((client, index) => client.hset("orders", `${clientOn(index)}:42`, "1"));
    const { holder } = await detail("orders");
    server("a").pause();
    try {
      await until(async () => (await detail("orders")).nodes[0]?.reading === "unknown", "the node to be silent");
      expect((await detail("orders")).holder?.fingerprint).toBe(holder?.fingerprint);
      const body = { fingerprint: holder?.fingerprint, reason: "stuck job" };
      const answer = await dataOf(remove("orders", "force-expire", body), forceExpireAnswerSchema);
      expect(answer).toMatchObject({ outcome: "partial", freeFromMs: 0 });
      expect(answer.nodes.map(({ result }) => result)).toEqual(["unreachable", "deleted", "deleted"]);
    } finally {
      // Before the hook below, which talks to it.
      server("a").resume();
    }
  });

test("a Redisson RedLock stays the same lock when the node restarts empty whose fingerprint it was shown by", async () => {
  await everywhere((client, index) => client.hset("orders", `${clientOn(index)}:42`, "1"));
  await until(async () => (await list()).locks[0]?.votes === 3, "the lock to be listed");
  const { holder, firstSeenAt } = await detail("orders");
  await server("a").restart();
  await until(async () => (await list()).locks[0]?.nodes[0]?.reading === "free", "the loss to be listed");
  const lock = await detail("orders");
  expect(lock).toMatchObject({ holder: { fingerprint: holder?.fingerprint }, votes: 2, firstSeenAt });
  expect(lock.timeline.map(({ kind }) => kind)).not.toContain("handed_over");
  const body = { fingerprint: holder?.fingerprint, reason: "stuck job" };
  const answer = await dataOf(remove("orders", "force-expire", body), forceExpireAnswerSchema);
  expect(answer).toMatchObject({ outcome: "expired" });

  await everywhere((client, index) => client.hset("orders", `${clientOn(index + 5)}:42`, "1"));
  await until(async () => (await detail("orders")).votes === 3, "the next holder, with the same thread number");
  expect((await detail("orders")).holder?.fingerprint).not.toBe(holder?.fingerprint);
});

test("another thread's Redisson lock on one server is split off, and left alone", async () => {
  await everywhere((client, index) => client.hset("orders", `${clientOn(index)}:${index === 2 ? 7 : 42}`, "1"));
  expect(await detail("orders")).toMatchObject({ verdict: "at_risk", votes: 2 });
  const answer = await forced("orders");
  expect(answer.nodes.map(({ result }) => result)).toEqual(["deleted", "deleted", "changed"]);
  expect(await server("c").client.exists("orders")).toBe(1);
});

test("the queue of a Redisson fair lock is shown in its order, and woken beyond a head that may be dead", async () => {
  const { client } = server("a");
  const line = [`${clientOn(1)}:7`, `${clientOn(2)}:8`];
  await client.hset("orders", `${CLIENT}:42`, "1");
  await client.rpush("redisson_lock_queue:{orders}", ...line);
  await client.zadd("redisson_lock_timeout:{orders}", 1, line[0] ?? "", 2, line[1] ?? "");
  await client.set("redisson_lock_token:{orders}", "17");
  await waiter.subscribe(...line.map((one) => `redisson_lock__channel:{orders}:${one}`));
  expect((await detail("orders")).waiters).toMatchObject({
    visible: true,
    count: 2,
    order: ["client 6f0829e1, thread 7", "client 6f0829e2, thread 8"],
  });
  await forced("orders");
  await until(() => heard.length >= line.length, "the messages to the queue");
  expect(heard).toEqual(line.map((one) => `redisson_lock__channel:{orders}:${one} 0`));
  expect(await client.get("redisson_lock_token:{orders}")).toBe("17");
  expect((await list()).locks).toEqual([]);
});

test("a reader of a Redisson lock is taken out with its keys, but not when another one came meanwhile", async () => {
  const { client } = server("a");
  const reader = `${CLIENT}:42`;
  const timeout = `{orders}:${reader}:rwlock_timeout:1`;
  await client.hset("orders", "mode", "read", reader, "1");
  await client.set(timeout, "1", "PX", 30_000);
  await waiter.subscribe("redisson_rwlock:{orders}");
  const { holder } = await detail("orders");
  await client.hset("orders", `${clientOn(1)}:7`, "1");
  const body = { fingerprint: holder?.fingerprint, reason: "stuck job" };
  expect(await errorOf(remove("orders", "force-expire", body))).toMatchObject({ code: "lock_changed" });
  await client.hdel("orders", `${clientOn(1)}:7`);
  expect(await forced("orders")).toMatchObject({ outcome: "expired" });
  await until(() => heard.length > 0, "the message to the waiters");
  expect(heard).toEqual(["redisson_rwlock:{orders} 0"]);
  expect(await client.exists("orders", timeout)).toBe(0);
});

test("a writer of a Redisson lock is taken out, and readers and writers are woken", async () => {
  await server("a").client.hset("orders", "mode", "write", `${CLIENT}:42:write`, "1");
  await waiter.subscribe("redisson_rwlock:{orders}");
  await forced("orders");
  await until(() => heard.length > 0, "the message to the waiters");
  expect(heard).toEqual(["redisson_rwlock:{orders} 1"]);
});

test("whoever waits in python-redis-lock is seen, and woken by its signal", async () => {
  const blocked = new Redis(server("a").url);
  try {
    await server("a").client.set("lock:report", "AbCdEfGhIjKlMnOpQrSt+/12", "EX", 30);
    const popped = blocked.blpop("lock-signal:report", 30);
    await until(async () => (await detail("lock:report")).waiters.count === 1, "the waiter to be seen");
    expect((await detail("lock:report")).waiters.atMost).toBe(true);
    await forced("lock:report");
    expect(await popped).toEqual(["lock-signal:report", "1"]);
    expect((await list()).locks).toEqual([]);
  } finally {
    blocked.disconnect();
  }
});

test("Spring's registry hears of the key on its channel", async () => {
  const key = "jobs:nightly";
  await server("a").client.set(key, CLIENT, "PX", 60_000);
  expect((await detail(key)).waiters.visible).toBe(false);
  await waiter.subscribe("jobs-channel");
  expect((await detail(key)).waiters).toMatchObject({ visible: true, count: 1, atMost: true });
  await forced(key);
  await until(() => heard.length > 0, "the message to the registry");
  expect(heard).toEqual([`jobs-channel ${key}`]);
});

test("Spring's registry hears of the key by a pattern too, also when its name has colons", async () => {
  const key = "app:jobs:nightly:report";
  await server("a").client.set(key, CLIENT, "PX", 60_000);
  await waiter.psubscribe("app:jobs-channel:*");
  expect((await detail(key)).waiters).toMatchObject({ visible: false, count: null });
  await forced(key);
  await until(() => heard.length > 0, "the message to the registry");
  expect(heard).toEqual([`app:jobs-channel:${key} ${key}`]);
});

test("a Symfony lock loses the token that was seen and its mark of a writer", async () => {
  const token = `${"S".repeat(43)}=`;
  await everywhere((client) => client.zadd("res", 1, token, "1", "__write__"));
  expect(await detail("res")).toMatchObject({ verdict: "held", holder: { label: "held exclusively" } });
  expect(await forced("res")).toMatchObject({ outcome: "expired" });
  expect(await server("b").client.exists("res")).toBe(0);
});

test("the queue of redlock4j's fair lock is shown by fingerprints without the holder, who is taken out of it", async () => {
  const holder = "0a".repeat(20);
  const next = "0b".repeat(20);
  await everywhere(async (client) => {
    await client.set("orders", holder, "PX", 60_000);
    await client.zadd("orders:queue", 1, holder, 2, next);
  });
  const { waiters } = await detail("orders");
  expect(waiters).toMatchObject({ visible: true, count: 1, order: [fingerprintOf(next)] });
  await forced("orders");
  expect(await server("c").client.zrange("orders:queue", "0", "-1")).toEqual([next]);
  expect((await list()).locks).toEqual([]);
});

test("subscribers count as waiting only if their channel belongs to one lock", async () => {
  // Without a TTL, both are checked at once.
  await everywhere((client) => client.hset("orders", "mode", "read", `${CLIENT}:42`, "1"));
  await everywhere((client) => client.set("jobs:lock", CLIENT));
  await waiter.subscribe("redisson_rwlock:{orders}", "jobs-channel");
  const findWaiting = async () => (await list("?sort=resource")).locks.map(({ waiting }) => waiting?.count ?? 0);
  await expect.poll(findWaiting, { timeout: 15_000 }).toEqual([0, 1]);
});

test("dead waiters at the head of a fair queue block a lock without a key until they time out", async () => {
  const { client } = server("a");
  const [over = "", dead = "", living = ""] = [1, 2, 3].map((thread) => `${CLIENT}:${thread}`);
  const now = Date.now();
  await client.hset("settle:42", `${CLIENT}:42`, "1");
  await client.rpush("redisson_lock_queue:{settle:42}", over, dead, living);
  await client.zadd("redisson_lock_timeout:{settle:42}", now - 60_000, over, now + 900_000, dead, now + 3e6, living);
  await waiter.subscribe(`redisson_lock__channel:{settle:42}:${living}`);
  const clears = expect.closeTo(900_000, -5);
  expect(await forced("settle:42")).toMatchObject({
    outcome: "expired",
    freeFromMs: clears,
    warnings: [{ kind: "queue_blocked" }],
  });
  expect(await detail("settle:42")).toMatchObject({
    verdict: "free",
    status: "blocked",
    advice: {
      action: "wait",
      reason: expect.stringMatching(/redisson_lock_queue:\{settle:42\}.* 1 waiter .* in 1\dm/),
    },
    obstacles: [{ canAcquire: false, freeInMs: clears }, { canAcquire: true }, { canAcquire: true }],
    nextChance: { inMs: clears },
    waiters: { count: 2 },
  });
  await client.zadd("redisson_lock_timeout:{settle:42}", 1, dead, 2, living);
  expect(await detail("settle:42")).toMatchObject({ advice: { action: "none" }, nextChance: { inMs: 0 } });
});

test("a number that a rule calls a lock is force-expired singly with a warning, unless it is a known counter", async () => {
  const [key, counter] = ["shop:mail:de:user-7", "shop:mail:de:semaphore"];
  await server("a").client.mset(key, 1, counter, 1);
  const body = { fingerprint: fingerprintOf("1"), reason: "stuck job" };
  const refusal = { code: "layout_refused" };
  expect(await errorOf(remove(key, "force-expire", body))).toMatchObject(refusal);
  await callApi("rules", { method: "POST", body: { pattern: "shop:mail:de:*", kind: "locks" } });
  expect((await detail(key)).actions).toMatchObject({ force_expire: { allowed: true } });
  expect(await errorOf(remove(counter, "force-expire", body))).toMatchObject(refusal);
  expect(await errorOf(remove(key, "revoke", body))).toMatchObject(refusal);
  const items = [{ resource: key, fingerprint: body.fingerprint }];
  const bulk = await callApi("locks/bulk/force-expire", { method: "POST", body: { items, reason: body.reason } });
  expect(await bulk.text()).toContain(refusal.code);
  const { outcome, warnings } = await dataOf(remove(key, "force-expire", body), forceExpireAnswerSchema);
  expect([outcome, warnings?.[0]?.text]).toEqual(["expired", expect.stringContaining("The value is a number")]);
  expect(await server("a").client.keys("shop:*")).toEqual([counter]);
});
