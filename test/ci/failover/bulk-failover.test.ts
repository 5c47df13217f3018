import { expect, onTestFinished, test, vi } from "vitest";
import { listBulkCaveats } from "@/lib/contract";
import { getCluster } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { FINGERPRINT, startConsoleForTest, TOKEN } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { startReplicated } from "../../support/servers/replicated";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";

const KEYS = Array.from({ length: 100 }, (_, index) => `lock:job:${index}`);

test("a planned failover during a bulk action is named, and the keys that are back are counted", async () => {
  const { primary, replicas } = await startReplicated({ replicas: 1 });
  const promoted = replicas[0]?.client;
  if (promoted === undefined) throw new Error("no replica");
  const group = new TestSentinels();
  onTestFinished(() => group.stop());
  const sentinels = await group.start("locks", [primary]);
  await untilReady(sentinels, "locks");
  for (const key of KEYS) await primary.client.set(key, TOKEN, "PX", 600_000);
  await primary.client.wait(1, 0);
  await startConsoleForTest((env) =>
    Object.assign(env, { REDLOCK_NODES: `sentinel://127.0.0.1:${sentinels[0]?.port}/locks#a` }),
  );
  await settled();
  const { inventory, audit } = await getCluster();
  // It runs after the first deletions, and delays the others.
  const refresh = vi.spyOn(inventory.servers, "refresh").mockImplementationOnce(async () => {
    // The action must end before the switch is announced, so the test promotes the replica as a Sentinel would.
    await group.stop();
    await promoted.replicaof("NO", "ONE");
  });
  onTestFinished(() => refresh.mockRestore());

  const locks = KEYS.map((resource) => ({ resource, fingerprint: FINGERPRINT, expiry: "any" }));
  const body = { items: locks, statuses: "any", reason: "stuck jobs" };
  const { items } = (await (await callApi("locks/bulk/force-expire", { method: "POST", body })).json()).data;

  const changed = KEYS.filter((_, index) => items[index].answer?.nodes[0].result === "deleted");
  const back = await promoted.exists(changed);
  expect(back, JSON.stringify(items.slice(16, 18))).toBeGreaterThan(1);
  const caveats = listBulkCaveats(items);
  expect(caveats).toEqual([
    expect.stringContaining("Node a failed over"),
    expect.stringContaining(`At least ${back} keys are back`),
  ]);
  const expired = KEYS.filter((_, index) => items[index].answer?.outcome === "expired");
  expect(await promoted.exists("none", ...expired)).toBe(0);
  const [entry] = await audit.list({ action: "lock.force_expired", limit: 1 });
  expect(entry).toMatchObject({ outcome: "partial", details: { failover: caveats.join(" ") } });
});
