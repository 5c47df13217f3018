// Whether a removal needs the operator to accept an active holder, with `expiry: "any"`.

import * as z from "zod";
import { AppError, describeActiveHolder } from "@/lib/contract";
import type { ActionContext } from "../context";
import type { NodeResult } from "./answer";
import { describeTarget, mayHaveChanged } from "./report";
import type { RemovalRequest } from "./request";
import { RECENT_RENEWAL_MS } from "./situation";
import type { CheckedTarget } from "./verify-target";

export const activeHolderSchema = z
  .strictObject({
    reason: z
      .enum(["alive", "written", "renewing", "unseen"])
      .describe(
        "`alive`: the holder has just renewed or responded. `written`: the key was written since the preview. " +
          "`renewing`: it probably will be. `unseen`: nothing can show that it is untouched.",
      ),
    mayBeLater: z.boolean().describe("Accepting it also accepts a later holder with this value, unless one is seen."),
  })
  .meta({ title: "ActiveHolder" });
export type ActiveHolder = z.infer<typeof activeHolderSchema>;

/** @param wasAlive the preview said that the holder is alive @returns undefined if nothing speaks against the removal */
export function findActiveHolder(
  context: ActionContext,
  request: RemovalRequest,
  target: CheckedTarget,
  wasAlive: boolean,
): ActiveHolder | undefined {
  if (request.expiry === "any") return undefined;
  const { check, isEngineToken } = target;
  const keys = [...check.keys.values()].filter(({ node, record }) => node.hasTarget && record.kind === "shown");
  // Finishing leaves the other nodes to a later holder, whatever that does.
  const meant = keys.filter(({ node }) => !request.oldKeysOnly || target.selected.includes(node));
  const isKept = (reason: string): boolean =>
    meant.some(({ decision }) => decision.kind === "keep" && decision.reason === reason);
  // Even a watch takes a quick handover for a renewal, and it can break.
  const mayBeLater = !isEngineToken;
  // A revoke lets no other holder in.
  const mayHarm = !request.isRevoke && !request.oldKeysOnly;
  const { kind, further } = describeTarget(context, target, "force-expire");
  const isAlive = wasAlive || [kind, ...further.map((each) => each.kind)].includes("alive");
  if (mayHarm && isAlive) return { reason: "alive", mayBeLater };
  if (isKept("written")) return { reason: "written", mayBeLater };
  if (isKept("unseen")) return { reason: "unseen", mayBeLater };
  const willBeWritten = !isEngineToken && !request.oldKeysOnly && isRenewing(context, target);
  return request.dryRun && willBeWritten ? { reason: "renewing", mayBeLater } : undefined;
}

/** The holder's state goes by its longest pause, which an outage may have caused. So the shortest one must agree. */
function isRenewing({ cluster }: ActionContext, { resource, fingerprint, detail }: CheckedTarget): boolean {
  const { holder, holderState, lastRenewedAt, readAt } = detail;
  if (holder?.fingerprint !== fingerprint || holderState?.renewal !== "renewing") return false;
  const dueMs = cluster.inventory.keys.findRenewalDueMs(resource, fingerprint);
  return lastRenewedAt !== null && readAt - lastRenewedAt <= Math.max(RECENT_RENEWAL_MS, dueMs);
}

/** The same refusal as before a change, if the nodes themselves have kept every key. @throws AppError lock_changed */
export function refuseIfAllKept(request: RemovalRequest, target: CheckedTarget, results: readonly NodeResult[]): void {
  const { lateReasons } = target.check;
  if (request.dryRun || request.expiry === "any" || request.oldKeysOnly || lateReasons.has("ended")) return;
  const isKept = ({ node, result, isKept }: NodeResult): boolean =>
    result === "changed" &&
    isKept === true &&
    target.selected.some((each) => each.master.id === node && target.check.findDecision(each).kind !== "keep");
  if (results.some(mayHaveChanged) || !results.some(isKept)) return;
  throw refuseActiveHolder({
    reason: lateReasons.has("unseen") ? "unseen" : "written",
    mayBeLater: !target.isEngineToken,
  });
}

export function refuseActiveHolder(activeHolder: ActiveHolder): AppError {
  const { fact, whom } = describeActiveHolder(activeHolder);
  const next = `Check that its work has stopped. To go on all the same, accept ${whom} (expiry: "any", or --expiry any).`;
  const message = `${fact} Nothing was changed. ${next}`;
  return new AppError("lock_changed", message, { details: { doubt: "active_holder", activeHolder } });
}
