// The headline of the pages and of `nodes` says no more than the console knows.

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { clusterStatus } from "@/components/nodes/cluster-status";
import { describeOutage } from "@/components/overview/outage-words";
import { clusterSchema, describeFailover, historySchema, issueListSchema, lockDetailSchema } from "@/lib/contract";
import { getConsoleHandle } from "@/lib/server/http/console-handle";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { startBehindSentinels, startReplicated } from "../../support/servers/replicated";

let cli: CommandLine;
beforeAll(async () => {
  cli = await makeCommandLine();
});
afterAll(() => cli.remove());

const readCluster = () => dataOf(callApi("cluster"), clusterSchema);
const readEvents = async (from: number) =>
  (await dataOf(callApi(`history?from=${from}&to=${Date.now()}`), historySchema)).events;

test.each([
  ["a changed password", "old"],
  ["a new password", ""],
])("%s is a refused login, and no outage", async (_, password) => {
  const { servers, stop } = await startRedisServers(1);
  onTestFinished(stop);
  const { client, port } = servers[0] as TestServer;
  await client.config("SET", "requirepass", password);
  const env = { REDLOCK_NODES: `redis://${password && `:${password}@`}127.0.0.1:${port}#a` };
  await startConsoleForTest((settings) => Object.assign(settings, env));
  await expect.poll(async () => (await readCluster()).voting).toBe(1);
  const from = Date.now();
  await client.config("SET", "requirepass", "changed");
  await client.call("CLIENT", "KILL", "USER", "default");

  const doubt = "The console cannot log in, and does not know whether applications can lock.";
  const readHeadline = async () => {
    const cluster = await readCluster();
    const { causes } = await dataOf(callApi("causes"), issueListSchema);
    return { ...clusterStatus(cluster), issues: causes.map((issue) => describeOutage(issue, cluster)) };
  };
  await expect
    .poll(readHeadline)
    .toMatchObject({ title: "Login refused", meaning: doubt, issues: ["Node a · The console cannot log in"] });
  const { out } = await cli.run(["nodes"], env);
  expect(out).toContain(doubt);
  expect(out).not.toMatch(/\bdown\b/);

  await client.config("SET", "requirepass", password);
  await client.call("CLIENT", "KILL", "USER", "default");
  await expect.poll(async () => (await readEvents(from)).some(({ kind }) => kind === "gap")).toBe(true);
  expect((await readEvents(from)).filter(({ kind }) => kind === "outage")).toEqual([]);
});

test("a failover keeps its recorded time after the console restarts", async () => {
  const { primary, replicas } = await startReplicated({ replicas: 1 });
  const replica = replicas[0] as TestServer;
  const env = { REDLOCK_NODES: `${replica.url}#a`, REDLOCK_DATA_DIR: cli.dataDir };
  const from = Date.now();
  await startConsoleForTest((settings) => Object.assign(settings, env));
  await expect.poll(async () => (await readCluster()).nodes[0]?.replicaOf).toBeDefined();
  const findFailover = async () => (await readEvents(from)).find(({ kind }) => kind === "failover");
  await expect.poll(async () => (await readCluster()).reading.complete).toBe(true);
  await primary.kill();
  await replica.client.call("REPLICAOF", "NO", "ONE");
  await expect.poll(findFailover).toBeDefined();
  const { at } = (await findFailover()) ?? { at: 0 };
  await getConsoleHandle()?.shutdown();

  await startConsoleForTest((settings) => Object.assign(settings, env));
  const readGroup = async () => (await readCluster()).nodes[0]?.servers?.[0];
  await expect.poll(readGroup).toMatchObject({ failover: { at, isRecorded: true } });
  const group = await readGroup();
  expect(group && describeFailover(group, at + 9 * 60_000)).toBe("Failover 9m ago");
  const { servers } = await dataOf(callApi("locks/export"), lockDetailSchema);
  expect(servers?.findings).toMatchObject([{ kind: "failover", since: at }]);
  expect((await cli.run(["nodes"], env)).out).toMatch(/Failover \d.* ago/);
});

test("a master that too few Sentinels name is not called unavailable", async () => {
  const { sentinels, url } = await startBehindSentinels();
  await Promise.all(sentinels.slice(1).map((sentinel) => sentinel.stop()));
  const env = { REDLOCK_NODES: `${url}#a` };
  const doubt = "The console cannot find a master through Sentinel, and does not know whether applications can lock.";
  expect((await cli.run(["nodes"], env)).out).toContain(doubt);
  await startConsoleForTest((settings) => Object.assign(settings, env));
  await expect
    .poll(async () => clusterStatus(await readCluster()))
    .toMatchObject({ title: "Possible outage", meaning: doubt });
});
