import type { LockState } from "@/lib/contract";
import type { BulkItem } from "@/lib/web";
import { formatProcess } from "../../clients/client-identity";
import { getHolderLabel } from "../lock-cells";
import { tokensOf } from "../pips";

interface TokenChoice {
  readonly fingerprint: string;
  /** Whose token it is and where, such as `current holder · worker on web-1, PID 7 · nodes a, b, c`. */
  readonly description: string;
}

export interface ActionItem extends BulkItem {
  /** All tokens on the nodes, the holder's first. Absent if the operator chose a holder rather than a lock. */
  readonly tokens?: readonly TokenChoice[];
  /** Name of the client that owns the first token. */
  readonly holderName?: string | null;
}

/** The lock with its current holder; empty if no node has a token. */
export function toActionItems(lock: LockState): readonly ActionItem[] {
  const { id, resource, nodes, holder } = lock;
  const fingerprints = tokensOf(nodes, holder?.fingerprint ?? null);
  const [fingerprint] = fingerprints;
  if (fingerprint === undefined) return [];
  const name = holder?.client ? `${holder.client.name} on ${formatProcess(holder.client)}` : getHolderLabel(lock);
  const isHeld = lock.verdict === "held" || lock.verdict === "at_risk";
  const tokens = fingerprints.map((token): TokenChoice => {
    const isListed = token === holder?.fingerprint;
    const role = isHeld && isListed ? "current holder" : null;
    const places = nodes.flatMap((reading) => (reading.fingerprint === token ? reading.node : []));
    const facts = [role, isListed ? name : null, `${places.length === 1 ? "node" : "nodes"} ${places.join(", ")}`];
    return { fingerprint: token, description: facts.filter((fact) => fact !== null).join(" · ") };
  });
  return [{ id, resource, fingerprint, tokens, holderName: fingerprint === holder?.fingerprint ? name : null }];
}
