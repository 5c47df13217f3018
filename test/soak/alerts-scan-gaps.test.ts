import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createLocalCall } from "@/lib/api/run-endpoint";
import { readEnvironment } from "@/lib/config";
import { openAsAdmin } from "../support/console/admin-context";
import { MasterWorld } from "../support/engine/test-master";

const EVENTUALLY = { timeout: 20_000, interval: 200 };

test("a lock alert resolves when its key is read as free, whatever the list lacks", async () => {
  const world = new MasterWorld();
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-alerts-"));
  let stop = async (): Promise<void> => {};
  onTestFinished(async () => {
    await stop();
    await world.clear();
    rmSync(dataDir, { recursive: true, force: true });
  });
  const { client, port } = await world.server();
  await client.call("ACL", "SETUSER", "ops", "on", ">secret", "~*lock*", "&*", "+@all");
  await client.mset("sync:lock", randomUUID(), "mail:lock", randomUUID(), "lock-note", "some text", "private", "1");

  /** @returns lists the locks of unresolved alerts */
  async function restart(problem: string | undefined, patterns = ""): Promise<() => Promise<string[]>> {
    await stop();
    const env = {
      REDLOCK_NODES: `redis://ops:secret@127.0.0.1:${port}`,
      REDLOCK_KEY_PATTERNS: patterns,
      REDLOCK_DATA_DIR: dataDir,
      REDLOCK_LOG_LEVEL: "error",
    };
    const runtime = await openAsAdmin(readEnvironment(env).config);
    stop = runtime.console.shutdown;
    await expect.poll(() => runtime.cluster.inventory.scan().nodes[0]?.problem, EVENTUALLY).toBe(problem);
    const call = createLocalCall(runtime, "request");
    return async () =>
      (await call("GET /alerts", {})).alerts
        .flatMap(({ endedAt, resources }) => (endedAt === null && resources) || [])
        .sort();
  }

  let listOpen = await restart("forbidden");
  await expect.poll(listOpen, EVENTUALLY).toEqual(["mail:lock", "sync:lock"]);
  await client.del("mail:lock");
  await expect.poll(listOpen, EVENTUALLY).toEqual(["sync:lock"]);

  listOpen = await restart(undefined, "lock-*");
  expect(await listOpen()).toContain("sync:lock");

  await client.call("ACL", "SETUSER", "ops", "resetkeys", "~lock-*");
  listOpen = await restart("forbidden");
  expect(await listOpen()).toContain("sync:lock");

  await client.call("ACL", "SETUSER", "ops", "allkeys");
  listOpen = await restart("pattern", "typo:*");
  expect(await listOpen()).toContain("sync:lock");
  await client.del("sync:lock");
  await expect.poll(listOpen, EVENTUALLY).not.toContain("sync:lock");
});
