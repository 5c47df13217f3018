import type { Redis } from "ioredis";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { type ActionContext, forceExpire } from "@/lib/api/actions";
import { getCluster } from "@/lib/server";
import { callApi, errorOf } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { inputOf } from "../../support/fakes/action-input";
import { fakeMasters } from "../../support/fakes/fake-master";
import { inventoryOver } from "../../support/locks/inventory-over";
import { ownName } from "../../support/own-name";
import { until } from "../../support/until";
import { contextOver } from "../../unit/api/actions/context-over";

const { act, detail, everywhere, holders, server } = apiConsole(3);

const UUID = "3f2a9c1b-77d0-4ab8-9f3a-91c25b77d0ab";
const job = () => `lock:${ownName()}`;
const CHANGED = { code: "lock_changed" };
const ACTIVE = { ...CHANGED, details: { doubt: "active_holder" } };
const REDISSON = "redis.call('hincrby', KEYS[1], ARGV[1], 1) redis.call('pexpire', KEYS[1], ARGV[2])";

type Acquire = (client: Redis) => Promise<unknown>;
type Body = { fingerprint: string; holdId: string; reason: string; dryRun: false };

const redisson: Acquire = (client) => client.eval(REDISSON, 1, job(), `${UUID}:1`, 60_000);
const set =
  (value: string): Acquire =>
  (client) =>
    client.set(job(), value, "PX", 60_000);
const release = () => everywhere((client) => client.del(job()));
const renew = () => everywhere((client) => client.pexpire(job(), 90_000));
const dump = () => server("a").client.dumpBuffer(job());

async function preview(verb = "force-expire"): Promise<Body> {
  await settled();
  const body = { fingerprint: (await detail(job())).holder?.fingerprint ?? "", reason: "stuck job" };
  const { data } = await (await act(job(), verb, { ...body, dryRun: true })).json();
  return { ...body, holdId: data.holdId, dryRun: false };
}

describe.each([
  ["force-expire", "Redisson", redisson],
  ["force-expire", "an instance ID", set("i-0abcd1234ef567890")],
  ["force-expire", "a fixed ID that looks like a token", set("0123456789abcdef0123456789abcdef")],
  ["force-expire", "a fixed ID in this engine's format", set("0123456789ab0def0123456789abcdef01234567")],
  ["revoke", "a worker ID", set(`worker-${UUID}`)],
  ["revoke", "a UUID", set(UUID)],
  ["force-expire", "a constant", set("1")],
  ["force-expire", "no TTL", (client: Redis) => client.set(job(), `worker-${UUID}`)],
])("%s with %s", (verb, _, acquire) => {
  test("spares a hold that began right after the previewed one, also in bulk", async () => {
    await everywhere(acquire);
    const body = await preview(verb);
    await release();
    await everywhere(acquire);
    const before = await dump();
    expect(await errorOf(act(job(), verb, body))).toMatchObject(CHANGED);
    const { reason, fingerprint, holdId } = body;
    const items = [{ resource: job(), fingerprint, holdId }];
    const bulk = await callApi(`locks/bulk/${verb}`, { method: "POST", body: { items, reason, statuses: "any" } });
    expect((await bulk.json()).data.items).toMatchObject([{ error: CHANGED }]);
    expect(await dump()).toEqual(before);
  });

  test("removes a renewed hold only if the operator accepts an active holder", async () => {
    await everywhere(acquire);
    const [body, before] = [await preview(verb), await dump()];
    await renew();
    expect(await errorOf(act(job(), verb, body))).toMatchObject(ACTIVE);
    expect(await dump()).toEqual(before);
    expect((await act(job(), verb, { ...body, expiry: "any" })).status).toBe(200);
    expect(await dump()).not.toEqual(before);
  });

  test("spares a hold that was released and acquired in one step", async () => {
    await everywhere(acquire);
    const body = await preview(verb);
    await everywhere((client) => {
      const steps = client.multi().del(job());
      acquire(steps as unknown as Redis);
      return steps.exec();
    });
    const before = await dump();
    expect(await errorOf(act(job(), verb, body))).toMatchObject(CHANGED);
    expect(await dump()).toEqual(before);
  });
});

