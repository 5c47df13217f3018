import { Redis } from "ioredis";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { nodeId } from "@/lib/engine/core";
import { Clocks } from "@/lib/engine/redis/guard/clocks";
import { Redlock } from "@/lib/engine/redis/redlock";
import { MasterNode } from "@/lib/masters";
import { MasterWorld, OTHER, RELEASE, request } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
afterEach(() => world.clear());

const codes = (node: MasterNode): string[] => (node.status().warnings ?? []).map(({ code }) => code);

async function minimalUser(server: TestServer): Promise<string> {
  await server.client.call("ACL", ..."SETUSER app on >secret ~r +eval +evalsha +exists +get +set +del".split(" "));
  return `redis://app:secret@127.0.0.1:${server.port}`;
}

test("a server that may evict votes with one warning, and reports evictions", async () => {
  const server = await world.server(
    ..."--maxmemory 4mb --maxmemory-policy volatile-lru --rename-command CONFIG".split(" "),
    "",
  );
  const node = await world.connected(server.url);
  expect(await node.probe()).toMatchObject({ condition: "admitted", faults: [], notes: [] });
  expect(codes(node)).toEqual(["eviction_policy"]);
  for (let key = 0; key < 100; key += 1) await server.client.set(`cache:${key}`, "x".repeat(50_000), "EX", 600);
  await until(() => codes(node).includes("keys_evicted"), "the eviction warning");
  expect(node.status().refusesGrants).toBeNull();
  expect(await node.acquire(request())).toEqual({ kind: "granted" });
});

test("a user with only node-redlock's commands acquires, excludes, extends and releases", async () => {
  const server = await world.server();
  const node = world.master(await minimalUser(server));
  await until(() => node.status().isVoting, "the vote");
  expect(await node.acquire(request())).toEqual({ kind: "granted" });
  expect(await node.acquire(request({ token: OTHER }))).toMatchObject({ kind: "refused" });
  expect(await node.extend(request({ token: OTHER }))).toMatchObject({ kind: "refused" });
  expect(await node.release({ ...RELEASE, token: OTHER })).toMatchObject({ kind: "refused" });
  expect(await node.extend(request({ ttlMs: 600_000 }))).toEqual({ kind: "extended" });
  expect(await server.client.pttl("r")).toBeGreaterThan(60_000);
  expect(await node.release(RELEASE)).toEqual({ kind: "released" });
  expect(node.status().warnings).toEqual([
    { code: "check_unavailable", message: expect.stringMatching(/INFO.*TIME.*PTTL/) },
  ]);
});

test("without PTTL, a shorter extension does not end the key before the lock's validity", async () => {
  const server = await world.server();
  const redlock = new Redlock([await minimalUser(server)], { nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  const lock = await redlock.acquire(["r"], 600_000);
  await lock.extend(10_000);
  expect(await server.client.pttl("r")).toBeGreaterThan(500_000);
  await lock.release();
});

test("a constant clock offset is a warning", async () => {
  const { port } = await world.server();
  const clocks = new Clocks();
  const now = performance.now();
  const reading = { ms: Date.now() - now - 60_000, errorMs: 1, exchange: { sentAt: now, receivedAt: now } };
  for (const id of ["b", "c"]) clocks.report(nodeId(id), reading);
  const node = new MasterNode({
    id: nodeId("a"),
    address: "a",
    database: 0,
    createClient: (safe) => new Redis({ port, ...safe }),
    nodeTimeoutMs: 5000,
    clocks,
  });
  world.adopt(node);
  await until(() => codes(node).includes("clock_offset") && node.status().isVoting, "the warning");
  expect(await node.acquire(request())).toEqual({ kind: "granted" });
});
