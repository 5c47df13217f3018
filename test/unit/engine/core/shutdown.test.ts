import { expect, test } from "vitest";
import { asToken, type Lock, LockLostError, ShutdownError } from "@/lib/engine/core";
import { Cancellations } from "@/lib/engine/core/engine";
import type { Holding } from "@/lib/engine/core/lock";
import { createTestRedlock, type TestRedlock } from "@/lib/engine/testing";

const TTL_MS = 60_000;
const SETTINGS = { retryDelay: 100, retryJitter: 0 };

const valuesOf = ({ masters }: TestRedlock, resource: string) =>
  masters.map(({ store }) => store.get(resource)?.value ?? null);

test("a waiter of the same process does not get a lock that is released during a shutdown", async () => {
  const redlock = createTestRedlock({ time: "manual", ...SETTINGS });
  const other = redlock.connectAnother(SETTINGS);
  const lock = await redlock.acquire(["r"], TTL_MS);
  const waiting = [{}, { fair: true }].map((own) =>
    redlock.acquire(["r"], TTL_MS, { retryCount: -1, ...own }).catch((error: Error) => error),
  );
  const outside = other.acquire(["r"], TTL_MS, { retryCount: -1 });
  await redlock.advance(1000);
  await Promise.all([redlock.shutdown(), lock.release()]);
  for (const refused of await Promise.all(waiting)) {
    expect(refused).toMatchObject({ message: expect.stringContaining("redlock is shutting down") });
  }
  await redlock.advance(200);
  const { token } = await outside;
  expect(valuesOf(redlock, "r")).toEqual([token, token, token]);
});

test("functions under a lock are told to stop, and keep it until they have ended", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const reasons: unknown[] = [];
  const work = redlock.using(["r"], 1000, async (signal) => {
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    reasons.push(signal.error);
    await redlock.advance(3000);
    return valuesOf(redlock, "r").filter((value) => value !== null).length;
  });
  await redlock.advance(0);
  await redlock.shutdown({ graceMs: 10_000 });
  expect(reasons).toEqual([expect.any(ShutdownError)]);
  expect(await work).toBe(3);
  expect(valuesOf(redlock, "r")).toEqual([null, null, null]);
});

test("after the grace period, the remaining locks are no longer extended, and are left to expire", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const plain = await redlock.acquire(["plain"], 3000);
  redlock.keepAlive(plain, 3000);
  const used = await new Promise<Lock>((resolve) => {
    void redlock.using(["used"], 3000, (_, { lock }) => new Promise(() => resolve(lock)));
  });
  const done = redlock.shutdown({ graceMs: 500 });
  await redlock.advance(499);
  expect([plain.remaining(), used.remaining()]).not.toContain(0);
  await redlock.advance(1);
  await done;
  for (const [resource, lock] of Object.entries({ plain, used })) {
    expect(() => lock.check()).toThrow(LockLostError);
    await lock.release();
    expect(valuesOf(redlock, resource)).toEqual(Array(3).fill(lock.token));
  }
  await redlock.advance(2500);
  expect([...valuesOf(redlock, "plain"), ...valuesOf(redlock, "used")]).toEqual(Array(6).fill(null));
});

test("a function that calls shutdown keeps its lock", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const values = await redlock.using(["r"], TTL_MS, { rejectOnLost: false }, async () => {
    await redlock.shutdown({ graceMs: 0 });
    return valuesOf(redlock, "r");
  });
  expect(values).not.toContain(null);
});

