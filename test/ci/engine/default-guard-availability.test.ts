// What must keep working although the restart guard is on by default.

import { Redis } from "ioredis";
import { describe, type TestContext, test, vi } from "vitest";
import type { Lock, Redlock, RedlockWarning } from "@/lib/engine/package";
import {
  challenge,
  elapse,
  evictAll,
  GRACE_MS,
  HEARS_ALL,
  HOUR_MS,
  hold,
  KINDS,
  keepEvicting,
  LOCK,
  MARGIN_MS,
  MINUTE_MS,
  ONCE,
  type Rig,
  restartWithData,
  SHORT_TTL_MS,
  startHolderProcess,
  startRig,
  tryLock,
  untilAborted,
  untilGranted,
  warmUp,
} from "../../support/engine/guard-rig";
import { loadReleasedEngine } from "../../support/released-engine";
import { imitate } from "../../support/servers/imitation";
import { REDIS_CLOUD } from "../../support/servers/providers";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import type { TestServer } from "../../support/servers/redis-server";
import { startTwemproxy } from "../../support/servers/twemproxy";
import { cases } from "../../support/soak";
import { until } from "../../support/until";

vi.setConfig({ maxConcurrency: 8 });

/** The limit for a first use, and for a restart with data. */
const SOON_MS = 3000 + MARGIN_MS;

const SMALLEST_ACL = "~lock:* ~job* ~warm-up +eval +evalsha +get +set +del";

const asUser = (rules: string): string[] => `--user app on >secret ${rules}`.split(" ");
const loginTo = ({ url }: TestServer): string => url.replace("//", "//app:secret@");

async function measure(call: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await call();
  return performance.now() - startedAt;
}

/** A busy machine may delay a few calls. A wait of the guard would delay many. */
function expectNoWaits({ expect }: TestContext, times: readonly number[]): void {
  expect(times.filter((ms) => ms >= GRACE_MS * 0.75).length, times.join()).toBeLessThan(times.length / 4);
}

async function expectExclusion({ expect }: TestContext, first: Redlock, second: Redlock): Promise<void> {
  const lock = await first.acquire([LOCK], MINUTE_MS);
  expect(await tryLock(second, LOCK, MINUTE_MS, ONCE)).not.toBe("acquired");
  await (await lock.release()).settled();
  expect(await tryLock(second, LOCK)).toBe("acquired");
}

/** Including the commands inside scripts. */
async function countCommands({ client }: TestServer): Promise<number> {
  const lines = (await client.info("commandstats")).matchAll(/^cmdstat_(?!config\|resetstat).+?:calls=(\d+)/gm);
  return lines.reduce((sum, [, calls]) => sum + Number(calls), 0);
}

function connectReleased(rig: Rig, servers: readonly TestServer[], settings = {}): Redlock {
  const urls = servers.map(({ url }) => url);
  const client = new (loadReleasedEngine().Redlock)(urls, settings);
  rig.stack.defer(() => client.quit());
  return client;
}

describe.concurrent("new nodes", () => {
  for (const [kind, settings] of Object.entries(KINDS)) {
    const expectGrant = async ({ expect }: TestContext, client: Redlock, resource = "job"): Promise<void> => {
      const startedAt = performance.now();
      const outcome = await client.tryAcquire([resource], MINUTE_MS, settings);
      expect(outcome).toMatchObject({ kind: "acquired" });
      expect(performance.now() - startedAt).toBeLessThan(SOON_MS);
    };

    test(`one grants the first acquire: ${kind}`, async (context) => {
      await expectGrant(context, (await startRig(context, 1)).connect());
    });

    test(`five grant the first acquire, and two can stop right afterward: ${kind}`, async (context) => {
      const { servers, connect } = await startRig(context, 5);
      const client = connect();
      await expectGrant(context, client, "job:1");
      await Promise.all([servers[0].kill(), servers[1].kill()]);
      await expectGrant(context, client, "job:2");
      await expectGrant(context, connect(), "job:3");
    });

    test(`five with two down grant to eight clients that start together: ${kind}`, async (context) => {
      const { servers, connect } = await startRig(context, 5);
      await Promise.all([servers[0].kill(), servers[3].kill()]);
      await Promise.all(Array.from({ length: 8 }, (_, index) => expectGrant(context, connect(), `job:${index}`)));
    });
  }

  test("give one lock to one of eight clients that start together", async (context) => {
    const { connect } = await startRig(context, 5);
    const outcomes = await Promise.all(Array.from({ length: 8 }, () => connect().tryAcquire(["job"], MINUTE_MS)));
    context.expect(outcomes.filter(({ kind }) => kind === "acquired")).toHaveLength(1);
  });

  test("grant a lock although a minority has another token, and so do flushed nodes", async (context) => {
    const { servers, connect } = await startRig(context, 3);
    const client = connect();
    await servers[0].client.set(LOCK, "another token");
    context.expect(await tryLock(client, LOCK)).toBe("acquired");
    await Promise.all(servers.map((server) => server.client.flushall()));
    await servers[1].client.set(LOCK, "another token");
    context.expect(await tryLock(client, LOCK)).toBe("acquired");
  });
});

