// biome-ignore lint/style/noRestrictedImports: the delays are the lengths of holds, and nothing shows that none will be counted
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { AlertWorld } from "../../support/console/alert-world";
import { acquireWithout, lockOnce, PATIENT, untilVoting } from "../../support/engine/default-guard";

const LOCK = "lock:payroll";
const SLOW = { timeout: 15_000 };

/** The client `first` holds a lock on a bare quorum, and the first node then loses its data. */
async function loseLock(nodes: number, loss: string, settings = {}) {
  const world = await AlertWorld.start(nodes);
  const { servers } = world;
  const { call, cluster } = await world.startConsole("a", settings);
  async function connect(clientName: string, options = {}) {
    const client = new Redlock(
      servers.map(({ url }) => url),
      { ...PATIENT, clientName, ...options },
    );
    onTestFinished(() => client.quit());
    await untilVoting(client);
    return client;
  }
  const readHolds = async (id = LOCK) => (await call("GET /locks/{id}/holds", { params: { id } })).holds;
  const [first, second] = [await connect("first"), await connect("second")];
  await lockOnce(first);
  await lockOnce(second);
  const lock = await acquireWithout(first, LOCK, 60_000, servers.slice((nodes + 1) / 2));
  await expect.poll(() => readHolds(), SLOW).toMatchObject([{ client: { name: "first" } }]);
  await (loss === "restart" ? servers[0]?.restart() : world.redis.flushall());
  await untilVoting(second);
  const listDoubleHolders = () => cluster.incidents.list().filter(({ kind }) => kind === "double_holder");
  return { world, lock, connect, second, readHolds, listDoubleHolders };
}

test.for([
  { nodes: 1, loss: "restart", traces: "false" },
  { nodes: 1, loss: "restart", traces: "true" },
  { nodes: 3, loss: "restart", traces: "false" },
  { nodes: 3, loss: "flush", traces: "true" },
  { nodes: 5, loss: "flush", traces: "false" },
])("refused retries are no holders: $nodes nodes, $loss, traces $traces", async ({ nodes, loss, traces }) => {
  const { world, lock, second, readHolds, listDoubleHolders } = await loseLock(nodes, loss, {
    REDLOCK_IDENTIFY_HOLDERS: traces,
  });
  await expect(second.acquire([LOCK], 60_000, { retryCount: 40, retryDelay: 100 })).rejects.toThrow();
  await lock.release();
  // The console decides what an ended hold was within 3.5 seconds.
  await sleep(4500);

  expect(listDoubleHolders()).toEqual([]);
  expect(JSON.stringify(world.messages)).not.toMatch(/two holders|second holder/i);
  expect(await readHolds()).toMatchObject([{ client: { name: "first" }, end: "lost" }]);
});

test.for([1, 3])("an engine client without the guard is a second holder on %i nodes", async (nodes) => {
  const { connect, second, listDoubleHolders } = await loseLock(nodes, "restart");
  await expect(second.acquire([LOCK], 60_000, { retryCount: 5, retryDelay: 100 })).rejects.toThrow();
  await (await connect("unguarded", { guard: { mode: "off" } })).acquire([LOCK], 60_000);
  await expect.poll(listDoubleHolders, SLOW).toHaveLength(1);
});

test("another library is a second holder", async () => {
  const { world, second, readHolds, listDoubleHolders } = await loseLock(1, "restart");
  await expect(second.acquire([LOCK], 60_000, { retryCount: 5, retryDelay: 100 })).rejects.toThrow();
  await expect.poll(async () => (await readHolds()).at(-1)?.end, SLOW).toBe("lost");
  await world.redis.set(LOCK, "6f1c2a9e-3b7d-4c58-9a10-5e2d8f4b7c63", "PX", 60_000, "NX");
  await expect.poll(listDoubleHolders, SLOW).toHaveLength(1);
});

test.for([
  { nodes: 1, ttlMs: 1000 },
  { nodes: 3, ttlMs: 60_000 },
])("short holds count during a quarantine: $nodes nodes", async ({ nodes, ttlMs }) => {
  const { second, readHolds } = await loseLock(nodes, "restart");
  await (await second.acquire(["warm-up"], ttlMs, { retryCount: 100, retryDelay: 100 })).release();
  await sleep(1000);
  for (let count = 0; count < 3; count += 1) {
    const lock = await second.acquire(["lock:export"], ttlMs);
    await sleep(300);
    await lock.release();
    await sleep(300);
  }
  await sleep(4500);
  expect(await readHolds("lock:export")).toHaveLength(3);
});
