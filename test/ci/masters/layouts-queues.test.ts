import { once } from "node:events";
import { hostname } from "node:os";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { describeLock } from "@/lib/alerts/facts";
import { type Reader, refusedKeysSchema } from "@/lib/contract";
import type { Inventory } from "@/lib/locks";
import { createMasters } from "@/lib/masters";
import { getCluster } from "@/lib/server";
import { JOB_SECRET, RUNNING_LOCKS, startPython } from "../../support/applications/queues";
import { callApi, dataOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS, TOKEN } from "../../support/console/api-console";
import { inventoryOver } from "../../support/locks/inventory-over";
import { until } from "../../support/until";

const { cluster, detail, list, ownConsole, server } = apiConsole(1, {}, PATIENT_MS);
beforeEach(ownConsole);
const VIEWER: Reader = { role: "viewer", patterns: null };
const OPERATOR: Reader = { role: "operator", patterns: null };
const EVENTUALLY = { timeout: 15_000 };
const trace = () => dataOf(callApi("trace", { method: "POST", body: { durationMs: 1000 } }), refusedKeysSchema);

type LayoutId = keyof typeof RUNNING_LOCKS;

async function start(layout: LayoutId): Promise<string> {
  const { key, start } = RUNNING_LOCKS[layout];
  await start(server("a").port);
  await until(async () => (await list()).locks.some(({ resource }) => resource === key), "the lock to be listed");
  return key;
}

/** A console that starts after the lock was taken, as a Redis user with these rights. */
async function startLate(rights = "~* +@all"): Promise<Inventory> {
  const { client, port } = server("a");
  await client.call("ACL", "SETUSER", "late", "reset", "on", ">secret", "&*", ...rights.split(" "));
  const masters = createMasters([`redis://late:secret@127.0.0.1:${port}`], { nodeTimeoutMs: PATIENT_MS });
  const inventory = inventoryOver(masters, { listsEverything: false });
  onTestFinished(async () => {
    inventory.stop();
    await Promise.all(masters.map((master) => master.close()));
  });
  await inventory.start();
  await until(() => [...inventory.names.listNames()].length > 0, "the scan");
  return inventory;
}

const EXPECTED: Record<LayoutId, object> = {
  arq: { purpose: "job", actions: { force_expire: { allowed: false } } },
  dogpile: { purpose: "mutex", facts: { held: { text: expect.stringContaining("according to its value") } } },
  bullmq: { purpose: "job", holder: { label: "worker pod-a" } },
  "bullmq-deduplication": { purpose: "unique", holder: { label: "job 1" } },
  "node-resque-job": { certainty: "possible", holder: { label: `worker ${hostname()}:${process.pid}` } },
  "node-resque-scheduler": { purpose: "leader", holder: { label: `${hostname()}, PID ${process.pid}` } },
  redlock4j: { certainty: expect.any(String) },
};

test.each(Object.keys(EXPECTED) as LayoutId[])("a console that starts later recognizes %s", async (id) => {
  const key = await start(id);
  const lock = await (await startLate()).lookup.detail(key, OPERATOR);
  expect(lock).toMatchObject({ layout: { id }, certainty: "confirmed", severity: null, ...EXPECTED[id] });
});

test("a BullMQ throttle and the key of a finished arq cron job outlast their work", async () => {
  await Promise.all([start("bullmq"), start("arq")]);
  // The shared console has seen earlier tests use and flush these names.
  const inventory = await startLate();
  expect(await inventory.lookup.detail("bull:mail:de:digest")).toMatchObject({
    purpose: "expire",
    evidence: [],
    severity: null,
  });
  await expect
    .poll(() => server("a").client.ttl("arq:in-progress:tick"), EVENTUALLY)
    .toSatisfy((ttl) => ttl > 0 && ttl <= 60);
  expect(await inventory.lookup.detail("arq:in-progress:tick")).toMatchObject({
    purpose: "job",
    evidence: [],
    severity: null,
  });
});

