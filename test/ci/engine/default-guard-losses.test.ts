// With no option set, a node that has lost a lock's key does not give that lock a second holder.

import { describe, type TestContext, test, vi } from "vitest";
import { Redlock as CompatRedlock } from "@/lib/engine/compat";
import { LockLostError } from "@/lib/engine/package";
import { acquireWithout } from "../../support/engine/default-guard";
import {
  challenge,
  elapse,
  evictAll,
  GRACE_MS,
  HEARS_ALL,
  HOUR_MS,
  hold,
  KINDS,
  LOCK,
  MINUTE_MS,
  ONCE,
  type Rig,
  readStat,
  SHORT_TTL_MS,
  startRig,
  tryLock,
  untilAborted,
  untilGranted,
  warmUp,
} from "../../support/engine/guard-rig";
import { CommandLog } from "../../support/servers/command-log";
import type { TestServer } from "../../support/servers/redis-server";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

vi.setConfig({ maxConcurrency: 8 });

const CACHE = ["--maxmemory-policy", "allkeys-lru"];

/** Every row with every kind. CI runs each row with one kind, in turn. */
function combine<Row, Kind>(rows: readonly Row[], kinds: readonly Kind[]) {
  const all = rows.flatMap((row, rowIndex) =>
    kinds.map((kind, kindIndex) => ({ row, kind, isInCi: kindIndex === rowIndex % kinds.length })),
  );
  return cases(
    all.filter(({ isInCi }) => isInCi),
    all.filter(({ isInCi }) => !isInCi),
  );
}

