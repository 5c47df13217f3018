// A few locks in a large, busy cache on one server, with a page open and a script that polls the list:
// `npm run bench -- cache [--variants own,shared,refused,quiet] [--rows start,load,new,expiries] [--keys 3000000] [--seconds 300]
//   [--scan-wait 300] [--wait 120] [--runs 1] [--console FOLDER] [--before FOLDER]`
// The rows `ready,flush,rule,starved,request,queues` each have a server of their own, and take `--names numbers,hashes,slugs,django,laravel`.
// `--cpu 25` is the percentage of a core that the console gets in `starved`.

import { randomBytes, randomUUID } from "node:crypto";
import { get } from "node:http";
import { createInterface } from "node:readline";
import type { Redis } from "ioredis";
import { type HoldList, type IncidentList, type LockList, resourceIdOf } from "@/lib/contract";
import type { RunningConsole } from "../../support/console/console";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type BenchRow, median, rounded, serverCpuSeconds, sleep } from "./support/bench";
import {
  alternateBuilds,
  countCommands,
  during,
  measureCpuPercent,
  readUsage,
  startMeasuredConsole,
  startProgram,
} from "./support/bench-cost";
import { readPlainly } from "./support/bench-mirror";
import { benchWords, listOf, numberOf } from "./support/bench-words";
import { CASES, runCase } from "./support/cache-cases";

const CACHE = "shop:item";
const OWN = { known: "shop:lock:export:*", unknown: "billing:lock:invoice:*", writesPerSecond: 5000, tracks: true };
const VARIANTS: Readonly<Record<string, typeof OWN>> = {
  own: OWN,
  shared: { ...OWN, known: `${CACHE}:*:lock`, unknown: `${CACHE}:*:sync:lock` },
  refused: { ...OWN, tracks: false },
  quiet: { ...OWN, writesPerSecond: 0 },
};
const ROWS = ["start", "load", "new", "expiries"];
const JOBS = "bull:mail:*:lock";
/** One lock alone could be at the very beginning of a scan. */
const OLD_LOCKS = 10;
const SAMPLES = 5;
const HOUR_MS = 3_600_000;
const POLL_MS = 2000;
/** The console chooses what to track from the first seconds of traffic. */
const WARM_UP_MS = 8000;

interface Setup {
  readonly server: TestServer;
  readonly variant: typeof OWN;
  readonly rows: readonly string[];
  readonly forMs: number;
  readonly scanWaitMs: number;
  readonly waitMs: number;
}

function listNames(family: string, count: number, from = 0): string[] {
  return Array.from({ length: count }, (_, index) => family.replace("*", String(from + index)));
}

function acquire(client: Redis, names: readonly string[], ttlMs: number): Promise<unknown> {
  const createToken = (name: string): string =>
    name.startsWith("bull:") ? `${randomUUID()}:1` : randomBytes(16).toString("hex");
  return Promise.all(names.map((name) => client.set(name, createToken(name), "PX", ttlMs)));
}

/** @returns seconds from `since` until the condition holds; infinite after `limitMs` */
async function timeUntil(condition: () => boolean, limitMs: number, since = performance.now()): Promise<number> {
  while (!condition()) {
    if (performance.now() - since > limitMs) return Number.POSITIVE_INFINITY;
    await sleep(20);
  }
  return rounded((performance.now() - since) / 1000, 2);
}

