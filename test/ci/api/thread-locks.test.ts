import { randomUUID } from "node:crypto";
import type { Redis } from "ioredis";
import { expect, test, vi } from "vitest";
import { resourceIdOf } from "@/lib/contract";
import type { Master } from "@/lib/masters";
import { AlertWorld } from "../../support/console/alert-world";
import { connectWorker, keepSending, RELEASE, startWatching } from "../../support/console/holder-world";
import { cases, IS_SOAK } from "../../support/soak";

const KEY = "inventory:sync";

// These scripts send the commands that Redisson's do.
const LOCK = `
  if redis.call("exists", KEYS[1]) == 1 and redis.call("hexists", KEYS[1], ARGV[2]) == 0 then return redis.call("pttl", KEYS[1]) end
  redis.call("hincrby", KEYS[1], ARGV[2], 1)
  redis.call("pexpire", KEYS[1], ARGV[1])`;
const RENEW = 'if redis.call("hexists", KEYS[1], ARGV[2]) == 1 then redis.call("pexpire", KEYS[1], ARGV[1]) end';
const UNLOCK = `
  if redis.call("hexists", KEYS[1], ARGV[2]) == 0 then return 0 end
  if redis.call("hincrby", KEYS[1], ARGV[2], -1) > 0 then redis.call("pexpire", KEYS[1], ARGV[1]) else redis.call("del", KEYS[1]) end
  return 1`;

function createThread(redis: Redis, id = "41") {
  const token = `${randomUUID()}:${id}`;
  return {
    lock: async () => (await redis.eval(LOCK, 1, KEY, 30_000, token)) === null,
    renew: () => redis.eval(RENEW, 1, KEY, 30_000, token),
    unlock: async () => (await redis.eval(UNLOCK, 2, KEY, `redisson_unlock_latch:{${KEY}}:1`, 30_000, token)) === 1,
  };
}

async function start(key = KEY) {
  const world = await AlertWorld.start(1, ["stuck", "two_holders"]);
  const watching = await startWatching(world);
  const { call, read } = watching;
  const connect = async () => (await connectWorker(world.servers.map(({ url }) => url))).redis;
  const params = { id: resourceIdOf(key) };
  const preview = async () => {
    const body = { fingerprint: (await read(key)).holder?.fingerprint ?? "", reason: "Its job is gone." };
    const { holdId } = await call("POST /locks/{id}/force-expire", { params, body: { ...body, dryRun: true } });
    return (expiry?: "any") => call("POST /locks/{id}/force-expire", { params, body: { ...body, holdId, expiry } });
  };
  const master = watching.cluster.masters[0] as Master;
  const releaseLock = master.releaseLock.bind(master);
  /** Runs `write` between the console's last check and its next attempt to delete the key. */
  const beforeNextDelete = (write: () => Promise<unknown>): void => {
    vi.spyOn(master, "releaseLock").mockImplementationOnce((recipe) => write().then(() => releaseLock(recipe)));
  };
  const pause = (ms: number) => world.redis.blpop("nothing", ms / 1000);
  return { ...watching, world, connect, preview, beforeNextDelete, pause };
}

if (IS_SOAK)
  test("a force-expire works at the first try while the watchdog renews in bursts, and the thread's next hold is no issue", async () => {
    const { connect, preview, beforeNextDelete, pause, read, readConnection } = await start();
    const [hung, next] = [createThread(await connect()), createThread(await connect())];
    await hung.lock();
    const stopRenewing = keepSending(100, hung.renew);
    await expect.poll(() => readConnection(KEY)).toMatchObject({ status: "open" });
    const expire = await preview();
    await pause(1000);
    stopRenewing();
    const renewInBurst = () => pause(10).then(hung.renew).then(hung.renew);
    await renewInBurst();
    beforeNextDelete(renewInBurst);
    expect([await next.lock(), (await expire("any")).outcome, await next.lock()]).toEqual([false, "expired", true]);
    keepSending(100, hung.renew);
    await next.unlock();
    await pause(1500);
    await hung.lock();
    await expect.poll(async () => (await read(KEY)).renewals).toBeGreaterThan(1);
    expect((await read(KEY)).evidence).toEqual([]);
  });

if (IS_SOAK)
  test("a thread that unlocks after its lock was force-expired and taken by another proves an overlap", async () => {
    const { call, connect, preview, pause, readConnection } = await start();
    const [slow, next] = [createThread(await connect()), createThread(await connect())];
    await slow.lock();
    await expect.poll(() => readConnection(KEY)).toMatchObject({ status: "open" });
    await (await preview())();
    await next.lock();
    await pause(2000);
    expect(await slow.unlock()).toBe(false);
    const readOverlaps = async () =>
      (await call("GET /locks/{id}/holds", { params: { id: resourceIdOf(KEY) } })).overlaps;
    await expect.poll(readOverlaps).toMatchObject([{ certainty: "fact" }]);
  });

test("a force-expire spares a later hold of the same thread, although it followed at once", async () => {
  const { world, connect, preview, readConnection } = await start();
  const thread = createThread(await connect());
  await thread.lock();
  await expect.poll(() => readConnection(KEY)).toMatchObject({ status: "open" });
  const expire = await preview();
  await Promise.all([thread.unlock(), thread.lock()]);
  await expect(expire()).rejects.toMatchObject({ code: "lock_changed" });
  expect(await world.redis.exists(KEY)).toBe(1);
});

