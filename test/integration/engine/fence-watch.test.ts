import { expect, onTestFinished, test, vi } from "vitest";
import { RedlockEngine } from "@/lib/engine/core";
import { noGuard, systemClock, systemRandom } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { watchFences } from "../../tools/fault/fence-watch";

test("a fault run excuses the order of fences only after a quorum has lost its counters", async () => {
  const { servers, stop } = await startRedisServers(3);
  onTestFinished(stop);
  const settings = { nodeTimeoutMs: 5000, fencing: true };
  const urls = servers.map(({ url }) => url);
  const masters = createMasters(urls, { nodeTimeoutMs: settings.nodeTimeoutMs, guard: noGuard() });
  onTestFinished(async () => void (await Promise.all(masters.map((master) => master.close()))));
  await until(() => masters.every((master) => master.status().isVoting), "the nodes to vote");
  const onGuess = vi.fn();
  watchFences(masters, onGuess);
  const engine = new RedlockEngine(masters, {
    clock: systemClock,
    random: systemRandom,
    wallClock: Date.now,
    settings,
  });
  const lockOnAll = async () => {
    const lock = await engine.acquire("r", 60_000);
    const ballots = await (await lock.release()).settled();
    return ballots.every(({ vote }) => vote.kind === "released");
  };
  const isGuessAfterLosing = async (count: number) => {
    await Promise.all(servers.slice(0, count).map(({ client }) => client.flushall()));
    onGuess.mockClear();
    await until(lockOnAll, "counters on all nodes");
    return onGuess.mock.calls.length > 0;
  };
  expect(await isGuessAfterLosing(3)).toBe(true);
  expect(await isGuessAfterLosing(1)).toBe(false);
  expect(await isGuessAfterLosing(2)).toBe(true);
});
