import { inspect } from "node:util";
import { describe, expect, it } from "vitest";
import { type Lock, LockLostError, ShutdownError } from "@/lib/engine/core";
import { createTestRedlock, type TestRedlock } from "@/lib/engine/testing/test-redlock";

function setUp(masters = 3): { redlock: TestRedlock; other: TestRedlock; names: string[]; payloads: unknown[] } {
  const redlock = createTestRedlock({ time: "manual", retryCount: 0, masters });
  const names: string[] = [];
  const payloads: unknown[] = [];
  for (const name of ["acquired", "extended", "released", "lost", "warning"] as const) {
    redlock.on(name, (event) => {
      names.push(name);
      payloads.push(event);
    });
  }
  return { redlock, other: redlock.connectAnother({ retryCount: 0 }), names, payloads };
}

describe("events", () => {
  it("reports each step once, without the token", async () => {
    const { redlock, names, payloads } = setUp();
    const lock = await redlock.acquire(["a"], 1000);
    await lock.extend(2000);
    for (const { store } of redlock.masters) store.delete("a");
    await lock.release();
    await lock.release();
    expect(names).toEqual(["acquired", "extended", "lost", "released"]);
    expect(inspect(payloads, { depth: null, getters: true, showHidden: true })).not.toContain(lock.token);
  });

  it("reports an expiry to a listener added after the acquire", async () => {
    const { other } = setUp();
    const lost: string[] = [];
    await other.acquire(["a"], 1000);
    other.on("lost", ({ resources }) => lost.push(...resources));
    await other.advance(1000);
    expect(lost).toEqual(["a"]);
  });

  it("keeps extending when listeners throw or reject", async () => {
    const { redlock, names } = setUp();
    redlock.on("acquired", () => Promise.reject(new Error("listener")));
    for (const name of ["extended", "warning"] as const) redlock.on(name, () => JSON.parse("{"));
    const lock = await redlock.acquire(["a"], 1000);
    redlock.keepAlive(lock, 1000);
    await redlock.advance(3000);
    expect(lock.remaining()).toBeGreaterThan(0);
    expect(names.filter((name) => name === "warning")).toHaveLength(lock.extensions + 1);
    await lock.release();
    expect(names.at(-1)).toBe("released");
  });
});

describe("inspect", () => {
  it.each([1, 3])("reads a lock on %i nodes without extending it", async (masters) => {
    const { redlock, other, names } = setUp(masters);
    const lock = await other.acquire(["a"], 1000);
    expect(await redlock.inspect("a")).toMatchObject({ verdict: "held", remainingMs: lock.remaining() });
    await redlock.advance(1000);
    expect(await redlock.inspect("a")).toEqual({ verdict: "free", remainingMs: 0, holder: null });
    expect(names).toEqual([]);
  });

  it("does not count stopped or quarantined nodes as free", async () => {
    const { redlock } = setUp();
    redlock.masters[0]?.stop();
    redlock.masters[1]?.store.quarantine(1000);
    expect((await redlock.inspect("a")).verdict).toBe("unknown");
  });

  it("reports split keys as blocked, unless a missing node could complete a majority", async () => {
    const { redlock } = setUp();
    for (const [index, { store }] of redlock.masters.entries()) store.set("a", `${index}`, 1000);
    expect((await redlock.inspect("a")).verdict).toBe("blocked");
    redlock.masters[0]?.stop();
    expect((await redlock.inspect("a")).verdict).toBe("unknown");
  });
});

