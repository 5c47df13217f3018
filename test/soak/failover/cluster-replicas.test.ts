// A Redis Cluster of three primaries, in which one shard loses its replica.

import { expect, onTestFinished, test } from "vitest";
import { replicaViews, TOKEN } from "../../support/console/replica-views";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import { addressOf } from "../../support/servers/replicated";

/** The slots of these are on the third and on the first primary. */
const LOCK = "lock:{a}";
const OTHER_LOCK = "lock:{b}";
const open = replicaViews();

async function openCluster() {
  const cluster = await startRedisCluster();
  onTestFinished(cluster.stop);
  const views = await open(cluster.url(0), { REDLOCK_KEY_PATTERNS: "lock:*" });
  await cluster.client.set(OTHER_LOCK, TOKEN, "PX", 600_000);
  const readStates = async () => (await views.groups()).map(({ servers }) => servers[1]?.sync);
  await expect.poll(readStates).toEqual(["in_sync", "in_sync", "in_sync"]);
  return { cluster, views, readStates, primary: cluster.member(2), replica: cluster.member(5) };
}

test("a stopped replica has failed, and only the locks of its shard have no replica", async () => {
  const { cluster, views, readStates, primary, replica } = await openCluster();
  for (const { client } of cluster.servers) await client.config("SET", "cluster-node-timeout", 3000);
  await primary.client.set(LOCK, TOKEN, "PX", 600_000);
  await replica.kill();
  const headline = `No replica of ${addressOf(primary)} is in sync`;

  await expect.poll(readStates).toEqual(["in_sync", "in_sync", "failed"]);
  expect(await views.findings(LOCK)).toEqual(["no_replica"]);
  expect(await views.findings(OTHER_LOCK)).toEqual([]);
  const nodes = await views.direct("nodes");
  expect(nodes).toMatch(new RegExp(`${addressOf(replica)} +replica +failed`));
  expect(nodes).toContain(headline);
  expect(await views.direct("why", LOCK)).toContain(headline);
  expect(await views.direct("why", OTHER_LOCK)).not.toContain("No replica");
  await expect
    .poll(views.issues, { timeout: 60_000 })
    .toMatchObject([{ severity: "warning", serverFinding: { headline } }]);
});

test("a suspended replica leads the answer about a lock whose client fails to acquire", async () => {
  const { views, primary, replica } = await openCluster();
  replica.pause();
  // Each acquire of Redisson adds to its count, and then fails because no replica acknowledges it.
  for (let attempt = 0; attempt < 14; attempt += 1) {
    await primary.client.hincrby(LOCK, "0b9d6c1e-5f0a-4c3b-9a57-2d1e8f7c6b4a:1", 1);
    await primary.client.pexpire(LOCK, 600_000);
    expect(await primary.client.wait(1, 100)).toBe(0);
  }

  await expect.poll(() => views.findings(LOCK)).toEqual(["no_replica"]);
  expect((await views.lock(LOCK)).servers?.findings[0]?.nextStep).toContain(`Check ${addressOf(replica)}`);
  await expect
    .poll(() => views.direct("why", LOCK))
    .toMatch(new RegExp(`^No replica of ${addressOf(primary)} is in sync.*clients that wait for a replica may fail`));
});