/** The page and the script. Waits only look at what these have received, since more requests would change the load. */
function startViewing(running: RunningConsole) {
  const shown = new Set<string>();
  const path = "/api/v1/events?limit=100&figures=slow&with=alerts,causes,families,review";
  const stream = get(running.url + path, (input) => {
    const lines = createInterface({ input }).on("error", () => undefined);
    lines.on("line", (line) => {
      if (!line.startsWith("data: ")) return;
      const { locks, changed, families } = JSON.parse(line.slice("data: ".length));
      for (const { resource, family } of locks ?? changed ?? families ?? []) shown.add(resource ?? family);
    });
  });
  let isScanned = false;
  let polled: Promise<void> = Promise.resolve();
  const timer = setInterval(() => {
    polled = running.get<LockList>("/api/v1/locks?limit=100").then(({ scan }) => {
      isScanned ||= scan.complete === scan.n;
    });
  }, POLL_MS);
  return {
    shows: (name: string): boolean => shown.has(name),
    isScanned: (): boolean => isScanned,
    async stop(): Promise<void> {
      clearInterval(timer);
      stream.destroy();
      await polled;
    },
  };
}

async function measureLoad({ server, forMs }: Setup, running: RunningConsole): Promise<BenchRow> {
  const [redisCpuPercent, consoleCpuPercent] = await Promise.all([
    measureCpuPercent(() => serverCpuSeconds(server.client), forMs),
    measureCpuPercent(async () => (await readUsage(running)).cpuSeconds, forMs),
  ]);
  return { redisCpuPercent, consoleCpuPercent };
}

async function measureNew(
  { server: { client }, variant, waitMs }: Setup,
  shows: (name: string) => boolean,
): Promise<BenchRow> {
  let id = 1000;
  const timer = setInterval(() => {
    const names = listNames(variant.unknown, 1, id++);
    void acquire(client, names, 10_000)
      .then(() => sleep(100))
      .then(() => client.del(names));
  }, 200);
  const family = timeUntil(() => shows(variant.unknown), waitMs).finally(() => clearInterval(timer));
  const locks = listNames(variant.known, SAMPLES, OLD_LOCKS).map(async (name, index) => {
    await sleep(730 * index);
    await acquire(client, [name], HOUR_MS);
    const seconds = await timeUntil(() => shows(name), waitMs);
    await client.del(name);
    return seconds;
  });
  return { newLockSeconds: median(await Promise.all(locks)), newFamilySeconds: await family };
}

/** Listed locks and jobs are taken again and left to expire. Then the jobs run a second time. */
async function measureExpiries({ server: { client }, variant }: Setup, running: RunningConsole): Promise<BenchRow> {
  const [locks, jobs] = [listNames(variant.known, SAMPLES), listNames(JOBS, SAMPLES)];
  await client.del(...locks, ...jobs);
  await sleep(1000);
  await acquire(client, [...locks, ...jobs], 3000);
  await sleep(4500);
  await acquire(client, jobs, 30_000);
  await sleep(2500);
  await client.del(jobs);
  let reruns = 0;
  for (let tries = 0; tries < 6 && reruns < SAMPLES; tries += 1) {
    await sleep(POLL_MS);
    const { incidents } = await running.get<IncidentList>("/api/v1/incidents?include=reruns");
    reruns = incidents.filter(({ kind }) => kind === "rerun").length;
  }
  const lists = await Promise.all(
    locks.map((name) => running.get<HoldList>(`/api/v1/locks/${resourceIdOf(name)}/holds`)),
  );
  const expiries = lists.filter(({ holds }) => holds.some(({ end }) => end === "expired")).length;
  return { expiries: `${expiries} of ${SAMPLES}`, reruns: `${reruns} of ${SAMPLES}` };
}

