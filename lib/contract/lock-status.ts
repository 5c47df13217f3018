import type { LockState } from "./answers";
import { type Evidence, OWN_SIGNS } from "./past";
import { isStuck } from "./stuck";

/** Labels on pages and in the CLI. The API keeps its own names. */
export const LOCK_STATUS_LABELS = {
  split: "split",
  stuck: "stuck",
  no_expiry: "no TTL",
  possibly_held: "unknown",
  leftover: "leftover",
  at_risk: "at risk",
  expiry: "unusual TTL",
  revoked: "revoked",
  held: "held",
  possible: "possible lock",
  free: "free",
} as const;

export type LockStatusKind = keyof typeof LOCK_STATUS_LABELS;

type StatusFacts = Pick<LockState, "verdict" | "noExpiry" | "freeFromMs"> &
  Partial<Pick<LockState, "certainty" | "revoked">> & { readonly evidence: readonly Pick<Evidence, "kind">[] };

/** The status of a lock on every page and in the CLI: its most urgent issue, otherwise its verdict. */
export function getLockStatus(lock: StatusFacts): LockStatusKind {
  const { verdict, evidence } = lock;
  if (verdict === "free") return "free";
  if (lock.certainty === "possible") return verdict === "possibly_held" ? verdict : "possible";
  if (lock.noExpiry) return "no_expiry";
  // A split that leaves a quorum free blocks no client.
  if (verdict === "split") return lock.freeFromMs === 0 ? "leftover" : "split";
  if (verdict === "leftover") return "leftover";
  if (isStuck(lock)) return "stuck";
  if (evidence.some(({ kind }) => OWN_SIGNS.includes(kind))) return "expiry";
  if (verdict !== "held") return verdict;
  if (evidence.length > 0) return "expiry";
  return lock.revoked ? "revoked" : "held";
}

/** The verdict's label if the status does not imply it, as for a lock without TTL that is also split. */
export function getSecondaryVerdict(lock: StatusFacts): string | null {
  const status = getLockStatus(lock);
  return status === lock.verdict || status === "possible" || lock.verdict === "held"
    ? null
    : LOCK_STATUS_LABELS[lock.verdict];
}

/** For example "held", "stuck" or "no TTL (split)". */
export function formatLockStatus(lock: StatusFacts): string {
  const verdict = getSecondaryVerdict(lock);
  return LOCK_STATUS_LABELS[getLockStatus(lock)] + (verdict === null ? "" : ` (${verdict})`);
}
