// The one trace that a console is running. The person who started it can read its commands so far, and stop it.

import * as z from "zod";
import { AppError, endpoint, maySeeKey, runningTraceSchema, TRACE_MS_MAX } from "@/lib/contract";
import type { TraceProgress } from "@/lib/masters";
import type { ActionContext, ConsoleServices } from "../context";
import { type Letters, toCommandList } from "./trace-commands";
import { interpretRows } from "./trace-conclusions";

export interface RunningTrace {
  readonly actor: string;
  readonly clusterId: string;
  /** Null for a trace of all keys. */
  readonly resource: string | null;
  readonly stop: AbortController;
  /** Shared with the final answer, so that a value keeps its letter. */
  readonly letters: Letters;
  /** Null until MONITOR starts. `startedAt` is in Unix milliseconds. */
  progress: { readonly startedAt: number; readonly read: () => TraceProgress } | null;
}

/** Per console, not per cluster: several clusters may be databases of one server. */
const running = new WeakMap<ConsoleServices, RunningTrace>();

/** Registers a trace for as long as `run` takes. @throws AppError trace_busy */
export async function asRunningTrace<Result>(
  { console, cluster, caller }: ActionContext,
  resource: string | null,
  run: (trace: RunningTrace) => Promise<Result>,
): Promise<Result> {
  if (running.has(console))
    throw new AppError("trace_busy", `Another trace is running. It takes at most ${TRACE_MS_MAX / 1000}s.`);
  const trace: RunningTrace = {
    actor: caller.actor,
    clusterId: cluster.config.id,
    resource,
    stop: new AbortController(),
    letters: new Map(),
    progress: null,
  };
  running.set(console, trace);
  try {
    return await run(trace);
  } finally {
    running.delete(console);
  }
}

export const readRunningTrace = endpoint("GET /trace/running", {
  summary: "List the commands that your running trace of a lock has seen so far",
  role: "admin",
  readsPermittedNames: true,
  answer: z.strictObject({
    trace: runningTraceSchema.nullable().describe("Null unless this console is tracing a lock for you."),
  }),
  async run(_, context: ActionContext) {
    const trace = findOwnTrace(context);
    if (trace === null || trace.resource === null || trace.progress === null) return { trace: null };
    const { resource, letters } = trace;
    const { startedAt, read } = trace.progress;
    const seen = read();
    const key = { ...seen, resource, commands: interpretRows(seen.commands, resource, undefined), mistakes: [] };
    // A direct command asks within its own process, and its trace keeps values only if it may print them.
    const showsValues = context.caller.isDirect === true;
    return { trace: { startedAt, ...toCommandList(key, startedAt, showsValues, letters) } };
  },
});

export const stopRunningTrace = endpoint("DELETE /trace/running", {
  summary: "Stop your running trace, whose request then returns its result",
  role: "admin",
  changes: { names: () => [] },
  answer: z.strictObject({ isStopped: z.boolean().describe("False if this console was running no trace for you.") }),
  async run(_, context: ActionContext) {
    const trace = findOwnTrace(context);
    trace?.stop.abort();
    return { isStopped: trace !== null };
  },
});

function findOwnTrace({ console, cluster, caller }: ActionContext): RunningTrace | null {
  const trace = running.get(console);
  if (trace?.actor !== caller.actor || trace.clusterId !== cluster.config.id) return null;
  return trace.resource === null || maySeeKey(caller.person, trace.resource) ? trace : null;
}