describe.concurrent("with no option set", () => {
  for (const count of [1, 3]) {
    test(`a test suite may flush ${count} of ${count} nodes before each test, and leak locks`, async (context) => {
      const { servers, connect } = await startRig(context, count);
      const client = connect();
      await warmUp(client);
      const kinds = Object.values(KINDS);
      const leaked: Lock[] = [];
      const times: number[] = [];
      for (let round = 0; round < 12; round += 1) {
        for (const server of servers) await server.client.flushall();
        for (const resource of ["job", `job:${round}`]) {
          const startedAt = performance.now();
          const outcome = await client.tryAcquire([resource], MINUTE_MS, kinds[round % kinds.length]);
          times.push(performance.now() - startedAt);
          if (outcome.kind === "not_acquired") throw new Error(`${resource} in round ${round}: ${outcome.refusal}`);
          leaked.push(outcome.lock);
          await outcome.settled();
        }
      }
      expectNoWaits(context, times);
      for (const server of servers) await server.client.flushall();
      await Promise.all(leaked.map(untilAborted));
      await elapse(GRACE_MS, "a flushed lock's chance to return");
      for (const server of servers) context.expect(await server.client.keys("job*")).toEqual([]);
    });
  }

  for (const [restarting, count] of [
    [1, 1],
    [1, 3],
    [3, 3],
  ] as const) {
    test(`other locks are granted soon after ${restarting} of ${count} nodes restart in turn with their data`, async (context) => {
      const { servers, connect } = await startRig(context, count);
      const client = connect();
      const lock = await hold(client);
      for (const server of servers.slice(0, restarting)) {
        await restartWithData(server);
        await untilGranted(client, "job", HOUR_MS, SOON_MS);
      }
      context.expect(lock.signal.reason).toBeUndefined();
    });
  }

  for (const [event, restart] of [
    ["with their data", restartWithData],
    ["empty", (server: TestServer) => server.restart()],
  ] as const) {
    test(`one of two cron jobs gets the lock with its first call, just after all nodes restarted ${event}`, async (context) => {
      const { servers, connect } = await startRig(context, 3);
      const earlier = connect();
      await warmUp(earlier);
      await earlier.quit();
      await Promise.all(servers.map(restart));
      const outcomes = await Promise.all([connect(), connect()].map((job) => job.tryAcquire(["cron"], HOUR_MS, ONCE)));
      context.expect(outcomes.map(({ kind }) => kind).sort()).toEqual(["acquired", "not_acquired"]);
    });
  }

  test("locking goes on when three caches evict all the time, and one stops", async (context) => {
    const rig = await startRig(context, 3);
    const client = rig.connect();
    await warmUp(client);
    await keepEvicting(rig);
    context.expect(await tryLock(client)).toBe("acquired");
    await rig.servers[0].kill();
    for (let round = 0; round < 20; round += 1) {
      context.expect(await tryLock(client, `job:${round}`)).toBe("acquired");
      await elapse(100, "further evictions");
    }
    context.expect(await tryLock(rig.connect())).toBe("acquired");
  });

  test("locking goes on after CONFIG RESETSTAT on nodes that have evicted, with one node down", async (context) => {
    const { servers, connect } = await startRig(context, 3, ["--maxmemory-policy", "volatile-lru"]);
    const [a, b, c] = servers;
    const client = connect();
    await warmUp(client);
    await Promise.all(servers.map(evictAll));
    await warmUp(client);
    await c.kill();
    await Promise.all([a.client.config("RESETSTAT"), b.client.config("RESETSTAT")]);
    context.expect(await tryLock(client)).toBe("acquired");
    context.expect(await tryLock(connect())).toBe("acquired");
  });

  // Force-expire deletes the key, and revoke replaces its token.
  for (const [action, end] of [
    ["deleted", (client: Redis) => client.del(LOCK)],
    ["revoked", (client: Redis) => client.set(LOCK, "revoked:by-an-operator", "KEEPTTL")],
  ] as const) {
    test(`a lock that an operator ${action} stays ended when the node restarts a little later`, async (context) => {
      const { servers, connect } = await startRig(context, 1);
      const [server] = servers;
      const lock = await hold(connect());
      await end(server.client);
      // The signal is not read before the restart: a holder may never read it.
      await elapse(1000 + MARGIN_MS, "the holder's next check");
      await server.restart();
      await untilGranted(connect(), LOCK, SHORT_TTL_MS);
      context.expect(lock.signal.aborted).toBe(true);
      context.expect(await server.client.exists(LOCK)).toBe(0);
    });
  }

  test("of a holder that missed a deletion and its successor, exactly one keeps the lock in a restart", async (context) => {
    const rig = await startRig(context, 1);
    const [server] = rig.servers;
    const link = await rig.addLink(server);
    const [first, second] = [rig.connect([link.url]), rig.connect()];
    await warmUp(first, second);
    const earlier = await hold(first);
    link.hole("both");
    await server.client.del(LOCK);
    const later = await second.acquire([LOCK], HOUR_MS);
    await server.restart();
    link.heal();
    await until(() => earlier.signal.aborted || later.signal.aborted, "one holder's signal");
    const [kept] = [earlier, later].filter(({ signal }) => !signal.aborted);
    await elapse(GRACE_MS, "the other holder's next checks");
    context.expect(kept?.signal.aborted).toBe(false);
    context.expect(await server.client.get(LOCK)).toBe(kept?.token);
  });

  test("applications may spell addresses differently, share some nodes, and add one at a time", async (context) => {
    const { servers, connect, addLink } = await startRig(context, 5);
    for (let count = 1; count <= 5; count += 1) {
      context.expect(await tryLock(connect(servers.slice(0, count)))).toBe("acquired");
    }
    const link = await addLink(servers[0]);
    await expectExclusion(context, connect(), connect([link.url, ...servers.slice(1)]));
    context.expect(await tryLock(connect(servers.slice(2)))).toBe("acquired");
  });

  test("a holder with a keyPrefix keeps its lock, beside an application without one", async (context) => {
    const rig = await startRig(context, 1);
    const [server] = rig.servers;
    const connectPrefixed = () => rig.connect([new Redis(server.url, { keyPrefix: "app:" }).on("error", () => {})]);
    const lock = await hold(connectPrefixed());
    context.expect(await tryLock(rig.connect(), LOCK)).toBe("acquired");
    const expectKept = challenge(context, rig, lock, connectPrefixed());
    await server.restart();
    await expectKept();
  });

  const FULL = { guard: { mode: "full", maxTtlMs: MINUTE_MS } } as const;
  for (const [name, connectOther] of [
    ["of the last release", (rig: Rig) => connectReleased(rig, rig.servers)],
    ["of the last release with the mode full", (rig: Rig) => connectReleased(rig, rig.servers, FULL)],
    ["with the mode full", (rig: Rig) => rig.connect(rig.servers, FULL)],
  ] as const) {
    test(`a process ${name} excludes this one, and neither makes the other wait`, async (context) => {
      const rig = await startRig(context, 3);
      const [own, other] = [rig.connect(), connectOther(rig)];
      if (name.endsWith("full")) await other.bootstrap();
      await warmUp(other, own);
      await expectExclusion(context, own, other);
      await expectExclusion(context, other, own);
      // A loss would now make a call wait for its TTL.
      await rig.servers[0].kill();
      for (const client of [own, other]) {
        const times: number[] = [];
        for (let round = 0; round < 8; round += 1) {
          await warmUp(client === own ? other : own);
          times.push(await measure(async () => context.expect(await tryLock(client)).toBe("acquired")));
        }
        expectNoWaits(context, times);
      }
    });
  }

  test("a first use does not end the first quarantine of the mode full", async (context) => {
    const { servers, connect } = await startRig(context, 3);
    const full = connect(servers, FULL);
    context.expect(await tryLock(full, "job", MINUTE_MS, ONCE)).toBe("quorum_unreachable");
    context.expect(await tryLock(connect())).toBe("acquired");
    context.expect(await tryLock(full, "job", MINUTE_MS, ONCE)).toBe("quorum_unreachable");
  });

  test("a missing password is named as the cause, and the node votes once it needs none", async (context) => {
    const { servers, connect } = await startRig(context, 1);
    await servers[0].client.config("SET", "requirepass", "secret");
    const client = connect();
    await context.expect(client.acquire(["job"], MINUTE_MS)).rejects.toThrow("NOAUTH Authentication required");
    await servers[0].client.config("SET", "requirepass", "");
    await untilGranted(client, "job", MINUTE_MS);
  });

  test("a drained node has no vote", async (context) => {
    const { servers, connect } = await startRig(context, 1);
    const client = connect();
    await warmUp(client);
    await servers[0].client.set("redlock:{guard}:node", "ab|0|cd|60000|0|drain");
    for (const settings of Object.values(KINDS)) {
      const acquiring = client.acquire(["job"], MINUTE_MS, { ...ONCE, ...settings });
      await context.expect(acquiring).rejects.toThrow("drained by an operator");
    }
  });
});

