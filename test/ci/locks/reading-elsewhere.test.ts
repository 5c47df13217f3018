import { afterEach, beforeEach, expect, test } from "vitest";
import { metricsOf } from "@/lib/server/telemetry/metrics";
import { ReadingWorld } from "../../support/locks/reading-world";
import { until } from "../../support/until";

let world: ReadingWorld;
beforeEach(async () => {
  world = await ReadingWorld.start();
});
afterEach(() => world.stop());

const kinds = () => world.reading.problems.map(({ node, kind }) => `${node} ${kind}`);
const firstMessage = () => world.reading.problems[0]?.message;

test("an empty database is no good news while another one has keys, until a lock was seen there", async () => {
  await world.lock("orders:1");
  await world.open({}, { database: 3 });
  expect(world.console.status().nodes.map(({ database }) => database)).toEqual([3, 3, 3]);
  await until(() => kinds().length === 3, "the other database to be found");
  expect(kinds()).toEqual(["n1 other_database", "n2 other_database", "n3 other_database"]);
  expect(firstMessage()).toMatch(/^The console reads database 3, but database 0 has 1 key; set /);
  expect(world.reading.complete).toBe(false);
  const metrics = metricsOf([world.console]);
  expect(metrics).toMatch(/^redlock_reading_complete 0$/m);
  expect(metrics).toMatch(/^redlock_reading_problems\{kind="other_database"\} 3$/m);

  await world.everywhere((client) => client.select(3));
  await world.lock("orders:2");
  await world.untilListed("orders:2");
  await world.everywhere((client) => client.select(0));
  expect(world.reading.complete).toBe(true);
  // Still worth a mention.
  expect(kinds()).toContain("n1 other_database");
});

test("other databases are unknown where INFO is refused, which matters only while no lock was seen", async () => {
  await world.open({ REDLOCK_READ_ONLY: "1" }, { rights: ["%R~*", "+@read"] });
  await until(() => kinds().length === 3, "the refusal");
  expect(firstMessage()).toMatch(/^Databases other than 0 cannot be checked for keys; grant the Redis user \+info\.$/);
  expect(world.reading.complete).toBe(false);
  await world.lock("orders:1");
  await world.untilListed("orders:1");
  expect(world.reading).toMatchObject({ complete: true, problems: [] });
});

test("patterns that match no key are named while the servers have others", async () => {
  await world.open({ REDLOCK_KEY_PATTERNS: "mutex/*" });
  await until(() => world.reading.complete, "empty servers to be read");
  await world.lock("mutex:1");
  await world.open({ REDLOCK_KEY_PATTERNS: "mutex/*" });
  await until(() => kinds().length === 3, "the other key to be found");
  expect(kinds()).toEqual(["n1 pattern", "n2 pattern", "n3 pattern"]);
  expect(firstMessage()).toMatch(
    /^No key matches mutex\/\*, but other keys exist, such as mutex:…; check REDLOCK_KEY_PATTERNS or the connection's key patterns\.$/,
  );
  expect(world.reading.complete).toBe(false);
});

test("a pattern without a key matters beside others only if a lock may be missing", async () => {
  await world.lock("lock:1");
  await world.everywhere((client) => client.set("session:1", "text"));
  await world.open({ REDLOCK_KEY_PATTERNS: "lock:* mutex/*" });
  await world.untilListed("lock:1");
  await until(() => world.reading.complete, "the nodes to be read");
  expect(kinds()).toEqual([]);
  await world.lock("mutex:1");
  await world.open({ REDLOCK_KEY_PATTERNS: "lock:* mutex/*" });
  await until(() => kinds().length === 3, "the other lock to be found");
  expect(firstMessage()).toMatch(/^No key matches mutex\/\*, but other keys exist, such as mutex:…;/);
});

test("without the command that lists keys nothing passes for read, and the command is named", async () => {
  const bare = await ReadingWorld.start("--rename-command", "SCAN", "");
  try {
    await bare.lock("orders:1");
    await bare.open();
    expect(bare.reading.complete).toBe(false);
    expect(bare.reading.problems.map(({ kind }) => kind)).toEqual(Array(3).fill("disabled_command"));
    expect(bare.reading.problems[0]?.message).toMatch(/unknown command 'SCAN'; enable the command/i);
    expect(await bare.console.inventory.lookup.detail("orders:1")).toMatchObject({ verdict: "held", votes: 3 });
  } finally {
    await bare.stop();
  }
});
