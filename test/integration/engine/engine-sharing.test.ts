import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

const SETTINGS = { retryCount: 0, nodeTimeoutMs: 5000 };

let servers: TestServers;
beforeAll(async () => {
  servers = await startRedisServers(2);
});
afterAll(() => servers.stop());

function connect(connectionName: string, index = 0): Redis {
  const client = new Redis({ port: servers.servers[index]?.port ?? 0, connectionName });
  onTestFinished(() => client.disconnect());
  return client;
}

async function countConnections(name: string): Promise<number> {
  return String(await servers.servers[0]?.client.client("LIST")).split(` name=${name} `).length - 1;
}

test("instances with different settings, lists and databases share three connections, which end with the client", async () => {
  const [client, other] = [connect("shared"), connect("other", 1)];
  const locks = [];
  for (let index = 0; index < 12; index += 1) {
    await client.select(index % 3);
    const redlock = new Redlock(index % 2 ? [client] : [other, client], { nodeTimeoutMs: 5000 + index, fair: true });
    const lock = await redlock.acquire([`shared:${index}`], 60_000);
    expect(await client.get(`shared:${index}`)).toBe(lock.value);
    locks.push(lock);
  }
  await Promise.all(locks.map((lock) => lock.extend(60_000)));
  expect(await countConnections("shared")).toBeLessThanOrEqual(1 + 3);
  await client.quit();
  await expect.poll(() => countConnections("shared"), { timeout: 10_000 }).toBe(0);
  for (const outcome of await Promise.all(locks.map((lock) => lock.release()))) expect(outcome.kind).toBe("released");
});

test("quit() ends one instance and its client, and leaves another's locks working", async () => {
  const client = connect("quit");
  const [first, second] = [new Redlock([client], SETTINGS), new Redlock([client], SETTINGS)];
  const [ended, kept] = await Promise.all([first.acquire(["ended"], 60_000), second.acquire(["kept"], 60_000)]);
  await first.quit();
  await expect(ended.extend(60_000)).rejects.toThrow();
  await expect(client.ping()).rejects.toThrow();
  expect((await kept.release()).kind).toBe("released");
  await second.quit();
  await expect.poll(() => countConnections("quit")).toBe(0);
});

test("a vote after a refused SELECT does not count", async () => {
  const client = connect("select");
  const redlock = new Redlock([client], { ...SETTINGS, nodeTimeoutMs: 1000 });
  await redlock.acquire(["zero"], 60_000);
  await client.select(1);
  await redlock.acquire(["one"], 60_000);
  await client.select(0);
  await client.set("taken", "theirs");
  await client.call("ACL", "SETUSER", "default", "-select");
  expect((await redlock.tryAcquire(["taken"], 60_000)).kind).toBe("not_acquired");
  await client.call("ACL", "SETUSER", "default", "+select");
  await redlock.quit();
});
