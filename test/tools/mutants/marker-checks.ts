// The checks of `real-stage.ts` for the marker of the guard mode auto. Each returns what is broken, in words, or null.

import { asToken, type LockNode, type Reclaim } from "@/lib/engine/core";
import { Guard } from "@/lib/engine/redis";
import { counterKey, MARKER_KEY, queueKeys } from "@/lib/engine/redis/scripts/keys";
import { createMasters } from "@/lib/masters";
import {
  acquireWithout,
  ageMarkers,
  lockOnce,
  MARKER,
  startNodes,
  untilVoting,
} from "../../support/engine/default-guard";
import { request, untilVoting as untilNodeVotes } from "../../support/engine/test-master";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";

const LOCK = "lock:payroll";
const TTL_MS = 60_000;
const HOUR_MS = 3_600_000;
const OTHER = asToken("f".repeat(40));
const WAITER = { waiter: "w-1", since: null, round: 1, aliveForMs: TTL_MS, handOverMs: 500 };

type Nodes = Awaited<ReturnType<typeof startNodes>> & { readonly defer: (end: () => Promise<unknown>) => void };

async function withNodes(count: number, play: (nodes: Nodes) => Promise<string | null>): Promise<string | null> {
  const ends: (() => Promise<unknown>)[] = [];
  const defer = (end: () => Promise<unknown>): void => void ends.unshift(end);
  const args = ["--maxmemory-policy", "allkeys-lru", "--repl-diskless-sync-delay", "0"];
  try {
    return await play({ ...(await startNodes({ onTestFinished: defer }, count, args)), defer });
  } finally {
    for (const end of ends) await end();
  }
}

interface Loss {
  before?(server: TestServer, nodes: Nodes): Promise<unknown>;
  lose(server: TestServer, nodes: Nodes): Promise<unknown>;
}

/** Two of three nodes have a lock, and one of them loses it. */
function mustHaveOneHolder({ before, lose }: Loss): Promise<string | null> {
  return withNodes(4, async (nodes) => {
    const [a, b, c] = nodes.servers;
    const holder = nodes.connect([a, b, c]);
    await untilVoting(holder);
    await lockOnce(holder);
    await ageMarkers([a, b, c], 2 * HOUR_MS);
    await before?.(b, nodes);
    await acquireWithout(holder, LOCK, TTL_MS, [c]);
    await holder.quit();
    await lose(b, nodes);
    if ((await b.client.exists(LOCK)) === 1) throw new Error("the node has not lost the key");
    const second = nodes.connect([a, b, c]);
    await untilVoting(second);
    const { kind } = await second.tryAcquire([LOCK], TTL_MS);
    return kind === "acquired" ? "the lock has two holders" : null;
  });
}

/** The marker stays, so only the count of evictions shows the loss. */
async function evictLock({ client }: TestServer): Promise<void> {
  await client.config("SET", "maxmemory-policy", "volatile-lru", "maxmemory", 1);
  await until(async () => (await client.exists(LOCK)) === 0, "the eviction");
  await client.config("SET", "maxmemory", 0);
}

/** Makes `replica` a copy of `primary`, and then a master again. */
async function copy(primary: TestServer, replica: TestServer): Promise<void> {
  await replica.client.replicaof("127.0.0.1", primary.port);
  await until(async () => (await replica.client.info("replication")).includes("link_status:up"), "the copy");
  await replica.client.replicaof("NO", "ONE");
}

interface Restarted {
  readonly node: LockNode;
  readonly server: TestServer;
  /** @returns whether the node has `LOCK` for the holder afterward */
  reclaim(overrides?: Partial<Reclaim>): Promise<boolean>;
}

/** Plays on one node in its grace period. The requests take milliseconds of its two seconds. */
function afterRestart(play: (restarted: Restarted) => Promise<string | null>): Promise<string | null> {
  return withNodes(1, async ({ servers: [server], defer }) => {
    const guard = new Guard({ mode: "auto", maxTtlMs: TTL_MS, members: [] });
    const [node] = createMasters([server.url], { nodeTimeoutMs: 5000, guard });
    if (node === undefined) throw new Error("no node");
    defer(() => node.close());
    await untilNodeVotes(node);
    await node.readFence();
    await node.restoreFence({ fence: 0, isGuess: false, isCancelled: () => false });
    return play({
      node,
      server,
      async reclaim(overrides) {
        const reclaim = { ttlMs: TTL_MS, mayWrite: true, fence: null, replaced: [], ...overrides };
        const [answer] = (await node.autoGuard?.check([{ resources: [LOCK], token: request().token, reclaim }])) ?? [];
        return answer?.kind === "extended";
      },
    });
  });
}

