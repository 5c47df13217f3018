import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { Redlock as Compat } from "@/lib/engine/compat/redlock";
import { Redlock } from "@/lib/engine/redis";
import { createCompatTestRedlock } from "@/lib/engine/testing";
import { startRedisServers } from "../support/servers/redis-server";

const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
beforeEach(() => void warn.mockClear());

async function startNode(): Promise<string[]> {
  const { servers, stop } = await startRedisServers(1);
  onTestFinished(stop);
  return servers.map(({ url }) => url);
}

test("a mistake that every client and call repeats causes one process warning", async () => {
  for (const retryDelay of [-1, -2, -3]) {
    await createCompatTestRedlock({ time: "manual" }).acquire(["r"], 1000, { retryDelay });
  }
  expect(warn.mock.calls).toEqual([[expect.stringContaining("retryDelay must be"), { code: "REDLOCK_OPTION" }]]);
});

test("a guard without a limit warns once, at the first TTL that its quarantine does not cover", async () => {
  const urls = await startNode();
  const unguarded = new Redlock(urls, { nodeTimeoutMs: 5000 });
  await unguarded.acquire(["unguarded"], 600_000);
  await unguarded.quit();
  const redlock = new Redlock(urls, { guard: { mode: "full" }, nodeTimeoutMs: 5000 });
  await redlock.bootstrap();
  const lock = await redlock.acquire(["short"], 60_000);
  expect(warn).not.toHaveBeenCalled();
  await lock.extend(600_000);
  await redlock.acquire(["long"], 700_000);
  await redlock.quit();
  expect(warn.mock.calls.map(([message]) => message)).toEqual([
    expect.stringContaining("a TTL of 600000 is longer than guard.maxTtlMs, which is 60000"),
  ]);
});

test("the warning of a raised limit states the length of the quarantine", async () => {
  await new Redlock(await startNode(), { maxTtlMs: 86_400_000, guard: { mode: "full", maxTtlMs: 30_000 } }).quit();
  expect(warn.mock.calls[0]?.[0]).toContain("Using 86400000. A node that restarts then cannot vote for 1d.");
});

test.each(["the constructor", "a call"])("compat makes one attempt with a retryCount of NaN in %s", async (place) => {
  const settings = { retryCount: Number.NaN, retryDelay: 10 };
  const [ofClient, ofCall] = place === "a call" ? [{}, settings] : [settings, {}];
  const redlock = new Compat(await startNode(), { ...ofClient, nodeTimeoutMs: 5000 });
  await redlock.acquire(["job"], 60_000);
  await expect(redlock.using(["job"], 60_000, ofCall, async () => {})).rejects.toMatchObject({
    attempts: { length: 1 },
  });
  await redlock.quit();
  expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringContaining("got NaN. Using 0.")]);
});
