// Which token a dialog begins with. A default never deletes a holder that the operator did not come for.

import { getHolderLabel, type LockState } from "@/lib/contract";
import type { BulkItem, TakeAwayVerb } from "@/lib/web";
import { formatProcess } from "../../clients/client-identity";
import { tokensOf } from "../pips";

export interface TokenChoice {
  readonly fingerprint: string;
  /** Whose token it is and where, such as `current holder · worker on web-1, PID 7 · nodes a, b, c`. */
  readonly description: string;
}

/** The lock that an operator has opened a dialog for, as it was at that moment. */
export interface LockTargets extends Pick<BulkItem, "id" | "resource"> {
  /** All tokens on the nodes, the holder's first. */
  readonly tokens: readonly TokenChoice[];
  /** The token that holds the lock; null if none does. */
  readonly holder: string | null;
  /** The only token, or the keys that an earlier force-expire missed. Null if the operator must choose. */
  readonly initial: BulkItem | null;
}

export function listTargets(lock: LockState, verb: TakeAwayVerb): LockTargets {
  const { id, resource, nodes, holder, missedKeys } = lock;
  const name = holder?.client ? `${holder.client.name} on ${formatProcess(holder.client)}` : getHolderLabel(lock);
  const isHeld = lock.verdict === "held" || lock.verdict === "at_risk";
  const tokens = tokensOf(nodes, holder?.fingerprint ?? null).map((token): TokenChoice => {
    const isListed = token === holder?.fingerprint;
    const otherRole = token === missedKeys?.fingerprint ? "force-expired earlier" : null;
    const places = nodes.flatMap((reading) => (reading.fingerprint === token ? reading.node : []));
    const where = `${places.length === 1 ? "node" : "nodes"} ${places.join(", ")}`;
    const facts = [isHeld && isListed ? "current holder" : otherRole, isListed ? name : null, where];
    return { fingerprint: token, description: facts.filter((fact) => fact !== null).join(" · ") };
  });
  const [only] = tokens.length === 1 ? tokens : [];
  const whole = only ? { id, resource, fingerprint: only.fingerprint } : null;
  const missed = verb === "force-expire" ? toMissedKeysItem(lock) : null;
  return { id, resource, tokens, holder: isHeld ? (holder?.fingerprint ?? null) : null, initial: missed ?? whole };
}

/** The target that finishes an earlier force-expire; null if that missed no key. */
function toMissedKeysItem({ id, resource, missedKeys }: LockState): BulkItem | null {
  return missedKeys ? { id, resource, fingerprint: missedKeys.fingerprint, nodes: missedKeys.nodes } : null;
}
