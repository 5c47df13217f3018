// Three workers of a real Redlock library contend for one lock on five masters beside a console. Then they do so with
// one master down. Last, a second master is down and one worker cannot reach a third, so that it never has a quorum.

import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import {
  type RedlockRecording,
  type WorkerEvent,
  writeRedlockRecording,
} from "../../../../support/frameworks/redlock-recording";
import type { TestServer } from "../../../../support/servers/redis-server";
import { until } from "../../../../support/until";
import { type BenchRow, sleep } from "../../support/bench";
import { type Launch, prepare } from "../applications/prepare";
import { Observer } from "../observer";
import { type Defer, type Rig, startRig, withCleanup } from "../rig";
import { type Link, openLink } from "./link";
import { NODE_LIBRARIES } from "./node-worker";
import { Worker } from "./worker";

const NODES = ["a", "b", "c", "d", "e"];
const WORKERS = [0, 1, 2];
const TTL_MS = 3000;
const CONTENDS_MS = 25_000;
const FAILS_MS = 8000;
/** Redisson asks the masters in turn, so it also runs with each of these far from the workers. */
const DISTANT_NODES: Readonly<Record<string, string>> = { redisson: "ace" };
const DISTANCE_MS = 1500;
/** A library may answer before its last commands have arrived. */
const PAUSE_MS = 150;
/** The statistics have a hold this long after its end. */
const COUNTED_WITHIN_MS = 10_000;
/** These libraries put a prefix before the lock's name. */
const KEYS: Readonly<Record<string, string>> = { pottery: "redlock:report", "redis-semaphore": "mutex:report" };

const LAUNCHES: Readonly<Record<string, (key: string) => Launch>> = {
  ...Object.fromEntries(Object.keys(NODE_LIBRARIES).map((name) => [name, (key: string) => prepareNode(name, key)])),
  redsync: (key) => prepare(["go-frameworks", "go", "contend", key, `${TTL_MS}`]),
  pottery: (key) => prepare(["python-pip", "redlocks.py", "pottery", key, `${TTL_MS}`]),
  "redlock-py": (key) => prepare(["python-pip", "redlocks.py", "redlock-py", key, `${TTL_MS}`]),
  aioredlock: (key) => prepare(["python-pip", "redlocks.py", "aioredlock", key, `${TTL_MS}`]),
  redisson: (key) => prepare(["java-frameworks", "redisson-redlock", "RedLockApp", key, `${TTL_MS}`]),
};

const SUFFIX = "-contended";
export const REDLOCK_SUBJECTS = Object.keys(LAUNCHES).map((library) => library + SUFFIX);

interface Contest extends Rig {
  readonly key: string;
  /** By worker, then by node. */
  readonly links: readonly (readonly Link[])[];
  readonly log: readonly WorkerEvent[];
  readonly signal: AbortSignal;
}

/** @param folder for the recordings */
export function measureRedlock(subject: string, identifiesHolders: boolean, folder?: string): Promise<BenchRow[]> {
  const library = subject.slice(0, -SUFFIX.length);
  return withCleanup(async (defer, signal) => {
    const key = KEYS[library] ?? "lock:report";
    const launch = LAUNCHES[library]?.(key) as Launch;
    const rig = await startRig({ masters: NODES.length, identifiesHolders }, defer);
    const log: WorkerEvent[] = [];
    const { links, workers } = await startWorkers(rig, launch, log, defer);
    const rows: BenchRow[] = [];
    const play = async (name: string, down: string, work: () => Promise<void>): Promise<void> => {
      for (const node of down) for (const own of links) own[NODES.indexOf(node)]?.close();
      for (const node of down) await rig.servers[NODES.indexOf(node)]?.kill();
      const { row, recording } = await measure({ ...rig, key, links, log, signal }, down, work);
      if (folder !== undefined) writeRedlockRecording(join(folder, `${name}.json.br`), recording);
      rows.push({ recording: name, ...row });
    };
    await play(library, "", () => contend(workers));
    for (const node of DISTANT_NODES[library] ?? "") {
      const distant = links.flatMap((own) => own[NODES.indexOf(node)] ?? []);
      for (const link of distant) link.setDistance(DISTANCE_MS);
      await play(`${library}-distant-${node}`, "", () => contend(workers).then(() => contend(workers)));
      for (const link of distant) link.setDistance(0);
    }
    await play(`${library}-one-down`, "e", () => contend(workers));
    links[0]?.[NODES.indexOf("d")]?.close();
    await play(`${library}-no-quorum`, "be", () => keepTrying(workers[0] as Worker));
    return rows;
  });
}

function prepareNode(library: string, key: string): Launch {
  const words = JSON.stringify([library, key, TTL_MS]);
  const script = `import(${JSON.stringify(import.meta.url)}).then((bench) => bench.runNodeWorker(...${words}))`;
  return { file: process.execPath, args: ["-e", script] };
}

