// The rows of the `cache` benchmark that need a server of their own.

import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { Agent, get } from "node:http";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import type { Redis } from "ioredis";
import type { Cluster, LockList } from "@/lib/contract";
import type { RunningConsole } from "../../../support/console/console";
import { startRedisServers, type TestServer } from "../../../support/servers/redis-server";
import { until } from "../../../support/until";
import { QUEUE_CLIENT_NAME, startJobQueues } from "../../../support/workload/job-queues";
import { type BenchRow, median, rounded, serverCpuSeconds, sleep } from "./bench";
import { during, type Measured, measureCpuPercent, readUsage, startMeasuredConsole, startProgram } from "./bench-cost";
import { readPlainly } from "./bench-mirror";

const HOUR_MS = 3_600_000;
const FILL_STEP = 100_000;
const REQUESTS = 3000;
const SLOWLOG_ENTRIES = 100_000;

/** Lua expressions for the name of cache entry `n`. `word(k)` is one of 17,576 words. */
const NAMES: Readonly<Record<string, string>> = {
  numbers: "'shop:item:' .. n",
  hashes: "'shop:page:' .. redis.sha1hex(n)",
  slugs: "'shop:' .. word(n) .. '-' .. word(n / 7 + 3) .. '-' .. word(n / 17576)",
  django: "':1:views.decorators.cache.cache_page..GET.' .. redis.sha1hex(n):sub(1, 32) .. '.en-us.UTC'",
  laravel: "'laravel_database_laravel_cache_' .. word(n % 40) .. '.' .. n",
};

export interface CaseOptions {
  /** Replaces the case's own number of keys. */
  readonly keys: number | undefined;
  readonly names: string;
  readonly waitMs: number;
  readonly forMs: number;
  /** The console's share of a core in the row `starved`. */
  readonly cpuPercent: number;
}

type Measure = (checkout: string) => Promise<BenchRow>;

interface Case {
  readonly keys: number;
  prepare(server: TestServer, options: CaseOptions & { readonly keys: number }): Promise<Measure>;
}

async function fillCache(client: Redis, keys: number, names: string): Promise<void> {
  const name = NAMES[names];
  if (name === undefined) throw new RangeError(`Names: ${Object.keys(NAMES).join(", ")}; got ${names}`);
  const script = `
    local function word(k) k = math.floor(k) return string.char(97 + k % 26, 97 + math.floor(k / 26) % 26, 97 + math.floor(k / 676) % 26) end
    for n = tonumber(ARGV[1]), tonumber(ARGV[2]) do redis.call('SET', ${name}, '{"stock":' .. n .. ',"title":"An article of the shop"}', 'EX', 86400) end`;
  for (let from = 0; from < keys; from += FILL_STEP)
    await client.eval(script, 0, from, Math.min(keys, from + FILL_STEP) - 1);
}

/** @returns infinite after `limitMs` */
async function timeSeconds(
  isDone: () => Promise<boolean>,
  limitMs: number,
  since = performance.now(),
): Promise<number> {
  while (!(await isDone())) {
    if (performance.now() - since > limitMs) return Number.POSITIVE_INFINITY;
    await sleep(250);
  }
  return rounded((performance.now() - since) / 1000, 1);
}

async function answers({ url }: RunningConsole, path: string): Promise<boolean> {
  const response = await fetch(url + path);
  await response.arrayBuffer();
  return response.ok;
}

async function lists(running: RunningConsole, names: readonly string[]): Promise<boolean> {
  const { locks } = await running.get<LockList>("/api/v1/locks?limit=100");
  return names.every((name) => locks.some(({ resource }) => resource === name));
}

function whenReady(checkout: string, server: TestServer, measure: (running: RunningConsole) => Promise<BenchRow>) {
  return startMeasuredConsole(checkout, [server]).then((started) =>
    during(started, async (running) => {
      await until(() => answers(running, "/readyz"), "the first scan", HOUR_MS);
      return measure(running);
    }),
  );
}

const ready: Case = {
  keys: 1_000_000,
  async prepare(server, { keys, names }) {
    const { client } = server;
    const locks = ["shop:lock:export", "shop:nightly-report"];
    for (const name of locks) await client.set(name, randomUUID(), "PX", 10 * HOUR_MS);
    return async (checkout) => {
      // The first start of a checkout may have to build its pages.
      await during(await startRedisServers(1), async ({ servers }) =>
        (await startMeasuredConsole(checkout, servers)).stop(),
      );
      const beforeScan = await serverCpuSeconds(client);
      await readPlainly(client, false, "*lock*");
      const [beforeStart, startedAt] = [await serverCpuSeconds(client), performance.now()];
      return during(await startMeasuredConsole(checkout, [server]), async (running) => {
        const healthzSeconds = await timeSeconds(() => answers(running, "/healthz"), HOUR_MS, startedAt);
        const readyzSeconds = await timeSeconds(() => answers(running, "/readyz"), HOUR_MS, startedAt);
        const redisCpuSeconds = (await serverCpuSeconds(client)) - beforeStart;
        return {
          ...{ keys, names, healthzSeconds, readyzSeconds },
          redisCpuInBareScans: rounded(redisCpuSeconds / (beforeStart - beforeScan), 1),
          listed: (await lists(running, locks)) ? "both" : "not both",
          peakRssMb: Math.round((await readUsage(running)).peakRssMb),
        };
      });
    };
  },
};

