// The one trace that a console is running. The person who started it can read its commands so far, and stop it.

import * as z from "zod";
import { AppError, endpoint, maySeeFinding, maySeeKey, runningTraceSchema, TRACE_MS_MAX } from "@/lib/contract";
import type { Master, NodeCommands, TraceProgress } from "@/lib/masters";
import { listFindings, type TraceFacts, toAnswer } from "@/lib/trace";
import type { ActionContext, ClusterServices, ConsoleServices } from "../context";
import { joinNodes, toJoinedTrace } from "./joined-trace";
import { type Letters, toCommandList } from "./trace-commands";
import { interpretRows, isLock } from "./trace-conclusions";

/** A join blocks the console, and a page asks for one several times a second. The final answer joins more. */
const JOINED_COMMANDS_MAX = 750;

type Joined = Pick<TraceFacts, "join" | "rising" | "laggingNodes">;

export interface RunningTrace {
  readonly actor: string;
  readonly clusterId: string;
  /** Null for a trace of all keys. */
  readonly resource: string | null;
  readonly stop: AbortController;
  /** Shared with the final answer, so that a value keeps its letter. */
  readonly letters: Letters;
  /** Each node from the start of its MONITOR, which is `startedAt` in Unix milliseconds. */
  readonly progress: Map<Master, { readonly startedAt: number; readonly read: () => TraceProgress }>;
  /** The join that reached its limit, and the number of commands that it covers. */
  full?: { readonly joined: Joined; readonly count: number };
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
    progress: new Map(),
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
    const nodes = Array.from(trace?.progress ?? [], ([master, { startedAt, read }]) => ({
      master,
      startedAt,
      ...read(),
    }));
    // A trace of one node that has failed goes on with the next.
    const seen = nodes.findLast((each) => each.seen !== null);
    if (trace === null || trace.resource === null || seen === undefined) return { trace: null };
    const { resource, letters } = trace;
    const { startedAt } = seen;
    const key = { ...seen, resource, commands: interpretRows(seen.commands, resource, undefined) };
    // A direct command asks within its own process, and its trace keeps values only if it may print them.
    const showsValues = context.caller.isDirect === true;
    const { cluster } = context;
    const joined = joinSoFar(cluster, trace, resource, new Map(nodes.map((each) => [each.master, each.seen])));
    const facts = { ...joined, node: seen.master.id, totals: null, durationMs: cluster.wallClock() - startedAt };
    const found = listFindings(facts).filter((each) => maySeeFinding(context.caller.person, each));
    const list = toCommandList(key, startedAt, showsValues, letters);
    const table = toJoinedTrace(cluster, facts, found, { resource, showsValues, letters });
    return { trace: { startedAt, ...list, joined: table, answer: toAnswer(facts, found, []) } };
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

/** Joins the first commands of each node. Once one has more, only the count of the omitted commands changes. */
function joinSoFar(
  cluster: ClusterServices,
  trace: RunningTrace,
  resource: string,
  traced: ReadonlyMap<Master, NodeCommands | null>,
): Joined {
  const streams = [...traced.values()].flatMap((seen) => seen?.streams ?? []);
  const total = streams.reduce((sum, { commands }) => sum + commands.list.length + commands.omitted, 0);
  if (trace.full !== undefined) {
    const { joined, count } = trace.full;
    return { ...joined, join: { ...joined.join, omittedCommands: total - count } };
  }
  const share = Math.ceil(JOINED_COMMANDS_MAX / streams.length);
  const cut = ({ commands: { list, omitted, start }, ...stream }: NodeCommands["streams"][number]) => ({
    ...stream,
    commands: { list: list.slice(0, share), omitted: omitted + Math.max(0, list.length - share), start },
  });
  const first = Array.from(
    traced,
    ([master, seen]) => [master, seen && { ...seen, streams: seen.streams.map(cut) }] as const,
  );
  const joined = joinNodes(cluster, { resource, isLock: isLock(resource, undefined) }, new Map(first));
  if (joined.join.omittedCommands > 0) trace.full = { joined, count: total - joined.join.omittedCommands };
  return joined;
}

function findOwnTrace({ console, cluster, caller }: ActionContext): RunningTrace | null {
  const trace = running.get(console);
  if (trace?.actor !== caller.actor || trace.clusterId !== cluster.config.id) return null;
  return trace.resource === null || maySeeKey(caller.person, trace.resource) ? trace : null;
}