/** Runs something once, between the console's check of the first node and its deletion there. */
async function beforeDeletion(run: () => Promise<void>) {
  const [master] = (await getCluster()).masters;
  if (master === undefined) throw new Error("The console has no master");
  const releaseLock = master.releaseLock.bind(master);
  const spy = vi.spyOn(master, "releaseLock").mockImplementationOnce(async (recipe) => {
    await run();
    return releaseLock(recipe);
  });
  onTestFinished(() => spy.mockRestore());
}

test("a renewal between the check and the deletion keeps that key", async () => {
  await everywhere(set("0123456789abcdef0123456789abcdef"));
  const body = await preview();
  await beforeDeletion(async () => {
    await server("a").client.pexpire(job(), 90_000);
  });
  expect((await (await act(job(), "force-expire", body)).json()).data.outcome).toBe("partial");
  expect(await holders(job())).toEqual([expect.any(String), null, null]);
});

test("a hold that begins between the check and the deletion is spared", async () => {
  const acquire = set("0123456789abcdef0123456789abcdef");
  await everywhere(acquire);
  const body = await preview();
  await beforeDeletion(async () => {
    await server("a").client.del(job());
    await acquire(server("a").client);
  });
  await act(job(), "force-expire", body);
  expect(await dump()).not.toBeNull();
});

test("ignoring the expiry does not remove a hold that is known to be a later one", async () => {
  await everywhere(redisson);
  const body = await preview();
  await release();
  await settled();
  await everywhere(redisson);
  expect(await errorOf(act(job(), "force-expire", { ...body, expiry: "any" }))).toMatchObject(CHANGED);
});

test("a pause of the process while it dates the preview hides no later hold", async () => {
  const acquire = (client: Redis) => client.set(job(), `worker-${UUID}`);
  await everywhere(acquire);
  const body = await preview();
  await release();
  await everywhere(acquire);
  await settled();
  const [master] = (await getCluster()).masters;
  const estimateTime = master?.estimateTime?.bind(master);
  if (master === undefined || estimateTime === undefined) throw new Error("The console has no master with a clock");
  const spy = vi.spyOn(master, "estimateTime").mockImplementation(() => {
    const time = estimateTime();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    return time;
  });
  onTestFinished(() => spy.mockRestore());
  expect(await errorOf(act(job(), "force-expire", body))).toMatchObject(CHANGED);
});

describe("a reading of the nodes' clocks that waits in a busy console", () => {
  async function probeLate(): Promise<void> {
    const [master] = (await getCluster()).masters;
    await until(async () => {
      const probe = master?.probe();
      await new Promise(process.nextTick);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 250);
      return Number((await probe)?.roundTripMs) >= 250;
    }, "a late reading of the clock");
  }

  test("does not make a renewal look like a new hold", async () => {
    await everywhere(redisson);
    const body = await preview();
    await renew();
    await settled();
    await probeLate();
    expect((await act(job(), "force-expire", { ...body, expiry: "any" })).status).toBe(200);
  });

  test("does not make a new hold look like the previewed one", async () => {
    await everywhere(redisson);
    const body = await preview();
    await release();
    await detail(job());
    await everywhere(redisson);
    await preview();
    await probeLate();
    await renew();
    expect(await errorOf(act(job(), "force-expire", { ...body, expiry: "any" }))).toMatchObject(CHANGED);
  });
});