test.each<[string, (redlock: TestRedlock) => Promise<Lock>]>([
  ["a plain", (redlock) => redlock.acquire(["r"], 1000)],
  ["a fair", (redlock) => redlock.acquire(["r"], 1000, { fair: true })],
  ["a leader's", (redlock) => redlock.acquire(["r"], 1000, { intent: "leader" })],
  ["a taken-over", async (redlock) => redlock.takeOver((await redlock.acquire(["r"], 1000)).detach(), 1000)],
])("%s lock is told to stop, and is extended until the program releases it", async (_, acquire) => {
  const redlock = createTestRedlock({ time: "manual" });
  const lock = await acquire(redlock);
  redlock.keepAlive(lock, 1000);
  const done = redlock.shutdown({ graceMs: 10_000 });
  expect(lock.signal.reason).toBeInstanceOf(ShutdownError);
  await redlock.advance(3000);
  expect(valuesOf(redlock, "r")).toEqual(Array(3).fill(lock.token));
  expect((await lock.release()).kind).toBe("released");
  await done;
});

test.each<[string, (redlock: TestRedlock, lock: Lock) => unknown]>([
  ["is released by its token", (redlock, { resources, token }) => redlock.release({ resources, token })],
  ["is detached", (_, lock) => lock.detach()],
  ["expires", (redlock) => redlock.advance(1000)],
])("the grace period ends early when the last lock %s", async (_, end) => {
  const redlock = createTestRedlock({ time: "manual" });
  const lock = await redlock.acquire(["r"], 1000);
  let isDone = false;
  void redlock.shutdown({ graceMs: TTL_MS }).then(() => {
    isDone = true;
  });
  await end(redlock, lock);
  await redlock.advance(1);
  expect(isDone).toBe(true);
});

test("in manual time, a shutdown with a forgotten lock ends without advance", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const lock = await redlock.acquire(["r"], TTL_MS);
  await redlock.shutdown();
  expect(lock.remaining()).toBe(0);
});

test("a lock that is meant to expire is left alone, and only an unplanned end is reported as lost", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const lost: string[] = [];
  redlock.on("lost", ({ resources }) => lost.push(...resources));
  const planned = await redlock.acquire(["planned"], 1000, { intent: "expire" });
  redlock.keepAlive(await redlock.acquire(["extended"], 1000, { intent: "expire" }), 1000);
  await redlock.shutdown();
  expect(planned.signal.aborted).toBe(false);
  expect(valuesOf(redlock, "planned")).toEqual(Array(3).fill(planned.token));
  await redlock.advance(1000);
  expect(planned.signal.reason).toBeInstanceOf(LockLostError);
  expect(lost).toEqual(["extended"]);
});

test("an acquire in flight is refused, and leaves no key behind", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const acquired = redlock.tryAcquire(["r"], TTL_MS);
  const used = redlock.using(["s"], TTL_MS, async () => expect.unreachable("the function ran"));
  const done = Promise.all([redlock.shutdown(), redlock.shutdown()]);
  expect(await acquired).toMatchObject({ kind: "not_acquired", refusal: "aborted" });
  await expect(used).rejects.toThrow("redlock is shutting down");
  await done;
  expect([valuesOf(redlock, "r"), valuesOf(redlock, "s")]).toEqual([Array(3).fill(null), Array(3).fill(null)]);
  await redlock.quit();
  await expect(redlock.acquire(["r"], TTL_MS)).rejects.toThrow("redlock is shutting down");
});

test("locks that a program lets expire are not kept in memory", () => {
  const cancellations = new Cancellations();
  for (let turn = 0; turn < 300; turn += 1) {
    const token = asToken(String(turn));
    const cancellation = cancellations.take(token);
    cancellations.hold({ token, cancellation, remaining: () => 0 } as Holding);
    cancellations.drop(cancellation);
  }
  expect(cancellations.held().length).toBeLessThanOrEqual(100);
});

test.each([Number.NaN, "10s"])("a grace period of %s throws, and ends no lock", async (graceMs) => {
  const redlock = createTestRedlock({ time: "manual" });
  const lock = await redlock.acquire(["r"], TTL_MS);
  expect(() => redlock.shutdown({ graceMs: graceMs as number })).toThrow("graceMs must be a number");
  await redlock.advance(5100);
  expect(lock.remaining()).toBeGreaterThan(0);
});
