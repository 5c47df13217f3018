import { beforeEach, expect, test } from "vitest";
import { acquireAnswerSchema, bootstrapAnswerSchema, drainAnswerSchema } from "@/lib/api/actions";
import { auditListSchema, clusterSchema, lockDetailSchema, resourceIdOf } from "@/lib/contract";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { until } from "../../support/until";

// The restart guard on the embedded cluster, as an operator meets it.

beforeEach(async () => {
  await startConsoleForTest();
  await settled();
});

const cluster = () => dataOf(callApi("cluster"), clusterSchema);
const nodeE = async () => (await cluster()).nodes.find(({ id }) => id === "e");
const fault = (kind: string) => callApi("cluster/nodes/e/faults", { method: "POST", body: { fault: kind } });
const heal = (data: string) => callApi(`cluster/nodes/e/faults?data=${data}`, { method: "DELETE" });
const acquire = (resource: string) =>
  dataOf(callApi("locks", { method: "POST", body: { resources: [resource], ttlMs: 30_000 } }), acquireAnswerSchema);
const bootstrap = (body: object) => callApi("cluster/bootstrap", { method: "POST", body });

test("a cluster that the console started itself votes at once, and its markers are no locks", async () => {
  expect(await cluster()).toMatchObject({ voting: 5, canLose: 2, guard: { mode: "full", quarantineMs: 60_602 } });
  expect((await acquire("first")).votes.map(({ vote }) => vote)).toEqual(Array(5).fill("granted"));
  await settled();
  const { locks } = (await (await callApi("locks")).json()).data;
  expect(locks.map(({ resource }: { resource: string }) => resource)).toEqual(["first"]);
});

test("a node that is killed and comes back with its data votes at once, and knows what it granted", async () => {
  // Its marker says so once the first look at it is done.
  await until(async () => (await nodeE())?.persistence === "aof always", "the persistence to be known");
  expect((await acquire("first")).votes.map(({ vote }) => vote)).toEqual(Array(5).fill("granted"));
  await fault("kill");
  await heal("keep");
  await until(async () => (await cluster()).voting === 5, "all to vote");
  expect((await acquire("first")).votes.map(({ vote }) => vote)).toEqual(Array(5).fill("refused"));
});

test("a node that comes back empty is kept out, says why and for how long, and an operator can let it in", async () => {
  await fault("stop");
  await heal("empty");
  expect((await cluster()).voting).toBe(4);
  await until(async () => (await nodeE())?.quarantineReason !== null, "the quarantine");
  // Reading and voting have a connection each; the vote needs the latter.
  await until(async () => (await nodeE())?.state !== "down", "the node to be back");
  const node = await nodeE();
  expect(node?.quarantinedForMs).toBeGreaterThan(30_000);
  expect(node?.quarantineReason).toMatch(/marker is missing/);
  expect(await cluster()).toMatchObject({ voting: 4, canLose: 1 });

  const { outcome, votes, lock } = await acquire("second");
  expect(outcome).toBe("acquired");
  expect(votes.find((vote) => vote.node === "e")).toMatchObject({ vote: "quarantined", reason: expect.any(String) });
  const detail = await dataOf(callApi(`locks/${resourceIdOf("second")}`), lockDetailSchema);
  expect(detail.nodes.filter(({ quarantined }) => quarantined).map(({ node: id }) => id)).toEqual(["e"]);

  expect(await errorOf(bootstrap({}))).toMatchObject({ status: 400 });
  expect(await errorOf(bootstrap({ reason: "nothing is held" }))).toMatchObject({
    code: "locks_held",
    message: expect.stringContaining("1 lock with missing keys (second)"),
  });
  await callApi(`locks/${resourceIdOf("second")}/release`, { method: "POST", body: { token: lock?.token } });
  const { nodes } = await dataOf(bootstrap({ reason: "nothing is held" }), bootstrapAnswerSchema);
  expect(nodes).toEqual([..."abcde"].map((id) => ({ node: id, admitted: true, reason: null })));
  expect((await cluster()).voting).toBe(5);
  const { entries } = await dataOf(callApi("audit?action=cluster.bootstrapped"), auditListSchema);
  expect(entries[0]).toMatchObject({ phase: "outcome", reason: "nothing is held", outcome: "admitted 5 of 5" });
});

test("a node that is drained, stopped and started with its data votes again when it is undrained, on record", async () => {
  const drain = (method: "POST" | "DELETE", body?: object) => callApi("cluster/nodes/e/drain", { method, body });
  expect(await errorOf(drain("POST", {}))).toMatchObject({ status: 400 });
  expect(await errorOf(callApi("cluster/nodes/x/drain", { method: "DELETE" }))).toMatchObject({ status: 404 });
  await dataOf(drain("POST", { reason: "new kernel" }), drainAnswerSchema);
  await until(async () => (await nodeE())?.condition === "drained", "the drain");
  expect(await cluster()).toMatchObject({ voting: 4, canLose: 1 });
  expect(await nodeE()).toMatchObject({ condition: "drained", undrainable: true, quarantinedForMs: 0 });
  await fault("stop");
  await heal("keep");
  await until(async () => (await nodeE())?.undrainable === true, "the node to be back and undrainable");
  expect((await cluster()).voting).toBe(4);
  await dataOf(drain("DELETE"), drainAnswerSchema);
  await until(async () => (await cluster()).voting === 5, "all to vote");
  const { entries } = await dataOf(callApi("audit?action=node.drained"), auditListSchema);
  expect(entries[0]).toMatchObject({ phase: "outcome", target: "e", reason: "new kernel" });
});
