import type { Evidence, HolderClient } from "@/lib/contract";
import type { HolderFacts } from "../clients/directory";
import type { Findings } from "../timeline/evidence";

/** A reconnect or a short pause must not raise an issue. */
const STATUS_LASTS_MS = 3000;

const EXPECTED_OF_LEADER: readonly Evidence["kind"][] = ["held_long", "never_renewed", "long_expiry", "queue_stalled"];
const EXPECTED_WHEN_LEFT: readonly Evidence["kind"][] = [
  ...EXPECTED_OF_LEADER,
  "stopped_renewing",
  "holder_disconnected",
  "holder_unresponsive",
];

export function isHolderAbsent(evidence: readonly Pick<Evidence, "kind">[]): boolean {
  return evidence.some(({ kind }) => kind === "holder_disconnected" || kind === "holder_unresponsive");
}

export function assessStatus({ status, statusSince }: HolderClient, readAt: number): Findings {
  const never = Number.POSITIVE_INFINITY;
  if (status !== "disconnected" && status !== "unresponsive") return { evidence: [], moreInMs: never };
  // A status from the future predates a step of the clock. Waiting for that time would hide the issue.
  const forMs = statusSince - readAt > STATUS_LASTS_MS ? STATUS_LASTS_MS : readAt - statusSince;
  if (forMs < STATUS_LASTS_MS) return { evidence: [], moreInMs: STATUS_LASTS_MS - forMs };
  const text =
    status === "disconnected"
      ? "The holder is disconnected. It may have exited, or be partitioned and still working."
      : "The holder is connected but does not respond. It may be paused, busy or partitioned.";
  return { evidence: [{ kind: `holder_${status}`, text, numbers: { forMs } }], moreInMs: never };
}

/** Removes the evidence that a declared intent explains, as long as the lock behaves as declared. */
export function dropExpected(evidence: Evidence[], { client, holding }: HolderFacts, renewals: number): Evidence[] {
  if (holding.intent === null) return evidence;
  const hasStopped = evidence.some(({ kind }) => kind === "stopped_renewing");
  const isLeader = holding.intent === "leader";
  // A single extension may just set the final expiry.
  const keepsRenewing = client.status === "responsive" && renewals > 1 && !hasStopped;
  if (isLeader ? hasStopped || isHolderAbsent(evidence) : keepsRenewing) return evidence;
  const expected = isLeader ? EXPECTED_OF_LEADER : EXPECTED_WHEN_LEFT;
  return evidence.filter(({ kind }) => !expected.includes(kind));
}
