import { randomUUID } from "node:crypto";
import { Cluster, Redis, type RedisOptions } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import {
  type ClientCommand,
  type ClientRecord,
  type ClientReply,
  clientChannel,
  fingerprintOf,
  type GivenClient,
  INDEX_KEY,
  parseRecord,
  parseReply,
  parseToken,
  Redlock,
  type RedlockSettings,
  ROLL_CALL_CHANNEL,
  recordKey,
  replyChannel,
} from "@/lib/engine/redis";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";

const PATIENT = { timeout: 10_000 };
const MONTH_MS = 30 * 24 * 3_600_000;

let cluster: TestServers;
let server: TestServer;
let member: TestServer;
beforeAll(async () => {
  cluster = await startRedisServers(1, ["--cluster-enabled", "yes"]);
  [member] = cluster.servers as [TestServer];
  await member.client.call("CONFIG", "SET", "cluster-announce-ip", "127.0.0.1");
  await member.client.call("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
});
afterAll(() => cluster.stop());
// The index of clients belongs to the whole server.
beforeEach(async () => {
  const { servers, stop } = await startRedisServers(1);
  onTestFinished(stop);
  [server] = servers as [TestServer];
});

function connect(options: Pick<RedisOptions, "port" | "db" | "keyPrefix" | "username" | "password"> = {}): Redis {
  const client = new Redis({ port: server.port, enableReadyCheck: false, ...options }).on("error", () => {});
  onTestFinished(() => client.disconnect());
  return client;
}

function create(clientName: string, client: GivenClient = connect(), settings: RedlockSettings = {}): Redlock {
  const redlock = new Redlock([client], { clientName, nodeTimeoutMs: 5000, ...settings });
  onTestFinished(() => redlock.quit());
  return redlock;
}

async function readRecord(token: string, client: Redis = server.client): Promise<ClientRecord | null> {
  const id = parseToken(token)?.clientId ?? "";
  return parseRecord(await client.get(recordKey(id)), id);
}

async function waitForSubscription(token: string, client?: Redis): Promise<ClientRecord> {
  await expect.poll(() => readRecord(token, client), PATIENT).toMatchObject({ subscription: "subscribed" });
  return (await readRecord(token, client)) as ClientRecord;
}

async function ask(
  channel: string,
  command: ClientCommand,
  { port, client }: TestServer = server,
): Promise<ClientReply | null> {
  const [id, listener] = [randomUUID(), connect({ port })];
  await listener.subscribe(replyChannel(id));
  const reply = new Promise((resolve) => listener.once("message", (_, message) => resolve(message)));
  await client.publish(channel, JSON.stringify({ ...command, id, replyTo: id }));
  return parseReply(await reply);
}

test("the record exists with the first lock, outlives the longest, and notes a clean close", async () => {
  await server.client.zadd(INDEX_KEY, 1, "expired");
  const redlock = create("billing");
  const lock = await redlock.acquire(["first"], 5000, { intent: "expire" });
  expect(await readRecord(lock.value)).toMatchObject({ name: "billing", pid: process.pid, closedAt: null });
  expect(parseToken(lock.value)?.intent).toBe("expire");
  await lock.extend(3_600_000);
  const { id, runId } = await waitForSubscription(lock.value);
  expect(await server.client.info("server")).toContain(`run_id:${runId}`);

  const second = create("billing");
  await second.acquire(["second"], 5000);
  await second.quit();
  expect(await readRecord(lock.value)).toMatchObject({ subscription: "subscribed", closedAt: null });
  await redlock.quit();
  expect((await readRecord(lock.value))?.closedAt).toBeGreaterThan(0);
  for (const key of [recordKey(id), INDEX_KEY]) expect(await server.client.pttl(key)).toBeGreaterThan(3_600_000);
  expect(await server.client.call("ZRANGE", INDEX_KEY, 0, -1)).toEqual([id]);
});

test("one reply covers all instances, with full key names and without tokens", async () => {
  const client = connect({ db: 2, keyPrefix: "app:" });
  const lock = await create("shop", client).acquire(["cart"], 60_000, { label: "job 7" });
  const { signal } = lock;
  const waiting = create("shop", client).acquire(["cart"], 60_000, { retryCount: -1, retryDelay: 20 });
  const { id } = await waitForSubscription(lock.value, client);
  const fingerprint = fingerprintOf(lock.value);
  for (const bad of ["", "null", "{", '{"kind":"release","id":"a"}']) await client.publish(clientChannel(id), bad);
  const reply = await ask(ROLL_CALL_CHANNEL, { kind: "report" });
  expect(reply).toMatchObject({
    holds: [{ fingerprint, database: 2, resources: ["app:cart"], label: "job 7" }],
    waits: [{ resources: ["app:cart"] }],
  });
  expect(JSON.stringify(reply)).not.toContain(lock.value);

  const request = (resource: string) => ask(clientChannel(id), { kind: "release", fingerprint, resource });
  expect(await request("app:other")).toMatchObject({ outcome: "not_held" });
  expect(signal.aborted).toBe(false);
  expect(await request("app:cart")).toMatchObject({ outcome: "requested" });
  expect(signal.aborted).toBe(true);
  await lock.release();
  await waiting;
});

test("a report that is too large keeps its total, and any one lock can still be asked for", async () => {
  const redlock = create("many");
  const names = Array.from({ length: 400 }, (_, index) => `${"é".repeat(400)}${index}`);
  const [lock] = await Promise.all(names.map((name) => redlock.acquire([name], 60_000)));
  const channel = clientChannel((await waitForSubscription(lock?.value ?? "")).id);
  expect(await ask(channel, { kind: "report" })).toMatchObject({ holdCount: 400 });
  expect(await ask(channel, { kind: "report", resource: names.at(-1) })).toMatchObject({
    holds: [{ resources: names.slice(-1) }],
  });
});

test("a late release is reported once, with full key names, and only to the lock's server", async () => {
  const redlock = create("late", connect({ keyPrefix: "app:" }));
  const other = await startRedisServers(1);
  onTestFinished(() => other.stop());
  const [elsewhere] = other.servers as [TestServer];
  await waitForSubscription(
    (await create("late", connect({ port: elsewhere.port })).acquire(["held"], 60_000)).value,
    elsewhere.client,
  );
  await (await redlock.acquire(["prompt"], 60_000)).release();
  const lock = await redlock.acquire(["slow"], 500, { retryCount: -1 });
  const channel = clientChannel((await waitForSubscription(lock.value, connect({ keyPrefix: "app:" }))).id);
  await expect.poll(() => server.client.exists("app:slow"), PATIENT).toBe(0);
  expect(await ask(channel, { kind: "report" })).toMatchObject({ holds: [], lateReleases: [] });
  await lock.release();
  await lock.release();
  expect(await ask(channel, { kind: "report" })).toMatchObject({
    lateReleases: [{ resources: ["app:slow"], fingerprint: fingerprintOf(lock.value) }],
  });
  expect(await ask(channel, { kind: "report" }, elsewhere)).toMatchObject({ holdCount: 1, lateReleases: [] });
});

test("a takeover changes the holder", async () => {
  const [giver, taker] = [create("giver"), create("taker")];
  const lock = await giver.acquire(["moved"], 60_000);
  expect((await taker.inspect("moved")).holder?.client?.name).toBe("giver");
  await taker.takeOver(await lock.detach(), 60_000);
  expect((await taker.inspect("moved")).holder?.client?.name).toBe("taker");
});

test("records last as long as a long lock that is held, and no longer", async () => {
  const client = connect({ db: 4 });
  const [giver, taker] = [create("long giver", client), create("long taker", client)];
  const findLongKeys = async (): Promise<string[]> => {
    const keys = await client.keys("redlock:*");
    const ttls = await Promise.all(keys.map((key) => client.pttl(key)));
    return keys.filter((_, index) => (ttls[index] ?? 0) > 900_000).sort();
  };
  const first = await giver.acquire(["first"], MONTH_MS);
  const second = await giver.acquire(["second"], MONTH_MS / 2);
  const giverId = first.value.slice(0, 12);
  const giverKeys = [recordKey(giverId), INDEX_KEY];
  await expect.poll(() => client.pttl(recordKey(giverId)), PATIENT).toBeGreaterThan(MONTH_MS);
  expect((await taker.tryAcquire(["first"], MONTH_MS)).kind).toBe("not_acquired");
  expect(await findLongKeys()).toEqual(giverKeys);

  await first.release();
  await expect.poll(() => client.pttl(recordKey(giverId)), PATIENT).toBeLessThan(MONTH_MS * 0.6);
  expect(await client.pttl(recordKey(giverId))).toBeGreaterThan(MONTH_MS / 2);
  await second.release();
  await expect.poll(findLongKeys, PATIENT).toEqual([]);
  expect(Number(await client.zscore(INDEX_KEY, giverId))).toBeLessThan(Date.now() + 1_000_000);

  const taken = await taker.takeOver((await giver.acquire(["moved"], 60_000)).detach(), MONTH_MS);
  await expect.poll(findLongKeys, PATIENT).toHaveLength(2);
  await taken.release();
  await expect.poll(findLongKeys, PATIENT).toEqual([]);
});

test("identify: false and inspect write no record", async () => {
  const client = connect({ db: 3 });
  await create("hidden", client, { identify: false }).acquire(["plain"], 60_000);
  await create("reader", client).inspect("plain");
  expect((await client.keys("*")).sort()).toEqual(["plain", "redlock:{guard}:losses"]);
});

test("with minimal permissions the client has a name and records the denied subscription", async () => {
  await server.client.call("ACL", ..."SETUSER least on >pw ~* +eval +evalsha +get +set +del".split(" "));
  const lock = await create("least", connect({ username: "least", password: "pw" })).acquire(["least"], 60_000);
  await expect.poll(() => readRecord(lock.value), PATIENT).toMatchObject({ name: "least", subscription: "denied" });
  await expect.poll(() => server.client.client("LIST"), PATIENT).not.toContain("cmd=subscribe");
  expect((await lock.release()).kind).toBe("released");
});

test("record and subscription return after an empty restart, without a new lock", async () => {
  const client = connect();
  const lock = await create("survivor", client).acquire(["restart"], 60_000);
  const { id, runId } = await waitForSubscription(lock.value);
  await server.kill();
  await server.restart();
  await client.ping();
  await expect.poll(async () => (await readRecord(lock.value))?.runId ?? runId, PATIENT).not.toBe(runId);
  await expect.poll(() => client.get("restart"), PATIENT).toBe(lock.value);
  expect(await ask(clientChannel(id), { kind: "report" })).toMatchObject({ holdCount: 1 });
});

test("a Cluster client is recorded and replies", async () => {
  await expect.poll(() => member.client.cluster("INFO"), PATIENT).toContain("cluster_state:ok");
  const redlock = create("sharded", new Cluster([{ host: "127.0.0.1", port: member.port }], { keyPrefix: "c:" }));
  const lock = await redlock.acquire(["slot"], 60_000);
  const reader = connect({ port: member.port, keyPrefix: "c:" });
  await waitForSubscription(lock.value, reader);
  expect(await ask(ROLL_CALL_CHANNEL, { kind: "report" }, member)).toMatchObject({
    holds: [{ resources: ["c:slot"] }],
  });
  await redlock.quit();
  expect((await readRecord(lock.value, reader))?.closedAt).toBeGreaterThan(0);
});

test("the connections for a Cluster close with it, and a later release still arrives", async () => {
  await expect.poll(() => member.client.cluster("INFO"), PATIENT).toContain("cluster_state:ok");
  const listConnections = async () => String(await member.client.client("LIST")).match(/user=closing/g) ?? [];
  await member.client.call("ACL", "SETUSER", "closing", "on", ">secret", "~*", "&*", "+@all");
  const redisOptions = { username: "closing", password: "secret" };
  const cluster = new Cluster([{ host: "127.0.0.1", port: member.port }], { redisOptions });
  const redlock = create("closing", cluster);
  const errors: unknown[] = [];
  redlock.on("error", (error) => errors.push(error));
  const lock = await redlock.acquire(["kept"], 60_000);
  await waitForSubscription(lock.value, member.client);
  await cluster.quit();
  await expect.poll(listConnections, PATIENT).toEqual([]);
  expect((await readRecord(lock.value, member.client))?.closedAt).toBeGreaterThan(0);

  expect((await lock.release()).kind).toBe("released");
  await expect.poll(listConnections, PATIENT).toEqual([]);
  expect(errors).toEqual([]);
});
