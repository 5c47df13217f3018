// Step 2 of a removal: decides which keys to change, and refuses unless they are the previewed hold's.

import { AppError } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { NO_TTL } from "@/lib/locks";
import type { Master } from "@/lib/masters";
import type { ActionContext } from "../context";
import { checkStatus } from "./check-status";
import { type CheckedKey, HoldCheck, readClock } from "./hold-check";
import { formatHoldId, nameNode, type PreviewedNode, parseHoldId } from "./hold-id";
import { type AgedTarget, addKeyAges, isOld, listUnfinishedNodes, refuseFinishing } from "./key-ages";
import { createRewrittenError } from "./read-nodes";
import { readExpiries, readTarget, type TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";
import { type Preview, startPreview } from "./start-preview";

/** A renewal can arrive between any two steps of an action, which then reads the key again. */
export const ATTEMPTS_MAX = 3;

const ENDED = "The previewed hold has ended, and the lock was acquired again. Nothing was changed.";
const NOT_SHOWN =
  "The keys of the preview are gone, or their nodes cannot be read. Other nodes have the same value, which may be another hold. Nothing was changed.";
const UNCLEAR =
  "The key has the same value, but the console cannot tell whether it is the previewed hold or a later one. Nothing was changed.";
const MOVED =
  "The key's expiry has moved since the preview: its holder is renewing it, or a new holder has the same value. Nothing was changed. " +
  'Expiry "any" deletes it in either case.';
const OTHER_DATABASES = "A write to this name in another database of the server has the same effect.";
const PREVIEW_AGAIN = 'Preview it again. Expiry "any" skips this check, and can remove a new holder\'s lock.';
const NEEDS_CONSOLE =
  "The key has no TTL and a value that can repeat, so only the console that made the preview can tell whether it is the same hold. " +
  "Nothing was changed. Pass --url, or leave out --hold and --yes to confirm a new preview.";
const REPEATED =
  "This request has been carried out before, or may have been, and the key with this value may be a new holder's. Nothing was changed. " +
  "To act on this key, pass the hold ID from a new dry run or give a different reason.";

/** A target that may be changed. */
export interface VerifiedTarget extends AgedTarget {
  /** The nodes that the action is about. */
  readonly selected: readonly TargetNode[];
  readonly check: HoldCheck;
  /** The expiry times that identify the hold; undefined if only the value does. */
  readonly expiresAt: readonly number[] | undefined;
  /** Only for a dry run. */
  readonly holdId: string | undefined;
  /** Whether the key is watched between the preview and the action; undefined for an action without a preview. */
  readonly isWatched: boolean | undefined;
}

/** @throws AppError as `readTarget`, and lock_changed, not_found, record_unavailable, status_changed */
export async function verifyTarget(context: ActionContext, request: RemovalRequest): Promise<VerifiedTarget> {
  const { resource, dryRun, holdId, oldKeysOnly } = request;
  const preview = dryRun && holdId === undefined ? await startPreview(context, request) : null;
  const found = preview?.target ?? (await readTarget(context, request));
  const target = addKeyAges(
    context,
    request,
    found,
    preview?.expiries ?? (await readExpiries(request, found, found.earlyExpiries)),
  );
  const selected = selectNodes(target, request);
  const present = selected.filter(({ hasTarget }) => hasTarget);
  if (oldKeysOnly && present.length === 0) throw refuseFinishing(target);
  const previewed = holdId === undefined ? null : parseHoldId(holdId);
  if (previewed !== null && previewed.fingerprint !== request.fingerprint) throw createEndedError(target);

  // A later hold with the same value may have the nodes that are not selected. A new preview shows only the selected
  // ones, and its hold ID says so. Any other request is checked on all nodes, where such a hold would show.
  const isLimited = present.length > 0 && (preview !== null || present.every(({ master }) => isOld(target, master.id)));
  const nodes = (isLimited ? selected : target.nodes).filter(
    (node) => node.hasTarget || node.reading.kind === "unknown",
  );
  const check = new HoldCheck(context, oldKeysOnly ? { ...request, expiry: undefined } : request, target, previewed);
  await check.decide(nodes, target.expiries);
  // A renewal whose reading was still under way looks like several writes.
  const hasDoubt = (): boolean => previewed !== null && [...check.keys.values()].some(isUnclear);
  for (let attempt = 1; attempt < ATTEMPTS_MAX && hasDoubt(); attempt += 1)
    await check.decide(nodes, await readExpiries(request, target));
  const keys = [...check.keys.values()].filter(({ node }) => node.hasTarget);
  requirePreviewedHold(request, target, keys);

  // Last, and with the newest assessment too, since a slow node can delay each earlier step.
  if (request.statuses !== undefined || request.skipConnected)
    for (const lock of [target.detail, ...context.cluster.inventory.findListed([resource])])
      checkStatus(context, lock, request);
  if (preview !== null) return { ...target, selected, check, ...describePreview(context, request, preview, check) };
  const expiresAt = listDistinct(keys.flatMap(({ decision }) => (decision.kind !== "keep" && decision.expiries) || []));
  const isWatched = previewed?.isWatched && keys.every(({ watch }) => watch !== "none" && watch !== "other_process");
  return { ...target, selected, check, expiresAt, holdId: dryRun ? holdId : undefined, isWatched };
}

/** @throws AppError not_found for a name that is not configured */
function selectNodes(target: AgedTarget, { nodes: names, oldKeysOnly }: RemovalRequest): readonly TargetNode[] {
  const unknown = names?.find((name) => !target.nodes.some(({ master }) => master.id === name));
  if (unknown !== undefined) throw new AppError("not_found", `Unknown node: ${unknown}.`);
  const nodes = oldKeysOnly ? listUnfinishedNodes(target) : target.nodes;
  return nodes.filter(({ master }) => names?.includes(master.id) ?? true);
}

/**
 * The previewed hold must still have a quorum of the shown keys, or all that are left of them.
 *
 * @throws AppError lock_changed
 */
function requirePreviewedHold({ holdId }: RemovalRequest, target: AgedTarget, keys: readonly CheckedKey[]): void {
  const shown = keys.filter(({ record, decision }) => record.kind === "shown" || decision.kind === "value");
  const kept = shown.filter(({ decision }) => decision.kind === "keep");
  if (shown.length === 0) throw new AppError("lock_changed", NOT_SHOWN);
  if (holdId === undefined && kept.some(({ watch }) => watch !== "none")) throw new AppError("lock_changed", REPEATED);
  if (shown.every(({ watch }) => watch === "ended")) throw createEndedError(target);
  if (shown.length - kept.length >= Math.min(quorumOf(target.nodes.length), shown.length)) return;
  if (kept.every(({ decision }) => decision.kind === "keep" && decision.reason === "moved"))
    throw new AppError("lock_changed", MOVED, { details: { doubt: "later_hold", hasExpiryMoved: true } });
  const needsConsole = kept.every(({ watch, expiresAt }) => watch === "other_process" && expiresAt === NO_TTL);
  const wasWritten = kept.some(({ watch }) => watch === "renewed" || watch === "rewritten");
  const unclear = [UNCLEAR, wasWritten && OTHER_DATABASES, PREVIEW_AGAIN].filter(Boolean).join(" ");
  throw new AppError("lock_changed", needsConsole ? NEEDS_CONSOLE : unclear, { details: { doubt: "later_hold" } });
}

function isUnclear({ node, decision }: CheckedKey): boolean {
  return node.hasTarget && decision.kind === "keep" && decision.reason === "unclear";
}

function createEndedError({ detail }: AgedTarget): AppError {
  return detail.notFreeSince === undefined ? new AppError("lock_changed", ENDED) : createRewrittenError();
}

/** Records each node as shown, unread or spared, in the hold ID. */
function describePreview(
  context: ActionContext,
  request: RemovalRequest,
  { target, watched, since }: Preview,
  { keys }: HoldCheck,
): Pick<VerifiedTarget, "expiresAt" | "holdId" | "isWatched"> {
  const { inventory } = context.cluster;
  const toRecord = (master: Master): PreviewedNode => {
    const key = keys.get(master);
    if (key?.node.hasTarget === false) return { kind: "unread" };
    if (key === undefined || key.decision.kind === "keep") return { kind: "spared" };
    const expiries = key.expiresAt === null ? [] : [key.expiresAt];
    return { kind: "shown", expiries, isWatched: watched.includes(master) };
  };
  const nodes = new Map(target.nodes.map(({ master }) => [nameNode(master), toRecord(master)]));
  const shown = [...keys.values()].filter(({ node, decision }) => node.hasTarget && decision.kind !== "keep");
  const expiry = listDistinct(shown.flatMap(({ expiresAt }) => expiresAt ?? []));
  const watchedCount = shown.filter(({ node }) => watched.includes(node.master)).length;
  const isWatched = watchedCount >= Math.min(quorumOf(nodes.size), shown.length);
  // `requirePreviewedHold` has refused a preview without a shown key.
  const { master } = (shown[0] as CheckedKey).node;
  const at = Math.round(readClock(context, master) - (inventory.clock.now() - since));
  const isFromConsole = inventory.keys.watchesFrom === Number.NEGATIVE_INFINITY;
  const { fingerprint } = request;
  const holdId = formatHoldId({ fingerprint, clock: nameNode(master), at, expiry, isWatched, isFromConsole, nodes });
  return { expiresAt: request.expiry === "any" ? undefined : expiry, holdId, isWatched };
}

function listDistinct(times: readonly number[]): readonly number[] | undefined {
  return times.length === 0 ? undefined : [...new Set(times)];
}
