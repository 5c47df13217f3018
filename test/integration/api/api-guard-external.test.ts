import { afterAll, expect, test } from "vitest";
import { acquireAnswerSchema, bootstrapAnswerSchema } from "@/lib/api/actions";
import { clusterSchema, lockDetailSchema } from "@/lib/contract";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { startRedisServers } from "../../support/servers/redis-server";

// The restart guard, asked for, on masters that were never used under it; and an operator's limit of the TTL.

let servers: Awaited<ReturnType<typeof startRedisServers>>;

afterAll(() => servers.stop());
startConsoleForFile(async (env) => {
  servers = await startRedisServers(3);
  env.REDLOCK_NODES = servers.servers.map(({ url }, index) => `${url}#${"abc"[index]}`).join(",");
  env.REDLOCK_GUARD = "full";
  env.REDLOCK_MAX_TTL_MS = "40000";
});

const acquire = (ttlMs: number) => callApi("locks", { method: "POST", body: { resources: ["r"], ttlMs } });

test("the first use waits, says for how long and what ends it, until an operator bootstraps", async () => {
  const answer = await dataOf(acquire(10_000), acquireAnswerSchema);
  expect(answer.outcome).toBe("not_acquired");
  expect(answer.votes.map(({ vote }) => vote)).toEqual(["quarantined", "quarantined", "quarantined"]);
  expect(answer.reason).toMatch(/3 nodes are quarantined for another [\dms ]+\. Wait or, .* "End quarantine"/);
  const cluster = await dataOf(callApi("cluster"), clusterSchema);
  expect(cluster).toMatchObject({ voting: 0, canLose: -2, guard: { mode: "full", quarantineMs: 40_402 } });
  const { obstacles, nextChance } = await dataOf(callApi("locks/r"), lockDetailSchema);
  expect(obstacles.map(({ reason }) => reason.split(" ")[0])).toEqual(Array(3).fill("Quarantined"));
  expect(nextChance.inMs).toBeGreaterThan(1000);
  expect(nextChance.inMs).toBeLessThanOrEqual(40_402);
  const body = { reason: "fresh masters" };
  await dataOf(callApi("cluster/bootstrap", { method: "POST", body }), bootstrapAnswerSchema);
  expect((await dataOf(acquire(10_000), acquireAnswerSchema)).outcome).toBe("acquired");
});

test("a lock longer than the operator's limit is refused before anything is sent", async () => {
  expect(await errorOf(acquire(40_001))).toMatchObject({
    status: 400,
    code: "invalid_request",
    details: [{ field: "ttlMs", value: 40_001, rule: expect.stringContaining("REDLOCK_MAX_TTL_MS") }],
  });
});
