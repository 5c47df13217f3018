// The conditions under which two clients can hold one lock. Each rests on one field of `LockFacts`:
// - `rivals`: two holds, `first` and `second`, that both have their keys now, on different masters.
// - `lost`: a hold whose keys are gone. Its `claimedUntil` is set while its client still reports the lock as its own.
// - `listConflict`: two clients of one family whose lists of masters allow two separate quorums.
// A rating with `status: null` leaves the lock's status to its verdict and its other conditions.

import { describeClient, readableKey } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { advisePrevention, describeLoss, nameFormerHolder } from "../../../holds/ending/loss-words";
import { describeMasterListOverlap, USE_SAME_MASTERS } from "../../incidents/report";
import { isHeld, type LockFacts } from "../facts";
import { investigate } from "../plan";
import type { ConditionRow } from "./row";

const FIND_DUPLICATE = "Look in the queue for a duplicate of the job, and remove it if the job must not run twice.";

export const TWO_HOLDERS: ConditionRow = {
  kind: "two_holders",
  summary:
    "Two processes seem to hold the lock at once, each on different nodes. This is critical if both are engine clients that report holding it.",
  appliesWhileFree: true,
  detect: ({ rivals }) => rivals != null,
  rating: ({ rivals }) => ({ status: null, severity: rivals?.second.client ? "critical" : "warning" }),
  issue: "two_holders",
  evidence: ({ rivals }) =>
    rivals ? { kind: "two_holders", text: describeMasterListOverlap(rivals), numbers: {} } : null,
  advice: ({ purpose }) =>
    investigate(
      "",
      purpose === "unique"
        ? FIND_DUPLICATE
        : {
            check: "two processes are doing the same work",
            action: "stop one",
            note: "Removing a key does not stop its holder.",
          },
      USE_SAME_MASTERS,
    ),
};

export const LOST: ConditionRow = {
  kind: "lost",
  summary:
    "The lock's keys are gone, but its holder may still rely on it. This is critical if an engine client still reports holding the lock while other processes can acquire it.",
  appliesWhileFree: true,
  detect: ({ lost }) => lost !== null,
  rating: (facts) => ({
    status: isHeld(facts) ? null : "lost",
    severity: facts.lost?.claimedUntil == null || isBlockedByQuarantine(facts) ? "warning" : "critical",
  }),
  issue: "lost",
  evidence({ lost, nodes }) {
    if (lost === null) return null;
    const holder = nameFormerHolder(lost.record) ?? "Its holder at that time";
    const belief = lost.claimedUntil === null ? "may still rely on the lock" : "still reports the lock as its own";
    return { kind: "lost", text: `${describeLoss(lost.loss, undefined, nodes())} ${holder} ${belief}.`, numbers: {} };
  },
  advice: (facts) =>
    investigate(
      `The lock was lost before its holder was seen to release it. ${describeRisk(facts)}`,
      facts.purpose === "unique"
        ? FIND_DUPLICATE
        : {
            check: "the first holder is still working, and the work must not run twice",
            action: "stop it",
          },
      describePrevention(facts),
    ),
};

/** The prevention of a deletion or a shortened TTL begins with a trace, so a trace's fix replaces it. */
function describePrevention({ lost, traceWarning }: LockFacts): string {
  const cause = lost?.loss.cause ?? "deleted";
  return traceWarning && ["deleted", "shortened"].includes(cause)
    ? traceWarning.fix
    : advisePrevention(cause, lost?.record ?? { client: null });
}

export const DIFFERENT_MASTERS: ConditionRow = {
  kind: "different_masters",
  summary:
    "Two engine clients lock names of the same family, but use [different lists of nodes](maintenance.md#change-the-list-of-masters). Each could get a quorum for the same lock at the same time.",
  appliesWhileFree: true,
  detect: ({ listConflict }) => listConflict != null,
  rating: { status: null, severity: "warning" },
  issue: "different_masters",
  evidence({ listConflict, hold }) {
    if (!listConflict) return null;
    const { clients, counts, shared } = listConflict;
    const text = `The masters of ${describeClient(clients[0])} and ${describeClient(clients[1])} differ: they list ${counts[0]} and ${counts[1]}, with at most ${shared} in common. Both use ${readableKey(hold.family)}, and each can get a quorum without the other.`;
    return { kind: "different_masters", text, numbers: { shared } };
  },
  advice: () => investigate("Two clients can hold one of these locks at the same time.", USE_SAME_MASTERS),
};

function describeRisk(facts: LockFacts): string {
  if (isBlockedByQuarantine(facts))
    return "The quarantine keeps out clients that use the full restart guard, but no others.";
  if (facts.verdict.kind === "possibly_held")
    return "A second client may acquire it when the nodes that are down return, so deal with the holder before you restore them.";
  return isHeld(facts) ? "A second client holds it now." : "A second client may acquire it and do the same work.";
}

/**
 * Whether a quarantine keeps a second client out: without the quarantined nodes and those that still have the lost
 * token, too few remain for a quorum.
 */
function isBlockedByQuarantine(facts: LockFacts): boolean {
  const nodes = facts.nodes();
  const open = nodes.filter(
    ({ quarantined, fingerprint }) => !quarantined && fingerprint !== facts.lost?.record.fingerprint,
  );
  return !isHeld(facts) && nodes.some(({ quarantined }) => quarantined) && open.length < quorumOf(nodes.length);
}
