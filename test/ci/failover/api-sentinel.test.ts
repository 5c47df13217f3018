import { afterAll, expect, test } from "vitest";
import { acquireAnswerSchema } from "@/lib/api/actions";
import { clusterSchema, historySchema, isServerEvent } from "@/lib/contract";
import { callApi, dataOf } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { startRedisServers } from "../../support/servers/redis-server";
import { TestSentinels, untilReady } from "../../support/servers/sentinels";
import { until } from "../../support/until";

// One of three masters is behind Sentinels, which replace it.

const TTL_MS = 2000;
const sentinels = new TestSentinels();
const started: Awaited<ReturnType<typeof startRedisServers>>[] = [];
const start = async (count: number, args: readonly string[] = []) => {
  const servers = await startRedisServers(count, args);
  started.push(servers);
  return servers.servers;
};

afterAll(async () => {
  await sentinels.stop();
  await Promise.all(started.map((servers) => servers.stop()));
});
startConsoleForFile(async (env) => {
  const [master, ...others] = await start(3);
  if (master === undefined) throw new Error("no master");
  await start(1, ["--replicaof", `127.0.0.1 ${master.port}`, "--repl-diskless-sync-delay", "0"]);
  const group = await sentinels.start("mymaster", [master, master, master]);
  await untilReady(group, "mymaster");
  const hosts = group.map(({ port }) => `127.0.0.1:${port}`).join(",");
  env.REDLOCK_NODES = `sentinel://${hosts}/mymaster#a ${others.map(({ url }, index) => `${url}#${"bc"[index]}`).join(" ")}`;
  env.REDLOCK_GUARD = "full";
  env.REDLOCK_MAX_TTL_MS = String(TTL_MS);
});

const cluster = () => dataOf(callApi("cluster"), clusterSchema);
const nodeA = async () => (await cluster()).nodes[0];

test("a failover is shown with the new address, and the node has no vote until every lock has expired", async () => {
  await until(async () => (await cluster()).voting === 3, "all nodes to vote");
  const [master, replica] = [started[0]?.servers[0], started[1]?.servers[0]];
  expect(await nodeA()).toMatchObject({ address: `127.0.0.1:${master?.port}`, sentinelName: "mymaster" });
  await master?.kill();
  // Sentinel also ends the connections to the new master once, and meanwhile the node is unreachable.
  let seen: Awaited<ReturnType<typeof nodeA>>;
  const isQuarantined = async () => {
    seen = await nodeA();
    return seen?.condition === "quarantined" && seen.quarantineReason !== null;
  };
  await until(isQuarantined, "the quarantine");
  expect(seen).toMatchObject({
    address: `127.0.0.1:${replica?.port}`,
    voting: false,
    quarantineReason: expect.stringMatching(/was replaced/),
  });
  let votes: readonly string[] = [];
  const hasVoted = async () => {
    const body = { resources: [`r:${Date.now()}`], ttlMs: TTL_MS };
    const answer = await dataOf(callApi("locks", { method: "POST", body }), acquireAnswerSchema);
    votes = answer.votes.map(({ vote }) => vote);
    return votes[0] === "quarantined" || votes[0] === "granted";
  };
  await until(hasVoted, "an answer of the new master");
  expect(votes).toEqual(["quarantined", "granted", "granted"]);
  expect(await replica?.client.keys("r:*")).toEqual([]);
  await until(async () => (await cluster()).voting === 3, "the node to vote again");
  const readEvents = async () => (await dataOf(callApi("history"), historySchema)).events.filter(isServerEvent);
  const primaries = [{ from: `127.0.0.1:${master?.port}`, to: `127.0.0.1:${replica?.port}` }];
  await expect.poll(readEvents, { timeout: 20_000 }).toMatchObject([{ kind: "failover", primaries }]);
});
