// Real servers and clients with no option set, for tests that judge the default guard by what applications observe.

import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as pauseMs } from "node:timers/promises";
import type { TestContext } from "vitest";
import { type Lock, Redlock, type RedlockSettings } from "@/lib/engine/package";
import { Link } from "../servers/link";
import { freePort, startRedisServers, type TestServer } from "../servers/redis-server";
import { TestSentinels, untilReady } from "../servers/sentinels";
import { sharedBundle } from "../shared-bundle";
import { until } from "../until";

export const LOCK = "lock:payroll";
export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

/** For how long a restarted node grants nothing. */
export const GRACE_MS = 2000;

/** Added to each of the guard's time limits, for a busy machine. */
export const MARGIN_MS = 5000;

/** A contender with this TTL is not kept out for long by the guard's waits, which would hide a missing key. */
export const SHORT_TTL_MS = 3000;

export const ONCE = { retryCount: 0 };

/** For a test that depends on one node's answer: a busy machine must not make that node look silent. */
export const HEARS_ALL = { nodeTimeoutMs: 5000 };

export const KINDS = { plain: {}, fenced: { fencing: true }, fair: { fair: true } } as const;

type GivenNode = ConstructorParameters<typeof Redlock>[0] extends Iterable<infer Given> ? Given : never;

/** Typed as five, so that tests can destructure as many as they have started. */
type Servers = [TestServer, TestServer, TestServer, TestServer, TestServer];

export type Rig = Awaited<ReturnType<typeof startRig>>;

/** Starts servers for one test. Whatever the rig starts ends with that test. */
export async function startRig(context: TestContext, count: number, args: readonly string[] = []) {
  const stack = new AsyncDisposableStack();
  context.onTestFinished(() => stack.disposeAsync());
  // Separately, because each server needs its own folder for a snapshot.
  async function addServer(...more: readonly string[]): Promise<TestServer> {
    const { servers, stop } = await startRedisServers(1, ["--repl-diskless-sync-delay", "0", ...args, ...more]);
    stack.defer(stop);
    return servers[0] as TestServer;
  }
  const servers = (await Promise.all(Array.from({ length: count }, () => addServer()))) as Servers;
  return {
    servers,
    stack,
    /** A client with its own connections, as another process would have. */
    connect(nodes: readonly (TestServer | GivenNode)[] = servers, settings?: RedlockSettings): Redlock {
      const given = nodes.map((node) => (isServer(node) ? node.url : node));
      const client = new Redlock(given, settings);
      stack.defer(() => client.quit());
      return client;
    },
    async addLink({ port }: TestServer): Promise<Link> {
      const link = await Link.start(port, await freePort());
      stack.defer(() => link.close());
      return link;
    },
    async addReplica(primary: TestServer): Promise<TestServer> {
      const replica = await addServer("--replicaof", "127.0.0.1", String(primary.port));
      await until(async () => (await replica.client.info("replication")).includes("link_status:up"), "the replica");
      return replica;
    },
    /** Three Sentinels for the name `main`, which wait long enough that a busy machine causes no failover. */
    async addSentinels(primary: TestServer) {
      const group = new TestSentinels();
      stack.defer(() => group.stop());
      const settings = ["sentinel down-after-milliseconds main 3000"];
      const sentinels = await group.start("main", [primary, primary, primary], settings);
      await untilReady(sentinels, "main");
      return sentinels;
    },
    /** Calls `step` again and again, until the test ends or the returned function is called. */
    repeat(step: () => Promise<unknown>, restMs: number): () => Promise<void> {
      let isRunning = true;
      const loop = (async () => {
        while (isRunning) {
          await step();
          await pauseMs(restMs);
        }
      })();
      // `stop` reports the error.
      loop.catch(() => {});
      const stop = (): Promise<void> => {
        isRunning = false;
        return loop;
      };
      stack.defer(stop);
      return stop;
    },
  };
}

function isServer(node: TestServer | GivenNode): node is TestServer {
  return typeof node === "object" && "untilPaused" in node;
}

/** Lets real time pass, where the time itself is the subject of a test. */
export function elapse(ms: number, _reason: string): Promise<void> {
  return pauseMs(ms);
}

/** One call, and the release if it succeeds. @returns `acquired`, or the refusal */
export async function tryLock(client: Redlock, resource = "job", ttlMs = MINUTE_MS, settings = {}): Promise<string> {
  const outcome = await client.tryAcquire([resource], ttlMs, settings);
  await outcome.settled();
  if (outcome.kind === "not_acquired") return outcome.refusal;
  await (await outcome.lock.release()).settled();
  return outcome.kind;
}

/** Calls until the lock is granted, and releases it. @throws Error if that takes longer than `withinMs` */
export async function untilGranted(client: Redlock, resource: string, ttlMs: number, withinMs = 30_000): Promise<void> {
  const startedAt = performance.now();
  const isGranted = async () => (await tryLock(client, resource, ttlMs)) === "acquired";
  await until(isGranted, `a grant of ${resource}`, withinMs);
  const tookMs = Math.round(performance.now() - startedAt);
  if (tookMs > withinMs) throw new Error(`${resource} was granted after ${tookMs} ms, not within ${withinMs} ms`);
}

