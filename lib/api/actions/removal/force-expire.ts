// README.md in this folder lists every check between the request and the deletion.

import * as z from "zod";
import { AppError, endpoint, isOtherPrimary, joinWithAnd, listStillBlocked, RESTART_WAITERS } from "@/lib/contract";
import { explainFairQueue, type FairQueue, readFairQueues } from "@/lib/locks";
import type { ActionContext } from "../context";
import {
  dryRunSchema,
  expirySchema,
  fingerprintSchema,
  isLockSchema,
  lockParamsSchema,
  oldKeysOnlySchema,
  reasonSchema,
} from "../input";
import { type Done, recorded } from "../record";
import { refuseIfAllKept } from "./active-holder";
import { type NodeResult, removalAnswerFields, type Warning } from "./answer";
import { changeNodes, runInTurn } from "./change-nodes";
import { offerEmergencyCommand } from "./emergency";
import { holdIdSchema } from "./hold-id";
import { auditClient, notifyHolder } from "./holder";
import { listKeptNodes, listUnfinishedNodes, readForceExpires } from "./key-ages";
import { releaseAtRest } from "./release-at-rest";
import {
  addUndo,
  captureStateBefore,
  findLongestTtlMs,
  freeFromMs,
  mayHaveChanged,
  mayRemain,
  type StateBefore,
} from "./report";
import type { RemovalRequest } from "./request";
import { listIntendedRecords, listStoredRecords } from "./stored-records";
import { prepareUndo } from "./undo";
import { type VerifiedTarget, verifyTarget } from "./verify-target";

export const forceExpireAnswerSchema = z
  .strictObject({
    outcome: z
      .enum(["expired", "partial", "none"])
      .describe(
        "Status 200 does not mean success. `expired`: the token, or with `oldKeysOnly` an old key, is on no node " +
          "any more. " +
          "`partial`: it is, or may be, still on some node. `none`: nothing was deleted. " +
          "A dry run reports what would happen.",
      ),
    ...removalAnswerFields,
  })
  .meta({ title: "ForceExpireResult" });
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
    nodes: z
      .array(z.string().min(1))
      .min(1)
      .optional()
      .describe("IDs of the nodes to delete the key on; all if omitted."),
    oldKeysOnly: oldKeysOnlySchema,
    isLock: isLockSchema,
    atOnce: z.boolean().optional().describe("Deletes a reentrant lock without waiting for its lowest count."),
    dryRun: dryRunSchema,
  }),
  answer: forceExpireAnswerSchema,
  async run({ params: { resource }, body }, context: ActionContext) {
    const { fingerprint, reason, nodes = "all", oldKeysOnly, dryRun } = body;
    const expire = async (request: RemovalRequest) => {
      const forceExpires = await readForceExpires(context, request);
      return forceExpireHold(context, { ...request, forceExpires, allowsNumber: true });
    };
    const request = { ...body, resource };
    if (dryRun) return (await expire(request)).answer;
    const details = { fingerprint, nodes, ...(oldKeysOnly ? { oldKeysOnly } : listIntendedRecords(context, request)) };
    try {
      return await recorded(context, { action: "lock.force_expired", target: resource, reason, details }, () =>
        expire(request),
      );
    } catch (error) {
      if (!AppError.is(error) || error.code !== "record_unavailable" || context.caller.isEmergency) throw error;
      // The emergency command acts on all nodes, where a new holder may have the old value.
      if (oldKeysOnly) throw error;
      // Without the audit log, only its expiry identifies a lock that has no unique token.
      const preview = await expire({ ...request, dryRun: true }).catch(() => null);
      const expiry = body.expiry ?? preview?.answer.expiry;
      const { message, details } = offerEmergencyCommand(error, context, { ...request, expiry });
      throw new AppError(error.code, message, { details, cause: error });
    }
  },
});

const MAY_RETURN: Warning = {
  kind: "may_return",
  text: "If the holder is still running, the lock can return: some libraries recreate a deleted key when they renew it.",
};

interface Deletion {
  readonly results: NodeResult[];
  /** The nodes on which waiters could not be woken, each with the reason. */
  readonly wakeFailures: string[];
  /** By node, the further primaries, which may keep the key. */
  readonly otherPrimaries: ReadonlyMap<string, readonly string[]>;
}

/** Reads, verifies, deletes and reports. The caller checks permissions and writes the audit entries. */
export function forceExpireHold(context: ActionContext, request: RemovalRequest): Promise<Done<ForceExpireAnswer>> {
  return runInTurn(context, request, (received) => expireHold(context, received));
}

async function expireHold(context: ActionContext, request: RemovalRequest): Promise<Done<ForceExpireAnswer>> {
  const { resource, dryRun } = request;
  const target = await verifyTarget(context, request);

  const before = captureStateBefore(context, request, target);
  const queue = await findBlockingQueue(context, target);
  const keepValue = prepareUndo(context, request, target);
  const deletion = await deleteKeys(context, request, target);

  const report = reportDeletion(context, request, target, { ...before, queue }, deletion);
  if (!dryRun) await Promise.all([notifyHolder(context, target), context.cluster.inventory.refresh([resource])]);
  return addUndo(report, keepValue(deletion.results));
}

/** The queue whose dead waiters still block the other waiters after the key is gone. */
async function findBlockingQueue(
  { cluster }: ActionContext,
  { resource, nodes }: VerifiedTarget,
): Promise<FairQueue | undefined> {
  if (!nodes.some(({ recipe }) => recipe.steps.some(({ kind }) => kind === "publish_to_each"))) return undefined;
  const masters = nodes.filter(({ hasTarget }) => hasTarget).map(({ master }) => master);
  const queues = await readFairQueues(resource, { masters, layouts: cluster.layouts }, cluster.wallClock());
  return queues.find(({ dead }) => dead > 0);
}

