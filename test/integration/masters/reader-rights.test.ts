import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { type KeyReading, type MasterNode, toKeySample } from "@/lib/masters";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { MasterWorld, TOKEN } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
let server: TestServer;
beforeAll(async () => {
  server = await world.server();
});
beforeEach(() => server.client.flushall());
afterAll(() => world.clear());

/** A node whose user has these rights and no others. */
async function nodeWith(...rights: readonly string[]): Promise<MasterNode> {
  const name = `u${rights.join("").replace(/\W/g, "")}`;
  await server.client.call("ACL", "SETUSER", name, "reset", "on", ">secret", ...rights);
  return world.connected(`redis://${name}:secret@127.0.0.1:${server.port}`);
}

async function scanned(node: MasterNode): Promise<ReadonlyMap<string, KeyReading>> {
  const answer = await node.scan({ cursor: "0", match: "*", count: 1000 });
  if (answer.kind !== "page") throw new Error(JSON.stringify(answer));
  return new Map(answer.readings.map((reading) => [reading.resource, reading]));
}

async function read(node: MasterNode, resources: readonly string[]): Promise<readonly KeyReading[]> {
  const answer = await node.read(resources);
  if (answer.kind !== "readings") throw new Error(JSON.stringify(answer));
  return answer.readings;
}

/** One key of each kind that a lock may have, and of some others. */
async function fill(): Promise<readonly string[]> {
  const { client } = server;
  const many = Array.from({ length: 42 }, (_, index) => index);
  await client.set("token", TOKEN);
  await client.set("empty", "");
  await client.set(Buffer.from([0x62, 0xff, 0x00]), Buffer.from([0xff, 0x00]));
  await client.set("long", "x".repeat(1025));
  await client.hset("hash", "client:42", "2");
  await client.hset("readers", "mode", "read", ...many.flatMap((index) => [`reader:${index}`, "1"]));
  await client.hset("session", ...many.flatMap((index) => [`field-${index}`, "x"]));
  await client.zadd("zset", 20, "second", 10.5, "first");
  await client.sadd("set", "member");
  await client.sadd("large-set", ...many);
  await client.rpush("list", ...many.map(() => "x".repeat(1000)));
  await client.xadd("stream", "*", "a", "b");
  return [...(await scanned(await nodeWith("~*", "+@all"))).keys()];
}

describe("a user who may not run scripts", () => {
  test("reads what the scripts read", async () => {
    const names = [...(await fill()), "missing"];
    const [scripted, plain] = [await nodeWith("~*", "+@all"), await nodeWith("%R~*", "+@read")];
    expect(await read(plain, names)).toEqual(await read(scripted, names));
    expect(await scanned(plain)).toEqual(await scanned(scripted));
    expect(names).toHaveLength(13);
  });

  test("recognises many Redisson locks in one hash", async () => {
    const owner = "6f0829ed-98c3-4f6a-9d5f-0123456789ab:42";
    for (let index = 0; index < 20; index += 1) {
      const name = `${String(index).padStart(22, "A")}==`;
      const entry = [name, owner, `${name}:${owner}:expire_time`, "1764550000000", `${name}:lock_count`, "1"];
      await server.client.hset("orders", ...entry);
    }
    const [reading] = await read(await nodeWith("%R~*", "+@read"), ["orders"]);
    const identity = reading === undefined ? null : KNOWN_LAYOUTS.identify(toKeySample(reading));
    expect(identity?.recognition).toMatchObject({ id: "redisson-multi", holderLabel: "20 locks in one hash" });
  });

  test("needs GET, PTTL, TYPE and SCAN for locks in strings", async () => {
    const { client } = server;
    await client.set("lock", TOKEN, "PX", 60_000);
    await client.hset("session:1", "f", "1");
    const node = await nodeWith("%R~*", "+get", "+pttl", "+type", "+scan");
    const found = await scanned(node);
    expect(found.get("lock")).toMatchObject({ type: "string", value: TOKEN, remainingMs: expect.any(Number) });
    expect(found.get("session:1")).toMatchObject({ type: "hash", elements: null });
  });
});

describe.each([
  ["with scripts", ["+@read", "+eval", "+evalsha"]],
  ["without scripts", ["+@read"]],
])("%s", (_, rights) => {
  test("a key that the user may not read costs that key alone", async () => {
    const { client } = server;
    await client.set("lock:1", TOKEN, "PX", 60_000);
    await client.hset("session:1", "f", "1");
    const node = await nodeWith("%R~lock:*", ...rights);
    expect((await read(node, ["session:1", "lock:1"])).map(({ type, value }) => [type, value])).toEqual([
      ["unknown", null],
      ["string", TOKEN],
    ]);
    expect([...(await scanned(node)).values()].map(({ type }) => type).sort()).toEqual(["string", "unknown"]);
  });

  test("content that the user may not read costs that content alone", async () => {
    const { client } = server;
    await client.set("lock:1", TOKEN, "PX", 60_000);
    await client.hset("session:1", "f", "1");
    const node = await nodeWith("%R~*", ...rights, "-hlen", "-hgetall");
    const [session, lock] = await read(node, ["session:1", "lock:1"]);
    expect([session?.type, session?.elements, lock?.value]).toEqual(["hash", null, TOKEN]);
  });
});

test("a forbidden key does not hide a hash from a user who can read it only by script", async () => {
  await server.client.hset("lock:1", "client:42", "1");
  const node = await nodeWith("~lock:*", "+@read", "+eval", "+evalsha", "-memory");
  expect(await read(node, ["session:1", "lock:1"])).toMatchObject([
    { type: "unknown" },
    { elements: { words: ["client:42", "1"] } },
  ]);
});

test("a server that knows no scripts is read", async () => {
  const bare = await world.server("--rename-command", "EVALSHA", "", "--rename-command", "EVAL", "");
  await bare.client.set("lock", TOKEN, "PX", 60_000);
  const node = await world.connected(bare.url);
  expect((await scanned(node)).get("lock")).toMatchObject({ value: TOKEN });
});

describe("a user who may not run INFO", () => {
  test("is shown whether the node is a master all the same", async () => {
    const reader = await nodeWith("%R~*", "+@read");
    expect((await reader.probe()).role).toBe("master");
    const master = await world.server();
    await server.client.replicaof("127.0.0.1", master.port);
    try {
      // The first probe may be one that began before: callers share the one in flight.
      await until(async () => (await reader.probe()).role === "replica", "the new role");
      expect(reader.status().isVoting).toBe(false);
    } finally {
      await server.client.replicaof("NO", "ONE");
    }
  });
});

test("one command tells whether keys are gone, and is not repeated where it is refused", async () => {
  await server.client.set("held", TOKEN);
  const [allowed, refused] = [await nodeWith("~*", "+@all"), await nodeWith("~*", "+@all", "-exists")];
  expect([await allowed.areGone(["a", "b"]), await allowed.areGone(["a", "held"])]).toEqual([true, false]);
  await server.client.config("RESETSTAT");
  expect([await refused.areGone(["a", "b"]), await refused.areGone(["a", "b"])]).toEqual([false, false]);
  expect(await server.client.info("commandstats")).toMatch(/^cmdstat_exists:calls=0,.*rejected_calls=1,/m);
});
