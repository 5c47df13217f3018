import { randomBytes, randomUUID } from "node:crypto";
import type { Redis } from "ioredis";
import { expect, onTestFinished, test, vi } from "vitest";
import { resourceIdOf } from "@/lib/contract";
import { CallReader } from "@/lib/trace/parse/calls";
import { AlertWorld } from "../../support/console/alert-world";
import { connectWorker, newToken, startWatching } from "../../support/console/holder-world";
import { traceDuring } from "../../support/locks/trace-during";
import { IS_SOAK } from "../../support/soak";

const JSON_VALUE = JSON.stringify(Array.from({ length: 12_000 }, (_, id) => ({ id, name: "Ann", tags: ["new"] })));

async function startIdentifying(prepare?: (redis: Redis) => Promise<unknown>) {
  const world = await AlertWorld.start();
  // Whether the console falls behind depends on the speed of the machine.
  const isBehind = vi.spyOn(CallReader.prototype, "isBehind", "get").mockReturnValue(false);
  onTestFinished(() => isBehind.mockRestore());
  await world.redis.config("SET", "client-output-buffer-limit", "pubsub 1gb 0 0");
  await prepare?.(world.redis);
  const watching = await startWatching(world);
  const connect = (name: string) => connectWorker([String(world.servers[0]?.url)], name);
  const holder = await connect("billing");
  const readMonitorId = async () => /^id=(\d+) .* flags=\w*O/m.exec(String(await world.redis.client("LIST")))?.[1];
  const monitorId = await readMonitorId();
  const expectHolder = (name: string) =>
    expect.poll(() => watching.readConnection(name)).toMatchObject({ status: "open", name: "billing" });
  /** The first trace still runs, and has read everything so far. */
  const expectUnbrokenTrace = async () => {
    const name = `lock:probe:${randomUUID()}`;
    await holder.acquire(name, newToken());
    await expectHolder(name);
    expect([watching.listStates(), await readMonitorId()]).toEqual([["on"], monitorId]);
  };
  return { world, connect, holder, readMonitorId, expectHolder, expectUnbrokenTrace, ...watching };
}

test("large JSON values leave the continuous trace on", async () => {
  const { world, expectUnbrokenTrace } = await startIdentifying();
  await world.redis.set("cache:json", JSON_VALUE);
  await world.redis.eval('redis.call("set", KEYS[1], ARGV[1])', 1, "lock:json:large", JSON_VALUE);
  await world.redis.set(`lock:json:${JSON_VALUE}`, JSON_VALUE, "PX", 60_000, "NX");
  await expectUnbrokenTrace();
});

if (IS_SOAK)
  test("a binary name of 10 MB is reported as too long, and other locks are still listed", async () => {
    const world = await AlertWorld.start();
    const { call } = await startWatching(world, {});
    await world.redis.set(Buffer.concat([Buffer.from("lock:"), Buffer.alloc(10_000_000, 0xff)]), newToken(), "EX", 600);
    await world.redis.set("lock:short", newToken(), "EX", 600);
    await expect.poll(async () => JSON.stringify(await call("GET /locks", {}))).toContain("1 possible lock has a name");
    await expect.poll(() => call("GET /locks", {})).toMatchObject({ locks: [{ resource: "lock:short" }] });
  });

test("a timed trace counts the refusals of a lock with a large JSON value", async () => {
  const world = await AlertWorld.start();
  const { call } = await startWatching(world, {});
  const tryLock = () => world.redis.set("lock:document", JSON_VALUE, "PX", 600_000, "NX");
  await tryLock();
  const params = { id: resourceIdOf("lock:document") };
  const traced = call("POST /locks/{id}/trace", { params, body: { durationMs: 30_000 } });
  const { steps } = await traceDuring(world.redis, traced, async () => {
    await tryLock();
    await expect.poll(() => world.redis.client("LIST")).toMatch(/flags=O.* obl=0 oll=0 /);
  });
  expect(steps).toMatchObject([{ kind: "refused" }]);
});