export const MARKER_CHECKS = {
  "a restart from an old snapshot gives no second holder": () =>
    mustHaveOneHolder({ before: ({ client }) => client.save(), lose: (server) => server.restart() }),

  "an eviction gives no second holder": () => mustHaveOneHolder({ lose: evictLock }),

  "a flush gives no second holder": () => mustHaveOneHolder({ lose: ({ client }) => client.flushall() }),

  "a node that was a replica gives no second holder": () =>
    mustHaveOneHolder({
      before: (server, { servers }) => copy(server, servers[3]),
      lose: (server, { servers }) => copy(servers[3], server),
    }),

  "a process that knows the marker finds a flush": () =>
    withNodes(3, async ({ servers, connect }) => {
      const [a, b] = servers;
      // Without an eviction policy, a vote only compares the marker's version.
      for (const { client } of servers) await client.config("SET", "maxmemory-policy", "noeviction");
      const client = connect();
      await untilVoting(client);
      for (let round = 0; round < 3; round += 1) await lockOnce(client);
      await a.client.set(LOCK, "the first holder", "PX", TTL_MS);
      await b.client.flushall();
      return (await client.tryAcquire([LOCK], TTL_MS)).kind === "acquired" ? "the lock has two holders" : null;
    }),

  "an empty restart of the only node is no first use": () =>
    withNodes(1, async ({ servers: [server], connect }) => {
      const client = connect();
      (await client.acquire([LOCK], TTL_MS)).detach();
      await server.restart();
      await until(async () => (await server.client.exists(MARKER)) === 1, "the client to find the restart");
      return (await client.tryAcquire([LOCK], TTL_MS)).kind === "acquired" ? "the lock has two holders" : null;
    }),

  "a restarted node writes nothing but reclaims in its grace period": () =>
    afterRestart(async ({ node, server }) => {
      await server.client.set("transferred", OTHER);
      const proposal = { fence: 1, limit: 2 };
      const batch = ["a", "b", "c", "d"].map((name) => request({ resources: [name] }));
      const votes = [
        await node.acquire(request()),
        await node.acquire(request({ resources: ["fenced"], proposal })),
        await node.acquire(request({ resources: ["fair"], queue: WAITER })),
        await node.extend({ ...request({ resources: ["transferred"] }), replaces: [OTHER] }),
        ...(await Promise.all(batch.map((each) => node.acquire(each)))),
      ];
      const kinds = new Set(votes.map(({ kind }) => kind));
      return kinds.size === 1 && kinds.has("quarantined") ? null : `it voted ${[...kinds]}`;
    }),

  "a reclaim writes only in the grace period, and only if it may": () =>
    afterRestart(async ({ server, reclaim }) => {
      if (await reclaim({ mayWrite: false })) return "a holder that may not reclaim has the key";
      await ageMarkers([server], HOUR_MS);
      return (await reclaim()) ? "a late holder has the key" : null;
    }),

  "a reclaim replaces only a token that it took over, or that a waiter was handed": () =>
    afterRestart(async ({ server: { client }, reclaim }) => {
      await client.set(LOCK, OTHER, "PX", TTL_MS);
      if (await reclaim()) return "another holder's key was replaced";
      if (!(await reclaim({ replaced: [OTHER] }))) return "the transfer's token stayed";
      await client.hset(String(queueKeys(LOCK)[1]), "waiter", `${OTHER}|0|${TTL_MS}|1`);
      await client.set(LOCK, OTHER, "PX", HOUR_MS);
      if (await reclaim()) return "a fair lock's holder lost its key";
      await client.set(LOCK, OTHER, "PX", TTL_MS);
      return (await reclaim()) ? null : "a waiter kept the key";
    }),

  "a reclaim restores the TTL and the fence": () =>
    afterRestart(async ({ server: { client }, reclaim }) => {
      await client.set(LOCK, request().token, "PX", TTL_MS);
      await reclaim({ ttlMs: HOUR_MS, fence: 77 });
      if ((await client.pttl(LOCK)) <= TTL_MS) return "the key keeps the snapshot's TTL";
      return (await client.get(String(counterKey(LOCK)))) === "77" ? null : "the counter is below the holder's fence";
    }),

  "a drained node grants nothing with the default guard": () =>
    withNodes(1, async ({ servers: [server], connect }) => {
      const client = connect();
      await lockOnce(client);
      await server.client.set(MARKER_KEY, "ab|0|cd|60000|0|drain");
      return (await client.tryAcquire([LOCK], TTL_MS)).kind === "acquired" ? "a drained node votes" : null;
    }),
} as const satisfies Readonly<Record<string, () => Promise<string | null>>>;
