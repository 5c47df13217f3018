import { once } from "node:events";
import { createRequire } from "node:module";
import { Cluster, Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import * as engine from "@/lib/engine/package";
import { type Library, runNodeRedlockProgram } from "../../support/engine/node-redlock-program";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { sleep } from "../../tools/bench/support/bench";

// Programs that were written for node-redlock, and both libraries on the same keys.

const TTL_MS = 60_000;
const load = createRequire(import.meta.url);
const nodeRedlock: Library = load("redlock-5");

interface Held {
  release(): Promise<unknown>;
}
type Take = (resource: string) => Promise<Held>;
type Redlock4 = new (
  clients: readonly Redis[],
  settings: object,
) => { lock(key: string, ttlMs: number): Promise<{ unlock(): Promise<unknown> }> };

let servers: TestServers;
let clients: readonly Redis[];
beforeAll(async () => {
  servers = await startRedisServers(3);
});
afterAll(() => servers.stop());
beforeEach(() => {
  clients = servers.servers.map(({ port }) => new Redis(port));
});
afterEach(async () => {
  await Promise.all(servers.servers.map(({ client }) => client.flushall()));
  for (const client of clients) client.disconnect();
});

test("a program for node-redlock sees the same with the import changed", async () => {
  const others = servers.servers.map(({ port }) => new Redis(port));
  const expected = await runNodeRedlockProgram(nodeRedlock, others);
  expect(expected.lock).toMatchObject({ isStored: true, isValid: [true, true], expiration: 0, isReleased: true });
  expect(await runNodeRedlockProgram(engine, clients)).toEqual(expected);
});

test("a program that only closes its own clients can end", async () => {
  const sockets = () => process.getActiveResourcesInfo().filter((name) => name === "TCPSocketWrap").length;
  await Promise.all(clients.map((client) => client.ping()));
  const before = sockets() - clients.length;
  const redlock = new engine.Redlock(clients);
  await (await redlock.acquire(["r"], TTL_MS)).release();
  expect(sockets()).toBeGreaterThan(before + clients.length);
  await Promise.all(clients.map((client) => client.quit()));
  await until(() => sockets() === before, "no connection to keep the process alive");
  // The locks still work, also on new connections.
  const [server] = servers.servers;
  await server?.client.call("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
  await until(() => redlock.status().every(({ isVoting }) => isVoting), "the engine to be connected again");
  await (await redlock.acquire(["r"], TTL_MS)).release();
  await until(() => sockets() === before, "the new connections not to keep the process alive");
  await redlock.quit();
});

test("old and new clients on the same masters exclude each other", async () => {
  // Without a limit: how many tries a turn takes depends on the machine.
  const settings = { retryCount: -1, retryDelay: 10, retryJitter: 10 };
  const redlock = new engine.Redlock(clients, { ...settings, nodeTimeoutMs: 5000 });
  const version5 = new nodeRedlock.default(clients, { retryCount: 0 });
  const version4 = new (load("redlock-4") as Redlock4)(clients, settings);
  const takers: readonly Take[] = [
    (resource) => redlock.acquire([resource], TTL_MS),
    // Its own retries keep the keys of the attempt before. With one key on each of two masters it refuses itself until they expire.
    async (resource) => {
      for (;;) {
        const lock = await version5.acquire([resource], TTL_MS).catch(() => null);
        if (lock !== null) return lock;
        await sleep(settings.retryDelay);
      }
    },
    async (resource) => {
      const lock = await version4.lock(resource, TTL_MS);
      return { release: () => lock.unlock() };
    },
  ];
  let holders = 0;
  const crowds: number[] = [];
  const work = async (take: Take) => {
    for (let turn = 0; turn < 10; turn += 1) {
      const lock = await take("shared");
      holders += 1;
      // A round trip, in which another holder would be seen.
      await clients[0]?.ping();
      crowds.push(holders);
      holders -= 1;
      await lock.release();
    }
  };
  await Promise.all(takers.map(work));
  expect(crowds).toEqual(Array(30).fill(1));
  await redlock.quit();
});

test("`once` and `events.once` receive the error of a node that was never reached", async () => {
  const [a, b] = servers.servers;
  const redlock = new engine.Redlock([a?.url ?? "", b?.url ?? "", "redis+unix:///nowhere/redis.sock"]);
  const seen: Error[] = [];
  redlock.once("error", (error) => seen.push(error));
  const [error] = await once(redlock as never, "error");
  expect(String(error)).toMatch(/^Error: Node \/nowhere\/redis\.sock: .*no such socket/i);
  expect(seen).toHaveLength(1);
  await redlock.quit();
});

describe("an ioredis Cluster", () => {
  let cluster: Cluster;
  let single: TestServers;
  beforeAll(async () => {
    single = await startRedisServers(1, ["--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1"]);
    const [server] = single.servers;
    await server?.client.call("CLUSTER", "ADDSLOTS", ...Array.from({ length: 16_384 }, (_, slot) => slot));
    await until(async () => String(await server?.client.cluster("INFO")).includes("state:ok"), "the cluster to be up");
    cluster = new Cluster([{ host: "127.0.0.1", port: server?.port ?? 0 }]);
  });
  afterAll(async () => {
    cluster.disconnect();
    await single.stop();
  });

  test("is one node, on which node-redlock and this engine exclude each other", async () => {
    const redlock = new engine.Redlock([cluster], { retryCount: 0, nodeTimeoutMs: 5000 });
    const other = new nodeRedlock.default([cluster], { retryCount: 0 });
    const lock = await redlock.acquire(["{r}1", "{r}2"], TTL_MS);
    await expect(other.acquire(["{r}2"], TTL_MS)).rejects.toThrow("unable to achieve a quorum");
    await lock.extend(2 * TTL_MS);
    expect(await cluster.pttl("{r}1")).toBeGreaterThan(TTL_MS);
    expect((await lock.release()).kind).toBe("released");
    const theirs = await other.acquire(["{r}2"], TTL_MS);
    await expect(redlock.acquire(["{r}1", "{r}2"], TTL_MS)).rejects.toThrow(engine.ResourceLockedError);
    expect(await cluster.exists("{r}1")).toBe(0);
    await theirs.release();
    await expect(redlock.acquire(["one", "two"], TTL_MS)).rejects.toThrow("CROSSSLOT");
    await expect(redlock.acquire(["one"], TTL_MS, { fencing: true })).rejects.toThrow("issues no fencing tokens");
    await redlock.quit();
  });

  test("is refused with the restart guard", () => {
    const make = () => new engine.Redlock([cluster], { guard: { mode: "full" } });
    expect(make).toThrow("guard requires standalone masters, not a Cluster");
  });
});
