import { createRequire } from "node:module";
import { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { TIMING_ERROR_MS } from "@/lib/contract";
import { Redlock } from "@/lib/engine/package";
import { systemClock } from "@/lib/engine/redis";
import { IncidentLog } from "@/lib/locks";
import { createMasters } from "@/lib/masters";
import { inventoryOver } from "../../support/locks/inventory-over";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";

const NodeRedlock = createRequire(import.meta.url)("redlock-5").default;
const LOCK = "lock:payroll";
const TTL_MS = 300_000;
const PATIENT = { timeout: 20_000 };
/** With its default guard, the engine reclaims a lock after a restart, and notices other losses itself. */
const UNGUARDED = { guard: { mode: "off" } };
const CACHE = ["--maxmemory", "4mb", "--maxmemory-policy", "volatile-lru"];

async function startServers(count: number, args: readonly string[] = []) {
  const { servers, stop } = await startRedisServers(count, args);
  onTestFinished(stop);
  return servers as [TestServer, ...TestServer[]];
}

async function watch(urls: readonly string[], notifiesHolders = true) {
  const masters = createMasters(urls);
  const incidents = new IncidentLog({ clock: systemClock, wallClock: Date.now });
  const inventory = inventoryOver(masters, {
    incidents,
    notifiesHolders,
    isShared: true,
    listsEverything: false,
    patterns: ["lock:*"],
  });
  onTestFinished(async () => {
    inventory.stop();
    await Promise.all(masters.map((master) => master.close()));
  });
  await expect.poll(() => masters.every((master) => master.status().runId), PATIENT).toBe(true);
  await inventory.start();
  const holds = async () => (await inventory.lookup.listHolds(LOCK)).holds.filter(({ kind }) => kind === "hold");
  return { inventory, incidents, holds, detail: () => inventory.lookup.detail(LOCK) };
}

async function fillMemory({ client }: TestServer) {
  for (let index = 0; await client.exists(LOCK); index += 1)
    await client.set(`cache:${index}`, "x".repeat(100_000), "EX", 600);
}

describe.each(["engine", "node-redlock"])("%s", { timeout: 60_000 }, (library) => {
  const isEngine = library === "engine";

  async function hold(
    servers: readonly TestServer[],
    { url = "", options = {}, settings = {}, notifies = true, before = async () => {} } = {},
  ) {
    const console = await watch(url ? [url] : servers.map((each) => each.url), notifies);
    const acquire = (settings = {}) => {
      const clients = servers.map(({ port }) => new Redis({ port, ...options }).on("error", () => {}));
      onTestFinished(() => {
        for (const client of clients) client.disconnect();
      });
      return new (isEngine ? Redlock : NodeRedlock)(clients, settings).acquire([LOCK], TTL_MS);
    };
    await before();
    const lock = await acquire(settings);
    await expect.poll(console.holds, PATIENT).toMatchObject([{ end: null }]);
    return { ...console, lock, acquire };
  }

  async function expectLoss(held: Awaited<ReturnType<typeof hold>>, lostBy: string, cause: string, cure: RegExp) {
    const { holds, detail, inventory, incidents, lock, acquire } = held;
    await expect.poll(holds, PATIENT).toMatchObject([{ end: "lost", lostBy }]);
    if (isEngine) await expect.poll(() => lock.signal.aborted, PATIENT).toBe(true);
    const lost = await detail();
    expect(lost).toMatchObject({
      status: "lost",
      severity: "warning",
      advice: { reason: expect.stringMatching(cure) },
    });
    expect(lost.holderValidityMs).toBeGreaterThan(TTL_MS - 60_000);
    const events = lostBy === "deletion" ? [] : [{ kind: lostBy, lost: 1, holds: [{ resource: LOCK }] }];
    await expect.poll(() => inventory.serverEvents.list(), PATIENT).toMatchObject(events);

    const startedAt = Date.now();
    // The restart guard would keep the second client out.
    const second = await acquire(UNGUARDED);
    await expect
      .poll(() => incidents.list(), PATIENT)
      .toMatchObject([{ cause: { kind: cause }, oldHolderActiveAt: undefined }]);
    await second.release();
    await expect.poll(() => incidents.list()[0]?.second.heldUntil, PATIENT).toBeDefined();
    // An upper bound counts from the earliest possible start.
    expect(incidents.list()[0]?.overlapMs).toBeLessThanOrEqual(Date.now() - startedAt + TIMING_ERROR_MS);
    if (!isEngine && lost.n === 1) return;
    await lock.release().catch(() => {});
    await expect.poll(detail, PATIENT).toMatchObject({ status: "free", holderValidityMs: 0 });
  }

  test.each([
    [1, []],
    [1, ["--save", "3600 1"]],
    [5, []],
  ])("an empty restart loses the lock: %d nodes %j", async (count, args) => {
    const servers = await startServers(count, args);
    const held = await hold(servers, { settings: UNGUARDED });
    await Promise.all(servers.slice(0, 3).map((server) => server.restart()));
    await expectLoss(held, "restart", "restarted", /appendfsync/);
  });

  test.each(["restart", "flush"])("with two of five down, a %s of a third loses the lock", async (lostBy) => {
    const servers = await startServers(5);
    const down = servers.slice(3);
    const { holds, detail, lock, inventory } = await hold(servers, {
      options: { maxRetriesPerRequest: 0 },
      settings: lostBy === "restart" ? UNGUARDED : {},
      before: async () => void (await Promise.all(down.map((server) => server.kill()))),
    });
    await (lostBy === "restart" ? servers[0].restart() : servers[0].client.flushall());
    await expect.poll(holds, PATIENT).toMatchObject([{ end: "lost", lostBy }]);
    await expect.poll(detail, PATIENT).toMatchObject({ status: "lost" });
    expect((await detail()).holderValidityMs).toBeGreaterThan(TTL_MS - 60_000);
    await expect.poll(() => inventory.serverEvents.list(), PATIENT).toMatchObject([{ kind: lostBy, lost: 1 }]);
    expect((await detail()).advice.reason).toContain("when the nodes that are down return");
    await Promise.all(down.map((server) => server.restart()));
    if (isEngine) await expect.poll(() => lock.signal.aborted, PATIENT).toBe(true);
  });

  test("a flush loses the lock, but not that of another database", async () => {
    const [server] = await startServers(1);
    const held = await hold([server]);
    await server.client.multi().select(1).flushdb().select(0).exec();
    await expect.poll(async () => (await held.holds()) && held.inventory.progress.scan().complete, PATIENT).toBe(1);
    expect(await held.holds()).toMatchObject([{ end: null }]);
    await server.client.flushdb();
    await expectLoss(held, "flush", "flushed", /another database/);
  });

  test("a failover before replication loses the lock", async () => {
    const [primary] = await startServers(1, ["--repl-diskless-sync-delay", "0"]);
    await startServers(1, ["--replicaof", `127.0.0.1 ${primary.port}`]);
    await primary.client.set("synced", 1);
    await primary.client.wait(1, 10_000);
    const sentinels = new TestSentinels();
    onTestFinished(() => sentinels.stop());
    const group = await sentinels.start("main", [primary]);
    await untilReady(group, "main");
    const port = group[0]?.port;
    const held = await hold([primary], {
      url: `sentinel://127.0.0.1:${port}/main`,
      settings: UNGUARDED,
      options: { name: "main", sentinels: [{ host: "127.0.0.1", port }] },
      before: async () => {
        await primary.client.call("ACL", "SETUSER", "default", "-psync", "-sync");
        await primary.client.call("CLIENT", "KILL", "TYPE", "replica");
      },
    });
    await primary.kill();
    await expectLoss(held, "failover", "failover", /independent masters/);
  });

  test("an eviction is a loss only if the client reports its lock", async () => {
    const [server] = await startServers(1, CACHE);
    const held = await hold([server]);
    await fillMemory(server);
    await server.client.config("SET", "maxmemory", "64mb");
    if (isEngine) return expectLoss(held, "eviction", "evicted", /noeviction/);
    await expect.poll(held.holds, PATIENT).toMatchObject([{ end: "released", mayBeLostBy: "eviction" }]);
    expect(await held.detail()).toMatchObject({ severity: null });
  });

  test("a deletion is a loss only if the client reports its lock", async () => {
    const [server] = await startServers(1);
    const held = await hold([server]);
    await server.client.del(LOCK);
    if (isEngine) return expectLoss(held, "deletion", "deleted", /compare the token/);
    await expect.poll(held.holds, PATIENT).toMatchObject([{ end: "released", lostBy: null }]);
  });

  test("a release that waits for a restart with persistence is no loss", async () => {
    const [server] = await startServers(1, ["--appendonly", "yes", "--appendfsync", "always"]);
    const { lock, holds, inventory, detail } = await hold([server], {
      options: { retryStrategy: () => 5, maxRetriesPerRequest: null },
    });
    await server.kill();
    await Promise.all([lock.release(), server.restart()]);
    await expect.poll(holds, PATIENT).toMatchObject([{ end: expect.stringMatching(/released|unknown/) }]);
    await expect.poll(() => inventory.serverEvents.list(), PATIENT).toMatchObject([{ kind: "restart", lost: 0 }]);
    expect(await detail()).toMatchObject({ severity: null });
  });

  test("the validity counts down without a quorum", async () => {
    const servers = await startServers(5);
    const { detail, lock } = await hold(servers);
    await Promise.all(servers.slice(2).map((server) => server.kill()));
    await expect.poll(detail, PATIENT).toMatchObject({ verdict: "possibly_held" });
    expect((await detail()).holderValidityMs).toBeCloseTo(TTL_MS, -5);
    // Only a client's report tells a failed renewal from one that the console is cut off from.
    for (const { client } of servers.slice(0, 2)) await client.pexpire(LOCK, 2 * TTL_MS);
    const expectedMs = isEngine ? lock.remaining() : 2 * TTL_MS;
    await expect.poll(async () => (await detail()).holderValidityMs, PATIENT).toBeCloseTo(expectedMs, -5);
    expect((await detail()).advice.nextStep).toMatch(/^Restore at least 1 node/);
  });

  test("a read-only console leaves the holder unaware, which is critical if it reports that", async () => {
    const [server] = await startServers(1);
    const { lock, detail } = await hold([server], { notifies: false, settings: UNGUARDED });
    if (isEngine) await expect.poll(async () => (await detail()).holder?.client?.status, PATIENT).toBe("responsive");
    await server.client.flushall();
    await expect.poll(detail, PATIENT).toMatchObject({ status: "lost", severity: isEngine ? "critical" : "warning" });
    expect(lock.signal?.aborted).toBeFalsy();
  });
});

test("a constant value that is taken again at once after a flush is a second hold", async () => {
  const [{ url, client }] = await startServers(1);
  const { holds, incidents } = await watch([url]);
  await client.set(LOCK, "b:1;", "EX", 86_000);
  await expect.poll(holds, PATIENT).toHaveLength(1);
  await client.pipeline().flushdb().set(LOCK, "b:1;", "EX", 86_400).exec();
  await expect.poll(holds, PATIENT).toMatchObject([{ lostBy: "flush" }, { end: null }]);
  await expect.poll(() => incidents.list(), PATIENT).toMatchObject([{ cause: { kind: "flushed" } }]);
});