async function deleteKeys(context: ActionContext, request: RemovalRequest, target: VerifiedTarget): Promise<Deletion> {
  const { resource, dryRun } = request;
  const wakeFailures: string[] = [];
  const results = await changeNodes(context, target, {
    done: "deleted",
    async apply(node, guard) {
      const { master, recipe } = node;
      // A reentrant lock whose count rises and falls is deleted only at its lowest count.
      const isCycling = !request.atOnce && context.cluster.inventory.keys.findCyclingCount(master.id, resource);
      const released = isCycling
        ? await releaseAtRest(context, target, node, guard)
        : await master.releaseLock({ ...recipe, expiresAt: guard.expiresAt }, guard.isUntouched);
      if (released.kind === "done" && released.wakeFailure) wakeFailures.push(`${master.id} (${released.wakeFailure})`);
      return released;
    },
    isDryRun: dryRun,
  });
  refuseIfAllKept(request, target, results);
  const otherPrimaries = await findOtherPrimaries(context, request, results);
  const addReason = (result: NodeResult): NodeResult => {
    const others = otherPrimaries.get(result.node);
    if (others === undefined) return result;
    return { ...result, reason: `this node has two primaries, and the key may remain on ${joinWithAnd(others)}` };
  };
  return { results: results.map(addReason), wakeFailures, otherPrimaries };
}

/** Call it after the deletion, so that no other server can delay that. */
async function findOtherPrimaries(
  { cluster: { inventory, masters } }: ActionContext,
  { dryRun }: RemovalRequest,
  results: readonly NodeResult[],
): Promise<Deletion["otherPrimaries"]> {
  if (!dryRun) await inventory.servers.refresh();
  const cleared = results.filter(({ result }) => result === "deleted" || result === "gone");
  const entries = inventory.servers.assess().flatMap(({ master, group }) => {
    // A server that is a node itself has its own result.
    const others = group.servers
      .filter(isOtherPrimary)
      .flatMap(({ address }) => (masters.some((each) => each.address === address) ? [] : address));
    return others.length > 0 && cleared.some(({ node }) => node === master.id) ? [[master.id, others] as const] : [];
  });
  return new Map(entries);
}

function reportDeletion(
  context: ActionContext,
  request: RemovalRequest,
  target: VerifiedTarget,
  { fields, auditToken, queue }: StateBefore & { readonly queue: FairQueue | undefined },
  deletion: Deletion,
): Done<ForceExpireAnswer> {
  const { fingerprint, dryRun, oldKeysOnly } = request;
  const { results, wakeFailures, otherPrimaries } = deletion;
  const keysFreeMs = freeFromMs(
    target,
    results.map((each) => (otherPrimaries.has(each.node) ? { ...each, result: "unreachable" } : each)),
  );
  const queueFreeMs = queue === undefined ? 0 : queue.clearsInMs;
  const warnings = [...fields.warnings];
  if (dryRun && !oldKeysOnly && context.cluster.layouts.mayReturn(target.identity?.recognition.id ?? ""))
    warnings.push(MAY_RETURN);
  if (wakeFailures.length > 0) warnings.push(warnOfWakeFailures(wakeFailures.sort()));
  if (queue !== undefined) warnings.push({ kind: "queue_blocked", text: explainFairQueue(queue) });
  const answer = {
    outcome: outcomeOf(request, target, deletion),
    ...fields,
    freeFromMs: keysFreeMs === null || queueFreeMs === null ? null : Math.max(keysFreeMs, queueFreeMs),
    nodes: oldKeysOnly ? [...results, ...listKeptNodes(target)] : results,
    warnings,
  };
  const kinds = listStillBlocked(answer).map(({ kind }) => kind);
  // A waiter that was not woken sleeps until the key would have expired, at most.
  const sleepsMs = wakeFailures.length === 0 ? 0 : findLongestTtlMs(target);
  const forMs = Math.max(sleepsMs, queueFreeMs ?? Number.POSITIVE_INFINITY);
  const blocked = kinds.length > 0 && { stillBlocked: { kinds, forMs: Number.isFinite(forMs) ? forMs : null } };
  // A later hold may have the other nodes, so finishing records no expiry.
  const keys = oldKeysOnly ? { oldKeysOnly } : { ...auditToken, ...listStoredRecords(context, target, results) };
  return {
    answer,
    outcome: answer.outcome,
    details: { fingerprint, nodes: results, ...keys, ...blocked, ...auditClient(target.client) },
  };
}

function warnOfWakeFailures(places: readonly string[]): Warning {
  const text = `Waiters may not have been woken on ${places.join(", ")}. They retry at their own timeout, which can take as long as the old TTL. ${RESTART_WAITERS} To wake them next time, grant the console's Redis user the library's channels and keys, such as &redisson_* for Redisson.`;
  return { kind: "waiters_not_woken", text };
}

/** expired: no targeted key is on any node. partial: one is, or may be. none: nothing was deleted. */
function outcomeOf(
  { oldKeysOnly }: RemovalRequest,
  target: VerifiedTarget,
  { results, otherPrimaries }: Deletion,
): ForceExpireAnswer["outcome"] {
  if (!results.some(mayHaveChanged)) return "none";
  const mayStay = otherPrimaries.size > 0 || results.some((result) => mayRemain(target, result));
  const targeted = oldKeysOnly
    ? listUnfinishedNodes(target)
    : target.nodes.filter(({ hasTarget, reading }) => hasTarget || reading.kind === "unknown");
  const staysElsewhere = targeted.some((node) => target.counted.includes(node) && !target.selected.includes(node));
  const isDeleted = results.some(({ result }) => result === "deleted");
  return mayStay || staysElsewhere || !isDeleted ? "partial" : "expired";
}
