import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ExecutionError, Redlock, ReleaseRequestedError } from "@/lib/engine/compat";
import {
  type ClientCommand,
  type ClientReport,
  clientChannel,
  fingerprintOf,
  parseReply,
  replyChannel,
} from "@/lib/engine/redis";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const TTL_MS = 600_000;

let servers: TestServers;
let admin: Redis;
let replies: Redis;
let redlock: Redlock;
beforeAll(async () => {
  servers = await startRedisServers(1);
  const [server] = servers.servers;
  if (server === undefined) throw new Error("no server");
  admin = server.client;
  replies = admin.duplicate({ enableOfflineQueue: true });
  await replies.subscribe(replyChannel("test"));
  redlock = new Redlock([server.url], { clientName: "billing", retryDelay: 10, retryJitter: 0, nodeTimeoutMs: 5000 });
});
afterAll(async () => {
  replies.disconnect();
  await redlock.quit();
  await servers.stop();
});

/** Sends to the client that the token names. */
function send(token: string, command: ClientCommand, replyTo?: string): Promise<void> {
  const message = JSON.stringify({ ...command, id: randomUUID(), replyTo });
  return until(async () => (await admin.publish(clientChannel(token.slice(0, 12)), message)) > 0, "a subscriber");
}

async function readReport(token: string): Promise<ClientReport> {
  const [[, message]] = await Promise.all([once(replies, "message"), send(token, { kind: "report" }, "test")]);
  return parseReply(message) as ClientReport;
}

test("a retrying acquire is one waiter until it wins", async () => {
  const lock = await redlock.acquire(["a"], TTL_MS);
  const waiting = redlock.acquire(["a"], TTL_MS, { retryCount: -1, label: "next" });
  for (let refusals = 0; refusals < 3; refusals += 1) await once(redlock, "error");
  expect(await readReport(lock.value)).toMatchObject({
    client: { name: "billing" },
    holds: [{ canRequestRelease: false }],
    waits: [{ resources: ["a"], label: "next" }],
  });
  await lock.release();
  const next = await waiting;
  expect(await readReport(lock.value)).toMatchObject({ holds: [{ label: "next" }], waits: [] });
  await next.release();
});

test("a release request aborts the signal of using and leaves the release to it", async () => {
  await redlock.using(["b"], TTL_MS, { label: "job", intent: "leader" }, async (signal) => {
    const token = String(await admin.get("b"));
    await Promise.all([once(signal, "abort"), send(token, { kind: "release", fingerprint: fingerprintOf(token) })]);
    expect(signal.error).toBeInstanceOf(ReleaseRequestedError);
    expect((await readReport(token)).holds).toMatchObject([{ label: "job", intent: "leader" }]);
    expect(await admin.get("b")).toBe(token);
  });
  expect(await admin.get("b")).toBeNull();
});

test("a force-expire aborts the signal of using before its next extension", async () => {
  let error: Error | undefined;
  const run = redlock.using(["c"], TTL_MS, async (signal) => {
    const token = String(await admin.get("c"));
    await admin.del("c");
    await Promise.all([once(signal, "abort"), send(token, { kind: "verify", fingerprint: fingerprintOf(token) })]);
    error = signal.error;
  });
  await expect(run).rejects.toThrow(ExecutionError);
  expect(error).toBeInstanceOf(ExecutionError);
});
