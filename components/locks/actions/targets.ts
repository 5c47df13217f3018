// Which keys a dialog begins with, and which it offers next. A default never deletes a holder that the operator did not come for.

import { type Cluster, getHolderLabel, joinWithAnd, type LockState, nameServer } from "@/lib/contract";
import type { BulkItem, BulkReport, RemovalVerb } from "@/lib/web";
import { formatProcess } from "../../clients/client-identity";
import { tokensOf } from "../pips";
import { isApplied, listNodes, OUTCOME_LOOKS } from "./outcomes";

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
  /** Keys on nodes that an earlier force-expire missed, which may be a new holder's. They are never the default. */
  readonly unclear: BulkItem | null;
}

export function listTargets(lock: LockState, verb: RemovalVerb): LockTargets {
  const { id, resource, nodes, holder, missedKeys } = lock;
  const name = holder?.client ? `${holder.client.name} on ${formatProcess(holder.client)}` : getHolderLabel(lock);
  const isHeld = lock.verdict === "held" || lock.verdict === "at_risk";
  const tokens = tokensOf(nodes, holder?.fingerprint ?? null).map((token): TokenChoice => {
    const isListed = token === holder?.fingerprint;
    const otherRole = token === missedKeys?.fingerprint ? "force-expired earlier" : null;
    const places = nodes.flatMap((reading) => (reading.fingerprint === token ? nameServer(reading) : []));
    const where = `${places.length === 1 ? "node" : "nodes"} ${places.join(", ")}`;
    const facts = [isHeld && isListed ? "current holder" : otherRole, isListed ? name : null, where];
    return { fingerprint: token, description: facts.filter((fact) => fact !== null).join(" · ") };
  });
  const [only] = tokens.length === 1 ? tokens : [];
  const whole = only ? { id, resource, fingerprint: only.fingerprint } : null;
  const [old, unclear] = verb === "force-expire" ? [toItem(lock, missedKeys), toItem(lock, lock.unclearKeys)] : [];
  const initial = old ? { ...old, oldKeysOnly: true as const } : whole;
  return {
    id,
    resource,
    tokens,
    holder: isHeld ? (holder?.fingerprint ?? null) : null,
    initial,
    unclear: unclear ?? null,
  };
}

function toItem({ id, resource }: Pick<BulkItem, "id" | "resource">, keys: LockState["missedKeys"]): BulkItem | null {
  return keys ? { id, resource, fingerprint: keys.fingerprint, nodes: keys.nodes } : null;
}

/** What a dialog offers after its result. Each target gets a new preview. */
export interface NextTargets {
  /** The locks whose force-expire missed nodes. It is never simply repeated, since a waiter may have the lock by now. */
  readonly finish: readonly BulkItem[];
  /** The other locks for which another try may succeed. */
  readonly retry: readonly BulkItem[];
  /** The locks that were refused because their holder may be active. */
  readonly active: readonly BulkItem[];
  /** The keys of a single lock that stayed because they may be a new holder's. */
  readonly unclear: BulkItem | null;
}

export function listNextTargets(verb: RemovalVerb, reports: readonly BulkReport[]): NextTargets {
  const isPartial = ({ outcome }: BulkReport): boolean => verb === "force-expire" && outcome === "partial";
  const toLock = ({ item: { id, resource, fingerprint } }: BulkReport): BulkItem => ({ id, resource, fingerprint });
  const mayHaveOldKeys = ({ item, answer }: BulkReport): boolean =>
    item.oldKeysOnly === true ||
    answer?.nodes.some(({ result, isKept, isSpared }) => result === "unreachable" && !isKept && !isSpared) === true;
  const [only] = reports.length === 1 ? reports : [];
  const kept =
    only && verb === "force-expire" && isApplied(only) ? only.answer?.nodes.filter(({ isKept }) => isKept) : [];
  const nodes = only?.unclearNodes ?? kept?.map(({ node }) => node) ?? [];
  return {
    finish: reports.flatMap((each) =>
      isPartial(each) && mayHaveOldKeys(each) ? { ...toLock(each), oldKeysOnly: true } : [],
    ),
    retry: reports.filter((each) => !isPartial(each) && OUTCOME_LOOKS[each.outcome].isWorthRetry).map(toUnpreviewed),
    active: reports.filter(({ doubt }) => doubt === "active_holder").map(toUnpreviewed),
    unclear: only && nodes.length > 0 ? { ...toLock(only), nodes } : null,
  };
}

/** A new preview needs the operator's word again. */
function toUnpreviewed({ item: { holdId: _hold, expiry: _expiry, isLock: _isLock, ...item } }: BulkReport): BulkItem {
  return item;
}

/** Why a force-expire cannot be finished yet; null once a node that it missed is back. */
export function explainWait(reports: readonly BulkReport[], cluster: Cluster | undefined): string | null {
  const missed = [...new Set(reports.flatMap((report) => listNodes(report, "unreachable")))];
  const isDown = (node: string) => cluster?.nodes.some(({ id, state }) => id === node && state === "down");
  if (missed.length === 0 || !missed.every(isDown)) return null;
  return `${joinWithAnd(missed)} ${missed.length === 1 ? "is" : "are"} still down`;
}
