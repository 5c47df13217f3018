import { Redis } from "ioredis";
import { afterEach, expect, test } from "vitest";
import { nodeId } from "@/lib/engine/core";
import { Guard } from "@/lib/engine/redis";
import { Clocks } from "@/lib/engine/redis/guard/clocks";
import { MasterNode } from "@/lib/masters";
import { MasterWorld, RELEASE, request } from "../../support/engine/test-master";
import { until } from "../../support/until";

// Nodes whose vote is worth less than it looks.

const world = new MasterWorld();
afterEach(() => world.clear());

/** Two other nodes, whose clocks are told by hand: the server's own is the machine's. @returns sets how far they are behind it */
function othersOf(clocks: Clocks): (behindMs: number) => void {
  let behindMs = 0;
  const others = ["b", "c"].map((id) => {
    const read = () => {
      const now = performance.now();
      const exchange = { sentAt: now, receivedAt: now };
      clocks.report(nodeId(id), { ms: Date.now() - now - behindMs, errorMs: 1, exchange });
    };
    clocks.join(nodeId(id), { read, foundWrong: () => undefined });
    return read;
  });
  return (ms) => {
    behindMs = ms;
    for (const read of others) read();
  };
}

test.each([
  ["a node ten seconds ahead of the others", 10_000],
  ["a node an hour behind the others", -3_600_000],
])("%s has no vote, and none for a while after its clock is set right", async (_, aheadMs) => {
  const server = await world.server();
  const clocks = new Clocks();
  const setOthers = othersOf(clocks);
  setOthers(aheadMs);
  const guard = new Guard({ mode: "full", maxTtlMs: 60_000, members: ["a", "b", "c"] });
  const node = new MasterNode({
    id: nodeId("a"),
    address: "a",
    database: 0,
    createClient: (safe) => new Redis({ port: server.port, ...safe }),
    nodeTimeoutMs: 5000,
    probeEveryMs: 50,
    clocks,
    guard,
  });
  world.adopt(node);
  await until(() => node.status().condition === "clock", "the clock to be noticed");
  await node.bootstrap();
  expect(await node.acquire(request())).toMatchObject({
    kind: "error",
    code: "clock",
    reason: expect.stringMatching(/clock is .* s/),
  });
  expect((await node.release(RELEASE)).kind).toBe("gone");
  await node.probe();
  setOthers(0);
  await until(async () => {
    const vote = await node.acquire(request());
    expect(vote.kind).not.toBe("granted");
    return vote.kind === "quarantined" && /clock was skewed/.test(vote.reason);
  }, "the quarantine");
  await until(() => node.status().condition === "quarantined", "the clock to be right again");
});

test("with the guard, a wrong clock is known from the first contact on, before anything but the way for votes is open", async () => {
  const server = await world.server();
  const clocks = new Clocks();
  othersOf(clocks)(10_000);
  const dead = await world.server();
  await dead.kill();
  const ports = [server.port];
  const node = new MasterNode({
    id: nodeId("a"),
    address: "a",
    database: 0,
    // The first connection is that of the votes; the other could tell the time, but is never there.
    createClient: (safe) => new Redis({ port: ports.shift() ?? dead.port, ...safe }),
    nodeTimeoutMs: 5000,
    probeEveryMs: 0,
    clocks,
    guard: new Guard({ mode: "full", maxTtlMs: 60_000, members: ["a", "b", "c"] }),
  });
  world.adopt(node);
  await node.firstContact;
  expect(await node.acquire(request())).toMatchObject({
    kind: "error",
    // Off by half of the round trip.
    reason: expect.stringMatching(/clock is (9\.\d|10(\.\d)?)s ahead/),
  });
  expect(await server.client.exists("r")).toBe(0);
});
