// Force-expires on real servers that meet another confirmation, a lost reply, a shard's clock or a failover.

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import type { ForceExpireAnswer } from "@/lib/api/actions/removal/force-expire";
import { createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { readSettings } from "@/lib/config";
import { AppError } from "@/lib/contract";
import { buildServerShim } from "@/lib/embedded";
import { fingerprintOf } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import { openSingleCluster } from "@/lib/server";
import { makeCommandLine } from "../../support/console/command-line";
import { settled } from "../../support/console/settled";
import { MasterWorld } from "../../support/engine/test-master";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import type { TestServer } from "../../support/servers/redis-server";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";
import { skipWithoutShim } from "../../support/skip";
import { runs } from "../../support/soak";
import { until } from "../../support/until";

const KEY = "lock:job";
const VALUE = "locked";
const ADMIN = createCaller({ name: "ann", role: "admin", patterns: null, clusters: null });

const world = new MasterWorld();
afterAll(() => world.clear());

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "redlock-races-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function openConsole(urls: readonly string[], dataDir = createFolder()) {
  const { config } = readSettings(dataDir, {
    REDLOCK_NODES: urls.map((url, index) => `${url}#${"abc"[index]}`).join(),
    REDLOCK_DATA_DIR: dataDir,
    REDLOCK_NODE_TIMEOUT_MS: "5000",
    REDLOCK_LOG_LEVEL: "error",
  });
  const runtime = await openSingleCluster(config, ADMIN);
  onTestFinished(runtime.console.shutdown);
  await settled(runtime.cluster);
  const call = createLocalCall(runtime, "test");
  const forceExpire = (more: object, key = KEY): Promise<ForceExpireAnswer> =>
    call("POST /locks/{id}/force-expire", {
      params: { id: encodeURIComponent(key) },
      body: { fingerprint: fingerprintOf(VALUE), reason: "its worker is dead", ...more },
    });
  return {
    masters: runtime.cluster.masters,
    forceExpire,
    async preview(key = KEY): Promise<ForceExpireAnswer> {
      await settled(runtime.cluster);
      return forceExpire({ dryRun: true }, key);
    },
  };
}

/** The outcome of an action, or the code of its refusal. */
function outcomeOf(action: Promise<ForceExpireAnswer>): Promise<string> {
  return action.then(
    ({ outcome }) => outcome,
    (error: unknown) => (AppError.is(error) ? error.code : Promise.reject(error)),
  );
}

/** Tries without a pause until it has the key. */
async function waitForLock({ client }: TestServer): Promise<void> {
  while ((await client.set(KEY, VALUE, "NX")) === null);
}

test.each([1, 2])("two confirmations that leave together through %i consoles spare the waiter", async (count) => {
  const server = await world.server();
  const first = await openConsole([server.url]);
  const second = count === 1 ? first : await openConsole([server.url]);
  await server.client.set(KEY, VALUE);
  for (let round = 0; round < runs(8, 30); round += 1) {
    const previews = [await first.preview(), await second.preview()];
    const waiter = waitForLock(server);
    const outcomes = await Promise.all(
      [first, second].map(({ forceExpire }, index) => outcomeOf(forceExpire({ holdId: previews[index]?.holdId }))),
    );
    expect(
      outcomes.filter((outcome) => outcome === "expired"),
      `round ${round}: ${outcomes}`,
    ).toHaveLength(1);
    await waiter;
    expect(await server.client.get(KEY), `round ${round}`).toBe(VALUE);
  }
});

