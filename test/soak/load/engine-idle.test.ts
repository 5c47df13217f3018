// biome-ignore lint/style/noRestrictedImports: the test is about a period in which nothing happens
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Redis } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { startRedisServers } from "../../support/servers/redis-server";

test("an idle engine is silent, forgets dropped instances, and checks the server again before it votes", async () => {
  const servers = await startRedisServers(3);
  onTestFinished(() => servers.stop());
  const [client, demoted, holding] = servers.servers.map(({ port }) => new Redis({ port })) as [Redis, Redis, Redis];
  const [redlock, other, holder] = [new Redlock([client]), new Redlock([demoted]), new Redlock([holding])];
  onTestFinished(async () => void (await Promise.all([redlock.quit(), other.quit(), holder.quit()])));
  const lock = await holder.acquire(["held"], 120_000);
  await redlock.using(["before"], 30_000, async () => {});
  await other.using(["before"], 30_000, async () => {});
  const dropped = await Promise.all(
    Array.from({ length: 50 }, async (_, index) => {
      const instance = new Redlock([client]);
      await instance.using([`request:${index}`], 30_000, async () => {});
      return new WeakRef(instance);
    }),
  );
  await sleep(30_000);

  const startedAt = performance.now();
  for (const each of [client, holding]) await each.config("RESETSTAT");
  await client.call("CLIENT", "KILL", "TYPE", "normal");
  await sleep(2500);
  expect(await client.info("commandstats")).not.toMatch(/cmdstat_(time|eval|ping|script|dbsize)/);
  // A holder only checks its keys, once a second.
  const ofHolder = await holding.info("commandstats");
  expect(ofHolder).not.toMatch(/cmdstat_(eval:|ping|script|dbsize)/);
  const checks = Number(/cmdstat_evalsha:calls=(\d+)/.exec(ofHolder)?.[1]);
  expect(checks).toBeLessThanOrEqual(1 + (performance.now() - startedAt) / 1000);
  expect(redlock.status()).toMatchObject([{ isVoting: true }]);
  // Only a holder reconnects by itself, since it must hear of a restart.
  await holding.call("CLIENT", "KILL", "TYPE", "normal");
  await holding.config("RESETSTAT");
  await expect.poll(() => holding.info("commandstats")).toContain("cmdstat_eval");
  await lock.extend(120_000);

  await demoted.config("SET", "replica-read-only", "no");
  await demoted.replicaof("127.0.0.1", client.options.port ?? 0);
  expect((await other.tryAcquire(["after"], 30_000)).kind).toBe("not_acquired");
  await demoted.replicaof("NO", "ONE");
  await other.acquire(["after"], 30_000, { waitMs: 10_000, retryCount: -1 });

  setFlagsFromString("--expose-gc");
  // The text of the last batch is cached, with its requests.
  await Promise.all(["a", "b", "c"].map((name) => redlock.using([name], 30_000, async () => {})));
  runInNewContext("gc")();
  expect(dropped.filter((instance) => instance.deref() !== undefined).length).toBe(0);
}, 90_000);
