import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { readSettings } from "@/lib/config";
import { type AuditList, auditListSchema, clusterListSchema, clusterSchema, lockListSchema } from "@/lib/contract";
import { getCluster, getConsole } from "@/lib/server";
import { openConsole } from "@/lib/server/console";
import { metricsOf } from "@/lib/server/telemetry/metrics";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// Two clusters of three real servers each. Those of `hung` are stopped with SIGSTOP: they accept connections and never reply.

let good: TestServers;
let hung: TestServers;
let folder: string;

beforeEach(async () => {
  [good, hung] = await Promise.all([startRedisServers(3), startRedisServers(3)]);
  folder = mkdtempSync(join(tmpdir(), "redlock-clusters-"));
  onTestFinished(async () => {
    await Promise.all([good.stop(), hung.stop()]);
    rmSync(folder, { recursive: true });
  });
  await startConsoleForTest(configure);
  await Promise.all((await getConsole()).clusters.map((cluster) => settled(cluster)));
  for (const server of hung.servers) server.pause();
});

function configure(env: NodeJS.ProcessEnv): void {
  const nodes = (servers: TestServers) => servers.servers.map(({ url }, index) => `${url}#${"abc"[index]}`);
  const file = join(folder, "clusters.json");
  writeFileSync(
    file,
    JSON.stringify([
      // The timeout outlasts the grace period, which the first acquire on the other cluster sits out.
      { id: "hung", nodes: nodes(hung), environment: "production", nodeTimeoutMs: 5000 },
      { id: "good", label: "Good", nodes: nodes(good), maxTtlMs: 40_000, nodeTimeoutMs: 5000 },
    ]),
  );
  env.REDLOCK_CLUSTERS = file;
}

const clusters = async () => (await dataOf(callApi("clusters"), clusterListSchema)).clusters;
const untilHung = () =>
  until(async () => (await clusters())[0]?.voting === 0, "the cluster that hangs to have no votes");
const acquire = (cluster: string, resource: string, ttlMs = 30_000) =>
  callApi(`locks?cluster=${cluster}`, { method: "POST", body: { resources: [resource], ttlMs } });
const recordOf = async (cluster: string): Promise<AuditList["entries"]> =>
  (await dataOf(callApi(`audit?cluster=${cluster}`), auditListSchema)).entries;

test("a cluster that hangs delays no action of the other, and the list and the metrics show each as it is", async () => {
  const late = acquire("hung", "late:1").then(() => "late");
  const quick = acquire("good", "orders:1").then(async (response) => (await response.json()).data.outcome);
  expect(await Promise.race([late, quick])).toBe("acquired");
  await late;
  await untilHung();
  expect(await clusters()).toEqual([
    { id: "hung", label: "hung", environment: "production", n: 3, quorum: 2, voting: 0 },
    { id: "good", label: "Good", environment: null, n: 3, quorum: 2, voting: 3 },
  ]);
  const text = metricsOf((await getConsole()).clusters);
  expect(text).toMatch(/^redlock_voting_nodes\{cluster="hung"\} 0$/m);
  expect(text).toMatch(/^redlock_voting_nodes\{cluster="good"\} 3$/m);
  expect(text.match(/^# TYPE redlock_voting_nodes /gm)).toHaveLength(1);
});

test("a cluster that hangs does not delay the start of the other", async () => {
  const { config } = readSettings();
  const second = await openConsole({ ...config, dataDir: join(folder, "second") });
  const ready = second.clusters.map(async (runtime) => {
    await runtime.ready;
    return runtime.config.id;
  });
  expect(await Promise.race(ready)).toBe("good");
  expect(await Promise.all(ready)).toEqual(["hung", "good"]);
  await second.shutdown();
});

test("each request sees the locks and the record of its own cluster", async () => {
  expect((await acquire("good", "orders:2")).status).toBe(200);
  await settled(await getCluster("good"));
  expect((await dataOf(callApi("locks?cluster=good&q=orders:2"), lockListSchema)).total).toBe(1);
  expect((await dataOf(callApi("locks?cluster=hung"), lockListSchema)).locks).toEqual([]);
  expect(await good.servers[0]?.client.keys("orders:*")).toEqual(["orders:2"]);
  expect((await recordOf("good")).map(({ target }) => target)).toContain("orders:2");
  expect((await recordOf("hung")).map(({ target }) => target)).not.toContain("orders:2");
});

test("each has its own settings", async () => {
  expect(await errorOf(acquire("good", "orders:3", 50_000))).toMatchObject({ status: 400 });
  expect((await dataOf(callApi("cluster?cluster=hung"), clusterSchema)).environment).toBe("production");
});
