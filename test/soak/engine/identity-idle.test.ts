import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
// biome-ignore lint/style/noRestrictedImports: the tests are about periods in which nothing happens
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { test } from "vitest";
import {
  clientChannel,
  fingerprintOf,
  parseRecord,
  parseReply,
  Redlock,
  recordKey,
  replyChannel,
} from "@/lib/engine/redis";

import { Rig } from "../../support/parity/rig";

const PATIENT = { timeout: 10_000 };

test.concurrent("an idle holder replies without resuming its probes, and records a close", async ({
  expect,
  onTestFinished,
}) => {
  const { port, client } = await new Rig("engine", "", onTestFinished).server();
  const listener = new Redis({ port });
  onTestFinished(() => listener.disconnect());
  const [redlock, closing] = ["idle", "closing"].map(
    // With the default guard, a holder is never idle: it checks its keys.
    (clientName) => new Redlock([new Redis({ port })], { clientName, guard: { mode: "off" } }),
  ) as [Redlock, Redlock];
  onTestFinished(() => redlock.quit());
  const { value, signal } = await redlock.acquire(["held"], 600_000);
  const closingId = (await closing.acquire(["left"], 600_000)).value.slice(0, 12);
  const channel = clientChannel(value.slice(0, 12));
  await sleep(30_000);

  for (const type of ["normal", "pubsub"]) await client.call("CLIENT", "KILL", "TYPE", type);
  await expect.poll(() => client.pubsub("NUMSUB", channel), PATIENT).toEqual([channel, 1]);
  // A holder reconnects and repeats its handshake, since the server may have restarted.
  await sleep(3000);
  await client.config("RESETSTAT");
  await listener.subscribe(replyChannel("test"));
  for (const id of ["first", "second"]) {
    const reply = new Promise((resolve) => listener.once("message", (_, message) => resolve(message)));
    await client.publish(channel, JSON.stringify({ kind: "report", id, replyTo: "test" }));
    expect(parseReply(await reply)).toMatchObject({ id, holdCount: 1 });
  }
  await sleep(5000);
  expect(await client.info("commandstats")).not.toMatch(/cmdstat_(info|time|eval|ping|script|dbsize)/);

  await closing.quit();
  expect(parseRecord(await client.get(recordKey(closingId)), closingId)?.closedAt).toBeGreaterThan(0);
  await client.del("held");
  await client.publish(channel, JSON.stringify({ kind: "verify", id: "notice", fingerprint: fingerprintOf(value) }));
  await expect.poll(() => signal.aborted, PATIENT).toBe(true);
}, 90_000);

test.concurrent("an active client restores its record after FLUSHALL", async ({ expect, onTestFinished }) => {
  const { port, client } = await new Rig("engine", "", onTestFinished).server();
  const redlock = new Redlock([new Redis({ port })]);
  onTestFinished(() => redlock.quit());
  const id = (await redlock.acquire(["flushed"], 60_000)).value.slice(0, 12);
  await expect.poll(() => client.get(recordKey(id)), PATIENT).toContain('"subscribed"');
  await client.flushall();
  await expect.poll(() => redlock.using(["next"], 10_000, () => client.exists(recordKey(id))), PATIENT).toBe(1);
});

test.concurrent("behind twemproxy a client has a name and no subscription", async ({ expect, onTestFinished }) => {
  const rig = new Rig("engine", "", onTestFinished);
  const server = await rig.server();
  const client = new Redis({
    port: await rig.twemproxy(server),
    protocol: 2,
    enableReadyCheck: false,
    disableClientInfo: true,
  });
  const redlock = new Redlock([client], { clientName: "proxied" });
  onTestFinished(() => redlock.quit());
  const lock = await redlock.acquire(["proxied"], 60_000);
  const id = lock.value.slice(0, 12);
  await expect
    .poll(async () => parseRecord(await server.client.get(recordKey(id)), id), PATIENT)
    .toMatchObject({ subscription: "unavailable" });
  expect((await redlock.inspect("proxied")).holder?.client?.name).toBe("proxied");
  expect((await lock.release()).kind).toBe("released");
});

test.concurrent("a client whose first subscription was dropped subscribes after a restart", async (context) => {
  const { expect, onTestFinished } = context;
  const server = await new Rig("engine", "", onTestFinished).server();
  let isDying = true;
  const proxy = createServer((socket) => {
    socket.on("data", (data) => isDying && data.includes("\nsubscribe\r") && socket.destroy());
    pipeline(socket, connect(server.port, "127.0.0.1"), socket, () => socket.destroy());
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const redlock = new Redlock([new Redis({ port: (proxy.address() as AddressInfo).port }).on("error", () => {})]);
  onTestFinished(() => redlock.quit().then(() => void proxy.close()));
  const key = recordKey((await redlock.acquire(["dropped"], 60_000)).value.slice(0, 12));
  await expect.poll(() => server.client.get(key), PATIENT).toContain('"unavailable"');
  isDying = false;
  await server.restart();
  await expect.poll(() => server.client.get(key), PATIENT).toContain('"subscribed"');
});
