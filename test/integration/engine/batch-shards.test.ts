import { Redis } from "ioredis";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { Connection, type Reply } from "@/lib/engine/redis/connection/connection";
import { VERB } from "@/lib/engine/redis/scripts/verbs";
import { Batcher } from "@/lib/engine/redis/voting/batch";
import { Item } from "@/lib/engine/redis/voting/items";
import { acquireOf, scriptCalls, token, upTo } from "../../support/engine/batch-requests";
import { MasterWorld } from "../../support/engine/test-master";
import { freePort } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const world = new MasterWorld();
afterEach(() => world.clear());

/** @returns a function that acquires 20 resources in one turn */
async function connect(url: string, isSingleServer: boolean): Promise<(prefix: string) => Promise<Reply[]>> {
  const connection = new Connection({
    createClient: (options) => new Redis(url, options),
    silentAfterMs: () => 5000,
    onConnect: (send) => send("SCRIPT", "LOAD", VERB.acquire.script.source),
    onChange: () => {},
  });
  onTestFinished(() => connection.close());
  await until(() => connection.isOpen, "the connection");
  const replies: Reply[] = [];
  const batcher = new Batcher({
    connection,
    guard: { auto: undefined, wordsOfVote: () => ({ keys: [], args: [0, "off"] }) },
    notAfter: () => 0,
    coalesce: true,
    isSingleServer: () => isSingleServer,
    onReply: (_item, _index, reply) => replies.push(reply),
  });
  return async (prefix) => {
    for (const index of upTo(20))
      batcher.add(new Item(VERB.acquire, acquireOf(`${prefix}${index}`, index), { vote: () => {} }), 0);
    await until(() => replies.length >= 20, "all replies");
    return replies.splice(0);
  };
}

const GRANTED = Array(20).fill({ kind: "answer", value: 0 });

test("an endpoint that may be a sharding proxy gets one command per lock", async () => {
  const server = await world.server();
  const acquire = await connect(server.url, false);
  expect(await acquire("a")).toEqual(GRANTED);
  expect(await scriptCalls(server)).toBe(20);
});

test("a batch refused for its hash slots fails no request and is the last batch", async () => {
  const { url, client } = await world.server("--cluster-enabled", "yes", "--cluster-port", String(await freePort()));
  await client.call("CLUSTER", "ADDSLOTS", ...upTo(16_384));
  await until(async () => (await client.cluster("INFO")).includes("cluster_state:ok"), "the cluster", 20_000);
  const acquire = await connect(url, true);
  expect(await acquire("a")).toEqual(GRANTED);
  expect(await acquire("b")).toEqual(GRANTED);
  expect(await client.get("a19")).toBe(token(19));
  expect(await client.info("errorstats")).toContain("CROSSSLOT:count=1\r");
});
