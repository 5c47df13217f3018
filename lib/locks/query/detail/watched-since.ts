import type { LockFacts } from "../../diagnose/assess/facts";
import { hasExpiryMoved } from "../../holds/verdict/compare";
import { toEpoch, type ViewContext } from "../../observe/context";
import type { NodeKeyState } from "../../observe/mirror/key-state";

const NEVER = Number.POSITIVE_INFINITY;

/**
 * Since when the console has watched a lock's present hold without a gap, as Unix time in milliseconds; undefined if it
 * has not. The keys of a quorum are enough, or all of them if there are fewer.
 */
export function findWatchedSince(
  facts: LockFacts,
  states: readonly NodeKeyState[],
  context: ViewContext,
): number | undefined {
  const { resource, hold, holds, verdict, nodes } = facts;
  const recorded = holds.at(-1)?.keys ?? [];
  const current = recorded.map((old) => states.find(({ node }) => node === old.node) ?? old);
  // This reading shows a write that the hold's record lacks, as while it awaits a second reading.
  if (hold.renewals === 0 && hasExpiryMoved(recorded, current)) return undefined;
  const times = nodes()
    .filter(({ fingerprint }) => fingerprint !== null && fingerprint === verdict.fingerprint)
    .map(({ node }) => {
      const { since = 0, reportedAt = 0 } = context.findKeyTimes?.(node, resource) ?? {};
      // A write that was no renewal may have been a release and an acquire.
      const writtenAt = hold.renewals === 0 ? Math.max(reportedAt, holds.at(-1)?.expiryMovedAt ?? 0) : 0;
      return Math.max(context.findWatchedSince?.(node) ?? NEVER, since, writtenAt);
    })
    .sort((a, b) => a - b);
  const since = Math.max(
    times.slice(0, verdict.quorum).at(-1) ?? NEVER,
    hold.maybeRetakenAt ?? hold.firstSeenAt ?? NEVER,
  );
  return since === NEVER ? undefined : toEpoch(since, context);
}