test.each([1, 2])(
  "with %i consoles, a second deletion that arrives late on three nodes spares the waiter",
  async (count) => {
    const servers = await Promise.all([world.server(), world.server(), world.server()]);
    const link = await world.proxy(servers[2]);
    const urls = [servers[0].url, servers[1].url, link.url];
    const first = await openConsole(urls);
    const second = count === 1 ? first : await openConsole(urls);
    await Promise.all(servers.map(({ client }) => client.set(KEY, VALUE)));
    const previews = [await first.preview(), await second.preview()];
    // Both confirmations read the old keys while they wait for the slow node.
    link.delay(200);
    const waiter = Promise.all(servers.map(waitForLock));
    for (const master of second.masters) {
      const release = master.releaseLock.bind(master);
      const spy = vi
        .spyOn(master, "releaseLock")
        .mockImplementation((...given) => waiter.then(() => release(...given)));
      if (second === first) spy.mockImplementationOnce(release);
    }
    const outcomes = await Promise.all(
      [first, second].map(({ forceExpire }, index) => outcomeOf(forceExpire({ holdId: previews[index]?.holdId }))),
    );
    expect(outcomes.filter((outcome) => outcome === "expired")).toHaveLength(1);
    await waiter;
    expect(await Promise.all(servers.map(({ client }) => client.get(KEY)))).toEqual([VALUE, VALUE, VALUE]);
  },
);

test("a deletion whose connection closes before the reply is partial, and the next preview warns", async () => {
  const server = await world.server();
  const link = await world.proxy(server);
  const { masters, preview, forceExpire } = await openConsole([link.url]);
  await server.client.set(KEY, VALUE, "EX", 600);
  const before = await preview();
  const master = masters[0] as Master;
  const release = master.releaseLock.bind(master);
  vi.spyOn(master, "releaseLock").mockImplementationOnce(async (recipe) => {
    link.holdExisting("replies");
    // The guard would open a new connection, whose replies are not held.
    const answer = release(recipe);
    await until(async () => (await server.client.exists(KEY)) === 0, "the deletion");
    link.cutClients();
    return answer;
  });
  expect(await forceExpire({ holdId: before.holdId })).toMatchObject({
    outcome: "partial",
    nodes: [{ result: "unreachable", isReplyLost: true }],
  });
  await server.client.set(KEY, VALUE, "EX", 900);
  await until(async () => (await master.read([KEY])).kind === "readings", "the next connection");
  expect(JSON.stringify(before.situation)).not.toMatch(/new holder/i);
  expect(JSON.stringify((await preview()).situation)).toMatch(/new holder/i);
});

test("on a shard whose clock is 6s behind, finishing deletes only the old key", async (context) => {
  const build = await buildServerShim(createFolder());
  if (build.kind === "unavailable") return skipWithoutShim(context, build.reason);
  const shims = ["b", "c", "a"].map((tag) => ({ tag, shim: build.forServer(tag) }));
  const cluster = await startRedisCluster(
    undefined,
    {},
    shims.map(({ shim }) => shim.env),
  );
  onTestFinished(() => cluster.stop());
  // The console orders the shards by their IDs.
  const ids = await Promise.all(shims.map((_, index) => cluster.call(index, "MYID")));
  const last = shims[ids.indexOf(ids.toSorted()[2] ?? "")];
  last?.shim.stepClock(-6000);
  const [old, taken] = [`lock:{${last?.tag}}:old`, `lock:{${last?.tag}}:taken`];
  const dataDir = createFolder();
  const first = await openConsole([cluster.url(0)], dataDir);
  for (const key of [old, taken]) {
    await cluster.client.set(key, VALUE, "EX", 600);
    const { holdId } = await first.preview(key);
    vi.spyOn(first.masters[0] as Master, "releaseLock").mockResolvedValueOnce({ kind: "timeout" });
    expect(await outcomeOf(first.forceExpire({ holdId }, key))).toBe("partial");
  }
  await cluster.client.set(taken, VALUE, "PXAT", (await cluster.client.pexpiretime(taken)) + 6000);
  // This console has not seen the successor's write, so only the expiry tells the keys apart.
  const second = await openConsole([cluster.url(0)], dataDir);
  expect(await outcomeOf(second.forceExpire({ oldKeysOnly: true }, taken))).toBe("lock_changed");
  expect(await outcomeOf(second.forceExpire({ oldKeysOnly: true }, old))).toBe("expired");
  expect([await cluster.client.get(old), await cluster.client.get(taken)]).toEqual([null, VALUE]);
});

