// Step 4 of a removal: what the response and the audit log say about it.

import { CONSOLE_CLIENT_NAME, type RemovalSituation } from "@/lib/contract";
import { type NodeReading, quorumOf, verdictOf } from "@/lib/engine/core";
import { boundValidityMs } from "@/lib/locks";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import type { Done } from "../record";
import type { NodeResult, UndoOffer } from "./answer";
import { type Cautions, describeCautions, findDataWarning, findDoubt } from "./cautions";
import type { TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";
import { describeSituation, type SituationFacts } from "./situation";
import type { CheckedTarget, VerifiedTarget } from "./verify-target";

/** The part of a report that describes the lock before the change. */
export interface StateBefore {
  readonly fields: Cautions & {
    readonly dryRun: boolean;
    readonly situation: RemovalSituation | undefined;
    readonly oldHolderMayActForMs: number | null;
  };
  readonly auditToken: { readonly tokenExpiresAt: number | null } | { readonly keyExpiresAt: number | null };
}

/** Call it before the change, which alters what the console knows of the holder. */
export function captureStateBefore(
  context: ActionContext,
  request: RemovalRequest,
  target: VerifiedTarget,
): StateBefore {
  const { dryRun, isRevoke } = request;
  return {
    fields: {
      dryRun,
      situation: dryRun ? describeTarget(context, target, isRevoke ? "revoke" : "force-expire") : undefined,
      oldHolderMayActForMs: oldHolderMayActForMs(context, target),
      ...describeCautions(context, request, target),
    },
    auditToken: {
      ...auditToken(target, context.cluster.wallClock()),
      ...(request.expiry === "any" && { activeHolderAccepted: true }),
      ...(request.isLock && { confirmedAsLock: true }),
    },
  };
}

export function describeTarget(
  { cluster }: ActionContext,
  target: CheckedTarget,
  verb: SituationFacts["verb"],
): RemovalSituation {
  const { fingerprint, detail, client, isOneServer, counted, selected, ages, identity } = target;
  const nodes = ages.keys.flatMap((key) => {
    const node = counted.find(({ master }) => master.id === key.node);
    if (node === undefined) return [];
    const isChanged = node.hasTarget && selected.includes(node) && target.check.findDecision(node).kind !== "keep";
    return { ...key, hasTarget: node.hasTarget, isChanged };
  });
  const isRevokeMarker = identity?.recognition.id === REVOKED_LAYOUT_ID;
  const dataWarning = findDataWarning(target);
  const clientSilenceMs =
    client === null ? Number.POSITIVE_INFINITY : cluster.inventory.clients.measureSilenceMs(client.id);
  const facts = { verb, fingerprint, client, clientSilenceMs, dataWarning, isOneServer, isRevokeMarker, nodes, ages };
  // A command or a second console knows only the locks that a console has left to expire.
  const isLeftByConsole = detail.purpose === "expire" && client?.name === CONSOLE_CLIENT_NAME;
  const isConsoleLock = isLeftByConsole || cluster.holdings.isOwn(fingerprint);
  return describeSituation({ ...facts, isConsoleLock, lock: detail });
}

/**
 * How long the old holder may still rely on the lock, at most: the q-th largest remaining time, or the largest where
 * its client locks on one server. A node without a reply counts with its last known time or a later renewal of the others,
 * or as without end. If too few nodes have the lock now, their earlier remaining times count too.
 *
 * @returns milliseconds; null = no end known
 */
function oldHolderMayActForMs({ cluster: { inventory } }: ActionContext, target: VerifiedTarget): number | null {
  const seen = target.counted.filter(({ hasTarget }) => hasTarget);
  const quorum = target.isOneServer ? 1 : quorumOf(target.counted.length);
  // The holder may have renewed on a quorum that the console cannot read.
  if (!target.isOneServer && target.counted.filter(({ reading }) => reading.kind === "unknown").length >= quorum)
    return null;
  const promisedMs = seen.length < quorum ? inventory.keys.promisedForMs(target.resource, target.fingerprint) : 0;
  // If the lock's past is not known, a node without it may have just been flushed, and may have had it for as long as
  // the others.
  const elsewhereMs = promisedMs === null ? Math.max(...seen.map(remainingOf)) : 0;
  const times = (target.isOneServer ? seen : target.counted).map((node) => {
    if (node.hasTarget) return remainingOf(node);
    if (node.reading.kind !== "unknown") return elsewhereMs;
    const lastKnownMs = inventory.keys.lastKnownRemaining(node.master.id, target.resource) ?? Number.POSITIVE_INFINITY;
    return Math.max(lastKnownMs, ...seen.map(remainingOf));
  });
  const mayActMs = Math.max(boundValidityMs(times, quorum), promisedMs ?? 0);
  return Number.isFinite(mayActMs) ? Math.round(mayActMs) : null;
}

function remainingOf({ reading }: TargetNode): number {
  return reading.kind === "token" ? (reading.remainingMs ?? Number.POSITIVE_INFINITY) : 0;
}

/**
 * The expiry tells a key that outlives the action from a renewed one. It is `tokenExpiresAt` only for a confirmed
 * lock with a unique token.
 */
function auditToken(target: VerifiedTarget, now: number): StateBefore["auditToken"] {
  const end = Math.round(now + findLongestTtlMs(target));
  const expiresAt = Number.isFinite(end) ? end : null;
  const isToken = target.isToken && findDoubt(target) === null;
  return isToken ? { tokenExpiresAt: expiresAt } : { keyExpiresAt: expiresAt };
}

export function addUndo<Answer>({ answer, outcome, details }: Done<Answer>, offer: UndoOffer): Done<Answer> {
  const { undoId } = offer;
  return { answer: { ...answer, ...offer }, outcome, details: undoId === undefined ? details : { ...details, undoId } };
}

/** Infinite if a key has no TTL. */
export function findLongestTtlMs({ nodes }: VerifiedTarget): number {
  return Math.max(
    ...nodes.map(({ hasTarget, key }) => (hasTarget ? (key?.remainingMs ?? Number.POSITIVE_INFINITY) : 0)),
  );
}

/** Whether the holder may still have its key on a node. */
export function mayRemain({ counted }: VerifiedTarget, { node, result, isKept }: NodeResult): boolean {
  return counted.some(({ master }) => master.id === node) && (result === "unreachable" || isKept === true);
}

/** Whether an action has changed a node, or may have. */
export function mayHaveChanged({ result, isReplyLost }: NodeResult): boolean {
  return result === "deleted" || result === "revoked" || isReplyLost === true;
}

/** When other clients can acquire the lock after these results, milliseconds; null = never by itself, or not known. */
export function freeFromMs({ counted: nodes }: VerifiedTarget, results: readonly NodeResult[]): number | null {
  const { freeFromMs: free } = verdictOf(
    nodes.map(({ master, reading }): NodeReading => {
      const result = results.find(({ node }) => node === master.id);
      if (result?.result === "deleted" || result?.result === "gone") return { kind: "free" };
      if (result?.result === "unreachable") return { kind: "unknown", reason: result.reason ?? "no response" };
      // The key stays as long as before: the node was not chosen, the token was swapped, or it is another client's.
      return reading;
    }),
  );
  return free === null ? null : Math.round(free);
}
