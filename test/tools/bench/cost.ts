// What a built console costs as a process of its own, on five masters:
// `npm run bench -- cost [--json FILE] [--rows cpu,change,acquire,idle,billed,listing] [--console FOLDER] [--seconds 15] [--hold-ms 50]
// [--check-ms 60000] [--scale 1]`

import { randomBytes } from "node:crypto";
import { type LockList, resourceIdOf } from "@/lib/contract";
import type { RunningConsole } from "../../support/console/console";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type BenchRow, median, percentile, rounded, sleep } from "./support/bench";
import {
  countCommands,
  during,
  type OpenPage,
  openOverview,
  readUsage,
  startLoad,
  startMeasuredConsole,
  startWatcher,
} from "./support/bench-cost";
import { fill, readPlainly } from "./support/bench-mirror";
import { benchWords, listOf, numberOf } from "./support/bench-words";

const NODES = 5;
/** By then a console that nobody uses is idle, and its first scan for missed changes is over. */
const IDLE_AFTER_MS = 13_000;
/** An idle console repeats its work after this many checks. */
const CHECKS_PER_CYCLE = 3;
const DEFAULT_CHECK_MS = 10_000;
const BILLED_CHECK_MS = 120_000;
const WITHOUT_TRACKING = ["--user", "default", "on", "nopass", "~*", "&*", "+@all", "-client|tracking"];

interface Setup {
  readonly checkout: string;
  /** How long a load is measured. */
  readonly forMs: number;
  readonly holdMs: number;
  /** The idle check of the row `billed`. Its count is scaled to `BILLED_CHECK_MS`. */
  readonly checkMs: number;
  /** Of the number of keys in the row `listing`. */
  readonly scale: number;
}

type Work<Result> = (running: RunningConsole, servers: readonly TestServer[]) => Promise<Result>;

async function withConsole<Result>(
  { checkout }: Setup,
  work: Work<Result>,
  settings: Readonly<Record<string, string>> = {},
  serverArguments: readonly string[] = [],
): Promise<Result> {
  return during(await startRedisServers(NODES, serverArguments), async ({ servers }) =>
    during(await startMeasuredConsole(checkout, servers, settings), (running) => work(running, servers)),
  );
}

/** If the console stops tracking, a row says so. */
function withPage(
  setup: Setup,
  work: (running: RunningConsole, servers: readonly TestServer[], page: OpenPage) => Promise<readonly BenchRow[]>,
  lockRows?: string,
): Promise<readonly BenchRow[]> {
  const tracked: Work<readonly BenchRow[]> = async (running, servers) => {
    const rows = await during(await openOverview(running, lockRows), (page) => work(running, servers, page));
    const { scan } = await running.get<LockList>("/api/v1/locks?limit=1");
    const polled = scan.nodes.find(({ mode }) => mode !== "tracking");
    return polled === undefined ? rows : [...rows, { stoppedTracking: polled.modeReason }];
  };
  return withConsole(setup, tracked);
}

/** The console and the watcher follow the same load at the same time. */
function cpu(setup: Setup): Promise<readonly BenchRow[]> {
  return withPage(setup, (running, servers) =>
    during(startWatcher(servers), async (watcher) => {
      const rows: BenchRow[] = [];
      // The higher rate first, so that the code of both is compiled.
      for (const locksPerSecond of [1000, 200]) {
        await during(startLoad(servers, locksPerSecond, setup.holdMs), async () => {
          await sleep(setup.forMs * (rows.length === 0 ? 1 : 0.3));
          const [before, startedAt] = [await Promise.all([running, watcher].map(readUsage)), performance.now()];
          await sleep(setup.forMs);
          const after = await Promise.all([running, watcher].map(readUsage));
          const [own = 0, least = 0] = after.map(
            ({ cpuSeconds }, at) =>
              (1e5 * (cpuSeconds - (before[at]?.cpuSeconds ?? 0))) / (performance.now() - startedAt),
          );
          const figures = { consoleCpuPercent: rounded(own), watcherCpuPercent: rounded(least) };
          rows.unshift({ locksPerSecond, ...figures, ratio: rounded(own / least, 2) });
        });
      }
      return rows;
    }),
  );
}

