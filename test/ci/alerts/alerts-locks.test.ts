import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import type { Call } from "@/lib/api/run-endpoint";
import { createHold, formatSteps, resourceIdOf } from "@/lib/contract";
import { createMasters } from "@/lib/masters";
import { AlertWorld } from "../../support/console/alert-world";
import { inventoryOver } from "../../support/locks/inventory-over";
import { until } from "../../support/until";

// From the keys on real nodes to the alert.

const [TOKEN, OTHER] = ["0123456789abcdef".repeat(2), "f".repeat(32)];
const EVENTUALLY = { timeout: 30_000, interval: 100 };

const read = (call: Call, name: string) => call("GET /locks/{id}", { params: { id: resourceIdOf(name) } });
const untilListed = (call: Call, count: number, q = ""): Promise<void> =>
  until(async () => (await call("GET /locks", { query: { q } })).total === count, `${count} listed locks`);

/** The locks of unresolved alerts. */
async function listFiring(call: Call): Promise<string[]> {
  return (await call("GET /alerts", {})).alerts
    .flatMap(({ endedAt, resources }) => (endedAt === null && resources) || [])
    .sort();
}

test("a stuck lock sends its advice and a message when it ends; a long TTL sends nothing", async () => {
  const world = await AlertWorld.start(3, ["stuck"]);
  const { call } = await world.startConsole();
  const names = Array.from({ length: 30 }, (_, index) => `order:${index}`);
  await call("POST /rules", { body: { pattern: "order:stuck", kind: "locks", expectedHoldMs: 1000 } });
  await world.everywhere((client) => Promise.all(names.map((name) => client.set(name, TOKEN, "PX", 60_000))));
  await untilListed(call, names.length);
  await world.everywhere((client) => client.set("order:99", TOKEN, "PX", 7_200_000));
  await world.everywhere((client) => client.set("order:stuck", OTHER, "PX", 60_000));
  await world.untilMessages(1);
  expect(world.messages).toMatchObject([{ nextStep: formatSteps((await read(call, "order:stuck")).advice) }]);
  await world.everywhere((client) => client.del("order:stuck"));
  await world.untilMessages(2);
  expect(world.messages).toMatchObject([
    { event: "began", title: "Stuck lock: order:stuck", link: expect.stringMatching(/\/locks\/order%3Astuck$/) },
    { event: "ended" },
  ]);
});

test("a second holder is a message that names the lock", async () => {
  const world = await AlertWorld.start(3, ["two_holders"]);
  const { call } = await world.startConsole();
  await world.everywhere((client) => client.set("door", TOKEN, "PX", 60_000));
  await until(async () => (await read(call, "door")).votes === 3, "the first holder");
  await Promise.all(world.servers.slice(1).map(({ client }) => client.flushall()));
  await world.everywhere((client) => client.set("door", OTHER, "PX", 60_000, "NX"));
  await world.untilMessages(1);
  expect(world.messages).toMatchObject([{ event: "began", title: expect.stringContaining("door") }]);
});

test("a lock alert resolves when its key is read as free, whatever the list lacks", async () => {
  const world = await AlertWorld.start();
  const { redis } = world;
  await redis.call("ACL", "SETUSER", "ops", "on", ">secret", "~*lock*", "&*", "+@all");
  await redis.mset("sync:lock", randomUUID(), "mail:lock", randomUUID(), "lock-note", "some text", "private", "1");
  for (const name of ["sync:lock", "mail:lock"]) await redis.expire(name, 600);
  let stop = async (): Promise<void> => {};
  async function restart(problem: string | undefined, patterns = ""): Promise<Call> {
    await stop();
    const started = await world.startConsole("a", {
      REDLOCK_NODES: `redis://ops:secret@127.0.0.1:${world.servers[0]?.port}`,
      REDLOCK_KEY_PATTERNS: patterns,
    });
    stop = started.stop;
    await expect.poll(() => started.cluster.inventory.progress.scan().nodes[0]?.problem, EVENTUALLY).toBe(problem);
    return started.call;
  }

  let call = await restart("forbidden");
  // A hold that loses its TTL alerts at once, without a rule.
  await expect.poll(async () => (await call("GET /locks", {})).confirmed, EVENTUALLY).toBe(2);
  for (const name of ["sync:lock", "mail:lock"]) await redis.persist(name);
  await expect.poll(() => listFiring(call), EVENTUALLY).toEqual(["mail:lock", "sync:lock"]);
  await redis.del("mail:lock");
  await expect.poll(() => listFiring(call), EVENTUALLY).toEqual(["sync:lock"]);

  expect(await listFiring(await restart(undefined, "lock-*"))).toContain("sync:lock");

  await redis.call("ACL", "SETUSER", "ops", "resetkeys", "~lock-*");
  expect(await listFiring(await restart("forbidden"))).toContain("sync:lock");

  await redis.call("ACL", "SETUSER", "ops", "allkeys");
  call = await restart("pattern", "typo:*");
  expect(await listFiring(call)).toContain("sync:lock");
  await redis.del("sync:lock");
  await expect.poll(() => listFiring(call), EVENTUALLY).not.toContain("sync:lock");
});

test("a command that reads one lock finds its leader missing, from the stored holds", async () => {
  const world = await AlertWorld.start();
  const masters = createMasters(world.servers.map(({ url }) => url));
  onTestFinished(() => masters[0]?.close());
  await expect.poll(() => masters[0]?.status().state).toBe("up");
  const inventory = inventoryOver(masters);
  const endedAt = Date.now() - 120_000;
  const hold = createHold("rq:scheduler-lock:default", "0123abcd", endedAt - 61_000);
  inventory.record.restoreHolds([{ ...hold, layoutPurpose: "leader", end: "expired", endedAt, seenAt: endedAt }]);
  expect(await inventory.lookup.detail(hold.resource)).toMatchObject({
    status: "no_leader",
    advice: { action: "investigate" },
  });
});