async function measureBuild(setup: Setup, checkout: string): Promise<BenchRow> {
  const { server, variant, rows, scanWaitMs } = setup;
  const { client } = server;
  const old = listNames(variant.known, OLD_LOCKS);
  await acquire(client, [...old, ...listNames(JOBS, SAMPLES)], HOUR_MS);
  const redisAloneCpuPercent = await measureCpuPercent(() => serverCpuSeconds(client), Math.min(4000, setup.forMs));
  await client.config("RESETSTAT");
  const hasScanned = async (): Promise<boolean> => (await countCommands(client)).has("scan");
  const firstScan = until(hasScanned, "the first SCAN", HOUR_MS).then(() => performance.now());
  // If the console does not start, its own error is the one to report.
  firstScan.catch(() => undefined);
  const figures = await during(await startMeasuredConsole(checkout, [server]), (running) =>
    during(startViewing(running), async ({ shows, isScanned }): Promise<BenchRow> => {
      const since = await firstScan;
      const oldLocksSeconds = await timeUntil(() => old.every(shows), scanWaitMs, since);
      if (rows.every((row) => row === "start")) return { oldLocksSeconds };
      const firstScanSeconds = await timeUntil(isScanned, scanWaitMs, since);
      console.error(`Old locks after ${oldLocksSeconds}s, first scan after ${firstScanSeconds}s.`);
      await sleep(Math.max(0, since + WARM_UP_MS - performance.now()));
      const parts = await Promise.all([
        rows.includes("load") ? measureLoad(setup, running) : {},
        rows.includes("new") ? measureNew(setup, shows) : {},
        rows.includes("expiries") ? measureExpiries(setup, running) : {},
      ]);
      return Object.assign({ oldLocksSeconds, firstScanSeconds, redisAloneCpuPercent }, ...parts);
    }),
  );
  await client.del(old);
  return figures;
}

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, [
    "--variants",
    "--rows",
    "--keys",
    "--names",
    "--cpu",
    "--seconds",
    "--scan-wait",
    "--wait",
    "--runs",
    "--console",
    "--before",
  ]);
  const keys = numberOf(given, "--keys", 3_000_000);
  const known = [...ROWS, ...Object.keys(CASES)];
  const asked = listOf(given, "--rows", known);
  if (asked.some((row) => !known.includes(row))) throw new RangeError(`Rows: ${known.join(", ")}`);
  const options = {
    rows: asked.filter((row) => ROWS.includes(row)),
    forMs: 1000 * numberOf(given, "--seconds", 300),
    scanWaitMs: 1000 * numberOf(given, "--scan-wait", 300),
    cpuPercent: numberOf(given, "--cpu", 25),
    waitMs: 1000 * numberOf(given, "--wait", 120),
  };
  const rows: BenchRow[] = [];
  for (const [row, each] of Object.entries(CASES).filter(([name]) => asked.includes(name)))
    for (const names of listOf(given, "--names", ["numbers"])) {
      const own = { ...options, names, keys: given.has("--keys") ? keys : undefined };
      const alternate = (measure: (checkout: string) => Promise<BenchRow>) =>
        alternateBuilds(given, async (checkout) => [{ row, ...(await measure(checkout)) }]);
      rows.push(...(await runCase(each, own, alternate)));
    }
  if (options.rows.length === 0) return rows;
  return during(await startRedisServers(1, ["--enable-debug-command", "yes"]), async ({ servers }) => {
    const server = servers[0] as TestServer;
    await server.client.call("DEBUG", "POPULATE", keys, CACHE);
    const startedAt = performance.now();
    await readPlainly(server.client, false, "*lock*");
    rows.push({ keys, bareScanSeconds: rounded((performance.now() - startedAt) / 1000, 2) });
    console.error(JSON.stringify(rows.at(-1)));
    for (const name of listOf(given, "--variants", ["own", "shared", "refused"])) {
      const variant = VARIANTS[name];
      if (variant === undefined) throw new RangeError(`Variants: ${Object.keys(VARIANTS).join(", ")}; got ${name}`);
      await server.client.call("ACL", "SETUSER", "default", `${variant.tracks ? "+" : "-"}client|tracking`);
      const measure = async (checkout: string): Promise<BenchRow[]> => [
        { variant: name, ...(await measureBuild({ ...options, server, variant }, checkout)) },
      ];
      const writer = startProgram("cache-load.mjs", [server.port, CACHE, keys, variant.writesPerSecond]);
      rows.push(...(await during(writer, () => alternateBuilds(given, measure))));
    }
    return rows;
  });
}