test("the review offers a node-resque job lock, whose arguments viewers see only after a rule", async () => {
  await start("node-resque-job");
  const { inventory } = await getCluster();
  const show = async (reader: Reader): Promise<string> =>
    JSON.stringify([
      await inventory.list({ q: "", sort: "resource", limit: 9 }, reader),
      await inventory.review(reader),
    ]);
  expect((await inventory.review(OPERATOR)).groups).toMatchObject([{ likelihood: expect.not.stringMatching("data") }]);
  expect(await show(VIEWER)).not.toContain(JOB_SECRET);
  await callApi("rules", { method: "POST", body: { pattern: "resque:workerslock:*", kind: "locks" } });
  await expect.poll(() => show(VIEWER), EVENTUALLY).toContain(JOB_SECRET);
});

test("a node-resque leader does not wait for itself", async () => {
  const key = await start("node-resque-scheduler");
  // A trace can end between the last attempt and the command that makes it a renewal.
  expect((await trace()).refused.filter(({ attempts }) => attempts > 1)).toEqual([]);
  expect((await detail(key)).waiting).toBeNull();
});

test("a trace names huey's field and a call that clears only that field", async () => {
  const { client, port } = server("a");
  await client.hset("huey.results.shop", "task-7", "result");
  const worker = startPython(port, "huey");
  await expect.poll(() => client.hlen("huey.results.shop"), EVENTUALLY).toBe(2);
  expect((await trace()).refused).toMatchObject([
    { field: "shop.lock.invoices", fieldAdvice: expect.stringContaining("huey.lock_task(NAME).clear()") },
  ]);
  worker.kill("SIGKILL");
  await once(startPython(port, "huey-clear"), "exit");
  expect(await client.hkeys("huey.results.shop")).toEqual(["task-7"]);
});

test.each([
  ["~* +@all -hget", true],
  ["~* +@all -hmget", false],
  ["~*:lock ~redlock:* +@all", false],
])("with the rights %s, a BullMQ worker has its name: %s", async (rights, isNamed) => {
  const key = await start("bullmq");
  const lock = await (await startLate(rights)).lookup.detail(key, OPERATOR);
  expect(lock.holder?.label).toMatch(isNamed ? "worker pod-a" : /^worker [0-9a-f]{8}$/);
  expect(JSON.stringify(lock)).not.toContain(JOB_SECRET);
});

test("a job's start raises no issue, and only operators see its name", async () => {
  const key = await start("bullmq");
  await server("a").client.hincrby("bull:mail:1", "processedOn", -3 * 86_400_000);
  const inventory = await startLate();
  const { severity, diagnosis } = await inventory.lookup.detail(key, OPERATOR);
  expect(severity).toBeNull();
  // While the test's server is young, its empty start is a fact too.
  expect(diagnosis.facts.filter((fact) => !fact.startsWith("The server started without data"))).toEqual([
    'The job "send-invoice" started about 3d ago on worker pod-a, according to its queue.',
  ]);
  expect(JSON.stringify(await inventory.lookup.detail(key, VIEWER))).not.toContain("send-invoice");
});

test("an RQ scheduler's host and PID are read once its lock has an issue, and not kept for its successor", async () => {
  const { client } = server("a");
  const key = "rq:scheduler-lock:default";
  const findListed = async () => (await list()).locks.find(({ resource }) => resource === key)?.holder;
  await client.hset(`rq:scheduler:${TOKEN}`, { name: TOKEN, hostname: "web-1", pid: 4242 });
  await client.set(key, TOKEN, "EX", 61);
  await expect.poll(findListed, EVENTUALLY).toMatchObject({ label: null });
  await client.persist(key);
  await expect.poll(findListed, EVENTUALLY).toMatchObject({ label: "web-1, PID 4242" });
  const issues = (await (await getCluster()).inventory.issues(await cluster())).all();
  const issue = issues.find(({ locks }) => locks.some(({ resource }) => resource === key));
  expect(issue && describeLock(issue, key)).toContain("Its holder is web-1, PID 4242.");
  await client.set(key, "77", "EX", 61);
  expect((await detail(key)).holder?.label).toBe("PID 77");
});
