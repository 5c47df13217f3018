import { fork } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ShimBuild } from "@/lib/embedded";
import { nowMs } from "@/lib/lab";
import { Link } from "../../support/servers/link";
import type { FaultArguments } from "./arguments";
import { checkHistory, type InflictedFault, type Violation } from "./checker";
import { hasGuard } from "./clients";
import { type DataLoss, type JudgedOverlap, judgeOverlaps } from "./exceptions";
import { type FaultNode, startFaultNodes } from "./fault-nodes";
import { readHistory } from "./history";
import { watchKeys } from "./key-watch";
import { type FaultWorker, Nemesis } from "./nemesis";
import { planFaults } from "./plan";
import { FINISH, type WorkerNews, type WorkerTask } from "./worker-task";

const RESOURCES = ["fault:a", "fault:b", "fault:c"];

const READY_WITHIN_MS = 20_000;

/** Longer than holding, extending and showing life can take, on a busy machine. */
const FINISHED_WITHIN_MS = 60_000;

/** What a free lock may be late on a busy machine, beyond the bound of the algorithm. */
const BUSY_MS = 5000;

/** Where the parts of one run are. */
export interface RunPlaces {
  /** Folder with package.json. */
  readonly root: string;
  /** The bundled worker. */
  readonly worker: string;
  /** History, logs and the data of the nodes. */
  readonly folder: string;
  /** Loaded into the nodes; null when no fault needs it. */
  readonly shim: Extract<ShimBuild, { readonly kind: "built" }> | null;
}

/** What one run found. */
export interface RunResult {
  readonly violations: readonly Violation[];
  /** The overlaps that the default guard does not promise to prevent. For other clients, every overlap is a violation. */
  readonly excepted: readonly JudgedOverlap[];
  readonly grants: number;
  readonly faults: readonly InflictedFault[];
  readonly startMs: number;
}

/** Random faults of one seed on real processes, for the given time. Ends all processes that it started. */
export async function runRandom(asked: FaultArguments, places: RunPlaces, signal: AbortSignal): Promise<RunResult> {
  const { nodes, stop } = await startFaultNodes(asked.nodes, join(places.folder, "nodes"), places.shim);
  const workers: FaultWorker[] = [];
  const stopWatching = watchKeys(
    nodes.map(({ server }) => server.client),
    RESOURCES,
  );
  try {
    const tasks: WorkerTask[] = [];
    for (let index = 0; index < asked.workers; index += 1) {
      const links = await Promise.all(nodes.map(({ server }) => Link.start(server.port)));
      const members = nodes.map(({ server }) => `127.0.0.1:${server.port}`);
      const task = taskOf(index, links, members, { asked, places });
      tasks.push(task);
      workers.push({ name: task.name, links, process: startWorker(task, places) });
    }
    await Promise.all(workers.map((worker) => heard(worker, "ready", READY_WITHIN_MS)));
    const { startMs, faults, losses } = await inflict(asked, { nodes, workers, signal });
    const finished = workers.map((worker) => heard(worker, "finished", FINISHED_WITHIN_MS));
    for (const worker of workers) worker.process.send(FINISH);
    await Promise.all(finished);
    const records = readHistory(tasks.map(({ history }) => history));
    writeFileSync(join(places.folder, "faults.json"), JSON.stringify(faults, null, 2));
    const grants = records.filter(({ kind }) => kind === "granted").length;
    const violations = checkHistory(records, faults);
    if ((asked.client ?? "engine") !== "engine") return { violations, excepted: [], grants, faults, startMs };
    const starts = nodes.map((_, node) => ({ node, fromMs: startMs, untilMs: startMs }));
    const facts = { nodes: nodes.length, losses: [...starts, ...losses], readings: stopWatching() };
    writeFileSync(join(places.folder, "nodes.json"), JSON.stringify(facts));
    const overlaps = judgeOverlaps(records, facts);
    const broken = overlaps.filter(({ exception }) => exception === null);
    const excepted = overlaps.filter(({ exception }) => exception !== null);
    const others = violations.filter(({ kind }) => kind !== "overlap");
    return { violations: [...broken, ...others], excepted, grants, faults, startMs };
  } finally {
    stopWatching();
    for (const worker of workers) {
      worker.process.kill("SIGKILL");
      for (const link of worker.links) link.close();
    }
    await stop();
  }
}

async function inflict(
  { seed, seconds, nemeses, ttlMs, nodeTimeoutMs }: FaultArguments,
  parts: {
    readonly nodes: readonly FaultNode[];
    readonly workers: readonly FaultWorker[];
    readonly signal: AbortSignal;
  },
): Promise<{
  readonly startMs: number;
  readonly faults: readonly InflictedFault[];
  readonly losses: readonly DataLoss[];
}> {
  const { nodes, workers, signal } = parts;
  signal.throwIfAborted();
  const nemesis = new Nemesis(nodes, workers);
  const spanMs = 1000 * seconds;
  const sizes = { nodes: nodes.length, workers: workers.length };
  const plan = planFaults({ seed, spanMs, nemeses, ...sizes, ttlMs, nodeTimeoutMs });
  const startMs = nowMs();
  let onAbort = (): void => {};
  const broken = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason);
    signal.addEventListener("abort", onAbort, { once: true });
  });
  try {
    const span = new Promise((resolve) => setTimeout(resolve, spanMs));
    await Promise.race([Promise.all([nemesis.run(plan), span]), broken]);
  } finally {
    signal.removeEventListener("abort", onAbort);
    nemesis.healAll();
  }
  return { startMs, faults: nemesis.log, losses: nemesis.losses };
}

function taskOf(
  index: number,
  links: readonly Link[],
  guardMembers: readonly string[],
  { asked, places }: { readonly asked: FaultArguments; readonly places: RunPlaces },
): WorkerTask {
  const name = `worker-${index}`;
  const client = asked.client ?? "engine";
  const { contenders, isFair, ttlMs, nodeTimeoutMs, seed } = asked;
  mkdirSync(places.folder, { recursive: true });
  const history = join(places.folder, `${name}.jsonl`);
  writeFileSync(history, "");
  return {
    name,
    client,
    urls: links.map((link) => link.url),
    guardMembers,
    resources: RESOURCES,
    contenders,
    isFair,
    ttlMs,
    nodeTimeoutMs,
    seed: seed + 1000 * (index + 1),
    history,
    root: places.root,
    // A node that forgot its votes in the end may be needed for the majority: one quarantine more.
    liveWithinMs: (hasGuard(client) ? 2.3 : 1.15) * ttlMs + 250 + 4 * nodeTimeoutMs + BUSY_MS,
  };
}

function startWorker(task: WorkerTask, { worker, folder }: RunPlaces) {
  const file = join(folder, `${task.name}.json`);
  writeFileSync(file, JSON.stringify(task));
  return fork(worker, [file], { stdio: ["ignore", "inherit", "inherit", "ipc"] });
}

function heard({ name, process: child }: FaultWorker, news: WorkerNews, withinMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`${name} was not ${news} within ${withinMs} ms`)), withinMs);
    child.on("message", (message) => {
      if (message !== news) return;
      clearTimeout(timer);
      resolve();
    });
    child.once("exit", (code, ended) => {
      clearTimeout(timer);
      reject(new Error(`${name} ended with ${code ?? ended} before it was ${news}`));
    });
  });
}