test("until the Sentinels report a manual failover, a force-expire is partial, and names the other primary", async () => {
  const master = await world.server("--repl-diskless-sync-delay", "0");
  const replica = await world.server("--replicaof", `127.0.0.1 ${master.port}`);
  await master.client.set(KEY, VALUE, "EX", 600);
  await until(async () => (await replica.client.exists(KEY)) === 1, "the replication");
  const sentinels = new TestSentinels();
  onTestFinished(() => sentinels.stop());
  const group = await sentinels.start("shop", [master]);
  await untilReady(group, "shop");
  const link = await world.proxy({ ...master, port: group[0]?.port ?? 0 });
  const { preview, forceExpire } = await openConsole([`sentinel://127.0.0.1:${link.port}/shop`]);
  const { holdId } = await preview();
  link.hold("replies");
  // Sentinel refuses until it has read the replica's state.
  const startFailover = async () =>
    (await group[0]?.client.call("SENTINEL", "FAILOVER", "shop").catch(String)) === "OK";
  await until(startFailover, "the failover");
  await until(async () => (await replica.client.role())[0] === "master", "the promotion");
  await until(async () => (await forceExpire({ holdId, dryRun: true })).outcome === "partial", "both primaries");
  expect(await forceExpire({ holdId })).toMatchObject({
    outcome: "partial",
    nodes: [{ result: "deleted", reason: expect.stringContaining(`:${replica.port}`) }],
  });
  expect([await master.client.get(KEY), await replica.client.get(KEY)]).toEqual([null, VALUE]);
});

test("a preview says that a node refuses writes and why, in a console and in a direct command", async () => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  const [a, b, c] = commands.servers as [TestServer, TestServer, TestServer];
  await Promise.all([a, b, c].map(({ client }) => client.set(KEY, VALUE, "EX", 600)));
  await a.client.config("SET", "min-replicas-to-write", 1);
  // A snapshot cannot replace a folder.
  const [, folder = ""] = (await b.client.config("GET", "dir")) as string[];
  mkdirSync(join(folder, "dump.rdb"));
  await b.client.config("SET", "save", "3600 1");
  await b.client.bgsave();
  await until(async () => (await b.client.info("persistence")).includes("bgsave_status:err"), "the snapshot to fail");
  await c.client.config("SET", "maxmemory", 1);
  const refused = (reason: string) => ({
    result: "unreachable",
    isRefused: true,
    reason: expect.stringContaining(reason),
  });
  const nodes = [refused("min-replicas-to-write"), refused("snapshot failed"), { result: "deleted" }];

  const direct = await commands.run(["force-expire", KEY, "--dry-run", "--json"]);
  expect(JSON.parse(direct.out)).toMatchObject({ outcome: "partial", nodes });
  const { preview, forceExpire } = await openConsole([a.url, b.url, c.url]);
  const previewed = await preview();
  expect(previewed).toMatchObject({ outcome: "partial", nodes });
  expect(previewed.freeFromMs).not.toBe(0);
  expect(await outcomeOf(forceExpire({ holdId: previewed.holdId }))).toBe("partial");
  expect(await Promise.all([a, b, c].map(({ client }) => client.get(KEY)))).toEqual([VALUE, VALUE, null]);
});

test.each([
  ["-@scripting", "+@scripting", "grant +eval"],
  ["-del", "+del", "grant +del"],
])("with %s, a preview predicts the refusal, and the next one after %s does not", async (denial, grant, advice) => {
  const commands = await makeCommandLine();
  onTestFinished(() => commands.remove());
  const [{ client, url }] = commands.servers as [TestServer];
  await client.set(KEY, VALUE, "EX", 600);
  await client.acl("SETUSER", "plain", "on", ">secret", "~*", "&*", "+@all", denial);
  const { preview, forceExpire } = await openConsole([url.replace("//", "//plain:secret@")]);
  const readNode = async () => (await preview()).nodes[0];
  await expect.poll(readNode).toMatchObject({ isRefused: true, reason: expect.stringContaining(advice) });

  await client.acl("SETUSER", "plain", grant);
  // A probe from before the grant may be under way.
  await preview();
  const previewed = await preview();
  expect(previewed.nodes).toMatchObject([{ result: "deleted" }]);
  expect(await outcomeOf(forceExpire({ holdId: previewed.holdId }))).toBe("expired");
  expect(await client.get(KEY)).toBeNull();
});