test("binary values count with their own size, not with that of their escapes", async () => {
  const { world, expectUnbrokenTrace } = await startIdentifying();
  for (let count = 0; count < 15; count += 1) await world.redis.set("cache:binary", randomBytes(200_000));
  await expectUnbrokenTrace();
});

// On a larger server, only the slow background scan reads every value.
if (IS_SOAK)
  test.for([
    [99_000, "+@all", "page:"],
    [10_000, "+@all -eval -evalsha", "page:".repeat(200)],
  ] as const)("the console's own scans of %i keys do not pause the trace with %s", async ([count, rules, prefix]) => {
    const fill = 'for i = 1, ARGV[1] do redis.call("set", ARGV[2] .. i, "<p>Cached text</p>", "EX", 3600) end';
    const { world, call, expectUnbrokenTrace } = await startIdentifying(async (redis) => {
      await redis.eval(fill, 0, count, prefix);
      await redis.set("export", "x", "EX", 3600);
      await redis.call("ACL", "SETUSER", "default", ...rules.split(" "));
      await expect.poll(() => redis.info("stats")).toMatch(/instantaneous_ops_per_sec:\d{1,2}\r/);
    });
    const countReads = async () => Number(/cmdstat_pttl:calls=(\d+)/.exec(await world.redis.info("commandstats"))?.[1]);
    await expect.poll(countReads, { timeout: 120_000 }).toBeGreaterThan(count);
    // A new rule starts another scan at full speed.
    await call("POST /rules", { body: { pattern: "*xport", kind: "locks" } });
    await expect.poll(async () => (await call("GET /locks", { query: { q: "export" } })).total).toBe(1);
    await expectUnbrokenTrace();
  });

if (IS_SOAK)
  test("many idempotency keys do not displace a held lock from the trace", async () => {
    const { world, holder, expectHolder, expectUnbrokenTrace, readConnection } = await startIdentifying();
    await holder.redis.set("lock:flag", "1", "PX", 600_000, "NX");
    await expectHolder("lock:flag");
    const reserve = () => ["set", `idempotency:${randomUUID()}`, randomUUID(), "EX", 5, "NX"];
    for (let batch = 0; batch < 6; batch += 1) {
      await world.redis.pipeline(Array.from({ length: 4000 }, reserve)).exec();
      await expectUnbrokenTrace();
    }
    expect(await readConnection("lock:flag")).toMatchObject({ status: "open", name: "billing" });
  });

if (IS_SOAK)
  test("the trace starts again after a value beyond its burst", async () => {
    const { world, readMonitorId, listStates } = await startIdentifying();
    const firstId = Number(await readMonitorId());
    await world.redis.set("cache:burst", Buffer.alloc(6_000_000, "a"));
    await expect.poll(async () => Number(await readMonitorId())).toBeGreaterThan(firstId);
    await expect.poll(listStates).toEqual(["on"]);
  });

if (IS_SOAK)
  test("the console's connections have a name, and are not counted among those of a holder's host", async () => {
    const { world, connect, readConnection } = await startIdentifying((redis) => redis.client("SETNAME", "admin"));
    const worker = await connect("worker");
    for (const [index, token] of Array.from({ length: 5 }, newToken).entries()) {
      await worker.acquire(`lock:job:${index}`, token);
      await worker.release(`lock:job:${index}`, token);
    }
    await worker.acquire("lock:job:5", newToken());
    await expect.poll(() => readConnection("lock:job:5")).toMatchObject({ status: "open" });
    // The server counts ages in whole seconds.
    await expect.poll(() => world.redis.client("LIST")).toMatch(/name=worker age=(?![01] )/);
    const names = String(await world.redis.client("LIST")).match(/(?<= name=)\S*/g);
    expect(new Set(names)).toEqual(new Set(["admin", "billing", "worker", "redlock-console"]));
    worker.kill();
    await expect
      .poll(() => readConnection("lock:job:5"))
      .toMatchObject({ status: "closed", note: "2 older connections from its host stayed open" });
  });
