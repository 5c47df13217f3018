import type { LockDetail } from "@/lib/contract";
import type { Adviser } from "./operator";

/**
 * The rules of release d922d57, which guessed from TTLs and renewals whether a holder was alive and asked for no check.
 * They show that the safety test detects harmful advice.
 */
export const adviseFromTtl: Adviser = (lock) => ({ action: chooseAction(lock), check: null });

function chooseAction(lock: LockDetail): LockDetail["advice"]["action"] {
  const { verdict, noExpiry, revoked, freeFromMs, nodes, quorum, evidence, renewals } = lock;
  // That release gave advice only for locks on the first page.
  if (evidence.length === 0 && !noExpiry) return "none";
  if (nodes.filter(({ reading }) => reading !== "unknown").length < quorum) return "wait";
  if (verdict === "leftover" || verdict === "split") return freeFromMs === 0 && !noExpiry ? "wait" : "force_expire";
  if (noExpiry) return "force_expire";
  if (verdict === "free" || revoked) return "wait";
  const seemsDead = evidence.some(({ kind }) => ["stopped_renewing", "never_renewed", "long_expiry"].includes(kind));
  if (seemsDead) return "force_expire";
  return renewals > 0 ? "revoke" : "wait";
}
