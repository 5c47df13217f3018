import type { ViewContext } from "../../observe/context";
import type { LockFacts } from "../assess/facts";

/** The time that a starting console needs to connect and to scan a small server. */
const STARTING_MS = 5000;

/** Whether the current hold is known to have begun before this console's start. An unknown start alone does not show that. */
export function predatesConsole({ hold, holds }: LockFacts, context: ViewContext): boolean {
  const { startedAt, trackedSince = Number.POSITIVE_INFINITY } = context;
  const current = holds.at(-1);
  if (startedAt === undefined || current === undefined || hold.firstSeenAt === null) return false;
  if (hold.firstSeenAt < startedAt) return true;

  // The first scan found it: no node had been read without the key, or has reported a write to it.
  const isFound =
    !hold.isStartExact &&
    current.startedAfter === Number.NEGATIVE_INFINITY &&
    current.record.firstSeenAt === hold.firstSeenAt;
  // A key may be written during a long or late scan, which only tracking would have reported.
  return isFound && Math.min(hold.firstSeenAt, trackedSince) - startedAt <= STARTING_MS;
}
