import { getHeapSpaceStatistics } from "node:v8";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { cycle, openSubject, type Subject } from "../../tools/bench/support/bench-subjects";

const WORKERS = 50;
const WARM_UP = 20_000;
const ROUNDS = 20;
const CYCLES = 2000;
/** Of the 2.3 KB or so that a lock needs. When most of it outlives the lock, collections take several times as long. */
const BYTES_MAX = 700;

let started: TestServers;
let engine: Subject;

beforeAll(async () => {
  started = await startRedisServers(5);
  engine = await openSubject("engine", started.servers, { retries: false, nodeTimeoutMs: 5000 });
});

afterAll(async () => {
  await engine.close();
  await started.stop();
});

/** Takes and gives back so many locks, many at a time. */
async function work(cycles: number): Promise<void> {
  let left = cycles;
  const worker = async (resource: string) => {
    for (; left > 0; left -= 1) await cycle(engine, resource);
  };
  await Promise.all(Array.from({ length: WORKERS }, (_, index) => worker(`garbage:${index}`)));
}

/** Bytes of what has outlived several collections, dead or not. */
function oldBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name }) => space_name === "old_space")?.space_used_size ?? Number.NaN;
}

/** Bytes per lock that outlived several collections. */
async function grownPerLock(): Promise<number> {
  let grownBy = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    const before = oldBytes();
    await work(CYCLES);
    // Less when all of it was collected meanwhile.
    grownBy += Math.max(0, oldBytes() - before);
  }
  return grownBy / (ROUNDS * CYCLES);
}

test("what a lock needed is collected soon after its release", async () => {
  await work(WARM_UP);
  // On a busy machine locks take longer and more of them outlive a collection, so the least counts.
  const measured = [await grownPerLock(), await grownPerLock(), await grownPerLock()];
  expect(Math.min(...measured)).toBeLessThan(BYTES_MAX);
});
