import { afterEach, beforeEach, expect, test } from "vitest";
import type { MasterNode } from "@/lib/masters";
import { acquireMany, kinds, makeCrowded, releaseOf, upTo } from "../../support/engine/batch-requests";
import { MasterWorld } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";

// Locks within their validity that are given back in the same turn: compared and deleted together, see `batch.lua`.

const world = new MasterWorld();
let server: TestServer;
let node: MasterNode;
beforeEach(async () => {
  server = await world.server();
  node = await world.connected(server.url);
  await makeCrowded(node);
  await Promise.all(acquireMany(node, 4));
});
afterEach(() => world.clear());

/** In one turn. */
const releaseAll = () => Promise.all(upTo(4).map((by) => node.release({ ...releaseOf(`r${by}`, by), isValid: true })));

test("go in one deletion", async () => {
  await server.client.config("RESETSTAT");
  expect(kinds(await releaseAll())).toEqual(["released"]);
  expect(await server.client.info("commandstats")).toMatch(/cmdstat_del:calls=1,/);
  expect(await server.client.dbsize()).toBe(0);
});

test("go without those that somebody wrote over, which stay", async () => {
  await server.client.set("r1", "somebody");
  await server.client.del("r2", "r3");
  await server.client.hset("r3", "field", "value");
  expect(await releaseAll()).toMatchObject([
    { kind: "released" },
    { kind: "refused", resource: "r1" },
    { kind: "gone" },
    { kind: "refused", resource: "r3", foreignType: "hash" },
  ]);
  expect((await server.client.keys("*")).sort()).toEqual(["r1", "r3"]);
});

test("go one by one where the user may not read several keys at once", async () => {
  await server.client.call("ACL", "SETUSER", "default", "-mget");
  expect(kinds(await releaseAll())).toEqual(["released"]);
  expect(await server.client.dbsize()).toBe(0);
});
