import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Redlock, ShutdownError } from "@/lib/engine/package";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let servers: TestServers;
beforeAll(async () => {
  servers = await startRedisServers(3);
});
afterAll(() => servers.stop());

test("after a shutdown no master has a lock of the process, and no connection is open", async () => {
  const clients = servers.servers.map(({ port }) => new Redis(port));
  const redlock = new Redlock(clients, { nodeTimeoutMs: 5000, retryDelay: 10, retryJitter: 5 });
  const held = await Promise.all(["a", "b", "c"].map((resource) => redlock.acquire([resource], 60_000)));
  const waiting = redlock.acquire(["a"], 60_000, { retryCount: -1 });
  const refused = expect(waiting).rejects.toThrow("redlock is shutting down");
  let hasStarted = false;
  const work = redlock.using(["d"], 60_000, async (signal) => {
    hasStarted = true;
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    return signal.error;
  });
  await until(() => hasStarted, "the function to run");
  await redlock.shutdown({ graceMs: 60_000 });
  await refused;
  expect(await work).toBeInstanceOf(ShutdownError);
  expect(held.map((lock) => lock.remaining())).toEqual([0, 0, 0]);
  const keys = await Promise.all(servers.servers.map(({ client }) => client.keys("*")));
  expect(keys.flat().filter((key) => !key.startsWith("redlock:{guard}:client"))).toEqual([]);
  await until(() => clients.every(({ status }) => status === "end"), "the given clients to end");
  for (const { client } of servers.servers) {
    await until(
      async () =>
        String(await client.client("LIST"))
          .trim()
          .split("\n").length === 1,
      "its last connection",
    );
  }
});
