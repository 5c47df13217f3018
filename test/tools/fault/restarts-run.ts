// `--restarts`: random kills and empty restarts under running holders.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pauseMs } from "node:timers/promises";
import { nowMs } from "@/lib/lab";
import { until } from "../../support/until";
import { type Application, FREE_LOCKS, type Job, startApplication } from "./application";
import type { DefaultClientKind } from "./default-clients";
import { type FaultNode, startFaultNodes } from "./fault-nodes";
import { outageLimitMs } from "./outage-limit";
import { type Crash, planRestarts } from "./restarts-plan";
import type { Downtime, RestartsHistory } from "./restarts-verdict";

/** Every process runs all of these. The long holds span several restarts, and the short ones race with them. */
const JOBS: readonly Job[] = [
  { resources: ["long"], workMs: [10_000, 30_000], restMs: 300 },
  { resources: ["medium"], workMs: [1000, 8000], restMs: 300 },
  { resources: ["short"], workMs: [10, 500], restMs: 300 },
  FREE_LOCKS,
];

export interface RestartsRequest {
  readonly client: DefaultClientKind;
  readonly nodes: number;
  readonly workers: number;
  readonly seconds: number;
  readonly ttlMs: number;
  readonly seed: number;
  readonly root: string;
  /** The bundled `application-main.ts`. */
  readonly application: string;
  /** For the logs and the nodes' data. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

export async function runRestarts(request: RestartsRequest): Promise<RestartsHistory> {
  const { ttlMs, seed, root, folder, signal } = request;
  await using stack = new AsyncDisposableStack();
  const { nodes, stop } = await startFaultNodes(request.nodes, join(folder, "nodes"));
  stack.defer(stop);
  const client = { kind: request.client, endpoints: nodes.map(({ server }) => server.url), root };
  const applications: Application[] = [];
  for (let index = 0; index < request.workers; index += 1) {
    const task = { name: `worker-${index}`, client, ttlMs, jobs: JOBS, seed: seed + 1000 * (index + 1) };
    const application = await startApplication(request.application, folder, task);
    stack.defer(application.kill);
    applications.push(application);
  }
  await until(() => applications.every((each) => each.readLog().sections.length > 0), "the first grants");

  const fromMs = nowMs();
  const downtimes: Downtime[] = [];
  for (const { restMs, crashes } of planRestarts({ seed, nodes: nodes.length, spanMs: 1000 * request.seconds })) {
    await pauseMs(restMs, undefined, { signal });
    const killedMs = nowMs();
    await Promise.all(crashes.map((crash) => inject(nodes[crash.node] as FaultNode, crash)));
    downtimes.push({ fromMs: killedMs, untilMs: nowMs(), crashes });
  }
  // Shows whether locking resumes after the last round.
  await pauseMs(outageLimitMs(ttlMs) + 1000, undefined, { signal });

  const untilMs = nowMs();
  writeFileSync(join(folder, "faults.json"), JSON.stringify(downtimes, null, 2));
  return { fromMs, untilMs, ttlMs, downtimes, logs: applications.map((each) => each.readLog(untilMs)) };
}

async function inject({ server, forget }: FaultNode, { downMs, isEmpty }: Crash): Promise<void> {
  await server.kill();
  if (isEmpty) forget();
  await pauseMs(downMs);
  await server.restart();
}
