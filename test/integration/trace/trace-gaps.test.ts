// A trace says what it could not see.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { readSettings } from "@/lib/config";
import { openSingleCluster } from "@/lib/server";
import { traceDuring } from "../../support/locks/trace-during";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

async function startServers(count: number): Promise<readonly TestServer[]> {
  const { servers, stop } = await startRedisServers(count, ["--repl-diskless-sync-delay", "0"]);
  onTestFinished(stop);
  return servers;
}

async function startPair() {
  const [primary, replica] = (await startServers(2)) as [TestServer, TestServer];
  await replica.client.replicaof("127.0.0.1", primary.port);
  await primary.client.set("lock:job", "0b6f3c1e-52a7-4d19-9c4e-7a81d2f0b351", "PX", 600_000);
  await until(async () => (await replica.client.exists("lock:job")) === 1, "replication");
  return { primary, replica };
}

async function connectConsole(...urls: string[]) {
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-trace-"));
  const { config } = readSettings(dataDir, { REDLOCK_NODES: urls.join(), REDLOCK_DATA_DIR: dataDir });
  const admin = createCaller({ name: "ann", role: "admin", patterns: null, clusters: null });
  const runtime = await openSingleCluster(config, admin, { measures: false });
  onTestFinished(async () => {
    await runtime.console.shutdown();
    rmSync(dataDir, { recursive: true });
  });
  await until(() => runtime.cluster.masters.every((master) => master.status().role !== null), "the nodes' roles");
  const call = createLocalCall(runtime, "test");
  return (durationMs: number) => call("POST /locks/{id}/trace", { params: { id: "lock:job" }, body: { durationMs } });
}

test("traces the primary although its replica is listed first", async () => {
  const { primary, replica } = await startPair();
  const trace = await connectConsole(`${replica.url}#replica`, `${primary.url}#primary`);
  const result = await traceDuring(primary.client, trace(30_000), async () => {
    for (const attempt of [1, 2, 3]) await primary.client.set("lock:job", `rival-${attempt}`, "PX", 1000, "NX");
  });
  expect(result.node).toBe("primary");
  expect(result.clients.map(({ role }) => role)).toEqual(["waiter"]);
});

test("with only a replica, says that it sees only the successful writes of the primary", async () => {
  const { replica } = await startPair();
  const { answer } = await (await connectConsole(replica.url))(50);
  expect(answer?.warnings).toEqual([expect.stringMatching(/is a replica.*sees only the writes that succeeded/)]);
});

test("is incomplete if the server has not delivered its lines when the time is over", async () => {
  const [server] = (await startServers(1)) as [TestServer];
  const result = (await connectConsole(server.url))(2000);
  await until(async () => String(await server.client.client("LIST")).includes("flags=O"), "MONITOR to start");
  // Stands for a server that is printing a large value.
  server.pause();
  const { endedBy, answer } = await result;
  // The console would otherwise wait for it when it shuts down.
  server.resume();
  expect(endedBy).toBe("connection_lost");
  expect(answer?.warnings[0]).toContain("The trace is incomplete");
});

test("is incomplete after a write that exceeds the server's buffer", async () => {
  const [server] = (await startServers(1)) as [TestServer];
  await server.client.config("SET", "client-output-buffer-limit", "pubsub 1mb 0 0");
  const result = (await connectConsole(server.url))(30_000);
  await until(async () => String(await server.client.client("LIST")).includes("flags=O"), "MONITOR to start");
  await server.client.set("upload", Buffer.alloc(2 ** 20, 0xff));
  expect((await result).endedBy).toBe("connection_lost");
});
