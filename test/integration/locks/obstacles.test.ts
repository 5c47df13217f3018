import { expect, test } from "vitest";
import { apiConsole } from "../../support/console/api-console";
import { ownName } from "../../support/own-name";
import { until } from "../../support/until";

// "Why can't I acquire this?", for the reasons that can be made real on real servers.

const { acquire, detail, ownConsole, server, setByHand } = apiConsole(5);

const obstacleOn = async (node: string) => (await detail(ownName())).obstacles.find((one) => one.node === node);

/** Waits until the node's obstacle says so; a node is asked how it is once a second. */
async function untilReason(node: string, reason: RegExp): Promise<void> {
  await until(async () => reason.test((await obstacleOn(node))?.reason ?? ""), `${node} to say ${reason}`);
}

test("a free lock could be had now", async () => {
  const { obstacles, nextChance } = await detail(ownName());
  expect(obstacles.map(({ canAcquire, freeInMs }) => ({ canAcquire, freeInMs }))).toEqual(
    Array(5).fill({ canAcquire: true, freeInMs: 0 }),
  );
  expect(nextChance).toMatchObject({ inMs: 0, text: expect.stringContaining("5 of 5 nodes") });
});

test("another's token: when its time is over on a majority", async () => {
  await setByHand(ownName(), "ab");
  await server("c").client.set(ownName(), "x".repeat(40), "PX", 5000);
  const { nextChance } = await detail(ownName());
  expect(nextChance.inMs).toBeGreaterThan(0);
  expect(nextChance.inMs).toBeLessThanOrEqual(5000);
  await server("c").client.persist(ownName());
  const longer = (await detail(ownName())).nextChance;
  expect(longer.inMs).toBeGreaterThan(30_000);
});

test("keys without expiry, of another type, and a silent node: not by itself", async () => {
  await ownConsole();
  await server("a").client.set(ownName(), "x".repeat(40));
  await server("b").client.hset(ownName(), "field", "1");
  server("c").pause();
  await untilReason("c", /^Not read/);
  expect(await obstacleOn("a")).toMatchObject({
    canAcquire: false,
    freeInMs: null,
    reason: expect.stringContaining("no TTL"),
  });
  expect(await obstacleOn("b")).toMatchObject({ reason: "Holds a key of type hash (no TTL)." });
  expect(await obstacleOn("c")).toMatchObject({ canAcquire: null, freeInMs: null });
  expect((await detail(ownName())).nextChance).toMatchObject({
    inMs: null,
    text: expect.stringContaining("Wait time unknown on a, b, c"),
  });
});

test("out of memory, a read-only replica, and a user without permission, each with what to do", async () => {
  await ownConsole();
  const [a, b, c] = [server("a").client, server("b").client, server("c").client];
  await a.config("SET", "maxmemory", "1");
  await b.replicaof("127.0.0.1", String(server("e").port));
  await c.call("ACL", "SETUSER", "default", "-set");
  expect(await acquire("other")).toMatchObject({ outcome: "not_acquired" });
  await untilReason("a", /^Would refuse: out of memory: raise maxmemory/);
  await untilReason("b", /^Replica\..*use an independent master/);
  await untilReason("c", /^Would refuse: no permission \(.*grant its user/);
  expect((await detail(ownName())).nextChance).toMatchObject({
    inMs: null,
    text: expect.stringContaining("Wait time unknown on a, b, c"),
  });
});
