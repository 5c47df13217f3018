// An operator at a console that is short of CPU, on five masters with 100 ordinary locks a second. Each request has a new connection.
// `npm run bench -- overload [--rows throttled,scripts] [--console FOLDER] [--before FOLDER] [--seconds 30] [--percent N]`
// With `--before`, both builds run at the same time, on the same servers.

import { request } from "node:http";
import type { ForceExpireAnswer } from "@/lib/api/actions";
import { type AlertList, type Cluster, type LockDetail, type LockList, resourceIdOf } from "@/lib/contract";
import type { RunningConsole } from "../../support/console/console";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type BenchRow, median, rounded, sleep } from "./support/bench";
import { during, measureCpuPercent, readUsage, startLoad, startMeasuredConsole } from "./support/bench-cost";
import { fill } from "./support/bench-mirror";
import { benchWords, listOf, numberOf } from "./support/bench-words";
import { OVERVIEW, STREAMING_SCRIPT, startViewers } from "./support/viewers";

/** `percent` is the share of a core that the console gets. */
const CASES = {
  throttled: { percent: 25, stuck: 2000, viewers: 10, viewer: OVERVIEW },
  scripts: { percent: 100, stuck: 20_000, viewers: 100, viewer: STREAMING_SCRIPT },
};
type Case = (typeof CASES)[keyof typeof CASES];

const PERIOD_MS = 100;
/** Stuck locks for each console to force-expire while it is idle, and as many during the incident. */
const TARGETS = 100;
/** It gets stuck during the shortage, which must raise an alert. */
const LATE_LOCK = "lock:nightly-report";
const WAIT_MS = 180_000;

function call<Data>({ url }: RunningConsole, path: string, body?: unknown): Promise<Data> {
  const options = { method: body === undefined ? "GET" : "POST", headers: { "content-type": "application/json" } };
  return new Promise((resolve, reject) => {
    const sent = request(url + path, { ...options, agent: false, timeout: WAIT_MS }, async (response) => {
      const text = Buffer.concat(await response.toArray()).toString();
      if (response.statusCode === 200) resolve(JSON.parse(text).data);
      else reject(new Error(`${path} answered ${response.statusCode}: ${text}`));
    });
    sent.on("timeout", () => sent.destroy(new Error(`${path} did not answer.`)));
    sent.on("error", reject).end(JSON.stringify(body));
  });
}

/** Stops the process for a part of each period, as a container's CPU limit does. */
function throttle({ process }: RunningConsole, percent: number): { stop(): Promise<void> } {
  let isStopped = percent >= 100;
  const run = async (): Promise<void> => {
    while (!isStopped) {
      process.kill("SIGSTOP");
      await sleep(PERIOD_MS * (1 - percent / 100));
      process.kill("SIGCONT");
      await sleep((PERIOD_MS * percent) / 100);
    }
  };
  const running = run();
  return {
    stop() {
      isStopped = true;
      return running;
    },
  };
}

/** Opens, previews and force-expires one lock. */
async function forceExpire(running: RunningConsole, name: string): Promise<void> {
  const path = `/api/v1/locks/${resourceIdOf(name)}`;
  const { holder } = await call<LockDetail>(running, path);
  const body = { fingerprint: holder?.fingerprint, reason: "benchmark" };
  const { holdId } = await call<ForceExpireAnswer>(running, `${path}/force-expire`, { ...body, dryRun: true });
  const { outcome } = await call<ForceExpireAnswer>(running, `${path}/force-expire`, { ...body, holdId });
  if (outcome !== "expired") throw new Error(`A force-expire ended as ${outcome}.`);
}

/** The time of each run, and the number of those that failed. */
async function repeat(
  forMs: number,
  work: (run: number) => Promise<unknown>,
): Promise<{ times: number[]; failed: number }> {
  const result = { times: [] as number[], failed: 0 };
  for (const endAt = performance.now() + forMs; performance.now() < endAt && result.times.length < TARGETS;) {
    await sleep(500 + 500 * Math.random());
    const startedAt = performance.now();
    await work(result.times.length).catch((error) => {
      console.error(error.message);
      result.failed += 1;
    });
    result.times.push(performance.now() - startedAt);
  }
  return result;
}

function untilStuck(running: RunningConsole, count: number): Promise<void> {
  const isListed = async (): Promise<boolean> => {
    await sleep(250);
    const { problems, scan } = await call<LockList>(running, "/api/v1/locks?limit=1");
    return problems >= count && !scan.unjudged && scan.complete === scan.n;
  };
  return until(isListed, `${count} stuck locks`, WAIT_MS);
}

