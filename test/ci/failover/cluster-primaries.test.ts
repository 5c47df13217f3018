// The console has the address of the first of three primaries, without a label.

import { randomUUID } from "node:crypto";
import { afterAll, expect, test } from "vitest";
import { type ClusterNode, historySchema, isServerEvent, redisCliCommand } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForFile } from "../../support/console/api-console";
import { act, EVENTUALLY, readLock, readStatus, TAGS } from "../../support/console/redis-cluster-console";
import { startRedisCluster, type TestCluster } from "../../support/servers/redis-cluster";

let redis: TestCluster;
afterAll(() => redis.stop());
startConsoleForFile(async (env) => {
  redis = await startRedisCluster(async () => ["--cluster-require-full-coverage", "yes"]);
  env.REDLOCK_NODES = redis.url(0);
  env.REDLOCK_NODE_TIMEOUT_MS = String(PATIENT_MS);
});

const TOKEN = randomUUID();
const addressOf = (index: number): string => `127.0.0.1:${redis.member(index).port}`;
const readNode = async () => (await readStatus()).nodes[0] as ClusterNode;

async function expectLockOn(resource: string, index: number): Promise<void> {
  const place = { node: addressOf(0), server: addressOf(index) };
  await expect
    .poll(async () => (await readLock(resource)).nodes, EVENTUALLY)
    .toMatchObject([{ ...place, reading: "token" }]);
  const { nodes, evidence } = await readLock(resource);
  expect(evidence.map(({ text }) => text).join()).toContain(`No TTL on ${place.server}:`);
  const node = await readNode();
  expect(nodes.map((each) => redisCliCommand(node, resource, each)).join()).toContain(
    `-p ${redis.member(index).port} `,
  );
  const removal = { fingerprint: fingerprintOf(TOKEN), reason: "its worker is dead", dryRun: true };
  expect((await act(resource, "force-expire", removal)).nodes).toMatchObject([{ ...place, result: "deleted" }]);
}

test("a lock is on its shard's current primary, a failover names both, and an outage has one time", async () => {
  const { member, call } = redis;
  const [first, third] = [`lock:${TAGS[0]}`, `lock:${TAGS[2]}`];
  await member(2).client.set(third, TOKEN);
  await member(0).client.set(first, TOKEN);
  expect(await member(0).client.wait(1, 20_000)).toBe(1);
  await expectLockOn(third, 2);

  await member(0).kill();
  await call(3, "FAILOVER", "TAKEOVER");
  await expectLockOn(first, 3);
  const readEvents = async () => (await dataOf(callApi("history"), historySchema)).events.filter(isServerEvent);
  await expect
    .poll(readEvents, EVENTUALLY)
    .toMatchObject([
      { kind: "failover", nodes: [addressOf(0)], primaries: [{ from: addressOf(0), to: addressOf(3) }] },
    ]);

  // The configured server returns as a replica, and keeps answering during the outage.
  await member(0).restart();
  await expect.poll(() => member(0).client.info("replication"), EVENTUALLY).toContain("role:slave");
  for (const { client } of redis.servers)
    await client.config("SET", "cluster-node-timeout", "500", "cluster-replica-no-failover", "yes");
  await member(1).kill();
  await expect.poll(async () => (await readNode()).state, EVENTUALLY).toBe("down");
  const readStart = async (): Promise<number> => {
    const { readAt, nodes } = await readStatus();
    return readAt - Number(nodes[0]?.lastAnswerMsAgo);
  };
  const start = await readStart();
  // That is longer than the interval between the configured server's answers.
  await expect.poll(async () => (await readNode()).lastAnswerMsAgo, EVENTUALLY).toBeGreaterThan(2500);
  expect(Math.abs((await readStart()) - start)).toBeLessThan(1000);
  expect((await readNode()).role).toBe("master");
}, 90_000);
