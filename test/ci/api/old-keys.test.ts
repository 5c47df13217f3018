// Force-expires of another library's lock on three nodes, some of which the console cannot reach.

// biome-ignore lint/style/noRestrictedImports: the tests are about how much time has passed
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { clusterSchema, listStatements, lockDetailSchema, resourceIdOf } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { getCluster } from "@/lib/server";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForFile, TOKEN } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { ownName } from "../../support/own-name";
import { type LinkedNodes, startLinkedNodes } from "../../support/servers/linked-nodes";
import { IS_SOAK } from "../../support/soak";
import { until } from "../../support/until";

const LOCKED = "locked";
const FINISH = { oldKeysOnly: true };

let nodes: LinkedNodes;
afterAll(() => nodes.stop());
startConsoleForFile(async (env) => {
  nodes = await startLinkedNodes(3);
  env.REDLOCK_NODES = nodes.setting;
});
beforeEach(() => reachOnly("abc"));

const job = () => `lock:${ownName()}`;
const detail = () => dataOf(callApi(`locks/${resourceIdOf(job())}`), lockDetailSchema);
const release = (names: string) => nodes.on(names, (client) => client.del(job()));
const renew = (names: string) => nodes.on(names, (client) => client.pexpire(job(), 600_000));

function send(value: string, more: object = {}): Promise<Response> {
  const body = { fingerprint: fingerprintOf(value), reason: "stuck job", ...more };
  return callApi(`locks/${resourceIdOf(job())}/force-expire`, { method: "POST", body });
}
const forceExpire = (value: string, more?: object) => dataOf(send(value, more), forceExpireAnswerSchema);

async function preview(value: string, more?: object) {
  const { situation, holdId } = await forceExpire(value, { ...more, dryRun: true });
  const statements = situation === undefined ? [] : listStatements(situation);
  return { holdId, situation, text: statements.map(({ fact, check }) => `${fact} ${check ?? ""}`).join("\n") };
}

/** Cuts the console off from the other nodes, and waits until it has noticed. */
async function reachOnly(names: string): Promise<void> {
  nodes.cut([...nodes.names].filter((name) => !names.includes(name)).join(""));
  await nodes.restore(names);
  const hasNoticed = async () =>
    (await dataOf(callApi("cluster"), clusterSchema)).nodes.every(
      ({ id, state }) => (state === "down") !== names.includes(id),
    );
  await until(hasNoticed, `only "${names}" to be up`);
  if (names === nodes.names) await settled();
}

/** Leaves a lock's keys on the nodes that a force-expire did not reach, which then return. */
async function forceExpireOn(reached: string, value = LOCKED): Promise<void> {
  await nodes.acquire("abc", job(), value);
  await settled();
  await reachOnly(reached);
  expect((await forceExpire(value, { holdId: (await preview(value)).holdId })).outcome).toBe("partial");
  await reachOnly("abc");
}

if (IS_SOAK)
  test("finishing deletes nothing once the lock has changed hands, with the old preview or without", async () => {
    await forceExpireOn("a");
    const { holdId } = await preview(LOCKED, FINISH);
    await release("bc");
    await nodes.acquire("abc", job(), LOCKED);
    for (const more of [{ holdId }, { dryRun: true }, {}, { expiry: "any" }])
      expect(await errorOf(send(LOCKED, { ...FINISH, ...more }))).toMatchObject({
        code: "lock_changed",
        message: expect.stringContaining("No old key is left"),
      });
    expect(await nodes.values(job())).toEqual([LOCKED, LOCKED, LOCKED]);
  });

if (IS_SOAK)
  test("a successor on the missed nodes is not offered for finishing", async () => {
    await forceExpireOn("a");
    expect((await detail()).missedKeys?.nodes).toEqual(["b", "c"]);
    await release("bc");
    await nodes.acquire("bc", job(), LOCKED, 30_000);
    expect((await detail()).missedKeys).toBeUndefined();
    expect(await errorOf(send(LOCKED, FINISH))).toMatchObject({ code: "lock_changed" });
    expect(await nodes.values(job())).toEqual([null, LOCKED, LOCKED]);
  });

