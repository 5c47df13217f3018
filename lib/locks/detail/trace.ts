import { type HoldRecord, type LockDetail, TRACE_MS_DEFAULT, TRACE_MS_MAX } from "@/lib/contract";
import { toEpoch, type ViewContext } from "../context";
import type { Traced } from "../waits/traces";

const MARGIN_MS = 2000;
const TRACED = "Connections that were refused during the last trace. They may have given up since.";

/** Long enough for the holder's next renewal, as far as the limit allows. */
export function suggestTraceMs(hold: HoldRecord | undefined): number {
  if (hold === undefined || hold.renewals === 0) return TRACE_MS_DEFAULT;
  const [last, before] = hold.renewedAt.toReversed();
  const everyMs = last && before ? last.at - before.at : (hold.ttlMs ?? 0);
  return Math.min(TRACE_MS_MAX, Math.max(TRACE_MS_DEFAULT, 1000 * Math.round((everyMs + MARGIN_MS) / 1000)));
}

export function describeTrace(
  { at, durationMs, waiters, waitedMs, clients }: Traced,
  context: ViewContext,
  maySeeAddresses: boolean,
): NonNullable<LockDetail["trace"]> {
  return { at: toEpoch(at, context), durationMs, waiters, waitedMs, clients: maySeeAddresses ? clients : null };
}

/** What a library or a client says of the present comes before a trace. */
export function addTracedWaiters(known: LockDetail["waiters"], trace: Traced | null): LockDetail["waiters"] {
  return known.count || !trace?.waiters ? known : { ...known, visible: true, count: trace.waiters, note: TRACED };
}
