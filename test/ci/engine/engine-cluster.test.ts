import { once } from "node:events";
import { Cluster } from "ioredis";
import { Cluster as Cluster5 } from "ioredis-5";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

async function startMember(): Promise<TestServer> {
  const started = await startRedisServers(1, ["--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1"]);
  onTestFinished(() => started.stop());
  const [server] = started.servers;
  if (server === undefined) throw new Error("no server");
  return server;
}

/** A cluster of one member. */
async function startCluster(): Promise<TestServer> {
  const server = await startMember();
  await server.client.call("CLUSTER", "ADDSLOTS", ...Array.from({ length: 16_384 }, (_, slot) => slot));
  await until(async () => String(await server.client.cluster("INFO")).includes("state:ok"), "the cluster to be up");
  return server;
}

test("a Cluster locks without the restart guard, and causes one warning", async () => {
  const { port } = await startCluster();
  const redlock = new Redlock([new Cluster([{ host: "127.0.0.1", port }])], { nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  const codes: string[] = [];
  redlock.on("warning", ({ code }) => codes.push(code));
  for (const resource of ["one", "two"]) await redlock.acquire([resource], 30_000);
  expect(codes).toEqual(["unguarded"]);
});

const CLIENTS = [
  ["ioredis 5", Cluster5],
  ["ioredis 6", Cluster as unknown as typeof Cluster5],
] as const;

test.each(CLIENTS)(
  "the engine follows a Cluster of %s to another cluster while the old one stays up",
  async (_, Client) => {
    const [old, next] = await Promise.all([startCluster(), startCluster()]);
    const startup = { host: "127.0.0.1", port: old.port };
    const cluster = new Client([startup]).on("error", () => {});
    const redlock = new Redlock([cluster], { nodeTimeoutMs: 5000 });
    onTestFinished(() => redlock.quit());
    await Promise.all([redlock.acquire(["before"], 30_000), cluster.ping()]);
    startup.port = next.port;
    cluster.disconnect(true);
    await once(cluster, "ready");
    const { value } = await redlock.acquire(["after"], 30_000);
    expect([await old.client.get("after"), await next.client.get("after")]).toEqual([null, value]);
  },
);

test.each(CLIENTS)(
  "instances share one connection to a Cluster of %s, follow its password and wait for a reconnect",
  async (_, Client) => {
    const { client: admin, port } = await startCluster();
    await admin.config("SET", "requirepass", "first");
    const cluster = new Client([{ host: "127.0.0.1", port }], {
      redisOptions: { password: "first", keyPrefix: "app:" },
    });
    cluster.on("error", () => {});
    const instances = Array.from({ length: 5 }, () => new Redlock([cluster], { nodeTimeoutMs: 5000 }));
    onTestFinished(async () => void (await Promise.all(instances.map((redlock) => redlock.quit()))));
    await Promise.all(instances.map((redlock, index) => redlock.acquire([`key:${index}`], 30_000)));
    expect(String(await admin.client("LIST")).match(/cmd=eval/g)).toHaveLength(1);

    await admin.config("SET", "requirepass", "second");
    Object.assign(cluster.options.redisOptions ?? {}, { password: "second" });
    await admin.call("CLIENT", "KILL", "TYPE", "normal");
    await instances[0]?.acquire(["rotated"], 30_000);
    expect(await admin.exists("app:rotated")).toBe(1);

    const waiting = new Redlock([cluster], { retryCount: 0 });
    instances.push(waiting);
    const disconnect = async (): Promise<void> => {
      await admin.call("CLIENT", "KILL", "TYPE", "normal");
      await until(() => waiting.status()[0]?.isVoting === false, "the cluster to disconnect");
    };
    await disconnect();
    const lock = await waiting.acquire(["waited"], 60_000);
    await disconnect();
    await lock.extend(600_000);
    expect(await admin.pttl("app:waited")).toBeGreaterThan(60_000);
  },
);

test.each(CLIENTS)("the connections to two shards close when a Cluster of %s disconnects", async (_, Client) => {
  const [first, second] = await Promise.all([startMember(), startMember()]);
  const askBoth = async (command: string, subcommand: string) =>
    String(await Promise.all([first, second].map(({ client }) => client.call(command, subcommand))));
  await first.client.call("CLUSTER", "ADDSLOTS", 0);
  await second.client.call("CLUSTER", "ADDSLOTS", ...Array.from({ length: 16_383 }, (_, slot) => slot + 1));
  await first.client.call("CLUSTER", "MEET", "127.0.0.1", second.port);
  await expect.poll(() => askBoth("CLUSTER", "INFO"), { timeout: 20_000 }).not.toContain("state:fail");
  const cluster = new Client([{ host: "127.0.0.1", port: first.port }]);
  const redlock = new Redlock([cluster], { nodeTimeoutMs: 5000 });
  onTestFinished(() => redlock.quit());
  const [lock] = await Promise.all([redlock.acquire("report", 60_000), cluster.ping()]);
  cluster.disconnect();
  const listConnections = async () => (await askBoth("CLIENT", "LIST")).match(/\bid=/g);
  await expect.poll(listConnections, { timeout: 15_000 }).toHaveLength(2);
  expect(await lock.release()).toMatchObject({ kind: "released" });
});

test.each(CLIENTS)(
  "a Cluster of %s that is closed during an outage stays closed until it connects",
  async (_, Client) => {
    const server = await startCluster();
    const cluster = new Client([{ host: "127.0.0.1", port: server.port }]).on("error", () => {});
    const redlock = new Redlock([cluster], { nodeTimeoutMs: 5000 });
    onTestFinished(() => redlock.quit());
    await redlock.using("before", 30_000, () => cluster.ping());
    await server.kill();
    const isVoting = () => redlock.status()[0]?.isVoting === true;
    await until(() => cluster.status === "reconnecting" && !isVoting(), "the outage");
    cluster.disconnect();
    // ioredis 5 does not end here, so the engine notices only when it has reconnected.
    if (Client !== Cluster5) await until(isVoting, "the engine to rest");
    await server.restart();
    await until(async () => String(await server.client.cluster("INFO")).includes("state:ok"), "the cluster to be up");
    await until(isVoting, "the engine to rest or reconnect");
    const listConnections = async () => String(await server.client.client("LIST")).match(/\bid=/g);
    await expect.poll(listConnections, { timeout: 15_000 }).toHaveLength(1);
    await cluster.connect();
    const { value } = await redlock.acquire("after", 30_000);
    expect(await server.client.get("after")).toBe(value);
  },
);
