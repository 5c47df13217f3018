// Changes of a key without a TTL that Redis guards with WATCH, and what a change answers when its reply is lost.

import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { type ChangeAnswer, describeWriteRefusal, type MasterNode } from "@/lib/masters";
import { GUARD_CONNECTIONS_MAX } from "@/lib/masters/key-guard";
import type { ReleaseRecipe } from "@/lib/masters/layouts";
import { MasterWorld } from "../../support/engine/test-master";
import { ownName } from "../../support/own-name";
import { startRedisCluster } from "../../support/servers/redis-cluster";
import type { TestServer } from "../../support/servers/redis-server";
import { addRedisUser } from "../../support/servers/redis-users";
import { until } from "../../support/until";

type Check = () => Promise<boolean>;

const world = new MasterWorld();
let server: TestServer;
beforeAll(async () => {
  server = await world.server();
});
afterAll(() => world.clear());

const untouched: Check = async () => true;
const recipeOf = (key: string): ReleaseRecipe => ({
  key,
  expects: [{ kind: "value", key, value: "locked" }],
  steps: [{ kind: "delete", key }],
});
const release = (node: MasterNode, key: string, check?: Check): Promise<ChangeAnswer> =>
  node.releaseLock(recipeOf(key), check);
const revoke = (node: MasterNode, key: string, check?: Check): Promise<ChangeAnswer> =>
  node.compareAndSwap(key, Buffer.from("locked"), Buffer.from("revoked"), undefined, check);

async function lock(on: TestServer = server, key = ownName()): Promise<string> {
  await on.client.set(key, "locked");
  return key;
}

/** A check that passes, although the lock changes hands right after it. */
function handOver({ client }: TestServer, key: string): Check {
  return async () => {
    await client.del(key);
    await client.set(key, "locked");
    return true;
  };
}

describe.each([
  ["a release", release, null],
  ["a revoke", revoke, "revoked"],
] as const)("%s", (_, change, valueAfter) => {
  test("changes only an untouched key, with the manual's ACL and in the URL's database", async () => {
    const own = await world.server();
    await own.client.select(3);
    const node = await world.connected(`${await addRedisUser(own, "Operator")}/3`);
    const key = await lock(own);
    expect(await change(node, key, async () => false)).toEqual({ kind: "changed" });
    expect(await change(node, key, handOver(own, key))).toEqual({ kind: "changed" });
    expect(await own.client.get(key)).toBe("locked");
    expect(await change(node, key, untouched)).toEqual({ kind: "done" });
    expect(await own.client.get(key)).toBe(valueAfter);
  });

  test.each([true, false])("says that its reply was lost, and is not sent again (guarded: %s)", async (isGuarded) => {
    const link = await world.proxy(server);
    const node = await world.connected(link.url);
    const key = await lock();
    // The next reply of a guarded change is that of MULTI, which must arrive.
    const check = async (): Promise<boolean> => {
      link.replace(/\+QUEUED[\s\S]*|^\*1\r\n:0\r\n/, "");
      return true;
    };
    if (!isGuarded) link.holdExisting("replies");
    const answer = change(node, key, isGuarded ? check : undefined);
    await until(async () => (await server.client.get(key)) === valueAfter, "the change");
    await lock(server, key);
    link.cutClients();
    expect(await answer).toMatchObject({ kind: "unreachable", isReplyLost: true });
    await until(async () => (await node.readExpiry(key)) === -1, "the next connection");
    expect(await server.client.get(key)).toBe("locked");
  });
});

test("a connection that ends after WATCH sends nothing, and is no refusal", async () => {
  const node = await world.connected(server.url);
  const key = await lock();
  const answer = await release(node, key, async () => {
    const clients = String(await server.client.client("LIST"));
    const [, id = ""] = /^id=(\d+) .*name=redlock-console .*cmd=watch/m.exec(clients) ?? [];
    await server.client.client("KILL", "ID", id);
    return true;
  });
  expect(answer).toEqual({ kind: "unreachable", reason: expect.any(String) });
  expect(await release(node, key, handOver(server, key))).toEqual({ kind: "changed" });
});

test("at maxclients, a new check decides, and the guard is back as soon as there is room", async () => {
  const own = await world.server();
  const node = await world.connected(own.url);
  const key = await lock(own);
  await own.client.config("SET", "maxclients", 1);
  expect(await release(node, key, async () => false)).toEqual({ kind: "changed" });
  expect(await release(node, key, untouched)).toEqual({ kind: "done" });
  await own.client.config("SET", "maxclients", 100);
  expect(await release(node, await lock(own, key), handOver(own, key))).toEqual({ kind: "changed" });
});

describe.each(["WATCH", "MULTI", "EXEC"])("without %s", (command) => {
  test.each(["the ACL", "the server"])("in %s, a new check decides, and the refusal is remembered", async (place) => {
    const own = await world.server(...(place === "the server" ? ["--rename-command", command, ""] : []));
    const node = await world.connected(
      place === "the ACL" ? await addRedisUser(own, "Operator", [`-${command}`]) : own.url,
    );
    const key = await lock(own);
    const check = vi.fn<Check>(async () => false);
    if (command !== "WATCH") check.mockResolvedValueOnce(true);
    expect(await release(node, key, check)).toEqual({ kind: "changed" });
    expect(check).toHaveBeenCalledTimes(command === "WATCH" ? 1 : 2);
    expect(await own.client.get(key)).toBe("locked");
    await own.client.config("RESETSTAT");
    expect(await release(node, key, untouched)).toEqual({ kind: "done" });
    expect(await own.client.info("stats")).toContain("total_connections_received:0");
  });
});

