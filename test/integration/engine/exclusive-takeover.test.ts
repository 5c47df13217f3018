import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { LockLostError, Redlock } from "@/lib/engine/package";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const TTL_MS = 60_000;

let nodes: TestServers;
beforeAll(async () => {
  nodes = await startRedisServers(3);
  const rules = "SETUSER least on >pw ~lock:* +eval +evalsha +get +set +del".split(" ");
  await Promise.all(nodes.servers.map(({ client }) => client.call("ACL", ...rules)));
});
afterAll(() => nodes.stop());

function connect(login = ""): Redlock {
  const urls = nodes.servers.map(({ port }) => `redis://${login}127.0.0.1:${port}`);
  const redlock = new Redlock(urls, { nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  return redlock;
}

const readValues = (key: string) => Promise.all(nodes.servers.map(({ client }) => client.get(key)));
const untilEverywhere = (key: string, value: string | null) =>
  until(async () => (await readValues(key)).every((each) => each === value), `${key} on every node`);

test.each([
  { name: "plain", login: "", fencing: false },
  { name: "fenced", login: "", fencing: true },
  { name: "smallest-acl", login: "least:pw@", fencing: false },
])("a transfer works once, and its taker can pass the lock on: $name", async ({ name, login, fencing }) => {
  const [giver, first, second] = [connect(login), connect(login), connect(login)];
  const resources = [`lock:${name}:1`, `lock:${name}:2`];
  const transfer = (await giver.acquire(resources, TTL_MS, { fencing })).detach();
  const lock = await first.takeOver(transfer, TTL_MS);
  for (const late of [second, first]) await expect(late.takeOver(transfer, TTL_MS)).rejects.toThrow(LockLostError);
  await giver.release(transfer);
  await lock.extend(TTL_MS);

  const next = await second.takeOver(lock.detach(), TTL_MS);
  expect(next.fencingToken).toBe(transfer.fencingToken);
  expect((await next.release()).kind).toBe("released");
  for (const resource of resources) await untilEverywhere(resource, null);
});

test("of workers that race for many transfers, one gets each lock", async () => {
  const [giver, ...workers] = [connect(), connect(), connect(), connect()] as const;
  const race = async (resource: string): Promise<void> => {
    const transfer = (await giver.acquire(resource, TTL_MS)).detach();
    await untilEverywhere(resource, transfer.token);
    const results = await Promise.allSettled(workers.map((worker) => worker.takeOver(transfer, TTL_MS)));
    const winners = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    expect(winners).toHaveLength(1);
    expect((await winners[0]?.release())?.kind).toBe("released");
  };
  await Promise.all(Array.from({ length: 20 }, (_, index) => race(`lock:race:${index}`)));
});
