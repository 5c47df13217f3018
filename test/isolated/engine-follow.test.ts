import { type EventEmitter, once } from "node:events";
import { type AddressInfo, connect, createServer, type LookupFunction, type Socket } from "node:net";
import { AbstractConnector, Redis as Redis5 } from "ioredis-5";
import { createClient } from "redis";
import { createClient as createClient4 } from "redis-4";
import { createClient as createClient6 } from "redis-6";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { type GivenClient, Redlock } from "@/lib/engine/redis";
import { ageMarkers, lockOnce, PATIENT } from "../support/engine/default-guard";
import { startRedisServers, type TestServers } from "../support/servers/redis-server";
import { until } from "../support/until";

// The engine loads ioredis 5 here. All other tests run it with ioredis 6.
vi.mock("ioredis", () => import("ioredis-5"));
const { Redis: Redis6 } = await vi.importActual<typeof import("ioredis")>("ioredis");

let servers: TestServers;
let port: number;
const admin = (command: string, ...args: string[]) => servers.servers[0]?.client.call(command, ...args);
const setPassword = (password: string) =>
  admin("ACL", "SETUSER", "app", "on", "resetpass", `>${password}`, "~*", "+@all");
const dropConnections = () => admin("CLIENT", "KILL", "USER", "app");
const LOGIN = { username: "app", password: "first" };

beforeAll(async () => {
  servers = await startRedisServers(2);
  port = servers.servers[0]?.port ?? 0;
  // Both have long been in use. After a move to an empty server, the restart guard would make each lock wait.
  for (const { url, client } of servers.servers) {
    const redlock = new Redlock([url], PATIENT);
    await lockOnce(redlock);
    await redlock.quit();
    await until(
      async () => /uptime_in_seconds:([2-9]|\d\d)/.test(await client.info("server")),
      "an uptime of two seconds",
    );
  }
  await ageMarkers(servers.servers, 3_600_000);
});
afterAll(() => servers.stop());
beforeEach(async () => {
  await setPassword("first");
});

