// Locks among many other keys, with and without key patterns: `npm run bench -- other-keys [--scale 0.1] [--rounds 3]`

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { readEnvironment } from "@/lib/config";
import { locksQuerySchema } from "@/lib/contract";
import { openAsAdmin } from "../support/console/admin-context";
import { startRedisServers, type TestServer } from "../support/servers/redis-server";
import { type BenchRow, median, rounded, sleep } from "./support/bench";
import { cpuOf, fill } from "./support/bench-mirror";
import { benchWords, numberOf } from "./support/bench-words";

const NODES = 5;
const LOCKS = 100_000;
const OTHER_KEYS = 1_000_000;
const TIMEOUT_MS = 300_000;
const POLL_MS = 250;
const RESULT_PREFIX = "result ";

type Result = Record<
  "firstLockSeconds" | "completeSeconds" | "peakRssMb" | "clientCpuSeconds" | "serverCpuSeconds",
  number
>;

/** Runs in a process of its own, so that the peak memory is that of one console. Pages are not served. */
export async function openConsole(environment: Record<string, string>, locks: number): Promise<void> {
  const startedAt = performance.now();
  const elapsedSeconds = (): number => (performance.now() - startedAt) / 1000;
  const { config, errors } = readEnvironment(environment);
  if (errors.length > 0) throw new Error(errors.join("\n"));
  const { inventory } = (await openAsAdmin(config)).cluster;
  let firstLockSeconds: number | undefined;
  for (;;) {
    const { total, scan } = await inventory.list(locksQuerySchema.parse({}));
    if (total > 0) firstLockSeconds ??= elapsedSeconds();
    if (total === locks && scan.complete === NODES && scan.unjudged === undefined) break;
    await sleep(POLL_MS);
  }
  const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage();
  const result = {
    firstLockSeconds,
    completeSeconds: elapsedSeconds(),
    peakRssMb: maxRSS / 1024,
    clientCpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
  };
  process.stdout.write(`${RESULT_PREFIX}${JSON.stringify(result)}\n`, () => process.exit(0));
}

async function measure(servers: readonly TestServer[], locks: number, patterns: string | undefined): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-bench-"));
  try {
    const nodes = servers.map(({ url }) => url).join(" ");
    const environment = { REDLOCK_NODES: nodes, REDLOCK_DATA_DIR: folder, REDLOCK_KEY_PATTERNS: patterns };
    const program = `import(${JSON.stringify(import.meta.url)}).then((bench) => bench.openConsole(${JSON.stringify(environment)}, ${locks}))`;
    const cpuBefore = await cpuOf(servers);
    const { stdout } = await promisify(execFile)(process.execPath, ["-e", program], { timeout: TIMEOUT_MS });
    const line = stdout.split("\n").find((each) => each.startsWith(RESULT_PREFIX));
    if (line === undefined) throw new Error(`The console reported no result:\n${stdout}`);
    return { ...JSON.parse(line.slice(RESULT_PREFIX.length)), serverCpuSeconds: (await cpuOf(servers)) - cpuBefore };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function summarize(what: string, results: readonly Result[], baseline: readonly Result[]): BenchRow {
  const middle = (name: keyof Result, of = results): number => median(of.map((result) => result[name]));
  const names = Object.keys(results[0] ?? {}) as (keyof Result)[];
  return {
    what,
    ...Object.fromEntries(names.map((name) => [name, rounded(middle(name))])),
    timeRatio: rounded(middle("completeSeconds") / middle("completeSeconds", baseline), 2),
    memoryRatio: rounded(middle("peakRssMb") / middle("peakRssMb", baseline), 2),
  };
}

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--scale", "--rounds"]);
  const scale = numberOf(given, "--scale", 1);
  const rounds = numberOf(given, "--rounds", 3);
  const locks = Math.ceil(LOCKS * scale);
  const { servers, stop } = await startRedisServers(NODES, ["--enable-debug-command", "yes"]);
  try {
    await Promise.all(servers.map(({ client }) => client.call("DEBUG", "POPULATE", Math.ceil(OTHER_KEYS * scale))));
    await fill(servers, locks, 0);
    const withPatterns: Result[] = [];
    const without: Result[] = [];
    for (let round = 1; round <= rounds; round += 1) {
      console.info(`Round ${round} of ${rounds}`);
      withPatterns.push(await measure(servers, locks, "lock:*"));
      without.push(await measure(servers, locks, undefined));
    }
    return [summarize("`lock:*`", withPatterns, withPatterns), summarize("no patterns", without, withPatterns)];
  } finally {
    await stop();
  }
}
