import { afterAll, expect, test } from "vitest";
import { clusterStatus } from "@/components/nodes/cluster-status";
import { acquireAnswerSchema } from "@/lib/api/actions";
import { clusterSchema, issueListSchema } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";

const world = new MasterWorld();
const sentinels = new TestSentinels();
let master: TestServer;

afterAll(async () => {
  await sentinels.stop();
  await world.clear();
});
startConsoleForFile(async (env) => {
  master = await world.server("--repl-diskless-sync-delay", "0");
  await world.server("--replicaof", `127.0.0.1 ${master.port}`);
  await master.client.wait(1, 0);
  const group = await sentinels.start("main", [master]);
  await untilReady(group, "main");
  env.REDLOCK_NODES = `sentinel://127.0.0.1:${group[0]?.port}/main#a`;
});

async function readState() {
  const cluster = await dataOf(callApi("cluster"), clusterSchema);
  const { causes } = await dataOf(callApi("causes"), issueListSchema);
  return { title: clusterStatus(cluster).title, node: cluster.nodes[0], causes };
}

test("the console acquires through Sentinel, and a successful failover is a warning about the failover", async () => {
  await expect.poll(readState).toMatchObject({ title: "Node up", node: { voting: true }, causes: [] });
  const body = { resources: ["job"], ttlMs: 1000 };
  expect(await dataOf(callApi("locks", { method: "POST", body }), acquireAnswerSchema)).toMatchObject({
    outcome: "acquired",
  });
  await expect.poll(() => master.client.exists("job")).toBe(0);
  await master.kill();
  await expect.poll(readState).toMatchObject({
    title: "Node up",
    node: { faults: [expect.stringMatching(/^Failover in the last/)] },
    causes: [{ severity: "warning", trouble: "faulty" }],
  });
});
