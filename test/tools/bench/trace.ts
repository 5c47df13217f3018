// What it costs to trace all masters in place of one: `npm run bench -- trace [--rounds 5] [--attempts 5000]`
//
// The first two rows are idle masters. In the last, refused attempts arrive on each of them at the given rate a second.

import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { resourceIdOf, type Trace, traceSchema } from "@/lib/contract";
import { openInstance } from "@/lib/server/boot";
import { callApi, dataOf } from "../../support/console/api";
import { settled } from "../../support/console/settled";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { type BenchRow, median, rounded, sleep } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";

const LOCK = "lock:traced";
const IDLE_MS = 1000;
const BUSY_MS = 30_000;
const BATCH_EVERY_MS = 20;
const SAMPLE_EVERY_MS = 7000;

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rounds", "--attempts"]);
  const folder = mkdtempSync(join(tmpdir(), "redlock-bench-"));
  const { servers, stop } = await startRedisServers(5);
  process.env.REDLOCK_NODES = servers.map(({ url }) => url).join();
  process.env.REDLOCK_DATA_DIR = folder;
  process.env.REDLOCK_LOG_LEVEL = "error";
  const instance = await openInstance();
  try {
    await Promise.all(servers.map(({ client }) => client.set(LOCK, randomUUID(), "EX", 600)));
    await settled();
    const [one, all]: [number[], number[]] = [[], []];
    for (let round = 0; round < numberOf(given, "--rounds", 5); round += 1) {
      one.push((await timeTrace({ durationMs: IDLE_MS })).ms);
      all.push((await timeTrace({ durationMs: IDLE_MS, allNodes: "if_safe" })).ms);
    }
    return [
      { trace: "one idle master", ms: rounded(median(one), 0) },
      { trace: "five idle masters", ms: rounded(median(all), 0), ratio: rounded(median(all) / median(one)) },
      await traceBusyLock(servers, numberOf(given, "--attempts", 5000)),
    ];
  } finally {
    await instance.shutdown();
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function timeTrace(body: object): Promise<{ ms: number; trace: Trace }> {
  const startedAt = performance.now();
  const trace = await dataOf(callApi(`locks/${resourceIdOf(LOCK)}/trace`, { method: "POST", body }), traceSchema);
  return { ms: performance.now() - startedAt, trace };
}

function measureHeapMb(): number {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  return process.memoryUsage().heapUsed / 2 ** 20;
}

async function traceBusyLock(servers: readonly TestServer[], perSecond: number): Promise<BenchRow> {
  const heapBeforeMb = measureHeapMb();
  const growthsMb: number[] = [];
  const startedAt = performance.now();
  let [sent, isTracing] = [0, true];
  const tracing = timeTrace({ durationMs: BUSY_MS, allNodes: "always" }).finally(() => {
    isTracing = false;
  });
  while (isTracing) {
    const elapsedMs = performance.now() - startedAt;
    const length = Math.min(perSecond, Math.floor((perSecond * elapsedMs) / 1000) - sent);
    const commands = Array.from({ length }, () => ["set", LOCK, randomUUID(), "PX", 1000, "NX"]);
    sent += length;
    await Promise.all([sleep(BATCH_EVERY_MS), ...servers.map(({ client }) => client.pipeline(commands).exec())]);
    if (elapsedMs > (growthsMb.length + 1) * SAMPLE_EVERY_MS) growthsMb.push(measureHeapMb() - heapBeforeMb);
  }
  const { ms, trace } = await tracing;
  return {
    trace: "five busy masters",
    ms: rounded(ms, 0),
    attemptsPerSecond: rounded((1000 * sent) / ms, 0),
    heapGrowthMb: growthsMb.map((mb) => rounded(mb, 0)).join(", "),
    notes: trace.answer?.warnings.at(-1) ?? "",
  };
}
