// The findings that depend on real servers or libraries, through a direct `why --trace`.

import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
// biome-ignore lint/style/noRestrictedImports: the clients' pauses are what is traced
import { setTimeout as sleep } from "node:timers/promises";
import { Redis, type RedisOptions } from "ioredis";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { makeCommandLine } from "../../support/console/command-line";
import { Link } from "../../support/servers/link";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import { startRedisServers } from "../../support/servers/redis-server";
import { startReplicated } from "../../support/servers/replicated";

type Work = () => Promise<unknown>;

const KEY = "lock:stock";
const Redlock4 = createRequire(import.meta.url)("redlock-4");
const cli = await makeCommandLine();
afterAll(() => cli.remove());

function connect(url: string, connectionName: string, options: RedisOptions = {}): Redis {
  const client = new Redis(url, { connectionName, ...options }).on("error", () => undefined);
  onTestFinished(() => client.disconnect());
  return client;
}

async function startServers(count: number) {
  const { servers, stop } = await startRedisServers(count);
  onTestFinished(stop);
  return { servers, nodes: servers.map(({ url }, index) => `${url}#${"abcde"[index]}`).join() };
}

/** Each piece of work repeats from before the command until its end. */
async function run(words: readonly string[], nodes: string, ...works: Work[]): Promise<string> {
  let isOver = false;
  const loops = works.map(async (work) => {
    while (!isOver)
      await work()
        .catch(() => undefined)
        .then(() => sleep(200));
  });
  await sleep(4000);
  const { out } = await cli.run(words, { REDLOCK_NODES: nodes });
  isOver = true;
  await Promise.all(loops);
  return out;
}

const why = (nodes: string, ...works: Work[]) => run(["why", KEY, "--trace"], nodes, ...works);

const work = (redlock: typeof Redlock4) => async () => {
  const lock = await redlock.lock(KEY, 10_000);
  await sleep(300);
  await lock.unlock();
};

test("node-redlock 4 with one late node has no extensions", async () => {
  const { servers, nodes } = await startServers(5);
  const link = await Link.start(servers[4]?.port ?? 0);
  onTestFinished(() => link.close());
  link.delay(750);
  const urls = [...servers.slice(0, 4), link].map(({ url }) => url);
  const workers = ["web-1", "web-2"].map((name) => work(new Redlock4(urls.map((url) => connect(url, name)))));
  const out = await why(nodes, ...workers);
  expect(out).toMatch(/reach node e up to \S+ late/);
  expect(out).not.toMatch(/extension|same time|ran no |reach nodes/);
});

test("three masters that are out of memory reject the script's write", async () => {
  const { servers, nodes } = await startServers(5);
  for (const { client } of servers.slice(2)) await client.config("SET", "maxmemory", "1");
  const redlock = new Redlock4(servers.map(({ url }) => connect(url, "web-1")));
  redlock.on("clientError", () => undefined);
  const out = await run(["trace", KEY, "--all-nodes", "--yes"], nodes, work(redlock));
  expect(out).toMatch(/^Nodes c, d and e granted no attempt.*OOM/m);
});

test("a scheduler that renews a missing key with a bare PEXPIRE may have lost the lock", async () => {
  const { servers, nodes } = await startServers(1);
  const scheduler = connect(servers[0]?.url ?? "", "scheduler");
  expect(await why(nodes, () => scheduler.pexpire(KEY, 30_000))).toMatch(/^scheduler may have lost the lock/m);
});

test("a server before Redis 8.4 rejects IFEQ", async () => {
  const { servers, nodes } = await startServers(1);
  const [holder, token] = [connect(servers[0]?.url ?? "", "holder"), randomUUID()];
  await holder.set(KEY, token, "PX", 5000, "NX");
  const renew = () => holder.call("SET", KEY, token, "IFEQ", token, "PX", 5000);
  const isSupported = await renew().then(Boolean, () => false);
  expect(/rejects the SET of holder/.test(await why(nodes, renew))).toBe(!isSupported);
});

test("a client that waits for a suspended replica is named", async () => {
  const { primary, replicas } = await startReplicated();
  for (const replica of replicas) replica.pause();
  const client = connect(primary.url, "billing");
  const out = await why(primary.url, () =>
    client.pipeline().set(KEY, randomUUID(), "PX", 5000, "NX").wait(1, 300).del(KEY).exec(),
  );
  expect(out).toMatch(/^billing waits for more replicas after each acquire/m);
});

test("a script that reads another shard's key may be failing", async () => {
  const redis = await startRedisCluster();
  onTestFinished(() => redis.stop());
  const script =
    "redis.call('get', 'a') redis.call('get', 'b') return redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])";
  const out = await why(redis.url(0), () => redis.client.eval(script, 1, KEY, randomUUID(), 5000));
  expect(out).toMatch(/^The scripts of \S+ may be failing/m);
  expect(out).not.toContain("often harmless");
});
