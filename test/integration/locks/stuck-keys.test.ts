import { afterEach, describe, expect, test } from "vitest";
import type { GuardMode } from "@/lib/engine/redis";
import type { MasterNode } from "@/lib/masters";
import { MasterWorld, OTHER, request, TOKEN } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// R9: a key that somebody made permanent would be in the way for ever.

const MAX_TTL_MS = 60_000;
const HOUR_MS = 3_600_000;
/** A minute, the drift of clocks and the grain of one. */
const LONGEST_MS = 60_602;

const world = new MasterWorld();
afterEach(() => world.clear());

async function nodeUnder(mode: GuardMode): Promise<{ readonly node: MasterNode; readonly server: TestServer }> {
  const server = await world.server();
  const node = world.guarded(server.url, { mode });
  await until(() => node.status().state === "up", "the node to be up");
  if (mode !== "off") await node.bootstrap();
  return { node, server };
}

/** An acquire that meets the key, and what the key has left then; null = no expiry. */
async function leftAfterAcquire({ node, server }: Awaited<ReturnType<typeof nodeUnder>>, isFenced = false) {
  if (isFenced) await node.restoreFence({ fence: 1, isGuess: false, isCancelled: () => false });
  const proposal = isFenced ? { proposal: { fence: 2, limit: 3 } } : {};
  const vote = await node.acquire({ ...request(), ...proposal });
  expect(vote.kind).toBe("refused");
  const left = await server.client.pttl("r");
  return left < 0 ? null : left;
}

describe.each([
  ["plain", false],
  ["fenced", true],
])("a %s acquire under the guard", (_, isFenced) => {
  test("gives a token of ours an end that has none", async () => {
    const own = await nodeUnder("full");
    await own.server.client.set("r", OTHER);
    const left = await leftAfterAcquire(own, isFenced);
    expect(left).toBeGreaterThan(LONGEST_MS - 10_000);
    expect(left).toBeLessThanOrEqual(LONGEST_MS);
    expect(await own.server.client.get("r")).toBe(OTHER);
  });

  test("leaves one its time that ends in an hour: it may be the lock of a client without the guard", async () => {
    const own = await nodeUnder("full");
    await own.server.client.set("r", OTHER, "PX", HOUR_MS);
    expect(await leftAfterAcquire(own, isFenced)).toBeGreaterThan(HOUR_MS - 10_000);
  });

  test.each(["stuck", "0".repeat(32), `${OTHER}0`, "g".repeat(40), "A".repeat(40)])(
    "leaves %s alone, of whose owner it knows nothing",
    async (value) => {
      const own = await nodeUnder("full");
      await own.server.client.set("r", value);
      expect(await leftAfterAcquire(own, isFenced)).toBeNull();
    },
  );
});

test("a lock that is longer than was configured is known to be, and keeps its time", async () => {
  const own = await nodeUnder("full");
  expect(await own.node.acquire(request({ token: OTHER, ttlMs: HOUR_MS }))).toEqual({ kind: "granted" });
  expect(await leftAfterAcquire(own)).toBeGreaterThan(HOUR_MS - 10_000);
});

test("one that is just shorter than the longest keeps its time, too", async () => {
  const own = await nodeUnder("full");
  await own.server.client.set("r", OTHER, "PX", MAX_TTL_MS);
  const left = await leftAfterAcquire(own);
  expect(left).toBeLessThanOrEqual(MAX_TTL_MS);
  expect(left).toBeGreaterThan(MAX_TTL_MS - 10_000);
});

test("without the guard nobody knows how long a lock may be, so every key keeps its time", async () => {
  const own = await nodeUnder("off");
  await own.server.client.set("r", OTHER);
  expect(await own.node.acquire(request({ token: TOKEN }))).toMatchObject({ kind: "refused", remainingMs: null });
  expect(await own.server.client.pttl("r")).toBe(-1);
});
