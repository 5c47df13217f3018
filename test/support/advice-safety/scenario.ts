import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { onTestFinished } from "vitest";
import { closeLinks, openLinks } from "@/lib/embedded";
import { SeededRandom } from "@/lib/engine/testing";
import type { ApiConsole } from "../console/api-console";
import { Link } from "../servers/link";
import type { TestServer } from "../servers/redis-server";
import { until } from "../until";
import type { Operator } from "./operator";
import { type JobPlan, LIBRARIES, monotonicMs } from "./protocol";
import { findOverlaps, hasEntered, hasLeft, type Job, startDeadlock, Worker } from "./workers";

const USUAL_TTL_MS = 30_000;
const LONG_TTL_MS = 1_800_000;
const RENEWED_TTL_MS = 8000;
/** Per family. */
const SHORT_JOBS = 10;
const ROUND_PAUSE_MS = 500;
const TIMEOUT_MS = 110_000;

export interface Scenario {
  /** Resources on which a test can expect advice, by the state of their holder. Each has a waiter. */
  readonly resources: Readonly<
    Record<
      "long" | "busy" | "hung" | "cooperative" | "ignoring" | "killed" | "abandoned" | "reliedOn",
      readonly string[]
    >
  >;
  /** Adds workers that wait for each other. @returns the jobs that hold the locks */
  addDeadlock(size: number): Promise<readonly Job[]>;
  /** Adds a holder that loses its connections and keeps working, and a waiter. @returns the resource */
  addDisconnected(): Promise<string>;
  /** Has the operator visit every key, again and again, until the condition holds. */
  operate(operator: Operator, isDone: () => boolean | Promise<boolean>): Promise<void>;
  /** Whether every waiter has acquired the resource. */
  isServed(resource: string): boolean;
  /** Resumes the paused worker and ends the partition. */
  heal(): void;
  findHarm(): Promise<{ readonly overlaps: string[]; readonly changedKeys: string[] }>;
}

/**
 * Starts healthy, hung, paused, killed and partitioned jobs beside keys that are not locks. They end with the test.
 * The seed chooses libraries, work times and the operator's order; scheduling is left to the operating system.
 */
