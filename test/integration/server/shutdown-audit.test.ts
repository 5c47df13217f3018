import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { acquire } from "@/lib/api/actions";
import { readEnvironment } from "@/lib/config";
import { openAsAdmin } from "../../support/console/admin-context";
import { recordIn } from "../../support/console/record";
import { startRedisServers } from "../../support/servers/redis-server";

test("shutdown records the release of a kept-alive lock, even with an unresponsive node", async () => {
  const { servers, stop } = await startRedisServers(3);
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-shutdown-"));
  onTestFinished(async () => {
    await stop();
    rmSync(dataDir, { recursive: true, force: true });
  });
  const { config } = readEnvironment({
    REDLOCK_NODES: servers.map(({ url }) => url).join(","),
    REDLOCK_NODE_TIMEOUT_MS: "10000",
    REDLOCK_DATA_DIR: dataDir,
  });
  const runtime = await openAsAdmin(config);
  const request = { params: {}, query: {}, signal: new AbortController().signal };
  for (const resource of ["kept", "plain"]) {
    const body = { resources: [resource], ttlMs: 60_000, waitMs: 0, fencing: false, keepAlive: resource === "kept" };
    await acquire.run({ ...request, body }, runtime);
  }
  servers[2]?.pause();

  await runtime.console.shutdown();

  expect(await servers[0]?.client.mget("kept", "plain")).toEqual([null, expect.any(String)]);
  expect((await recordIn(dataDir)).filter(({ action }) => action === "lock.released")).toMatchObject([
    { target: "kept", outcome: "released", actor: "console", reason: "Console shutdown" },
    { target: "kept", phase: "intent" },
  ]);
});
