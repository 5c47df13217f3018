import { expect, onTestFinished, test } from "vitest";
import { isKnown } from "@/lib/alerts/facts";
import { TOKEN } from "../../support/console/api-console";
import { makeCommandLine } from "../../support/console/command-line";
import {
  EVENTUALLY,
  get,
  listVerdicts,
  readStatus,
  startOnRedisCluster,
} from "../../support/console/redis-cluster-console";

const redis = startOnRedisCluster(0);

test("with default coverage, a lost shard is named as the cause of the outage", async () => {
  const { member, servers, client, call, url } = redis();
  const configure = (name: string, value: string) =>
    Promise.all(servers.filter((_, index) => index !== 1).map((server) => server.client.config("SET", name, value)));
  const cli = await makeCommandLine();
  onTestFinished(() => cli.remove());
  const run = (...words: string[]) => cli.run(words, { REDLOCK_NODES: url(0) });
  for (const tag of ["{a}", "{c}"]) await client.set(`lock:stock:${tag}`, TOKEN, "EX", 600);
  await expect.poll(() => listVerdicts("stock"), EVENTUALLY).toEqual(["held", "held"]);
  await configure("cluster-require-full-coverage", "yes");
  await configure("cluster-replica-no-failover", "yes");
  await configure("cluster-node-timeout", "1500");
  await member(1).kill();
  for (const index of [0, 2]) await expect.poll(() => call(index, "INFO"), EVENTUALLY).toContain("state:fail");

  const failed = `shard 127.0.0.1:${member(1).port} cannot be read`;
  const shardOutage = `Redis Cluster is unavailable: ${failed}`;
  expect.soft(await run("nodes")).toMatchObject({ code: 1, out: expect.stringContaining(shardOutage) });
  expect.soft((await run("why", "lock:stock:{a}")).out).toContain(failed);
  const found = await run("find", "stock");
  expect.soft(found.out).toContain(`shard 127.0.0.1:${member(2).port}`);
  expect.soft(found.err).toContain(`Part of the Redis Cluster: not searched (${failed}`);
  await expect.poll(() => get("causes"), EVENTUALLY).toMatchObject({ causes: [{ shardOutage }] });
  expect(isKnown(await readStatus(), "shop")).toBe(false);

  await configure("cluster-require-full-coverage", "no");
  await expect.poll(() => listVerdicts("stock"), EVENTUALLY).toEqual(["held", "possibly_held"]);
  const partial = await readStatus();
  expect([isKnown(partial, "shop"), partial.reading.complete]).toEqual([false, false]);
});
