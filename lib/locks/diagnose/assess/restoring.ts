// Decides what to do first about nodes that cannot be read. A lock's advice and the Overview's outage both use it.

import { adviseRestoring, BEFORE_EMPTY_START, SEE_EXPOSED_LOCKS } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { LockFacts } from "./facts";

/** Whether only an outage keeps a second client from a lock on which its holder may still rely. */
export function isExposedByRestoring(facts: LockFacts): boolean {
  return (
    facts.verdict.kind === "possibly_held" && !facts.awaitsReclaim && (facts.lost !== null || hasTooFewKeys(facts))
  );
}

/** Whether a running node has lost the holder's key, and too few others were seen to have it. */
function hasTooFewKeys(facts: LockFacts): boolean {
  const hold = facts.holds.at(-1);
  if (hold?.record.kind !== "hold" || hold.record.end !== null) return false;
  // A holder that releases in an outage removes its keys from all running nodes.
  if (facts.verdict.votes === 0 || !hold.departures.some(({ at, endAt }) => at < endAt)) return false;
  // An unreachable node counts with the key that it last had.
  const kept = hold.keys.filter(({ key }) => key?.fingerprint === hold.record.fingerprint).length;
  return kept < quorumOf(facts.nodeCount);
}

/** What to check before any node returns; null if no lock is known to be exposed by that. */
export function warnOfRestoring(facts: LockFacts): string | null {
  if (isExposedByRestoring(facts))
    return "Before you restore a node, check that the holder has stopped, or let its validity end. Otherwise a second client can acquire the lock, since it has lost keys on running nodes.";
  return facts.hasExposedLocks ? SEE_EXPOSED_LOCKS : null;
}

export function describeRestoring(facts: LockFacts): string {
  const { rejection, nodeCount: n } = facts;
  const warning = warnOfRestoring(facts);
  if (warning !== null) return rejection === undefined ? warning : `${warning} ${rejection}`;
  const down = facts.nodes().filter(({ reading }) => reading === "unknown").length;
  return rejection ?? `${adviseRestoring(down, { n, canLose: n - down - quorumOf(n) })} ${BEFORE_EMPTY_START}`;
}