const flush: Case = {
  keys: 500_000,
  async prepare(server, { forMs }) {
    const { client } = server;
    await client.set("shop:lock:export", randomUUID(), "PX", 10 * HOUR_MS);
    const readPercent = () => measureCpuPercent(() => serverCpuSeconds(client), forMs);
    const redisAloneCpuPercent = await readPercent();
    return (checkout) =>
      whenReady(checkout, server, async () => {
        const other = client.duplicate({ db: 1 });
        const timer = setInterval(() => void other.flushdb(), 10_000);
        await other.flushdb();
        const redisCpuPercent = await readPercent().finally(() => clearInterval(timer));
        other.disconnect();
        return { redisAloneCpuPercent, redisCpuPercent };
      });
  },
};

const rule: Case = {
  keys: 300_000,
  async prepare(server, { waitMs }) {
    const { client } = server;
    await client.call("ACL", "SETUSER", "default", "-client|tracking");
    return (checkout) =>
      whenReady(checkout, server, async (running) => {
        const body = JSON.stringify({ pattern: "lock:order:*", kind: "locks" });
        const headers = { "content-type": "application/json", origin: running.url };
        const added = await fetch(`${running.url}/api/v1/rules`, { method: "POST", headers, body });
        if (!added.ok) throw new Error(`The rule was refused: ${await added.text()}`);
        // A new rule starts a scan at full speed, which must not be the one that finds the locks.
        await sleep(2000);
        await until(async () => (await running.get<Cluster>("/api/v1/cluster")).reading.complete, "the scan", HOUR_MS);
        const names = Array.from({ length: 6 }, (_, index) => `lock:order:${index}`);
        for (const name of names) await client.set(name, "1", "PX", HOUR_MS);
        const [before, startedAt] = [await serverCpuSeconds(client), performance.now()];
        const listedSeconds = await timeSeconds(() => lists(running, names), waitMs);
        const usedSeconds = (await serverCpuSeconds(client)) - before;
        await client.del(names);
        return { listedSeconds, redisCpuPercent: rounded((1e5 * usedSeconds) / (performance.now() - startedAt)) };
      });
  },
};

/** Lets a process run for a part of every 100 ms. That is stricter than a container's limit, which also counts no idle time. */
function limitCpu({ process: child }: Measured, percent: number): { stop(): Promise<void> } {
  let isOver = false;
  const cycling = (async () => {
    while (!isOver) {
      child.kill("SIGSTOP");
      await sleep(100 - percent);
      child.kill("SIGCONT");
      await sleep(percent);
    }
  })();
  return {
    stop() {
      isOver = true;
      return cycling;
    },
  };
}

const starved: Case = {
  keys: 300_000,
  async prepare(server, { keys, waitMs, forMs, cpuPercent }) {
    const { client } = server;
    await client.set("shop:lock:export:0", randomUUID(), "PX", 10 * HOUR_MS);
    const measure = async (running: RunningConsole): Promise<BenchRow> => {
      const seconds: number[] = [];
      let outages = 0;
      for (const end = performance.now() + forMs; performance.now() < end; await sleep(2000)) {
        const name = `shop:lock:export:${seconds.length + 1}`;
        await client.set(name, randomUUID(), "PX", HOUR_MS);
        seconds.push(await timeSeconds(() => lists(running, [name]), waitMs));
        await client.del(name);
        outages += Number((await running.get<Cluster>("/api/v1/cluster")).nodes.some(({ state }) => state !== "up"));
      }
      return { locks: seconds.length, medianSeconds: median(seconds), longestSeconds: Math.max(...seconds), outages };
    };
    return (checkout) =>
      during(startProgram("cache-load.mjs", [server.port, "shop:item", keys, 3000]), async () =>
        during(await startMeasuredConsole(checkout, [server]), (running) =>
          during(limitCpu(running, cpuPercent), async () => {
            const firstLockSeconds = await timeSeconds(() => lists(running, ["shop:lock:export:0"]), HOUR_MS);
            return { cpuPercent, firstLockSeconds, ...(await measure(running)) };
          }),
        ),
      );
  },
};

