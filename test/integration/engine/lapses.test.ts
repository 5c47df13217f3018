import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, type TestContext, test } from "vitest";
import { buildServerShim, type ServerShim } from "@/lib/embedded";
import { asToken, RedlockEngine } from "@/lib/engine/core";
import { Guard, membersOf, systemClock, systemRandom } from "@/lib/engine/redis";
import { createMasters, type MasterNode } from "@/lib/masters";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { skipWithoutShim } from "../../support/skip";
import { until } from "../../support/until";

// What the marker of a node does not show, since the server is the same one and the marker is there: whoever notices it begins a quarantine.

const TTL_MS = 60_000;

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function servers(count: number, environment?: Readonly<Record<string, string>>): Promise<readonly TestServer[]> {
  const started = await startRedisServers(count, ["--repl-diskless-sync-delay", "0"], environment);
  closers.push(started.stop);
  return started.servers;
}

/** One clock for all servers that are started with its environment. Skips the test without a C compiler. */
async function buildShim(context: TestContext): Promise<ServerShim> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-lapses-"));
  closers.push(() => rmSync(folder, { recursive: true, force: true }));
  const build = await buildServerShim(folder);
  return build.kind === "unavailable" ? skipWithoutShim(context, build.reason) : build.forServer("clock");
}

/** A client of these servers as its whole membership. */
function clientOf(of: readonly TestServer[], maxTtlMs = TTL_MS) {
  const urls = of.map(({ url }) => url);
  const guard = new Guard({ mode: "full", maxTtlMs, members: membersOf(urls) });
  const masters = createMasters(urls, { nodeTimeoutMs: 1000, probeEveryMs: 100, guard });
  closers.push(() => Promise.all(masters.map((master) => master.close())));
  const settings = { nodeTimeoutMs: 1000, retryCount: 0 };
  return {
    guard,
    masters,
    redlock: new RedlockEngine(masters, { clock: systemClock, random: systemRandom, settings }),
  };
}

async function voting(masters: readonly MasterNode[]): Promise<void> {
  const isKnown = () => masters.every((master) => master.status().condition === "quarantined");
  await until(isKnown, "every node to be known");
  await Promise.all(masters.map((master) => master.bootstrap()));
}

test("a node that evicted keys is kept out when it evicts no more", async () => {
  const [server, ...none] = await servers(1);
  if (server === undefined || none.length > 0) throw new Error("not one server");
  const { masters, redlock } = clientOf([server]);
  await voting(masters);
  await redlock.acquire(["r"], TTL_MS);
  await server.client.config("SET", "maxmemory-policy", "volatile-lru");
  await server.client.config("SET", "maxmemory", "1");
  await until(() => masters[0]?.status().condition === "unsafe", "the policy to be noticed");
  await expect(server.client.set("other", "x")).rejects.toThrow("OOM");
  expect(await server.client.exists("r")).toBe(0);
  await server.client.config("SET", "maxmemory", "0");
  await server.client.config("SET", "maxmemory-policy", "noeviction");
  await until(() => masters[0]?.status().condition === "quarantined", "the quarantine");
  expect(masters[0]?.status().quarantineReason).toContain("evicted keys");
  expect((await redlock.tryAcquire(["r"], 1000)).kind).toBe("not_acquired");
});

test("a master that was a replica for a while, and has another's keys, is kept out", async () => {
  const [master, copy] = await servers(2);
  if (master === undefined || copy === undefined) throw new Error("not two servers");
  const { masters, redlock } = clientOf([master]);
  await voting(masters);
  const follow = async (one: TestServer, other: TestServer) => {
    await one.client.replicaof("127.0.0.1", other.port);
    const isLinked = async () => (await one.client.info("replication")).includes("master_link_status:up");
    await until(isLinked, "the copy");
    await one.client.replicaof("NO", "ONE");
  };
  await follow(copy, master);
  await redlock.acquire(["r"], TTL_MS);
  await follow(master, copy);
  expect(await master.client.exists("r")).toBe(0);
  await until(() => masters[0]?.status().condition === "quarantined", "the quarantine");
  expect(masters[0]?.status().quarantineReason).toContain("replica");
});

