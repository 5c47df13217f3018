import { expect, test } from "vitest";
import { createCompatTestRedlock, createTestRedlock } from "@/lib/engine/testing";

const TIMESTAMP = Date.UTC(2027, 0, 1);
const work = async (): Promise<void> => {};

test("a timestamp in place of a duration throws, and changes no lock", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const compat = createCompatTestRedlock({ time: "manual" });
  const [lock, compatLock] = [await redlock.acquire("held", 5000), await compat.acquire(["held"], 5000)];
  const calls = [
    () => redlock.acquire("job", TIMESTAMP),
    () => redlock.tryAcquire("job", TIMESTAMP),
    () => redlock.using("job", TIMESTAMP, work),
    () => redlock.acquire("job", 5000, { waitMs: TIMESTAMP }),
    () => redlock.acquire("job", 5000, { maxHoldMs: TIMESTAMP }),
    () => redlock.connectAnother({ maxTtlMs: 60_000 }).acquire("job", TIMESTAMP),
    () => redlock.takeOver({ resources: ["held"], token: lock.token, fencingToken: null }, TIMESTAMP),
    () => lock.extend(TIMESTAMP),
    async () => redlock.keepAlive(lock, TIMESTAMP),
    () => compat.acquire(["job"], TIMESTAMP),
    () => compatLock.extend(TIMESTAMP),
  ];
  for (const call of calls) await expect(call(), String(call)).rejects.toThrow(/is a duration.+timestamp/);
  expect(lock.remaining()).toBeLessThan(5000);
  expect(await redlock.tryAcquire("job", 5000)).toMatchObject({ kind: "acquired" });
});

test("a TTL of ten years, and a hold without a limit, are accepted", async () => {
  const redlock = createTestRedlock({ time: "manual", maxHoldMs: Number.MAX_SAFE_INTEGER });
  expect(await redlock.tryAcquire("job", 3650 * 86_400_000)).toMatchObject({ kind: "acquired" });
});

test.each(["on", "once", "addListener"] as const)("%s throws for an unknown event, and lists the events", (method) => {
  const redlock = createTestRedlock({ time: "manual" });
  expect(() => redlock[method]("warn" as never, work)).toThrow(/one of .*warning.*, got warn$/);
});

test.each(["using", "tryUsing"] as const)("%s says that its function is missing or misplaced", async (method) => {
  const redlock = createTestRedlock({ time: "manual" });
  for (const [rest, got] of [
    [[work], "undefined"],
    [[5000], "undefined"],
    [[5000, { retryCount: 0 }], "object"],
    [[5000, work()], "a promise"],
    [[5000, work, { fencing: true }], "object"],
  ] as const)
    await expect(Reflect.apply(redlock[method], redlock, ["job", ...rest])).rejects.toThrow(
      `${method}(resources, ttlMs, [settings], routine) needs a function as its last argument, got ${got}`,
    );
  expect(await redlock.tryAcquire("job", 5000)).toMatchObject({ kind: "acquired" });
});
