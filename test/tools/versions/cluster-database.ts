import { once } from "node:events";
import { Cluster } from "ioredis";
import { requestRelease } from "@/lib/api/actions/removal/request-release";
import { Redlock } from "@/lib/engine/redis";
import { inputOf } from "../../support/fakes/action-input";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { everywhere, same } from "./main-job";
import type { ServerVersion } from "./operators-page";
import { NODE_TIMEOUT_MS, onStage, type Stage } from "./stage";

const DATABASE = 2;
const RESOURCE = "orders:cluster";

/**
 * An application whose ioredis Cluster asks for another database than 0. Valkey 9 grants it. Other servers refuse it, and ioredis stays in database 0.
 * The console must know the application's clients in either case.
 */
export function tryClusterDatabase(program: string, { name, version }: ServerVersion): Promise<void> {
  const hasDatabases = name === "Valkey" && Number.parseInt(version, 10) >= 9;
  const serverArgs = ["--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1"];
  if (hasDatabases) serverArgs.push("--cluster-databases", "16");
  const database = hasDatabases ? `/${DATABASE}` : "";
  const env = { REDLOCK_GUARD: "off" };
  return onStage({ program, nodes: ["a"], serverArgs, database, env, prepare: assignSlots }, tryClients);
}

/** Makes a cluster of one member. */
async function assignSlots(servers: readonly TestServer[]): Promise<void> {
  await everywhere(servers, async (client) => {
    await client.call("CLUSTER", "ADDSLOTS", ...Array.from({ length: 16_384 }, (_, slot) => slot));
    await until(async () => String(await client.cluster("INFO")).includes("state:ok"), "the cluster to be up");
  });
}

async function tryClients({ servers, console }: Stage): Promise<void> {
  const connect = (): Redlock => {
    const clusters = servers.map(({ port }) =>
      new Cluster([{ host: "127.0.0.1", port }], { redisOptions: { db: DATABASE } }).on("error", () => {}),
    );
    return new Redlock(clusters, { nodeTimeoutMs: NODE_TIMEOUT_MS, retryCount: -1 });
  };
  const [holder, waiter] = [connect(), connect()];
  const detail = () => console.cluster.inventory.lookup.detail(RESOURCE);
  try {
    const lock = await holder.acquire([RESOURCE], 60_000, { label: "invoice" });
    void once(lock.signal, "abort").then(() => lock.release());
    await until(async () => (await detail()).holding?.label === "invoice", "the label to be shown");
    const next = waiter.acquire([RESOURCE], 60_000).catch(() => null);
    await until(async () => (await detail()).waiters.count === 1, "the waiter to be shown");
    const body = { fingerprint: (await detail()).holder?.fingerprint ?? "", reason: "a test", waitMs: 5000 };
    const { outcome } = await requestRelease.run(inputOf({ resource: RESOURCE }, body), console);
    same(outcome, "released", "the release request");
    await next;
  } finally {
    await Promise.all([holder.quit(), waiter.quit()]);
  }
}
