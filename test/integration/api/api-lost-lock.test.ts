import { beforeEach, expect, test } from "vitest";
import { acquireAnswerSchema } from "@/lib/api/actions";
import { auditListSchema, clusterSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { until } from "../../support/until";

beforeEach(async () => {
  await startConsoleForTest();
  await settled();
});

/** @returns the fingerprint */
async function keepAlive(resource: string): Promise<string | undefined> {
  await until(async () => (await dataOf(callApi("cluster"), clusterSchema)).voting === 5, "all nodes to vote");
  const body = { resources: [resource], ttlMs: 4000, keepAlive: true };
  return (await dataOf(callApi("locks", { method: "POST", body }), acquireAnswerSchema)).lock?.fingerprint;
}

async function readLosses(resource: string) {
  const { entries } = await dataOf(callApi(`audit?action=lock.lost&resource=${resource}`), auditListSchema);
  return entries.filter(({ phase }) => phase === "outcome");
}

test("the loss of a kept-alive lock names the force-expire that caused it", async () => {
  const body = { fingerprint: await keepAlive("forced"), reason: "in the way" };
  expect((await callApi("locks/forced/force-expire", { method: "POST", body })).status).toBe(200);
  const reason = expect.stringMatching(/^Force-expired by .*in the way/);
  await expect.poll(() => readLosses("forced")).toMatchObject([{ reason }]);
});

test("a kept-alive lock is recorded as lost, with the votes, when three of five nodes stop", async () => {
  const fingerprint = await keepAlive("kept");
  for (const node of "cde") await callApi(`cluster/nodes/${node}/faults`, { method: "POST", body: { fault: "stop" } });
  const votes = [..."abcde"].map((node) => ({
    node,
    vote: node < "c" ? "extended" : expect.stringMatching(/unreachable|timeout/),
  }));
  const reason = expect.stringContaining("2 of 5 nodes extended it, 3 needed");
  await expect.poll(() => readLosses("kept")).toMatchObject([{ reason, details: { fingerprint, votes } }]);
});
