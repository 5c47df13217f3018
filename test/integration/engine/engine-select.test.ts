import { Redis } from "ioredis";
import { Redis as Redis5 } from "ioredis-5";
import { createClient } from "redis";
import { createClient as createClient4 } from "redis-4";
import { createClient as createClient6 } from "redis-6";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type GivenClient, Redlock } from "@/lib/engine/redis";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

type Client = Exclude<GivenClient, string> & {
  select(database: number): Promise<unknown>;
  get(key: string): Promise<unknown>;
  set(key: string, value: string): Promise<unknown>;
  multi(): { select(database: number): { exec(): Promise<unknown> } };
};

let servers: TestServers;
let port: number;
beforeAll(async () => {
  servers = await startRedisServers(1);
  port = servers.servers[0]?.port ?? 0;
});
afterAll(() => servers.stop());

function createRedlock(client: GivenClient) {
  const redlock = new Redlock([client], { retryCount: 0, nodeTimeoutMs: 5000 });
  onTestFinished(async () => {
    await redlock.quit();
    await servers.servers[0]?.client.flushall();
  });
  return redlock;
}

describe.each<[string, () => Promise<Client>]>([
  ["ioredis 5", async () => new Redis5({ port })],
  ["ioredis 6", async () => new Redis({ port })],
  ["redis 4", () => createClient4({ socket: { port } }).connect()],
  ["redis 5", () => createClient({ socket: { port } }).connect()],
  ["redis 6", () => createClient6({ socket: { port } }).connect()],
])("after select() on a client of %s", (_, connect) => {
  test.each(["before", "after", "not awaited", "in MULTI"])("locks are in that database: %s", async (when) => {
    const client = await connect();
    if (when === "before") await client.select(3);
    const redlock = createRedlock(client);
    if (when === "after") await client.select(3);
    if (when === "not awaited") void client.select(3);
    if (when === "in MULTI") await client.multi().select(3).exec();
    const lock = await redlock.acquire(["ours"], 60_000);
    expect(await client.get("ours")).toBe(lock.value);
    await client.set("theirs", "token");
    expect(await redlock.tryAcquire(["theirs"], 60_000)).toMatchObject({ refusal: "held_by_other" });
  });

  test("a held lock is extended and released where it was acquired", async () => {
    const client = await connect();
    const redlock = createRedlock(client);
    const first = await redlock.acquire(["r"], 60_000);
    await client.select(3);
    const second = await redlock.acquire(["r"], 60_000);
    await first.extend(90_000);
    expect(await servers.servers[0]?.client.pttl("r")).toBeGreaterThan(60_000);
    expect((await first.release()).kind).toBe("released");
    expect(await client.get("r")).toBe(second.value);
  });
});
