// biome-ignore lint/style/noRestrictedImports: the delay is the idle time after which the engine checks its nodes again
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster, Redis } from "ioredis";
import { afterAll, expect, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { MasterWorld } from "../../support/engine/test-master";
import { until } from "../../support/until";

/** A call waits for a tenth of it, which is less than the 5s after which any silent socket is closed. */
const TTL_MS = 30_000;
const world = new MasterWorld();
afterAll(() => world.clear());

async function start(kind: string) {
  const server = await world.server(...(kind === "Cluster" ? ["--cluster-enabled", "yes"] : []));
  const link = await world.proxy(server);
  const address = { host: "127.0.0.1", port: link.port };
  if (kind === "Cluster") {
    await server.client.config("SET", "cluster-announce-ip", address.host, "cluster-announce-port", address.port);
    await server.client.call("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
    await until(async () => String(await server.client.cluster("INFO")).includes("state:ok"), "the cluster");
  }
  const client = kind === "URL" ? link.url : kind === "Cluster" ? new Cluster([address]) : new Redis(address);
  const redlock = new Redlock([client], { retryCount: 0 });
  world.adopt({ close: () => redlock.quit() });
  return { server, link, redlock, lock: await redlock.acquire("held", TTL_MS) };
}

test.concurrent.each([
  ["URL", 0],
  ["URL", 4000],
  ["Redis", 4000],
  ["Cluster", 0],
])("calls through a %s succeed after a NAT has dropped connections that were idle for %i ms", async (kind, idleMs) => {
  const { server, link, redlock, lock } = await start(kind);
  await sleep(idleMs);
  link.holdExisting("requests");
  expect(await redlock.using("job", TTL_MS, async () => "ran")).toBe("ran");
  link.holdExisting("requests");
  await lock.extend(TTL_MS);
  link.holdExisting("requests");
  await lock.release();
  await until(async () => (await server.client.exists("held")) === 0, "the release");
});

test.concurrent("a server that pauses its writes keeps the connection", async () => {
  const { server, redlock } = await start("URL");
  const [id] = /^id=\d+ (?=.*cmd=eval)/m.exec(String(await server.client.client("LIST"))) ?? [];
  await server.client.call("CLIENT", "PAUSE", 800, "WRITE");
  await redlock.acquire("job", TTL_MS);
  expect(await server.client.client("LIST")).toContain(id);
});
