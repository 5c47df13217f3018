import { afterAll, expect, test } from "vitest";
import { historySchema } from "@/lib/contract";
import { readRecentHolds } from "@/lib/history";
import { getCluster } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

let started: TestServers;
afterAll(() => started.stop());
startConsoleForFile(async (env) => {
  started = await startRedisServers(1);
  env.REDLOCK_NODES = started.servers[0]?.url;
  env.REDLOCK_KEY_PATTERNS = "job:*";
});

const read = async (path: string) => (await (await callApi(path)).json()).data;

test("a flush is stored with the hold that it ended", async () => {
  const [{ client }] = started.servers as [TestServers["servers"][number]];
  const { store } = await getCluster();
  await settled();
  await client.set("job:payroll", "b:1;", "EX", 600);
  await settled();
  await client.flushdb();
  await until(async () => (await read("history?kind=flush&q=payroll")).events.length > 0, "the event");
  expect(historySchema.parse(await read("history?kind=flush")).events).toMatchObject([
    { lost: 1, holds: [{ resource: "job:payroll" }] },
  ]);
  await until(async () => (await readRecentHolds(store))[0]?.lostBy === "flush", "the lost hold");
});
