import { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { clientDetailSchema, clientListSchema, type LockState, lockDetailSchema } from "@/lib/contract";
import { clientChannel, INDEX_KEY, Redlock, recordKey } from "@/lib/engine/redis";
import type { Inventory, InventoryOptions } from "@/lib/locks";
import { createMasters } from "@/lib/masters";
import { inventoryOver } from "../../support/locks/inventory-over";
import { loadReleasedEngine } from "../../support/released-engine";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { listRules } from "../../support/servers/redis-users";
import { until } from "../../support/until";

const TTL_MS = 120_000;
const ID = "0123456789ab";
let servers: TestServers;
let server: TestServer;

beforeAll(async () => {
  servers = await startRedisServers(1);
  server = servers.servers[0] as TestServer;
});
beforeEach(() => server.client.flushall());
afterAll(() => servers.stop());

async function openConsole(options: Partial<InventoryOptions> = {}, url: string = server.url): Promise<Inventory> {
  const masters = createMasters([url], { nodeTimeoutMs: 1000 });
  const inventory = inventoryOver(masters, { isShared: true, listsEverything: false, ...options });
  onTestFinished(async () => {
    inventory.stop();
    await Promise.all(masters.map((master) => master.close()));
  });
  await until(() => masters.every((master) => master.status().state === "up"), "the node");
  if (!options.isCliCommand) await inventory.start();
  return inventory;
}

function openClient(clientName: string, url: string = server.url): Redlock {
  const redlock = new Redlock([url], { clientName, nodeTimeoutMs: 1000 });
  onTestFinished(() => redlock.quit());
  return redlock;
}

/** What a process leaves behind when it is killed. */
async function leaveLock(resource: string, prefix = ""): Promise<void> {
  const runId = /run_id:(\w+)/.exec(await server.client.info("server"))?.[1];
  const info = { id: ID, name: "crashed", host: "web-1", pid: 7, startedAt: 0, version: 1 };
  const record = JSON.stringify({ ...info, subscription: "subscribed", runId, closedAt: null });
  await server.client.set(prefix + recordKey(ID), record, "PX", TTL_MS);
  await server.client.zadd(prefix + INDEX_KEY, Date.now() + TTL_MS, ID);
  await server.client.set(prefix + resource, `${ID}0`.padEnd(40, "c"), "PX", TTL_MS);
}

async function search(inventory: Inventory, q: string): Promise<LockState[]> {
  return (await inventory.list({ q, sort: "resource", limit: 10 })).locks;
}

function untilStatus(inventory: Inventory, resource: string, status: string): Promise<void> {
  return until(async () => (await search(inventory, resource))[0]?.holder?.client?.status === status, status);
}

test("escapes the invisible characters in a client's name and labels", async () => {
  const inventory = await openConsole();
  await openClient("bill\u202eing").acquire(["invoice"], TTL_MS, { label: "job\u200b1" });
  await until(async () => Boolean((await inventory.lookup.detail("invoice")).holding?.label), "the label");
  expect(await inventory.lookup.detail("invoice")).toMatchObject({
    holder: { client: { name: "bill\\u202eing" } },
    holding: { label: "job\\u200b1" },
  });
  expect((await inventory.listClients()).clients.map(({ name }) => name)).toEqual(["bill\\u202eing"]);
});

test("names holder and waiter, and delivers a release request", async () => {
  const inventory = await openConsole();
  const lock = await openClient("billing").acquire(["invoice"], TTL_MS, { label: "job 1" });
  const { signal } = lock;
  await openClient("elsewhere", `redis://127.0.0.1:${server.port}/1`).acquire(["invoice"], TTL_MS);
  const next = openClient("mailer").acquire(["invoice"], TTL_MS, { retryCount: -1 });
  await until(() => inventory.clients.listWaiters("invoice").length > 0, "the waiter");

  const detail = lockDetailSchema.parse(await inventory.lookup.detail("invoice"));
  expect(detail).toMatchObject({
    holder: { client: { name: "billing", pid: process.pid, status: "responsive" } },
    holding: { label: "job 1", canRequestRelease: true },
    waiters: { count: 1, clients: [{ name: "mailer" }] },
    mayNotBeLock: false,
    identityNote: null,
  });
  expect(clientListSchema.parse(await inventory.listClients()).clients).toMatchObject([
    { name: "billing", holds: 1, waits: 0 },
    { name: "mailer", holds: 0, waits: 1 },
  ]);
  expect(await search(inventory, "process:BILL")).toHaveLength(1);
  expect(await search(inventory, "process:mailer")).toEqual([]);
  const id = detail.holder?.client?.id ?? "";
  expect(clientDetailSchema.parse(await inventory.readClient(id)).held).toMatchObject([{ resource: "invoice" }]);

  const sent = await inventory.clients.send(id, { kind: "release", fingerprint: detail.holder?.fingerprint ?? "" });
  expect(sent.kind).toBe("sent");
  await until(() => signal.aborted, "the request");
  await lock.release();
  await next;
});

test.each([
  ["this", Redlock],
  ["the last", loadReleasedEngine().Redlock],
])("a lock that was taken over with %s release belongs to the new client", async (_, Taker) => {
  const inventory = await openConsole({ patterns: ["job*"] });
  const lock = await openClient("first").acquire(["job"], TTL_MS);
  await untilStatus(inventory, "job", "responsive");
  const taker = new Taker([server.url], { clientName: "second", nodeTimeoutMs: 1000 });
  onTestFinished(() => taker.quit());
  await taker.takeOver(lock.detach(), TTL_MS);
  await until(async () => (await search(inventory, "process:second")).length === 1, "the new holder");
  expect(await search(inventory, "process:first")).toEqual([]);
});

test("streams a holder's status from unresponsive to disconnected, and to unknown on a renewal", async () => {
  await leaveLock("job");
  const frozen = new Redis(server.url);
  onTestFinished(() => frozen.disconnect());
  await frozen.subscribe(clientChannel(ID));
  const inventory = await openConsole();
  let status: string | undefined;
  inventory.subscribe(({ changed }) => {
    status = changed[0]?.holder?.client?.status ?? status;
  });
  await until(() => status === "unresponsive", "unresponsive");
  await server.client.del(recordKey(ID)); // as by eviction
  frozen.disconnect();
  await until(() => status === "disconnected", "disconnected");
  await server.client.pexpire("job", 2 * TTL_MS);
  await until(() => status === "unknown", "unknown");
  expect((await inventory.lookup.detail("job")).identityNote).toContain("renewed");

  await server.client.del("job");
  await until(() => inventory.clients.records.clients.size === 0, "the client to be forgotten");
}, 60_000);

test.each(["*", "app_job*"])("finds a crashed client under a key prefix with the pattern %s", async (pattern) => {
  await leaveLock("job", "app_");
  const inventory = await openConsole({ patterns: [pattern], listsEverything: true });
  await untilStatus(inventory, "host:web-1", "disconnected");
  expect(await search(inventory, "")).toMatchObject([{ resource: "app_job" }]);
});

test("a one-shot read has the status of a crashed holder", async () => {
  await leaveLock("job", "app:");
  const { holder } = await (await openConsole({ isCliCommand: true })).lookup.detail("app:job");
  expect(holder?.client).toMatchObject({ name: "crashed", status: "disconnected" });
});

test("a one-shot list has the status of a crashed holder", async () => {
  await leaveLock("job", "app:");
  const inventory = await openConsole({ isCliCommand: true, patterns: ["app:job*"] });
  await inventory.start();
  expect(await search(inventory, "")).toMatchObject([{ holder: { client: { status: "disconnected" } } }]);
});

test("a malformed record identifies nobody", async () => {
  await leaveLock("job");
  await server.client.set(recordKey(ID), "x".repeat(100_000));
  expect(await (await openConsole()).lookup.detail("job")).toMatchObject({
    holder: { client: null },
    mayNotBeLock: true,
  });
});

test("the Reader ACL shows names and crashes, and what to grant for the rest", async () => {
  await server.client.call("ACL", "SETUSER", "reader", ...(await listRules(server, "Reader")));
  await leaveLock("job");
  await openClient("running").acquire(["invoice"], TTL_MS);
  const inventory = await openConsole({}, server.url.replace("//", "//reader:PASSWORD@"));
  await untilStatus(inventory, "job", "disconnected");
  expect(await inventory.lookup.detail("invoice")).toMatchObject({
    holder: { client: { name: "running", status: "unknown" } },
    identityNote: expect.stringContaining("+publish"),
  });
});