function start(client: GivenClient): Redlock {
  const redlock = new Redlock([client], { retryCount: 200, retryDelay: 20, retryJitter: 0, nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  return redlock;
}

async function expectLock(redlock: Redlock, server = 0): Promise<void> {
  const key = crypto.randomUUID();
  expect(await redlock.using([key], 30_000, async () => servers.servers[server]?.client.exists(key))).toBe(1);
}

/** Without retries, so that the first call after a change has to be right. */
function startStrict(client: GivenClient): Redlock {
  const redlock = new Redlock([client], { retryCount: 0, nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  return redlock;
}

/** A TCP proxy whose `move` sends new connections to the second server and keeps the existing ones. */
async function startProxy(): Promise<{ port: number; move(): void }> {
  let target = port;
  const proxy = createServer((socket) => {
    const upstream = connect(target, "127.0.0.1");
    socket.pipe(upstream).pipe(socket);
    socket.on("error", () => upstream.destroy());
    upstream.on("error", () => socket.destroy());
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return {
    port: (proxy.address() as AddressInfo).port,
    move() {
      target = servers.servers[1]?.port ?? 0;
    },
  };
}

type Client = Exclude<GivenClient, string> & EventEmitter & { connect(): Promise<unknown> };

async function readClientId(client: Client): Promise<string> {
  const { call, sendCommand } = client as unknown as Record<string, (...words: unknown[]) => Promise<unknown>>;
  return String(await (call?.call(client, "CLIENT", "ID") ?? sendCommand?.call(client, ["CLIENT", "ID"])));
}

describe.each<[string, (port: number) => unknown]>([
  ["ioredis 5", (port) => new Redis5({ port, host: "127.0.0.1", lazyConnect: true })],
  ["ioredis 6", (port) => new Redis6({ port, host: "127.0.0.1", lazyConnect: true })],
  ["node-redis 4", (port) => createClient4({ url: `redis://127.0.0.1:${port}` })],
  ["node-redis 5", (port) => createClient({ url: `redis://127.0.0.1:${port}` })],
  ["node-redis 6", (port) => createClient6({ url: `redis://127.0.0.1:${port}` })],
])("behind a proxy that moves to another server, the engine follows %s", (_, create) => {
  test.each(["reconnects", "first connects"])("when it %s, and reports no error", async (when) => {
    const proxy = await startProxy();
    const client = (create(proxy.port) as Client).on("error", () => {});
    const errors: Error[] = [];
    const redlock = startStrict(client).on("error", (error) => errors.push(error));
    if (when === "reconnects") await client.connect();
    await expectLock(redlock);
    proxy.move();
    const moved = new Promise((resolve) => client.once("ready", () => resolve(expectLock(redlock, 1))));
    await (when === "reconnects" ? admin("CLIENT", "KILL", "ID", await readClientId(client)) : client.connect());
    await moved;
    expect(errors).toEqual([]);
  });
});

describe.each([
  ["ioredis 5", Redis5],
  ["ioredis 6", Redis6 as unknown as typeof Redis5],
])("with %s, the engine follows", (_, Redis) => {
  test.each(["options", "auth"])("a password rotated through %s", async (way) => {
    const client = new Redis({ port, ...LOGIN }).on("error", () => {});
    const redlock = start(client);
    await expectLock(redlock);
    await setPassword("second");
    if (way === "auth") await client.auth("app", "second");
    else client.options.password = "second";
    await expect(client.auth("app", "wrong")).rejects.toThrow("WRONGPASS");
    await client.call("CLIENT", "KILL", "USER", "app");
    await expectLock(redlock);
  });

  test.each([
    ["before connect()", true],
    ["without connect()", false],
  ])("a login, address and database that are set %s", async (_, connects) => {
    await admin("ACL", "SETUSER", "default", "-eval", "-evalsha", "-set");
    onTestFinished(async () => void (await admin("ACL", "SETUSER", "default", "+@all")));
    const client = new Redis({ port: servers.servers[1]?.port, lazyConnect: true });
    const redlock = startStrict(client);
    Object.assign(client.options, { port, db: 2, ...LOGIN });
    if (connects) await client.connect();
    const key = crypto.randomUUID();
    const { value } = await redlock.acquire([key], 30_000);
    expect(await client.get(key)).toBe(value);
  });

  test("a required password that is set after the first attempt was refused", async () => {
    const own = await startRedisServers(1);
    onTestFinished(() => own.stop());
    await own.servers[0]?.client.config("SET", "requirepass", "secret");
    const client = new Redis({ port: own.servers[0]?.port, lazyConnect: true });
    const redlock = startStrict(client);
    await expect(redlock.acquire(["r"], 30_000)).rejects.toThrow();
    client.options.password = "secret";
    await client.connect();
    const { value } = await redlock.acquire(["r"], 30_000);
    expect(await client.get("r")).toBe(value);
  });

  test("the client's connection, not an address that it has yet to use", async () => {
    const client = new Redis({ port, ...LOGIN });
    const redlock = start(client);
    await Promise.all([expectLock(redlock), client.ping()]);
    client.options.port = servers.servers[1]?.port;
    await client.call("CLIENT", "KILL", "USER", "app");
    await expectLock(redlock);
  });

  test("a move to another server while the old one stays up", async () => {
    const client = new Redis({ port });
    const redlock = start(client);
    await Promise.all([expectLock(redlock), client.ping()]);
    client.options.port = servers.servers[1]?.port;
    client.disconnect(true);
    await new Promise((resolve) => client.once("ready", resolve));
    await expectLock(redlock, 1);
  });

  test.each([20, 60_000])("a move while the client waits %i ms to reconnect", async (delayMs) => {
    const client = new Redis({ port, retryStrategy: () => delayMs });
    const redlock = start(client);
    await Promise.all([expectLock(redlock), client.ping()]);
    client.options.port = servers.servers[1]?.port;
    client.disconnect(true);
    await new Promise((resolve) =>
      client.once("reconnecting", () => resolve(redlock.acquire(["moved"], 30_000, { retryCount: 0 }))),
    );
    client.disconnect();
    expect(await Promise.all(servers.servers.map((server) => server.client.del("moved")))).toEqual([0, 1]);
  });

  test.each(["retry", "extension"])("a move before the next %s", async (request) => {
    const client = new Redis({ port, retryStrategy: () => 60_000 });
    const redlock = start(client);
    onTestFinished(() => client.disconnect());
    const key = crypto.randomUUID();
    const [lock] = await Promise.all([redlock.acquire([key], 30_000), client.ping()]);
    const waiting = request === "retry" ? redlock.acquire([key], 30_000) : null;
    await expectLock(redlock);
    client.options.port = servers.servers[1]?.port;
    client.disconnect(true);
    await new Promise((resolve) => client.once("reconnecting", resolve));
    if (waiting === null) {
      await expect(lock.extend(600_000)).rejects.toThrow();
      expect(await admin("PTTL", key)).toBeLessThanOrEqual(30_000);
    } else {
      const { value } = await waiting;
      expect(await servers.servers[1]?.client.get(key)).toBe(value);
    }
  });

  test("a custom connector that fails at first", async () => {
    let failures = 2;
    class Connector extends AbstractConnector {
      constructor() {
        super(100);
      }
      async connect(): Promise<Socket> {
        if (failures-- > 0) throw new Error("discovery failed");
        this.stream = connect(port);
        return this.stream;
      }
    }
    await expectLock(start(new Redis({ Connector, lazyConnect: true })));
  });
});

describe("with node-redis, the engine follows", () => {
  test.each([
    ["5", createClient],
    ["6", createClient6 as unknown as typeof createClient],
  ])("the URL of a version %s client that shares its socket options", async (_, create) => {
    const socket = {};
    const clients = servers.servers.map(({ url }) => create({ url, socket }));
    for (const [index, client] of clients.entries()) await expectLock(start(await client.connect()), index);
  });

  test("the address that the client has copied, not a later change", async () => {
    const socket = { port };
    const client = createClient({ socket });
    const redlock = start(client);
    socket.port = servers.servers[1]?.port ?? 0;
    await client.connect();
    await expectLock(redlock);
  });

  test("the client's own DNS lookup", async () => {
    const lookup: LookupFunction = (_host, { all }, reply) =>
      all ? reply(null, [{ address: "127.0.0.1", family: 4 }]) : reply(null, "127.0.0.1", 4);
    await expectLock(start(await createClient({ socket: { host: "redis.invalid", port, lookup } }).connect()));
  });

  test("auth()", async () => {
    const client = await createClient4({ socket: { port }, ...LOGIN }).connect();
    const redlock = start(client);
    await expectLock(redlock);
    await setPassword("second");
    await client.auth({ username: "app", password: "second" });
    await client.sendCommand(["CLIENT", "KILL", "USER", "app"]);
    await expectLock(redlock);
  });

  test("a credentials provider, also after it failed", async () => {
    const credentials = vi.fn(async () => LOGIN);
    const credentialsProvider = { type: "async-credentials-provider", credentials } as const;
    const redlock = start(createClient({ socket: { port }, credentialsProvider }));
    await expectLock(redlock);
    await setPassword("second");
    credentials.mockRejectedValueOnce(new Error("unavailable")).mockResolvedValue({ ...LOGIN, password: "second" });
    expect(await dropConnections()).toBeGreaterThan(0);
    await expectLock(redlock);
  });

  test("a streaming provider, and unsubscribes at the end", async () => {
    const listeners = new Set<{ onNext(login: typeof LOGIN): void }>();
    const client = createClient({
      socket: { port },
      credentialsProvider: {
        type: "streaming-credentials-provider",
        onReAuthenticationError: () => {},
        async subscribe(listener) {
          listeners.add(listener);
          return [LOGIN, { dispose: () => listeners.delete(listener) }];
        },
      },
    });
    const redlock = start(client);
    await expectLock(redlock);
    await setPassword("second");
    await admin("CONFIG", "RESETSTAT");
    for (const listener of listeners) listener.onNext({ ...LOGIN, password: "second" });
    // A connection that is only now opening fails with the first password. Any success has used the second.
    await until(async () => {
      const stats = /cmdstat_auth:calls=(\d+).*failed_calls=(\d+)/.exec(String(await admin("INFO", "commandstats")));
      return Number(stats?.[1]) > Number(stats?.[2]);
    }, "AUTH");
    await redlock.quit();
    await until(() => listeners.size === 0, "the subscriptions to end");
  });
});
