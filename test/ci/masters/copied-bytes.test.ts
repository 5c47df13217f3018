// No command of the console copies more because the user's data is larger. MONITOR shows each command, also within a
// script, and the test sends it again to count the bytes of its reply.

import type { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { lockDetailSchema, resourceIdOf } from "@/lib/contract";
import { createMasters, type KeyReading, type KeyScanner, type MasterNode, toKeySample } from "@/lib/masters";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { callApi, dataOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForTest } from "../../support/console/api-console";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { addRedisUser, type RedisUser } from "../../support/servers/redis-users";
import { until } from "../../support/until";

const KB = 1024;
const LOCK_BYTES_MAX = 70 * KB;
const VALUE_BYTES_MAX = 4200 * KB;
const READER = `WEB-01_4711_${"0a".repeat(16)}`;
const COPYING =
  /^(get|getrange|mget|hget|hmget|hgetall|hkeys|hvals|hscan|hrandfield|smembers|sscan|srandmember|zrange|zscan|lrange|lindex|xrange|dump)$/i;

const SHAPES = {
  small: { count: 3, bytes: 20 },
  "one large": { count: 1, bytes: 6000 * KB },
  "several large": { count: 15, bytes: 400 * KB },
  "many small": { count: 12_000, bytes: 20 },
  "many large": { count: 999, bytes: 10 * KB },
};

const TYPES: Record<string, (client: Redis, key: string, words: string[]) => Promise<unknown>> = {
  string: (client, key, words) => client.set(key, words.join("")),
  list: (client, key, words) => client.rpush(key, ...words),
  set: (client, key, words) => client.sadd(key, words),
  zset: (client, key, words) => client.zadd(key, ...words.flatMap((word, index) => [index, word])),
  "hash values": (client, key, words) => client.hset(key, ...words.flatMap((word, index) => [`f:${index}`, word])),
  "hash names": (client, key, words) => client.hset(key, ...words.flatMap((word) => [word, "1"])),
  stream: (client, key, words) => client.xadd(key, "*", ...words.flatMap((word, index) => [`f${index}`, word])),
};

const KEYS = Object.keys(TYPES).flatMap((type) =>
  Object.entries(SHAPES).map(([shape, sizes]) => ({ type, key: `lock:${type}:${shape}`, ...sizes })),
);
type Key = (typeof KEYS)[number];

/** Each way in which the console reads a key that nobody has asked for. */
const BACKGROUND_READS: Record<string, (node: MasterNode, key: Key) => Promise<{ kind: string }>> = {
  scan: (node, { key }) => node.scan({ cursor: "0", match: key, count: 1000 }),
  tracking: (node, { key }) => node.readAvailable([key]),
  "a guessed name": (node, { key }) => node.readGuessed([key]),
  async "another database"(node, { key }) {
    const [scanner] = (await node.createKeyScanners()) as [KeyScanner];
    await scanner.open();
    return scanner.read(0, [key]).finally(() => scanner.close());
  },
};

const world = new MasterWorld();
let server: TestServer;
let monitor: Redis;
/** Each command that a client sent, followed by those of its script. */
let commands: string[][][] = [];

beforeAll(async () => {
  server = await world.server();
  for (const { type, key, count, bytes } of KEYS) {
    const words = Array.from({ length: count }, (_, index) => `${index}:`.padEnd(bytes, "x"));
    await TYPES[type]?.(server.client, key, words);
  }
  monitor = await server.client.monitor();
  monitor.on("monitor", (_time: string, words: string[], source: string) => {
    if (source === "lua") commands.at(-1)?.push(words);
    else commands.push([words]);
  });
});
afterAll(() => {
  monitor.disconnect();
  return world.clear();
});

function sumBytes(reply: unknown): number {
  if (Array.isArray(reply)) return reply.reduce((sum, item) => sum + sumBytes(item), 0);
  return reply instanceof Buffer ? reply.length : 0;
}

let marks = 0;
async function takeCommands(): Promise<string[][][]> {
  const mark = `mark ${marks++}`;
  await server.client.echo(mark);
  while (!commands.some(([words]) => words?.[1] === mark))
    await new Promise((resolve) => monitor.once("monitor", resolve));
  const taken = commands;
  commands = [];
  return taken;
}

/** The bytes that an action makes the server copy: in all, and in its largest command. */
async function countBytes<Result>(action: () => Promise<Result>) {
  await takeCommands();
  const result = await action();
  const sizes: number[] = [];
  for (const group of await takeCommands()) {
    const copying = group.filter(([name = ""]) => COPYING.test(name));
    const replies = copying.map(([name = "", ...args]) => server.client.callBuffer(name, ...args).catch(() => null));
    sizes.push(sumBytes(await Promise.all(replies)));
  }
  return { result, total: sizes.reduce((sum, size) => sum + size, 0), largest: Math.max(...sizes) };
}

async function connect(user: RedisUser, more: string[] = []): Promise<MasterNode> {
  const node = await world.connected(await addRedisUser(server, user, more));
  onTestFinished(() => node.close());
  return node;
}

async function readOne(node: MasterNode, key: string, isRequested = false): Promise<KeyReading> {
  const answer = await node.read([key], { isRequested });
  if (answer.kind !== "readings") throw new Error(JSON.stringify(answer));
  return answer.readings[0] as KeyReading;
}

function readWaiters(node: MasterNode, { type, key }: Key) {
  return node.waiters({ kind: type === "list" ? "list" : "sorted_set", key });
}

describe.each(["Reader", "Operator"] as const)("the %s", (user) => {
  test.each(Object.entries(BACKGROUND_READS))("copies no large data by %s", async (_way, read) => {
    const node = await connect(user);
    for (const key of KEYS) {
      const { result, total } = await countBytes(() => read(node, key));
      expect(result, key.key).toMatchObject({ readings: [{ resource: key.key, type: key.type.split(" ")[0] }] });
      expect(total, key.key).toBeLessThan(LOCK_BYTES_MAX);
    }
  });

  test("copies no large data for a page, a preview or the waiters", async () => {
    const node = await connect(user);
    for (const key of KEYS) {
      const { total } = await countBytes(() => Promise.all([readOne(node, key.key, true), readWaiters(node, key)]));
      expect(total, key.key).toBeLessThan(LOCK_BYTES_MAX);
    }
  });

  test("copies a bounded part to show a value, and at most one field name beyond that", async () => {
    const node = await connect(user);
    for (const { key, type, bytes } of KEYS) {
      const { result, total } = await countBytes(() => node.readValue(key));
      expect(result.kind, key).toBe("value");
      expect(total, key).toBeLessThan(Math.max(VALUE_BYTES_MAX, type === "hash names" ? bytes + KB : 0));
    }
  });
});

test("one reading copies few of many sets that each have one large member", async () => {
  const names = Array.from({ length: 20 }, (_, index) => `blob:${index}`);
  onTestFinished(async () => void (await server.client.del(names)));
  await server.client.eval(
    "for _, key in ipairs(KEYS) do redis.call('sadd', key, string.rep('x', 1.5e6)) end",
    20,
    ...names,
  );
  const node = await connect("Operator");
  const { result, total } = await countBytes(() => node.readAvailable(names));
  expect(result).toMatchObject({ readings: names.map(() => ({ elements: { isTooLarge: true } })) });
  expect(total).toBeLessThan(8000 * KB);
});

describe.each([
  ["by script", []],
  ["without scripts", ["-eval", "-evalsha", "+hmget", "+hscan"]],
])("a user who cannot measure keys, %s,", (_, rules) => {
  /** The released ACL has no command that reads one member of a set. */
  const findCopiedBytes = ({ type, count, bytes }: Key) => (type === "set" && count <= 16 ? count * bytes : bytes);

  test.each(Object.entries(BACKGROUND_READS))("copies one large element by %s, and only once", async (_way, read) => {
    const node = await connect("released Operator", rules);
    for (const key of KEYS) {
      const first = await countBytes(() => read(node, key));
      expect(first.result, key.key).toMatchObject({ readings: [{ resource: key.key }] });
      expect(first.total, key.key).toBeLessThan(findCopiedBytes(key) + LOCK_BYTES_MAX);
      const again = await countBytes(() => read(node, key));
      expect(again.total, key.key).toBeLessThan(LOCK_BYTES_MAX);
    }
  });

  test("copies one entry of a job queue that is named like a queue of waiters, and only once", async () => {
    const node = await connect("released Operator", rules);
    for (const key of KEYS.filter(({ type }) => type === "list" || type === "zset")) {
      expect((await countBytes(() => readWaiters(node, key))).total, key.key).toBeLessThan(key.bytes + LOCK_BYTES_MAX);
      expect((await countBytes(() => readWaiters(node, key))).total, key.key).toBeLessThan(LOCK_BYTES_MAX);
    }
  });

  test("copies a bounded part to show a value, and one element beyond that", async () => {
    const node = await connect("released Operator", rules);
    for (const key of KEYS) {
      const { result, total } = await countBytes(() => node.readValue(key.key));
      expect(result.kind, key.key).toBe("value");
      expect(total, key.key).toBeLessThan(Math.max(VALUE_BYTES_MAX, findCopiedBytes(key) + KB));
    }
  });

  test("finds a lock under a name that held large data, when it is opened", async () => {
    const node = await connect("released Operator", rules);
    onTestFinished(async () => void (await server.client.del("reused")));
    await server.client.sadd("reused", "x".repeat(100 * KB));
    expect((await readOne(node, "reused")).elements).toEqual({ size: 1, words: [], isTooLarge: true });
    await server.client.multi().del("reused").sadd("reused", READER).exec();
    const identity = KNOWN_LAYOUTS.identify(toKeySample(await readOne(node, "reused", true)));
    expect(identity?.recognition.id).toBe("distributed-lock-net-readers");
    expect((await readOne(node, "reused")).elements?.words).toEqual([READER]);
  });
});

test("a script that reads many keys stops after a number of bytes, and all keys are still read", async () => {
  const names = Array.from({ length: 300 }, (_, index) => `batch:${index}`);
  onTestFinished(async () => void (await server.client.del(names)));
  for (const name of names) await server.client.sadd(name, "a".repeat(2 * KB), "b".repeat(KB));
  const node = await connect("Operator");
  const { result, total, largest } = await countBytes(() => node.read(names));
  expect(result).toMatchObject({ readings: names.map((resource) => ({ resource, elements: { size: 2 } })) });
  expect(total).toBe(900 * KB);
  expect(largest).toBeLessThan(200 * KB);
});

test("a declared lock with a large field is read without it", async () => {
  const [node] = createMasters([await addRedisUser(server, "Operator")], { declaredHashes: ["import:*"] }) as [
    MasterNode,
  ];
  onTestFinished(() => node.close());
  onTestFinished(async () => void (await server.client.del("import:1")));
  await server.client.hset("import:1", "pid", "4711", "data", "x".repeat(2000 * KB));
  await until(async () => (await node.read(["_"])).kind === "readings", "the connection");
  const { result, total } = await countBytes(() => readOne(node, "import:1"));
  expect(result.elements?.words.toSorted()).toEqual(["", "4711", "data", "pid"]);
  expect(total).toBeLessThan(KB);
});

test("a forbidden key does not hide a declared lock with a large field", async () => {
  const url = await addRedisUser(server, "Operator", ["resetkeys", "~import:*"]);
  const [node] = createMasters([url], { declaredHashes: ["import:*"] }) as [MasterNode];
  onTestFinished(() => node.close());
  onTestFinished(async () => void (await server.client.del("import:2")));
  await server.client.hset("import:2", "pid", "4711", "data", "x".repeat(2000 * KB));
  await until(async () => (await node.read(["import:_"])).kind === "readings", "the connection");
  expect(await node.read(["forbidden", "import:2"])).toMatchObject({
    readings: [{ type: "unknown" }, { elements: { words: expect.arrayContaining(["pid", "4711"]) } }],
  });
});

test("a release does not copy a field that has become large", async () => {
  const node = await connect("Operator");
  const key = "lock:hash values:one large";
  const expects = [{ kind: "element", key, element: "f:0", value: "worker-1" }] as const;
  const { result, total } = await countBytes(() =>
    node.releaseLock({ key, expects, steps: [{ kind: "delete", key }] }),
  );
  expect([result.kind, total]).toEqual(["changed", 0]);
});

test.each(["Reader", "Operator", "released Operator"] as const)(
  "the page of a key that is too large says so to the %s, and its server is not down",
  async (user) => {
    const url = await addRedisUser(server, user);
    await startConsoleForTest((env) =>
      Object.assign(env, { REDLOCK_NODES: url, REDLOCK_NODE_TIMEOUT_MS: `${PATIENT_MS}` }),
    );
    const detail = await dataOf(callApi(`locks/${resourceIdOf("lock:zset:several large")}`), lockDetailSchema);
    expect(detail.facts?.value.text).toBe("A sorted set with 15 members, too large to read");
    expect(detail.verdict).not.toBe("free");
    expect(JSON.stringify(detail.nodes)).not.toMatch(/unknown|unreachable/);
  },
);
