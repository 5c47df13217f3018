// What a bulk force-expire reports when the disk or the server fails halfway.

import { expect, onTestFinished, test, vi } from "vitest";
import { listBulkCaveats } from "@/lib/contract";
import { getCluster } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { FINGERPRINT, startConsoleForTest, TOKEN } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { Link } from "../../support/servers/link";
import { startReplicated } from "../../support/servers/replicated";
import { smallDisk } from "../../support/servers/small-disk";
import { skipOnThisMachine } from "../../support/skip";
import { until } from "../../support/until";

const KEYS = Array.from({ length: 40 }, (_, index) => `lock:job:${index}`);

async function start(dataDir?: string) {
  const replicated = await startReplicated({ replicas: 1 });
  const { client, port } = replicated.primary;
  for (const key of KEYS) await client.set(key, TOKEN, "PX", 600_000);
  await client.wait(1, 0);
  const link = await Link.start(port);
  onTestFinished(() => link.close());
  await startConsoleForTest((env) =>
    Object.assign(env, { REDLOCK_NODES: `${link.url}#a` }, dataDir && { REDLOCK_DATA_DIR: dataDir }),
  );
  await settled();
  return { ...replicated, link, cluster: await getCluster() };
}

/** @param fault runs once, after the first deletion */
async function forceExpire(fault: () => unknown) {
  const { inventory } = await getCluster();
  const refresh = vi.spyOn(inventory.servers, "refresh").mockImplementationOnce(async () => void (await fault()));
  onTestFinished(() => refresh.mockRestore());
  const body = {
    items: KEYS.map((resource) => ({ resource, fingerprint: FINGERPRINT, expiry: "any" })),
    statuses: "any",
    reason: "stuck jobs",
  };
  return (await (await callApi("locks/bulk/force-expire", { method: "POST", body })).json()).data.items;
}

test("on a full disk every lock has its outcome, which is recorded once there is room", async (context) => {
  const disk = smallDisk();
  if (disk === null) return skipOnThisMachine(context, "only root can mount a file system");
  onTestFinished(() => disk.remove());
  const { primary, cluster } = await start(disk.path);
  const items = await forceExpire(() => disk.fill());
  expect(await primary.client.exists(KEYS)).toBe(0);
  expect(items).toMatchObject(KEYS.map(() => ({ answer: { outcome: "expired" }, error: { code: "not_recorded" } })));
  expect(listBulkCaveats(items)).toEqual([expect.stringContaining("not in the audit log yet")]);
  disk.free();
  await expect
    .poll(() => cluster.audit.list({ action: "lock.force_expired", limit: 10 }), { timeout: 30_000 })
    .toMatchObject([{ outcome: "expired" }, { phase: "intent" }]);
});

test("a failover that brings keys back is named", async () => {
  const {
    replicas: [replica],
    link,
    cluster,
  } = await start();
  if (replica === undefined) throw new Error("no replica");
  await replica.client.replicaof("NO", "ONE");
  const items = await forceExpire(async () => {
    link.retarget(replica.port);
    await until(() => cluster.inventory.serverEvents.list().length > 0, "the console to see the new server");
  });
  expect(items[0].answer.outcome).toBe("partial");
  expect(await replica.client.exists(KEYS[0] ?? "")).toBe(1);
  expect(listBulkCaveats(items)).toEqual([
    expect.stringMatching(/^Node a .*failed over.* during this action/),
    expect.stringContaining(`At least ${await replica.client.exists(KEYS)} keys are back`),
  ]);
});

test("without a fault there is nothing to add", async () => {
  await start();
  expect(listBulkCaveats(await forceExpire(() => undefined))).toEqual([]);
});
