import type { AuditEntry } from "@/lib/api/contract";
import { isTakeAway, readTakeAway } from "../timeline/operator-actions";

/** An operator's force-expire or revoke. */
export interface ForcedAction {
  readonly fingerprint: string;
  /** Nodes on which it was done. */
  readonly nodes: readonly string[];
  readonly at: number;
  readonly text: string;
}

/** @returns null for another entry, and for an action that was done on no node */
export function forcedActionOf(entry: AuditEntry): ForcedAction | null {
  if (!isTakeAway(entry)) return null;
  const { fingerprint, text, ...details } = readTakeAway(entry, " through this console");
  const nodes = details.nodes.flatMap(({ node, result }) =>
    result === "deleted" || result === "revoked" ? [node] : [],
  );
  return fingerprint === null || nodes.length === 0 ? null : { fingerprint, nodes, at: entry.at, text };
}
