// A few locks in a large, busy cache, on virtual time.

import { createHash } from "node:crypto";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { mayLackLocks } from "@/lib/contract";
import type { ScanStep } from "@/lib/masters";
import { ShortHoldWorld } from "../../../support/locks/short-hold-world";
import type { SimulatedMaster } from "../../../support/scorecard/simulated-master";

const STEPS = 1000;
const STEP_MS = 5;
const HOUR_MS = 3_600_000;
const OLD = "shop:lock:export:7";
let tokens = 0;
const createToken = (): string => createHash("md5").update(String(tokens++)).digest("hex");

function refuseTracking(server: SimulatedMaster): void {
  server.follow = (_, listener) => {
    queueMicrotask(() => listener.lost("CLIENT TRACKING is refused", true));
    return { fence: async () => false, close: async () => undefined };
  };
}

/** A pass takes `STEPS` steps, of which the last finds the keys. */
async function start({ isTracked = true, cache = "cache:" } = {}) {
  const { clock, masters, inventory } = new ShortHoldWorld(1);
  onTestFinished(() => inventory.stop());
  const server = masters[0] as SimulatedMaster;
  const [status, scan, read] = [server.status.bind(server), server.scan.bind(server), server.read.bind(server)];
  const counts = { steps: 0, cacheReads: 0 };
  server.status = () => ({ ...status(), keys: 1000 * STEPS });
  server.scan = async (step: ScanStep) => {
    counts.steps += 1;
    await new Promise<void>((resolve) => clock.schedule(STEP_MS, resolve));
    const next = Number(step.cursor) + 1;
    return next === STEPS || !server.isUp ? scan(step) : { kind: "page", cursor: String(next), readings: [] };
  };
  server.read = (names) => {
    counts.cacheReads += names.filter((name) => name.startsWith(cache)).length;
    return read(names);
  };
  if (!isTracked) refuseTracking(server);
  const run = async (seconds: number, eachTick?: (tick: number) => void) => {
    for (let tick = 0; tick < 5 * seconds; tick += 1) {
      for (let write = 0; write < 450; write += 1) server.set(`${cache}${write}`, "{}", Number.POSITIVE_INFINITY);
      eachTick?.(tick);
      await clock.advance(200);
    }
  };
  const isListed = (name: string) => inventory.findListed([name]).length > 0;
  const listHolds = async (name: string) => (await clock.until(inventory.lookup.listHolds(name))).holds;
  server.set(OLD, createToken(), HOUR_MS);
  await clock.until(inventory.start());
  inventory.subscribe(() => undefined);
  await run(4);
  const wasListedEarly = isListed(OLD) && mayLackLocks(inventory.progress.scan());
  await run(12);
  return { clock, server, inventory, counts, run, isListed, listHolds, wasListedEarly };
}

describe.each([true, false])("tracking: %s", (isTracked) => {
  test("an old lock is listed before the other keys are read, and requests start no scan", async () => {
    const { inventory, counts, run, wasListedEarly } = await start({ isTracked });
    expect(wasListedEarly).toBe(true);
    counts.steps = 0;
    await run(30, () => void inventory.list({ q: "", sort: "resource", limit: 10 }));
    expect((counts.steps * STEP_MS) / 30_000).toBeCloseTo(0.02, 3);
    expect(inventory.progress.scan().nodes).toMatchObject([
      { state: "complete", mode: isTracked ? "tracking" : "polling", discovery: { passAgeMs: expect.any(Number) } },
    ]);
  });

  test("the release, the next hold and the expiry of a known lock are seen without a scan", async () => {
    const { server, run, listHolds } = await start({ isTracked });
    server.delete(OLD);
    await run(20);
    server.set(OLD, createToken(), 3000);
    await run(5);
    expect(await listHolds(OLD)).toMatchObject([{ end: "released" }, { end: "expired", isStartExact: true }]);
  });

  test("a quiet new family is found by the slow scan, with an unknown age", async () => {
    const { clock, server, listHolds } = await start({ isTracked });
    server.set("billing:lock:1", createToken(), HOUR_MS);
    // Without tracking, that scan gets a fifth of the budget.
    await clock.advance(isTracked ? 260_000 : 1_300_000);
    expect(await listHolds("billing:lock:1")).toMatchObject([{ end: null, isStartExact: false }]);
  });

  test("after a restart of the server, one pass over the names of locks recovers the list", async () => {
    const { server, inventory, counts, run, isListed } = await start({ isTracked });
    counts.steps = 0;
    server.stop();
    await run(2);
    server.start({ isEmpty: true });
    server.set("shop:lock:export:8", createToken(), HOUR_MS);
    await run(15);
    expect([isListed(OLD), isListed("shop:lock:export:8"), inventory.progress.scan().complete]).toEqual([
      false,
      true,
      1,
    ]);
    expect(counts.steps).toBeLessThan(1.5 * STEPS);
  });
});

test.each(["mail:lock:", ":1:report:"])("a sample of the writes finds the busy new family %s", async (prefix) => {
  const { server, run, isListed } = await start();
  await run(35, (tick) => server.set(`${prefix}${tick}`, createToken(), 100));
  server.set(`${prefix}999`, createToken(), HOUR_MS);
  await run(1);
  expect(isListed(`${prefix}999`)).toBe(true);
});

test("a cache that shares the prefix of a family is tracked, but not read", async () => {
  const { server, counts, run, isListed } = await start({ cache: "user:" });
  await run(35, (tick) => server.set(`user:${tick}:lock`, createToken(), 100));
  counts.cacheReads = 0;
  server.set("user:999:lock", createToken(), HOUR_MS);
  await run(5);
  expect(isListed("user:999:lock")).toBe(true);
  expect(counts.cacheReads).toBeLessThan(20);
});

test("requests start no scan on a small server without tracking either", async () => {
  const countScans = async (isAsked: boolean): Promise<number> => {
    const { clock, masters, inventory } = new ShortHoldWorld(1);
    onTestFinished(() => inventory.stop());
    const server = masters[0] as SimulatedMaster;
    refuseTracking(server);
    const scan = vi.spyOn(server, "scan");
    await clock.until(inventory.start());
    inventory.subscribe(() => undefined);
    for (let tick = 0; tick < 200; tick += 1) {
      if (isAsked) void inventory.list({ q: "", sort: "resource", limit: 10 });
      await clock.advance(50);
    }
    return scan.mock.calls.length;
  };
  expect(await countScans(true)).toBe(await countScans(false));
});

test.each([0, 2000])("the background pass outlasts gaps of %i ms, and then covers the last one", async (gapMs) => {
  const { clock, server, inventory } = await start();
  const startedAt = clock.now();
  // A pass takes 250 seconds.
  for (let gap = 0; gap < 7; gap += 1) {
    server.interrupt(gapMs);
    await clock.advance(100_000);
  }
  expect(inventory.progress.scan().nodes[0]?.discovery?.passAgeMs).toBeLessThan(clock.now() - startedAt);
  // The pass that ends meanwhile began before the last gap.
  await clock.advance(140_000);
  expect(mayLackLocks(inventory.progress.scan())).toBe(true);
  await clock.advance(500_000);
  expect(mayLackLocks(inventory.progress.scan())).toBe(false);
});
