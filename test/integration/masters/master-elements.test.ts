import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type KeyReading, type MasterNode, toKeySample } from "@/lib/masters";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
let server: TestServer;
let node: MasterNode;
beforeAll(async () => {
  server = await world.server();
  node = await world.connected(server.url);
});
beforeEach(() => server.client.flushall());
afterAll(() => world.clear());

async function read(key: string): Promise<KeyReading> {
  const answer = await node.read([key]);
  const [reading] = answer.kind === "readings" ? answer.readings : [];
  if (reading === undefined) throw new Error(`no reading: ${JSON.stringify(answer)}`);
  return reading;
}

const wordsOf = async (key: string) => (await read(key)).elements?.words.map(String);

test("reads what is in a hash, sorted set and set, and the length of a list", async () => {
  const { client } = server;
  await client.hset("hash", "client:42", "2");
  await client.zadd("zset", 20, "second", 10.5, "first");
  await client.rpush("list", "head", "tail");
  await client.sadd("set", "member");
  await client.xadd("stream", "*", "a", "b");
  expect(await read("hash")).toMatchObject({ type: "hash", value: null, elements: { size: 1 } });
  expect(await wordsOf("hash")).toEqual(["client:42", "2"]);
  expect(await wordsOf("zset")).toEqual(["first", "10.5", "second", "20"]);
  expect((await read("list")).elements).toEqual({ size: 2, words: [] });
  expect(await wordsOf("set")).toEqual(["member"]);
  expect(await read("stream")).toMatchObject({ type: "stream", value: null, elements: null });
});

test("a scan reads them too, and members are bytes", async () => {
  await server.client.zadd("zset", 1, Buffer.from([0x00, 0xff]));
  expect(await node.scan({ cursor: "0", match: "*", count: 10 })).toMatchObject({
    kind: "page",
    readings: [{ resource: "zset", elements: { size: 1, words: ["\u0000\u00ff", "1"] } }],
  });
});

test("reads no more than is needed to tell a lock by", async () => {
  const { client } = server;
  const many = Array.from({ length: 40 }, (_, index) => index);
  await client.hset("readers", "mode", "read", ...many.flatMap((index) => [`reader:${index}`, "1"]));
  await client.hset("session", ...many.flatMap((index) => [`field:${index}`, "x"]));
  await client.sadd("set", ...many);
  await client.zadd("zset", ...many.flatMap((index) => [index, `m${index}`]));
  await client.hset("large", "field", "x".repeat(10_000));
  await client.zadd("long", ...many.flatMap((index) => [index, String(index).padEnd(1000, "x")]));
  expect(await read("readers")).toMatchObject({ elements: { size: 41 } });
  expect(await wordsOf("readers")).toEqual(["mode", "read"]);
  expect(await wordsOf("session")).toEqual([]);
  expect(await read("set")).toMatchObject({ elements: { size: 40, words: [] } });
  expect((await read("zset")).elements?.words).toHaveLength(32);
  expect(await wordsOf("large")).toEqual(["field", ""]);
  expect((await read("long")).elements).toMatchObject({ size: 40, words: Array(8).fill(expect.any(String)) });
});

test("of many Redisson locks in one hash one is read, by which all are recognised", async () => {
  const { client } = server;
  const owner = "6f0829ed-98c3-4f6a-9d5f-0123456789ab:42";
  const entry = (name: string) => [
    name,
    owner,
    `${name}:${owner}:expire_time`,
    "1764550000000",
    `${name}:lock_count`,
    "1",
  ];
  const names = (count: number) => Array.from({ length: count }, (_, index) => `${String(index).padStart(22, "A")}==`);
  // Small ones are kept in another form than large ones.
  for (const count of [5, 6, 42, 400]) {
    await client.hset(`orders:${count}`, ...names(count).flatMap(entry));
    const identity = KNOWN_LAYOUTS.identify(toKeySample(await read(`orders:${count}`)));
    expect(identity?.recognition).toMatchObject({
      id: "redisson-multi",
      holderLabel: expect.stringContaining(`${count} locks in one hash`),
    });
  }
  // Of anything else no value is read: it may be as large as memory.
  await client.hset("session", ...names(42).flatMap((name) => [`user:${name}`, "x".repeat(10_000)]));
  await until(async () => {
    await client.config("RESETSTAT");
    expect(await wordsOf("session")).toEqual([]);
    return !/cmdstat_(hget|hgetall|hscan|hvals|hmget):/.test(await client.info("commandstats"));
  }, "a reading without values, while the node tries nothing else");
});

test("a server of strings is not asked for types, and counts hardly an error when there are others", async () => {
  const { client } = server;
  await client.config("RESETSTAT");
  const fresh = await world.connected(server.url);
  await client.set("token", "x", "PX", 60_000);
  const scan = () => fresh.scan({ cursor: "0", match: "*", count: 100 });
  const calls = async () => /cmdstat_type:calls=(\d+)/.exec(await client.info("commandstats"))?.[1] ?? "0";
  const before = await calls();
  expect(await scan()).toMatchObject({ readings: [{ resource: "token", type: "string", value: "x" }] });
  expect(await calls()).toBe(before);
  await client.hset("hash", "field", "value");
  for (let times = 0; times < 5; times += 1) {
    const answer = await scan();
    const types = answer.kind === "page" ? answer.readings.map(({ type }) => type).sort() : answer;
    expect(types).toEqual(["hash", "string"]);
  }
  expect(await client.info("errorstats")).toMatch(/errorstat_WRONGTYPE:count=1\r/);
});