test("a quarantine begins anew when the clock it ends by is put forward, though nobody can say whose was wrong", async (context) => {
  const shim = await buildShim(context);
  shim.stepClock(-3_600_000);
  const { masters, redlock } = clientOf(await servers(1, shim.env));
  await until(() => (masters[0]?.status().quarantinedForMs ?? 0) > 0, "the quarantine of a first use");
  shim.stepClock(0);
  await until(() => /clock/.test(masters[0]?.status().quarantineReason ?? ""), "another one");
  expect(masters[0]?.status().quarantinedForMs).toBeGreaterThan(TTL_MS / 2);
  expect((await redlock.tryAcquire(["r"], 1000)).kind).toBe("not_acquired");
});

test("a machine that slept, or all clocks put right together, costs no node its vote", async (context) => {
  const shim = await buildShim(context);
  const all = await servers(5, shim.env);
  const first = clientOf(all).masters;
  await voting(first);
  const masters = [...first, ...clientOf(all).masters];
  await until(() => masters.every((master) => master.status().condition === "admitted"), "every node to vote");
  const seen = new Set<string>();
  for (const master of masters) master.onChange(() => seen.add(master.status().condition));
  shim.stepClock(3_600_000);
  const isRead = (master: MasterNode) => {
    const { clockOffsetMs, refusesGrants, condition } = master.status();
    return (clockOffsetMs ?? 0) > 3_000_000 && refusesGrants === null && condition !== "clock";
  };
  await until(() => masters.every(isRead), "every clock to be read again");
  for (const [index, master] of masters.entries()) {
    const request = { resources: [`slept ${index}`], token: asToken("s".repeat(40)), ttlMs: 5000 };
    expect((await master.acquire({ ...request, isCancelled: () => false })).kind).toBe("granted");
  }
  expect([...seen]).not.toContain("quarantined");
});

test("a lock is acquired again although a node whose clock went back an hour keeps its key", async (context) => {
  const shim = await buildShim(context);
  const all = [...(await servers(4)), ...(await servers(1, shim.env))];
  const [late, ttlMs] = [all[4], 1500];
  const { masters, redlock } = clientOf(all, ttlMs);
  await voting(masters);
  await redlock.acquire(["stuck"], ttlMs);
  await until(async () => (await late?.client.exists("stuck")) === 1, "the key on the last node");
  shim.stepClock(-3_600_000);
  await until(() => masters[4]?.status().condition === "clock", "the clock to be noticed");
  await until(
    async () => (await redlock.tryAcquire(["stuck"], ttlMs)).kind === "acquired",
    "the lock to be acquired again",
  );
  expect(await late?.client.pttl("stuck")).toBeGreaterThan(3_000_000);
});

test("who is always given fair votes learns all the same how long others' locks are", async () => {
  const all = await servers(1);
  const ttlMs = 2000;
  const { guard, masters, redlock } = clientOf(all, ttlMs);
  await voting(masters);
  const other = clientOf(all, ttlMs);
  await until(() => other.masters[0]?.status().condition === "admitted", "the other client to be ready");
  await (await other.redlock.acquire(["long"], 3 * ttlMs)).release();
  await until(async () => {
    await (await redlock.acquire(["mine"], 1000, { fair: true, waitMs: 5000 })).release();
    return guard.knownTtlMs === 3 * ttlMs;
  }, "the longest TTL to be known");
});

test("without the guard a node that may have lost locks votes on, and says so", async () => {
  const [server] = await servers(1);
  if (server === undefined) throw new Error("no server");
  const [master] = createMasters([server.url], { nodeTimeoutMs: 1000, probeEveryMs: 100 });
  if (master === undefined) throw new Error("no master");
  closers.push(() => master.close());
  await server.client.set("r", "x");
  const isWell = () => master.status().keys === 1 && master.status().faults.length === 0;
  await until(isWell, "the node to be known, without a fault");
  await server.client.flushall();
  await until(() => master.status().faults.length > 0, "the flush to be told of");
  expect(master.status()).toMatchObject({ condition: "admitted", faults: [expect.stringMatching(/^Flushed/)] });
  await server.client.set("r", "x");
  await until(() => master.status().keys === 1, "the new key to be counted");
  await server.restart();
  await until(() => /^Restarted/.test(master.status().faults.join()), "the restart to be told of");
});