/** Has each client use its nodes once, which also ends the grace period of new servers. */
export async function warmUp(...clients: readonly Redlock[]): Promise<void> {
  for (const client of clients) await untilGranted(client, "warm-up", MINUTE_MS);
}

/** Acquires `LOCK`, and holds it until the holder's checks have begun. */
export async function hold(client: Redlock, ttlMs = HOUR_MS, settings = {}): Promise<Lock> {
  const lock = await client.acquire([LOCK], ttlMs, settings);
  await elapse(1200, "a holder checks its lock after a second");
  return lock;
}

/**
 * Has the contender ask for a held lock from now on.
 *
 * @returns call it after the fault: it checks that the holder kept the lock, which the contender gets after the release
 */
export function challenge({ expect }: TestContext, rig: Rig, lock: Lock, contender: Redlock) {
  const { signal } = lock;
  const outcomes = new Set<string>();
  const stop = rig.repeat(async () => outcomes.add(await tryLock(contender, LOCK, SHORT_TTL_MS)), 50);
  return async function expectKept(): Promise<void> {
    // From this grant on, only the holder's key keeps the contender out.
    await untilGranted(contender, "another lock", SHORT_TTL_MS);
    await elapse(GRACE_MS, "the contender's chance to get the lock");
    await stop();
    expect(signal.reason, "why the holder's signal aborted").toBeUndefined();
    expect([...outcomes], "the contender's outcomes").not.toContain("acquired");
    await expect.poll(() => tryLock(contender, LOCK, SHORT_TTL_MS, ONCE)).not.toBe("quorum_unreachable");
    expect(await tryLock(contender, LOCK, SHORT_TTL_MS, ONCE)).not.toBe("acquired");
    await lock.extend(MINUTE_MS);
    expect((await lock.release()).kind).toBe("released");
    await untilGranted(contender, LOCK, SHORT_TTL_MS);
  };
}

/** A holder checks its keys once a second. */
export function untilAborted({ signal }: Lock): Promise<void> {
  return until(() => signal.aborted, "the holder's signal", 1000 + MARGIN_MS);
}

export async function restartWithData(server: TestServer): Promise<void> {
  await server.client.save();
  await server.restart();
}

/** The replica gets what the primary has now, and no later write. */
export async function stopReplication(primary: TestServer, replica: TestServer): Promise<void> {
  await primary.client.set("replicated", 1);
  await primary.client.wait(1, 0);
  await replica.client.config("SET", "masterauth", "wrong");
  await primary.client.call("CLIENT", "KILL", "TYPE", "replica");
}

/** Demotes the primary, whose connections stay open, and promotes the replica. */
export async function switchRoles(primary: TestServer, replica: TestServer): Promise<void> {
  await primary.client.replicaof("127.0.0.1", replica.port);
  await replica.client.replicaof("NO", "ONE");
}

/** Evicts every key that the server's policy allows. */
export async function evictAll({ client }: TestServer): Promise<void> {
  await client.set("cached", "x", "EX", 600);
  await client.config("SET", "maxmemory", 1);
  await until(async () => (await client.exists("cached", LOCK)) === 0, "the evictions");
  await client.config("SET", "maxmemory", 0);
}

/** A number in the reply to `INFO`. */
export async function readStat({ client }: TestServer, name: string): Promise<number> {
  return Number(new RegExp(`^${name}:(\\d+)`, "m").exec(await client.info("everything"))?.[1] ?? 0);
}

/** Turns the servers into full caches, which evict keys until the test ends or they stop. */
export async function keepEvicting(rig: Rig): Promise<void> {
  const value = "x".repeat(100_000);
  let count = 0;
  for (const server of rig.servers) {
    const maxmemory = (await readStat(server, "used_memory")) + 8_000_000;
    await server.client.config("SET", "maxmemory-policy", "allkeys-lru");
    await server.client.config("SET", "maxmemory", maxmemory);
    const write = async (): Promise<void> => {
      count += 1;
      // A test may stop the server.
      if (server.client.status === "ready") await server.client.set(`cached:${count}`, value).catch(() => {});
    };
    while ((await readStat(server, "evicted_keys")) === 0) await write();
    rig.repeat(write, 50);
  }
}

/** Starts `guard-holder-main.ts`, which holds `LOCK` in a process of its own. */
export async function startHolderProcess(rig: Rig, ttlMs: number) {
  const { folder, build } = sharedBundle({ holder: "test/support/engine/guard-holder-main.ts" });
  await build();
  const urls = rig.servers.map(({ url }) => url);
  const child = fork(join(folder, "holder.mjs"), [LOCK, String(ttlMs), ...urls], { execArgv: [] });
  rig.stack.defer(() => void child.kill("SIGKILL"));
  const nextMessage = async (): Promise<unknown> => {
    const [message] = await Promise.race([once(child, "message"), once(child, "exit")]);
    return message;
  };
  if ((await nextMessage()) !== "acquired") throw new Error("the holder's process got no lock");
  return {
    /** Blocks its event loop. @returns whether it still holds the lock a few seconds afterward */
    async block(forMs: number): Promise<boolean> {
      child.send(forMs);
      return (await nextMessage()) === "held";
    },
    /** Has it close its client without a release. @returns its exit code */
    async quit(): Promise<number | null> {
      child.disconnect();
      await until(() => child.exitCode !== null, "the holder's process to exit");
      return child.exitCode;
    },
  };
}