describe.concurrent("restricted servers", () => {
  /** Starts one node. @returns what `new Redlock` gets for it, and a client that can delete the lock's key */
  type Start = (context: TestContext) => Promise<{ connect(): Redlock; operator: Pick<Redis, "del"> }>;

  const withUser =
    (rules: string): Start =>
    async (context) => {
      const { servers, connect } = await startRig(context, 1, asUser(rules));
      return { connect: () => connect(servers.map(loginTo)), operator: servers[0].client };
    };

  const SETUPS: Readonly<Record<string, Start>> = {
    "the manual's smallest ACL": withUser(SMALLEST_ACL),
    "-@dangerous": withUser("~* &* +@all -@dangerous"),
    async "a provider that forbids INFO in scripts"(context) {
      const { connect, stack } = await startRig(context, 0);
      const { url, server, stop } = await imitate({ ...REDIS_CLOUD, refusesInfoInScripts: true });
      stack.defer(stop);
      return { connect: () => connect([url]), operator: server.client };
    },
    async twemproxy(context) {
      const { servers, connect, stack } = await startRig(context, 1);
      const port = await startTwemproxy(servers, (stop) => stack.defer(stop));
      // The proxy closes a connection that sends a command it does not know.
      const options = { port, protocol: 2, enableReadyCheck: false, disableClientInfo: true } as const;
      return { connect: () => connect([new Redis(options)]), operator: servers[0].client };
    },
    async "a Redis Cluster"(context) {
      const { connect, stack } = await startRig(context, 0);
      const { client, stop } = await startRedisCluster();
      stack.defer(stop);
      return { connect: () => connect([client.duplicate()]), operator: client };
    },
  };

  for (const [name, start] of Object.entries(SETUPS)) {
    test(`locking works, and a holder hears that its key was deleted: ${name}`, async (context) => {
      const { connect, operator } = await start(context);
      const [holder, contender] = [connect(), connect()];
      await warmUp(holder, contender);
      await expectExclusion(context, holder, contender);
      const lock = await hold(holder);
      await elapse(GRACE_MS, "the holder's first checks");
      context.expect(lock.signal.reason).toBeUndefined();
      await operator.del(LOCK);
      await untilAborted(lock);
    });
  }

  test("the smallest ACL causes one warning for each node, which names the missing rule", async (context) => {
    const { servers, connect } = await startRig(context, 3, asUser(SMALLEST_ACL));
    const client = connect(servers.map(loginTo));
    const warnings: RedlockWarning[] = [];
    client.on("warning", (warning) => {
      if (warning.code === "unguarded") warnings.push(warning);
    });
    for (let round = 0; round < 20; round += 1) context.expect(await tryLock(client)).toBe("acquired");
    const expected = { message: context.expect.stringContaining("~redlock:{guard}:*") };
    await context.expect.poll(() => warnings).toMatchObject([expected, expected, expected]);
  });

  test("a user without INFO and TIME is still guarded against a flush", async (context) => {
    const { servers, connect } = await startRig(context, 3, asUser("~* +eval +evalsha +get +set +del"));
    const client = connect(servers.map(loginTo), HEARS_ALL);
    await warmUp(client);
    await servers[0].client.flushall();
    await servers[1].client.set(LOCK, "the holder's last key");
    context.expect(await tryLock(client, LOCK)).not.toBe("acquired");
    context.expect(await tryLock(client, "job")).toBe("acquired");
  });

  test("where scripts may not run INFO, a holder keeps its lock through an empty restart", async (context) => {
    const rig = await startRig(context, 0);
    const { url, server, stop } = await imitate({ ...REDIS_CLOUD, refusesInfoInScripts: true });
    rig.stack.defer(stop);
    const expectKept = challenge(context, rig, await hold(rig.connect([url])), rig.connect([url]));
    await server.restart();
    await expectKept();
  });
});

