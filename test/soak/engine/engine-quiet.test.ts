// biome-ignore lint/style/noRestrictedImports: the tests are about periods in which nothing happens
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { test } from "vitest";
import { Redlock, ROLL_CALL_CHANNEL } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { inventoryOver } from "../../support/locks/inventory-over";
import { Rig } from "../../support/parity/rig";

const PATIENT = { timeout: 10_000 };
/** A holder's check is one script a second. This counts the calls inside it too. */
const CHECK_COMMANDS = 8;

/** Calls by command since the last reset, including those inside scripts and those that MONITOR hides. */
async function countCalls(client: Redis): Promise<Record<string, number>> {
  const lines = (await client.info("commandstats")).matchAll(/^cmdstat_(.+?):calls=(\d+)/gm);
  const calls = Array.from(lines, ([, name = "", count]) => [name, Number(count)] as const);
  return Object.fromEntries(calls.filter(([name]) => name !== "config|resetstat"));
}

test.concurrent.for([
  { holdMs: 0, quits: false },
  { holdMs: 0, quits: true },
  { holdMs: 1500, quits: true },
  { holdMs: 5000, quits: true },
  { holdMs: 27_000, quits: false },
])(
  "one lock costs at most 40 commands and its checks until 30s after its release: %o",
  { timeout: 90_000 },
  async ({ holdMs, quits }, { expect, onTestFinished }) => {
    const { port, client } = await new Rig("engine", "", onTestFinished).server();
    const given = new Redis({ port });
    // The first use of a node also writes its marker, and loads the scripts.
    const earlier = new Redlock([`redis://127.0.0.1:${port}`]);
    await earlier.using(["first"], 60_000, () => sleep(1500));
    await earlier.quit();
    await given.ping();
    await client.config("RESETSTAT");
    const redlock = new Redlock([given]);
    onTestFinished(() => redlock.quit());
    const lock = await redlock.acquire(["once"], 60_000);
    await sleep(holdMs);
    await lock.release();
    await sleep(28_000);
    if (quits) await redlock.quit();
    await sleep(2000);
    const calls = await countCalls(client);
    const total = Object.values(calls).reduce((sum, count) => sum + count);
    expect(total, JSON.stringify(calls)).toBeLessThanOrEqual(40 + CHECK_COMMANDS * Math.ceil(holdMs / 1000));
  },
);

test.concurrent("after a short pause, no vote relies on the old role, and new risks are reported", async ({
  expect,
  onTestFinished,
}) => {
  const rig = new Rig("engine", "", onTestFinished);
  const [{ port, client }, primary] = await Promise.all([rig.server(), rig.server()]);
  const redlock = new Redlock([new Redis({ port })]);
  onTestFinished(() => redlock.quit());
  await redlock.using(["before"], 30_000, async () => {});
  await client.config("SET", "replica-read-only", "no", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru");
  await client.replicaof("127.0.0.1", primary.port);
  await sleep(3000);
  expect((await redlock.tryAcquire(["after"], 30_000)).kind).toBe("not_acquired");
  expect(redlock.status()).toMatchObject([{ condition: "unsafe", warnings: [{ code: "eviction_policy" }] }]);
  await client.replicaof("NO", "ONE");
  await expect.poll(() => redlock.status(), PATIENT).toMatchObject([{ isVoting: true }]);
});

test.concurrent("a busy engine is probed without CONFIG", async ({ expect, onTestFinished }) => {
  const { port, client } = await new Rig("engine", "", onTestFinished).server();
  const redlock = new Redlock([new Redis({ port })]);
  onTestFinished(() => redlock.quit());
  await client.config("RESETSTAT");
  for (let round = 0; round < 70; round += 1) await redlock.using(["busy"], 30_000, () => sleep(100));
  const calls = await countCalls(client);
  expect(calls.info).toBeGreaterThanOrEqual(8);
  expect(calls).not.toHaveProperty("config|get");
});

test.concurrent.for([true, false])(
  "an idle client is rarely asked by a console, and its exit is still seen: page open %s",
  { timeout: 90_000 },
  async (isPageOpen, { expect, onTestFinished }) => {
    const { port, client } = await new Rig("engine", "", onTestFinished).server();
    const masters = createMasters([`redis://127.0.0.1:${port}`], { nodeTimeoutMs: 1000 });
    const inventory = inventoryOver(masters, { isShared: true, listsEverything: false });
    const redlock = new Redlock([new Redis({ port })]);
    onTestFinished(async () => {
      inventory.stop();
      await Promise.all([redlock.quit(), ...masters.map((master) => master.close())]);
    });
    await inventory.start();
    if (isPageOpen) inventory.subscribe(() => {});
    await redlock.using(["once"], 30_000, () => sleep(2000));
    await sleep(14_000);
    const monitor = await client.monitor();
    onTestFinished(() => monitor.disconnect());
    let rollCalls = 0;
    monitor.on("monitor", (_, [, channel]: string[]) => {
      if (channel === ROLL_CALL_CHANNEL) rollCalls += 1;
    });
    await sleep(35_000);
    expect(rollCalls).toBeLessThanOrEqual(2);
    expect((await inventory.listClients()).clients).toMatchObject([{ status: "responsive" }]);
    await redlock.quit();
    await expect.poll(async () => (await inventory.listClients()).clients, PATIENT).toEqual([]);
  },
);
