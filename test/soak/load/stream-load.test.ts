import { expect, onTestFinished, test } from "vitest";
import type { LockList } from "@/lib/contract";
import { startConsole } from "../../support/console/console";
import { listedLocks, StreamPage } from "../../support/load/load-pages";
import { startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { sleep } from "../../tools/bench/support/bench";

const LOCKS = 2400;

test("the console answers while one client opens 500 streams, and serves 50 pages afterwards", async () => {
  const redis = await startRedisServers(5);
  onTestFinished(() => redis.stop());
  const commands = Array.from({ length: LOCKS }, (_, index) => [
    "set",
    `lock:${index}`,
    "0123456789abcdef".repeat(2),
    "EX",
    900,
  ]);
  await Promise.all(redis.servers.map(({ client }) => client.pipeline(commands).exec()));
  const running = await startConsole({ REDLOCK_NODES: redis.servers.map(({ url }) => url).join(",") });
  onTestFinished(async () => void (await running.stop()));
  await until(async () => (await running.get<LockList>("/api/v1/locks?limit=1")).total === LOCKS, "all locks");

  for (const path of ["events", "events?limit=500", "lab/events"]) {
    const leaving = new AbortController();
    const streams = Promise.all(
      Array.from({ length: 500 }, () => fetch(`${running.url}/api/v1/${path}`, { signal: leaving.signal })),
    );
    let slowestMs = 0;
    const probe = async (): Promise<void> => {
      for (let count = 0; count < 10; count += 1) {
        const startedAt = performance.now();
        expect((await fetch(`${running.url}/healthz`)).status).toBe(200);
        slowestMs = Math.max(slowestMs, performance.now() - startedAt);
        await sleep(150);
      }
    };
    await probe();
    expect((await streams).filter(({ ok }) => ok)).toHaveLength(200);
    leaving.abort();
    await probe();
    console.log(`${path}: slowest /healthz ${Math.round(slowestMs)} ms`);
  }

  const query = "sort=resource&limit=50";
  const pages = Array.from({ length: 50 }, () => new StreamPage(running, query));
  await until(async () => {
    const expected = (await listedLocks(running, query)).join("\n");
    return pages.every((page) => page.shown() === expected);
  }, "all pages to show the locks");
  await Promise.all(pages.map((page) => page.close()));
}, 400_000);
