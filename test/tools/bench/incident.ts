// A large incident on five masters, beside 100 ordinary locks a second:
// `npm run bench -- incident [--rows action,scripts,flush,acquire,cpu] [--console FOLDER] [--before FOLDER] [--seconds 10] [--runs 1] [--locks N]`

import { randomBytes } from "node:crypto";
import { type Cluster, type LockDetail, type LockList, resourceIdOf } from "@/lib/contract";
import type { RunningConsole } from "../../support/console/console";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type BenchRow, median, rounded, sleep } from "./support/bench";
import {
  alternateBuilds,
  countCommands,
  during,
  measureCpuPercent,
  readUsage,
  startLoad,
  startMeasuredConsole,
} from "./support/bench-cost";
import { fill } from "./support/bench-mirror";
import { benchWords, listOf, numberOf } from "./support/bench-words";
import { STREAMING_SCRIPT, startViewers } from "./support/viewers";

const HOLD_MS = 50;
/** Stuck locks and open pages. One script polls for every five pages. */
const INCIDENTS = [
  [4000, 40],
  [20_000, 100],
] as const;
const SCRIPTS = 100;
/** Stalls count for this time after the list is current, while the lost holds are recorded. */
const AFTER_FLUSH_MS = 5000;
const WAIT_MS = 180_000;

interface Setup {
  /** The folder of the measured console, and of the one that its processor time is compared with. */
  readonly checkout: string;
  readonly before: string | undefined;
  readonly forMs: number;
  /** Replaces the number of locks in the rows `scripts` and `flush`. */
  readonly locks: number | undefined;
}

type Work = (running: RunningConsole, servers: readonly TestServer[]) => Promise<readonly BenchRow[]>;

async function withConsole({ checkout }: Setup, perSecond: number, work: Work): Promise<readonly BenchRow[]> {
  return during(await startRedisServers(5), async ({ servers }) =>
    during(await startMeasuredConsole(checkout, servers), (running) =>
      during(startLoad(servers, perSecond, HOLD_MS), () => work(running, servers)),
    ),
  );
}

async function post<Data>(running: RunningConsole, path: string, input: unknown): Promise<Data> {
  const { status, body } = await running.send("POST", `/api/v1/${path}`, input);
  if (status !== 200) throw new Error(`POST ${path} answered ${status}: ${JSON.stringify(body)}`);
  return body.data as Data;
}

/** The median of at least three runs. @param prepare returns the work that is timed */
async function timeRepeatedly(forMs: number, prepare: () => Promise<() => Promise<unknown>>): Promise<number> {
  const times: number[] = [];
  for (const endAt = performance.now() + forMs; performance.now() < endAt || times.length < 3;) {
    const work = await prepare();
    await sleep(100 + 200 * Math.random());
    const startedAt = performance.now();
    await work();
    times.push(performance.now() - startedAt);
  }
  return median(times);
}

function timeAction(running: RunningConsole, servers: readonly TestServer[], forMs: number): Promise<number> {
  return timeRepeatedly(forMs, async () => {
    const [name, token] = [`lock:orphan:${randomBytes(8).toString("hex")}`, randomBytes(16).toString("hex")];
    await Promise.all(servers.map(({ client }) => client.set(name, token, "PX", 600_000)));
    const path = `locks/${resourceIdOf(name)}`;
    return async () => {
      const { holder } = await running.get<LockDetail>(`/api/v1/${path}`);
      const body = { fingerprint: holder?.fingerprint, reason: "benchmark" };
      const { holdId } = await post<{ holdId: string }>(running, `${path}/force-expire`, { ...body, dryRun: true });
      await post(running, `${path}/force-expire`, { ...body, holdId });
    };
  });
}

function untilListed(running: RunningConsole, field: "problems" | "confirmed", count: number): Promise<void> {
  const isListed = async (): Promise<boolean> => {
    await sleep(500);
    const list = await running.get<LockList>("/api/v1/locks?limit=1");
    return list[field] >= count && !list.scan.unjudged;
  };
  return until(isListed, `${count} locks`, WAIT_MS);
}

/** Per second on one master, without those of the periodic scan, which would only be in some runs. */
async function measureCommands({ client }: TestServer, forMs: number): Promise<number> {
  const rates: number[] = [];
  for (let part = 0; part < 5; part += 1) {
    await client.config("RESETSTAT");
    const startedAt = performance.now();
    await sleep(forMs / 5);
    const counts = await countCommands(client);
    const total = [...counts].reduce((sum, [name, count]) => sum + (["scan", "pttl"].includes(name) ? 0 : count), 0);
    rates.push((1000 * total) / (performance.now() - startedAt));
  }
  return median(rates);
}

