import { Cluster } from "ioredis";
import { Cluster as Cluster5 } from "ioredis-5";
import { expect, onTestFinished, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";
import { startRedisServers } from "../support/servers/redis-server";
import { until } from "../support/until";

test.each([
  ["ioredis 5", Cluster5],
  ["ioredis 6", Cluster as unknown as typeof Cluster5],
])(
  "instances share one connection to a Cluster of %s, follow its password and wait for a reconnect",
  async (_, Client) => {
    const started = await startRedisServers(1, ["--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1"]);
    onTestFinished(() => started.stop());
    const [server] = started.servers;
    if (server === undefined) throw new Error("no server");
    const { client: admin, port } = server;
    await admin.call("CLUSTER", "ADDSLOTS", ...Array.from({ length: 16_384 }, (_, slot) => slot));
    await until(async () => String(await admin.cluster("INFO")).includes("state:ok"), "the cluster to be up");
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
