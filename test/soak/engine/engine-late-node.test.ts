import { expect, onTestFinished, test } from "vitest";
import { parseToken, Redlock, recordKey } from "@/lib/engine/redis";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

/** Acquires a lock while the third node refuses the login. */
async function acquireWithoutThirdNode() {
  const { servers, stop } = await startRedisServers(3);
  onTestFinished(stop);
  const late = (servers[2] as TestServer).client;
  await late.config("SET", "requirepass", "secret");
  const redlock = new Redlock(
    servers.map(({ url }) => url),
    // The default guard's check would restore the key before any extension.
    { nodeTimeoutMs: 2000, guard: { mode: "off" } },
  );
  onTestFinished(() => redlock.quit());
  const lock = await redlock.acquire(["leader"], 60_000);
  await late.config("SET", "requirepass", "");
  await until(() => redlock.status().every(({ condition }) => condition === "admitted"), "the third node");
  expect(await late.exists("leader")).toBe(0);
  return { redlock, lock, late };
}

test("after an extension, a node that connected late has the lock and the client record", async () => {
  const { lock, late } = await acquireWithoutThirdNode();
  await lock.extend(60_000);
  await expect.poll(() => late.get("leader"), { timeout: 10_000 }).toBe(lock.value);
  expect(await late.exists(recordKey(parseToken(lock.value)?.clientId ?? ""))).toBe(1);
});

test("a node granted to a fair waiter is restored only after the waiter has left", async () => {
  const { redlock, lock, late } = await acquireWithoutThirdNode();
  const controller = new AbortController();
  const waiting = redlock.tryAcquire(["leader"], 60_000, { fair: true, retryCount: -1, signal: controller.signal });
  await until(async () => (await late.exists("leader")) === 1, "the waiter's key");
  let held = lock;
  for (let round = 0; round < 2; round += 1) {
    const previous = await late.get("leader");
    held = await held.extend(60_000);
    await until(async () => (await late.get("leader")) !== previous, "the waiter's next attempt");
    expect([null, lock.value]).not.toContain(await late.get("leader"));
  }
  controller.abort();
  await waiting;
  await until(async () => (await late.exists("leader")) === 0, "the waiter to leave");
  await held.extend(60_000);
  await expect.poll(() => late.get("leader"), { timeout: 10_000 }).toBe(lock.value);
});