describe.concurrent("a running holder keeps its lock", () => {
  const restarts = [
    { name: "the only node loads an older snapshot", nodes: 1, restarting: 1, hasSnapshot: true },
    { name: "the only node restarts empty", nodes: 1, restarting: 1, hasSnapshot: false },
    { name: "all five nodes restart empty", nodes: 5, restarting: 5, hasSnapshot: false },
    { name: "three of five nodes restart empty", nodes: 5, restarting: 3, hasSnapshot: false },
    { name: "all three nodes load an older snapshot", nodes: 3, restarting: 3, hasSnapshot: true },
  ];
  for (const { row, kind } of combine(restarts, Object.keys(KINDS) as (keyof typeof KINDS)[])) {
    test(`${row.name}: ${kind}`, async (context) => {
      const rig = await startRig(context, row.nodes);
      const [holder, contender] = [rig.connect(), rig.connect()];
      await warmUp(holder, contender);
      if (row.hasSnapshot) for (const { client } of rig.servers) await client.save();
      const lock = await hold(holder, HOUR_MS, KINDS[kind]);
      const expectKept = challenge(context, rig, lock, contender);
      await Promise.all(rig.servers.slice(0, row.restarting).map((server) => server.restart()));
      await expectKept();
      if (kind !== "fenced") return;
      const next = await contender.acquire([LOCK], SHORT_TTL_MS, { fencing: true, retryCount: 50 });
      context.expect(next.fencingToken).toBeGreaterThan(Number(lock.fencingToken));
    });
  }

  test("three nodes restart empty in turn", async (context) => {
    const rig = await startRig(context, 3);
    const lock = await hold(rig.connect());
    const expectKept = challenge(context, rig, lock, rig.connect());
    for (const server of rig.servers) {
      await server.restart();
      await until(async () => (await server.client.get(LOCK)) === lock.token, "the key to return");
    }
    await expectKept();
  });

  test("the only node is down for 5s and starts empty, and the contender starts meanwhile", async (context) => {
    const rig = await startRig(context, 1);
    const lock = await hold(rig.connect());
    await rig.servers[0].kill();
    const expectKept = challenge(context, rig, lock, rig.connect());
    await elapse(5000, "the node's downtime");
    await rig.servers[0].restart();
    await expectKept();
  });

  test("the only node restarts empty, and the user has -@dangerous", async (context) => {
    const rig = await startRig(context, 1, "--user app on >secret ~* &* +@all -@dangerous".split(" "));
    const url = rig.servers[0].url.replace("//", "//app:secret@");
    const expectKept = challenge(context, rig, await hold(rig.connect([url])), rig.connect([url]));
    await rig.servers[0].restart();
    await expectKept();
  });

  for (const outage of ["down", "cut off"]) {
    test(`it got two nodes while the third was ${outage}, and one of the two restarts with its data`, async (context) => {
      const rig = await startRig(context, 3);
      const [a, b, c] = rig.servers;
      const link = await rig.addLink(c);
      const holder = rig.connect([a, b, link.url]);
      await warmUp(holder);
      if (outage === "down") await c.kill();
      else link.close();
      const lock = await hold(holder);
      if (outage === "down") await c.restart();
      else await link.listen();
      await a.client.save();
      await a.kill();
      await elapse(3000, "the holder hears from the third node while the first is down");
      await a.restart();
      await challenge(context, rig, lock, rig.connect())();
    });
  }

  test("it took over a transfer, and a quorum loads a snapshot from before that", async (context) => {
    const rig = await startRig(context, 3);
    const [a, b] = rig.servers;
    const [sender, first, second] = [rig.connect(), rig.connect(), rig.connect(rig.servers, HEARS_ALL)];
    await warmUp(sender, first, second);
    const transfer = (await hold(sender)).detach();
    await Promise.all([a.client.save(), b.client.save()]);
    const lock = await first.takeOver(transfer, HOUR_MS);
    await elapse(1200, "a holder checks its lock after a second");
    await Promise.all([a.restart(), b.restart()]);
    // The job is delivered again: during the grace period, and after it.
    for (let delivery = 0; delivery < 8; delivery += 1) {
      await context.expect(second.takeOver(transfer, HOUR_MS)).rejects.toThrow();
      await elapse(GRACE_MS / 4, "the next delivery");
    }
    await challenge(context, rig, lock, second)();
  });

  test("a cache evicts its idle keys, which are newer than the lock", async (context) => {
    const rig = await startRig(context, 1, [...CACHE, "--maxmemory-samples", "64"]);
    const [cache] = rig.servers;
    const lock = await hold(rig.connect());
    const used = await readStat(cache, "used_memory");
    const value = "x".repeat(10_000);
    await Promise.all(Array.from({ length: 1000 }, (_, index) => cache.client.set(`cached:${index}`, value)));
    await elapse(6000, "Redis measures idle times in seconds");
    await cache.client.config("SET", "maxmemory", used + 5_000_000);
    await until(async () => (await readStat(cache, "evicted_keys")) > 400, "the evictions");
    context.expect(await cache.client.get(LOCK)).toBe(lock.token);
    context.expect(lock.signal.aborted).toBe(false);
  });
});

test.concurrent("a reclaim does not prolong the lock", async (context) => {
  const rig = await startRig(context, 1);
  const [server] = rig.servers;
  const lock = await hold(rig.connect(), MINUTE_MS);
  await elapse(3000, "a renewed TTL must stand out");
  const endsAt = Number(await server.client.call("PEXPIRETIME", LOCK));
  await server.restart();
  await until(async () => (await server.client.get(LOCK)) === lock.token, "the key to return", 10_000);
  context.expect(Number(await server.client.call("PEXPIRETIME", LOCK))).toBeLessThan(endsAt + 2500);
  context.expect(lock.extensions).toBe(0);
});

