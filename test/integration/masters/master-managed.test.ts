import { afterAll, afterEach, describe, expect, test } from "vitest";
import { type MasterNode, toKeySample } from "@/lib/masters";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { MasterWorld, RELEASE, request, TOKEN } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// Servers as providers offer them: without some commands, or with a user that may not run them. The lists are from their manuals.

const world = new MasterWorld();
afterEach(() => world.clear());
afterAll(() => world.clear());

const ELASTICACHE = "CONFIG BGREWRITEAOF BGSAVE DEBUG MIGRATE REPLICAOF SLAVEOF SAVE SHUTDOWN SYNC";

interface Profile {
  /** Commands that the server does not know. */
  readonly without?: string;
  /** Rights of the user; all when left out. */
  readonly rights?: string;
  readonly notes: readonly RegExp[];
  /** Null where changes of keys are reported. */
  readonly polledFor: RegExp | null;
}

const NO_CONFIG = /^Persistence unknown \(CONFIG GET: .*Grant its user \+config\|get/;

const PROFILES: readonly (readonly [string, Profile])[] = [
  ["Amazon ElastiCache", { without: ELASTICACHE, notes: [NO_CONFIG], polledFor: null }],
  [
    "Google Memorystore",
    {
      without: `${ELASTICACHE} ACL CLIENT CLUSTER COMMAND LASTSAVE MONITOR OBJECT`,
      notes: [NO_CONFIG],
      polledFor: /^CLIENT TRACKING is refused: ERR unknown command/,
    },
  ],
  ["a server without RESP3", { without: "HELLO", notes: [], polledFor: null }],
  ["a server without SCRIPT, WAIT and MEMORY", { without: "SCRIPT WAIT MEMORY", notes: [], polledFor: null }],
  [
    "a user without administration, but with INFO",
    { rights: "~* &* +@all -@admin -@dangerous +info", notes: [NO_CONFIG], polledFor: null },
  ],
];

async function urlOf(server: TestServer, rights?: string): Promise<string> {
  if (rights === undefined) return server.url;
  await server.client.call("ACL", "SETUSER", "app", "on", ">secret", ...rights.split(" "));
  return `redis://app:secret@127.0.0.1:${server.port}`;
}

const serverWithout = (commands = "") =>
  world.server(...commands.split(" ").flatMap((name) => (name === "" ? [] : ["--rename-command", name, ""])));

function refusalOfChanges(node: MasterNode): Promise<string | null> {
  return new Promise((resolve) => {
    const feed = node.follow([], { armed: () => resolve(null), changed: () => {}, lost: (reason) => resolve(reason) });
    world.adopt(feed);
  });
}

describe.each(PROFILES)("%s", (_, { without, rights, notes, polledFor }) => {
  test("votes under the restart guard, is read, and says what cannot be known", async () => {
    const server = await serverWithout(without);
    const node = world.guarded(await urlOf(server, rights));
    await until(() => node.status().quarantineReason !== null, "the quarantine of the first use");
    expect(await node.bootstrap()).toEqual({ kind: "done" });
    expect(await node.acquire(request())).toEqual({ kind: "granted" });
    expect(await node.extend(request())).toEqual({ kind: "extended" });
    await server.client.hset("redisson", "client:57", "1");
    expect(await node.read(["r", "redisson"])).toMatchObject({
      readings: [{ value: TOKEN }, { type: "hash", elements: { size: 1, words: ["client:57", "1"] } }],
    });
    const page = await node.scan({ cursor: "0", match: "r*", count: 1000 });
    expect(page.kind === "page" && page.readings.map(({ resource }) => resource).sort()).toEqual(
      expect.arrayContaining(["r", "redisson"]),
    );
    expect(await node.compareAndSwap("r", Buffer.from(TOKEN), Buffer.from("revoked"))).toEqual({ kind: "done" });
    expect((await node.release(RELEASE)).kind).toBe("refused");
    expect(await node.drain()).toEqual({ kind: "drained" });
    expect(await node.undrain()).toEqual({ kind: "admitted" });
    expect(node.status()).toMatchObject({ condition: "admitted", faults: [], unknown: null });
    expect(node.status().notes).toEqual(notes.map((note) => expect.stringMatching(note)));
    const refusal = await refusalOfChanges(node);
    if (polledFor === null) expect(refusal).toBeNull();
    else expect(refusal).toMatch(polledFor);
  });
});

describe("a server on which the restart guard cannot work says so, and votes without it", () => {
  const words = /^The restart guard cannot check it \(.*\): (it needs a server with run_id|grant the user \+info)/;

  test.each([
    ["without INFO", "INFO", undefined],
    ["with a user who may not run INFO", "", "~* &* +@all -@dangerous"],
  ])("%s", async (_, without, rights) => {
    const url = await urlOf(await serverWithout(without), rights);
    const guarded = world.guarded(url);
    await until(() => guarded.status().faults.some((fault) => words.test(fault)), "the reason");
    await until(() => guarded.status().state === "up", "both connections");
    expect(guarded.status().isVoting).toBe(false);
    expect(await guarded.bootstrap()).toMatchObject({
      kind: "error",
      reason: expect.stringContaining("cannot check it"),
    });
    expect((await guarded.acquire(request())).kind).toBe("error");
    const node = await world.connected(url);
    expect(await node.acquire(request())).toEqual({ kind: "granted" });
    expect(node.status().role).toBe("master");
    expect(node.status().faults.join()).toMatch(
      /memory, persistence and restarts are unknown|to monitor memory and persistence/,
    );
  });

  test("with INFO that has no run_id, role or memory policy", async () => {
    const server = await world.server();
    const proxy = await world.proxy(server);
    proxy.replace(/\r\n(run_i|rol|maxmemory_polic)\w:/g, "\r\n$1-:");
    const guarded = world.guarded(proxy.url);
    await until(() => guarded.status().faults.some((fault) => words.test(fault)), "the reason");
    const node = await world.connected(proxy.url);
    expect(await node.acquire(request())).toEqual({ kind: "granted" });
    expect(node.status()).toMatchObject({ role: "master", runId: null, faults: [] });
    expect(node.status().notes).toEqual([
      expect.stringMatching(/^INFO has no run_id, so restarts are not detected/),
      expect.stringMatching(/^INFO has no maxmemory_policy/),
    ]);
  });
});

test("a one-shard cluster without MEMORY has its hashes read, but not their long values, and its locks released", async () => {
  const server = await world.server("--cluster-enabled", "yes", "--rename-command", "MEMORY", "");
  const { client } = server;
  await client.call("CLUSTER", "ADDSLOTS", ...Array(16_384).keys());
  await until(async () => String(await client.call("CLUSTER", "INFO")).includes("state:ok"), "the cluster");
  const holder = "6f0829ed-bfd3-4e6f-bba3-6f3d66cd176c:42";
  await client.hset("orders", holder, "1");
  await client.hset("user:1", "photo", "x".repeat(100_000));
  const node = world.master(server.url);
  await until(() => node.status().shards?.[0]?.problem === null, "the shard");
  const answer = await node.read(["orders", "user:1"]);
  const readings = answer.kind === "readings" ? answer.readings : [];
  expect(readings.map(({ elements }) => elements?.words)).toEqual([
    [holder, "1"],
    ["photo", ""],
  ]);
  const [release] = readings.map((reading) => KNOWN_LAYOUTS.identify(toKeySample(reading))?.release());
  expect(release?.kind === "recipe" && (await node.releaseLock(release.recipe))).toEqual({ kind: "done" });
  expect(await client.exists("orders")).toBe(0);
});

test("a server with disabled scripts names that cause, and is still read", async () => {
  const server = await serverWithout("EVAL EVALSHA");
  const proxy = await world.proxy(server);
  proxy.replace(/-ERR unknown command .eval[^\r]*/gi, "-ERR This instance has Lua scripting support disabled");
  await server.client.set("r", TOKEN);
  const node = await world.connected(proxy.url);
  expect(node.status()).toMatchObject({
    condition: "unsafe",
    faults: [expect.stringMatching(/^Scripts are disabled/)],
  });
  expect(await node.read(["r"])).toMatchObject({ readings: [{ value: TOKEN }] });
});

describe("a Redis Cluster whose second shard runs no scripts", () => {
  /** Hash tags of the first and the second shard. */
  const KEYS = ["{b}", "{a}"] as const;

  async function startCluster(): Promise<readonly [TestServer, TestServer]> {
    const first = await world.server("--cluster-enabled", "yes");
    const renamed = ["EVAL", "EVALSHA"].flatMap((name) => ["--rename-command", name, ""]);
    const second = await world.server("--cluster-enabled", "yes", ...renamed);
    await first.client.call("CLUSTER", "ADDSLOTSRANGE", 0, 8191);
    await second.client.call("CLUSTER", "ADDSLOTSRANGE", 8192, 16_383);
    await first.client.call("CLUSTER", "MEET", "127.0.0.1", second.port);
    for (const { client } of [first, second])
      await until(async () => String(await client.call("CLUSTER", "INFO")).includes("state:ok"), "the cluster");
    await second.client.set(KEYS[1], TOKEN);
    return [first, second];
  }

  const untilRead = (node: MasterNode) =>
    until(() => node.status().shards?.filter(({ problem }) => problem === null).length === 2, "both shards");

  test("names the shard and the cause, is still read, and locks on the other shard", async () => {
    const [first, second] = await startCluster();
    const node = world.master(first.url);
    await untilRead(node);
    await expect
      .poll(() => node.status())
      .toMatchObject({
        condition: "degraded",
        faults: [expect.stringContaining(`Shard 127.0.0.1:${second.port}: scripts are unavailable`)],
      });
    expect(await node.read([KEYS[1]])).toMatchObject({ readings: [{ value: TOKEN }] });
    expect(await node.acquire(request({ resources: [KEYS[0]] }))).toEqual({ kind: "granted" });
  });

  test("has no fault in a read-only console, which reads it without scripts", async () => {
    const [first] = await startCluster();
    const node = world.guarded(first.url, { mode: "off", isReadOnly: true });
    await untilRead(node);
    expect(await node.read([KEYS[1]])).toMatchObject({ readings: [{ value: TOKEN }] });
    expect(await node.probe()).toMatchObject({ condition: "admitted", faults: [] });
  });
});

test("a read-only console reads a server without scripts, and reports no fault", async () => {
  const server = await serverWithout("EVAL EVALSHA");
  const proxy = await world.proxy(server);
  proxy.replace(/-ERR unknown command .eval[^\r]*/gi, "-ERR This instance has Lua scripting support disabled");
  await server.client.set("r", TOKEN);
  const node = world.guarded(proxy.url, { mode: "off", isReadOnly: true });
  await expect.poll(() => node.read(["r"])).toMatchObject({ readings: [{ value: TOKEN }] });
  expect(await node.probe()).toMatchObject({ condition: "admitted", faults: [] });
});