async function measure(
  servers: readonly TestServer[],
  consoles: readonly RunningConsole[],
  given: Case,
  forMs: number,
): Promise<BenchRow[]> {
  const { percent, stuck, viewers, viewer } = given;
  const each = <Result>(work: (running: RunningConsole, at: number) => Promise<Result>): Promise<Result[]> =>
    Promise.all(consoles.map(work));
  const act = (running: RunningConsole, at: number, ms: number) =>
    repeat(ms, (run) => forceExpire(running, `lock:${1 + at * TARGETS + run}`));
  for (const pattern of ["lock:[0-9]*", LATE_LOCK])
    await each((running) => call(running, "/api/v1/rules", { pattern, kind: "locks", expectedHoldMs: 1000 }));
  // The first actions compile the code.
  await fill(servers, 1 + consoles.length * TARGETS, 0);
  await each((running, at) => act(running, at, 4000));
  await fill(servers, 1 + consoles.length * TARGETS, 0);
  await sleep(2000);
  const idle = await each((running, at) => during(throttle(running, percent), () => act(running, at, forMs / 3)));

  await fill(servers, stuck, 0);
  await each((running) => untilStuck(running, stuck));
  return during(startLoad(servers, 100, 50), () =>
    each(async (running, at) => {
      const watching = await startViewers(running.url, viewers, 0, resourceIdOf("lock:0"), viewer, false);
      return during(watching, async () => {
        await sleep(5000);
        const unlimitedCpuPercent = await measureCpuPercent(async () => (await readUsage(running)).cpuSeconds, 5000);
        const states: Cluster[] = [];
        let alertMs: number | null = null;
        const [actions, health] = await during(throttle(running, percent), async () => {
          await sleep(3000);
          await Promise.all(servers.map(({ client }) => client.set(LATE_LOCK, "f".repeat(32), "PX", 3_600_000, "NX")));
          const setAt = performance.now();
          return Promise.all([
            act(running, at, forMs),
            repeat(forMs, () => call(running, "/healthz")),
            repeat(forMs, async () => states.push(await call<Cluster>(running, "/api/v1/cluster"))),
            repeat(forMs, async () => {
              const { alerts } = await call<AlertList>(running, "/api/v1/alerts");
              if (alerts.some(({ title }) => title.includes(LATE_LOCK))) alertMs ??= rounded(performance.now() - setAt);
            }),
          ]);
        });
        const endedAt = Date.now();
        await untilStuck(running, stuck - consoles.length * TARGETS);
        const caughtUpMs = Date.now() - endedAt;
        const [idleMs, actionMs] = [median(idle[at]?.times ?? []), median(actions.times)];
        const down = states.flatMap(({ nodes }) => nodes.filter(({ state }) => state === "down").map(({ id }) => id));
        return {
          unlimitedCpuPercent,
          idleMs: rounded(idleMs),
          forceExpireMs: rounded(actionMs),
          ratio: rounded(actionMs / idleMs),
          slowestMs: rounded(Math.max(...actions.times)),
          slowestHealthzMs: rounded(Math.max(...health.times)),
          actions: actions.times.length,
          failed: actions.failed + health.failed,
          behindMs: Math.max(...states.map(({ reading }) => reading.behindMs ?? 0)),
          nodesCalledDown: new Set(down).size,
          alertMs,
          caughtUpMs,
        };
      });
    }),
  );
}

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rows", "--console", "--before", "--seconds", "--percent"]);
  const builds = [given.get("--console") ?? ".", given.get("--before") ?? []].flat();
  const rows: BenchRow[] = [];
  for (const name of listOf(given, "--rows", Object.keys(CASES))) {
    if (!Object.hasOwn(CASES, name)) throw new RangeError(`Rows: ${Object.keys(CASES).join(", ")}; got ${name}`);
    console.error(`Measuring ${name}.`);
    const standard = CASES[name as keyof typeof CASES];
    const chosen = { ...standard, percent: numberOf(given, "--percent", standard.percent) };
    const measured = await during(await startRedisServers(5), async ({ servers }) => {
      const consoles: RunningConsole[] = [];
      return during({ stop: () => Promise.all(consoles.map((running) => running.stop())) }, async () => {
        for (const build of builds) consoles.push(await startMeasuredConsole(build, servers));
        return measure(servers, consoles, chosen, 1000 * numberOf(given, "--seconds", 30));
      });
    });
    rows.push(...measured.map((row, at) => ({ row: name, build: at === 0 ? "present" : "before", ...row })));
  }
  return rows;
}
