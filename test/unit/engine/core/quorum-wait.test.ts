import { describe, expect, test } from "vitest";
import { RedlockEngine, type Settings } from "@/lib/engine/core";
import { SeededRandom } from "@/lib/engine/testing";
import { lockOf, makeRig, present, type Rig, WALL_START_MS } from "../../../support/engine/redlock-rig";

function createRig(size: number, settings: Partial<Settings> = {}): Rig & { pause(ms: number): void } {
  const rig = makeRig(size);
  const { clock, links, servers } = rig;
  const wallClock = (): number => WALL_START_MS + clock.now();
  const engine = new RedlockEngine(links, {
    clock,
    wallClock,
    random: new SeededRandom(99),
    settings,
    waitsForQuorum: true,
  });
  const pause = (ms: number): void => {
    for (const server of servers) {
      server.hang();
      clock.schedule(ms, () => server.wake());
    }
  };
  return { ...rig, engine, pause };
}

describe("waiting for a quorum", () => {
  test.each([
    { ttlMs: 200, expectedMs: 50 },
    { ttlMs: 30_000, expectedMs: 3000 },
    { ttlMs: 600_000, expectedMs: 5000 },
    { ttlMs: 30_000, expectedMs: 80, settings: { nodeTimeoutMs: 80 } },
    { ttlMs: 30_000, expectedMs: 400, options: { waitMs: 400 } },
  ])("ends after $expectedMs ms with a TTL of $ttlMs ms", async ({ ttlMs, expectedMs, settings, options }) => {
    const { engine, clock, pause } = createRig(3, settings);
    pause(60_000);
    expect((await clock.until(engine.tryAcquire(["r"], ttlMs, options))).kind).toBe("not_acquired");
    expect(clock.now()).toBeCloseTo(expectedMs);
  });

  test("nodes that were silent for longer fail at once", async () => {
    const { engine, clock, pause } = createRig(1);
    pause(60_000);
    await clock.until(engine.tryAcquire(["r"], 30_000));
    await clock.until(engine.tryAcquire(["r"], 30_000));
    expect(clock.now()).toBeCloseTo(3000);
  });

  test("a split vote does not wait for a hung minority", async () => {
    const { engine, clock, servers, join } = createRig(3, { retryCount: 0 });
    await clock.until(join().engine.acquire(["r"], 30_000));
    present(servers[0]).stop();
    present(servers[0]).start({ isEmpty: true });
    present(servers[2]).hang();
    const startedAt = clock.now();
    expect(await clock.until(engine.tryAcquire(["r"], 30_000))).toMatchObject({ refusal: "held_by_other" });
    expect(clock.now() - startedAt).toBeCloseTo(50);
  });

  test("a node that lacked fence counters is asked again, without a wait for hung ones", async () => {
    const { engine, clock, servers } = createRig(5, { fencing: true });
    for (const server of servers.slice(0, 2)) server.store.restoreFence({ fence: 0 });
    for (const server of servers.slice(3)) server.hang();
    clock.schedule(10, () => present(servers[2]).store.restoreFence({ fence: 0 }));
    expect((await clock.until(engine.tryAcquire(["r"], 30_000))).kind).toBe("acquired");
    expect(clock.now()).toBeLessThan(500);
  });

  test("each request in a pause is sent once, and none after its attempt ended", async () => {
    const { engine, clock, links, pause } = createRig(1);
    pause(1000);
    const first = engine.tryAcquire(["first"], 30_000);
    await clock.advance(100);
    const controller = new AbortController();
    const rest = [
      engine.tryAcquire(["second"], 30_000),
      engine.tryAcquire(["short"], 3000),
      engine.tryAcquire(["aborted"], 30_000, { signal: controller.signal }),
    ];
    clock.schedule(100, () => controller.abort());
    const outcomes = await clock.until(Promise.all([first, ...rest]));
    await clock.advance(5000);
    expect(outcomes.map(({ kind }) => kind)).toEqual(["acquired", "acquired", "not_acquired", "not_acquired"]);
    expect(present(links[0]).sent.acquire).toBe(2);
  });

  test.each([0, 1, 2, 3, 4])("the first fenced lock survives a pause that starts after %d ms", async (afterMs) => {
    const { engine, clock, pause } = createRig(3, { fencing: true });
    clock.schedule(afterMs, () => pause(120));
    expect(lockOf(await clock.until(engine.tryAcquire(["r"], 30_000))).fencingToken).toBeGreaterThan(0);
  });
});