export async function startScenario(api: ApiConsole, program: string, seed: number): Promise<Scenario> {
  const random = new SeededRandom(seed);
  const servers = [..."abcdefg".slice(0, (await api.cluster()).n)].map((name) => api.server(name));
  const links = await openLinks(servers.map(({ port }) => port));
  const healthy = new Worker(program, "healthy", servers);
  const waiting = new Worker(program, "waiting", servers);
  const paused = new Worker(program, "paused", servers);
  const killed = new Worker(program, "killed", servers);
  const partitioned = new Worker(program, "partitioned", links);
  const workers = [healthy, waiting, paused, killed, partitioned];
  onTestFinished(async () => {
    await Promise.all(workers.map((worker) => worker.kill()));
    closeLinks(links);
  });

  // Each seed has its own prefix, so that the console learns a new baseline.
  const prefix = `run${String(seed).replace(/\d/g, (digit) => "ghijklmnop".charAt(Number(digit)))}`;
  let count = 0;
  const plan = (overrides: Partial<JobPlan>, group = "export"): JobPlan => ({
    library: random.fraction() < 0.5 ? "engine" : "node-redlock",
    resource: `${prefix}:${group}:${++count}`,
    ttlMs: USUAL_TTL_MS,
    ...overrides,
  });
  const startShortJob = (group: string): Job => healthy.start(plan({ workMs: 400 + 300 * random.fraction() }, group));
  const listJobs = (): Job[] => workers.flatMap(({ jobs }) => jobs);
  const findJobs = (resource: string): Job[] => listJobs().filter((job) => job.resource === resource);

  const dataKeys = await writeApplicationData(servers, seed);
  const original = await dumpKeys(servers, dataKeys);

  // A console that is short of CPU can miss a whole batch.
  const teachBaseline = (group: string): Promise<void> =>
    until(
      async () => {
        const batch = Array.from({ length: SHORT_JOBS }, () => startShortJob(group));
        await until(() => batch.every(hasLeft), "the short jobs to finish");
        return ((await api.detail(`${prefix}:${group}:0`)).usual.pattern?.holds ?? 0) >= 0.8 * SHORT_JOBS;
      },
      "a baseline of short jobs",
      TIMEOUT_MS,
    );
  await Promise.all(["export", "report", "import"].map(teachBaseline));

  const renewing = { ttlMs: RENEWED_TTL_MS, renews: true };
  const long = LIBRARIES.map((library) => healthy.start(plan({ library, ttlMs: LONG_TTL_MS })));
  const busy = LIBRARIES.map((library) => healthy.start(plan({ library, ...renewing }, "report")));
  const hung = LIBRARIES.map((library) => healthy.start(plan({ library, ...renewing, hangs: true }, "report")));
  const hungRoutine = { library: "engine", ttlMs: RENEWED_TTL_MS, hangs: true } as const;
  const cooperative = healthy.start(plan({ ...hungRoutine, onAbort: "stops" }, "import"));
  const ignoring = healthy.start(plan({ ...hungRoutine, onAbort: "continues" }, "import"));
  const orphaned = killed.start(plan({ library: "engine", ttlMs: LONG_TTL_MS }, "sync"));
  const faulty = [paused, killed, partitioned].flatMap((worker) => [
    worker.start(plan({ ttlMs: LONG_TTL_MS })),
    ...LIBRARIES.map((library) => worker.start(plan({ library, renews: true }, "sync"))),
    worker.start(plan(renewing, "sync")),
  ]);
  const holders = [...long, ...busy, ...hung, cooperative, ignoring, orphaned, ...faulty];
  await until(() => holders.every(hasEntered), "the holders to acquire their locks");
  for (const { resource } of holders) waiting.start(plan({ resource, library: "engine", fair: true, workMs: 400 }));

  // Only the engine's tokens show by their format that a majority is needed.
  const split = async (how: typeof splitLock, worker: Worker, resource: string): Promise<string[]> => {
    await how(servers, worker, plan({ resource, library: "engine", ttlMs: LONG_TTL_MS }));
    waiting.start(plan({ resource, workMs: 400 }));
    return [resource];
  };
  const abandoned = await split(leaveMinorities, killed, `lock:${prefix}:abandoned`);
  const reliedOn = await split(splitLock, healthy, `lock:${prefix}:relied-on`);

  // The console needs a few renewals to notice that they have stopped.
  await sleep(3000 + 500 * random.fraction());
  paused.pause();
  for (const link of links) link.setMode("partitioned");
  await killed.kill();

  const names = (jobs: readonly Job[]): string[] => jobs.map(({ resource }) => resource);
  return {
    resources: {
      long: names(long),
      busy: names(busy),
      hung: names(hung),
      cooperative: [cooperative.resource],
      ignoring: [ignoring.resource],
      // The tokens of other libraries do not name a process.
      killed: names(holders.filter(({ worker, library }) => worker === killed && library === "engine")),
      abandoned,
      reliedOn,
    },
    addDeadlock(size) {
      const members = Array.from({ length: size }, () => new Worker(program, "deadlocked", servers));
      workers.push(...members);
      return startDeadlock(members, `${prefix}:account`);
    },
    async addDisconnected() {
      const ownLinks = await Promise.all(servers.map(({ port }) => Link.start(port)));
      onTestFinished(() => {
        for (const link of ownLinks) link.close();
      });
      const worker = new Worker(program, "disconnected", ownLinks);
      workers.push(worker);
      const { resource } = worker.start(plan({ library: "engine", ttlMs: LONG_TTL_MS }, "sync"));
      await until(
        async () => (await api.detail(resource)).holder?.client?.status === "responsive",
        "the holder to respond",
      );
      waiting.start(plan({ resource, library: "engine", workMs: 400 }));
      for (const link of ownLinks) {
        link.setMode("partitioned");
        link.reset();
      }
      return resource;
    },
    async operate(operator, isDone) {
      const deadline = monotonicMs() + TIMEOUT_MS;
      do {
        if (monotonicMs() > deadline) {
          throw new Error(`Timeout. Last seen:\n${[...operator.lastSeen.values()].sort().join("\n")}`);
        }
        startShortJob("export");
        const { locks } = await api.list();
        const pending = [...new Set([...locks.map(({ resource }) => resource), ...dataKeys])];
        while (pending.length > 0) {
          const [resource = ""] = pending.splice(Math.floor(random.fraction() * pending.length), 1);
          await operator.visit(resource, findJobs(resource));
        }
        await sleep(ROUND_PAUSE_MS);
      } while (!(await isDone()));
    },
    isServed: (resource) => findJobs(resource).every(hasEntered),
    heal() {
      paused.resume();
      for (const link of links) link.setMode("open");
    },
    async findHarm() {
      const current = await dumpKeys(servers, dataKeys);
      const changedKeys = dataKeys.filter((_, index) => current[index] !== original[index]);
      return { overlaps: findOverlaps(listJobs()), changedKeys };
    },
  };
}

