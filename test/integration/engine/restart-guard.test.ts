import { afterEach, expect, test } from "vitest";
import { Guard, membersOf } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { MasterWorld, request, untilVoting } from "../../support/engine/test-master";
import { until } from "../../support/until";

// The faults themselves are in test/tools/fault/scenarios.

const LONG_MS = 60_000;

const world = new MasterWorld();
afterEach(() => world.clear());

test("a longer lock than was assumed lengthens the quarantine of the node that forgets it", async () => {
  const server = await world.server();
  const node = world.guarded(server.url);
  await untilVoting(node);
  await node.bootstrap();
  await node.acquire(request({ resources: ["long"], ttlMs: 600_000 }));
  await server.client.flushall();
  const vote = await node.acquire(request());
  expect("forMs" in vote && vote.forMs).toBeGreaterThan(500_000);
});

test("so does one that another client took: the other nodes still remember it", async () => {
  const servers = await Promise.all([world.server(), world.server()]);
  const urls = servers.map(({ url }, index) => `${url}#${"ab"[index]}`);
  const open = async () => {
    const guard = new Guard({ mode: "full", maxTtlMs: LONG_MS, members: membersOf(urls) });
    const masters = createMasters(urls, { nodeTimeoutMs: 5000, probeEveryMs: 50, guard });
    for (const master of masters) world.adopt(master);
    await Promise.all(masters.map(untilVoting));
    return { masters, guard };
  };
  const first = await open();
  await Promise.all(first.masters.map((master) => master.bootstrap()));
  for (const master of first.masters)
    expect(await master.acquire(request({ ttlMs: 600_000 }))).toEqual({ kind: "granted" });
  await Promise.all(first.masters.map((master) => master.close()));
  const { masters, guard } = await open();
  await until(() => guard.quarantineMs > 600_000, "the second client to learn of the long lock");
  await servers[0]?.client.flushall();
  const vote = await masters[0]?.acquire(request());
  expect(vote?.kind).toBe("quarantined");
  expect(vote !== undefined && "forMs" in vote && vote.forMs).toBeGreaterThan(500_000);
});

test("by connection: one that restarts empty or is flushed is kept out, too", async () => {
  const server = await world.server();
  const node = world.guarded(server.url, { mode: "connection" });
  for (const forget of [() => server.restart(), () => server.client.flushall()]) {
    await untilVoting(node);
    expect(await node.bootstrap()).toEqual({ kind: "done" });
    expect(await node.acquire(request())).toEqual({ kind: "granted" });
    await forget();
    await until(async () => (await node.acquire(request())).kind === "quarantined", "the quarantine");
    expect(await server.client.exists("r")).toBe(0);
  }
});

test("a user who may not ask who the server is cannot vote under the guard, and is told what is missing", async () => {
  const server = await world.server();
  await server.client.call("ACL", "SETUSER", "locker", "on", ">secret", "~*", "+@all", "-info");
  const node = world.guarded(`redis://locker:secret@127.0.0.1:${server.port}`);
  // On a busy machine the first look may have been too slow to be refused; the next one is.
  const isRefused = () => /guard cannot check.*grant the user \+info and \+time/.test(node.status().faults.join());
  await until(() => isRefused() && node.status().condition === "quarantined", "the refusal to be told");
  expect(await node.acquire(request())).toMatchObject({ kind: "error" });
  expect(await server.client.exists("r")).toBe(0);
});
