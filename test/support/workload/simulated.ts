// Plays the healthy workload on virtual time.

import { globMatcher } from "@/lib/masters/layouts";
import { describeIncident, readIssues } from "../scorecard/observe";
import { Simulation } from "../scorecard/simulation";
import type { Library, Worker } from "../scorecard/worker";
import { generateDataWrites, generateLifetimes } from "./background";
import { type IssueShare, IssueShares } from "./issue-shares";
import { generateJobs, type Job, playEvents, WORKLOAD_TTL_MS, type Workload } from "./jobs";
import type { TrueJob } from "./truth";

const TTL = WORKLOAD_TTL_MS / 1000;
/** When `using` renews, in the engine and in node-redlock. */
const RENEW_EVERY: Readonly<Record<Library, number>> = { engine: 6.6, unidentified: 9.4 };
/** Seconds. */
const SAMPLE_EVERY = 5;

/** One process of the application. Its jobs for one lock take turns. */
class Replica {
  readonly #simulation: Simulation;
  readonly #worker: Worker;
  readonly #onJob: (job: TrueJob) => void;
  readonly #lines = new Map<string, Job[]>();
  readonly #leader: string;
  #isRetired = false;

  constructor(simulation: Simulation, { service, leader }: Workload, pid: number, onJob: (job: TrueJob) => void) {
    this.#simulation = simulation;
    this.#worker = simulation.worker(service, { pid, isNew: true, isBackground: true });
    this.#onJob = onJob;
    this.#leader = leader;
    this.#worker.take(leader, this.#renewal);
  }

  get #renewal(): { ttl: number; renewEvery: number } {
    return { ttl: TTL, renewEvery: RENEW_EVERY[this.#simulation.library] };
  }

  add(job: Job): void {
    const line = this.#lines.get(job.resource);
    this.#lines.set(job.resource, [...(line ?? []), job]);
    if (line === undefined) this.#runNext(job.resource);
  }

  retire(): void {
    this.#isRetired = true;
    this.#exitIfDone();
  }

  #runNext(resource: string): void {
    const job = this.#lines.get(resource)?.shift();
    if (job === undefined) {
      this.#lines.delete(resource);
      this.#exitIfDone();
      return;
    }
    const { clock } = this.#simulation;
    const onRelease = (): void => {
      const waitMs = clock.now() - job.holdMs - job.at;
      this.#onJob({ pattern: job.family.pattern, resource, waitMs, heldMs: job.holdMs });
      // The other process gets its turn first.
      clock.scheduleQuietly(3, () => this.#runNext(resource));
    };
    this.#worker.take(resource, { ...this.#renewal, releaseAfter: job.holdMs / 1000, onRelease });
  }

  #exitIfDone(): void {
    if (!this.#isRetired || this.#lines.size > 0) return;
    this.#worker.release(this.#leader);
    this.#worker.exit();
  }
}

/** Call it before the simulation advances, which needs a rule for the leader. @param onJob gets each finished job */
export function startWorkload(
  simulation: Simulation,
  workload: Workload,
  onJob: (job: TrueJob) => void = () => {},
): void {
  const { clock, masters } = simulation;
  const matchers = [workload.leader, ...workload.families.map(({ pattern }) => pattern)].map(globMatcher);
  simulation.isBackground = (resource) => matchers.some((matches) => matches(resource));
  const replicas: Replica[] = [];
  let pid = 20_000;
  playEvents(generateLifetimes(workload.seed), clock, 0, ({ replica }) => {
    pid += 1;
    replicas[replica]?.retire();
    replicas[replica] = new Replica(simulation, workload, pid, onJob);
  });
  playEvents(generateJobs(workload), clock, 0, (job) => replicas[job.replica]?.add(job));
  if (masters.length > 1) return;
  playEvents(generateDataWrites(workload.seed, workload.rate), clock, 0, ({ key, value, ttlMs }) =>
    simulation.onNodes("a", (master) => master.set(key, value, ttlMs)),
  );
}

interface SimulatedSetup {
  readonly hours: number;
  readonly nodeCount: number;
  readonly library: Library;
}

interface SimulatedResult {
  readonly jobs: number;
  readonly issues: [any: IssueShare, ...IssueShare[]];
  /** Every critical issue in a sample, even one too brief for an alert, and every overlap. */
  readonly alarms: readonly string[];
}

/** Plays the workload alone, beside a console without an open page. */
export async function playSimulatedWorkload(workload: Workload, setup: SimulatedSetup): Promise<SimulatedResult> {
  const simulation = new Simulation({ ...setup, seed: workload.seed, rules: { [workload.leader]: "leader" } });
  const [shares, alarms] = [new IssueShares(), new Map<string, string>()];
  let jobs = 0;
  startWorkload(simulation, workload, () => {
    jobs += 1;
  });
  const inventory = await simulation.startConsole();
  try {
    for (let time = SAMPLE_EVERY; time <= 3600 * setup.hours; time += SAMPLE_EVERY) {
      await simulation.advanceTo(time);
      // As the console's recorder does.
      inventory.record.takeHolds(false);
      const issues = await readIssues(simulation, inventory);
      shares.add(issues);
      for (const { id, severity, names, evidence } of issues)
        if (severity === "critical") alarms.set(id, `at ${time}s, ${names}: ${evidence.join(", ")}`);
    }
    return {
      jobs,
      issues: shares.list(),
      alarms: [...alarms.values(), ...simulation.incidents.list().map(describeIncident)],
    };
  } finally {
    inventory.stop();
  }
}
