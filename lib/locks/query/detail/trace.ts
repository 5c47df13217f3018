// The parts of a lock's detail that concern traces: how long the next one should run, and what the last one found. A
// *timed* trace runs on request for a set duration, and a *continuous* one runs in the background. A *conclusion* is a
// problem that a trace found in how clients use the lock, and it outlasts the hold.

import {
  type HoldRecord,
  type LockDetail,
  maySeeFinding,
  maySeeKey,
  TRACE_MS_DEFAULT,
  TRACE_MS_MAX,
  toConclusion,
} from "@/lib/contract";
import type { LockFacts } from "../../diagnose/assess/facts";
import { mayRenewSoon } from "../../diagnose/assess/holder-steps";
import type { Conclusions } from "../../diagnose/waits/conclusions";
import { epochOffsetOf, toEpoch, type ViewContext } from "../../observe/context";

/** Added to a suggested trace duration. Also the tolerance within which two end times belong to the same trace. */
const MARGIN_MS = 2000;
const RETRYING = "Clients that keep retrying. Those that wait without sending commands are not counted.";
const NONE_RETRYING = "No client was seen to wait. One that waits without sending commands would not appear.";
const TRACED = "Connections that were refused during the last trace. They may have given up since.";

/** A trace duration that is long enough to see the holder's next renewal, up to `TRACE_MS_MAX`. */
export function suggestTraceMs(hold: HoldRecord | undefined): number {
  if (hold === undefined || hold.renewals === 0) return TRACE_MS_DEFAULT;
  const [last, before] = hold.renewedAt.toReversed();
  const everyMs = last && before ? last.at - before.at : (hold.ttlMs ?? 0);
  return Math.min(TRACE_MS_MAX, Math.max(TRACE_MS_DEFAULT, 1000 * Math.round((everyMs + MARGIN_MS) / 1000)));
}

/**
 * Whether to suggest the longest trace, because neither the holder nor its renewal interval is known. A key that was
 * just found may be renewed at any interval, and an unlisted key has no recorded renewals.
 */
export function needsLongestTrace(facts: LockFacts): boolean {
  const { hold, holder, connection, isSampled = false } = facts;
  const isRhythmUnknown = isSampled || (hold.firstSeenAt !== null && !hold.isStartExact && hold.renewals === 0);
  return holder === null && connection === undefined && isRhythmUnknown && mayRenewSoon(facts);
}

/** The start of a trace that has just ended, if it saw the lock renewed, and no client acquire it. */
export function findTracedRenewal(resource: string, found: Conclusions, context: ViewContext): number | undefined {
  const run = found.runs.get(resource);
  if (run === undefined || context.readAt - run.at > run.durationMs) return undefined;
  const rows = run.commandList?.joined?.clients.flatMap((client) => client.rows) ?? [];
  const succeeded = rows.flatMap(({ kind, quorums }) => (quorums > 0 ? kind : []));
  const isRenewed = succeeded.includes("extension") && !succeeded.includes("attempt");
  return isRenewed ? run.at - run.durationMs - epochOffsetOf(context) : undefined;
}

/**
 * The trace that a lock's detail shows; null if there is none. There are three candidates:
 * - `trace`: the latest trace that found something about the current hold. It takes precedence.
 * - `concluded`: the latest trace that reached a conclusion about the lock
 * - `own`: the latest trace of the lock that this process ran. It replaces an older `concluded`, and is shown alone if
 *   it has commands that the reader may see.
 */
export function describeTrace(
  { resource, trace }: LockFacts,
  found: Conclusions,
  context: ViewContext,
  reader: Parameters<typeof maySeeKey>[0] | undefined,
): LockDetail["trace"] {
  const maySeeAddresses = reader === undefined || maySeeKey(reader, resource);
  const conclusions = found.listLatest(resource, context.readAt);
  const [latest] = conclusions;
  const own = found.runs.get(resource);
  const concluded = latest && { at: latest.at, durationMs: latest.at - latest.from };
  const hasCommands = own?.commandList?.commands.length || own?.commandList?.joined?.clients.length;
  const isOwnShown = concluded ? own && own.at > concluded.at : maySeeAddresses && hasCommands;
  const later = isOwnShown ? own : concluded;
  const run = trace ? { at: toEpoch(trace.at, context), durationMs: trace.durationMs } : later;
  if (run === undefined) return null;
  // Only `own` has the steps and commands, with their addresses. They are shown if it is the same trace as the chosen one.
  const hasSteps = maySeeAddresses && own !== undefined && Math.abs(own.at - run.at) <= MARGIN_MS;
  const answer = hasSteps ? own.commandList?.answer : undefined;
  const findings = answer?.findings.filter((each) => reader === undefined || maySeeFinding(reader, each)) ?? [];
  return {
    at: (hasSteps ? own : run).at,
    durationMs: (hasSteps ? own : run).durationMs,
    waiters: trace?.waiters ?? 0,
    waitedMs: trace?.waitedMs ?? 0,
    clients: maySeeAddresses ? (trace?.clients ?? null) : null,
    steps: hasSteps ? own.steps : [],
    ...(hasSteps && own.commandList),
    ...(answer && { answer: { ...answer, findings } }),
    conclusions: conclusions.map(toConclusion),
  };
}

/**
 * Adds what traces found to the waiters that a queue or the clients' reports show (`known`). In this order:
 * - Clients that a trace shows retrying (`waiting`) replace a smaller count.
 * - If no source can see a waiter although a continuous trace runs, the note says that none was seen.
 * - The count from the last timed trace (`trace`) is used if `known` has no waiter.
 *
 * @param isIdentifying whether a continuous trace runs on some node
 */
export function addTracedWaiters(
  known: LockDetail["waiters"],
  { trace, waiting, isWaitingTraced }: LockFacts,
  isIdentifying: boolean,
): LockDetail["waiters"] {
  if (isWaitingTraced && waiting !== null && waiting.count > (known.count ?? 0))
    return { ...known, visible: true, count: waiting.count, atMost: false, note: RETRYING };
  if (isIdentifying && !known.visible && !trace?.waiters) return { ...known, note: NONE_RETRYING };
  return known.count || !trace?.waiters ? known : { ...known, visible: true, count: trace.waiters, note: TRACED };
}
