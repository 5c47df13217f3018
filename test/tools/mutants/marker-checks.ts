// The checks of `real-stage.ts` for the marker of the guard mode auto. Each returns what is broken, in words, or null.

import type { MarkedVote, Marker } from "@/lib/engine/core";
import { Guard } from "@/lib/engine/redis";
import { MARKER_KEY } from "@/lib/engine/redis/scripts/keys";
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
  readonly ttlMs?: number;
  before?(server: TestServer, nodes: Nodes): Promise<unknown>;
  lose(server: TestServer, nodes: Nodes): Promise<unknown>;
}

/** Two of three nodes have a lock, and one of them loses it. */
function mustHaveOneHolder({ ttlMs = TTL_MS, before, lose }: Loss): Promise<string | null> {
  return withNodes(4, async (nodes) => {
    const [a, b, c] = nodes.servers;
    const holder = nodes.connect([a, b, c]);
    await untilVoting(holder);
    await lockOnce(holder);
    await ageMarkers([a, b, c], 2 * HOUR_MS);
    await before?.(b, nodes);
    await acquireWithout(holder, LOCK, ttlMs, [c]);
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

  "a lock of an hour has no second holder two minutes after a flush": () =>
    mustHaveOneHolder({
      ttlMs: HOUR_MS,
      async lose(server, { servers, connect }) {
        await server.client.flushall();
        const finder = connect(servers.slice(0, 3));
        await untilVoting(finder);
        await lockOnce(finder);
        await ageMarkers([server], 120_000);
      },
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

  "a late admission does not end a newer quarantine": () =>
    withNodes(1, async ({ servers: [server], defer }) => {
      const guard = new Guard({ mode: "auto", maxTtlMs: TTL_MS, members: [] });
      const [node] = createMasters([server.url], { nodeTimeoutMs: 5000, guard });
      if (node === undefined) throw new Error("no node");
      defer(() => node.close());
      await untilNodeVotes(node);
      const readMarker = async (resource: string): Promise<Marker> => {
        const { marker }: MarkedVote = await node.acquire(request({ resources: [resource] }));
        if (marker === undefined) throw new Error("a vote has no marker");
        return marker;
      };
      const { id } = await readMarker("first");
      // An ID ends with the time of its loss, so it may take another millisecond to get a new one.
      await until(async () => (await server.client.flushall().then(() => readMarker("second"))).id !== id, "a new ID");
      node.autoGuard?.admit(id, { membership: 1, ids: [id] });
      return (await readMarker("third")).admission === null ? null : "a marker is admitted that nobody has read";
    }),

  "a drained node grants nothing with the default guard": () =>
    withNodes(1, async ({ servers: [server], connect }) => {
      const client = connect();
      await lockOnce(client);
      await server.client.set(MARKER_KEY, "ab|0|cd|60000|0|drain");
      return (await client.tryAcquire([LOCK], TTL_MS)).kind === "acquired" ? "a drained node votes" : null;
    }),
} as const satisfies Readonly<Record<string, () => Promise<string | null>>>;
