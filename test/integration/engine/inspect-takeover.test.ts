import { Cluster } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { fingerprintOf, type GivenClient, Redlock, type RedlockSettings } from "@/lib/engine/redis";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

async function startServer(flags: string[] = []): Promise<TestServers["servers"][number]> {
  const started = await startRedisServers(1, flags);
  onTestFinished(() => started.stop());
  const [server] = started.servers;
  if (server === undefined) throw new Error("no server was started");
  return server;
}

function connect(client: GivenClient, settings: RedlockSettings = {}): Redlock {
  const redlock = new Redlock([client], { nodeTimeoutMs: 5000, ...settings });
  onTestFinished(() => redlock.quit());
  return redlock;
}

test("inspect reports a quarantined node as unknown, and changes no key", async () => {
  const { url, client } = await startServer();
  const redlock = connect(url, { guard: { mode: "full" } });
  expect((await redlock.inspect("a")).verdict).toBe("unknown");
  await redlock.bootstrap();
  await client.set("endless", "token");
  await client.hset("hash", "field", "value");
  expect(await Promise.all(["a", "endless", "hash"].map((resource) => redlock.inspect(resource)))).toEqual([
    { verdict: "free", remainingMs: 0, holder: null },
    { verdict: "held", remainingMs: null, holder: { fingerprint: fingerprintOf("token") } },
    { verdict: "blocked", remainingMs: null, holder: null },
  ]);
  expect([await client.pttl("a"), await client.pttl("endless")]).toEqual([-2, -1]);
});

test("a lock on a Cluster can be inspected and taken over", async () => {
  const { port, client } = await startServer(["--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1"]);
  await client.call("CLUSTER", "ADDSLOTS", ...Array.from({ length: 16_384 }, (_, slot) => slot));
  await until(async () => String(await client.cluster("INFO")).includes("state:ok"), "the cluster to be up");
  const first = connect(new Cluster([{ host: "127.0.0.1", port }]));
  const second = connect(new Cluster([{ host: "127.0.0.1", port }]));
  const transfer = (await first.acquire(["a"], 30_000)).detach();
  const lock = await second.takeOver(transfer, 600_000);
  await expect(first.takeOver(transfer, 600_000)).rejects.toThrow("already taken over");
  const { holder, remainingMs } = await first.inspect("a");
  expect(holder).toMatchObject({ fingerprint: fingerprintOf(lock.token), client: { pid: process.pid } });
  expect(remainingMs).toBeGreaterThan(30_000);
  await lock.release();
  expect((await first.inspect("a")).verdict).toBe("free");
});
