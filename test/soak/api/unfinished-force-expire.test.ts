import { afterAll, beforeAll, expect, test } from "vitest";
import { fingerprintOf } from "@/lib/engine/redis";
import { type CommandLine, makeCommandLine } from "../../support/console/command-line";
import { freePort, startRedisServers, type TestServers } from "../../support/servers/redis-server";

const TOKEN = "9f86d081884c7d659a2feaa0c55ad015";
const HOUR_MS = 3_600_000;
const ALL = [0, 1, 2, 3, 4];

let commands: CommandLine;
let masters: TestServers;
let closedPorts: number[];
beforeAll(async () => {
  [commands, masters] = await Promise.all([makeCommandLine(), startRedisServers(5)]);
  closedPorts = await Promise.all(ALL.map(() => freePort()));
});
afterAll(() => Promise.all([commands.remove(), masters.stop()]));

/** Nodes that are `down` refuse connections and keep their data. */
async function run(words: readonly string[], down: readonly number[] = []): Promise<string> {
  const nodes = masters.servers.map(
    ({ url }, index) => `${down.includes(index) ? `redis://127.0.0.1:${closedPorts[index]}` : url}#n${index}`,
  );
  return (await commands.run(words, { REDLOCK_NODES: nodes.join(), REDLOCK_NODE_TIMEOUT_MS: "1000" })).out;
}
const show = async (name: string, down?: readonly number[]) => JSON.parse(await run(["show", name, "--json"], down));
const set = (name: string, nodes: readonly number[], value = TOKEN, ttlMs = HOUR_MS) =>
  Promise.all(nodes.map((index) => masters.servers[index]?.client.set(name, value, "PX", ttlMs)));
const forceExpire = (name: string, down: readonly number[], value = TOKEN) =>
  run(["force-expire", name, "--holder", fingerprintOf(value), "--expiry=any", "--reason", "crashed", "--yes"], down);

test("keys that return with their nodes are to be force-expired again, also during the next outage", async () => {
  await set("invoice:9", ALL);
  await forceExpire("invoice:9", [3, 4]);
  expect(await show("invoice:9")).toMatchObject({ verdict: "leftover", advice: { action: "force_expire" } });
  expect(await run(["why", "invoice:9"], [1])).toContain("Advice: Force-expire. An operator already");
  await forceExpire("invoice:9", [1]);
  expect(await show("invoice:9", [1])).toMatchObject({ verdict: "free" });
});

test("a single key is a leftover if the audit log shows it, and otherwise only assumed to be held", async () => {
  await set("invoice:8", ALL);
  await forceExpire("invoice:8", [4]);
  await set("lock:7", [4]);
  const list = await run(["list"]);
  expect(list).toMatch(/invoice:8 +leftover/);
  expect(list).toMatch(/lock:7 +held \(assumed\)/);
  expect(await show("invoice:8")).toMatchObject({ hints: [], freeFromMs: 0, advice: { action: "force_expire" } });
  expect(await run(["why", "lock:7"])).toContain('"Held" is an assumption');
});

test("a new holder, a token that was written again and a renewed key are left alone", async () => {
  await set("invoice:6", ALL);
  await forceExpire("invoice:6", [3, 4]);
  for (const value of [TOKEN.replace("9f", "3c"), TOKEN]) {
    await set("invoice:6", [0, 1, 2], value, 60_000);
    expect((await show("invoice:6")).advice.action).not.toBe("force_expire");
  }
  await Promise.all(masters.servers.slice(0, 3).map(({ client }) => client.del("invoice:6")));
  await set("invoice:6", [3, 4], TOKEN, HOUR_MS + 5000);
  const text = await run(["why", "invoice:6"]);
  expect(text).toMatch(/cannot tell an old key from a new holder's\.\nAdvice: No action advised/);
  expect(text).not.toContain("--old-keys-only");
});

test("keys that return under a new holder are named, and force-expiring their token spares the holder", async () => {
  const next = TOKEN.replace("9f", "3c");
  await set("invoice:5", ALL);
  await forceExpire("invoice:5", [4]);
  expect(await run(["why", "invoice:5"], [4])).toContain("A key may remain on n4");
  await set("invoice:5", [0, 1, 2, 3], next);
  expect(await run(["show", "invoice:5"])).toContain("A force-expire missed n4, and the old key is still there.");
  await forceExpire("invoice:5", []);
  const values = await Promise.all(masters.servers.map(({ client }) => client.get("invoice:5")));
  expect(values).toEqual([next, next, next, next, null]);
});

test("a constant value may belong to another holder", async () => {
  await set("job:lock", ALL, "1");
  await forceExpire("job:lock", [3, 4], "1");
  const lock = await show("job:lock");
  expect(lock.votes).toBe(2);
  expect(lock.advice.action).not.toBe("force_expire");
});
