// Step 3 of a removal: applies the change on each node, except on replicas.

import { AppError } from "@/lib/contract";
import type { MasterStatus } from "@/lib/engine/redis";
import { type ChangeAnswer, describeWriteRefusal, findShard } from "@/lib/masters";
import type { ActionContext } from "../context";
import type { NodeResult } from "./answer";
import { readNode } from "./read-nodes";
import { isSameLock, type TargetNode } from "./read-target";
import { mayHaveChanged } from "./report";
import type { RemovalRequest } from "./request";
import type { VerifiedTarget } from "./verify-target";

const MAY_BE_LATER_HOLD = "it has the same value, but may be a new or active hold";
const NOT_PREVIEWED = "it has the same value, but is not a key that the preview showed";
const STILL_RUNNING = "An earlier removal of this lock is still running. Nothing was changed by this one.";

/** `in_use`: the console did not send the change, because the holder was working. */
export type ApplyAnswer = ChangeAnswer | { readonly kind: "in_use" };

/** What a node checks besides the value, as `Master.releaseLock` takes it. */
export interface Guard {
  readonly expiresAt: readonly number[] | undefined;
  readonly isUntouched: ((isGuarded: boolean) => Promise<boolean>) | undefined;
}

/** How one action changes one node. */
interface Change {
  /** Result of a node on which it was done. */
  readonly done: "deleted" | "revoked";
  readonly apply: (node: TargetNode, guard: Guard) => Promise<ApplyAnswer>;
  /** Only report what would happen. */
  readonly isDryRun: boolean;
}

/**
 * Runs a removal after this process's earlier ones of the same lock, so that it finds their results.
 *
 * @throws AppError lock_changed if they take too long
 */
export async function runInTurn<Request extends Pick<RemovalRequest, "resource" | "dryRun">, Result>(
  { cluster: { inventory } }: ActionContext,
  request: Request,
  remove: (request: Request) => Promise<Result>,
): Promise<Result> {
  if (request.dryRun) return remove(request);
  const received = { ...request, receivedAt: inventory.clock.now() };
  const result = await inventory.keys.removals.runInTurn(request.resource, () => remove(received));
  if (result === null) throw new AppError("lock_changed", STILL_RUNNING);
  return result;
}

/**
 * Changes a lock on nodes in parallel, also on those without a reply: each change compares first, so it only affects
 * the lock that was seen.
 */
export async function changeNodes(
  context: ActionContext,
  target: VerifiedTarget,
  change: Change,
): Promise<NodeResult[]> {
  const { inventory } = context.cluster;
  const { resource, selected: nodes } = target;
  const { done, isDryRun } = change;
  const followsSelectedNode = ({ original }: TargetNode): boolean => nodes.some(({ master }) => master.id === original);
  const results = await Promise.all(
    nodes.map(async (node) => {
      const expected = predictResult(node, done);
      const hasWork = expected.result === done || expected.result === "unreachable";
      let result = expected;
      if (hasWork && !followsSelectedNode(node)) {
        // Not even a writable replica is changed: its primary would keep the lock.
        result =
          refuseOnReplica(node) ??
          spareKey(target, node, expected) ??
          (await (isDryRun ? predictRefusal(node, resource, expected) : changeNode(context, target, node, change)));
      }
      // A revoke keeps the TTL.
      if (result.result === "revoked") return { ...result, remainingMs: expected.remainingMs };
      if (result.result !== "unreachable") return result;
      const remainingMs = inventory.keys.lastKnownRemaining(node.master.id, resource);
      return { ...result, remainingMs: remainingMs === null ? null : Math.round(remainingMs) };
    }),
  );
  // A replica, or a second address of a server, reports the result of the node that it follows.
  const reported = results.map((result, index): NodeResult => {
    const node = nodes[index];
    const original = results.find((other) => other.node === node?.original);
    if (node === undefined || original === undefined || !node.hasTarget) return result;
    const { replica } = node.master.status();
    if (replica?.isLinked === false)
      return {
        ...result,
        result: "unreachable",
        reason: `replica of ${original.node}, not connected to it`,
        isRefused: true,
      };
    const reason = replica ? `by replication from ${original.node}` : `the same server as ${original.node}`;
    return { ...original, node: result.node, reason };
  });
  return reported.map((result, index) => {
    const server = findShard(nodes[index]?.master.status(), resource)?.address;
    return server === undefined ? result : { ...result, server };
  });
}

/** The result for a node to which nothing is sent; null for others. */
function spareKey({ check }: VerifiedTarget, node: TargetNode, expected: NodeResult): NodeResult | null {
  const decision = check.findDecision(node);
  if (decision.kind !== "keep") return null;
  const isSpared = check.findRecord(node).kind === "spared" || undefined;
  const reason = decision.reason === "not_shown" ? NOT_PREVIEWED : MAY_BE_LATER_HOLD;
  const kept = { result: "changed", reason, isKept: true } as const;
  return { ...expected, ...(node.hasTarget && kept), ...(isSpared && { isSpared }) };
}

