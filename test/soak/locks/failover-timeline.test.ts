import { afterAll, expect, test } from "vitest";
import { lockDetailSchema, resourceIdOf } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForFile, TOKEN } from "../../support/console/api-console";
import { EVENTUALLY, get } from "../../support/console/redis-cluster-console";
import { MasterWorld } from "../../support/engine/test-master";
import { startRedisCluster, type TestCluster } from "../../support/servers/redis-cluster";
import type { TestServer } from "../../support/servers/redis-server";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";

const world = new MasterWorld();
const sentinels = new TestSentinels();
let redis: TestCluster;
let pairs: Record<"sharded" | "sentinel", readonly [TestServer, TestServer]>;

afterAll(() => Promise.all([redis.stop(), sentinels.stop(), world.clear()]));
startConsoleForFile(async (env) => {
  redis = await startRedisCluster();
  const primary = await world.server("--repl-diskless-sync-delay", "0");
  const replica = await world.server("--replicaof", `127.0.0.1 ${primary.port}`);
  const group = await sentinels.start("main", [primary, primary, primary]);
  await untilReady(group, "main");
  pairs = { sharded: [redis.member(0), redis.member(3)], sentinel: [primary, replica] };
  env.REDLOCK_CLUSTERS = JSON.stringify([
    { id: "sharded", nodes: redis.url(1) },
    { id: "sentinel", nodes: `sentinel://127.0.0.1:${group[0]?.port}/main` },
  ]);
});

test.each(["sharded", "sentinel"] as const)("a lock lost in a failover is not shown as released: %s", async (id) => {
  const [primary, replica] = pairs[id];
  const [kept, lost] = ["lock:kept:{b}", "lock:lost:{b}"];
  const list = () => get(`locks?cluster=${id}`);
  const readTimeline = async (name: string): Promise<string> => {
    const { timeline } = await dataOf(callApi(`locks/${resourceIdOf(name)}?cluster=${id}`), lockDetailSchema);
    return timeline.map(({ text }) => text).join(" ");
  };
  const untilProbed = async (): Promise<void> => {
    const monitor = await primary.client.monitor();
    let probes = 0;
    monitor.on("monitor", (_, [name, ...sections]: string[]) => {
      if (/^info$/i.test(name ?? "") && sections.length > 0) probes += 1;
    });
    await expect.poll(() => list().then(() => probes), EVENTUALLY).toBeGreaterThan(2);
    monitor.disconnect();
  };
  await primary.client.set(kept, TOKEN, "EX", 600);
  await expect.poll(() => replica.client.keys("lock:*"), EVENTUALLY).toEqual([kept]);
  await primary.client.call("ACL", "SETUSER", "default", "-psync", "-sync");
  await primary.client.call("CLIENT", "KILL", "TYPE", "replica");
  // A write is known to be lost only if it came after a probe that showed the replica's last offset.
  await untilProbed();
  await primary.client.set(lost, TOKEN, "EX", 600);
  await expect.poll(list, EVENTUALLY).toMatchObject({ total: 2 });
  // Only a probe of the primary shows that the replica is behind.
  await untilProbed();

  if (id === "sharded") await redis.call(3, "FAILOVER", "TAKEOVER");
  else await primary.kill();
  await expect
    .poll(list, EVENTUALLY)
    .toMatchObject({ locks: [{ resource: kept, verdict: "held" }], scan: { complete: 1 } });
  await expect.poll(() => readTimeline(lost), EVENTUALLY).toContain("failover before the key was replicated");
  expect(await readTimeline(lost)).not.toContain("Released");

  // Until the console has seen the failover end and has scanned again, any missing key may be lost.
  const acquireAndRelease = async (): Promise<string> => {
    await replica.client.set(lost, "f".repeat(32), "EX", 600);
    await expect.poll(list, EVENTUALLY).toMatchObject({ total: 2 });
    await replica.client.del(lost);
    await expect.poll(list, EVENTUALLY).toMatchObject({ total: 1 });
    return readTimeline(lost);
  };
  await expect.poll(acquireAndRelease, EVENTUALLY).toContain("Released");
});
