// Step 2 of a removal: decides which keys to change, and refuses before any has changed if somebody is at work.

import { AppError } from "@/lib/contract";
import type { KeyRecord } from "@/lib/locks";
import type { Master } from "@/lib/masters";
import type { ActionContext } from "../context";
import { type ActiveHolder, findActiveHolder, refuseActiveHolder } from "./active-holder";
import { checkStatus } from "./check-status";
import { HoldCheck, readClock } from "./hold-check";
import { formatHoldId, nameNode, type PreviewedHold, parseHoldId } from "./hold-id";
import { type AgedTarget, addKeyAges, listUnfinishedNodes, refuseFinishing } from "./key-ages";
import { needsDataCheck, refuseData } from "./may-be-data";
import { createRewrittenError } from "./read-nodes";
import { readExpiries, readTarget, type TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";
import { type Preview, startPreview } from "./start-preview";

const ENDED = "The previewed hold has ended, and the lock was acquired again. Nothing was changed.";
const RETURNED =
  "A node has lost this token since the preview, and has it again. Nothing was changed. Preview it again.";
const NOT_SHOWN =
  "The keys of the preview are gone, or their nodes cannot be read. Other nodes have the same value, which may be another hold. Nothing was changed. Preview it again.";
const NO_PREVIEW =
  "Nothing was changed: a later hold can have the same value, so the request must say which hold it means. " +
  "Make a dry run (dryRun: true, or --dry-run), and send its holdId (--hold).";

/** A target whose keys are decided. */
export interface CheckedTarget extends AgedTarget {
  /** The nodes that the action is about. */
  readonly selected: readonly TargetNode[];
  readonly check: HoldCheck;
}

/** A target that may be changed. */
export interface VerifiedTarget extends CheckedTarget {
  /** The expiry times that the preview showed; undefined if none was read. */
  readonly expiresAt: readonly number[] | undefined;
  /** Only for a dry run, as is the next. */
  readonly holdId: string | undefined;
  readonly activeHolder: ActiveHolder | undefined;
}

/** @throws AppError as `readTarget`, and `refuseData`, and invalid_request, lock_changed, not_found, status_changed */
export async function verifyTarget(context: ActionContext, request: RemovalRequest): Promise<VerifiedTarget> {
  const { resource, dryRun, holdId, expiry, oldKeysOnly } = request;
  const preview = dryRun && holdId === undefined ? await startPreview(context, request) : null;
  const found = preview?.target ?? (await readTarget(context, request));
  if (!oldKeysOnly) refuseData(context, request, found);
  if (!dryRun && (holdId ?? expiry) === undefined && !oldKeysOnly && !found.isEngineToken)
    throw new AppError("invalid_request", NO_PREVIEW, { details: { doubt: "no_preview" } });
  const expiries = preview?.expiries ?? (await readExpiries(request, found, found.earlyExpiries));
  const aged = addKeyAges(context, request, found, expiries);
  const selected = selectNodes(aged, request);
  if (oldKeysOnly && !selected.some(({ hasTarget }) => hasTarget)) throw refuseFinishing(aged);
  if (oldKeysOnly && needsDataCheck(request, aged)) refuseData(context, request, found);
  const given = holdId === undefined ? null : parseHoldId(holdId);
  if (given !== null && given.fingerprint !== request.fingerprint) throw createEndedError(aged);
  const previewed = preview === null ? given : recordPreview(context, preview, selected);

  const check = new HoldCheck(context, request, aged, previewed);
  // A later hold can show on a node that is not selected.
  await check.decide(
    aged.nodes.filter((node) => node.hasTarget || node.reading.kind === "unknown"),
    preview?.watched,
  );
  const target = { ...aged, selected, check };
  const decisions = [...check.keys.values()].flatMap(({ node, decision }) => (node.hasTarget ? decision : []));
  const reasons = decisions.map((decision) => (decision.kind === "keep" ? decision.reason : null));
  if (reasons.includes("ended")) throw createEndedError(target);
  if (reasons.every((reason) => reason === "not_shown")) throw new AppError("lock_changed", NOT_SHOWN);

  // Last, and with the newest assessment too, since a slow node can delay each earlier step.
  if (!oldKeysOnly && (request.statuses !== undefined || request.skipConnected))
    for (const lock of [target.detail, ...context.cluster.inventory.findListed([resource])])
      checkStatus(context, lock, request);
  const activeHolder = findActiveHolder(context, request, target, previewed?.isAlive === true);
  if (activeHolder !== undefined && !dryRun) throw refuseActiveHolder(activeHolder);
  if (activeHolder !== undefined) check.assumeAccepted();
  const isAlive = activeHolder?.reason === "alive";
  const id = preview === null || previewed === null ? holdId : formatHoldId({ ...previewed, isAlive });
  return { ...target, expiresAt: previewed?.expiry, holdId: dryRun ? id : undefined, activeHolder };
}

/** @throws AppError not_found for a name that is not configured */
function selectNodes(target: AgedTarget, { nodes: names, oldKeysOnly }: RemovalRequest): readonly TargetNode[] {
  const unknown = names?.find((name) => !target.nodes.some(({ master }) => master.id === name));
  if (unknown !== undefined) throw new AppError("not_found", `Unknown node: ${unknown}.`);
  const nodes = oldKeysOnly ? listUnfinishedNodes(target) : target.nodes;
  return nodes.filter(({ master }) => names?.includes(master.id) ?? true);
}

function createEndedError({ detail, isEngineToken }: AgedTarget): AppError {
  if (isEngineToken) return new AppError("lock_changed", RETURNED);
  return detail.notFreeSince === undefined ? new AppError("lock_changed", ENDED) : createRewrittenError();
}

/** Records each node as shown, unread or spared. If no selected node has the key, the others are shown. */
function recordPreview(context: ActionContext, preview: Preview, selected: readonly TargetNode[]): PreviewedHold {
  const { target, expiries, since } = preview;
  const meant = selected.some(({ hasTarget }) => hasTarget) ? selected : target.nodes;
  const shown = meant.filter(({ hasTarget }) => hasTarget).map(({ master }) => master);
  const toRecord = (node: TargetNode): KeyRecord => {
    if (!shown.includes(node.master))
      return { kind: node.reading.kind === "unknown" && meant.includes(node) ? "unread" : "spared" };
    const time = expiries.get(node.master);
    return { kind: "shown", expiries: time === undefined ? [] : [time] };
  };
  const times = [...new Set(shown.flatMap((master) => expiries.get(master) ?? []))];
  // `readTarget` has refused a preview without a key.
  const master = shown[0] as Master;
  return {
    fingerprint: target.fingerprint,
    clock: nameNode(master),
    at: Math.round(readClock(context, master) - (context.cluster.inventory.clock.now() - since)),
    expiry: times.length === 0 ? undefined : times,
    isAlive: false,
    nodes: new Map(target.nodes.map((node) => [nameNode(node.master), toRecord(node)])),
  };
}