async function startWorkers({ servers }: Rig, launch: Launch, log: WorkerEvent[], defer: Defer) {
  const links = await Promise.all(WORKERS.map(() => Promise.all(servers.map(({ port }) => openLink(port)))));
  for (const link of links.flat()) defer(link.close);
  const workers = links.map((own, worker) => {
    const ports = own.map(({ port }) => port);
    return new Worker(launch, ports, (event) => log.push({ worker, ...event }));
  });
  for (const worker of workers) defer(() => worker.stop());
  await Promise.all(workers.map((worker) => worker.untilIdle()));
  return { links, workers };
}

/** In each race, all workers get a job at the same moment. Some jobs outlast several retries of the others. */
async function contend(workers: readonly Worker[]): Promise<void> {
  const drawHoldMs = (): number => Math.round(50 + (Math.random() < 0.15 ? 1500 : 150) * Math.random());
  for (const endAt = Date.now() + CONTENDS_MS; Date.now() < endAt; await sleep(PAUSE_MS))
    await Promise.all(workers.map((each) => each.work(drawHoldMs(), Math.random() < 0.3)));
}

/** Some libraries retry without an end, so the worker is stopped. */
async function keepTrying(worker: Worker): Promise<void> {
  const work = async (): Promise<never> => {
    for (; ; await sleep(PAUSE_MS)) await worker.work(50, false);
  };
  await Promise.race([work(), sleep(FAILS_MS)]);
  worker.stop();
}

async function measure(
  contest: Contest,
  down: string,
  work: () => Promise<void>,
): Promise<{ row: BenchRow; recording: RedlockRecording }> {
  const { key, servers, links, log, runtime, signal } = contest;
  const before = await readTotals(contest);
  const monitors = await Promise.all(
    servers.map((server, index) => (down.includes(NODES[index] as string) ? null : startMonitor(server))),
  );
  const observer = new Observer();
  const from = Date.now();
  let isDone = false;
  const done = sleep(PAUSE_MS)
    .then(work)
    .finally(() => {
      isDone = true;
    });
  for (; !isDone; await sleep(250)) {
    signal.throwIfAborted();
    await observer.sample(runtime);
  }
  await done;
  const lines = await Promise.all(monitors.map((end) => end?.()));
  const nodes = NODES.map((node, index) => {
    const addresses = links.flatMap((own, worker) => own[index]?.addresses.map((each) => [each, worker]) ?? []);
    const workers = Object.fromEntries(addresses);
    return { node, lines: lines[index] ? selectLines(lines[index], workers) : null, workers };
  });
  const recording = { key, from, until: Date.now(), nodes, log: log.filter(({ at }) => at > from) };
  const up = servers.filter((_, index) => monitors[index]);
  const isFree = async (): Promise<boolean> =>
    (await Promise.all(up.map(({ client }) => client.exists(key)))).every((count) => count === 0);
  await Promise.all([sleep(COUNTED_WITHIN_MS), until(isFree, "the last keys to expire", 60_000)]);
  const after = await readTotals(contest);
  const issues = observer.listIssues((name) => name === key).flatMap((sample) => sample.issues.map(({ kind }) => kind));
  const row = {
    holds: after.holds - before.holds,
    holdsInLog: recording.log.filter(({ event }) => event === "grant").length,
    issues: [...new Set(issues)].join(", ") || null,
    incidents: after.incidents - before.incidents,
  };
  return { row, recording };
}

async function readTotals({ call, runtime }: Contest): Promise<{ holds: number; incidents: number }> {
  const { patterns } = await call("GET /stats", { query: { from: String(Date.now() - 3_600_000) } });
  const holds = patterns.flatMap(({ steps }) => steps).reduce((sum, step) => sum + step.holds, 0);
  return { holds, incidents: runtime.cluster.incidents.list().length };
}

/** The workers' commands, with those that their scripts ran. */
function selectLines(lines: readonly string[], workers: Readonly<Record<string, number>>): string[] {
  let isWorker = false;
  return lines.filter((line) => {
    const source = /\[\d+ (\S+)\]/.exec(line)?.[1] ?? "";
    if (source !== "lua") isWorker = source in workers;
    return isWorker;
  });
}

/** @returns ends it once the server has sent all its lines */
async function startMonitor({ port }: TestServer): Promise<() => Promise<string[]>> {
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  let text = "";
  socket.on("data", (chunk) => {
    text += chunk;
  });
  socket.write("MONITOR\r\n");
  await once(socket, "data");
  return async () => {
    socket.write("QUIT\r\n");
    await once(socket, "close");
    return text.split("\r\n").filter((line) => /^\+\d/.test(line));
  };
}