describe.concurrent("a quiet process", () => {
  test("sends at most 40 commands to take one short lock and exit", async (context) => {
    const { servers, connect } = await startRig(context, 1);
    const [server] = servers;
    const earlier = connect();
    await warmUp(earlier);
    await earlier.quit();
    await server.client.config("RESETSTAT");
    const client = connect();
    context.expect(await tryLock(client)).toBe("acquired");
    await client.quit();
    context.expect(await countCommands(server)).toBeLessThanOrEqual(40);
  });

  test("sends no more than the last release while it is idle", async (context) => {
    const rig = await startRig(context, 2);
    const [own, released] = rig.servers;
    await warmUp(rig.connect([own]), connectReleased(rig, [released]));
    await elapse(3000, "the checks that follow a call");
    await Promise.all(rig.servers.map(({ client }) => client.config("RESETSTAT")));
    await elapse(10_000, "the idle period");
    // A check once a second would add at least ten.
    context.expect(await countCommands(own)).toBeLessThan((await countCommands(released)) + 8);
  });

  test("exits after quit, although it still holds a lock", async (context) => {
    const holder = await startHolderProcess(await startRig(context, 1), HOUR_MS);
    await elapse(GRACE_MS, "the holder's first checks");
    context.expect(await holder.quit()).toBe(0);
  });

  test("leaves no key in Redis with the guard off", async (context) => {
    const { servers, connect } = await startRig(context, 1);
    await warmUp(connect(servers, { guard: { mode: "off" }, identify: false }));
    context.expect(await servers[0].client.keys("*")).toEqual([]);
  });
});