describe("another process", () => {
  async function openOther(): Promise<ActionContext> {
    const cluster = await getCluster();
    const inventory = inventoryOver(cluster.masters);
    onTestFinished(() => inventory.stop());
    return { ...contextOver(fakeMasters(1)), cluster: { ...cluster, inventory } };
  }
  const confirm = (body: Body & { expiry?: string }, context: ActionContext) =>
    forceExpire.run(inputOf({ resource: job() }, body), context);

  async function startOther(): Promise<ActionContext> {
    const other = await openOther();
    const { inventory } = other.cluster;
    await inventory.start();
    await settled({ inventory });
    return other;
  }

  test("spares the next hold of a lock without a TTL that is older than the process", async () => {
    const acquire: Acquire = (client) => client.set(job(), `worker-${UUID}`);
    await everywhere(acquire);
    const other = await startOther();
    const body = await preview();
    await release();
    await everywhere(acquire);
    await expect(confirm(body, other)).rejects.toMatchObject(CHANGED);
    expect(await dump()).not.toBeNull();
  });

  test("tells a renewal from a new hold if it was watching", async () => {
    await everywhere(redisson);
    const other = await startOther();
    const { inventory } = other.cluster;
    const first = await preview();
    await release();
    await settled({ inventory });
    await everywhere(redisson);
    await expect(confirm({ ...first, expiry: "any" }, other)).rejects.toMatchObject(CHANGED);
    await settled({ inventory });
    const second = await preview();
    await renew();
    expect(await confirm({ ...second, expiry: "any" }, other)).toMatchObject({ outcome: "expired" });
  });

  test("compares the expiry if it was not, unless told to ignore it", async () => {
    const other = await openOther();
    await everywhere(redisson);
    expect(await confirm(await preview(), other)).toMatchObject({ outcome: "expired" });
    await everywhere(redisson);
    const body = await preview();
    await renew();
    await expect(confirm(body, other)).rejects.toMatchObject(CHANGED);
    expect(await confirm({ ...body, expiry: "any" }, other)).toMatchObject({ outcome: "expired" });
  });
});

test.each(["force-expire", "revoke"])("the preview to %s a ShedLock lock warns of the old job", async (verb) => {
  const key = `job-lock:default:${ownName()}`;
  for (const suffix of ["", `:${UUID}`]) {
    await server("a").client.set(key, `ADDED:2026-01-31T08:00:00.123Z@web-1${suffix}`, "PX", 60_000);
    const body = { fingerprint: (await detail(key)).holder?.fingerprint, reason: "stuck job", dryRun: true };
    expect(await (await act(key, verb, body)).text()).toContain("overwrite or delete its successor's lock");
  }
});

test("the expiry spares a constant that is released and acquired in one step", async () => {
  await everywhere(set("1"));
  const body = await preview();
  const { expiry } = (await (await act(job(), "force-expire", { ...body, dryRun: true })).json()).data;
  await everywhere((client) => client.multi().del(job()).set(job(), "1", "PX", 90_000).exec());
  expect(await errorOf(act(job(), "force-expire", { ...body, expiry }))).toMatchObject(CHANGED);
});

test.each([
  ["laravel_unique_job:Invoice7", true],
  ["laravel-queue-overlap:Invoice:7", false],
])("the preview to force-expire %s warns of an unchecked release: %s", async (key, isWarned) => {
  await server("a").client.set(key, "q7GhT2kLm9XwZp4R");
  const body = { fingerprint: (await detail(key)).holder?.fingerprint, reason: "lost job", dryRun: true };
  const response = await act(key, "force-expire", body);
  const text = await response.text();
  expect([response.status, text.includes("unchecked_release")]).toEqual([200, isWarned]);
  // Newer versions of Laravel do check the owner.
  expect(text.includes("may not compare the token")).toBe(isWarned);
});

test("the advice protects a new holder when a force-expired token returns on a node", async () => {
  await everywhere(set("0123456789abcdef0123456789abcdef"));
  await act(job(), "force-expire", await preview());
  await set("0123456789abcdef0123456789abcdef")(server("c").client);
  for (const name of "ab") await set("5f1d7c0e9ab34c6d8e2f10a4b7c9d3e1")(server(name).client);
  await expect.poll(async () => (await detail(job())).advice.reason).toContain("Leave the current holder alone");
});
