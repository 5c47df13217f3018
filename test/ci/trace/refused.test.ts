import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { Redis } from "ioredis";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { issueListSchema, lockDetailSchema, refusedKeysSchema, resourceIdOf } from "@/lib/contract";
import { getCluster } from "@/lib/server";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole } from "../../support/console/api-console";
import { IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

const Redlock: typeof import("@/lib/engine/compat").default = createRequire(import.meta.url)("redlock-5").default;

const api = apiConsole(1);
beforeEach(api.ownConsole);
const readLock = (name: string) => dataOf(callApi(`locks/${resourceIdOf(name)}`), lockDetailSchema);
const listIssues = async () => (await dataOf(callApi("causes"), issueListSchema)).causes;
const trace = () => dataOf(callApi("trace", { method: "POST", body: { durationMs: 2000 } }), refusedKeysSchema);

function connect(connectionName: string): Redis {
  const client = new Redis(api.server("a").url, { connectionName });
  onTestFinished(() => client.disconnect());
  return client;
}

/** Until the end of the test. */
function repeat(name: string, step: (client: Redis) => Promise<unknown>): void {
  const client = connect(name);
  const timer = setInterval(() => step(client).catch(() => null), 50);
  onTestFinished(() => clearInterval(timer));
}

test("finds and confirms the lock that node-redlock is refused, without its name", async () => {
  const held = await new Redlock([connect("deploy")]).acquire(["migrations"], 600_000);
  repeat("web", (client) => new Redlock([client], { retryCount: 0 }).acquire(["migrations"], 60_000));
  expect(await readLock("migrations")).toMatchObject({ certainty: "possible", waiting: null });

  const { refused } = await trace();
  expect(refused).toMatchObject([{ resource: "migrations", isConfirmed: true, clients: [{ name: "web" }] }]);
  expect(await readLock("migrations")).toMatchObject({
    ...{ confirmedBy: "trace", status: "blocking", severity: "warning", waiting: { count: 1 } },
    ...{ advice: { action: "investigate" }, trace: { clients: [{ name: "web", role: "waiter" }] } },
  });
  expect(await listIssues()).toMatchObject([{ names: "migrations", severity: "warning" }]);
  expect(api.recordText()).not.toMatch(new RegExp(`${held.value}|${refused[0]?.clients[0]?.address}`));
});

test("confirms a Laravel lock under the cache's prefix with a caution, and a later trace ends its warning", async () => {
  const [name, waiter] = ["shop_cache:export", connect("waiter")];
  await connect("setup").set(name, "k3J9xQ2mZp7LbT4w", "EX", 600);
  const timer = setInterval(() => waiter.set(name, "Zp7LbT4wk3J9xQ2m", "EX", 600, "NX"), 50);
  await trace().finally(() => clearInterval(timer));
  const { holder, severity } = await readLock(name);
  expect(severity).toBe("warning");
  const preview = api.act(name, "force-expire", { fingerprint: holder?.fingerprint, reason: "test", dryRun: true });
  expect(await (await preview).text()).toContain("idempotency key");
  await trace();
  expect(await readLock(name)).toMatchObject({ confirmedBy: "trace", severity: null });
});

test("counts the commands of a script for its caller, and names the field of a hash", async () => {
  const [admin, token] = [connect("setup"), randomUUID()];
  await admin.set("bull:mail:7:lock", token, "PX", 60_000);
  await admin.hset("huey.results.shop", "shop.lock.send-invoices", "1");
  const renew =
    "local key = ARGV[1] .. ':lock' if redis.call('GET', key) == ARGV[2] then redis.call('SET', key, ARGV[2], 'PX', 60000) end";
  const take = "return redis.call('SET', ARGV[1] .. ':lock', ARGV[2], 'PX', 60000, 'NX')";
  repeat("processor", (client) => client.eval(renew, 0, "bull:mail:7", token));
  repeat("second", (client) => client.eval(take, 0, "bull:mail:7", randomUUID()));
  repeat("huey", (client) => client.hsetnx("huey.results.shop", "shop.lock.send-invoices", "1"));

  const { refused } = await trace();
  expect(refused.toSorted((a, b) => a.resource.localeCompare(b.resource))).toMatchObject([
    { resource: "bull:mail:7:lock", field: null, clients: [{ name: "second" }] },
    { resource: "huey.results.shop", field: "shop.lock.send-invoices", isConfirmed: false },
  ]);
  expect((await readLock("bull:mail:7:lock")).trace?.clients).toMatchObject([
    { name: "processor", role: "holder" },
    { name: "second", role: "waiter" },
  ]);
});

test("confirms no data and raises no issue, and lists no lock that is always free", async () => {
  const admin = connect("setup");
  await admin.set("idempotency:42", randomUUID(), "EX", 600);
  await admin.set("stripe:evt_42", randomUUID(), "EX", 86_400);
  repeat("hooks", (client) => client.set("stripe:evt_42", randomUUID(), "EX", 86_400, "NX"));
  await admin.set("session:42", randomUUID(), "EX", 600);
  await admin.set("mail:sent:42", "1", "EX", 600);
  await admin.hset("queue:meta", "paused", "0");
  repeat("api", (client) => client.set("idempotency:42", randomUUID(), "EX", 600, "NX"));
  repeat("mail", (client) => client.set("mail:sent:42", "1", "EX", 600, "NX"));
  repeat("web", (client) => client.multi().get("session:42").expire("session:42", 600).exec());
  repeat("limiter", (client) => client.multi().set("hits:42", 0, "EX", 60, "NX").incr("hits:42").exec());
  repeat("queue", (client) => client.eval("return redis.call('EXISTS', KEYS[1])", 1, "queue:meta", randomUUID(), 5));
  repeat("job", (client) => client.pipeline().set("report", randomUUID(), "PX", 9000, "NX").del("report").exec());

  const { refused } = await trace();
  expect(refused.map(({ resource, isConfirmed }) => [resource, isConfirmed]).sort()).toEqual([
    ["idempotency:42", false],
    ["mail:sent:42", false],
    ["stripe:evt_42", false],
  ]);
  expect(await listIssues()).toEqual([]);
  expect(await readLock("stripe:evt_42")).toMatchObject({ certainty: "possible", waiters: { count: 1 } });
  expect(api.recordText()).not.toMatch(/idempotency|mail:sent|stripe/);
});

test("an idle time is unknown while the reads of another console may reset it", async () => {
  await connect("setup").set("lock:job", randomUUID());
  const [own] = (await getCluster()).masters;
  await own?.read(["lock:job"]);
  await until(async () => (await own?.readIdle?.(["lock:job"])) != null, "an idle time");
  const other = connect("other-console");
  await other.call("CLIENT", "TRACKING", "ON", "BCAST");
  const hasNoTouch = await other.call("CLIENT", "NO-TOUCH", "ON").then(Boolean, () => false);
  expect((await own?.readIdle?.(["lock:job"])) !== null).toBe(hasNoTouch);
});

if (IS_SOAK)
  test("repeated access is noticed without a trace, also while the lock's page is open", async () => {
    const admin = connect("setup");
    for (const name of ["lock:wanted", "lock:quiet"]) await admin.set(name, randomUUID(), "EX", 600);
    repeat("web", (client) => client.set("lock:wanted", randomUUID(), "EX", 60, "NX"));
    const readBoth = async () => (await Promise.all([readLock("lock:wanted"), readLock("lock:quiet")]))[0];
    await until(async () => (await readBoth()).status === "suspect", "the hint", 60_000);
    expect(await listIssues()).toMatchObject([{ names: "lock:wanted", severity: "warning", evidence: ["accessed"] }]);
  });

test("a name that is free after the trace is a lock if its family has one, unless a rule says otherwise", async () => {
  const admin = connect("setup");
  await admin.set("lock:customer:42", randomUUID(), "PX", 600_000);
  repeat("web", (client) => client.set("lock:customer:42", randomUUID(), "PX", 60_000, "NX"));
  for (const name of ["lock:customer:7", "lock:customer:8", "seen:7"])
    repeat(name, async (client) => {
      const take = () => ["set", name, randomUUID(), "PX", "60000", "NX"];
      // The console never sees the key.
      await client.multi([take(), take(), ["del", name]]).exec();
    });
  const rule = await callApi("rules", { method: "POST", body: { pattern: "lock:customer:8", kind: "not_locks" } });
  expect(rule.ok).toBe(true);
  const { refused } = await trace();
  expect(Object.fromEntries(refused.map(({ resource, isConfirmed }) => [resource, isConfirmed]))).toEqual({
    "lock:customer:42": true,
    "lock:customer:7": true,
    "lock:customer:8": false,
    "seen:7": false,
  });
});
