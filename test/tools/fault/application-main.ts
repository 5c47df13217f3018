// An application that uses a lock library with no option set, stops its work at the lock's signal, and logs both ends.

import { appendFileSync } from "node:fs";
import { setTimeout as pauseMs } from "node:timers/promises";
import { SeededRandom } from "@/lib/engine/testing";
import { nowMs } from "@/lib/lab";
import type { ApplicationTask, Job } from "./application";
import type { LogLine } from "./application-log";
import { createDefaultClient } from "./default-clients";

const [taskText = "", logFile = ""] = process.argv.slice(2);
const task = JSON.parse(taskText) as ApplicationTask;
const using = createDefaultClient(task.client);

function log(line: LogLine): void {
  appendFileSync(logFile, `${JSON.stringify(line)}\n`);
}

function work(id: string, forMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const stop = (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", stop);
      log({ kind: "stopped", id, isAborted: signal.aborted, atMs: nowMs() });
      resolve();
    };
    const timer = setTimeout(stop, forMs);
    signal.addEventListener("abort", stop);
  });
}

async function runJob(job: Job, index: number): Promise<never> {
  const random = new SeededRandom(task.seed + index);
  const [leastMs, mostMs] = job.workMs;
  for (let call = 0; ; call += 1) {
    const id = `${task.name}:${index}:${call}`;
    const resource = job.resources?.[Math.floor(job.resources.length * random.fraction())] ?? `free:${id}`;
    const forMs = leastMs + (mostMs - leastMs) * random.fraction();
    await using(resource, task.ttlMs, async (signal) => {
      if (signal.aborted) return;
      log({ kind: "started", id, resource, isFree: job.resources === null, atMs: nowMs() });
      await work(id, forMs, signal);
    }).catch(() => {
      // The lock was refused or lost, which the log shows.
    });
    await pauseMs(job.restMs * random.fraction());
  }
}

process.on("disconnect", () => process.exit(1));
process.send?.("ready");
await Promise.all(task.jobs.map(runJob));