test("finishing beside a successor is complete once the only old key is gone", async () => {
  await forceExpireOn("ab");
  await nodes.acquire("ab", job(), LOCKED, 300_000);
  const { holdId } = await preview(LOCKED, FINISH);
  expect((await forceExpire(LOCKED, { ...FINISH, holdId })).outcome).toBe("expired");
  expect(await nodes.values(job())).toEqual([LOCKED, LOCKED, null]);
});

test("finishing without a readable audit log is refused, and offers no emergency command", async () => {
  await forceExpireOn("ab");
  const list = vi.spyOn((await getCluster()).audit, "list").mockRejectedValue(new Error("disk I/O error"));
  onTestFinished(() => list.mockRestore());
  for (const dryRun of [true, false]) {
    const refusal = await errorOf(send(LOCKED, { ...FINISH, dryRun }));
    expect(refusal.code).toBe("record_unavailable");
    expect(JSON.stringify(refusal)).not.toMatch(/emergency/i);
  }
  expect(await nodes.values(job())).toEqual([null, null, LOCKED]);
});

if (IS_SOAK)
  test("a node that returns after the preview does not prevent the deletion of the keys that it showed", async () => {
    await nodes.acquire("a", job(), TOKEN);
    await nodes.acquire("c", job(), TOKEN, 601_000);
    await settled();
    await reachOnly("ab");
    const { holdId } = await preview(TOKEN);
    await reachOnly("abc");
    expect(await forceExpire(TOKEN, { holdId })).toMatchObject({
      outcome: "partial",
      nodes: [{}, {}, { isKept: true }],
    });
    expect(await nodes.values(job())).toEqual([null, null, TOKEN]);
  });

if (IS_SOAK)
  test("finishing leaves a key that was renewed between the preview and the loss of its node", async () => {
    await nodes.acquire("abc", job(), TOKEN);
    await settled();
    const { holdId } = await preview(TOKEN);
    await nodes.on("abc", (client) => client.pexpire(job(), 700_000));
    await settled();
    await reachOnly("ab");
    expect((await forceExpire(TOKEN, { holdId, expiry: "any" })).outcome).toBe("partial");
    await reachOnly("abc");
    await expect(forceExpire(TOKEN, FINISH)).rejects.toThrow("cannot be told from a new holder's key");
    expect(await nodes.values(job())).toEqual([null, null, TOKEN]);
  });

if (IS_SOAK)
  test("a renewal while the console was cut off has no time, and does not show that the holder is alive", async () => {
    await nodes.acquire("abc", job(), TOKEN);
    await settled();
    await reachOnly("");
    await sleep(2000);
    await renew("abc");
    await sleep(2000);
    await reachOnly("abc");
    expect(await detail()).toMatchObject({ renewals: 1, lastRenewedAt: null });
    const { text } = await preview(TOKEN);
    expect(text).toContain("while the console could not watch");
    expect(text).not.toMatch(/alive| ago/);
  });

if (IS_SOAK)
  test("a hold that began while a node was cut off has been watched only since then", async () => {
    await nodes.acquire("abc", job(), LOCKED);
    await settled();
    await reachOnly("ab");
    await sleep(3000);
    let changedAt = 0;
    // If the console stalls during the two writes, it cannot tell them from a renewal.
    await until(async () => {
      changedAt = Date.now();
      await release("ab");
      await nodes.acquire("ab", job(), LOCKED);
      await sleep(2000);
      return (await detail()).renewals === 0;
    }, "a new hold");
    let text = "";
    await until(async () => {
      ({ text } = await preview(LOCKED));
      return !text.includes("only briefly");
    }, "a watch of some seconds");
    const watchedSeconds = Number(/watched the lock for (\d+)s/.exec(text)?.[1]);
    expect(watchedSeconds, text).toBeLessThanOrEqual(Math.ceil((Date.now() - changedAt) / 1000));
  });

if (IS_SOAK)
  test("a force-expired token that its holder still renews is not called a new holder's", async () => {
    await nodes.acquire("abc", job(), TOKEN);
    await settled();
    await reachOnly("a");
    await forceExpire(TOKEN, { holdId: (await preview(TOKEN)).holdId });
    await reachOnly("ab");
    await nodes.on("b", (client) => client.pexpire(job(), 700_000));
    await reachOnly("abc");
    const { text, situation } = await preview(TOKEN, FINISH);
    expect(text).toContain("the old holder may still be working");
    expect(text).not.toContain("has a new holder");
    expect(situation).toMatchObject({ tone: "warning", oldKeys: ["c"] });
  });
