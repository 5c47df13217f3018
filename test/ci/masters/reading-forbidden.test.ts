import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ReadingWorld } from "../../support/locks/reading-world";
import { until } from "../../support/until";

/** What the lock scripts call, and what the console asks a server about itself. */
const LOCKER =
  "~* &* +eval +evalsha +script|load +get +set +del +pexpire +pttl +type +strlen +getrange +scan +info +time +client|id +client|info +client|tracking +subscribe +ping";

let world: ReadingWorld;
beforeEach(async () => {
  world = await ReadingWorld.start();
});
afterEach(() => world.stop());

test("a hash that may not be read costs that hash, and is named with what to grant", async () => {
  await world.lock("orders:1");
  await world.lock("orders:2");
  await world.everywhere((client) => client.hset("session:1", "f", "1"));
  await world.open({}, { rights: LOCKER.split(" ") });
  await world.untilListed("orders:1", "orders:2");
  await world.everywhere((client) => client.del("orders:1"));
  await world.untilListed("orders:2");
  expect(world.reading.complete).toBe(false);
  expect(world.reading.problems.map(({ node, kind }) => [node, kind])).toEqual([
    ["n1", "forbidden"],
    ["n2", "forbidden"],
    ["n3", "forbidden"],
  ]);
  expect(world.reading.problems[0]?.message).toMatch(
    /^No permission to read 1 key, such as session:…; grant the Redis user \+@read/,
  );
  await world.everywhere((client) => client.del("session:1"));
  await until(() => world.reading.complete, "nothing to be forbidden any more");
});

test("a lock that may not be read is listed by its name, and cannot be called free", async () => {
  await world.lock("lock:secret");
  await world.lock("orders:1");
  const rights = ["%R~orders:*", "+@read", "+eval", "+evalsha"];
  await world.open({ REDLOCK_READ_ONLY: "1" }, { rights });
  await world.untilListed("lock:secret", "orders:1");
  const { locks } = await world.list();
  expect(locks.map(({ resource, verdict }) => [resource, verdict]).sort()).toEqual([
    ["lock:secret", "possibly_held"],
    ["orders:1", "held"],
  ]);
  expect(locks.find(({ resource }) => resource === "lock:secret")?.nodes[0]).toMatchObject({
    reading: "unknown",
    reason: "no permission to read the key",
  });
  await world.open({ REDLOCK_READ_ONLY: "1", REDLOCK_KEY_PATTERNS: "orders:*" }, { rights });
  await world.untilListed("orders:1");
  await until(() => world.reading.complete, "the other keys not to matter");
  expect(world.reading.problems).toEqual([]);
});

test("a user with GET, PTTL, TYPE and SCAN alone is shown every lock in a string", async () => {
  const locks = ["orders:1", "orders:2", "orders:3", "orders:4"];
  for (const lock of locks) await world.lock(lock);
  await world.open({ REDLOCK_READ_ONLY: "1" }, { rights: ["~*", "+get", "+pttl", "+type", "+scan"] });
  await world.untilListed(...locks);
  expect(world.reading.complete).toBe(true);
});

describe("a user who may only read", () => {
  test.each([
    ["and run scripts", ["+eval", "+evalsha"]],
    ["and run no scripts", []],
  ])("%s sees the locks, in the list and each on its own", async (_, more) => {
    await world.lock("orders:1");
    await world.open({ REDLOCK_READ_ONLY: "1" }, { rights: ["%R~*", "+@read", ...more] });
    await world.untilListed("orders:1");
    const [listed] = (await world.list()).locks;
    const detail = await world.console.inventory.lookup.detail("orders:1");
    for (const lock of [listed, detail]) {
      expect(lock).toMatchObject({ verdict: "held", votes: 3 });
      expect(JSON.stringify(lock)).not.toContain("NOPERM");
    }
    await until(() => world.reading.complete, "nothing to be missing");
    await world.everywhere((client) => client.del("orders:1"));
    await world.untilListed();
  });
});
