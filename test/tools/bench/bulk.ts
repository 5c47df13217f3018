// What it costs to preview and force-expire many locks, beside a script that checks nothing but the value:
// `npm run bench -- bulk [--locks 3000] [--masters 3] [--values unique,constant]`

import { randomUUID } from "node:crypto";
import { BULK_ITEMS_MAX } from "@/lib/contract";
import { fingerprintOfBytes } from "@/lib/engine/redis";
import type { TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type Rig, startRig, withCleanup } from "./frameworks/rig";
import { type BenchRow, commandsDone, median, RELEASE, rounded } from "./support/bench";
import { benchWords, listOf, numberOf } from "./support/bench-words";

const TTL_MS = 3_600_000;
const SCRIPT_ROUNDS = 3;

/** The value of each lock, by name. */
type Locks = ReadonlyMap<string, string>;

/** @returns a row per kind of value and subject */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--locks", "--masters", "--values"]);
  const count = numberOf(given, "--locks", 3000);
  const rows: BenchRow[] = [];
  for (const values of listOf(given, "--values", ["unique", "constant"]))
    await withCleanup(async (defer) => {
      const rig = await startRig({ masters: numberOf(given, "--masters", 3), identifiesHolders: false }, defer);
      const names = Array.from({ length: count }, (_, index) => `lock:job:${index}`);
      const locks = new Map(names.map((name) => [name, values === "unique" ? randomUUID() : "locked"]));
      const own = await measure(rig, locks, () => forceExpire(rig, locks));
      // The console would otherwise add to the script's cost.
      await rig.runtime.console.shutdown();
      const scripts = [];
      for (let round = 0; round < SCRIPT_ROUNDS; round += 1)
        scripts.push(await measure({ servers: rig.servers }, locks, () => runScript(rig.servers, locks)));
      const scriptMs = median(scripts.map(({ cpuMsPerLock }) => cpuMsPerLock));
      const script = scripts.find(({ cpuMsPerLock }) => cpuMsPerLock === scriptMs);
      rows.push({ values, subject: "script", ...script, ratio: 1 });
      rows.push({ values, subject: "console", ...own, ratio: rounded(own.cpuMsPerLock / scriptMs) });
    });
  return rows;
}

async function measure(
  { servers, call }: Pick<Rig, "servers"> & Partial<Rig>,
  locks: Locks,
  remove: () => Promise<void>,
) {
  const { client } = servers[0] as TestServer;
  for (const server of servers)
    await server.client.pipeline([...locks].map(([name, value]) => ["set", name, value, "PX", `${TTL_MS}`])).exec();
  const countListed = async (): Promise<number | undefined> =>
    (await call?.("GET /locks", { query: { limit: 1 } }))?.total;
  await until(async () => ((await countListed()) ?? locks.size) === locks.size, "the list of locks", 60_000);
  await client.config("SET", "slowlog-log-slower-than", "100");
  await client.call("SLOWLOG", "RESET");
  const [commands, cpu, startedAt] = [await commandsDone(client), process.cpuUsage(), performance.now()];
  await remove();
  const [{ user, system }, tookMs] = [process.cpuUsage(cpu), performance.now() - startedAt];
  const commandsPerLock = rounded(((await commandsDone(client)) - commands) / locks.size);
  const slow = (await client.call("SLOWLOG", "GET", "128")) as [number, number, number][];
  for (const server of servers)
    if ((await server.client.exists(...locks.keys())) > 0) throw new Error("Some locks are left.");
  return {
    seconds: rounded(tookMs / 1000),
    cpuMsPerLock: rounded((user + system) / 1000 / locks.size, 3),
    commandsPerLock,
    slowestCommandMs: rounded(Math.max(0, ...slow.map(([, , microseconds]) => microseconds / 1000))),
  };
}

/** Previews all locks, and then confirms them, in requests of the size that the page sends. */
async function forceExpire({ call }: Rig, locks: Locks): Promise<void> {
  const all = [...locks].map(([resource, value]) => ({ resource, fingerprint: fingerprintOfBytes(value) }));
  const previewed = [];
  for (let from = 0; from < all.length; from += BULK_ITEMS_MAX) {
    const items = all.slice(from, from + BULK_ITEMS_MAX);
    const answer = await call("POST /locks/bulk/force-expire", {
      body: { items, statuses: "any", reason: "benchmark", dryRun: true },
    });
    previewed.push(items.map((item, index) => ({ ...item, holdId: answer.items[index]?.answer?.holdId })));
  }
  for (const items of previewed)
    await call("POST /locks/bulk/force-expire", { body: { items, statuses: "any", reason: "benchmark" } });
}

async function runScript(servers: readonly TestServer[], locks: Locks): Promise<void> {
  const names = [...locks.keys()];
  await Promise.all(
    servers.map(async ({ client }) => {
      const reads = names.flatMap((name) => [
        ["get", name],
        ["pttl", name],
      ]);
      const read = (await client.pipeline(reads).exec()) ?? [];
      await client.pipeline(names.map((name, at) => ["eval", RELEASE, "1", name, `${read[2 * at]?.[1]}`])).exec();
    }),
  );
}
