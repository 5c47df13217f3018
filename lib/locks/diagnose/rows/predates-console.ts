import type { ViewContext } from "../../observe/context";
import type { LockFacts } from "../assess/facts";

/** The time that a starting console needs to connect and to scan a small server. */
const STARTING_MS = 5000;

/**
 * Whether the current hold is known to have begun before this console's start: it was first seen before then, or a scan
 * found its key while the console was starting. An unknown start alone does not show that.
 */
export function predatesConsole({ hold, holds }: LockFacts, context: ViewContext): boolean {
  const { startedAt, trackedSince = Number.POSITIVE_INFINITY } = context;
  const current = holds.at(-1);
  if (startedAt === undefined || current === undefined || hold.firstSeenAt === null) return false;
  if (hold.firstSeenAt < startedAt) return true;

  // The first scan found the key: its write was not seen, and no earlier reading limits its start (`startedAfter`).
  // For a shared lock or a rewritten key, `hold.firstSeenAt` can differ from the current record's, and must match it.
  const isFound =
    !hold.isStartExact &&
    current.startedAfter === Number.NEGATIVE_INFINITY &&
    current.record.firstSeenAt === hold.firstSeenAt;
  // A long or late scan may find a key that was written after the start. So the key must have been found early, or
  // tracking, which reports such a write, must have begun early (`trackedSince`).
  return isFound && Math.min(hold.firstSeenAt, trackedSince) - startedAt <= STARTING_MS;
}
