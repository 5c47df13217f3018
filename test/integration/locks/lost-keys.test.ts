import { afterEach, describe, expect, test } from "vitest";
import type { MasterNode } from "@/lib/masters";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

// Whether a flush or a restart cost the database in use its locks. The server counts flushes, but names no database.

const world = new MasterWorld();
afterEach(() => world.clear());

const SCAN = { match: "*", count: 1000 };

/** A server with a lock, and a node of database 0 that has read it, and is told of changes if it asks for them. */
async function withLock(isTold: boolean, ...args: string[]): Promise<{ server: TestServer; node: MasterNode }> {
  const server = await world.server(...args);
  await server.client.set("held", "token", "PX", 60_000);
  const node = await world.connected(server.url);
  if (isTold) {
    await new Promise<void>((armed) => {
      const feed = node.follow([], { armed, changed: () => {}, lost: () => {} });
      world.adopt({ close: () => feed.close() });
    });
  }
  await node.scan({ ...SCAN, cursor: "0" });
  await lossesOf(node);
  return { server, node };
}

/** What the node is said to have lost, when everything was asked that there is to ask. */
async function lossesOf(node: MasterNode): Promise<readonly string[]> {
  // The first may have been under way before. Answers come in order: with the third, the keys that the second made suspicious were read again.
  for (let probe = 0; probe < 3; probe += 1) await node.probe();
  return node.status().faults.flatMap((fault) => /^(Flushed|Restarted)/.exec(fault)?.[0] ?? []);
}

describe.each([
  { isTold: true, how: "told of changes" },
  { isTold: false, how: "asked at intervals" },
])("a node that is $how", ({ isTold }) => {
  test("loses no locks by what happens to other databases, or by a reload", async () => {
    const { server, node } = await withLock(isTold, "--enable-debug-command", "yes");
    for (const command of ["FLUSHDB", "FLUSHDB ASYNC", "SWAPDB 6 7"]) {
      await server.client
        .multi()
        .select(5)
        .call(...(command.split(" ") as [string]))
        .select(0)
        .exec();
      expect(await lossesOf(node), command).toEqual([]);
    }
    await server.client.call("DEBUG", "RELOAD");
    expect(await lossesOf(node)).toEqual([]);
    expect(node.status().flushes).toBe(0);
  });

  test.each(["FLUSHDB", "FLUSHALL", "SWAPDB 0 1"])(
    "loses them by %s, though the lock is taken anew at once",
    async (command) => {
      const { server, node } = await withLock(isTold);
      await server.client
        .multi()
        .call(...(command.split(" ") as [string]))
        .set("held", "other", "PX", 60_000)
        .exec();
      expect(await lossesOf(node)).toEqual(["Flushed"]);
    },
  );

  test("loses nothing by the flush of an empty database", async () => {
    const { server, node } = await withLock(isTold);
    await server.client.del("held");
    await node.read(["held"]);
    await server.client.flushall();
    expect(await lossesOf(node)).toEqual([]);
  });
});

test("a restart that kept everything loses nothing, one with an old snapshot what came after it", async () => {
  const { server, node } = await withLock(false);
  const restart = async () => {
    const before = node.status().runId;
    await server.restart();
    await until(async () => (await node.probe()).runId !== before, "the new server to be known");
    await until(async () => (await node.read(["held"])).kind === "readings", "its keys to be read");
  };
  await server.client.save();
  await restart();
  expect(await lossesOf(node)).toEqual([]);
  await server.client.set("later", "token", "PX", 60_000);
  await node.read(["later"]);
  await lossesOf(node);
  await restart();
  expect(await lossesOf(node)).toEqual(["Restarted"]);
});

test("a lock that is released around the restart of a durable server was not lost", async () => {
  const { server, node } = await withLock(false, "--appendonly", "yes", "--appendfsync", "always");
  await server.client.set("later", "token", "PX", 60_000);
  await node.read(["later"]);
  await lossesOf(node);
  const before = node.status().runId;
  await server.client.del("later");
  await server.restart();
  await until(async () => (await node.probe()).runId !== before, "the new server to be known");
  await until(async () => (await node.read(["held"])).kind === "readings", "its keys to be read");
  expect(await lossesOf(node)).toEqual([]);
});

test.each(["is about to expire", "was just released"])(
  "an empty restart is reported if the only lock %s",
  async (state) => {
    const { server, node } = await withLock(false);
    await (state === "was just released" ? server.client.del("held") : server.client.pexpire("held", 900));
    await node.read(["held"]);
    const before = node.status().runId;
    await server.restart();
    await until(async () => (await node.probe()).runId !== before, "the new server to be known");
    await until(async () => (await node.read(["held"])).kind === "readings", "its keys to be read");
    expect(await lossesOf(node)).toEqual(["Restarted"]);
  },
);