/** Once warm, one request at a time over a reused connection. */
async function measureRequestMs(measured: Measured, url: string): Promise<number> {
  const agent = new Agent({ keepAlive: true });
  const send = async (): Promise<void> => {
    for (let sent = 0; sent < REQUESTS; sent += 1)
      await new Promise((done, fail) => {
        const expectOk = (status?: number): unknown =>
          status === 200 ? done(null) : fail(new Error(`${url}: ${status}`));
        get(url, { agent }, (response) => response.resume().on("end", () => expectOk(response.statusCode))).on(
          "error",
          fail,
        );
      });
  };
  await send();
  const before = (await readUsage(measured)).cpuSeconds;
  await send();
  agent.destroy();
  return rounded((1000 * ((await readUsage(measured)).cpuSeconds - before)) / REQUESTS, 2);
}

/** The application is built inside the checkout, where it finds Next.js. */
async function measureEmptyRouteMs(): Promise<number> {
  const folder = await mkdtemp(resolve("empty-next-"));
  try {
    await mkdir(join(folder, "app/empty"), { recursive: true });
    const route = 'export const dynamic = "force-dynamic";\nexport const GET = () => Response.json({});\n';
    await writeFile(join(folder, "app/empty/route.js"), route);
    await writeFile(
      join(folder, "next.config.js"),
      `export default { turbopack: { root: ${JSON.stringify(resolve())} } };`,
    );
    // Next.js would otherwise find the console's own.
    await writeFile(join(folder, "instrumentation.js"), "export function register() {}\n");
    await writeFile(join(folder, "package.json"), '{ "type": "module" }');
    const env = { ...process.env, NEXT_TELEMETRY_DISABLED: "1" };
    await promisify(execFile)(process.execPath, [resolve("node_modules/next/dist/bin/next"), "build"], {
      cwd: folder,
      env,
    });
    return await during(startProgram("empty-next.mjs", folder), async (running) => {
      const findUrl = (): string | undefined => /http:\S+/.exec(running.output())?.[0];
      await until(() => findUrl() !== undefined, "Next.js to start");
      return measureRequestMs(running, `${findUrl()}/empty`);
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const request: Case = {
  keys: 0,
  async prepare(server) {
    const emptyRouteMs = await measureEmptyRouteMs();
    return (checkout) =>
      whenReady(checkout, server, async (running) => ({
        emptyRouteMs,
        healthzMs: await measureRequestMs(running, `${running.url}/healthz`),
        causesMs: await measureRequestMs(running, `${running.url}/api/v1/causes`),
        locksMs: await measureRequestMs(running, `${running.url}/api/v1/locks`),
      }));
  },
};

/** The longest command in a server's SLOWLOG that was not sent by the application, milliseconds. */
async function findSlowestMs({ client }: TestServer): Promise<number> {
  const entries = (await client.slowlog("GET", SLOWLOG_ENTRIES)) as [
    number,
    number,
    number,
    string[],
    string,
    string,
  ][];
  const others = entries.filter(([, , , , , clientName]) => clientName !== QUEUE_CLIENT_NAME);
  return rounded(Math.max(0, ...others.map(([, , microseconds]) => microseconds)) / 1000, 1);
}

/** Two servers with the same job queues, of which the console watches one. One lock is held, and no page is open. */
const queues: Case = {
  keys: 3000,
  async prepare(server, { keys, names, forMs }) {
    return async (checkout) =>
      during(await startRedisServers(1), async ({ servers }) => {
        const unwatched = servers[0] as TestServer;
        await fillCache(unwatched.client, keys, names);
        const both = [server, unwatched];
        for (const { client } of both) await client.set("shop:lock:export", randomUUID(), "PX", HOUR_MS);
        return during(await startJobQueues(both, 1), async () => {
          await server.client.config("SET", "slowlog-log-slower-than", 100, "slowlog-max-len", SLOWLOG_ENTRIES);
          await server.client.slowlog("RESET");
          return whenReady(checkout, server, async () => {
            // The console's start takes both cores, which can interrupt a command.
            const slowestAtStartMs = await findSlowestMs(server);
            await server.client.slowlog("RESET");
            const [redisCpuPercent = 0, redisAloneCpuPercent = 0] = await Promise.all(
              both.map(({ client }) => measureCpuPercent(() => serverCpuSeconds(client), forMs)),
            );
            return {
              redisAloneCpuPercent,
              redisCpuPercent,
              slowestAtStartMs,
              slowestLaterMs: await findSlowestMs(server),
            };
          });
        });
      });
  },
};

export const CASES: Readonly<Record<string, Case>> = { ready, flush, rule, starved, request, queues };

/** @param alternate measures each build */
export async function runCase(
  { keys: ownKeys, prepare }: Case,
  options: CaseOptions,
  alternate: (measure: Measure) => Promise<readonly BenchRow[]>,
): Promise<readonly BenchRow[]> {
  return during(await startRedisServers(1), async ({ servers }) => {
    const server = servers[0] as TestServer;
    const keys = options.keys ?? ownKeys;
    await fillCache(server.client, keys, options.names);
    return alternate(await prepare(server, { ...options, keys }));
  });
}