test("nested calls in a long job get both explanations, and no step takes the lock from a working thread", async () => {
  const { call, connect, read } = await start();
  await call("POST /rules", { body: { pattern: KEY, kind: "locks", expectedHoldMs: 1000 } });
  const thread = createThread(await connect());
  await thread.lock();
  for (let pair = 0; pair < 3; pair += 1) {
    await thread.lock();
    await thread.unlock();
  }
  await expect.poll(async () => (await read(KEY)).advice.summary).toMatch(/nested calls, or a missing unlock/);
  const { advice, diagnosis } = await read(KEY);
  expect(advice.buttons).not.toContain("force_expire");
  expect(advice.steps?.filter((step) => /stop|restart|force-expire/i.test(step))).toEqual([
    expect.stringMatching(/Only if repeated dumps .* outside the locked code, or its logs show no progress/),
    expect.stringMatching(/^If .* has ended, and no other process continues it, .*force-expire/),
  ]);
  expect(diagnosis?.facts.join(" ")).toMatch(/last changed .+ ago/);
});

test.each(cases(["-4611686018427387904"], ["9223372036854775807"]))(
  "the lock of thread %s can be force-expired",
  async (id) => {
    const { call, connect, preview, readConnection } = await start();
    const [hung, next] = [createThread(await connect(), id), createThread(await connect())];
    await hung.lock();
    await expect.poll(() => readConnection(KEY)).toMatchObject({ status: "open" });
    expect((await call("GET /locks", { query: {} })).locks).toMatchObject([{ resource: KEY, certainty: "confirmed" }]);
    const expire = await preview();
    expect([await next.lock(), (await expire()).outcome, await next.lock()]).toEqual([false, "expired", true]);
  },
);

if (IS_SOAK)
  test.each(["9e107d9d372bb6826bd81d3542a419d6", ""])(
    "asynq's unique task '%s' is sought in its queue, not in its producer",
    async (md5) => {
      const key = `asynq:{default}:unique:email:send:${md5}`;
      const { call, connect, read } = await start(key);
      await call("POST /rules", { body: { pattern: "asynq:*", kind: "locks", expectedHoldMs: 1000 } });
      await (await connect()).set(key, randomUUID(), "EX", 3600, "NX");
      await expect.poll(async () => (await read(key)).advice.steps?.[0]).toContain("in the queue");
      const { advice, purpose } = await read(key);
      expect([purpose, advice.command]).toEqual(["unique", undefined]);
      expect(advice.reason).not.toMatch(/stop/i);
    },
  );

test("a force-expire of a reentrant lock waits for its lowest count", async () => {
  const { call, cluster, connect, preview, beforeNextDelete, read } = await start();
  await call("POST /rules", { body: { pattern: KEY, kind: "locks", expectedHoldMs: 1000 } });
  const thread = createThread(await connect());
  await thread.lock();
  for (let pair = 0; pair < 3; pair += 1) await thread.lock().then(thread.unlock);
  await expect.poll(async () => (await read(KEY)).advice.reason).toContain("missing unlock()");
  const expire = await preview();
  const checks = vi.spyOn(cluster.inventory.keys, "findCyclingCount");
  const unlockWhileConsoleWaits = async (): Promise<boolean> => {
    checks.mockClear();
    await expect.poll(() => checks.mock.calls.length).toBeGreaterThan(3);
    return thread.unlock();
  };
  // The thread is at work when the request arrives, and enters again just before the first attempt to delete.
  await thread.lock();
  const reentered = new Promise((resolve) => beforeNextDelete(() => thread.lock().then(resolve)));
  const results = await Promise.all([
    expire("any"),
    unlockWhileConsoleWaits(),
    reentered.then(unlockWhileConsoleWaits),
  ]);
  expect(results).toMatchObject([{ outcome: "expired" }, true, true]);
});

test("on several masters, a count that stays high on one does not hide the deletion on the others", async () => {
  const world = await AlertWorld.start(3, ["stuck"]);
  const { call, read, cluster } = await startWatching(world);
  for (const [index, { url }] of world.servers.entries()) {
    const thread = createThread((await connectWorker([url])).redis);
    await thread.lock();
    if (index > 0) continue;
    for (let pair = 0; pair < 3; pair += 1) await thread.lock().then(thread.unlock);
    await thread.lock();
  }
  await expect
    .poll(() => cluster.inventory.keys.findCyclingCount(cluster.masters[0]?.id ?? "", KEY))
    .toMatchObject({ isAtRest: false });
  const body = { fingerprint: (await read(KEY)).holder?.fingerprint ?? "", expiry: "any", reason: "Its job is gone." };
  const { outcome, nodes } = await call("POST /locks/{id}/force-expire", { params: { id: resourceIdOf(KEY) }, body });
  expect(nodes.map(({ isKept }) => isKept)).toEqual([true, undefined, undefined]);
  expect([outcome, ...(await Promise.all(world.servers.map(({ client }) => client.exists(KEY))))]).toEqual([
    "partial",
    1,
    0,
    0,
  ]);
});

if (IS_SOAK)
  test("a process that takes a force-expired lock again with its own ID does not write it back", async () => {
    const key = "lock:billing";
    const { world, connect, preview, pause, read, readConnection } = await start(key);
    const [first, second, id] = [await connect(), await connect(), randomUUID()];
    await first.set(key, id, "PX", 60_000, "NX");
    await expect.poll(() => readConnection(key)).toMatchObject({ status: "open" });
    await (await preview())();
    const other = randomUUID();
    await second.set(key, other, "PX", 60_000, "NX");
    await pause(2500);
    await second.eval(RELEASE, 1, key, other);
    await first.set(key, id, "PX", 60_000, "NX");
    await expect.poll(() => readConnection(key)).toMatchObject({ status: "open" });
    await pause(3000);
    expect(await read(key)).toMatchObject({ status: "held", severity: null });
    expect(world.messages).toEqual([]);
  });
