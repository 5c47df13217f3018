// `--single`: each fault of one Redis against each library, judged by the applications' own logs.

import { join } from "node:path";
import { setTimeout as pauseMs } from "node:timers/promises";
import { nowMs } from "@/lib/lab";
import { until } from "../../support/until";
import { type Application, FREE_LOCKS, type Job, startApplication } from "./application";
import { findLongestOutage, findOverlaps, formatSeconds, lengthOf } from "./application-log";
import type { DefaultClientKind } from "./default-clients";
import { outageLimitMs } from "./outage-limit";
import { TITLES } from "./scenario-table";
import type { SingleFault } from "./single-faults";

/** Runs at a time. Each has four Node.js processes and up to five servers, which mostly wait. */
const AT_A_TIME = 6;

/** How long the holder has had its lock when the fault begins. */
const HELD_BEFORE_MS = 1500;

const DAY_MS = 86_400_000;

/** Works until its signal aborts. */
const LEADER: Job = { resources: ["leader"], workMs: [DAY_MS, DAY_MS], restMs: 100 };

/**
 * Short sections, which overlap while processes use different primaries. There are several locks, because the one that
 * is held at the promotion stays on the new primary until it expires.
 */
const ORDERS: Job = { resources: ["orders:1", "orders:2", "orders:3"], workMs: [50, 150], restMs: 100 };

export interface SingleRequest {
  readonly faults: readonly SingleFault[];
  readonly clients: readonly DefaultClientKind[];
  readonly ttlMs: number;
  readonly seed: number;
  readonly root: string;
  /** The bundled `application-main.ts`. */
  readonly application: string;
  readonly folder: string;
  readonly signal: AbortSignal;
}

export interface SingleFigures {
  readonly kind: "measured";
  readonly overlaps: number;
  /** Of all overlaps together. */
  readonly overlapMs: number;
  /** The longest time without a grant, including the time without a primary. */
  readonly outageMs: number;
  /** An application had had no grant for over the limit when the run ended. */
  readonly isStillOut: boolean;
  /** Whether the holder's signal never aborted. */
  readonly isKept: boolean;
}

export interface SingleCell {
  readonly fault: Pick<SingleFault, "name" | "title">;
  readonly client: DefaultClientKind;
  readonly result: SingleFigures | { readonly kind: "broken"; readonly reason: string };
}

export async function runSingleFaults(request: SingleRequest): Promise<readonly SingleCell[]> {
  const runs = request.faults.flatMap((fault) => request.clients.map((client) => ({ fault, client })));
  const cells: SingleCell[] = [];
  const waiting = runs.entries();
  const runRemaining = async (): Promise<void> => {
    for (const [index, { fault, client }] of waiting) {
      if (request.signal.aborted) return;
      const result = await measure(fault, client, request).catch((error: Error) => ({
        kind: "broken" as const,
        reason: error.message,
      }));
      cells[index] = { fault, client, result };
    }
  };
  await Promise.all(Array.from({ length: AT_A_TIME }, runRemaining));
  request.signal.throwIfAborted();
  return cells;
}

async function measure(fault: SingleFault, kind: DefaultClientKind, request: SingleRequest): Promise<SingleFigures> {
  const { ttlMs, root, signal } = request;
  await using stack = new AsyncDisposableStack();
  const deployment = await fault.deploy(stack);
  const client = { kind, endpoints: [deployment.endpoint], root };
  const folder = join(request.folder, `${fault.name}-${kind}`);
  let started = 0;
  const start = async (name: string, jobs: readonly Job[]): Promise<Application> => {
    started += 1;
    const seed = request.seed + 1000 * started;
    const application = await startApplication(request.application, folder, { name, client, ttlMs, jobs, seed });
    stack.defer(application.kill);
    return application;
  };
  const untilGranted = (application: Application) =>
    until(() => application.readLog().sections.length > 0, "a first grant");

  const worker = await start("worker", [ORDERS, FREE_LOCKS]);
  await untilGranted(worker);
  await deployment.beforeHold?.();
  const holder = await start("holder", [LEADER]);
  await untilGranted(holder);
  const standby = await start("standby", [LEADER]);
  await pauseMs(HELD_BEFORE_MS, undefined, { signal });

  const faultMs = nowMs();
  await deployment.inject();
  const newcomer = await start("newcomer", [LEADER, ORDERS, FREE_LOCKS]);
  // Long enough for the holder's validity to end, and for the guard's longest wait.
  const limitMs = outageLimitMs(ttlMs);
  await pauseMs(Math.max(ttlMs, limitMs) + 1000, undefined, { signal });

  const untilMs = nowMs();
  const logs = [holder, standby, worker, newcomer].map((application) => application.readLog(untilMs));
  const askingForFree = [worker, newcomer].map((application) => application.readLog(untilMs));
  const overlaps = findOverlaps(logs.flatMap(({ sections }) => sections));
  const outage = findLongestOutage(askingForFree, { fromMs: faultMs, untilMs });
  return {
    kind: "measured",
    overlaps: overlaps.length,
    overlapMs: overlaps.reduce((sum, overlap) => sum + lengthOf(overlap), 0),
    outageMs: lengthOf(outage),
    isStillOut: outage.untilMs === untilMs && lengthOf(outage) > limitMs,
    isKept: holder.readLog(untilMs).sections[0]?.isAborted === false,
  };
}

/** Whether the library had two holders, did not grant locks again, or could not be measured. */
export function hasFailed({ result }: SingleCell): boolean {
  return result.kind === "broken" || result.overlaps > 0 || result.isStillOut;
}

/** One row for each fault and library, in Markdown. */
export function singleTable(cells: readonly SingleCell[]): string {
  const rows = cells.map(({ fault, client, result }) => [fault.title, TITLES[client], ...describeResult(result)]);
  return [
    "| Fault | Library | Overlap | Longest time without a grant | The holder's lock |",
    "|---|---|---:|---:|---|",
    ...rows.map((row) => `| ${row.join(" | ")} |`),
  ].join("\n");
}

function describeResult(result: SingleCell["result"]): readonly string[] {
  if (result.kind === "broken") return ["", "", `not measured: ${result.reason}`];
  const { overlaps, overlapMs, outageMs, isStillOut, isKept } = result;
  const count = overlaps > 1 ? ` in ${overlaps} sections` : "";
  return [
    overlaps === 0 ? "none" : `${formatSeconds(overlapMs)}${count}`,
    `${isStillOut ? "over " : ""}${formatSeconds(outageMs)}`,
    isKept ? "kept" : "lost",
  ];
}
