import { expect, onTestFinished, test } from "vitest";
import * as compat from "@/lib/engine/compat";
import * as entry from "@/lib/engine/package";
import * as testing from "@/lib/engine/testing/package";
import { LAST_RELEASE, readRecording } from "../../support/released";
import { listExpected } from "../../support/released-changes";
import { loadReleasedEngine } from "../../support/released-engine";
import { startRedisServers } from "../../support/servers/redis-server";

test("the last release's documented exports and their methods remain", () => {
  const recorded = Object.entries(readRecording<Record<string, string[]>>(LAST_RELEASE, "exports"));
  const paths = recorded.flatMap(([module, names]) => names.map((name) => `${module}.${name}`));
  const find = (path: string) =>
    path.split(".").reduce<unknown>((parent, key) => Object(parent)[key], { entry, testing, compat });
  expect(listExpected("exports", paths).filter((path) => find(path) === undefined)).toEqual([]);
});

test.each([undefined, "connection", "full"] as const)(
  "the last release's engine and today's exclude each other with guard %s",
  async (mode) => {
    const { servers, stop } = await startRedisServers(3);
    const urls = servers.map(({ url }) => url);
    const options = { retryCount: 0, nodeTimeoutMs: 5000, ...(mode && { guard: { mode } }) };
    const old = new (loadReleasedEngine().Redlock)(urls, options);
    const current = new entry.Redlock(urls, options);
    onTestFinished(async () => {
      await Promise.all([old.quit(), current.quit()]);
      await stop();
    });
    if (mode) for (const client of [old, current]) await client.bootstrap();
    for (const [index, settings] of [{}, { fair: true }, { fencing: true }, { fair: true, fencing: true }].entries()) {
      const names = [`orders:${index}`];
      let fence = BigInt(0);
      for (const [holder, other] of [
        [old, current],
        [current, old],
        [old, current],
      ] as const) {
        const lock = await holder.acquire(names, 30_000, { ...settings, retryCount: 50 });
        await expect(other.acquire(names, 30_000, settings)).rejects.toMatchObject({
          outcome: { refusal: "held_by_other" },
        });
        if (settings.fencing) expect(BigInt(lock.fencingToken ?? 0)).toBeGreaterThan(fence);
        fence = BigInt(lock.fencingToken ?? 0);
        await lock.release();
      }
    }
  },
);

test("a transfer of the last release is taken over once, and its engine accepts today's", async () => {
  const { servers, stop } = await startRedisServers(3);
  const urls = servers.map(({ url }) => url);
  const old = new (loadReleasedEngine().Redlock)(urls, { nodeTimeoutMs: 5000 });
  const current = new entry.Redlock(urls, { nodeTimeoutMs: 5000 });
  onTestFinished(async () => {
    await Promise.all([old.quit(), current.quit()]);
    await stop();
  });
  const transfer = (await old.acquire(["export"], 30_000, { fencing: true })).detach();
  const lock = await current.takeOver(transfer, 30_000);
  for (const late of [old, current])
    await expect(late.takeOver(transfer, 30_000)).rejects.toMatchObject({ name: "LockLostError" });
  const returned = await old.takeOver(lock.detach(), 30_000);
  expect(returned.fencingToken).toBe(transfer.fencingToken);
  expect((await returned.release()).kind).toBe("released");
});