describe.concurrent("a holder hears within about a second", () => {
  for (const count of [1, 3]) {
    test(`that its key with a TTL of an hour was deleted on ${count} of ${count} nodes`, async (context) => {
      const { servers, connect } = await startRig(context, count);
      const lock = await hold(connect());
      await Promise.all(servers.map(({ client }) => client.del(LOCK)));
      await untilAborted(lock);
      context.expect(lock.signal.reason).toBeInstanceOf(LockLostError);
    });
  }

  test("that two of three caches evicted its key, while the third pauses", async (context) => {
    const { servers, connect } = await startRig(context, 3, CACHE);
    const [a, b, c] = servers;
    const lock = await hold(connect());
    await Promise.all([evictAll(a), evictAll(b), c.client.call("CLIENT", "PAUSE", 1500)]);
    await untilAborted(lock);
    context.expect(lock.signal.reason).toBeInstanceOf(LockLostError);
  });
});

describe.concurrent("one node's key refuses the lock", () => {
  test("its holder uses the mode full, and the two other nodes are flushed", async (context) => {
    const { servers, connect } = await startRig(context, 3);
    const [a, b] = servers;
    const holder = connect(servers, { guard: { mode: "full", maxTtlMs: HOUR_MS } });
    await holder.bootstrap();
    await warmUp(holder);
    // As if it were paused: it does not release its last key when it hears of the loss.
    (await hold(holder)).detach();
    await Promise.all([a.client.flushall(), b.client.flushall()]);
    const contender = connect(servers, HEARS_ALL);
    context.expect(await tryLock(contender, LOCK, SHORT_TTL_MS)).not.toBe("acquired");
    await untilGranted(contender, "another lock", SHORT_TTL_MS);
    context.expect(await tryLock(contender, LOCK, SHORT_TTL_MS)).toBe("held_by_other");
  });

  test("a holder's key has replaced the leftover that first refused the contender", async (context) => {
    const rig = await startRig(context, 3, ["--maxmemory-policy", "volatile-lru"]);
    const [a, b, c] = rig.servers;
    const [holderToB, holderToC, contenderToC] = await Promise.all([rig.addLink(b), rig.addLink(c), rig.addLink(c)]);
    const holder = rig.connect([a, holderToB.url, holderToC.url], HEARS_ALL);
    const contender = rig.connect([a, b, contenderToC.url], HEARS_ALL);
    await warmUp(holder, contender);
    // A quorum then grants the holder's lock without hearing the third node.
    await holder.bootstrap();
    await c.client.set(LOCK, "a leftover");
    const commands = new CommandLog();
    rig.stack.defer(() => commands.close());
    await commands.watch([c]);

    for (const link of [holderToB, holderToC]) link.hold("requests");
    const holding = holder.tryAcquire([LOCK], HOUR_MS, ONCE);
    await until(async () => (await a.client.exists(LOCK)) === 1, "the holder's first key");
    await evictAll(a);

    contenderToC.hold("replies");
    let isDecided = false;
    const contending = contender.tryAcquire([LOCK], HOUR_MS, ONCE).finally(() => {
      isDecided = true;
    });
    await until(() => commands.count(LOCK) > 0 && contenderToC.heldBytes() > 0, "the leftover to refuse the contender");
    // The refusal arrives, and the next question waits.
    contenderToC.heal();
    contenderToC.hold("requests");
    await until(() => isDecided || contenderToC.heldBytes() > 0, "the contender to ask again");

    await c.client.del(LOCK);
    holderToC.heal();
    await until(async () => (await c.client.exists(LOCK)) === 1, "the holder's second key");
    contenderToC.heal();
    const outcomes = await Promise.all([holding, contending]);
    context.expect(outcomes.map(({ kind }) => kind)).not.toEqual(["acquired", "acquired"]);
  });
});

interface Loss {
  readonly name: string;
  readonly nodes?: number;
  readonly args?: readonly string[];
  /** The holder has the key on every node, not only on the first three. */
  readonly isEverywhere?: boolean;
  /** The second process starts after the loss. */
  readonly startsLater?: boolean;
  before?(c: TestServer): Promise<unknown>;
  lose(rig: Rig, c: TestServer): Promise<unknown>;
}

const restartAll = ({ servers }: Rig) => Promise.all(servers.map((server) => server.restart()));

