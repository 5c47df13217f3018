// Puts back a string that this console has removed. No name or value proves that such a key was a lock.

import * as z from "zod";
import { AppError, endpoint, hasRole, type LockDetail, mayChange } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import type { RemovedValue } from "@/lib/locks";
import { confirmKey, REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { lockParamsSchema, reasonSchema } from "../input";
import { type Done, recorded } from "../record";
import type { NodeResult, UndoOffer } from "./answer";
import { runInTurn } from "./change-nodes";
import { findExpiry } from "./key-ages";
import { findMayBeData } from "./may-be-data";
import { mayHaveChanged } from "./report";
import type { RemovalRequest } from "./request";
import type { VerifiedTarget } from "./verify-target";

const NO_COPY =
  "Nothing was changed: this console has no copy of the value. Only the console that removed a key keeps one, for up to an hour. A restart, an undo or another removal of the key discards it.";
const WRITTEN = "The key was written since its removal, so the copy may be out of date. Nothing was changed.";
const EXPIRED = "The key would have expired by now. Nothing was changed.";

const undoAnswerSchema = z
  .strictObject({
    outcome: z.literal("restored").describe("The key has its value again."),
    remainingMs: z.number().nonnegative().nullable().describe("TTL of the restored key (ms); null without one."),
  })
  .meta({ title: "UndoResult" });
type UndoAnswer = z.infer<typeof undoAnswerSchema>;

/** A restored lock blocks others again, and a restored session is valid again. */
export const undo = endpoint("POST /locks/{id}/undo", {
  summary: "Restore a key that this console has force-expired or revoked in the last hour",
  role: "operator",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["not_found", "lock_changed", "quorum_unreachable"],
  params: lockParamsSchema,
  body: z.strictObject({
    undoId: z.string().max(100).optional().describe("From the removal's answer; the latest removal if omitted."),
    reason: reasonSchema.optional(),
  }),
  answer: undoAnswerSchema,
  run: ({ params: { resource }, body: { undoId, reason } }, context: ActionContext) =>
    recorded(context, { action: "lock.restored", target: resource, reason, details: { undoId } }, () =>
      runInTurn(context, { resource, dryRun: false }, () => restore(context, resource, undoId)),
    ),
});

async function restore(context: ActionContext, resource: string, undoId?: string): Promise<Done<UndoAnswer>> {
  const { inventory, masters } = context.cluster;
  const { keys, clock } = inventory;
  const removed = keys.removedValues.find(resource);
  const master = masters.find(({ id }) => id === removed?.node);
  if (!removed || !master || (undoId !== undefined && !removed.ids.includes(undoId)))
    throw new AppError("not_found", NO_COPY);
  if (!mayRestore(context, removed))
    throw new AppError("forbidden", "A rule marks this key as not a lock, so only an admin can restore it.");
  await keys.catchUpOnKey(master.id, resource);
  const { value, marker, expiresAt, fingerprints } = removed;
  const remainingMs = Number.isFinite(expiresAt) ? Math.floor(expiresAt - clock.now()) : null;
  if (remainingMs !== null && remainingMs <= 0) throw new AppError("lock_changed", EXPIRED);
  if (wasWritten(context, resource, removed)) throw new AppError("lock_changed", WRITTEN);

  const answer = await (marker === null
    ? master.writeIfAbsent(resource, value, remainingMs)
    : master.compareAndSwap(resource, marker, value));
  const isAnswered = answer.kind === "done" || answer.kind === "changed" || answer.kind === "gone";
  if (!isAnswered) {
    const why = "reason" in answer ? answer.reason : "timeout";
    throw new AppError(
      "quorum_unreachable",
      `The node did not confirm the key (${why}). It may have been restored, so look at the key before you try again.`,
    );
  }
  keys.removedValues.forget(resource);
  if (answer.kind !== "done") throw new AppError("lock_changed", WRITTEN);
  await inventory.refresh([resource]);
  return { answer: { outcome: "restored", remainingMs }, outcome: "restored", details: { fingerprints } };
}

function mayRestore({ caller }: ActionContext, { needsAdmin }: RemovedValue): boolean {
  return hasRole(caller.person, needsAdmin ? "admin" : "operator");
}

function wasWritten({ cluster: { inventory } }: ActionContext, resource: string, removed: RemovedValue): boolean {
  const { node, reports, removedAt } = removed;
  const { keys } = inventory;
  return keys.countReports(node, resource) > reports || keys.findKeyWatch(node, resource, removedAt) === "ended";
}

/** What a key's page offers to this caller. */
export function findUndo(context: ActionContext, resource: string): LockDetail["undo"] {
  const { keys, clock } = context.cluster.inventory;
  const removed = keys.removedValues.find(resource);
  if (removed === undefined || !mayRestore(context, removed) || !mayChange(context.caller.person, resource))
    return undefined;
  if (removed.expiresAt <= clock.now() || wasWritten(context, resource, removed)) return undefined;
  const removedAt = Math.round(context.cluster.wallClock() - (clock.now() - removed.removedAt));
  return { undoId: removed.ids.at(-1) ?? "", removedAt };
}

/**
 * Call it before the change.
 *
 * @returns keeps the value if it was removed. Call that once the console has read the key again.
 */
export function prepareUndo(
  context: ActionContext,
  { resource, fingerprint, dryRun }: RemovalRequest,
  target: VerifiedTarget,
): (results: readonly NodeResult[], marker?: Buffer) => UndoOffer {
  const { keys, clock } = context.cluster.inventory;
  const { counted, identity, swappable, isEngineToken } = target;
  const [node] = counted;
  const isLibraryLock =
    isEngineToken || confirmKey(resource, { recognition: identity?.recognition ?? null }) === "layout";
  const value = swappable ?? (target.isNumber ? Buffer.from(node?.key?.value ?? "", "latin1") : null);
  const earlier = keys.removedValues.find(resource);
  // A marker is no value to restore. The copy from before its revoke stays.
  const isRevokeMarker = identity?.recognition.id === REVOKED_LAYOUT_ID;
  const first = isRevokeMarker && value !== null && earlier?.marker?.equals(value) ? earlier : undefined;
  const isRestorable = node !== undefined && counted.length === 1 && value !== null && !isLibraryLock;
  const needsAdmin = findMayBeData(target)?.needsAdmin === true;
  const reports = keys.countReports(node?.master.id ?? "", resource) + 1;
  return (results, marker) => {
    if (!results.some(mayHaveChanged)) return {};
    if (!dryRun) keys.removedValues.forget(resource);
    if (!isRestorable || (isRevokeMarker && first === undefined)) return {};
    if (context.caller.isDirect) return { undo: "no_copy" };
    if (dryRun) return { undo: "available" };
    const undoId = context.cluster.newId();
    keys.removedValues.keep(resource, {
      ...(first ?? { node: node.master.id, value, expiresAt: findExpiry(node), needsAdmin }),
      ids: [...(first?.ids ?? []), undoId],
      fingerprints: [...(first?.fingerprints ?? [fingerprint]), ...(marker ? [fingerprintOf(marker)] : [])],
      marker: marker ?? null,
      removedAt: clock.now(),
      reports,
    });
    return { undo: "available", undoId };
  };
}
