// One process of the healthy workload. It sends each job to its parent.

import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { Redlock } from "@/lib/engine/package";
import { systemClock } from "@/lib/engine/redis";
import type { Lifetime } from "./background";
import { createWorkload, generateJobs, type Job, playEvents, WORKLOAD_TTL_MS } from "./jobs";
import type { TrueJob } from "./truth";

export interface ClientTask extends Lifetime {
  readonly library: "engine" | "redlock-5";
  readonly urls: readonly string[];
  readonly seed: number;
  readonly rate: number;
  /** The start of the traffic, Unix time in milliseconds. */
  readonly startedAt: number;
  /** When jobs that are still running are reported, from that start. */
  readonly reportAt: number;
}

const task: ClientTask = JSON.parse(process.argv[2] ?? "");
const workload = createWorkload(task.seed, task.rate);
const redlock = connect();
const running = new Set<Promise<void>>();
const msUntil = (at: number): number => Math.max(0, task.startedAt + at - Date.now());

function connect(): Pick<Redlock, "using" | "quit"> {
  if (task.library === "engine") return new Redlock(task.urls, { clientName: workload.service });
  const NodeRedlock = createRequire(import.meta.url)("redlock-5").default;
  // With the offline queue, a contended attempt would wait for the nodes that are down.
  return new NodeRedlock(task.urls.map((url) => new Redis(url, { enableOfflineQueue: false }).on("error", () => {})));
}

async function runJob({ family: { pattern }, resource, holdMs }: Job): Promise<void> {
  const askedAt = performance.now();
  await redlock.using([resource], WORKLOAD_TTL_MS, { retryCount: -1 }, async () => {
    const acquiredAt = performance.now();
    const reportInMs = Math.min(holdMs, msUntil(task.reportAt));
    const isRunning = reportInMs < holdMs;
    await sleep(reportInMs);
    const job: TrueJob = {
      pattern,
      resource,
      waitMs: acquiredAt - askedAt,
      heldMs: performance.now() - acquiredAt,
      isRunning,
    };
    // After the release has been sent.
    setImmediate(() => process.send?.(job));
    if (isRunning) await sleep(holdMs - reportInMs);
  });
}

/** A standby calls again whenever its retries have run out. */
async function lead(): Promise<void> {
  await sleep(msUntil(task.at));
  while (msUntil(task.until) > 0)
    await redlock
      .using([workload.leader], WORKLOAD_TTL_MS, () => sleep(msUntil(task.until) + 5))
      .catch(() => sleep(100));
}

process.on("disconnect", () => process.exit());
playEvents(generateJobs(workload), systemClock, systemClock.now() + task.startedAt - Date.now(), (job) => {
  if (job.replica !== task.replica || job.at < task.at || job.at >= task.until) return;
  const done: Promise<void> = runJob(job)
    .catch((error: unknown) => void process.stderr.write(`${job.resource}: ${error}\n`))
    .finally(() => running.delete(done));
  running.add(done);
});
await lead();
while (running.size > 0) await Promise.all(running);
await redlock.quit().catch(() => {});
process.exit();
