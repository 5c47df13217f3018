// biome-ignore lint/style/noRestrictedImports: the delays are the lengths of holds, and nothing shows that none will be counted
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { AlertWorld } from "../../support/console/alert-world";
import { acquireWithout, lockOnce, PATIENT, untilVoting } from "../../support/engine/default-guard";

const LOCK = "lock:payroll";
const SLOW = { timeout: 15_000 };

/** The client `first` holds a lock on a bare quorum. */
async function holdLock(nodes: number, settings = {}) {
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
  const listDoubleHolders = () => cluster.incidents.list().filter(({ kind }) => kind === "double_holder");
  return { world, cluster, call, lock, connect, first, second, readHolds, listDoubleHolders };
}

/** The first node then loses its data, and nobody reclaims the lock. */
async function loseLock(nodes: number, loss: string, settings = {}) {
  const held = await holdLock(nodes, settings);
  if (loss === "restart") held.lock.detach();
  await (loss === "restart" ? held.world.servers[0]?.restart() : held.world.redis.flushall());
  await untilVoting(held.second);
  return held;
}

test.for([
  { nodes: 1, traces: "false", isLate: false },
  { nodes: 1, traces: "true", isLate: false },
  { nodes: 1, traces: "true", isLate: true },
  { nodes: 3, traces: "false", isLate: true },
  { nodes: 3, traces: "true", isLate: false },
])(
  "a reclaimed key continues its hold: $nodes nodes, traces $traces, late $isLate",
  async ({ nodes, traces, isLate }) => {
    const { world, cluster, call, lock, readHolds } = await holdLock(nodes, { REDLOCK_IDENTIFY_HOLDERS: traces });
    const [{ startedAt } = { startedAt: 0 }] = await readHolds();
    await world.servers[0]?.restart();
    // The console then reads the empty node first.
    if (isLate) await world.redis.client("PAUSE", 1500, "WRITE");
    await expect.poll(() => world.redis.get(LOCK), SLOW).toBe(lock.token);
    await sleep(5000);

    expect(await readHolds()).toMatchObject([{ startedAt, end: null, renewals: 0 }]);
    expect(cluster.incidents.list()).toEqual([]);
    expect(await call("GET /locks/{id}", { params: { id: LOCK } })).toMatchObject({ verdict: "held", votes: nodes });
    expect((await call("GET /causes", {})).causes.filter(({ kind, locks }) => kind !== "nodes" || locks > 0)).toEqual(
      [],
    );
    // The node was really down for a moment.
    expect(world.messages.filter(({ cause }) => cause !== "no_quorum" && cause !== "one_failure_away")).toEqual([]);
  },
);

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
  if (loss === "flush") await lock.release();
  // The console decides what an ended hold was within 3.5 seconds.
  await sleep(4500);

  expect(listDoubleHolders()).toEqual([]);
  expect(JSON.stringify(world.messages)).not.toMatch(/two holders|second holder/i);
  expect(await readHolds()).toMatchObject([{ client: { name: "first" }, end: "lost" }]);
});

test("a refused attempt that waits for a slow node is no holder", async () => {
  const { world, connect, listDoubleHolders } = await loseLock(3, "flush");
  const patient = await connect("patient", { nodeTimeoutMs: 5000 });
  await lockOnce(patient);
  await sleep(1500);
  await world.servers[1]?.client.client("PAUSE", 600, "WRITE");
  await expect(patient.acquire([LOCK], 60_000, { retryCount: 0 })).rejects.toThrow();
  await sleep(4500);
  expect(listDoubleHolders()).toEqual([]);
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
])("short holds count after a loss: $nodes nodes", async ({ nodes, ttlMs }) => {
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

test("two clients that loop on tryAcquire during a wait leave no hold", async () => {
  const { world, lock, first, second, readHolds } = await holdLock(1, { REDLOCK_IDENTIFY_HOLDERS: "true" });
  await lock.release();
  await sleep(1000);
  await world.servers[0]?.restart();
  await Promise.all([untilVoting(first), untilVoting(second)]);
  const loop = async (client: Redlock) => {
    for (let count = 0; count < 100; count += 1) {
      expect(await client.tryAcquire([LOCK], 60_000)).toMatchObject({ refusal: "quorum_unreachable" });
      await sleep(30);
    }
  };
  await Promise.all([loop(first), loop(second)]);
  await sleep(4500);
  expect(await readHolds()).toMatchObject([{ client: { name: "first" }, end: "released" }]);
});
