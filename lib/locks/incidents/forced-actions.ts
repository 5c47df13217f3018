import type { AuditEntry } from "@/lib/contract";
import { isTakeAway, readTakeAway } from "../holds/operator-actions";

/** An operator's force-expire or revoke. */
export interface ForcedAction {
  readonly fingerprint: string;
  /** Of the value that a revoke put in the token's place. */
  readonly replacement: string | null;
  /** Nodes on which it was done. */
  readonly nodes: readonly string[];
  readonly at: number;
  readonly text: string;
}

/** @returns null for another entry, and for an action that was done on no node */
export function forcedActionOf(entry: AuditEntry): ForcedAction | null {
  if (!isTakeAway(entry)) return null;
  const { fingerprint, replacement, text, ...details } = readTakeAway(entry, " through this console");
  const nodes = details.nodes.flatMap(({ node, result }) =>
    result === "deleted" || result === "revoked" ? [node] : [],
  );
  return fingerprint === null || nodes.length === 0 ? null : { fingerprint, replacement, nodes, at: entry.at, text };
}

/** The actions on a token, and on the values that replaced it: a revoked lock lets the next client in only when it is force-expired. */
export function listActionsOnToken(actions: readonly ForcedAction[], fingerprint: string): readonly ForcedAction[] {
  const values = new Set<string | null>([fingerprint]);
  for (const action of actions) if (values.has(action.fingerprint)) values.add(action.replacement);
  return actions.filter((action) => values.has(action.fingerprint));
}
