import { expect, onTestFinished, test } from "vitest";
import { probeServer } from "@/lib/masters";
import { judgeProbes } from "@/lib/server/connections/findings";
import { freePort, startRedisServers, type TestServer } from "../../support/servers/redis-server";

test("the test of a connection names the addresses that a Redis Cluster announces in vain", async () => {
  const { servers, stop } = await startRedisServers(1, [
    "--cluster-enabled",
    "yes",
    "--cluster-announce-ip",
    "127.0.0.1",
  ]);
  onTestFinished(stop);
  const { client, url } = servers[0] as TestServer;
  const closedPort = await freePort();
  await client.config("SET", "cluster-announce-port", closedPort);
  await client.call("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
  const { findings } = judgeProbes([await probeServer(url, { keyPatterns: null, readOnly: false })], true, []);
  expect(findings.map(({ text }) => text).join("\n")).toContain(
    `announces 127.0.0.1:${closedPort}, which the console cannot reach. Run the console in the members' network`,
  );
});
