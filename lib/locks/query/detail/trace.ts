import { type HoldRecord, type LockDetail, TRACE_MS_DEFAULT, TRACE_MS_MAX, toConclusion } from "@/lib/contract";
import type { LockFacts } from "../../diagnose/assess/facts";
import { mayRenewSoon } from "../../diagnose/assess/holder-steps";
import type { Conclusions } from "../../diagnose/waits/conclusions";
import { toEpoch, type ViewContext } from "../../observe/context";

const MARGIN_MS = 2000;
const RETRYING = "Clients that keep retrying. Those that wait without sending commands are not counted.";
const NONE_RETRYING = "No client was seen to wait. One that waits without sending commands would not appear.";
const TRACED = "Connections that were refused during the last trace. They may have given up since.";

/** Long enough for the holder's next renewal, as far as the limit allows. */
export function suggestTraceMs(hold: HoldRecord | undefined): number {
  if (hold === undefined || hold.renewals === 0) return TRACE_MS_DEFAULT;
  const [last, before] = hold.renewedAt.toReversed();
  const everyMs = last && before ? last.at - before.at : (hold.ttlMs ?? 0);
  return Math.min(TRACE_MS_MAX, Math.max(TRACE_MS_DEFAULT, 1000 * Math.round((everyMs + MARGIN_MS) / 1000)));
}

/** A key that was just found may be renewed at any interval, and one that is not listed has no recorded renewals. */
export function needsLongestTrace(facts: LockFacts): boolean {
  const { hold, holder, connection, isSampled = false } = facts;
  const isRhythmUnknown = isSampled || (hold.firstSeenAt !== null && !hold.isStartExact && hold.renewals === 0);
  return holder === null && connection === undefined && isRhythmUnknown && mayRenewSoon(facts);
}

export function describeTrace(
  { resource, trace }: LockFacts,
  found: Conclusions,
  context: ViewContext,
  maySeeAddresses: boolean,
): LockDetail["trace"] {
  const conclusions = found.listLatest(resource, context.readAt);
  const [latest] = conclusions;
  const own = found.runs.get(resource);
  const concluded = latest && { at: latest.at, durationMs: latest.at - latest.from };
  const later = concluded && own && own.at > concluded.at ? own : concluded;
  const run = trace ? { at: toEpoch(trace.at, context), durationMs: trace.durationMs } : later;
  if (run === undefined) return null;
  const hasSteps = maySeeAddresses && own !== undefined && Math.abs(own.at - run.at) <= MARGIN_MS;
  return {
    at: run.at,
    durationMs: run.durationMs,
    waiters: trace?.waiters ?? 0,
    waitedMs: trace?.waitedMs ?? 0,
    clients: maySeeAddresses ? (trace?.clients ?? null) : null,
    steps: hasSteps ? own.steps : [],
    conclusions: conclusions.map(toConclusion),
  };
}

/** What a library or a client says of the present comes before a trace. */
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
