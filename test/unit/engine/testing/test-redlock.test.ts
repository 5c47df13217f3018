import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  Lock as CompatLock,
  type Redlock as CompatRedlock,
  ExecutionError,
  ResourceLockedError,
} from "@/lib/engine/compat";
import type { Redlock } from "@/lib/engine/package";
import { createCompatTestRedlock, createTestRedlock, type TestRedlock } from "@/lib/engine/testing";

/** A function of an application, which expects the real class. */
async function payOrder(redlock: Redlock, order: string): Promise<string> {
  return redlock.using([order], 5000, async (signal) => (signal.aborted ? "lost" : "paid"));
}

const ONE_ATTEMPT = { retryCount: 0 };

describe.each(["real", "manual"] as const)("in %s time", (time) => {
  test("progress throws once the lock has ended, as check does", async () => {
    const lock = await createTestRedlock({ time }).acquire(["report"], 60_000);
    lock.progress("row 1,200");
    await lock.release();
    expect(() => lock.progress()).toThrow("report has been released");
  });

  test("a program locks, excludes and releases as with masters", async () => {
    const redlock = createTestRedlock({ time, ...ONE_ATTEMPT });
    const rival = redlock.connectAnother(ONE_ATTEMPT);
    expect(await payOrder(redlock, "orders:42")).toBe("paid");
    const lock = await redlock.acquire(["orders:42"], 60_000, { fencing: true });
    expect(lock.expiration).toBeGreaterThan(Date.UTC(2026));
    await expect(payOrder(rival, "orders:42")).rejects.toThrow("master-1: orders:42 held by");
    expect((await lock.release()).kind).toBe("released");
    const next = await rival.acquire(["orders:42"], 60_000, { fencing: true });
    expect(next.fencingToken).toBeGreaterThan(lock.fencingToken ?? 0);
  });

  test("a minority of stopped masters is tolerated, and reported", async () => {
    const redlock = createTestRedlock({ time, ...ONE_ATTEMPT, masters: 3 });
    const errors: string[] = [];
    redlock.on("error", ({ message }) => errors.push(message));
    redlock.masters[0]?.stop();
    expect(await payOrder(redlock, "r")).toBe("paid");
    redlock.masters[1]?.stop();
    await expect(payOrder(redlock, "r")).rejects.toThrow("no quorum");
    expect(errors).toEqual([expect.stringContaining("Node master-1"), expect.stringContaining("Node master-2")]);
    expect(redlock.status().map(({ isVoting }) => isVoting)).toEqual([false, false, true]);
    redlock.masters[0]?.start();
    expect(await payOrder(redlock, "r")).toBe("paid");
  });

  test("after quit nothing is granted", async () => {
    const redlock = createTestRedlock({ time, retryCount: 0 });
    await redlock.quit();
    await expect(payOrder(redlock, "r")).rejects.toThrow("no quorum");
  });
});

describe("a test that moves the time", () => {
  const manual = (settings = {}): TestRedlock => createTestRedlock({ time: "manual", ...settings });

  test("sees a lock expire", async () => {
    const redlock = manual();
    const lock = await redlock.acquire(["r"], 5000);
    const { signal } = lock;
    await redlock.advance(4000);
    expect([signal.aborted, lock.remaining()]).toEqual([false, 948]);
    await redlock.advance(1000);
    expect([signal.aborted, lock.remaining(), lock.expiration]).toEqual([true, 0, 0]);
  });

  test("sees a waiter get the lock, and a function under a lock extend it", async () => {
    const redlock = manual({ retryDelay: 100, retryJitter: 0 });
    const rival = redlock.connectAnother({ retryDelay: 100, retryJitter: 0 });
    let finish = (): void => {};
    const work = redlock.using(["r"], 1000, () => new Promise<void>((resolve) => (finish = resolve)));
    const waiting = rival.acquire(["r"], 1000, { waitMs: 60_000 });
    await redlock.advance(10_000);
    const outcome = await Promise.race([waiting, Promise.resolve("still waiting")]);
    expect(outcome).toBe("still waiting");
    finish();
    await work;
    await redlock.advance(100);
    expect((await waiting).remaining()).toBeGreaterThan(0);
  });
});

