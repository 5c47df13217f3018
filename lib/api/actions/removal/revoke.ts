import * as z from "zod";
import { AppError, endpoint } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { revokedValue } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { dryRunSchema, expirySchema, fingerprintSchema, isLockSchema, lockParamsSchema, reasonSchema } from "../input";
import { type Done, recorded } from "../record";
import { refuseIfAllKept } from "./active-holder";
import { type NodeResult, removalAnswerFields, type Warning } from "./answer";
import { changeNodes, runInTurn } from "./change-nodes";
import { holdIdSchema } from "./hold-id";
import { auditClient, notifyHolder } from "./holder";
import { readForceExpires } from "./key-ages";
import { addUndo, captureStateBefore, freeFromMs, mayHaveChanged, mayRemain, type StateBefore } from "./report";
import type { RemovalRequest } from "./request";
import { prepareUndo } from "./undo";
import { type VerifiedTarget, verifyTarget } from "./verify-target";

const NOT_SWAPPABLE = "This lock cannot be revoked: its key has no replaceable token. Force-expire is supported.";

const NOT_NOTIFIED: Warning = {
  kind: "holder_not_notified",
  text: "The console cannot notify this holder. It may keep working past the TTL: some libraries retry a failed renewal before they abort.",
};

const NO_TTL: Warning = {
  kind: "no_ttl",
  text: "The lock has no TTL. Once revoked, it blocks every client until you force-expire it.",
};

export const revokeAnswerSchema = z
  .strictObject({
    outcome: z
      .enum(["revoked", "partial", "none"])
      .describe(
        "Status 200 does not mean success. `revoked`: the holder can no longer extend the lock. " +
          "`partial`: a quorum may still have its token. `none`: nothing was replaced. " +
          "A dry run reports what would happen.",
      ),
    ...removalAnswerFields,
  })
  .meta({ title: "RevokeResult" });
export type RevokeAnswer = z.infer<typeof revokeAnswerSchema>;

/**
 * Revokes a lock: swaps the token that the operator saw for another value and keeps the remaining time. The holder's
 * next extension fails, and others can acquire the lock only after the holder's time is over. When it is refused,
 * nothing was changed.
 */
export const revoke = endpoint("POST /locks/{id}/revoke", {
  summary: "Revoke a lock: overwrite its token so that its holder cannot extend it, and keep the TTL",
  role: "operator",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["lock_changed", "layout_refused", "quorum_unreachable"],
  params: lockParamsSchema,
  body: z.strictObject({
    fingerprint: fingerprintSchema,
    expiry: expirySchema,
    holdId: holdIdSchema,
    isLock: isLockSchema,
    reason: reasonSchema,
    dryRun: dryRunSchema,
  }),
  answer: revokeAnswerSchema,
  async run({ params: { resource }, body }, context: ActionContext) {
    const { fingerprint, reason, dryRun } = body;
    const request = { ...body, resource };
    const swap = async () =>
      revokeHold(context, { ...request, forceExpires: await readForceExpires(context, request) });
    const intent = { action: "lock.revoked", target: resource, reason, details: { fingerprint } } as const;
    return dryRun ? (await swap()).answer : recorded(context, intent, swap);
  },
});

/** Reads, verifies, swaps the token and reports. The caller checks permissions and writes the audit entries. */
export function revokeHold(context: ActionContext, request: RemovalRequest): Promise<Done<RevokeAnswer>> {
  return runInTurn(context, { ...request, isRevoke: true }, (received) => swapToken(context, received));
}

async function swapToken(context: ActionContext, request: RemovalRequest): Promise<Done<RevokeAnswer>> {
  const { resource, dryRun } = request;
  if (request.oldKeysOnly) throw new AppError("invalid_request", "Only a force-expire takes oldKeysOnly.");
  const target = await verifyTarget(context, request);
  const { swappable } = target;
  if (swappable === null) throw new AppError("layout_refused", NOT_SWAPPABLE);

  const replacement = Buffer.from(revokedValue(context.cluster.newToken()));
  const before = captureStateBefore(context, request, target);
  const keepValue = prepareUndo(context, request, target);
  const results = await changeNodes(context, target, {
    done: "revoked",
    apply: ({ master }, { expiresAt, isUntouched }) =>
      master.compareAndSwap(resource, swappable, replacement, expiresAt, isUntouched),
    isDryRun: dryRun,
  });
  refuseIfAllKept(request, target, results);

  const report = reportSwap(request, target, before, { results, replacement });
  if (!dryRun) await Promise.all([notifyHolder(context, target), context.cluster.inventory.refresh([resource])]);
  return addUndo(report, keepValue(results, replacement));
}

function reportSwap(
  { fingerprint }: RemovalRequest,
  target: VerifiedTarget,
  { fields, auditToken }: StateBefore,
  { results, replacement }: { readonly results: NodeResult[]; readonly replacement: Buffer },
): Done<RevokeAnswer> {
  const { nodes, counted } = target;
  // Every node that answered refuses an extension: the token is gone there. Without these nodes no majority is left to
  // grant one.
  const isEnough = results.filter((result) => mayRemain(target, result)).length < quorumOf(counted.length);
  const isRevoked = results.some(({ result }) => result === "revoked");
  const hasNoTtl = nodes.some(({ hasTarget, key }) => hasTarget && key?.remainingMs === null);
  const answer: RevokeAnswer = {
    outcome: !results.some(mayHaveChanged) ? "none" : isRevoked && isEnough ? "revoked" : "partial",
    ...fields,
    freeFromMs: freeFromMs(target, results),
    nodes: results,
    warnings: [
      ...fields.warnings,
      ...(hasNoTtl ? [NO_TTL] : []),
      ...(target.client?.status === "responsive" ? [] : [NOT_NOTIFIED]),
    ],
  };
  const details = {
    fingerprint,
    replacement: fingerprintOf(replacement),
    nodes: results,
    ...auditToken,
    ...auditClient(target.client),
  };
  return { answer, outcome: answer.outcome, details };
}
