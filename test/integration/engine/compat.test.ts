import { EventEmitter, once } from "node:events";
import { createRequire } from "node:module";
import { Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import * as compat from "@/lib/engine/compat";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

const reference: typeof compat = createRequire(import.meta.url)("redlock-5");
const TTL_MS = 60_000;
const NO_QUORUM = {
  name: "ExecutionError",
  message: "The operation was unable to achieve a quorum during its retry window.",
};

let servers: TestServers;
beforeAll(async () => {
  servers = await startRedisServers(1);
});
afterAll(() => servers.stop());

describe.each([
  ["node-redlock", reference],
  ["compat", compat],
])("%s", (_name, { default: Redlock, Lock, ExecutionError, ResourceLockedError }) => {
  let client: Redis;
  let redlock: compat.Redlock;
  beforeEach(async () => {
    client = new Redis(Number(servers.servers[0]?.port));
    await client.flushall();
    redlock = new Redlock([client, client], { retryCount: 2, retryDelay: 5, retryJitter: 0, nodeTimeoutMs: 5000 });
  });
  afterEach(() => redlock.quit());

  test("contention rejects with every attempt and emits every refused vote", async () => {
    const events: Error[] = [];
    expect(redlock.prependListener("error", (error) => events.push(error))).toBeInstanceOf(EventEmitter);
    await client.set("a", "other");
    const error = await redlock.acquire(["a", "b"], TTL_MS).catch((reason) => reason);
    expect(error).toBeInstanceOf(ExecutionError);
    expect(JSON.parse(JSON.stringify(error))).toEqual({ ...NO_QUORUM, attempts: [{}, {}, {}] });
    const refusal = new ResourceLockedError("The operation was applied to: 0 of the 2 requested resources.");
    expect(refusal).not.toBeInstanceOf(ExecutionError);
    // `toEqual` spreads errors, and a spread may keep a redefined `message` only until V8 caches it.
    const toFields = (each: Error) => [each.constructor, each.name, each.message];
    expect(events.slice(0, 3).map(toFields)).toEqual([refusal, refusal, refusal].map(toFields));
    expect((await error.attempts[0]).votesAgainst.get(client)).toBe(events[0]);
  });

  test("an extension replaces the lock, and a second release rejects", async () => {
    const first = await redlock.acquire(["b", "a"], TTL_MS);
    const second = await first.extend(2 * TTL_MS);
    expect([first.expiration, second.resources, second.value]).toEqual([0, ["b", "a"], await client.get("a")]);
    await expect(first.extend(TTL_MS)).rejects.toThrow("Cannot extend an already-expired lock.");
    const { attempts } = await second.release();
    expect((await attempts[0])?.votesFor.has(client)).toBe(true);
    await expect(second.release()).rejects.toMatchObject(NO_QUORUM);
  });

  test("a lock from elsewhere is extended and released by its value", async () => {
    await client.set("a", "token", "PX", TTL_MS);
    await new Lock(redlock, ["a"], "token", [], Date.now() + TTL_MS).extend(3 * TTL_MS);
    expect(await client.pttl("a")).toBeGreaterThan(TTL_MS);
    await expect(new Lock(redlock, ["a"], "wrong", [], 0).release()).rejects.toMatchObject(NO_QUORUM);
    await redlock.release({ resources: ["a"], value: "token" } as compat.Lock);
    expect(await client.exists("a")).toBe(0);
  });

  test("using returns the result, but rejects when the lock was lost", async () => {
    expect(await redlock.using(["a"], TTL_MS, async ({ aborted }) => aborted)).toBe(false);
    await expect(redlock.using(["a"], TTL_MS, () => client.set("a", "other"))).rejects.toMatchObject(NO_QUORUM);
    expect(await client.get("a")).toBe("other");
  });

  test("a failed extension aborts the signal with an ExecutionError", async () => {
    let seen: unknown;
    const running = redlock.using(["a"], 600, async (signal) => {
      await Promise.all([once(signal, "abort"), client.set("a", "other")]);
      seen = [signal.aborted, signal.error?.name, signal.reason.name];
      throw new Error("replaced by the error of the release");
    });
    await expect(running).rejects.toMatchObject(NO_QUORUM);
    expect(seen).toEqual([true, "ExecutionError", "AbortError"]);
  });

  test("retries can be unlimited, and a setting that is not a number is ignored", async () => {
    await client.set("7", "other", "PX", 50);
    const lock = await redlock.acquire([7 as never], TTL_MS, { retryCount: Number.POSITIVE_INFINITY });
    expect(await client.get("7")).toBe(lock.value);
    const other = new Redlock([client.duplicate()], { retryCount: "3" as never });
    expect(other.settings).toMatchObject({ retryCount: 10, retryJitter: 100 });
    await other.quit();
  });

  test("invalid arguments are rejected", async () => {
    expect(() => new Redlock([])).toThrow("Redlock must be instantiated with at least one redis client.");
    await expect(redlock.acquire(["a"], 1.5)).rejects.toThrow("Duration must be an integer value in milliseconds.");
    await expect(redlock.using(["a"], 599, async () => {})).rejects.toThrow("must be at least 100ms greater");
    await expect(redlock.using(["a"], TTL_MS, {})).rejects.toThrow("INVARIANT: routine is not a function.");
  });
});

test("compat extends and releases through an outage that outlasts its retries", async () => {
  const client = new Redis(Number(servers.servers[0]?.port));
  const redlock = new compat.Redlock([client], { retryCount: 0, nodeTimeoutMs: 100 });
  const patient = { retryCount: 50 };
  const lock = await redlock.acquire(["extended"], TTL_MS, patient);
  let extending: Promise<compat.Lock> | undefined;
  await redlock.using(["released"], TTL_MS, patient, async () => {
    await client.call("CLIENT", "PAUSE", "500");
    extending = lock.extend(3 * TTL_MS);
  });
  expect((await extending)?.expiration).toBeGreaterThan(Date.now() + TTL_MS);
  expect(await client.exists("released")).toBe(0);
  await redlock.quit();
});

test("await using releases a compat lock once, also after an extension or an error, and reports a loss", async () => {
  const client = new Redis(Number(servers.servers[0]?.port));
  const redlock = new compat.Redlock([client], { retryCount: 0, nodeTimeoutMs: 5000 });
  const acquire = (): Promise<compat.Lock> => redlock.acquire(["block"], TTL_MS);
  const rebuild = async (): Promise<compat.Lock> => {
    const { resources, value, expiration } = await acquire();
    return new compat.Lock(redlock, resources, value, [], expiration);
  };
  for (const take of [acquire, rebuild]) {
    const run = async (body: (lock: compat.Lock) => Promise<unknown>): Promise<void> => {
      await using lock = await take();
      await body(lock);
    };
    await run(async () => {});
    await run((lock) => lock.extend(TTL_MS));
    await run((lock) => lock.release());
    await run(async (lock) => (await lock.extend(TTL_MS)).release());
    await expect(run(() => Promise.reject(new Error("mine")))).rejects.toThrow("mine");
    expect(await client.exists("block")).toBe(0);
    await expect(run(() => client.del("block"))).rejects.toMatchObject(NO_QUORUM);
  }
  await redlock.quit();
});

test("compat emits the engine's warnings", async () => {
  const client = new Redis(Number(servers.servers[0]?.port));
  await client.config("SET", "maxmemory", "1gb");
  await client.config("SET", "maxmemory-policy", "volatile-lru");
  const redlock = new compat.Redlock([client]);
  const warned = new Promise<Error>((resolve) => redlock.on("warning", resolve));
  const [warning] = await Promise.all([warned, redlock.acquire(["warned"], TTL_MS)]);
  await redlock.quit();
  expect(warning.message).toContain("volatile-lru");
});
