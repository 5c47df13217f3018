// Step 2 of a removal: checks that the target is still the previewed hold, and still has a requested status.

import {
  AppError,
  getSelectionStatus,
  type HolderClient,
  hasSignsOfExit,
  LOCK_STATUS_LABELS,
  type LockState,
} from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";
import type { ActionContext } from "../context";
import type { Target } from "./read-target";
import type { RemovalRequest } from "./request";
import { type VerifiedHold, verifyHold } from "./verify-hold";

/** A target that may be changed. */
export interface VerifiedTarget extends Target, VerifiedHold {
  /**
   * Verifies the hold again on a node whose key has changed since.
   *
   * @returns the new `expiresAt`; null if it may be another hold
   */
  reverify(master: Master): Promise<VerifiedTarget["expiresAt"] | null>;
}

/**
 * @param selected the nodes to change. If an earlier force-expire missed their keys, only those are verified, since a
 * later hold with the same value may have the others.
 * @throws AppError lock_changed, record_unavailable, status_changed
 */
export async function verifyTarget(
  context: ActionContext,
  request: RemovalRequest,
  target: Target,
  selected: readonly string[] | "all" = "all",
): Promise<VerifiedTarget> {
  const { resource, nodes, scope, detail } = target;
  const holding = nodes.filter(({ hasTarget }) => hasTarget).map(({ master }) => master);
  const changed = holding.filter(({ id }) => selected === "all" || selected.includes(id));
  const missed = detail.missedKeys?.fingerprint === request.fingerprint ? detail.missedKeys.nodes : [];
  const masters = changed.length > 0 && changed.every(({ id }) => missed.includes(id)) ? changed : holding;
  const value = { scope, masters, quorum: quorumOf(nodes.length) };
  const hold = await verifyHold(context, request, value, detail.notFreeSince !== undefined);
  // Last, and with the newest assessment too, since a slow node can delay each earlier step.
  if (request.statuses !== undefined || request.skipConnected)
    for (const lock of [detail, ...context.cluster.inventory.findListed([resource])])
      checkStatus(context, lock, request);
  return {
    ...target,
    ...hold,
    async reverify(master) {
      // Without a preview, no watch could tell a renewal from a later hold.
      if (request.holdId === undefined) return null;
      return verifyHold(context, request, { ...value, masters: [master] }, false).then(
        (verified) => verified.expiresAt,
        (error) => (AppError.is(error) ? null : Promise.reject(error)),
      );
    },
  };
}

/** @throws AppError status_changed; lock_changed if the status is that of another holder */
function checkStatus(
  context: ActionContext,
  lock: Pick<LockState, "status" | "certainty" | "verdict" | "holder" | "holderState">,
  { fingerprint, statuses, skipConnected, includeClosed }: RemovalRequest,
): void {
  if (lock.holder?.fingerprint !== fingerprint)
    throw new AppError("lock_changed", "This token no longer holds the lock. Nothing was changed.");
  const isExempt = includeClosed === true && lock.holder.connection?.status === "closed";
  if (skipConnected && !isExempt && needsOptIn(context, lock.holder.client, lock.holderState))
    throw new AppError(
      "status_changed",
      "Its holder may still be connected, and such holds are not included. Nothing was changed.",
    );
  // A lock keeps its status while too few nodes can confirm it, which is not enough to act on.
  const isUnconfirmed =
    lock.certainty === "confirmed" && lock.verdict === "possibly_held" && lock.status !== "no_expiry";
  const status = isUnconfirmed ? "possibly_held" : getSelectionStatus(lock);
  if (statuses === undefined || statuses.includes(status)) return;
  const message = `Its status is now "${LOCK_STATUS_LABELS[status]}", which is not included. Nothing was changed.`;
  throw new AppError("status_changed", message);
}

/**
 * Whether an action on all matches leaves a hold out by default. The engine's clients report themselves. With
 * *Identify holders* off, a timed trace must not change what an action selects.
 */
export function needsOptIn(
  { cluster }: ActionContext,
  client: HolderClient | null | undefined,
  state: LockState["holderState"],
): boolean {
  const isIdentifying = cluster.config.identifyHolders === true || cluster.demonstration?.isRunning === true;
  return client == null && !hasSignsOfExit(state) && isIdentifying;
}
