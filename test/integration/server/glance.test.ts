import { afterEach, expect, test } from "vitest";
import { membersOf } from "@/lib/engine/redis";
import type { MasterNode } from "@/lib/masters";
import { acquireOf, releaseOf } from "../../support/engine/batch-requests";
import { MasterWorld, untilVoting } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";

// What the restart guard reads on the server for one acquire.

const MARKER = "redlock:{guard}:node";

const world = new MasterWorld();
afterEach(() => world.clear());

async function guarded(server: TestServer, url = server.url): Promise<MasterNode> {
  const node = world.guarded(url, { members: membersOf([server.url]), probeEveryMs: 0 });
  await node.probe();
  await untilVoting(node);
  await node.bootstrap();
  return node;
}

/** Calls of these commands, from scripts too, while one more resource is taken. */
async function callsOf(server: TestServer, node: MasterNode, resource: string) {
  await server.client.config("RESETSTAT");
  expect(await node.acquire(acquireOf(resource, 1))).toEqual({ kind: "granted" });
  const stats = await server.client.info("commandstats");
  const calls = (name: string) => Number(new RegExp(`cmdstat_${name}:calls=(\\d+)`).exec(stats)?.[1] ?? 0);
  return { info: calls("info"), get: calls("get") };
}

test("one look at the marker, and none at the run_id of a server that the connection ends at", async () => {
  const server = await world.server();
  const node = await guarded(server);
  expect(await callsOf(server, node, "b")).toEqual({ info: 0, get: 1 });
  // What is taken already is told as ever.
  expect(await node.acquire(acquireOf("b", 2))).toMatchObject({ kind: "refused", resource: "b" });
  expect(await node.release(releaseOf("b", 1))).toEqual({ kind: "released" });
});

test("behind a proxy the server is asked for its run_id in every vote", async () => {
  const server = await world.server();
  const proxy = await world.proxy(server);
  const node = await guarded(server, proxy.url);
  expect(await callsOf(server, node, "b")).toEqual({ info: 1, get: 1 });
});

test("a lock that lives longer than any before is written into the marker first", async () => {
  const server = await world.server();
  const node = await guarded(server);
  const ttlMs = 300_000;
  expect(await node.acquire(acquireOf("long", 1, { ttlMs }))).toEqual({ kind: "granted" });
  expect((await server.client.get(MARKER))?.split("|")[3]).toBe(String(ttlMs));
});

test.each([
  ["emptied", () => null, { kind: "quarantined" }],
  [
    "used with another list of masters",
    (marker: string) => marker.replace(/\|[0-9a-f]{16}\|/, "|0123456789abcdef|"),
    { kind: "error" },
  ],
  ["drained", (marker: string) => marker.replace(/[a-z]+$/, "drain"), { kind: "error" }],
])("a node that was %s since the last vote gives none", async (_, changed, vote) => {
  const server = await world.server();
  const node = await guarded(server);
  await callsOf(server, node, "a");
  const marker = changed((await server.client.get(MARKER)) ?? "");
  await (marker === null ? server.client.flushall() : server.client.set(MARKER, marker));
  expect(await node.acquire(acquireOf("c", 1))).toMatchObject(vote);
  expect(await server.client.exists("c")).toBe(0);
});
