import { spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Redis } from "ioredis";
import type { StreamEvents } from "@/lib/contract";
import { type RunningConsole, startConsole } from "../../../support/console/console";
import type { TestServer } from "../../../support/servers/redis-server";
import { until } from "../../../support/until";
import { type BenchRow, rounded, sleep } from "./bench";
import { numberOf } from "./bench-words";

const REPORT_USAGE = `--import=${pathToFileURL(resolve("test/tools/bench/support/usage-report.mjs"))}`;

/** The stream of an open Overview, and the requests that it repeats, with their intervals in milliseconds. */
const OVERVIEW_STREAM = "/api/v1/events?figures=slow&with=alerts,causes,families,review";
const OVERVIEW_REQUESTS = { "/readyz": 5000, "/api/v1/incidents": 15_000 };

export type Measured = Pick<RunningConsole, "process" | "output" | "stop">;

/** A console with default settings. @param checkout the folder that it is started from */
export function startMeasuredConsole(
  checkout: string,
  servers: readonly TestServer[],
  settings: Readonly<Record<string, string>> = {},
): Promise<RunningConsole> {
  const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ""} ${REPORT_USAGE}`;
  const nodes = { REDLOCK_NODES: servers.map(({ url }) => url).join(","), REDLOCK_NODE_TIMEOUT_MS: "" };
  return startConsole({ NODE_OPTIONS, ...nodes, ...settings }, checkout);
}

export function startWatcher(servers: readonly TestServer[]): Measured {
  return startProgram("minimal-watcher.mjs", portsOf(servers));
}

export function startLoad(servers: readonly TestServer[], perSecond: number, holdMs: number): Measured {
  return startProgram("lock-load.mjs", [portsOf(servers), perSecond, holdMs]);
}

function portsOf(servers: readonly TestServer[]): readonly number[] {
  return servers.map(({ port }) => port);
}

export function startProgram(file: string, input: unknown): Measured {
  const words = [REPORT_USAGE, `test/tools/bench/support/${file}`, JSON.stringify(input)];
  const child = spawn(process.execPath, words, { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  let printed = "";
  child.stdout.on("data", (text: Buffer) => {
    printed += text;
  });
  const stop = async () => {
    child.kill();
    await closed;
    return child.exitCode;
  };
  return { process: child, output: () => printed, stop };
}

/** Stops `running` after the work, also after a failure. */
export async function during<Running extends { stop(): Promise<unknown> }, Result>(
  running: Running,
  work: (running: Running) => Promise<Result>,
): Promise<Result> {
  try {
    return await work(running);
  } finally {
    await running.stop();
  }
}

type Usage = Record<"cpuSeconds" | "peakRssMb" | "rssMb" | "recentPeakRssMb" | "stallMs", number>;

export async function readUsage(measured: Measured): Promise<Usage> {
  const reports = () => [...measured.output().matchAll(/^usage (\S+)\n/gm)];
  const before = reports().length;
  measured.process.kill("SIGUSR2");
  await until(() => reports().length > before, "a process to print its usage");
  return JSON.parse(reports()[before]?.[1] ?? "");
}

/** The share of one core that a process uses over some time. */
export async function measureCpuPercent(readCpuSeconds: () => Promise<number>, forMs: number): Promise<number> {
  const [before, startedAt] = [await readCpuSeconds(), performance.now()];
  await sleep(forMs);
  return rounded((1e5 * ((await readCpuSeconds()) - before)) / (performance.now() - startedAt));
}

/** Measures the builds `--console` and `--before` in turn, `--runs` times, and prints each result at once. */
export async function alternateBuilds(
  given: ReadonlyMap<string, string>,
  measure: (checkout: string) => Promise<readonly BenchRow[]>,
): Promise<readonly BenchRow[]> {
  const builds = Object.entries({ present: given.get("--console") ?? ".", before: given.get("--before") });
  const rows: BenchRow[] = [];
  for (let run = 1; run <= numberOf(given, "--runs", 1); run += 1) {
    for (const [build, checkout] of builds) {
      if (checkout === undefined) continue;
      const measured = (await measure(checkout)).map((row) => ({ build, run, ...row }));
      for (const row of measured) console.error(JSON.stringify(row));
      rows.push(...measured);
    }
  }
  return rows;
}

/**
 * The commands that a server has received since CONFIG RESETSTAT, by name: also those in scripts and those that it refused.
 * That command is left out, and so is the load, which is SET and a script that calls GET and DEL.
 */
export async function countCommands(client: Redis): Promise<ReadonlyMap<string, number>> {
  const stats = (await client.info("commandstats")).matchAll(/^cmdstat_(\S+?):calls=(\d+).*rejected_calls=(\d+)/gm);
  const counts = new Map(Array.from(stats, ([, name = "", calls, refused]) => [name, Number(calls) + Number(refused)]));
  const releases = counts.get("del") ?? 0;
  for (const name of ["evalsha", "get"]) counts.set(name, (counts.get(name) ?? 0) - releases);
  return new Map(
    [...counts].filter(([name, count]) => count > 0 && !["set", "del", "config|resetstat"].includes(name)),
  );
}

export interface OpenPage {
  /** Resolves with the next event about locks that matches. */
  next(pattern: RegExp): Promise<StreamEvents["locks"]>;
  stop(): Promise<void>;
}

/** Does to a console what an open Overview does. @param rows the query for the locks of its stream; the Overview itself follows none */
export async function openOverview({ url }: RunningConsole, rows: string = "limit=0"): Promise<OpenPage> {
  const { body } = await fetch(`${url}${OVERVIEW_STREAM}&${rows}`);
  if (body === null) throw new Error("the event stream has no body");
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  const awaited = new Map<RegExp, (event: StreamEvents["locks"]) => void>();
  const take = (event: string): void => {
    for (const [pattern, found] of awaited) {
      if (!event.includes("\nevent: locks\n") || !pattern.test(event)) continue;
      awaited.delete(pattern);
      found(JSON.parse(event.slice(event.indexOf("\ndata: ") + "\ndata: ".length)));
    }
  };
  const read = async (): Promise<void> => {
    let rest = "";
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const events = (rest + part.value).split("\n\n");
      rest = events.pop() ?? "";
      for (const event of events) take(event);
    }
  };
  const requests: Promise<unknown>[] = [read()];
  const timers = Object.entries(OVERVIEW_REQUESTS).map(([path, everyMs]) =>
    setInterval(() => requests.push(fetch(url + path).then((response) => response.arrayBuffer())), everyMs),
  );
  return {
    next: (pattern) =>
      new Promise((found, fail) => {
        awaited.set(pattern, found);
        setTimeout(() => fail(new Error(`the page got no event with ${pattern}`)), 30_000).unref();
      }),
    async stop() {
      for (const timer of timers) clearInterval(timer);
      await reader.cancel();
      await Promise.all(requests);
    },
  };
}
