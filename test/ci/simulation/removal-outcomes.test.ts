// What the operator is told when a force-expire cannot simply delete the previewed keys.

import { expect, onTestFinished, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { parseServerInfo } from "@/lib/masters/replication/server-info";
import { readFollowed } from "@/test/support/scorecard/observe";
import { Dice } from "@/test/support/scorecard/removals/history";
import { type Origin, Requests, type Verb } from "@/test/support/scorecard/removals/requests";
import { World } from "@/test/support/scorecard/removals/world";
import type { SimulatedMaster } from "@/test/support/scorecard/simulated-master";

const LOCK = "lock:job";
const TOKEN = "9f2c4e1ab07d43c8a5e6f1302b9d8c74";

async function start(nodeCount: number, origin: Origin) {
  const world = new World({ seed: 1, nodeCount, isPolled: false, isDedicated: false, locks: [], steps: [] });
  const { clock, masters } = world.simulation;
  const pause = () => clock.until(world.pause(2));
  const write = async () => {
    for (const master of masters) master.set(LOCK, TOKEN, 600_000);
    await pause();
  };
  await clock.until(world.startConsole());
  onTestFinished(() => world.stopConsoles());
  await write();
  const requests = new Requests(world, new Dice(1), origin);
  const send = (more: object, verb: Verb = "force-expire") =>
    clock.until(requests.send(verb, LOCK, { fingerprint: fingerprintOf(TOKEN), reason: "stuck", ...more }));
  const preview = async () => (await send({ dryRun: true })).answer?.holdId;
  return { world, last: masters.at(-1) as SimulatedMaster, pause, write, send, preview };
}

test.for(["direct", "emergency"] as const)(
  "a moved expiry keeps the key in a %s command, until its holder is accepted",
  async (origin) => {
    const { write, send, preview } = await start(3, origin);
    const holdId = await preview();
    await write();
    expect(await send({ holdId })).toMatchObject({
      changed: [],
      error: { details: { activeHolder: { reason: "written" } } },
    });
    expect(await send({ holdId, expiry: "any" })).toMatchObject({ after: [], answer: { outcome: "expired" } });
  },
);

test("a direct command revokes a lock that is being renewed only if its holder is accepted", async () => {
  const { write, send, preview } = await start(3, "direct");
  const holdId = await preview();
  await write();
  expect(await send({ holdId }, "revoke")).toMatchObject({
    changed: [],
    error: { details: { doubt: "active_holder" } },
  });
  expect((await send({ holdId, expiry: "any" }, "revoke")).answer?.outcome).toBe("revoked");
});

test.for([false, true])("finishing takes only the key last read on a lost node (replaced: %s)", async (isReplaced) => {
  const { world, last, pause, send, preview } = await start(3, "console");
  const holdId = await preview();
  const reconnect = world.cut(last);
  if (isReplaced) last.set(LOCK, TOKEN, last.remainingMs(LOCK) + 500);
  expect((await send({ holdId })).answer?.outcome).toBe("partial");
  reconnect();
  await pause();
  expect((await send({ oldKeysOnly: true })).after).toHaveLength(isReplaced ? 1 : 0);
});

test("while a node has two primaries, a force-expire deletes on the current one and is partial", async () => {
  const { last, send, preview } = await start(1, "console");
  const holdId = await preview();
  const read = (address: string, ids: string) => {
    const info = parseServerInfo(
      `# Server\r\nrole:master\r\nconnected_slaves:0\r\nrun_id:${address}\r\n${ids}\r\n`,
      0,
      0,
    );
    return { address, info, problem: null };
  };
  const primary = read(last.address, "master_replid:old");
  const others = [read("promoted.test:6379", "master_replid:new\r\nmaster_replid2:old")];
  const replication = {
    list: () => [{ primary, others, offsets: [], onlineAt: new Map(), failover: null }],
    refresh: async () => {},
    readKey: async () => null,
    setInterval: () => {},
  };
  Object.assign(last, { replication });
  const answer = {
    outcome: "partial",
    freeFromMs: null,
    nodes: [{ result: "deleted", reason: expect.stringContaining("may remain on promoted.test:6379") }],
  };
  expect(await send({ holdId, dryRun: true })).toMatchObject({ answer });
  expect(await send({ holdId })).toMatchObject({ answer, after: [] });
});

test("a force-expire that missed a node is unfinished until it is finished, also after a restart", async () => {
  const { world, last, pause, send, preview } = await start(3, "console");
  const { simulation } = world;
  const reconnect = world.cut(last);
  await pause();
  expect((await send({ holdId: await preview() })).answer?.outcome).toBe("partial");
  world.stopConsoles();
  await simulation.clock.until(world.pause(120));
  await simulation.clock.until(world.startConsole());
  await pause();
  const read = async () => readFollowed(simulation, await simulation.clock.until(world.waitForConsole()));
  expect(await read()).toMatchObject([{ resource: LOCK, unfinished: 1 }]);
  reconnect();
  await pause();
  expect(await read()).toMatchObject([{ resource: LOCK, unfinished: 1 }]);
  await send({ oldKeysOnly: true });
  await pause();
  expect(await read()).toMatchObject([{ oldKeysOnly: true, unfinished: undefined }]);
});