const LOSSES: readonly Loss[] = [
  { name: "one node restarts empty", lose: (_, c) => c.restart() },
  { name: "one node restarts empty before the second process starts", startsLater: true, lose: (_, c) => c.restart() },
  { name: "one node restarts from an old snapshot", before: (c) => c.client.save(), lose: (_, c) => c.restart() },
  { name: "one node is flushed", lose: (_, c) => c.client.flushall() },
  {
    name: "one node is flushed, and an application that lists only it takes another lock",
    lose: ({ connect }, c) => c.client.flushall().then(() => warmUp(connect([c]))),
  },
  {
    name: "one node is flushed, and an application that shares only it starts on new nodes",
    nodes: 9,
    lose: ({ connect, servers }, c) => c.client.flushall().then(() => warmUp(connect([c, ...servers.slice(5)]))),
  },
  { name: "one node evicts the key", args: ["--maxmemory-policy", "volatile-lru"], lose: (_, c) => evictAll(c) },
  { name: "all nodes restart empty", isEverywhere: true, lose: restartAll },
  { name: "the only node restarts empty", nodes: 1, isEverywhere: true, lose: restartAll },
];

async function contendAfter(context: TestContext, loss: Loss, kind: keyof typeof KINDS | "compat"): Promise<void> {
  const ttlMs = 8000;
  const rig = await startRig(context, loss.nodes ?? 5, loss.args);
  const servers = rig.servers.slice(0, 5);
  const c = servers[2] ?? rig.servers[0];
  const settings = { ...HEARS_ALL, ...(kind === "compat" ? {} : KINDS[kind]) };
  const eager = { ...settings, retryCount: -1, retryDelay: 100 };
  const startSecond = () => {
    if (kind !== "compat") return rig.connect(servers, eager);
    const urls = servers.map(({ url }) => url);
    const client = new CompatRedlock(urls, eager);
    rig.stack.defer(() => client.quit());
    return client;
  };
  const first = rig.connect(servers, settings);
  await warmUp(first);
  const running = loss.startsLater ? null : startSecond();
  await (await running?.acquire(["warm-up"], ttlMs))?.release();
  await loss.before?.(c);
  const lock = await acquireWithout(first, LOCK, ttlMs, loss.isEverywhere ? [] : servers.slice(3));
  const validUntil = performance.now() + lock.remaining();
  lock.detach();
  await loss.lose(rig, c);
  context.expect(await c.client.exists(LOCK)).toBe(0);

  await (running ?? startSecond()).acquire([LOCK], ttlMs);
  context.expect(performance.now()).toBeGreaterThan(validUntil);
}

describe.concurrent("a lock of 8s that nobody reclaims is granted again only after its validity", () => {
  for (const { row, kind } of combine(LOSSES, ["plain", "fenced", "fair", "compat"] as const)) {
    test(`${row.name}: ${kind}`, { timeout: 120_000 }, (context) => contendAfter(context, row, kind));
  }
});

test.concurrent("fencing tokens increase after a node loads an old snapshot, although a clock is behind", async (context) => {
  const { servers, connect } = await startRig(context, 3);
  const [a, b, c] = servers;
  const client = connect(servers, { ...HEARS_ALL, fencing: true });
  await warmUp(client, client);
  await a.client.save();
  // A client whose clock is five minutes ahead has left this token on a and b.
  const ahead = (Date.now() + 300_000 - 1_577_836_800_000) * 4096;
  for (const server of [a, b]) await server.client.set("redlock:{guard}:fence", `${ahead}|0`);
  await a.restart();
  await warmUp(connect([a]));
  // Without the guard, a and c would be a quorum before b answers.
  await b.client.call("CLIENT", "PAUSE", 300);
  const lock = await connect([a, c, b], { ...HEARS_ALL, fencing: true }).acquire([LOCK], MINUTE_MS);
  context.expect(lock.fencingToken).toBeGreaterThan(ahead);
});
