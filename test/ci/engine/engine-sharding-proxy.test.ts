import { Redis } from "ioredis-5";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { Rig } from "../../support/parity/rig";

const KEYS = Array.from({ length: 8 }, (_, index) => `${index * 37}:orders:export`);

test("behind a sharding proxy, fair and fenced locks are exclusive or fail", async () => {
  const rig = new Rig("redlock-5", "redlock-5", onTestFinished);
  const port = await rig.twemproxy(await rig.server(), await rig.server());
  const client = new Redis({ port, enableReadyCheck: false, disableClientInfo: true });
  const redlock = new Redlock([client], { retryCount: 0, nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  await redlock.acquire(["ready"], 60_000, { retryCount: 50 });
  const failed: string[] = [];
  for (const key of KEYS) {
    const fair = await redlock.acquire([key], 60_000, { fair: true });
    expect(await client.get(key)).toBe(fair.value);
    await expect(redlock.acquire([key], 60_000, { fair: true })).rejects.toThrow();
    await fair.release();
    const first = await redlock
      .acquire([key], 60_000, { fencing: true })
      .catch((error: Error) => void failed.push(error.message));
    expect(await client.get(key)).toBe(first?.value ?? null);
    if (first === undefined) continue;
    await first.release();
    const second = await redlock.acquire([key], 60_000, { fencing: true });
    expect(second.fencingToken).toBeGreaterThan(first.fencingToken ?? Number.POSITIVE_INFINITY);
  }
  for (const message of failed) expect(message).toContain("if this proxy shards keys");
  expect(failed.length).toBeGreaterThan(0);
  expect(failed.length).toBeLessThan(KEYS.length);
});

test("behind a sharding proxy, a transfer is taken over once", async () => {
  const rig = new Rig("redlock-5", "redlock-5", onTestFinished);
  const port = await rig.twemproxy(await rig.server(), await rig.server());
  const client = new Redis({ port, enableReadyCheck: false, disableClientInfo: true });
  const redlock = new Redlock([client], { retryCount: 50, nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  for (const key of KEYS) {
    const transfer = (await redlock.acquire([key], 60_000)).detach();
    const lock = await redlock.takeOver(transfer, 60_000);
    await expect(redlock.takeOver(transfer, 60_000)).rejects.toThrow("already taken over");
    expect(await client.get(key)).toBe(lock.token);
  }
});