function action(setup: Setup): Promise<readonly BenchRow[]> {
  const { forMs } = setup;
  return withConsole(setup, 100, async (running, servers) => {
    await timeAction(running, servers, forMs / 2);
    const idleMs = await timeAction(running, servers, forMs / 2);
    await post(running, "rules", { pattern: "lock:[0-9]*", kind: "locks", expectedHoldMs: 1000 });
    const watch = async <Result>(pages: number, work: () => Promise<Result>): Promise<Result> =>
      during(await startViewers(running.url, pages, Math.ceil(pages / 5), resourceIdOf("lock:0")), async () => {
        await sleep(forMs / 2);
        return work();
      });
    const rows: BenchRow[] = [];
    for (const [stuck, viewers] of INCIDENTS) {
      await fill(servers, stuck, 0);
      await untilListed(running, "problems", stuck);
      const ms = await watch(viewers, () => timeAction(running, servers, forMs));
      const figures = { idleMs: rounded(idleMs), incidentMs: rounded(ms), ratio: rounded(ms / idleMs, 2) };
      rows.push({ stuckLocks: stuck, viewers, ...figures });
      if (rows.length > 1) continue;
      const count = (): Promise<number> => measureCommands(servers[0] as TestServer, forMs);
      const [one, hundred] = [await watch(1, count), await watch(100, count)];
      rows.push({
        commandsWithOneViewer: rounded(one),
        withHundredViewers: rounded(hundred),
        ratio: rounded(hundred / one, 2),
      });
    }
    return rows.sort((a, b) => Number("commandsWithOneViewer" in a) - Number("commandsWithOneViewer" in b));
  });
}

function scripts(setup: Setup): Promise<readonly BenchRow[]> {
  const { forMs, locks = 20_000 } = setup;
  return withConsole(setup, 100, async (running, servers) => {
    await timeAction(running, servers, forMs / 4);
    const idleMs = await timeAction(running, servers, forMs / 2);
    await post(running, "rules", { pattern: "lock:[0-9]*", kind: "locks", expectedHoldMs: 1000 });
    await fill(servers, locks, 0);
    await untilListed(running, "problems", locks);
    return during(await startViewers(running.url, SCRIPTS, 0, resourceIdOf("lock:0"), STREAMING_SCRIPT), async () => {
      // Every script has begun to poll after this time.
      await sleep(5000);
      const [ms, cpuPercent] = await Promise.all([timeAction(running, servers, forMs), measureCpu(running, forMs)]);
      const figures = { idleMs: rounded(idleMs), incidentMs: rounded(ms), ratio: rounded(ms / idleMs, 2), cpuPercent };
      return [{ stuckLocks: locks, scripts: SCRIPTS, ...figures }];
    });
  });
}

function measureCpu(running: RunningConsole, forMs: number): Promise<number> {
  return measureCpuPercent(async () => (await readUsage(running)).cpuSeconds, forMs);
}

/** First the processor time while no lock changes, and then the flush beside the ordinary locks. */
function flush(setup: Setup): Promise<readonly BenchRow[]> {
  const { locks = 50_000 } = setup;
  return withConsole(setup, 0, async (running, servers) => {
    await fill(servers, locks, 0);
    await untilListed(running, "confirmed", locks);
    return during(await startViewers(running.url, 1, 1, resourceIdOf("lock:0")), async () => {
      await sleep(setup.forMs / 2);
      const unchanging = { unchangingLocks: locks, cpuPercent: await measureCpu(running, setup.forMs) };
      return [
        unchanging,
        ...(await during(startLoad(servers, 100, HOLD_MS), () => timeFlush(running, servers, locks))),
      ];
    });
  });
}

