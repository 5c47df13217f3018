import { type Lock, Redlock, type RedlockSettings } from "@/lib/engine/package";
import { startRedisServers, type TestServer } from "../servers/redis-server";
import { until } from "../until";

export const MARKER = "redlock:{guard}:losses";

/** A busy machine must not make a healthy node look silent. No other option is set. */
export const PATIENT = { nodeTimeoutMs: 2000 };

/** Servers for one test, each with its own folder for a snapshot, and clients of them. */
export async function startNodes(
  { onTestFinished }: { onTestFinished(end: () => Promise<void>): void },
  count: number,
  args: readonly string[] = [],
) {
  const started = await Promise.all(Array.from({ length: count }, () => startRedisServers(1, args)));
  const servers = started.flatMap((each) => each.servers) as [
    TestServer,
    TestServer,
    TestServer,
    TestServer,
    TestServer,
  ];
  const clients: Redlock[] = [];
  onTestFinished(async () => {
    await Promise.all(clients.map((client) => client.quit()));
    await Promise.all(started.map((each) => each.stop()));
  });
  function connect(nodes: readonly (TestServer | string)[] = servers, settings: RedlockSettings = {}): Redlock {
    const urls = nodes.map((node) => (typeof node === "string" ? node : node.url));
    const client = new Redlock(urls, { ...PATIENT, ...settings });
    clients.push(client);
    return client;
  }
  return { servers, connect };
}

export async function untilVoting(client: Redlock, count = client.nodes.length): Promise<void> {
  await until(() => client.status().filter(({ isVoting }) => isVoting).length === count, `${count} voting nodes`);
}

/** Acquires and releases, so that the client has voted on every node that is up. */
export async function lockOnce(client: Redlock, settings: RedlockSettings = {}): Promise<void> {
  const lock = await client.acquire(["warm-up"], 8000, { ...settings, retryCount: 0 });
  await (await lock.release()).settled();
}

/** Moves every time in the nodes' markers into the past, as if that long had gone by. */
export async function ageMarkers(servers: readonly TestServer[], ms: number): Promise<void> {
  for (const { client } of servers) {
    const fields = ((await client.get(MARKER)) ?? "").split("|");
    const aged = fields.map((field, index) => {
      if (index === 1) return Number(field) + 1;
      return index >= 3 && index <= 7 && field !== "0" ? Number(field) - ms : field;
    });
    await client.set(MARKER, aged.join("|"));
  }
}

export async function restartWithData(server: TestServer): Promise<void> {
  await server.client.save();
  await server.restart();
}

/** Acquires the lock with its keys only on the nodes other than `without`. */
export async function acquireWithout(
  client: Redlock,
  resource: string,
  ttlMs: number,
  without: readonly TestServer[],
): Promise<Lock> {
  for (const server of without) await server.client.set(resource, "in the way");
  const lock = await client.acquire([resource], ttlMs);
  // An extension waits behind the acquire on each node.
  await (await client.tryExtend(lock, 100)).settled();
  for (const server of without) await server.client.del(resource);
  return lock;
}
