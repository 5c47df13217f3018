import { randomUUID } from "node:crypto";
import { Redis } from "ioredis";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/package";
import { startConsoleForFile } from "../../support/console/api-console";
import { PATIENT, readCluster, readHolds, readIssues } from "../../support/console/maintenance";
import { startRedisServers, type TestServer, type TestServers } from "../../support/servers/redis-server";
import { type TestSentinel, TestSentinels, untilReady } from "../../support/servers/sentinels";
import { until } from "../../support/until";

const LOCK = "job:payroll";
const DOUBLE_HELD = ["job:old-first", "job:new-first"];
const sentinels = new TestSentinels();
const started: TestServers[] = [];
let [master, replica, sentinel] = [] as unknown as [TestServer, TestServer, TestSentinel];

async function start(args: readonly string[]): Promise<TestServer> {
  const servers = await startRedisServers(1, [...args, "--repl-diskless-sync-delay", "0"]);
  started.push(servers);
  return servers.servers[0] as TestServer;
}

afterAll(async () => {
  await sentinels.stop();
  await Promise.all(started.map((servers) => servers.stop()));
});
startConsoleForFile(async (env) => {
  master = await start([]);
  replica = await start(["--replicaof", `127.0.0.1 ${master.port}`]);
  await until(async () => (await replica.client.info("replication")).includes("master_link_status:up"), "the replica");
  [sentinel] = (await sentinels.start("mymaster", [master])) as [TestSentinel];
  await untilReady([sentinel], "mymaster");
  env.REDLOCK_NODES = `sentinel://127.0.0.1:${sentinel.port}/mymaster#a`;
  env.REDLOCK_KEY_PATTERNS = "job:*";
});

test("a planned failover is a gap for as long as two masters grant the lock", { timeout: 90_000 }, async () => {
  const from = Date.now();
  const log: { server: TestServer; from: number; until: number }[] = [];
  let isOver = false;
  const contend = async (server: TestServer): Promise<void> => {
    while (!isOver) {
      const reply = await server.client.set(LOCK, randomUUID(), "PX", 1000, "NX").catch(() => null);
      const at = Date.now();
      await until(() => Date.now() >= at + 100, "the work");
      if (reply !== "OK") continue;
      log.push({ server, from: at, until: Date.now() });
      await server.client.del(LOCK).catch(() => {});
    }
  };
  const clients = Promise.all([master, replica].map(contend));
  await expect.poll(async () => (await readHolds(LOCK, from)).holds.length, PATIENT).toBeGreaterThan(0);
  await expect.poll(() => sentinel.client.call("SENTINEL", "FAILOVER", "mymaster").catch(String), PATIENT).toBe("OK");
  const onNew = () => log.filter(({ server }) => server === replica);
  await expect.poll(async () => (await readCluster()).nodes[0]?.faults.join(), PATIENT).toMatch(/^Failover in/);
  expect(await readIssues()).toContainEqual(expect.objectContaining({ nodes: ["a"] }));
  const announced = onNew().length;
  await until(() => onNew().length >= announced + 20, "more holds on the new master");
  // One client of the engine is still on the old master, and another already on the new one.
  const [stale, moved] = [master, replica].map(({ port }) => new Redis(port, "127.0.0.1")) as [Redis, Redis];
  const [one, other] = [stale, moved].map((client, at) => new Redlock([client], { clientName: `worker-${at}` }));
  onTestFinished(async () => void (await Promise.allSettled([one?.quit(), other?.quit()])));
  const untilProven = (name: string) =>
    expect
      .poll(async () => (await readHolds(name, from)).holds.some(({ provenFrom }) => provenFrom), PATIENT)
      .toBe(true);
  await other?.acquire(["job:new-first"], 60_000);
  await untilProven("job:new-first");
  const unseen = await Promise.all(DOUBLE_HELD.map((name) => one?.acquire([name], 60_000)));
  await other?.acquire(["job:old-first"], 60_000);
  await untilProven("job:old-first");
  const acquired = onNew().length;
  await until(() => onNew().length >= acquired + 10, "both to work");
  // The Sentinel would do this after some more seconds.
  await master.client.replicaof("127.0.0.1", replica.port);
  const demotedAt = Date.now();
  isOver = true;
  await clients;

  const doubles = log.filter(
    (hold) => hold.server === master && onNew().some((other) => other.from < hold.until && hold.from < other.until),
  );
  expect(doubles.length).toBeGreaterThan(0);
  const findGap = async () => (await readHolds(LOCK, from)).gaps.find(({ reason }) => reason);
  await expect
    .poll(async () => (await findGap())?.until ?? 0, PATIENT)
    .toBeGreaterThanOrEqual((doubles.at(-1)?.from ?? 0) - 50);
  const gap = await findGap();
  expect(gap?.reason).toContain("two clients may have held the lock");
  expect(gap?.from).toBeLessThanOrEqual(onNew()[0]?.from ?? 0);
  expect(gap?.until).toBeLessThan(demotedAt + 5000);
  expect((await readHolds(LOCK, from)).serverEvents).toMatchObject([{ kind: "failover", nodes: ["a"] }]);

  await Promise.allSettled(unseen.map((lock) => lock?.release()));
  stale.options.port = replica.port;
  await master.client.call("CLIENT", "KILL", "TYPE", "normal");
  await master.client.call("CLIENT", "KILL", "TYPE", "pubsub");
  for (const name of DOUBLE_HELD)
    await expect
      .poll(async () => (await readHolds(name, from)).overlaps, PATIENT)
      .toMatchObject([{ certainty: "fact", cause: { kind: "failover" } }]);
});
