import { assert, expect, onTestFinished, test } from "vitest";
import { acquireAnswerSchema } from "@/lib/api/actions";
import { Redlock } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { FINGERPRINT, TOKEN } from "../../support/console/api-console";
import { confirmBulkRemoval } from "../../support/console/confirmed";
import {
  act,
  EVENTUALLY,
  forceExpire,
  get,
  listVerdicts,
  post,
  readLock,
  readStatus,
  SEEN,
  startOnRedisCluster,
  TAGS,
} from "../../support/console/redis-cluster-console";

const redis = startOnRedisCluster(4);

test("the address of one replica lists, searches and force-expires the locks of all shards", async () => {
  const names = TAGS.flatMap((tag) => [1, 2, 3].map((number) => `lock:orders:${tag}:${number}`));
  for (const name of names) await redis().client.set(name, TOKEN, "EX", 600);
  await expect.poll(() => listVerdicts("orders"), EVENTUALLY).toEqual(Array(9).fill("held"));
  const shards = Array(3).fill({ keys: 3, replicas: 1, problem: null });
  await expect.poll(readStatus, EVENTUALLY).toMatchObject({
    n: 1,
    voting: 1,
    reading: { complete: true },
    nodes: [{ shards, faults: [], mirror: { mode: "tracking" } }],
  });
  expect(await get("keys?contains=orders")).toMatchObject({ complete: true, keys: Array(9).fill({ database: 0 }) });
  await confirmBulkRemoval("force-expire", {
    items: names.map((resource) => ({ resource, fingerprint: FINGERPRINT })),
    reason: SEEN.reason,
  });
  for (const name of names) expect(await redis().client.exists(name)).toBe(0);
  await expect.poll(() => listVerdicts("orders"), EVENTUALLY).toEqual([]);
});

test.each(TAGS)("console and application exclude each other on the shard of %s", async (tag) => {
  const name = `jobs:${tag}`;
  const application = new Redlock([redis().client.duplicate()], { retryCount: 0, nodeTimeoutMs: 5000 });
  onTestFinished(() => application.quit());
  const acquire = async () => acquireAnswerSchema.parse(await post("locks", { resources: [name], ttlMs: 30_000 })).lock;
  const token = (await acquire())?.token;
  await expect(application.acquire([name], 30_000)).rejects.toThrow();
  expect(await act(name, "extend", { token, ttlMs: 50_000 })).toMatchObject({ outcome: "extended" });
  expect(await act(name, "release", { token })).toMatchObject({ outcome: "released" });
  await application.acquire([name], 30_000);
  expect(await acquire()).toBeNull();
});

test.each(TAGS)("a scheduler is named from its hash on the shard of %s", async (tag) => {
  const { client } = redis();
  await client.hset(`rq:scheduler:${tag}`, { hostname: "web-1", pid: 7 });
  await client.set("rq:scheduler-lock:default", tag, "EX", 61);
  expect((await readLock("rq:scheduler-lock:default")).holder?.label).toBe("web-1, PID 7");
  for (const key of [`rq:scheduler:${tag}`, "rq:scheduler-lock:default"]) await client.del(key);
});

test("a force-expire wakes a waiter whose signal key is on another shard", async () => {
  const { client, call } = redis();
  const findShard = async (key: string) => Math.floor(Number(await call(0, "KEYSLOT", key)) / 5462);
  let name = "report";
  while ((await findShard(`lock:${name}`)) === (await findShard(`lock-signal:${name}`))) name += "s";
  await client.set(`lock:${name}`, TOKEN);
  const woken = client.blpop(`lock-signal:${name}`, 20);
  expect(await forceExpire(`lock:${name}`)).toMatchObject({ outcome: "expired" });
  expect(await woken).toEqual([`lock-signal:${name}`, "1"]);
});

test("a Redisson waiter on a sharded channel is counted and woken, or the missing permission is reported", async () => {
  const { client, member, servers } = redis();
  const setRights = (...rights: string[]) =>
    Promise.all(servers.map((server) => server.client.call("ACL", "SETUSER", "console", ...rights)));
  const waiter = member(0).client.duplicate();
  onTestFinished(async () => {
    waiter.disconnect();
    await setRights("+@all");
  });
  await waiter.ssubscribe("redisson_lock__channel:{b}");
  const expireThread = async (thread: number) => {
    await client.hset("b", `6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:${thread}`, "1");
    const { holder, waiters } = await readLock("b");
    return { waiters, ...(await forceExpire("b", holder?.fingerprint)) };
  };
  const heard = new Promise((resolve) => waiter.once("smessage", (_, message) => resolve(message)));
  expect(await expireThread(42)).toMatchObject({ waiters: { count: 1 }, outcome: "expired", warnings: [] });
  expect(await heard).toBe("0");

  await setRights("-spublish", "-pubsub|shardnumsub");
  expect(await expireThread(43)).toMatchObject({
    waiters: { count: null, note: expect.stringContaining("+pubsub|shardnumsub") },
    outcome: "expired",
    warnings: [{ kind: "waiters_not_woken", text: expect.stringContaining("SPUBLISH: no permission") }],
  });
});

test("resources in different hash slots are refused with the remedy", async () => {
  expect(JSON.stringify(await post("locks", { resources: TAGS, ttlMs: 30_000 }))).toContain("the same {hash tag}");
});

test("the console's own NOSCRIPT error on a shard is not reported", async () => {
  const { client, member, url } = redis();
  await client.set("idle:{b}", "locked", "EX", 600);
  await member(0).client.script("FLUSH");
  const [master] = createMasters([url(0)]);
  assert(master);
  onTestFinished(() => master.close());
  await expect.poll(() => master.status().isVoting, EVENTUALLY).toBe(true);
  // The first command can precede the connection of ioredis's Cluster client.
  for (let round = 0; round < 3; round += 1) {
    await master.probe();
    await member(0).client.script("FLUSH");
    expect(await master.readIdle(["idle:{b}"])).toHaveLength(1);
  }
  await master.probe();
  expect(master.listRising().map(({ counter }) => counter)).not.toContain("errorstat_NOSCRIPT");
});

test("two addresses of one cluster have one vote", async () => {
  const masters = createMasters([redis().url(0), redis().url(1)]);
  onTestFinished(async () => void (await Promise.all(masters.map((master) => master.close()))));
  await expect
    .poll(() => masters.map((master) => master.status()), EVENTUALLY)
    .toMatchObject([{ isVoting: true }, { isVoting: false, faults: [expect.stringContaining("same Redis Cluster")] }]);
});
