import { afterAll, beforeAll } from "vitest";
import { bytesOfKey } from "@/lib/engine/core";
import { Guard, type GuardMode } from "@/lib/engine/redis";
import { createMasters } from "@/lib/masters";
import { lockNodeContract } from "../../support/engine/lock-node-contract";
import { LONG_MS } from "../../support/engine/lock-node-harness";
import { crowded } from "../../support/servers/crowded-node";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { runs } from "../../support/soak";
import { until } from "../../support/until";

let servers: TestServers;
beforeAll(async () => {
  servers = await startRedisServers(1);
});
afterAll(() => servers.stop());

function keyOf(resource: string): string | Buffer {
  const bytes = bytesOfKey(resource);
  return bytes === null ? resource : Buffer.from(bytes);
}

interface Case {
  readonly database: number;
  readonly mode: GuardMode;
  /** How requests travel: each in a call of its own, as they come, or in the middle of others. */
  readonly way: "uncoalesced" | "as they come" | "crowded";
}

/** CI has the first three, which have every database, mode and way. `npm run soak` has the rest. */
const CASES: readonly Case[] = [
  { database: 3, mode: "full", way: "as they come" },
  { database: 0, mode: "off", way: "crowded" },
  { database: 0, mode: "connection", way: "uncoalesced" },
  { database: 0, mode: "off", way: "as they come" },
  { database: 0, mode: "connection", way: "as they come" },
  { database: 3, mode: "full", way: "crowded" },
  { database: 3, mode: "full", way: "uncoalesced" },
];

for (const { database, mode, way } of CASES.slice(runs(0, 3), runs(3, CASES.length))) {
  lockNodeContract(
    `MasterNode in database ${database}, guard ${mode}, requests ${way},`,
    async () => {
      const [server] = servers.servers;
      if (server === undefined) throw new Error("no server");
      const { client } = server;
      await client.flushall();
      await client.select(database);
      // Wide, so that a busy machine is not mistaken for a hung server.
      const guard = new Guard({ mode, maxTtlMs: LONG_MS, members: ["a"] });
      const coalesce = way !== "uncoalesced";
      const [node] = createMasters([`${server.url}/${database}#a`], { nodeTimeoutMs: 5000, guard, coalesce });
      if (node === undefined) throw new Error("no node");
      await until(() => node.status().state === "up", "the node to be up");
      if (mode !== "off") await node.bootstrap();
      return {
        node: way === "crowded" ? crowded(node) : node,
        async set(resource, value, ttlMs) {
          if (ttlMs === null) await client.set(keyOf(resource), value);
          else await client.set(keyOf(resource), value, "PX", ttlMs);
        },
        async setForeign(resource) {
          await client.hset(keyOf(resource), "field", "value");
        },
        async get(resource) {
          const type = await client.type(keyOf(resource) as string);
          if (type === "none") return null;
          const remaining = await client.pttl(keyOf(resource));
          const value = type === "string" ? await client.get(keyOf(resource)) : null;
          return { value, remainingMs: remaining < 0 ? null : remaining };
        },
        async untilGone(resource) {
          await until(async () => (await client.exists(keyOf(resource))) === 0, `${resource} to expire`);
        },
        async forgetScripts() {
          await client.script("FLUSH");
        },
        forgetVotes:
          mode === "off"
            ? null
            : async () => {
                await client.flushall();
              },
        async dispose() {
          await node.close();
        },
      };
    },
    mode !== "off",
  );
}
