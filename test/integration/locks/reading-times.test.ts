import { afterAll, beforeAll, expect, test } from "vitest";
import { ReadingWorld } from "../../support/locks/reading-world";

let world: ReadingWorld;
beforeAll(async () => {
  world = await ReadingWorld.start();
});
afterAll(() => world.stop());

test("a permit whose time is over by the node's clock is held by nobody", async () => {
  const [server] = world.servers;
  const [dead, alive] = ["a", "b"].map((digit) => `WEB1_4711_${digit.repeat(32)}`);
  await server?.client.zadd("lock:ended", Date.now() - 3_600_000, String(dead));
  await server?.client.zadd("lock:taken", Date.now() + 3_600_000, String(alive));
  for (const key of ["lock:ended", "lock:taken"]) await server?.client.pexpire(key, 90_000);
  await world.open();
  const verdictOf = async (name: string) => (await world.console.inventory.lookup.detail(name)).verdict;
  expect(await verdictOf("lock:taken")).toBe("held");
  expect(await verdictOf("lock:ended")).not.toBe("held");
});
