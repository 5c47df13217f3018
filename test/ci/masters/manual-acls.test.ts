// Every ACL of the manual, present or released, finds every lock: with each optional row, and beside ordinary data.

import type { Cluster, Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { lockListSchema } from "@/lib/contract";
import { createMasters, type MasterNode, toKeySample } from "@/lib/masters";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { getCluster } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { PATIENT_MS, startConsoleForTest } from "../../support/console/api-console";
import { makeCommandLine } from "../../support/console/command-line";
import { settled } from "../../support/console/settled";
import { MasterWorld } from "../../support/engine/test-master";
import { LAYOUT_TYPES, writeExample } from "../../support/locks/layout-examples";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import type { TestServer } from "../../support/servers/redis-server";
import { addRedisUser, listRules, REDIS_USERS, type RedisUser } from "../../support/servers/redis-users";
import { cases, IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";
import { listAdjustments } from "../../tools/versions/operators-page";

type Client = Redis | Cluster;
/** The layout of each lock, by its key. */
type Locks = Record<string, string>;

const UUID = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c";
const MACHINE = `WEB-01_4711_${"0a".repeat(16)}`;
const SCRIPTS = ["+eval", "+evalsha"];
const ADJUSTMENTS = [[], ...listAdjustments()];
/** The rows that earlier manuals had for a Redis Cluster. */
const RELEASED_CLUSTER_RULES = "+hmget +hscan +cluster|info +cluster|nodes +cluster|slots +asking".split(" ");

const world = new MasterWorld();
afterAll(() => world.clear());

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

/** Writes an example of every layout, locks with many holders, and ordinary collections. */
async function fill(client: Client): Promise<Locks> {
  const locks: Locks = {};
  for (const [index, id] of [...LAYOUT_TYPES.keys()].entries())
    locks[await writeExample(client, id, `job${index}`)] = id;
  const add = async (key: string, layout: string, fields: readonly string[]): Promise<void> => {
    await client.hset(key, ...fields);
    await client.pexpire(key, 600_000);
    locks[key] = layout;
  };
  for (const index of range(20)) await add(`order:${index}`, "redisson-lock", [`${UUID}:${index}`, "1"]);
  await add(
    "many-locks",
    "redisson-multi",
    range(200).flatMap((index) => [
      ...[`n${index}`, `${UUID}:1`, `n${index}:lock_count`, "1"],
      ...[`n${index}:${UUID}:1:expire_time`, "4102444800000"],
    ]),
  );
  await add("lock:catalog", "redisson-read", [
    "mode",
    "read",
    ...range(20).flatMap((index) => [`${UUID}:${index}`, "1"]),
  ]);
  for (const count of [2, 20, 21, 600]) {
    for (const bytes of [5, 100, 5000]) {
      const value = "x".repeat(bytes);
      await client.hset(`profile:${count}:${bytes}`, ...range(count).flatMap((index) => [`field${index}`, value]));
      await client.sadd(`tags:${count}:${bytes}`, ...range(count).map((index) => value + index));
      await client.zadd(`ranking:${count}:${bytes}`, ...range(count).flatMap((index) => [index, value + index]));
    }
  }
  return locks;
}

/** Creates and deletes ordinary collections until the test ends. */
function churn(client: Client): void {
  let isRunning = true;
  const work = async (worker: number): Promise<void> => {
    const [hash, set, zset] = [`worker:${worker}`, `busy:${worker}`, `queue:${worker}`];
    while (isRunning) {
      await Promise.all([client.hset(hash, "state", "busy"), client.sadd(set, "job"), client.zadd(zset, 1, "job")]);
      await Promise.all([hash, set, zset].map((key) => client.del(key)));
    }
  };
  const workers = Promise.all(range(3).map(work));
  onTestFinished(async () => {
    isRunning = false;
    await workers;
  });
}

/** The layouts that a scan finds. A key whose content could not be read has "unreadable". */
async function scanLayouts(url: string): Promise<Locks> {
  const [node] = createMasters([url], { nodeTimeoutMs: PATIENT_MS }) as [MasterNode];
  onTestFinished(() => node.close());
  await until(async () => (await node.read(["_"])).kind === "readings" && !node.listGaps()?.length, "the connection");
  const found: Locks = {};
  let cursor = "0";
  do {
    const page = await node.scan({ cursor, match: "*", count: 50 });
    if (page.kind !== "page") throw new Error(JSON.stringify(page));
    for (const reading of page.readings) {
      const isUnreadable = reading.type !== "string" && reading.elements === null;
      const layout = isUnreadable ? "unreadable" : KNOWN_LAYOUTS.identify(toKeySample(reading))?.recognition.id;
      if (layout !== undefined) found[reading.resource] = layout;
    }
    cursor = page.cursor;
  } while (cursor !== "0");
  await node.close();
  return found;
}

const startConsole = (url: string, settings: Readonly<Record<string, string>> = {}) =>
  startConsoleForTest((env) =>
    Object.assign(
      env,
      { REDLOCK_NODES: url, REDLOCK_READ_ONLY: "1", REDLOCK_NODE_TIMEOUT_MS: `${PATIENT_MS}` },
      settings,
    ),
  );

const untilScanned = (): Promise<void> =>
  until(async () => (await getCluster()).inventory.progress.scan().nodes[0]?.state === "complete", "the first scan");

describe("on one server", () => {
  let server: TestServer;
  let locks: Locks;
  beforeAll(async () => {
    server = await world.server();
    locks = await fill(server.client);
  });

  test("the rows are taken from both tables of the manual", () => {
    expect(ADJUSTMENTS).toEqual(expect.arrayContaining([SCRIPTS, ["+monitor", "+client|list"], ["-memory|usage"]]));
  });

  describe.each(REDIS_USERS)("the %s", (user) => {
    test("finds every layout with the optional rows, with and without scripts and MEMORY", async () => {
      churn(server.client);
      const others = [["+memory|usage"], ["-eval", "-evalsha"], [...SCRIPTS, "-memory"], ["-memory", "-object"]];
      for (const rules of [...(IS_SOAK ? ADJUSTMENTS : [[], ADJUSTMENTS.flat()]), ...others])
        expect(await scanLayouts(await addRedisUser(server, user, rules)), rules.join(" ")).toEqual(locks);
    });

    test.each(
      cases<[string, readonly string[]]>([["no optional row", []]], [["all optional rows", ADJUSTMENTS.flat()]]),
    )("lists every lock in the console with %s", async (_, rules) => {
      churn(server.client);
      await startConsole(await addRedisUser(server, user, rules));
      await untilScanned();
      const listNames = async () =>
        (await dataOf(callApi("locks?limit=200"), lockListSchema)).locks.map(({ resource }) => resource).sort();
      await expect.poll(listNames, { timeout: PATIENT_MS }).toEqual(Object.keys(locks).sort());
    });
  });

  if (IS_SOAK)
    test.each(["hstrlen", "hget", "hgetall", "hkeys", "hexists", "hrandfield", "hscan", "srandmember"])(
      "a refusal of %s changes only how keys are read",
      async (command) => {
        for (const rules of [[], ["-memory", "-object"]])
          expect(await scanLayouts(await addRedisUser(server, "Operator", [...rules, `-${command}`]))).toEqual(locks);
      },
    );
});

test("every ACL finds every layout on a server without MEMORY and OBJECT", async () => {
  const server = await world.server("--rename-command", "MEMORY", "", "--rename-command", "OBJECT", "");
  const locks = await fill(server.client);
  churn(server.client);
  for (const user of REDIS_USERS) {
    const rules = (await listRules(server, user)).filter((rule) => !/^\+(memory|object)/.test(rule));
    await server.client.call("ACL", "SETUSER", "console", ...rules);
    expect(await scanLayouts(`redis://console:PASSWORD@127.0.0.1:${server.port}`), user).toEqual(locks);
  }
});

test("every ACL finds every layout on a Redis Cluster", async () => {
  const cluster = await startRedisCluster();
  onTestFinished(() => cluster.stop());
  const locks = await fill(cluster.client);
  churn(cluster.client);
  for (const user of REDIS_USERS) {
    const rules = user.startsWith("released") ? RELEASED_CLUSTER_RULES : [];
    const [url = ""] = await Promise.all(cluster.servers.map((server) => addRedisUser(server, user, rules)));
    expect(await scanLayouts(url), user).toEqual(locks);
  }
});

// Each user gets new keys, because reading a collection also shrinks its table.
test.each(REDIS_USERS)("a collection that was trimmed to one holder is still a lock for the %s", async (user) => {
  const server = await world.server();
  const { client } = server;
  const others = range(10_000).map((index) => `other${index}`);
  await client.zadd("permits", 4102444800000, MACHINE, ...others.flatMap((member) => [1, member]));
  await client.zremrangebyscore("permits", 0, 1);
  await client.sadd("catalog.readers", MACHINE, ...others);
  await client.srem("catalog.readers", ...others);
  await client.hset("order", `${UUID}:1`, "1", ...others.flatMap((field) => [field, "1"]));
  await client.hdel("order", ...others);
  const locks = {
    permits: "distributed-lock-net-semaphore",
    "catalog.readers": "distributed-lock-net-readers",
    order: "redisson-lock",
  };
  for (const key of Object.keys(locks)) await client.pexpire(key, 600_000);
  const { order: _, ...withoutHash } = locks;
  // The released Reader has no command that tells a trimmed hash from one with a large value.
  expect(await scanLayouts(await addRedisUser(server, user))).toMatchObject(
    user === "released Reader" ? withoutHash : locks,
  );
});

test("a user with restricted keys stops sampling others at the first refusal", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  const server = commands.servers[0] as TestServer;
  const { client } = server;
  await client.eval("for i = 1, 2000 do redis.call('set', 'session:' .. i, 'x') end", 0);
  /** The keys in the ACL log, which is then emptied. */
  const takeRefusedKeys = async (): Promise<ReadonlySet<unknown>> => {
    const entries = (await client.call("ACL", "LOG", 128)) as unknown[][];
    await client.call("ACL", "LOG", "RESET");
    return new Set(entries.filter((entry) => entry.includes("key")).map((entry) => entry[entry.indexOf("object") + 1]));
  };
  const settings = { REDLOCK_KEY_PATTERNS: "orders:*" };
  const restrict = (user: RedisUser) => addRedisUser(server, user, ["resetkeys", "~orders:*", "~redlock:{guard}:*"]);

  for (const user of ["Reader", "Operator"] as const) {
    expect(await commands.run(["list"], { ...settings, REDLOCK_NODES: await restrict(user) })).toMatchObject({
      code: 0,
    });
    expect((await takeRefusedKeys()).size, user).toBe(1);
  }

  await startConsole(await restrict("Reader"), settings);
  await settled();
  expect((await takeRefusedKeys()).size).toBe(1);
  // A flush starts another scan.
  await client.multi().flushall().set("session:new", "x").exec();
  await settled();
  expect((await takeRefusedKeys()).size).toBe(0);
});
