import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createMasters } from "@/lib/masters";
import { startRedisCluster } from "../../support/servers/redis-cluster";

test("the Unix socket of one member leads to the keys of all shards", async () => {
  const folder = mkdtempSync(join(tmpdir(), "cluster-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  let sockets = 0;
  const cluster = await startRedisCluster(async () => ["--unixsocket", join(folder, String(sockets++))]);
  onTestFinished(() => cluster.stop());
  const names = ["lock:{a}", "lock:{b}", "lock:{c}"];
  for (const name of names) await cluster.client.set(name, "holder");
  const [master] = createMasters([`redis+unix://${join(folder, "0")}`]);
  onTestFinished(() => master?.close());

  await expect
    .poll(() => master?.read(names), { timeout: 10_000 })
    .toMatchObject({ readings: names.map((resource) => ({ resource, value: "holder" })) });
  await cluster.migrate("lock:{a}", 2, 1);
  await expect.poll(() => master?.readExpiry("lock:{a}"), { timeout: 10_000 }).toBe(-1);
}, 60_000);
