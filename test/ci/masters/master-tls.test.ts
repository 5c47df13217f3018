import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { createServer } from "node:tls";
import { Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { parseNodeUrl } from "@/lib/engine/redis/node-api";
import { MasterWorld, RELEASE, request, untilState } from "../../support/engine/test-master";
import { Authority, type Certificate, tlsArguments } from "../../support/servers/certificates";
import { freePort } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
const [ca, stranger] = [new Authority(), new Authority()];
let client: Certificate;

beforeAll(() => {
  client = ca.issue("client");
});
afterEach(() => world.clear());
afterAll(() => {
  for (const authority of [ca, stranger]) authority.remove();
});

/** A server with a port for TLS beside the plain one of `server.port`. */
async function tlsServer(certificate: Certificate, clients: "yes" | "no" = "no") {
  const port = await freePort();
  const server = await world.server(...tlsArguments(port, certificate, ca, clients));
  return { server, port, host: `127.0.0.1:${port}` };
}

async function faultOf(url: string, words: RegExp): Promise<string> {
  const node = world.master(url);
  const fault = () => node.status().faults[0] ?? "";
  await until(() => words.test(fault()), `a fault that matches ${words}`);
  expect(node.status()).toMatchObject({ state: "down", isVoting: false });
  return fault();
}

describe("a master with TLS", () => {
  test("votes and is read with an own CA and a client certificate", async () => {
    const { server, host } = await tlsServer(ca.issue("server"), "yes");
    const url = `rediss://${host}?cacert=${ca.cert}&cert=${client.cert}&key=${client.key}#a`;
    const node = world.master(url);
    await untilState(node, "up");
    expect(node).toMatchObject({ id: "a", address: host });
    expect(await node.acquire(request())).toEqual({ kind: "granted" });
    expect(await node.read(["r"])).toMatchObject({ kind: "readings", readings: [{ type: "string" }] });
    expect(await node.release(RELEASE)).toEqual({ kind: "released" });
    expect(await server.client.exists("r")).toBe(0);
    const redlock = new Redlock([url]);
    const lock = await redlock.acquire(["r"], 10_000);
    expect(await server.client.get("r")).toBe(lock.value);
    await redlock.quit();
  });

  test("whose certificate lacks its host name is identified by servername or fingerprint", async () => {
    const certificate = ca.issue("private", { names: "DNS:redis.internal" });
    const { fingerprint256 } = new X509Certificate(readFileSync(certificate.cert));
    const { host } = await tlsServer(certificate);
    const url = `rediss://${host}?cacert=${ca.cert}`;
    for (const option of ["servername=redis.internal", `fingerprint=${fingerprint256}`]) {
      await untilState(world.master(`${url}&${option}`), "up");
      await faultOf(`rediss://${host}?cacert=${stranger.cert}&${option}`, /unknown CA/);
    }
    await faultOf(`rediss://${host}?servername=redis.internal`, /unknown CA/);
    const pinned = world.master(`rediss://${host}?fingerprint=${fingerprint256}`);
    await untilState(pinned, "up");
    expect(await pinned.acquire(request())).toEqual({ kind: "granted" });
    await faultOf(`${url}&servername=other.internal`, /not for other\.internal/);
    await faultOf(`${url}&servername=redis.internal&fingerprint=${"0".repeat(64)}`, /has the fingerprint/);
  });

  test("that is a cluster member may have the certificate of the URL's host, but no other", async () => {
    const [port, certificate] = [await freePort(), ca.issue("cluster", { names: "DNS:localhost" })];
    const settings = "--cluster-enabled yes --tls-cluster yes --cluster-announce-ip 127.0.0.1".split(" ");
    const { client } = await world.server(...tlsArguments(port, certificate, ca, "no"), ...settings);
    await client.call("CLUSTER", "ADDSLOTS", ...Array(16_384).keys());
    const node = world.master(`rediss://localhost:${port}?cacert=${ca.cert}`);
    await expect
      .poll(() => node.status(), { timeout: 10_000 })
      .toMatchObject({ state: "up", shards: [{ address: `127.0.0.1:${port}`, problem: null }] });

    const other = ca.issue("other", { names: "DNS:other.example" });
    await client.config("SET", "tls-cert-file", other.cert, "tls-key-file", other.key);
    await client.call("CLIENT", "KILL", "TYPE", "normal");
    await expect.poll(() => node.status().faults.join(), { timeout: 10_000 }).toMatch(/not for 127.0.0.1.*servername=/);
  });

  test("receives no password or command unless it has the pinned certificate", async ({ onTestFinished }) => {
    const cert = readFileSync(client.cert);
    let received = "";
    let closed = 0;
    const server = createServer({ cert, key: readFileSync(client.key) }, (socket) => {
      socket.on("error", () => socket.destroy());
      socket.on("data", (bytes) => {
        received += bytes;
      });
    });
    server.on("connection", (socket) => socket.once("close", () => closed++));
    const port = await freePort();
    await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    const url = `rediss://ops:secret@127.0.0.1:${port}/2?fingerprint=`;
    await faultOf(url + "0".repeat(64), /has the fingerprint/);
    await until(() => closed >= 4, "repeated attempts");
    expect(received).toBe("");
    world.master(url + new X509Certificate(cert).fingerprint256);
    await until(() => received.includes("secret"), "the login with the correct fingerprint");
  });

  test("throws no uncaught error if it is closed during the handshake", async () => {
    const certificate = ca.issue("closing");
    const { host } = await tlsServer(certificate);
    const { fingerprint256 } = new X509Certificate(readFileSync(certificate.cert));
    for (const option of [`cacert=${ca.cert}`, `fingerprint=${fingerprint256}`, `fingerprint=${"0".repeat(64)}`]) {
      const { connect } = parseNodeUrl(`rediss://${host}?${option}`);
      for (let attempt = 0; attempt < 20; attempt++) {
        const redis = new Redis({ ...connect, retryStrategy: () => null }).on("error", () => {});
        const ended = new Promise((resolve) => redis.once("end", resolve));
        await once(redis, "connecting");
        redis.disconnect();
        await ended;
      }
    }
  });

  test("is connected to with the renewed certificate, without a restart", async () => {
    const { server, host } = await tlsServer(ca.issue("server"), "yes");
    const own = ca.issue("renewed", { isExpired: true });
    const node = world.master(`rediss://${host}?cacert=${ca.cert}&cert=${own.cert}&key=${own.key}`);
    await until(() => /^The client certificate has expired/.test(node.status().faults[0] ?? ""), "the refusal");
    copyFileSync(client.key, own.key);
    copyFileSync(client.cert, own.cert);
    await untilState(node, "up");
    expect(await node.acquire(request())).toEqual({ kind: "granted" });
    expect(await server.client.exists("r")).toBe(1);
  });
});

describe("a connection that cannot be made says why, and what to do", () => {
  const trusted = () => `?cacert=${ca.cert}`;

  test("an expired certificate", async () => {
    const { host } = await tlsServer(ca.issue("old", { isExpired: true }));
    const fault = await faultOf(`rediss://${host}${trusted()}`, /certificate/);
    expect(fault).toBe("Its certificate has expired (CERT_HAS_EXPIRED): renew the server certificate.");
  });

  test("an unknown CA, and no CA", async () => {
    const { host } = await tlsServer(ca.issue("server"));
    for (const options of ["", `?cacert=${stranger.cert}`]) {
      const fault = await faultOf(`rediss://${host}${options}`, /certificate/);
      expect(fault).toMatch(
        /^Its certificate is signed by an unknown CA \(.*\): set cacert in its URL.* REDLOCK_TLS_CA if the URL has no/,
      );
    }
  });

  test("another name in the certificate", async () => {
    const { host } = await tlsServer(ca.issue("elsewhere", { names: "DNS:redis.example" }));
    const fault = await faultOf(`rediss://${host}${trusted()}`, /certificate/);
    expect(fault).toMatch(/^Its certificate is for DNS:redis\.example, not for 127\.0\.0\.1 .*: add \?servername=NAME/);
  });

  test("no client certificate, and one of another CA", async () => {
    const { host } = await tlsServer(ca.issue("server"), "yes");
    expect(await faultOf(`rediss://${host}${trusted()}`, /certificate/)).toMatch(
      /^It requires a client certificate .*: set a valid certificate as cert and key in its URL.* if the URL has no/,
    );
    const own = stranger.issue("client");
    const fault = await faultOf(`rediss://${host}${trusted()}&cert=${own.cert}&key=${own.key}`, /certificate/);
    expect(fault).toMatch(/^It does not accept the CA of the client certificate/);
  });

  test("a port without TLS, and a TLS port without rediss://", async () => {
    const { server, host } = await tlsServer(ca.issue("server"));
    expect(await faultOf(`rediss://127.0.0.1:${server.port}${trusted()}`, /TLS/)).toMatch(
      /^Its port does not use TLS .*: connect to its tls-port, or use redis:\/\/ in its URL/,
    );
    expect(await faultOf(`redis://${host}`, /TLS/)).toBe(
      "Connection closed before any reply, probably by a proxy such as twemproxy or by a TLS port: connect to Redis directly, or use rediss:// in its URL for TLS.",
    );
  });

  test("a file that is gone", async () => {
    const { host } = await tlsServer(ca.issue("server"));
    const fault = await faultOf(`rediss://${host}?cacert=/missing/ca.pem`, /cannot be read/);
    expect(fault).toMatch(/^Its `cacert` cannot be read \(ENOENT: no such file.*correct the file/);
  });
});
