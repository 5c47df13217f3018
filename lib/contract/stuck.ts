import type { LockState } from "./answers";
import type { Evidence } from "./past";

const STUCK_WITH_ANY_TTL: readonly Evidence["kind"][] = [
  "queue_stalled",
  "stopped_renewing",
  "holder_disconnected",
  "holder_unresponsive",
  "deadlock",
];

/** Whether evidence of these kinds makes a held lock stuck. */
export function isStuckEvidence(kinds: readonly Evidence["kind"][]): boolean {
  // A missing TTL is an issue of its own, and says nothing about the holder.
  if (kinds.includes("no_expiry")) return false;
  if (kinds.some((kind) => STUCK_WITH_ANY_TTL.includes(kind))) return true;
  // A client that asks for a long TTL is expected to hold the lock for a long time without renewing it.
  return !kinds.includes("long_expiry") && (kinds.includes("held_long") || kinds.includes("never_renewed"));
}

/** The definition of "stuck" for issues, searches, metrics and alerts. It does not mean that the holder is dead. */
export function isStuck(lock: {
  readonly certainty?: LockState["certainty"];
  readonly verdict: LockState["verdict"];
  readonly evidence: readonly Pick<Evidence, "kind">[];
}): boolean {
  const isHeld = lock.verdict === "held" || lock.verdict === "at_risk";
  return lock.certainty !== "possible" && isHeld && isStuckEvidence(lock.evidence.map(({ kind }) => kind));
}