async function timeFlush(running: RunningConsole, servers: readonly TestServer[], locks: number): Promise<BenchRow[]> {
  await sleep(1000);
  const before = await readUsage(running);
  await Promise.all(servers.map(({ client }) => client.flushall()));
  const flushedAt = performance.now();
  const samples: Cluster[] = [];
  let listedAfterMs: number | null = null;
  while (listedAfterMs === null || performance.now() - flushedAt < listedAfterMs + AFTER_FLUSH_MS) {
    if (performance.now() - flushedAt > WAIT_MS) throw new Error("The flushed locks stay listed.");
    samples.push(await running.cluster());
    const { confirmed } = await running.get<LockList>("/api/v1/locks?limit=1");
    if (confirmed < locks / 50) listedAfterMs ??= performance.now() - flushedAt;
    await sleep(250);
  }
  const after = await readUsage(running);
  const nodes = samples.flatMap((sample) => sample.nodes);
  const behind = samples.flatMap(({ reading }) => reading.behindMs ?? []);
  return [
    {
      flushedLocks: locks,
      longestStallMs: rounded(after.stallMs),
      memoryBeforeMb: rounded(before.rssMb),
      peakMemoryMb: rounded(after.recentPeakRssMb),
      ratio: rounded(after.recentPeakRssMb / before.rssMb, 2),
    },
    {
      listCurrentAfterMs: rounded(listedAfterMs),
      headerBehindMs: behind.length === 0 ? null : Math.max(...behind),
      longestNodeLatencyMs: rounded(Math.max(...nodes.map(({ roundTripMs }) => roundTripMs ?? 0))),
      nodesCalledSlowOrDown: new Set(nodes.filter(({ state }) => state !== "up").map(({ id }) => id)).size,
    },
  ];
}

function acquire(setup: Setup): Promise<readonly BenchRow[]> {
  return withConsole(setup, 0, async (running, servers) => {
    const measure = (forMs: number): Promise<number> =>
      timeRepeatedly(forMs, async () => async () => {
        const input = { resources: [`lock:api:${randomBytes(4).toString("hex")}`], ttlMs: 2000 };
        const { outcome } = await post<{ outcome: string }>(running, "locks", input);
        if (outcome !== "acquired") throw new Error(`An acquire ended as ${outcome}.`);
      });
    const afterWarmUp = (): Promise<number> => measure(setup.forMs / 2).then(() => measure(setup.forMs));
    return during(await startViewers(running.url, 1, 0, resourceIdOf("lock:0")), async () => {
      const idleMs = await afterWarmUp();
      const busyMs = await during(startLoad(servers, 4000, HOLD_MS), afterWarmUp);
      return [{ acquireIdleMs: rounded(idleMs), underLoadMs: rounded(busyMs), ratio: rounded(busyMs / idleMs, 2) }];
    });
  });
}

/** Both consoles follow the same load at the same time, without a page. */
function cpu(setup: Setup): Promise<readonly BenchRow[]> {
  return withConsole(setup, 0, async (running, servers) => {
    const other = setup.before === undefined ? [] : [await startMeasuredConsole(setup.before, servers)];
    const measure = async (locksPerSecond: number, warmUpMs: number): Promise<BenchRow> => {
      await sleep(warmUpMs);
      const read = (): Promise<{ cpuSeconds: number }[]> => Promise.all([running, ...other].map(readUsage));
      const [before, startedAt] = [await read(), performance.now()];
      await sleep(setup.forMs);
      const [own = 0, earlier] = (await read()).map(
        ({ cpuSeconds }, at) => (1e5 * (cpuSeconds - (before[at]?.cpuSeconds ?? 0))) / (performance.now() - startedAt),
      );
      const compared: BenchRow =
        earlier === undefined ? {} : { cpuBeforePercent: rounded(earlier), ratio: rounded(own / earlier, 2) };
      return { locksPerSecond, cpuPercent: rounded(own), ...compared };
    };
    return during({ stop: async () => other[0]?.stop() }, async () => {
      // The higher rate comes first, so that the code is compiled. By then the consoles are idle.
      const high = await during(startLoad(servers, 1000, HOLD_MS), () => measure(1000, 13_000));
      return [await during(startLoad(servers, 200, HOLD_MS), () => measure(200, 4000)), high];
    });
  });
}

const ROWS = { action, scripts, flush, acquire, cpu };

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rows", "--console", "--before", "--seconds", "--runs", "--locks"]);
  const setup: Setup = {
    checkout: given.get("--console") ?? ".",
    before: given.get("--before"),
    forMs: 1000 * numberOf(given, "--seconds", 10),
    locks: given.has("--locks") ? numberOf(given, "--locks", 1) : undefined,
  };
  const rows: BenchRow[] = [];
  for (const name of listOf(given, "--rows", Object.keys(ROWS))) {
    if (!Object.hasOwn(ROWS, name)) throw new RangeError(`Rows: ${Object.keys(ROWS).join(", ")}; got ${name}`);
    console.error(`Measuring ${name}.`);
    const measure = (checkout: string): Promise<readonly BenchRow[]> =>
      ROWS[name as keyof typeof ROWS]({ ...setup, checkout });
    rows.push(...(await (name === "cpu" ? cpu(setup) : alternateBuilds(given, measure))));
  }
  return rows;
}