/** Until the page's stream has the event: from an application's acquire, and from an operator's request to force-expire that lock. */
function change(setup: Setup): Promise<readonly BenchRow[]> {
  const measure = async (running: RunningConsole, servers: readonly TestServer[], page: OpenPage) => {
    const [changes, actions]: [number[], number[]] = [[], []];
    await during(startLoad(servers, 100, setup.holdMs), async () => {
      for (const endAt = performance.now() + setup.forMs; performance.now() < endAt;) {
        // At any point of the console's turn.
        await sleep(500 * Math.random());
        const [name, token] = [`lock:shown:${changes.length}`, randomBytes(16).toString("hex")];
        const [shown, changedAt] = [page.next(new RegExp(`"resource":"${name}"`)), performance.now()];
        await Promise.all(servers.map(({ client }) => client.set(name, token, "PX", 60_000)));
        const fingerprint = (await shown).changed.find(({ resource }) => resource === name)?.holder?.fingerprint;
        changes.push(performance.now() - changedAt);
        await sleep(250 * Math.random());
        const actedAt = performance.now();
        await Promise.all([
          page
            .next(new RegExp(`"removed":[^\\]]*"${resourceIdOf(name)}"`))
            .then(() => actions.push(performance.now() - actedAt)),
          post(running, `locks/${resourceIdOf(name)}/force-expire`, {
            fingerprint,
            expiry: "any",
            reason: "benchmark",
          }),
        ]);
      }
    });
    return Object.entries({ "a change": changes, "an operator's own action": actions }).map(([what, times]) => ({
      onThePage: what,
      samples: times.length,
      p50Ms: rounded(median(times)),
      worstMs: rounded(Math.max(...times)),
    }));
  };
  return withPage(setup, measure, "q=lock:shown&limit=100");
}

async function post<Data>(running: RunningConsole, path: string, input: unknown): Promise<Data> {
  const { status, body } = await running.send("POST", `/api/v1/${path}`, input);
  if (status !== 200) throw new Error(`POST ${path} answered ${status}: ${JSON.stringify(body)}`);
  return body.data as Data;
}

function acquire(setup: Setup): Promise<readonly BenchRow[]> {
  const measure = async (running: RunningConsole, forMs: number): Promise<readonly number[]> => {
    const times: number[] = [];
    for (const endAt = performance.now() + forMs; performance.now() < endAt;) {
      await sleep(100 * Math.random());
      const input = { resources: [`lock:api:${randomBytes(4).toString("hex")}`], ttlMs: 2000 };
      const startedAt = performance.now();
      const { outcome } = await post<{ outcome: string }>(running, "locks", input);
      // A refusal is not a fast acquire.
      times.push(outcome === "acquired" ? performance.now() - startedAt : Number.POSITIVE_INFINITY);
    }
    return times;
  };
  return withPage(setup, async (running, servers) => {
    const afterWarmUp = () => measure(running, setup.forMs / 4).then(() => measure(running, setup.forMs * 0.75));
    const idle = await afterWarmUp();
    const busy = await during(startLoad(servers, 4000, setup.holdMs), afterWarmUp);
    return Object.entries({ idle, "4,000 locks a second": busy }).map(([what, times]) => ({
      acquireThroughTheApi: what,
      p50Ms: rounded(median(times)),
      p95Ms: rounded(percentile(times, 0.95)),
      refused: times.filter((time) => !Number.isFinite(time)).length,
      ratio: rounded(median(times) / median(idle), 2),
    }));
  });
}

/** The commands of one cycle of an idle console, on the node that got most. */
async function countCycle(
  servers: readonly TestServer[],
  checkMs: number,
): Promise<{ total: number; commands: string }> {
  await sleep(IDLE_AFTER_MS);
  await Promise.all(servers.map(({ client }) => client.config("RESETSTAT")));
  await sleep(CHECKS_PER_CYCLE * checkMs);
  const nodes = (await Promise.all(servers.map(({ client }) => countCommands(client)))).map((counts) => ({
    total: [...counts.values()].reduce((sum, count) => sum + count, 0),
    commands: Array.from(counts, ([name, count]) => `${count} ${name.replace("|", " ")}`).join(", "),
  }));
  return nodes.reduce((most, node) => (node.total > most.total ? node : most));
}

/** A request to the API would wake the console, unlike one for its metrics. */
async function timeHungNode(running: RunningConsole, server: TestServer): Promise<number> {
  const startedAt = performance.now();
  server.pause();
  const isNoticed = async () =>
    /^redlock_node_voting\S* 0$/m.test(await (await fetch(`${running.url}/metrics`)).text());
  await until(isNoticed, "the console to notice the hung node", 60_000).finally(server.resume);
  return (performance.now() - startedAt) / 1000;
}

function idle(setup: Setup): Promise<readonly BenchRow[]> {
  const measure = async (what: string, running: RunningConsole, servers: readonly TestServer[]): Promise<BenchRow> => {
    const { total, commands } = await countCycle(servers, DEFAULT_CHECK_MS);
    // Just after a check is the worst moment.
    const server = servers[0] as TestServer;
    const countPings = async () => (await countCommands(server.client)).get("ping");
    const pings = await countPings();
    await until(async () => (await countPings()) !== pings, "the next check");
    await sleep(100);
    return {
      noPageOpen: what,
      commandsPerSecondPerNode: rounded((1000 * total) / (CHECKS_PER_CYCLE * DEFAULT_CHECK_MS), 2),
      hungNodeNoticedSeconds: rounded(await timeHungNode(running, server)),
      commands,
    };
  };
  return Promise.all([
    withConsole(setup, (running, servers) => measure("no locks", running, servers)),
    withConsole(setup, (running, servers) =>
      during(startLoad(servers, 100, setup.holdMs), () => measure("100 short locks a second", running, servers)),
    ),
  ]);
}

