import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { ResourceLockedError } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { type RealRedlock, startRealRedlock } from "../../support/engine/real-redlock";
import { until } from "../../support/until";

let world: RealRedlock;
beforeAll(async () => {
  world = await startRealRedlock({ up: 5 });
});
afterAll(() => world.stop());
afterEach(() => Promise.all(world.servers.map((server) => server.client.flushall())));

describe("with five of five nodes up", () => {
  test("a lock stands on every node with its ttl, and is gone from every node after its release", async () => {
    const lock = await world.redlock.acquire(["orders:42"], 10_000);
    await until(async () => (await world.values("orders:42")).every((value) => value === lock.token), "five keys");
    for (const { client } of world.servers) expect(await client.pttl("orders:42")).toBeGreaterThan(0);
    expect(lock.remaining()).toBeGreaterThan(0);
    expect(lock.remaining()).toBeLessThan(10_000);
    expect((await lock.release()).kind).toBe("released");
    await world.untilFree("orders:42");
  });

  test("a second holder is refused, with the fingerprint and remaining time of the first, never its token", async () => {
    const lock = await world.redlock.acquire(["r"], 10_000);
    const rival = await world.rival();
    const outcome = await rival.tryAcquire(["r"], 10_000);
    expect(outcome).toMatchObject({ kind: "not_acquired", refusal: "held_by_other" });
    const refusals = outcome.ballots.filter(({ vote }) => vote.kind === "refused");
    expect(refusals.length).toBeGreaterThanOrEqual(3);
    for (const { vote } of refusals) {
      expect(vote).toMatchObject({ holder: fingerprintOf(lock.token), remainingMs: expect.any(Number) });
    }
    expect(JSON.stringify(outcome)).not.toContain(lock.token);
    await expect(rival.acquire(["r"], 10_000, { retryCount: 0 })).rejects.toThrow(ResourceLockedError);
    await lock.release();
    expect((await rival.tryAcquire(["r"], 10_000)).kind).toBe("acquired");
  });

  test("using keeps the lock beyond its ttl and releases it afterwards", async () => {
    const rival = await world.rival();
    // Long enough for a busy machine: one that stands still for the whole ttl loses the lock.
    const result = await world.redlock.using(["r"], 5000, async (signal, context) => {
      await until(() => context.extensions >= 2 || signal.aborted, "two extensions");
      expect(signal.aborted).toBe(false);
      expect((await rival.tryAcquire(["r"], 1500)).kind).toBe("not_acquired");
      return "done";
    });
    expect(result).toBe("done");
    await world.untilFree("r");
  });

  test("rivals never hold the same resource at once, and no key is left", async () => {
    const rivals = [world.redlock, await world.rival(), await world.rival()];
    let holders = 0;
    let most = 0;
    let turns = 0;
    const work = async (engine: (typeof rivals)[number]) => {
      for (let turn = 0; turn < 15; turn += 1) {
        const lock = await engine.acquire(["r"], 5000, { retryCount: -1 });
        holders += 1;
        most = Math.max(most, holders);
        turns += 1;
        await new Promise((resolve) => setImmediate(resolve));
        holders -= 1;
        await lock.release();
      }
    };
    await Promise.all(rivals.map(work));
    expect([most, turns]).toEqual([1, 45]);
    await world.untilFree("r");
  });
});
