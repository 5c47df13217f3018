import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { Redis as Redis5 } from "ioredis-5";
import RedisMock from "ioredis-mock";
import { createClient, createClientPool, createCluster, createSentinel } from "redis";
import { createClient as createClient4 } from "redis-4";
import { createClient as createClient6, createSentinel as createSentinel6 } from "redis-6";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type GivenClient, Redlock } from "@/lib/engine/redis";
import { freePort, startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// The clients of an application from which the engine derives its own connections.

const SETTINGS = { retryCount: 0, nodeTimeoutMs: 5000 };

let folder: string;
let tlsPort: number;
let servers: TestServers;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "redlock-tls-"));
  const [key, certificate] = [join(folder, "key.pem"), join(folder, "certificate.pem")];
  const subject = ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost"];
  execFileSync(
    "openssl",
    ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, ...subject],
    {
      stdio: "ignore",
    },
  );
  tlsPort = await freePort();
  const tls = ["--tls-port", String(tlsPort), "--tls-cert-file", certificate, "--tls-key-file", key];
  servers = await startRedisServers(1, [...tls, "--tls-ca-cert-file", certificate, "--tls-auth-clients", "no"]);
  await servers.servers[0]?.client.call("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all");
});
afterAll(async () => {
  await servers.stop();
  rmSync(folder, { recursive: true, force: true });
});
afterEach(() => servers.servers[0]?.client.flushall());

/** The same database and user of one master, by every kind of client. */
const CLIENTS: Readonly<Record<string, (port: number) => GivenClient>> = {
  "ioredis 5": (port) => new Redis5({ port, db: 3, username: "app", password: "secret" }),
  "ioredis 6": (port) => new Redis({ port, db: 3, username: "app", password: "secret" }),
  "redis 4": (port) => createClient4({ socket: { port }, database: 3, username: "app", password: "secret" }),
  "redis 5": (port) => createClient({ url: `redis://app:secret@127.0.0.1:${port}/3` }),
  "redis 6": (port) => createClient6({ socket: { port }, database: 3, username: "app", password: "secret" }),
  "a URL": (port) => `redis://app:secret@127.0.0.1:${port}/3`,
};

describe.each(Object.entries(CLIENTS))("%s", (_, make) => {
  test("gives the address, login and database of the locks", async () => {
    const [server] = servers.servers;
    const redlock = new Redlock([make(server?.port ?? 0)], SETTINGS);
    const lock = await redlock.acquire(["r"], 60_000);
    await server?.client.select(3);
    expect(await server?.client.get("r")).toBe(lock.value);
    expect(String(await server?.client.client("LIST"))).toContain("user=app");
    await server?.client.select(0);
    await redlock.quit();
  });
});

describe("a node-redis client with TLS", () => {
  test.each<[string, (options: object) => GivenClient]>([
    ["4", createClient4],
    ["5", createClient],
    ["6", createClient6],
  ])("%s is connected to with its certificate", async (_version, create) => {
    const ca = readFileSync(join(folder, "certificate.pem"));
    const client = create({ url: `rediss://localhost:${tlsPort}`, socket: { tls: true, ca } });
    const redlock = new Redlock([client], SETTINGS);
    expect((await redlock.tryAcquire(["r"], 60_000)).kind).toBe("acquired");
    await redlock.quit();
    const untrusting = new Redlock([`rediss://localhost:${tlsPort}`], SETTINGS);
    const errors: Error[] = [];
    untrusting.on("error", (error) => errors.push(error));
    await until(() => errors.length > 0, "the certificate to be refused");
    expect(errors[0]?.message).toMatch(/certificate/);
    await untrusting.quit();
  });
});

/** Version 3 has no types, and connects at once. */
function createClient3(): unknown {
  const require = createRequire(import.meta.url);
  const client = require("redis-3").createClient({ port: servers.servers[0]?.port });
  onTestFinished(() => client.end(false));
  return client;
}

const SENTINELS = { name: "main", sentinelRootNodes: [] };
const METHODS = { sendCommand() {}, duplicate() {}, quit() {}, QUIT() {}, SELECT() {}, on() {} };

describe("refuses, with the way to go on,", () => {
  test.each<[string, () => unknown, string]>([
    [
      "ioredis-mock",
      () => new RedisMock(),
      "instead of ioredis-mock, use createTestRedlock of redlock-console/testing",
    ],
    ["a mocked Cluster", () => new RedisMock.Cluster([]), "use createTestRedlock"],
    ["a cluster of node-redis", () => createCluster({ rootNodes: [] }), "for Redis Cluster, use an ioredis Cluster"],
    ["a Sentinel client of node-redis 5", () => createSentinel(SENTINELS), "or a sentinel:// URL"],
    ["a Sentinel client of node-redis 6", () => createSentinel6(SENTINELS), "or a sentinel:// URL"],
    ["a pool", () => createClientPool(), "instead of a pool, pass a client from createClient()"],
    ["node-redis 3", createClient3, "instead of a client of redis 3, pass its URL"],
    ["the callback interface of node-redis", () => createClient().legacy(), "pass the client itself"],
    ["a look-alike of node-redis", () => ({ ...METHODS, isOpen: true, options: {} }), "pass the client itself"],
    ["a look-alike of ioredis", () => ({ ...METHODS, status: "ready", options: {} }), "pass the client itself"],
    [
      "a client whose port another client may have overwritten",
      () => {
        const socket = {};
        return ["redis://127.0.0.1", "redis://127.0.0.2:1"].map((url) => createClient({ url, socket }))[0];
      },
      "needs a port in its URL",
    ],
    [
      "null",
      () => null,
      "each client must be an ioredis client, a client of the package redis, or the URL of a master",
    ],
  ])("%s", (_, make, message) => {
    const construct = () => new Redlock([make() as GivenClient]);
    expect(construct).toThrow(TypeError);
    expect(construct).toThrow(message);
  });
});