// Both groups run at the same time, so that a busy machine slows them alike.
test.for(
  cases(
    [
      { distanceMs: 0, grants: 100 },
      { distanceMs: 80, grants: 40 },
    ],
    [{ distanceMs: 80, grants: 200 }],
  ),
)(
  "twenty clients $distanceMs ms from evicting nodes get at least half of the $grants grants that they get with the guard off",
  async ({ distanceMs, grants }, context) => {
    const rig = await startRig(context, 3);
    const links = await Promise.all(rig.servers.map(rig.addLink));
    for (const link of links) link.delay(distanceMs / 2);
    const nodes = distanceMs === 0 ? rig.servers : links.map(({ url }) => url);
    const groups = [undefined, { guard: { mode: "off" } } as const].map((settings) => ({
      clients: Array.from({ length: 20 }, () => rig.connect(nodes, settings)),
      grants: 0,
    }));
    const clients = groups.flatMap((group) => group.clients);
    await Promise.all(clients.map((client, index) => untilGranted(client, `warm-up:${index}`, MINUTE_MS)));
    await keepEvicting(rig);
    const stops = groups.flatMap((group, index) =>
      group.clients.map((client) =>
        rig.repeat(async () => {
          const outcome = await client.tryAcquire([`contended:${index}`], 10_000);
          if (outcome.kind === "not_acquired") return;
          group.grants += 1;
          await elapse(10, "the work");
          await outcome.lock.release();
        }, 100),
      ),
    );
    const count = () => groups.map((group) => group.grants);
    await until(() => Number(count()[1]) >= grants, "the grants with the guard off", 5 * MINUTE_MS);
    const [guarded, unguarded] = count();
    await Promise.all(stops.map((stop) => stop()));
    context.expect(guarded).toBeGreaterThanOrEqual(Number(unguarded) / 2);
  },
);
