// Acquire and release of locks nobody else wants, on one and on five real servers, all subjects in turn in one run:
// `npm run bench -- throughput [--json FILE] [--seconds 80] [--rounds 7] [--subjects engine,redlock-5,…] [--concurrency 1,10,…]
// [--masters 5,1] [--cores busy]`. The subject `engine-released` is the last release.
// `--cores busy`: with another process on each core, as on a server that does other work, too

import { occupyCores } from "../../support/load/busy-cores";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { serverCpuSeconds } from "./support/bench";
import { cycle, openSubject, SUBJECTS, type Subject } from "./support/bench-subjects";
import { benchWords, listOf, numberOf } from "./support/bench-words";

/** Of the run. Without it the first rounds would measure the compiler. */
const WARM_UP_SHARE = 0.2;
/** No attempt fails for a busy machine. */
const NODE_TIMEOUT_MS = 5000;

interface Sample {
  readonly cyclesPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly clientCpuUsPerCycle: number;
  /** Of all servers together. */
  readonly serverCpuUsPerCycle: number;
}

interface Row extends Sample {
  readonly subject: string;
  readonly masters: number;
  readonly concurrency: number;
  /** Figures of two runs on a shared machine cannot be compared, ratios within one can. Null without redlock-5 in it. */
  readonly timesRedlock5?: number | null;
  /** The same for the engine with the guard off, which shows what the default guard costs. */
  readonly timesGuardOff?: number | null;
}

/** @returns a row per number of masters, subject and concurrency: medians of the rounds */
export async function run(words: readonly string[]): Promise<readonly Row[]> {
  const asked = askedFor(words);
  const rows: Row[] = [];
  for (const masters of asked.masters) rows.push(...(await compare(masters, asked)));
  return rows;
}

async function compare(masters: number, asked: ReturnType<typeof askedFor>): Promise<readonly Row[]> {
  const { servers, stop } = await startRedisServers(masters);
  const subjects: Subject[] = [];
  // Longer than the whole run; it is ended with it.
  const freeCores = asked.areCoresBusy ? occupyCores(2000 * asked.seconds + 60_000, 0) : () => 0;
  try {
    for (const name of asked.subjects)
      subjects.push(await openSubject(name, servers, { retries: false, nodeTimeoutMs: NODE_TIMEOUT_MS }));
    const cellMs = (asked.seconds * 1000) / asked.masters.length / asked.concurrencies.length / subjects.length;
    const sliceMs = (cellMs * (1 - WARM_UP_SHARE)) / asked.rounds;
    for (const concurrency of asked.concurrencies)
      for (const subject of subjects) await measure(subject, servers, concurrency, cellMs * WARM_UP_SHARE);
    const samples = new Map<string, Sample[]>();
    // One concurrency after the other, or the first subject of each round would collect the garbage of the highest.
    for (const concurrency of asked.concurrencies) {
      for (let round = 0; round < asked.rounds; round += 1) {
        for (const subject of subjects) {
          const key = keyOf(subject.name, concurrency);
          samples.set(key, [...(samples.get(key) ?? []), await measure(subject, servers, concurrency, sliceMs)]);
        }
      }
    }
    const rows = asked.concurrencies.flatMap((concurrency) =>
      asked.subjects.map((subject) => ({
        subject,
        masters,
        concurrency,
        ...middle(samples.get(keyOf(subject, concurrency)) ?? []),
      })),
    );
    return rows.map((row) => ({
      ...row,
      timesRedlock5: timesOf("redlock-5", row, rows),
      timesGuardOff: timesOf("engine-default-guard-off", row, rows),
    }));
  } finally {
    freeCores();
    await Promise.all(subjects.map((subject) => subject.close()));
    await stop();
  }
}

function askedFor(words: readonly string[]) {
  const given = benchWords(words, ["--seconds", "--rounds", "--subjects", "--concurrency", "--masters", "--cores"]);
  const cores = given.get("--cores") ?? "idle";
  if (cores !== "idle" && cores !== "busy") throw new RangeError(`--cores must be idle or busy, got ${cores}`);
  return {
    areCoresBusy: cores === "busy",
    seconds: numberOf(given, "--seconds", 80),
    rounds: numberOf(given, "--rounds", 7),
    masters: listOf(given, "--masters", ["5", "1"]).map(Number),
    subjects: listOf(given, "--subjects", [
      "engine-default",
      "engine-default-guard-off",
      ...SUBJECTS.filter((name) => !/guards-off|one-by-one/.test(name)),
    ]),
    concurrencies: listOf(given, "--concurrency", ["1", "10", "100", "1000"]).map(Number),
  };
}

/** So many at a time, each with resources of its own, for so long. */
async function measure(
  subject: Subject,
  servers: readonly TestServer[],
  concurrency: number,
  forMs: number,
): Promise<Sample> {
  const times: number[] = [];
  const serversBefore = await serverCpuUs(servers);
  const cpuBefore = process.cpuUsage();
  const startedAt = performance.now();
  const work = async (worker: number): Promise<void> => {
    for (let now = performance.now(); now - startedAt < forMs;) {
      const before = now;
      await cycle(subject, `bench:${worker}`);
      now = performance.now();
      times.push(now - before);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, (_, worker) => work(worker)));
  const tookMs = performance.now() - startedAt;
  const { user, system } = process.cpuUsage(cpuBefore);
  const serversUs = (await serverCpuUs(servers)) - serversBefore;
  times.sort((a, b) => a - b);
  return {
    cyclesPerSecond: (times.length / tookMs) * 1000,
    p50Ms: times[Math.floor(times.length * 0.5)] ?? Number.NaN,
    p99Ms: times[Math.floor(times.length * 0.99)] ?? Number.NaN,
    clientCpuUsPerCycle: (user + system) / times.length,
    serverCpuUsPerCycle: serversUs / times.length,
  };
}

async function serverCpuUs(servers: readonly TestServer[]): Promise<number> {
  const seconds = await Promise.all(servers.map(({ client }) => serverCpuSeconds(client)));
  return seconds.reduce((sum, each) => sum + each * 1e6, 0);
}

function keyOf(subject: string, concurrency: number): string {
  return `${subject} ${concurrency}`;
}

function middle(samples: readonly Sample[]): Sample {
  const of = (name: keyof Sample, digits: number): number => {
    const sorted = samples.map((sample) => sample[name]).sort((a, b) => a - b);
    return Number((sorted[sorted.length >> 1] ?? Number.NaN).toFixed(digits));
  };
  return {
    cyclesPerSecond: of("cyclesPerSecond", 0),
    p50Ms: of("p50Ms", 2),
    p99Ms: of("p99Ms", 2),
    clientCpuUsPerCycle: of("clientCpuUsPerCycle", 1),
    serverCpuUsPerCycle: of("serverCpuUsPerCycle", 1),
  };
}

function timesOf(subject: string, { concurrency, cyclesPerSecond }: Row, rows: readonly Row[]): number | null {
  const peer = rows.find((row) => row.subject === subject && row.concurrency === concurrency);
  return peer === undefined ? null : Number((cyclesPerSecond / peer.cyclesPerSecond).toFixed(2));
}