async function changeNode(
  context: ActionContext,
  target: VerifiedTarget,
  node: TargetNode,
  { done, apply }: Change,
): Promise<NodeResult> {
  const decision = target.check.findDecision(node);
  const expiresAt = decision.kind !== "keep" && decision.expiries?.length ? decision.expiries : undefined;
  const isUntouched = (isGuarded: boolean): Promise<boolean> => target.check.mayStillChange(node, isGuarded);
  const answer = await apply(node, { expiresAt, isUntouched: decision.kind === "untouched" ? isUntouched : undefined });
  if (mayHaveChanged(toNodeResult(node, done, answer)))
    context.cluster.inventory.keys.removals.noteChange(node.master.id, target.resource, answer.kind === "done");
  if (answer.kind === "changed") return readAfterRefusal(context, target, node, done);
  if (answer.kind !== "error" || !answer.reason.includes("READONLY")) return toNodeResult(node, done, answer);
  // It was demoted since the last probe.
  await node.master.probe();
  return refuseOnReplica(node) ?? toNodeResult(node, done, answer);
}

/** A failed comparison does not say which part failed, so only a new reading shows whether the token is still there. */
async function readAfterRefusal(
  context: ActionContext,
  target: VerifiedTarget,
  node: TargetNode,
  done: Change["done"],
): Promise<NodeResult> {
  const read = await readNode(context, node.master, target.resource);
  const hasTarget = target.nodes.some((each) => each.hasTarget && isSameLock(read, each));
  const result = predictResult({ ...node, ...read, hasTarget }, done);
  return hasTarget ? { ...result, result: "changed", reason: MAY_BE_LATER_HOLD, isKept: true } : result;
}

function refuseOnReplica({ master }: TargetNode): NodeResult | null {
  const { replica, state } = master.status();
  if (!replica || state === "down") return null;
  const reason = `a replica, read-only for the console: to change locks, connect to its primary${replica.primary === null ? "" : `, ${replica.primary}`}`;
  return { node: master.id, result: "unreachable", remainingMs: null, reason, isRefused: true };
}

/** An action tries all the same, since the node may accept writes again by then. */
async function predictRefusal(
  { master, hasTarget }: TargetNode,
  resource: string,
  expected: NodeResult,
): Promise<NodeResult> {
  const describe = (status: MasterStatus): string | null =>
    describeWriteRefusal(status, resource) ?? (expected.result === "deleted" ? (status.refusesDel ?? null) : null);
  if (!hasTarget || describe(master.status()) === null) return expected;
  // The operator may just have removed the cause.
  const reason = describe(await master.probe());
  return reason === null ? expected : { ...expected, result: "unreachable", reason, isRefused: true };
}

function predictResult({ master, reading, hasTarget, fault }: TargetNode, done: Change["done"]): NodeResult {
  const remainingMs = "remainingMs" in reading && reading.remainingMs !== null ? Math.round(reading.remainingMs) : null;
  const common = { node: master.id, remainingMs, reason: null };
  const unreachable = { ...common, result: "unreachable" } as const;
  if (hasTarget) return { ...common, result: done };
  switch (reading.kind) {
    case "free":
      return { ...common, result: "gone" };
    case "unknown":
      return { ...unreachable, reason: reading.reason, ...(fault === "error" && { isRefused: true }) };
    case "token":
      return { ...common, result: "changed", reason: `held by ${reading.fingerprint}` };
    case "foreign":
      return { ...common, result: "changed", reason: `holds a key of type ${reading.type}` };
    default:
      return reading satisfies never;
  }
}

function toNodeResult({ master }: TargetNode, done: Change["done"], answer: ApplyAnswer): NodeResult {
  const common = { node: master.id, remainingMs: null, reason: null };
  const unreachable = { ...common, result: "unreachable" } as const;
  switch (answer.kind) {
    case "done":
      return { ...common, result: done };
    case "changed":
    case "gone":
      return { ...common, result: answer.kind };
    case "in_use":
      return { ...unreachable, reason: "its thread kept working under the lock", isRefused: true, isKept: true };
    case "timeout":
      return { ...unreachable, reason: "timeout", isReplyLost: true };
    case "unreachable":
      return { ...unreachable, reason: answer.reason, isReplyLost: answer.isReplyLost };
    case "quarantined":
      return { ...unreachable, reason: answer.reason };
    case "error":
      return { ...unreachable, reason: answer.reason, isRefused: true };
    default:
      return answer satisfies never;
  }
}