describe.each([1, 3])("after a restart of all %i masters", (masters) => {
  function restart(redlock: Pick<TestRedlock, "masters">, isEmpty: boolean): void {
    for (const master of redlock.masters) master.stop();
    for (const master of redlock.masters) master.start({ isEmpty });
  }

  test.each(["real", "manual"] as const)("with their keys, nobody waits in %s time", async (time) => {
    const redlock = createTestRedlock({ time, masters, ...ONE_ATTEMPT });
    const lock = await redlock.acquire("held", 60_000);
    restart(redlock, false);
    expect(await payOrder(redlock.connectAnother(ONE_ATTEMPT), "r")).toBe("paid");
    expect((await lock.release()).kind).toBe("released");
  });

  test.each([createTestRedlock, createCompatTestRedlock])("without keys, a holder of %o reclaims", async (create) => {
    const redlock = create({ time: "manual", masters });
    const lock = await redlock.acquire(["r"], 60_000);
    restart(redlock, true);
    await redlock.advance(40_000);
    await expect(redlock.connectAnother(ONE_ATTEMPT).acquire(["r"], 5000)).rejects.toThrow();
    expect(redlock.masters.map(({ store }) => store.get("r")?.value)).toEqual(Array(masters).fill(lock.value));
    await lock.extend(60_000);
  });

  test("without keys, a holder reclaims in real time", async () => {
    const redlock = createTestRedlock({ masters });
    const lock = await redlock.acquire("r", 60_000);
    restart(redlock, true);
    await lock.extend(60_000);
    expect((await lock.release()).kind).toBe("released");
  });

  test.each([
    [5000, 5000],
    [86_400_000, 30_000],
  ])("without keys, a lock with a TTL of %i waits %i ms", async (ttlMs, waitMs) => {
    const redlock = createTestRedlock({ time: "manual", masters });
    restart(redlock, true);
    await redlock.advance(waitMs - 1);
    expect(await redlock.tryAcquire("r", ttlMs)).toMatchObject({ refusal: "quorum_unreachable" });
    await redlock.advance(1);
    expect(await redlock.tryAcquire("r", ttlMs, { fencing: true })).toMatchObject({ kind: "acquired" });
  });

  test("without keys, bootstrap ends the wait", async () => {
    const redlock = createTestRedlock({ time: "manual", masters });
    restart(redlock, true);
    expect(await redlock.tryAcquire("r", 5000)).toMatchObject({ kind: "not_acquired" });
    await redlock.bootstrap();
    expect(await redlock.tryAcquire("r", 5000)).toMatchObject({ kind: "acquired" });
  });
});

test("in manual time, a flush ends a lock and makes nobody wait", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const { signal } = await redlock.acquire("r", 60_000);
  for (const master of redlock.masters) master.forgetVotes();
  await redlock.advance(0);
  expect(signal.aborted).toBe(true);
  expect(await redlock.tryAcquire("r", 60_000)).toMatchObject({ kind: "acquired" });
});

test("real time cannot be moved, and the error says how", () => {
  expect(() => createTestRedlock().advance(1)).toThrow('createTestRedlock({ time: "manual" })');
});

test("listeners are called for the event `error` only, once or until they are removed", () => {
  const redlock = createTestRedlock();
  const called: string[] = [];
  const [always, removed] = [() => called.push("always"), () => called.push("removed")];
  redlock.on("error", always).once("error", () => called.push("once"));
  redlock.on("lost", () => called.push("another event"));
  redlock.addListener("error", removed).removeListener("error", removed);
  for (const master of redlock.masters) master.stop();
  expect(called).toEqual(["always", "once", "always", "always"]);
  expect(() => redlock.on("error", null as never)).toThrow("listener must be a function");
});

test("in manual time, a free lock is granted without an advance, however long it was held before", async () => {
  const redlock = createTestRedlock({ time: "manual" });
  const other = redlock.connectAnother();
  for (let round = 0; round < 5; round += 1) {
    const lock = await redlock.acquire("job", 5000);
    await redlock.advance(1500);
    await lock.release();
  }
  expect(await other.tryAcquire("job", 5000)).toMatchObject({ kind: "acquired" });
});

test("no vote times out in real time, although the process stalls in every turn", async () => {
  const stalls = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 70), 0);
  onTestFinished(() => clearInterval(stalls));
  const lock = await createTestRedlock(ONE_ATTEMPT).acquire("r", 60_000);
  await lock.extend(60_000);
  expect((await lock.release()).kind).toBe("released");
});

describe.each(["real", "manual"] as const)("under fake timers, in %s time", (time) => {
  test.each([createTestRedlock, createCompatTestRedlock])("an uncontended `using` of %o completes", async (create) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const redlock: Pick<CompatRedlock, "quit"> & {
      using(keys: string[], ms: number, work: () => Promise<string>): Promise<string>;
    } = create({ time });
    expect(await redlock.using(["r"], 5000, async () => "paid")).toBe("paid");
    await redlock.quit();
  });
});

describe("the double for compat", () => {
  test.each(["real", "manual"] as const)("has the locks and error classes of compat in %s time", async (time) => {
    const redlock: CompatRedlock = createCompatTestRedlock({ time, ...ONE_ATTEMPT });
    const lock = await (await redlock.acquire(["r"], 60_000)).extend(60_000);
    expect(lock).toBeInstanceOf(CompatLock);
    const error = await redlock.acquire(["r"], 60_000).catch((thrown) => thrown);
    expect(error).toBeInstanceOf(ExecutionError);
    const { votesAgainst } = await error.attempts[0];
    expect([...votesAgainst.values()]).toEqual(Array(3).fill(expect.any(ResourceLockedError)));
    await lock.release();
    await expect(lock.release()).rejects.toBeInstanceOf(ExecutionError);
  });

  test("retries and expires in manual time", async () => {
    const redlock = createCompatTestRedlock({ time: "manual" });
    const lock = await redlock.acquire(["r"], 1000);
    const waiting = redlock.connectAnother({ retryCount: -1 }).acquire(["r"], 5000);
    await redlock.advance(1500);
    expect((await waiting).value).not.toBe(lock.value);
    await expect(lock.extend(1000)).rejects.toThrow("Cannot extend an already-expired lock.");
  });
});
