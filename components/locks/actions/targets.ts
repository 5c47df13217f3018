import type { LockState } from "@/lib/api/contract";
import type { BulkItem } from "@/lib/web";
import { formatProcess } from "../../clients/client-identity";
import { getHolderLabel } from "../lock-cells";
import { tokensOf } from "../pips";

export interface ActionItem extends BulkItem {
  /** All tokens on the nodes, the holder's first. Absent if the operator chose a holder rather than a lock. */
  readonly tokens?: readonly string[];
  /** Name of the client that owns the first token. */
  readonly holderName?: string | null;
}

/** The lock with its current holder; empty if no node has a token. */
export function toActionItems(lock: LockState): readonly ActionItem[] {
  const { id, resource, nodes, holder } = lock;
  const tokens = tokensOf(nodes, holder?.fingerprint ?? null);
  const [fingerprint] = tokens;
  if (fingerprint === undefined) return [];
  const name = holder?.client ? `${holder.client.name} on ${formatProcess(holder.client)}` : getHolderLabel(lock);
  return [{ id, resource, fingerprint, tokens, holderName: fingerprint === holder?.fingerprint ? name : null }];
}

/** Why the lock cannot be revoked; null if it can, as far as is known. */
export function whyNotRevocable({ nodes }: Pick<LockState, "nodes">): string | null {
  const types = nodes.flatMap(({ reading, type }) => (reading === "token" && type !== null ? [type] : []));
  if (types.length === 0 || types.includes("string")) return null;
  return `a lock stored as a ${types[0]} cannot be revoked, only force-expired`;
}
