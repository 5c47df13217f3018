// Healthy setups, about whose servers neither a running console nor a direct command may warn.

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { type ReplicaViews, replicaViews, TOKEN } from "../../support/console/replica-views";
import { imitate } from "../../support/servers/imitation";
import { type Provider, REDIS_CLOUD } from "../../support/servers/providers";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { addressOf, startBehindSentinels, startReplicated } from "../../support/servers/replicated";
import { until } from "../../support/until";

const LOCK = "lock:stock";
/** Longer than a replica may lag, and than two rounds of readings. */
const WATCH_MS = 5000;
const open = replicaViews();

const acquire = ({ client }: TestServer) => client.set(LOCK, TOKEN, "PX", 600_000);

async function listStates(views: ReplicaViews): Promise<string[]> {
  return (await views.groups()).flatMap(({ servers }) => servers.map(({ role, sync }) => sync ?? role)).sort();
}

/** Every issue about servers begins as a finding, so it is enough that none appears. */
async function expectQuiet(views: ReplicaViews): Promise<void> {
  await until(async () => (await views.lock(LOCK)).verdict === "held", "the lock");
  const end = performance.now() + WATCH_MS;
  await until(async () => {
    expect(await views.findings(LOCK)).toEqual([]);
    expect((await views.groups()).flatMap(({ findings }) => findings)).toEqual([]);
    return performance.now() > end;
  }, "the end of the observation");
  expect(await views.issues()).toEqual([]);
  const why = await views.direct("why", LOCK);
  expect(why).toMatch(/^lock:stock: held/);
  // The test's server has really just started empty, which one line may say.
  expect(why.replace(/^The server started without data .*$/m, "") + (await views.direct("nodes"))).not.toMatch(
    /No replica|in a failover|Failover \d|accepts writes|without data/i,
  );
}

test.each([5, 1])("%i masters without replicas", async (count) => {
  const { servers, stop } = await startRedisServers(count);
  onTestFinished(stop);
  await Promise.all(servers.map(acquire));
  const views = await open(servers.map(({ url }) => url).join(","));
  await expectQuiet(views);
  expect(await views.groups()).toEqual([]);
});

test("a replica's first copy, and then an idle primary", async () => {
  const { primary } = await startReplicated({ replicas: 0, args: ["--repl-diskless-sync-delay", "5"] });
  await acquire(primary);
  const views = await open(primary.url);
  const { stop } = await startRedisServers(1, ["--replicaof", "127.0.0.1", String(primary.port)]);
  onTestFinished(stop);
  await until(async () => (await listStates(views)).includes("copying"), "the copy to begin");
  expect(await views.direct("why", LOCK)).not.toContain("No replica");
  await until(async () => {
    expect(await views.findings(LOCK)).toEqual([]);
    expect(await views.issues()).toEqual([]);
    return (await listStates(views)).includes("in_sync");
  }, "the copy to end");
  await expectQuiet(views);
});

test("a primary under heavy writes whose replicas keep up", async () => {
  const { primary } = await startReplicated();
  await acquire(primary);
  const views = await open(primary.url, { REDLOCK_KEY_PATTERNS: "lock:*" });
  const writes = Array.from({ length: 200 }, (_, index) => ["set", `data:${index}`, "x".repeat(1000)]);
  const timer = setInterval(() => void primary.client.pipeline(writes).exec(), 20);
  onTestFinished(() => clearInterval(timer));
  await expectQuiet(views);
});

test("Sentinels that list a removed replica beside one in sync, and are then reset", async () => {
  const { url, primary, replicas, sentinels } = await startBehindSentinels();
  await acquire(primary);
  await replicas[0]?.kill();
  const views = await open(url);
  await expect.poll(() => listStates(views)).toEqual(["failed", "in_sync", "primary"]);
  await expectQuiet(views);
  for (const { client } of sentinels) await client.call("SENTINEL", "RESET", "main");
  await expectQuiet(views);
});

test("Sentinels that were restarted after a failover", async () => {
  const { url, primary, sentinels, untilPromoted } = await startBehindSentinels();
  await primary.kill();
  const promoted = await untilPromoted();
  await acquire(promoted);
  await until(async () => (await promoted.client.wait(1, 100)) === 1, "the other replica to follow");
  for (const sentinel of sentinels) await sentinel.restart();
  await expectQuiet(await open(url));
});

test("a primary that restarted from its snapshot", async () => {
  const { primary } = await startReplicated();
  await acquire(primary);
  await primary.client.save();
  await primary.restart();
  await primary.client.set("restarted", 1);
  await primary.client.wait(2, 0);
  await expectQuiet(await open(primary.url));
});

test("a backup with redis-cli --rdb", async () => {
  const { primary } = await startReplicated({ replicas: 0, args: ["--repl-diskless-sync-delay", "3"] });
  await acquire(primary);
  const views = await open(primary.url);
  const backup = promisify(execFile)("redis-cli", ["-p", String(primary.port), "--rdb", "-"]);
  await Promise.all([backup, expectQuiet(views)]);
  expect(await views.groups()).toEqual([]);
});

const REPLICA_LINE = "connected_slaves:1\r\nslave0:ip=replica.invalid,port=6379,state=online,offset=0,lag=0";

test.each<[string, NonNullable<Provider["infoEdits"]>]>([
  ["hides replication", [["# Replication.-\r\n\r\n", ""]]],
  ["counts replicas without naming them", [["connected_slaves:0", "connected_slaves:1"]]],
  ["names a replica that is out of reach", [["connected_slaves:0", REPLICA_LINE]]],
  [
    "prints offset=0,lag=0 without master_repl_offset",
    [
      ["connected_slaves:0", REPLICA_LINE],
      ["\nmaster_repl_offset[^\n]*", ""],
    ],
  ],
])("a provider that %s", async (_, infoEdits) => {
  const { url, server, stop } = await imitate({ ...REDIS_CLOUD, evictionPolicy: null, infoEdits });
  onTestFinished(stop);
  await acquire(server);
  await expectQuiet(await open(url));
});

test("the replicas of a plain address are listed, and get no connection", async () => {
  const { primary, replicas } = await startReplicated();
  await acquire(primary);
  for (const { client } of replicas) await client.config("RESETSTAT");
  const views = await open(primary.url);
  await expect.poll(() => listStates(views)).toEqual(["in_sync", "in_sync", "primary"]);
  await expectQuiet(views);
  const nodes = await views.direct("nodes");
  for (const replica of replicas) {
    expect(nodes).toMatch(new RegExp(`${addressOf(replica)} +replica +linked`));
    expect(await replica.client.info("stats")).toContain("total_connections_received:0\r");
  }
});
