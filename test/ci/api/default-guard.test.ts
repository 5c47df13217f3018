import { expect, test } from "vitest";
import { bootstrapAnswerSchema } from "@/lib/api/actions";
import { alertListSchema, issueListSchema } from "@/lib/contract";
import { Redlock } from "@/lib/engine/package";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { apiConsole, startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { lockOnce, MARKER, PATIENT, restartWithData } from "../../support/engine/default-guard";
import { until } from "../../support/until";

// The restart guard of a console on which no option is set.

const api = apiConsole(3);
const post = (path: string) => callApi(path, { method: "POST", body: { reason: "test" } });
const listIssues = async () => (await dataOf(callApi("causes"), issueListSchema)).causes;
const listLosses = async () => (await api.cluster()).nodes.map(({ recentLoss }) => recentLoss?.cause);

async function untilLosses(...causes: (string | undefined)[]) {
  await until(async () => (await listLosses()).join() === causes.join(), `the losses ${causes}`);
  await until(async () => (await api.cluster()).voting === 3, "all nodes to vote");
  await settled();
}

/** The lock expires, since the console cannot tell a release from a loss in a restart that follows within 250 ms. */
async function lockBriefly() {
  expect((await api.acquire("warm-up", { ttlMs: 2000 })).outcome).toBe("acquired");
  await until(async () => (await api.holders("warm-up")).every((value) => value === null), "the lock to expire");
  await settled();
}

test("watching writes nothing, the first acquire outlasts the grace period, and no marker is listed as a lock", async () => {
  await api.ownConsole();
  expect(await api.everywhere((client) => client.dbsize())).toEqual([0, 0, 0]);
  expect((await api.acquire("first")).outcome).toBe("acquired");
  const marker = String(await api.server("a").client.get(MARKER));
  await api.everywhere((client) => client.set(`shop:${MARKER}`, marker));
  await settled();
  expect((await api.list()).locks.map(({ resource }) => resource)).toEqual(["first"]);
  await untilLosses(undefined, undefined, undefined);
  expect(await errorOf(post("cluster/nodes/a/drain"))).toMatchObject({
    code: "guard_off",
    message: expect.stringContaining("REDLOCK_GUARD=full"),
  });
});

test("a restart with data is shown with its cause, and is no issue", async () => {
  await api.ownConsole();
  await lockBriefly();
  await restartWithData(api.server("b"));
  await untilLosses(undefined, "restarted", undefined);
  expect((await api.acquire("next")).outcome).toBe("acquired");
  expect((await api.cluster()).nodes.flatMap(({ faults }) => faults)).toEqual([]);
  expect(await listIssues()).toEqual([]);
});

test("an emptied quorum refuses locks and is an issue without an alert, until a bootstrap", async () => {
  await api.ownConsole();
  await lockBriefly();
  await api.server("a").restart();
  await untilLosses("emptied", undefined, undefined);
  expect((await listIssues()).map(({ trouble }) => trouble)).not.toContain("quarantined");
  await api.server("b").restart();
  await untilLosses("emptied", "emptied", undefined);

  const refusal = await api.acquire("next");
  expect(refusal.reason).toMatch(/Holders may still reclaim their locks. Try again in \d+s.$/);
  const waits = (await api.cluster()).nodes.flatMap(({ recentLoss }) => recentLoss?.quarantinedForMs ?? []);
  expect(waits.map((ms) => ms > 10_000 && ms <= 30_000)).toEqual([true, true]);
  expect(refusal.votes[0]?.reason).toContain("restarted without its data");
  expect((await api.detail("next")).nextChance.text).toContain("engine clients");
  expect(await listIssues()).toMatchObject([
    { trouble: "quarantined", isEmptied: true, severity: "warning", nodes: ["a", "b"] },
  ]);
  const { alerts } = await dataOf(callApi("alerts"), alertListSchema);
  expect(alerts.map(({ cause }) => cause)).not.toContain("quarantined");

  const { nodes, keys } = await dataOf(post("cluster/bootstrap"), bootstrapAnswerSchema);
  expect(keys).toContain(MARKER);
  expect(nodes.map(({ admitted }) => admitted)).toEqual([true, true, true]);
  await untilLosses(undefined, undefined, undefined);
  expect((await listIssues()).map(({ trouble }) => trouble)).not.toContain("quarantined");
  expect((await api.acquire("next")).outcome).toBe("acquired");
});

test("a read-only console shows an application's loss, and writes nothing", async ({ onTestFinished }) => {
  await api.ownConsole();
  const urls = ["a", "b", "c"].map((name) => api.server(name).url);
  const application = new Redlock(urls, PATIENT);
  onTestFinished(() => application.quit());
  await lockOnce(application);
  await api.server("c").client.flushall();
  await lockOnce(application);
  await startConsoleForTest((env) => Object.assign(env, { REDLOCK_READ_ONLY: "1", REDLOCK_GUARD: "full" }));
  await until(async () => (await listLosses())[2] === "missing", "the loss");
  expect((await api.cluster()).nodes[2]?.recentLoss?.reason).toContain("new to the engine");
  expect(await api.everywhere((client) => client.exists("redlock:{guard}:node"))).toEqual([0, 0, 0]);
});

test("bootstrap is refused while a lock is lost, or lacks its key on a node with a recent loss", async () => {
  await api.ownConsole();
  expect((await api.acquire("payroll")).outcome).toBe("acquired");
  await settled();
  const refusal = { code: "locks_held", message: expect.stringContaining("(payroll)") };
  for (const name of ["a", "b", "c"]) {
    await api.server(name).client.flushall();
    await until(async () => (await api.server(name).client.exists(MARKER)) === 1 || name === "c", "the next check");
    await settled();
    expect(await errorOf(post("cluster/bootstrap"))).toMatchObject(refusal);
  }
});

test("the console reclaims its own lock, but not on a node that it skips", async () => {
  await api.ownConsole();
  const skipping = (await api.acquire("skipping", { skipNodes: [] })).lock?.token;
  const plain = (await api.acquire("plain")).lock?.token;
  const extension = { token: skipping, ttlMs: 30_000, skipNodes: ["c"] };
  expect((await api.act("skipping", "extend", extension)).status).toBe(200);
  for (const name of ["c", "a"]) {
    await api.server(name).restart();
    await until(async () => (await api.server(name).client.get("plain")) === plain, "the reclaim");
  }
  await expect.poll(() => api.holders("skipping")).toEqual([skipping, skipping, null]);
});
