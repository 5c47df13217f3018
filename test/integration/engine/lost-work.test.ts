import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { LockLostError, Redlock } from "@/lib/engine/package";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";

const TTL_MS = 60_000;

let nodes: TestServers;
beforeAll(async () => {
  nodes = await startRedisServers(3);
});
afterAll(() => nodes.stop());

function connect(): Redlock {
  const redlock = new Redlock(
    nodes.servers.map(({ url }) => url),
    { nodeTimeoutMs: 5000 },
  );
  onTestFinished(() => redlock.quit());
  return redlock;
}

async function overwrite(resource: string): Promise<string> {
  await Promise.all(nodes.servers.map(({ client }) => client.set(resource, "of another holder")));
  return "done";
}

test("using rejects if another holder got the keys, although its function returns", async () => {
  const redlock = connect();
  await expect(redlock.using("used", TTL_MS, () => overwrite("used"))).rejects.toThrow(LockLostError);
  expect(await redlock.using("allowed", TTL_MS, { rejectOnLost: false }, () => overwrite("allowed"))).toBe("done");
});

test("so does the end of an `await using` block, but not a plain release", async () => {
  const redlock = connect();
  const runBlock = async (resource: string, options = {}) => {
    await using _lock = await redlock.acquire(resource, TTL_MS, options);
    return await overwrite(resource);
  };
  await expect(runBlock("block")).rejects.toThrow(LockLostError);
  expect(await runBlock("allowed block", { rejectOnLost: false })).toBe("done");
  const plain = await redlock.acquire("plain", TTL_MS);
  await overwrite("plain");
  expect((await plain.release()).kind).toBe("lost");
});

test("nobody gets a lock whose holder is still working after the grace period of a shutdown", async () => {
  const redlock = connect();
  const lock = await redlock.acquire("working", TTL_MS);
  await redlock.shutdown({ graceMs: 500 });
  expect(await connect().tryAcquire("working", TTL_MS)).toMatchObject({ refusal: "held_by_other" });
  expect(() => lock.check()).toThrow(LockLostError);
});
