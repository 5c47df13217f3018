// With no option set, a node that has lost a lock's key does not give that lock a second holder.

import { Redis } from "ioredis";
import { describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { Redlock as CompatRedlock } from "@/lib/engine/compat";
import { LockLostError, Redlock, ResourceLockedError } from "@/lib/engine/package";
import {
  acquireWithout,
  ageMarkers,
  lockOnce,
  MARKER,
  PATIENT,
  restartWithData,
  startNodes,
  untilVoting,
} from "../../support/engine/default-guard";
import type { TestServer } from "../../support/servers/redis-server";
import { startBehindSentinels } from "../../support/servers/replicated";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

const LOCK = "lock:payroll";
const TTL_MS = 8000;
const EAGER = { retryCount: -1, retryDelay: 100, retryJitter: 0 };

type Nodes = Awaited<ReturnType<typeof startNodes>>;

interface Loss {
  readonly name: string;
  readonly nodes?: number;
  readonly args?: readonly string[];
  /** The holder has the key on every node, not only on the first three. */
  readonly isEverywhere?: boolean;
  /** The second process starts after the loss. */
  readonly startsLater?: boolean;
  before?(c: TestServer): Promise<unknown>;
  lose(nodes: Nodes, c: TestServer): Promise<unknown>;
}

async function evict({ client }: TestServer): Promise<void> {
  const used = Number(/used_memory:(\d+)/.exec(await client.info("memory"))?.[1]);
  await client.config("SET", "maxmemory", used + 300_000);
  for (let index = 0; (await client.exists(LOCK)) === 1; index += 1) {
    await client.set(`cached:${index}`, "x".repeat(10_000));
    // The marker stays, so only the count of evictions shows the loss.
    await client.get(MARKER);
  }
  await client.config("SET", "maxmemory", 0);
}

async function restartInTurn({ servers }: Nodes): Promise<void> {
  for (const server of servers) {
    await server.restart();
    await until(async () => (await server.client.exists(MARKER)) === 1, "a client to find the restart");
  }
}

const LOSSES: readonly Loss[] = [
  { name: "one node restarts empty", lose: (_, c) => c.restart() },
  { name: "one node restarts empty before the second process starts", startsLater: true, lose: (_, c) => c.restart() },
  { name: "one node restarts from an old snapshot", before: (c) => c.client.save(), lose: (_, c) => c.restart() },
  { name: "one node is flushed", lose: (_, c) => c.client.flushall() },
  {
    name: "one node is flushed, and an application that lists only it takes another lock",
    lose: ({ connect }, c) => c.client.flushall().then(() => lockOnce(connect([c]))),
  },
  {
    name: "one node is flushed, and an application that shares only it starts on new nodes",
    nodes: 9,
    lose: ({ connect, servers }, c) => c.client.flushall().then(() => lockOnce(connect([c, ...servers.slice(5)]))),
  },
  { name: "one node evicts the key", args: ["--maxmemory-policy", "allkeys-lru"], lose: (_, c) => evict(c) },
  { name: "all nodes restart empty in turn", isEverywhere: true, lose: restartInTurn },
  { name: "the only node restarts empty", nodes: 1, isEverywhere: true, lose: restartInTurn },
];

const KINDS = {
  plain: {},
  "plain, on nodes that have long been in use": {},
  fenced: { fencing: true },
  fair: { fair: true },
  compat: {},
} as const;

async function contend(context: TestContext, loss: Loss, kind: keyof typeof KINDS): Promise<void> {
  const nodes = await startNodes(context, loss.nodes ?? 5, loss.args);
  const servers = nodes.servers.slice(0, 5);
  const c = servers[2] ?? nodes.servers[0];
  const startSecond = () => {
    if (kind !== "compat") return nodes.connect(servers, { ...KINDS[kind], ...EAGER });
    const client = new CompatRedlock(
      servers.map(({ url }) => url),
      { ...PATIENT, ...EAGER },
    );
    context.onTestFinished(() => client.quit());
    return client;
  };
  const first = nodes.connect(servers, KINDS[kind]);
  await lockOnce(first);
  if (kind.includes("long")) await ageMarkers(servers, 3_600_000);
  const running = loss.startsLater ? null : startSecond();
  await (await running?.acquire(["warm-up"], TTL_MS))?.release();
  await loss.before?.(c);
  const lock = await acquireWithout(first, LOCK, TTL_MS, loss.isEverywhere ? [] : servers.slice(3));
  const validUntil = performance.now() + lock.remaining();
  // As if it were paused: it neither notices the loss nor restores a key.
  lock.detach();
  await loss.lose(nodes, c);
  context.expect(await c.client.exists(LOCK)).toBe(0);

  await (running ?? startSecond()).acquire([LOCK], TTL_MS);
  context.expect(performance.now()).toBeGreaterThan(validUntil);
}

describe.concurrent("the second process gets the lock only after the first one's validity", () => {
  const all = LOSSES.flatMap((loss) => Object.keys(KINDS).map((kind) => ({ loss, kind: kind as keyof typeof KINDS })));
  // CI runs every loss with one kind of lock.
  const sample = all.filter((_, index) => index % 5 === Math.floor(index / 5) % 5);
  for (const { loss, kind } of cases(
    sample,
    all.filter((each) => !sample.includes(each)),
  )) {
    test(`${loss.name}: ${kind}`, (context) => contend(context, loss, kind));
  }
});

test("a refusal names the node, the cause, the time left and the way out", async (context) => {
  const { servers, connect } = await startNodes(context, 3);
  const [a, b, c] = servers;
  const client = connect();
  await lockOnce(client);
  await a.client.flushall();
  await b.client.set(LOCK, "a leftover", "PX", 60_000);
  const held = await client.acquire([LOCK], TTL_MS, { retryCount: 0 }).catch((error) => error);
  expect(held).toBeInstanceOf(ResourceLockedError);
  expect(held.message).toMatch(
    new RegExp(`${a.port}: quarantined for another .+: its guard marker is missing .+ once no node has the key`),
  );

  await b.kill();
  await expect(client.acquire([LOCK], TTL_MS, { retryCount: 0 })).rejects.toThrow(
    new RegExp(
      `${a.port}: quarantined for another [\\d.]+s: .+ once every node answers.+${c.port}: granted.+bootstrap`,
    ),
  );
  const compat = new CompatRedlock(
    servers.map(({ url }) => url),
    { ...PATIENT, retryCount: 0 },
  );
  onTestFinished(() => compat.quit());
  await expect(compat.acquire([LOCK], TTL_MS)).rejects.toHaveProperty(
    "cause",
    expect.stringMatching(/quarantined.+bootstrap/),
  );
  expect((await client.bootstrap()).map(({ kind }) => kind)).toEqual(["done", "unreachable", "done"]);
  await client.acquire([LOCK], TTL_MS, { retryCount: 0 });
});

test("a longer TTL of another lock keeps a node quarantined for more than a minute", async (context) => {
  const { servers, connect } = await startNodes(context, 3);
  const [a, , c] = servers;
  const holder = connect();
  await lockOnce(holder);
  (await acquireWithout(holder, LOCK, 3_600_000, [c])).detach();
  await a.client.flushall();
  const second = connect();
  await lockOnce(second);
  await ageMarkers(servers, 120_000);
  await expect(second.acquire([LOCK], TTL_MS, { retryCount: 0 })).rejects.toThrow(ResourceLockedError);
});

test("fencing tokens increase after a node restarts from an old snapshot, although a clock is behind", async (context) => {
  const { servers, connect } = await startNodes(context, 3);
  const [a, b, c] = servers;
  const client = connect(servers, { fencing: true });
  await lockOnce(client);
  await ageMarkers(servers, 3_600_000);
  await until(async () => {
    await lockOnce(client);
    const markers = await Promise.all(servers.map((server) => server.client.get(MARKER)));
    return markers.every((marker) => marker?.split("|")[10] === "1");
  }, "the counters to count");
  await a.client.save();
  // A client whose clock is five minutes ahead has left this token on a and b.
  const ahead = (Date.now() + 300_000 - 1_577_836_800_000) * 4096;
  for (const server of [a, b]) await server.client.set("redlock:{guard}:fence", `${ahead}|0`);
  await a.restart();
  await untilVoting(client);
  await until(async () => (await a.client.get(MARKER))?.includes("restarted") === true, "the loss to be recorded");
  await ageMarkers([a], 3_600_000);
  // Without the guard, a and c would be a quorum before b answers.
  await b.client.call("CLIENT", "PAUSE", 300);
  const lock = await connect([a, c, b], { fencing: true }).acquire([LOCK], TTL_MS);
  expect(lock.fencingToken).toBeGreaterThan(ahead);
});

test("a holder hears at once that the only node has lost its lock, and restores no key", async (context) => {
  const { servers, connect } = await startNodes(context, 1);
  const lock = await connect().acquire([LOCK], 3_600_000);
  await servers[0].restart();
  await until(() => lock.signal.aborted, "the signal");
  expect(lock.signal.reason).toBeInstanceOf(LockLostError);
  expect(await servers[0].client.exists(LOCK)).toBe(0);
});

test("a holder gives up a lock that a restarted node has lost, if no quorum confirms it", async (context) => {
  const { servers, connect } = await startNodes(context, 3);
  const lock = await connect().acquire([LOCK], 3_600_000);
  await servers[1].kill();
  await servers[0].restart();
  await until(() => lock.signal.aborted, "the signal");
  expect(await servers[0].client.exists(LOCK)).toBe(0);
});

test("a holder restores its key at once if a quorum confirms the lock, without prolonging it", async (context) => {
  const { servers, connect } = await startNodes(context, 3);
  const [a, b, c] = servers;
  const lock = await connect().acquire([LOCK], 3_600_000);
  await until(async () => (await b.client.exists(LOCK)) === 1, "the key");
  const endsAt = Number(await b.client.call("PEXPIRETIME", LOCK));
  await restartWithData(c);
  await a.restart();
  await until(async () => (await a.client.get(LOCK)) === lock.token, "the key to be restored");
  expect(lock.signal.aborted).toBe(false);
  expect(lock.extensions).toBe(0);
  for (const { client } of [a, b]) expect(Number(await client.call("PEXPIRETIME", LOCK))).toBeLessThan(endsAt + 500);
});

test("after a failover that loses the lock, the holder's signal aborts before a second process gets it", async () => {
  const { primary, sentinels, unlink } = await startBehindSentinels();
  const connect = () => {
    const client = new Redis({ name: "main", sentinels: sentinels.map(({ port }) => ({ host: "127.0.0.1", port })) });
    client.on("error", () => {});
    const redlock = new Redlock([client], { ...EAGER, ...PATIENT });
    onTestFinished(() => redlock.quit());
    return redlock;
  };
  const [first, second] = [connect(), connect()];
  await lockOnce(first);
  await lockOnce(second);
  await primary.client.set("replicated", 1);
  await primary.client.wait(2, 0);
  await unlink();
  const events: string[] = [];
  const leading = first.using(["leader:sync"], 60_000, async (signal) => {
    void primary.kill();
    const following = second.using(["leader:sync"], 60_000, async () => void events.push("second starts"));
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    events.push("first stops");
    await following;
  });
  await expect(leading).rejects.toThrow(LockLostError);
  expect(events).toEqual(["first stops", "second starts"]);
});