/** Nodes lose keys until a finished job and a running job each have a minority. Together they block all others. */
async function splitLock(servers: readonly TestServer[], worker: Worker, plan: JobPlan): Promise<void> {
  const { resource } = plan;
  const loseKeys = async (from: number): Promise<void> => {
    const isEverywhere = async (): Promise<boolean> =>
      (await Promise.all(servers.map(({ client }) => client.exists(resource)))).every(Boolean);
    await until(isEverywhere, `${resource} to reach every node`);
    await Promise.all(servers.slice(from).map(({ client }) => client.del(resource)));
  };
  const finished = worker.start({ ...plan, workMs: 0, skipsRelease: true });
  await until(() => hasLeft(finished), `the first job on ${resource} to finish`);
  await loseKeys(Math.floor(servers.length / 2));
  const running = worker.start(plan);
  await until(() => hasEntered(running), `the second job on ${resource} to start`);
  await loseKeys(servers.length - 1);
}

/** The same keys, copied from other names: a console that had seen them with a quorum would report a lost lock. */
async function leaveMinorities(servers: readonly TestServer[], worker: Worker, plan: JobPlan): Promise<void> {
  const half = Math.floor(servers.length / 2);
  for (const [index, minority] of [servers.slice(0, half), servers.slice(half, -1)].entries()) {
    const source = `${plan.resource}-source:${index}`;
    const job = worker.start({ ...plan, resource: source, workMs: 0, skipsRelease: true });
    await until(() => hasLeft(job), `the job on ${source} to finish`);
    for (const { client } of minority)
      await until(async () => (await client.copy(source, plan.resource)) === 1, `${source} to reach the node`);
    Object.assign(job, { resource: plan.resource });
  }
}

/** Writes keys that resemble locks in name or value. @returns their names */
async function writeApplicationData(servers: readonly TestServer[], seed: number): Promise<string[]> {
  const hex = (text: string): string => createHash("md5").update(`${seed} ${text}`).digest("hex");
  for (const [index, { client }] of servers.entries()) {
    if (index === 0) await client.set("user:sherlock:apikey", hex("apikey"));
    await client.set("account_locked:bob", "3f2b8c1e-7a4d-4e9b-9c55-0d6e1f2a3b4c");
    await client.set("refresh:ann", hex("refresh"), "PX", LONG_TTL_MS);
    await client.set("session:ann", '{"locked":false}', "PX", LONG_TTL_MS);
    // A different value on each node looks like a split vote.
    await client.set("blocklist:etag", hex(`etag ${index}`), "PX", LONG_TTL_MS);
  }
  return ["user:sherlock:apikey", "account_locked:bob", "refresh:ann", "session:ann", "blocklist:etag"];
}

/** For each key, its value and expiry on all nodes. */
function dumpKeys(servers: readonly TestServer[], keys: readonly string[]): Promise<string[]> {
  const dump = (key: string): Promise<unknown> =>
    Promise.all(servers.flatMap(({ client }) => [client.get(key), client.pexpiretime(key)]));
  return Promise.all(keys.map(async (key) => JSON.stringify(await dump(key))));
}