test("a released ACL can still delete a key", async () => {
  const node = await world.connected(await addRedisUser(server, "released Operator"));
  expect(await release(node, await lock(), untouched)).toEqual({ kind: "done" });
});

test("a forbidden key does not end the guard of others", async () => {
  const node = await world.connected(
    await addRedisUser(server, "Operator", ["resetkeys", "~own:*", "~redlock:*", "~_"]),
  );
  expect(await release(node, await lock(), untouched)).toMatchObject({ kind: "error" });
  const key = await lock(server, "own:1");
  expect(await release(node, key, handOver(server, key))).toEqual({ kind: "changed" });
});

test("many changes share a few connections, which then close", async () => {
  const own = await world.server();
  const node = await world.connected(own.url);
  const keys = await Promise.all(Array.from({ length: 100 }, (_, index) => lock(own, `job:${index}`)));
  await own.client.config("RESETSTAT");
  const answers = await Promise.all(keys.map((key) => release(node, key, untouched)));
  expect(answers).toEqual(keys.map(() => ({ kind: "done" })));
  expect(await own.client.info("stats")).toContain(`total_connections_received:${GUARD_CONNECTIONS_MAX}\r`);
  await until(async () => !String(await own.client.client("LIST")).includes("cmd=exec"), "the connections to close");
});

test("a guarded release wakes the waiters", async () => {
  const node = await world.connected(server.url);
  const key = await lock();
  const signal = { kind: "signal", key: `signal:${key}`, item: "1", ttlMs: 60_000 } as const;
  const grant = vi.spyOn(node, "grantNextWaiter");
  await node.releaseLock({ ...recipeOf(key), steps: [...recipeOf(key).steps, signal] }, untouched);
  expect(await server.client.lrange(signal.key, 0, -1)).toEqual(["1"]);
  expect(grant).toHaveBeenCalledWith(key);
});

test("a node is said to refuse writes only if it refuses a deletion", async () => {
  const own = await world.server();
  const node = await world.connected(own.url);
  const key = await lock(own);
  await own.client.config("SET", "maxmemory", 1, "min-replicas-to-write", 1);
  // A call joins a running probe, which may have begun before the change.
  const readRefusal = async () => describeWriteRefusal(await node.probe());
  await expect.poll(readRefusal).toEqual(expect.stringContaining("min-replicas-to-write"));
  expect(await release(node, key, untouched)).toMatchObject({ kind: "error" });
  await own.client.config("SET", "min-replicas-to-write", 0);
  await expect.poll(readRefusal).toBeNull();
  expect(await release(node, key, untouched)).toEqual({ kind: "done" });
});

test("a node is said to refuse deletions if the user may run no scripts", async () => {
  const own = await world.server();
  await own.client.call("ACL", "SETUSER", "plain", "on", ">secret", "~*", "&*", "+@all", "-@scripting");
  const node = world.master(own.url.replace("//", "//plain:secret@"));
  await expect.poll(async () => describeWriteRefusal(await node.probe())).toMatch(/no permission to run scripts/);
  const key = await lock(own);
  expect(await release(node, key, untouched)).toMatchObject({ kind: "error" });

  await own.client.call("ACL", "SETUSER", "plain", "+eval");
  // A probe may be under way.
  await node.probe();
  expect(describeWriteRefusal(await node.probe())).toBeNull();
  await own.client.call("ACL", "SETUSER", "plain", "+evalsha", "+script|load");
  expect(await release(node, key, untouched)).toEqual({ kind: "done" });
});

test("in a Redis Cluster, the key's shard guards it, and a redirect keeps it", async () => {
  const cluster = await startRedisCluster();
  onTestFinished(() => cluster.stop());
  const node = world.master(cluster.url(0));
  await until(() => node.status().shards?.filter(({ problem }) => problem === null).length === 3, "the shards");
  const shard = cluster.member(2);
  const key = await lock(shard, "{a}:job");
  expect(await release(node, key, handOver(shard, key))).toEqual({ kind: "changed" });
  expect(await release(node, key, untouched)).toEqual({ kind: "done" });

  await lock(shard, key);
  await shard.client.config("SET", "min-replicas-to-write", 2);
  await until(async () => describeWriteRefusal(await node.probe(), key) !== null, "a probe after the change");
  const status = node.status();
  expect(describeWriteRefusal(status, key)).toContain(`shard 127.0.0.1:${shard.port}: min-replicas-to-write`);
  expect([describeWriteRefusal(status, "{b}:job"), describeWriteRefusal(status)]).toEqual([null, null]);
  await shard.client.config("SET", "min-replicas-to-write", 0);

  const migrate = async (): Promise<boolean> => Boolean(await cluster.migrate(key, 2, 1));
  for (const check of [migrate, untouched])
    expect(await release(node, key, check)).toMatchObject({
      kind: "error",
      reason: expect.stringContaining("slot is moving"),
    });
  await shard.client.config("SET", "maxclients", 1);
  expect(await release(node, key, untouched)).toMatchObject({ reason: expect.stringContaining("slot is moving") });
  await shard.client.config("SET", "maxclients", 100);
  expect(await cluster.client.get(key)).toBe("locked");
  expect(await release(node, key)).toEqual({ kind: "done" });
});
