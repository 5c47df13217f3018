import * as z from "zod";
import { AppError, endpoint, listStillBlocked, RESTART_WAITERS } from "@/lib/contract";
import { explainFairQueue, type FairQueue, readFairQueues } from "@/lib/locks";
import type { ActionContext } from "../context";
import { dryRunSchema, expirySchema, fingerprintSchema, lockParamsSchema, reasonSchema } from "../input";
import { type Done, recorded } from "../record";
import { offerEmergencyCommand } from "./emergency";
import { holdIdSchema } from "./hold-id";
import { auditClient, notifyHolder } from "./holder";
import {
  auditToken,
  changeNodes,
  findLongestTtlMs,
  freeFromMs,
  mayRemain,
  type NodeResult,
  oldHolderMayActForMs,
  readSeenLock,
  type SeenLock,
  type SeenNode,
  seenLockAnswer,
  type Warning,
} from "./read-target";
import { releaseAtRest } from "./release-at-rest";
import type { ChosenLock } from "./verify-hold";

export const forceExpireAnswerSchema = z.strictObject({
  outcome: z.enum(["expired", "partial", "none"]),
  ...seenLockAnswer,
});
export type ForceExpireAnswer = z.infer<typeof forceExpireAnswerSchema>;

/**
 * Releases the lock that the operator saw, node by node, as its own client would, and nothing else.
 * When it is refused, nothing was deleted.
 */
export const forceExpire = endpoint("POST /locks/{id}/force-expire", {
  summary: "Force-expire a lock if it still has the given token",
  role: "operator",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["not_found", "lock_changed", "layout_refused", "quorum_unreachable"],
  params: lockParamsSchema,
  body: z.strictObject({
    fingerprint: fingerprintSchema,
    expiry: expirySchema,
    holdId: holdIdSchema,
    reason: reasonSchema,
    /** Only on these nodes; all when left out. */
    nodes: z.array(z.string().min(1)).min(1).optional(),
    dryRun: dryRunSchema,
  }),
  answer: forceExpireAnswerSchema,
  async run({ params: { resource }, body }, context: ActionContext) {
    const { fingerprint, reason, nodes = "all", dryRun } = body;
    const expire = () => expireSeenLock(context, { ...body, resource, isSingle: true });
    const intent = { action: "lock.force_expired", target: resource, reason, details: { fingerprint, nodes } } as const;
    if (dryRun) return (await expire()).answer;
    try {
      return await recorded(context, intent, expire);
    } catch (error) {
      if (!AppError.is(error) || error.code !== "record_unavailable" || context.caller.isEmergency) throw error;
      // Without the audit log, only its expiry identifies a lock that has no unique token.
      const preview = await expireSeenLock(context, { ...body, resource, isSingle: true, dryRun: true }).catch(
        () => null,
      );
      const expiry = body.expiry ?? preview?.answer.expiry;
      const { message, details } = offerEmergencyCommand(error, context, { ...body, resource, expiry });
      throw new AppError(error.code, message, { details, cause: error });
    }
  },
});