describe("takeOver", () => {
  it("keeps a detached lock through the end of using and shutdown", async () => {
    const { redlock, other, names } = setUp();
    const settings = { fencing: true };
    const transfer = await redlock.using(["a"], 1000, settings, async (_, { lock }) => lock.detach());
    await redlock.shutdown();
    const lock = await other.takeOver(JSON.parse(JSON.stringify(transfer)), 5000);
    await other.advance(4000);
    expect(lock.remaining()).toBe(948);
    expect(lock.fencingToken).toBe(transfer.fencingToken);
    expect((await lock.release()).kind).toBe("released");
    expect(names).toEqual(["acquired"]);
  });

  it("needs the token on a quorum, and can be repeated after an outage", async () => {
    const { redlock, other } = setUp();
    const transfer = (await redlock.acquire(["a"], 1000)).detach();
    await expect(other.takeOver({ ...transfer, token: "wrong" }, 1000)).rejects.toThrow(LockLostError);
    for (const master of other.masters) master.stop();
    await expect(other.takeOver(transfer, 1000)).rejects.toMatchObject({ name: "ExecutionError" });
    for (const master of other.masters) master.start();
    await other.takeOver(transfer, 1000);
    await other.advance(1000);
    await expect(other.takeOver(transfer, 1000)).rejects.toThrow(LockLostError);
  });

  it("leaves the transfer to another worker if a shutdown interrupts it", async () => {
    const { redlock, other } = setUp();
    const transfer = (await other.acquire(["a"], 1000)).detach();
    const interrupted = redlock.takeOver(transfer, 1000).catch((error: unknown) => error);
    await Promise.resolve();
    await redlock.shutdown();
    expect(await interrupted).toBeInstanceOf(ShutdownError);
    expect((await other.takeOver(transfer, 1000)).remaining()).toBeGreaterThan(0);
  });

  it("replaces an earlier handle of the same instance", async () => {
    const { redlock, other } = setUp();
    const first = await redlock.acquire(["a"], 1000);
    const second = await redlock.takeOver(first, 1000);
    await first.release();
    expect((await other.inspect("a")).verdict).toBe("held");
    await second.release();
    await redlock.shutdown();
    expect((await other.inspect("a")).verdict).toBe("free");
    await expect(redlock.takeOver(first, 1000)).rejects.toThrow(ShutdownError);
  });
});

describe("rejectOnLost", () => {
  const losses: Record<string, (redlock: TestRedlock) => Promise<void>> = {
    "an expiry": (redlock) => redlock.advance(1000),
    "deleted keys": async ({ masters }) => {
      for (const { store } of masters) store.delete("a");
    },
    "a shutdown": async (redlock) => void (await Promise.all([redlock.shutdown({ graceMs: 5 }), redlock.advance(10)])),
  };

  it.each(Object.entries(losses))("rejects after %s unless it is false", async (_, lose) => {
    const run = (rejectOnLost?: boolean): Promise<void> => {
      const { redlock } = setUp();
      return redlock.using(["a"], 1000, { rejectOnLost, maxExtensions: 0 }, () => lose(redlock));
    };
    await expect(run()).rejects.toThrow(LockLostError);
    await expect(run(false)).resolves.toBeUndefined();
  });

  it.each(Object.entries(losses))(
    "rejects at the end of `await using` after %s unless it is false",
    async (_, lose) => {
      const run = async (rejectOnLost?: boolean): Promise<void> => {
        const { redlock } = setUp();
        await using _lock = await redlock.acquire(["a"], 1000, { rejectOnLost });
        await lose(redlock);
      };
      await expect(run()).rejects.toThrow(LockLostError);
      await expect(run(false)).resolves.toBeUndefined();
    },
  );

  it.each<[string, (redlock: TestRedlock, lock: Lock) => unknown]>([
    ["released", (_, lock) => lock.release()],
    ["released by its token", (redlock, { resources, token }) => redlock.release({ resources, token })],
    ["detached", (_, lock) => lock.detach()],
  ])("allows work to go on past the TTL of a lock that was %s", async (_, end) => {
    const { redlock, names } = setUp();
    const work = async (lock: Lock): Promise<void> => {
      await end(redlock, lock);
      await redlock.advance(5000);
    };
    await redlock.using(["a"], 1000, (_, { lock }) => work(lock));
    {
      await using lock = await redlock.acquire(["a"], 1000);
      await work(lock);
    }
    expect(names).not.toContain("lost");
  });

  it("accepts the expiry of a lock that is meant to expire, but no earlier loss", async () => {
    const run = async (lose: (typeof losses)[string] | undefined): Promise<void> => {
      const { redlock } = setUp();
      await using _lock = await redlock.acquire(["a"], 1000, { intent: "expire" });
      await lose?.(redlock);
    };
    await expect(run(losses["an expiry"])).resolves.toBeUndefined();
    await expect(run(losses["deleted keys"])).rejects.toThrow(LockLostError);
  });
});
