import { expect, test } from "vitest";
import { asToken, ShutdownError } from "@/lib/engine/core";
import { Cancellations } from "@/lib/engine/core/engine";
import type { Holding } from "@/lib/engine/core/lock";
import { createTestRedlock, type TestRedlock } from "@/lib/engine/testing";

const TTL_MS = 60_000;
const SETTINGS = { retryDelay: 100, retryJitter: 0 };

const valuesOf = ({ masters }: TestRedlock, resource: string) =>
  masters.map(({ store }) => store.get(resource)?.value ?? null);

test("a waiter of the same process does not get the lock that a shutdown releases", async () => {
  const redlock = createTestRedlock({ time: "manual", ...SETTINGS });
  const other = redlock.connectAnother(SETTINGS);
  const lock = await redlock.acquire(["r"], TTL_MS);
  const waiting = [{}, { fair: true }].map((own) =>
    redlock.acquire(["r"], TTL_MS, { retryCount: -1, ...own }).catch((error: Error) => error),
  );
  const outside = other.acquire(["r"], TTL_MS, { retryCount: -1 });
  await redlock.advance(1000);
  await redlock.shutdown();
  for (const refused of await Promise.all(waiting)) {
    expect(refused).toMatchObject({ message: expect.stringContaining("redlock is shutting down") });
  }
  expect(() => lock.check()).toThrow("has been released");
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

test("a function that does not stop loses its lock after the grace period", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  let isDone = false;
  void redlock.using(["r"], TTL_MS, () => new Promise(() => {}));
  await redlock.advance(0);
  const done = redlock.shutdown({ graceMs: 500 }).then(() => {
    isDone = true;
  });
  await redlock.advance(499);
  expect([isDone, valuesOf(redlock, "r").includes(null)]).toEqual([false, false]);
  await redlock.advance(1);
  await done;
  expect(valuesOf(redlock, "r")).toEqual([null, null, null]);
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
    cancellations.drop(token);
  }
  expect(cancellations.held().length).toBeLessThanOrEqual(100);
});