/** The same without the record. */
export async function expireSeenLock(
  context: ActionContext,
  request: ChosenLock & { readonly nodes?: readonly string[] | "all"; readonly isSingle?: boolean },
): Promise<Done<ForceExpireAnswer>> {
  const { resource, fingerprint, nodes = "all", dryRun } = request;
  const lock = await readSeenLock(context, request, request.isSingle);
  const chosen = nodes === "all" ? lock.nodes : chosenNodes(lock.nodes, nodes);
  const oldHolderMs = oldHolderMayActForMs(context, lock);
  const token = auditToken(lock, context.cluster.wallClock());
  const queue = await findBlockingQueue(context, lock);
  const asleep: string[] = [];
  const results = await changeNodes(context, lock, chosen, {
    done: "deleted",
    async apply(node, expiresAt) {
      const { master, recipe } = node;
      const isCycling =
        request.expiry !== "any" && context.cluster.inventory.keys.findCyclingCount(master.id, resource);
      const released = isCycling
        ? await releaseAtRest(context, lock, node)
        : await master.releaseLock({ ...recipe, expiresAt });
      if (released.kind === "done" && released.wakeFailure) asleep.push(`${master.id} (${released.wakeFailure})`);
      return released;
    },
    isDryRun: dryRun,
  });
  const keysFreeMs = freeFromMs(lock, results);
  const queueFreeMs = queue === undefined ? 0 : queue.clearsInMs;
  const warnings = [...lock.cautions.warnings];
  if (asleep.length > 0) warnings.push(warnOfSleepers(asleep.sort()));
  if (queue !== undefined) warnings.push({ kind: "queue_blocked", text: explainFairQueue(queue) });
  const answer = {
    outcome: outcomeOf(lock, chosen, results),
    dryRun,
    oldHolderMayActForMs: oldHolderMs,
    freeFromMs: keysFreeMs === null || queueFreeMs === null ? null : Math.max(keysFreeMs, queueFreeMs),
    nodes: results,
    ...lock.cautions,
    warnings,
  };
  if (!dryRun) await Promise.all([notifyHolder(context, lock), context.cluster.inventory.refresh([resource])]);
  const kinds = listStillBlocked(answer).map(({ kind }) => kind);
  // A waiter that was not woken sleeps until the key would have expired, at most.
  const sleepsMs = asleep.length === 0 ? 0 : findLongestTtlMs(lock);
  const forMs = Math.max(sleepsMs, queueFreeMs ?? Number.POSITIVE_INFINITY);
  const blocked = kinds.length > 0 && { stillBlocked: { kinds, forMs: Number.isFinite(forMs) ? forMs : null } };
  return {
    answer,
    outcome: answer.outcome,
    details: { fingerprint, nodes: results, ...token, ...blocked, ...auditClient(lock.client) },
  };
}

function warnOfSleepers(places: readonly string[]): Warning {
  const text = `Waiters may not have been woken on ${places.join(", ")}. They retry at their own timeout, which can take as long as the old TTL. ${RESTART_WAITERS} To wake them next time, grant the console's Redis user the library's channels and keys, such as &redisson_* for Redisson.`;
  return { kind: "waiters_not_woken", text };
}

/** The queue whose dead waiters keep the lock from the living ones once its key is gone. */
async function findBlockingQueue(
  { cluster }: ActionContext,
  { resource, nodes }: SeenLock,
): Promise<FairQueue | undefined> {
  if (!nodes.some(({ recipe }) => recipe.steps.some(({ kind }) => kind === "publish_to_each"))) return undefined;
  const masters = nodes.filter(({ isSeen }) => isSeen).map(({ master }) => master);
  const queues = await readFairQueues(resource, { masters, layouts: cluster.layouts }, cluster.wallClock());
  return queues.find(({ dead }) => dead > 0);
}

/** @throws AppError not_found for a name that is not configured */
function chosenNodes(nodes: readonly SeenNode[], names: readonly string[]): readonly SeenNode[] {
  const stranger = names.find((name) => !nodes.some(({ master }) => master.id === name));
  if (stranger !== undefined) throw new AppError("not_found", `Unknown node: ${stranger}.`);
  return nodes.filter(({ master }) => names.includes(master.id));
}

/** expired: the token is on no node any more. partial: it is, or may be, on some node. none: nothing was deleted. */
function outcomeOf(
  lock: SeenLock,
  chosen: readonly SeenNode[],
  results: readonly NodeResult[],
): ForceExpireAnswer["outcome"] {
  if (!results.some(({ result }) => result === "deleted")) return "none";
  const mayStay = results.some((result) => mayRemain(lock, result));
  const staysElsewhere = lock.counted.some(
    (node) => !chosen.includes(node) && (node.isSeen || node.reading.kind === "unknown"),
  );
  return mayStay || staysElsewhere ? "partial" : "expired";
}
