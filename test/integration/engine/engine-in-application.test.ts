import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { Socket } from "node:net";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Redlock as Compat } from "@/lib/engine/compat/redlock";
import { Redlock } from "@/lib/engine/redis";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let servers: TestServers;
beforeAll(async () => {
  servers = await startRedisServers(1);
});
afterAll(() => servers.stop());

async function connect(): Promise<Redis> {
  const client = new Redis(servers.servers[0]?.url ?? "");
  onTestFinished(() => client.disconnect());
  await client.ping();
  return client;
}

test("a shutdown can leave the application's client open", async () => {
  const client = await connect();
  const redlock = new Redlock([client], { nodeTimeoutMs: 5000 });
  const lock = await redlock.acquire("job", 60_000);
  await Promise.all([redlock.shutdown({ closeClients: false }), lock.release()]);
  expect(await client.exists("job")).toBe(0);
  await expect(redlock.acquire("job", 60_000)).rejects.toThrow("shutting down");
});

test.each([{ closeClient: false }, { closeClients: "false" }])("a shutdown with %j closes nothing", async (options) => {
  const client = await connect();
  const redlock = new Redlock([client], { nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.shutdown({ closeClients: false }));
  expect(() => redlock.shutdown(options as never)).toThrow("closeClients");
  expect(await redlock.using("job", 60_000, () => client.ping())).toBe("PONG");
});

test("a client that disconnects after its socket has closed leaves no timer that delays the exit", async () => {
  const disconnectTimeout = 54_321;
  const client = new Redis(servers.servers[0]?.url ?? "", { disconnectTimeout });
  const redlock = new Redlock([client], { nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.shutdown({ closeClients: false }));
  await redlock.using("job:exit", 60_000, () => client.ping());
  await Promise.all([once(client, "end"), client.quit()]);
  const timers = vi.spyOn(globalThis, "setTimeout");
  onTestFinished(() => timers.mockRestore());
  // ioredis 5 does this itself if the close has interrupted its ready check.
  client.disconnect();
  expect(timers.mock.calls.map(([, delayMs]) => delayMs)).not.toContain(disconnectTimeout);
});

test("a client or URL outside a list is refused with the remedy", async () => {
  for (const given of [await connect(), servers.servers[0]?.url])
    expect(() => new Redlock(given as never)).toThrow("new Redlock([client])");
});

test("background work does not run in the context of the request that created the engine", async () => {
  const [client, requests] = [await connect(), new AsyncLocalStorage<string>()];
  const redlock = await requests.run("request", async () => {
    const created = new Redlock([client], { nodeTimeoutMs: 5000 });
    await created.using("job", 5000, async () => {});
    return created;
  });
  onTestFinished(() => redlock.shutdown({ closeClients: false }));
  const writes: { text: string; context: string | undefined }[] = [];
  const { write } = Socket.prototype;
  const spy = vi.spyOn(Socket.prototype, "write").mockImplementation(function (this: Socket, ...args) {
    writes.push({ text: String(args[0]), context: requests.getStore() });
    return Reflect.apply(write, this, args);
  });
  onTestFinished(() => spy.mockRestore());
  await until(() => {
    // An engine that is neither used nor watched sends no health checks.
    requests.run("request", () => redlock.status());
    return writes.filter(({ text }) => /commandstats/.test(text)).length >= 2;
  }, "two health checks");
  expect(writes.filter(({ context }) => context !== undefined)).toEqual([]);
});

test("parallel calls of compat end under fake timers", async () => {
  const redlock = new Compat([await connect()], { nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  vi.useFakeTimers();
  const calls = [1, 2].map((value) => redlock.using(["job"], 5000, async () => value));
  expect(await Promise.all(calls).finally(() => vi.useRealTimers())).toEqual([1, 2]);
});

test("compat's signal throws after the event loop was blocked past the TTL", async () => {
  const redlock = new Compat([await connect()], { nodeTimeoutMs: 5000, automaticExtensionThreshold: 100 });
  onTestFinished(() => redlock.quit());
  let thrown: unknown;
  const work = redlock.using(["job"], 500, async (signal) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);
    try {
      signal.throwIfAborted();
    } catch (error) {
      thrown = error;
    }
  });
  await expect(work).rejects.toThrow();
  expect(thrown).toBeInstanceOf(Error);
});
