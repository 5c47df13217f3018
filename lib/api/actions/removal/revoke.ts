import * as z from "zod";
import { AppError, endpoint } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { revokedValue } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { dryRunSchema, expirySchema, fingerprintSchema, lockParamsSchema, reasonSchema } from "../input";
import { type Done, recorded } from "../record";
import { holdIdSchema } from "./hold-id";
import { auditClient, notifyHolder } from "./holder";
import {
  auditToken,
  changeNodes,
  freeFromMs,
  mayRemain,
  oldHolderMayActForMs,
  readSeenLock,
  seenLockAnswer,
  type Warning,
} from "./read-target";
import type { ChosenLock } from "./verify-hold";

const NOT_SWAPPABLE = "This lock cannot be revoked: its key has no replaceable token. Force-expire is supported.";

const NOT_NOTIFIED: Warning = {
  kind: "holder_not_notified",
  text: "The console cannot notify this holder. It may keep working past the TTL: some libraries retry a failed renewal before they abort.",
};

const NO_TTL: Warning = {
  kind: "no_ttl",
  text: "The lock has no TTL. Once revoked, it blocks every client until you force-expire it.",
};

export const revokeAnswerSchema = z.strictObject({
  /** revoked: the holder can no longer extend the lock. */
  outcome: z.enum(["revoked", "partial", "none"]),
  ...seenLockAnswer,
});
export type RevokeAnswer = z.infer<typeof revokeAnswerSchema>;

/**
 * Revokes a lock: swaps the token that the operator saw for another value and keeps the remaining time. The holder's next
 * extension fails, and others can acquire the lock only after the holder's time is over.
 * When it is refused, nothing was changed.
 */
export const revoke = endpoint("POST /locks/{id}/revoke", {
  summary: "Revoke a lock: replace the given token and keep the TTL",
  role: "operator",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["lock_changed", "layout_refused", "quorum_unreachable"],
  params: lockParamsSchema,
  body: z.strictObject({
    fingerprint: fingerprintSchema,
    expiry: expirySchema,
    holdId: holdIdSchema,
    reason: reasonSchema,
    dryRun: dryRunSchema,
  }),
  answer: revokeAnswerSchema,
  async run({ params: { resource }, body }, context: ActionContext) {
    const { fingerprint, reason, dryRun } = body;
    const swap = () => revokeSeenLock(context, { ...body, resource });
    const intent = { action: "lock.revoked", target: resource, reason, details: { fingerprint } } as const;
    return dryRun ? (await swap()).answer : recorded(context, intent, swap);
  },
});

/** The same without the record. */
export async function revokeSeenLock(context: ActionContext, request: ChosenLock): Promise<Done<RevokeAnswer>> {
  const { resource, fingerprint, dryRun } = request;
  const lock = await readSeenLock(context, request);
  const { swappable, nodes, counted } = lock;
  if (swappable === null) throw new AppError("layout_refused", NOT_SWAPPABLE);
  const replacement = Buffer.from(revokedValue(context.cluster.newToken()));
  const oldHolderMs = oldHolderMayActForMs(context, lock);
  const token = auditToken(lock, context.cluster.wallClock());
  const results = await changeNodes(context, lock, nodes, {
    done: "revoked",
    apply: ({ master }, expiresAt) => master.compareAndSwap(resource, swappable, replacement, expiresAt),
    isDryRun: dryRun,
  });
  // Every node that answered refuses an extension: the token is gone there. Without these nodes no majority is left to grant one.
  const isEnough = results.filter((result) => mayRemain(lock, result)).length < quorumOf(counted.length);
  const isRevoked = results.some(({ result }) => result === "revoked");
  const hasNoTtl = nodes.some(({ isSeen, key }) => isSeen && key?.remainingMs === null);
  const answer: RevokeAnswer = {
    outcome: !isRevoked ? "none" : isEnough ? "revoked" : "partial",
    dryRun,
    oldHolderMayActForMs: oldHolderMs,
    freeFromMs: freeFromMs(lock, results),
    nodes: results,
    ...lock.cautions,
    warnings: [
      ...lock.cautions.warnings,
      ...(hasNoTtl ? [NO_TTL] : []),
      ...(lock.client?.status === "responsive" ? [] : [NOT_NOTIFIED]),
    ],
  };
  const details = {
    fingerprint,
    replacement: fingerprintOf(replacement),
    nodes: results,
    ...token,
    ...auditClient(lock.client),
  };
  if (!dryRun) await Promise.all([notifyHolder(context, lock), context.cluster.inventory.refresh([resource])]);
  return { answer, outcome: answer.outcome, details };
}