function billed(setup: Setup): Promise<readonly BenchRow[]> {
  const { checkMs } = setup;
  const measure = async (server: string, serverArguments: readonly string[]): Promise<BenchRow> => {
    const settings = { REDLOCK_IDLE_CHECK_MS: String(checkMs) };
    const count: Work<{ total: number; commands: string }> = (_, servers) => countCycle(servers, checkMs);
    const { total, commands } = await withConsole(setup, count, settings, serverArguments);
    return {
      [`idle check every ${BILLED_CHECK_MS / 1000}s`]: server,
      commandsPerHourPerNode: Math.round((total * 3_600_000) / (CHECKS_PER_CYCLE * BILLED_CHECK_MS)),
      countedWith: `${CHECKS_PER_CYCLE} checks of ${checkMs / 1000}s`,
      commands,
    };
  };
  return Promise.all([measure("tracking", []), measure("tracking refused", WITHOUT_TRACKING)]);
}

/** From the console's first SCAN until every lock is listed. A plain scan is SCAN with the same pattern, then GET and PTTL. */
async function listing({ checkout, scale }: Setup): Promise<readonly BenchRow[]> {
  const [locks, others] = [Math.ceil(100_000 * scale), Math.ceil(1_000_000 * scale)];
  return during(await startRedisServers(NODES, ["--enable-debug-command", "yes"]), async ({ servers }) => {
    const { client } = servers[0] as TestServer;
    await Promise.all(servers.map((server) => server.client.call("DEBUG", "POPULATE", others)));
    await fill(servers, locks, 0);
    const rows: BenchRow[] = [];
    for (const [method, REDLOCK_KEY_PATTERNS] of Object.entries({ "`lock:*`": "lock:*", "no patterns": "" })) {
      const plainAt = performance.now();
      await Promise.all(servers.map((server) => readPlainly(server.client, true, REDLOCK_KEY_PATTERNS || "*")));
      const plainMs = performance.now() - plainAt;
      await client.config("RESETSTAT");
      const hasBegun = async () => (await countCommands(client)).has("scan");
      const begun = until(hasBegun, "the first SCAN", 300_000).then(() => performance.now());
      await during(await startMeasuredConsole(checkout, servers, { REDLOCK_KEY_PATTERNS }), async (running) => {
        const isComplete = async () => {
          await sleep(250);
          const { total, scan } = await running.get<LockList>("/api/v1/locks?limit=1");
          return total === locks && scan.complete === NODES && scan.unjudged === undefined;
        };
        await until(isComplete, "every lock to be listed", 300_000);
        const tookMs = performance.now() - (await begun);
        rows.push({
          [`${locks} locks among ${others} keys`]: method,
          consoleSeconds: rounded(tookMs / 1000),
          plainScanSeconds: rounded(plainMs / 1000),
          ratio: rounded(tookMs / plainMs, 2),
          peakRssMb: Math.round((await readUsage(running)).peakRssMb),
        });
      });
    }
    return rows;
  });
}

const ROWS = { cpu, change, acquire, idle, billed, listing };

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rows", "--console", "--seconds", "--hold-ms", "--check-ms", "--scale"]);
  const names = listOf(given, "--rows", Object.keys(ROWS));
  if (!names.every((name) => name in ROWS)) throw new RangeError(`Rows: ${Object.keys(ROWS)}; got ${names}`);
  const setup: Setup = {
    checkout: given.get("--console") ?? ".",
    forMs: 1000 * numberOf(given, "--seconds", 15),
    holdMs: numberOf(given, "--hold-ms", 50),
    checkMs: numberOf(given, "--check-ms", BILLED_CHECK_MS / 2),
    scale: numberOf(given, "--scale", 1),
  };
  const measure = async (name: keyof typeof ROWS): Promise<readonly BenchRow[]> => {
    const rows = names.includes(name) ? await ROWS[name](setup) : [];
    for (const row of rows) console.info(JSON.stringify(row));
    return rows;
  };
  // Builds the console if necessary.
  await withConsole(setup, () => Promise.resolve());
  // These consoles take next to no processor time, so they wait beside the others. They start beside the row that only counts, too.
  const waiting = measure("billed");
  const inTurn = async (): Promise<readonly BenchRow[]> => {
    const rows: BenchRow[] = [];
    for (const name of ["idle", "cpu", "change", "acquire", "listing"] as const) rows.push(...(await measure(name)));
    return rows;
  };
  // A failure must not leave the processes of the other one running.
  const both = [inTurn(), waiting];
  await Promise.allSettled(both);
  return (await Promise.all(both)).flat();
}
