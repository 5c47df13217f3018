// How long a trace stalls the console and Redis: `npm run bench -- trace-stalls [--seconds 8] [--attempts 5000]`

import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { resourceIdOf, type Trace } from "@/lib/contract";
import { openInstance } from "@/lib/server/boot";
import { callApi } from "../../support/console/api";
import { settled } from "../../support/console/settled";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { type BenchRow, rounded, sleep } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";

const LOCK = "lock:traced";
const POLL_EVERY_MS = 400;
const BATCH_EVERY_MS = 20;
const JOB_EVERY_MS = 250;
const JOBS = 30;
const ADD_JOB = "redis.call('zadd', KEYS[1], ARGV[1], ARGV[2]) return redis.call('zremrangebyrank', KEYS[1], 0, -31)";

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--seconds", "--attempts"]);
  const durationMs = 1000 * numberOf(given, "--seconds", 8);
  const folder = mkdtempSync(join(tmpdir(), "redlock-bench-"));
  const { servers, stop } = await startRedisServers(5);
  process.env.REDLOCK_NODES = servers.map(({ url }) => url).join();
  process.env.REDLOCK_DATA_DIR = folder;
  process.env.REDLOCK_LOG_LEVEL = "error";
  const instance = await openInstance();
  try {
    const token = randomUUID();
    await Promise.all(servers.map(({ client }) => client.set(LOCK, token, "EX", 600)));
    await settled();
    const first = servers[0] as TestServer;
    const perSecond = numberOf(given, "--attempts", 5000);
    return [
      await followAttempts("one master", [first], perSecond, { durationMs, node: `127.0.0.1:${first.port}` }),
      await followAttempts("five masters", servers, perSecond, { durationMs, allNodes: "always" }),
      await writeJobs("job queues, no trace", first, sleep(durationMs)),
      await writeJobs("job queues, traced", first, trace({ durationMs, allNodes: "always" })),
    ];
  } finally {
    await instance.shutdown();
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function trace(body: object): Promise<Trace> {
  const response = await callApi(`locks/${resourceIdOf(LOCK)}/trace`, { method: "POST", body });
  if (!response.ok) throw new Error(await response.text());
  return ((await response.json()) as { data: Trace }).data;
}

/** Runs `step` with a pause after each run, until `end` has settled. */
async function repeatUntil(end: Promise<unknown>, pauseMs: number, step: () => unknown): Promise<void> {
  let hasEnded = false;
  void Promise.allSettled([end]).then(() => {
    hasEnded = true;
  });
  while (!hasEnded) {
    await step();
    await sleep(pauseMs);
  }
}

/** This thread's CPU time, which other processes do not add to. It needs Linux. */
function readCpuMs(): number {
  return Number.parseInt(readFileSync("/proc/thread-self/schedstat", "utf8"), 10) / 1e6;
}

async function followAttempts(
  name: string,
  servers: readonly TestServer[],
  perSecond: number,
  body: { durationMs: number } & Record<string, unknown>,
): Promise<BenchRow> {
  // Plain sockets keep the load's own work in this process small.
  const sockets = servers.map(({ port }) => connect(port, "127.0.0.1").resume());
  const startedAt = performance.now();
  const tracing = trace(body);
  let [sent, lastAt, lastCpuMs] = [0, startedAt, readCpuMs()];
  const gaps: { at: number; ms: number; cpuMs: number }[] = [];
  await Promise.all([
    repeatUntil(tracing, POLL_EVERY_MS, async () => (await callApi("trace/running")).text()),
    repeatUntil(tracing, BATCH_EVERY_MS, () => {
      const length = Math.floor((perSecond * (performance.now() - startedAt)) / 1000) - sent;
      const batch = Array.from({ length }, () => `SET ${LOCK} ${randomUUID()} PX 1000 NX\r\n`).join("");
      sent += length;
      for (const socket of sockets) socket.write(batch);
    }),
    repeatUntil(
      tracing.then(() => sleep(BATCH_EVERY_MS)),
      1,
      () => {
        const [at, cpuMs] = [performance.now(), readCpuMs()];
        gaps.push({ at, ms: at - lastAt, cpuMs: cpuMs - lastCpuMs });
        [lastAt, lastCpuMs] = [at, cpuMs];
      },
    ),
  ]);
  for (const socket of sockets) socket.destroy();
  const { durationMs, endedBy } = await tracing;
  const findLongest = (field: "ms" | "cpuMs", isAtEnd: boolean): number =>
    rounded(
      gaps.reduce((most, gap) => (gap.at > startedAt + durationMs === isAtEnd ? Math.max(most, gap[field]) : most), 0),
      0,
    );
  return {
    trace: name,
    load: rounded(loadavg()[0] ?? 0),
    ended: `${endedBy}, ${durationMs} ms`,
    stallMs: findLongest("ms", false),
    stallCpuMs: findLongest("cpuMs", false),
    endStallMs: findLongest("ms", true),
    endStallCpuMs: findLongest("cpuMs", true),
  };
}

/** Writes jobs of 10 KB to 1 MB to a list, and by script to a sorted set. */
async function writeJobs(name: string, { client }: TestServer, end: Promise<unknown>): Promise<BenchRow> {
  await client.config("SET", "slowlog-log-slower-than", 1000, "slowlog-max-len", 1000);
  await client.slowlog("RESET");
  let [count, slowestWriteMs] = [0, 0];
  await repeatUntil(end, JOB_EVERY_MS, async () => {
    const job = randomBytes(Math.round(5000 * 100 ** (((count * 7) % JOBS) / (JOBS - 1)))).toString("hex");
    count += 1;
    const sentAt = performance.now();
    await client
      .pipeline()
      .lpush("queue:wait", job)
      .ltrim("queue:wait", 0, JOBS - 1)
      .eval(ADD_JOB, 1, "queue:delayed", count, job)
      .exec();
    slowestWriteMs = Math.max(slowestWriteMs, performance.now() - sentAt);
  });
  const entries = (await client.slowlog("GET", 1000)) as [number, number, number, string[]][];
  const [slowest] = entries.toSorted((a, b) => b[2] - a[2]);
  const traced = (await end) as Trace | undefined;
  return {
    trace: name,
    load: rounded(loadavg()[0] ?? 0),
    ended: traced ? `${traced.endedBy}, ${traced.durationMs} ms` : "",
    jobs: count,
    slowlogOver10Ms: entries.filter((entry) => entry[2] >= 10_000).length,
    slowest: slowest ? `${slowest[3][0]} ${rounded(slowest[2] / 1000)} ms` : "under 1 ms",
    slowestWriteMs: rounded(slowestWriteMs, 0),
  };
}
