// Whether a removal needs the operator to accept an active holder, with `expiry: "any"`.

import * as z from "zod";
import { AppError, CONSOLE_CLIENT_NAME, describeActiveHolder } from "@/lib/contract";
import type { ActionContext } from "../context";
import type { NodeResult } from "./answer";
import { describeTarget, mayHaveChanged } from "./report";
import type { RemovalRequest } from "./request";
import type { CheckedTarget } from "./verify-target";

export const activeHolderSchema = z
  .strictObject({
    reason: z
      .enum(["alive", "written", "renewing", "unseen"])
      .describe(
        "`alive`: the holder has just renewed or responded. `written`: the key was written since the preview. " +
          "`renewing`: it probably will be. `unseen`: nothing can show that it is untouched.",
      ),
    isWatched: z.boolean().describe("False if accepting an active holder also accepts a later one with this value."),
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
  const { check, detail, fingerprint, isEngineToken } = target;
  const keys = [...check.keys.values()].filter(({ node, record }) => node.hasTarget && record.kind === "shown");
  // Finishing leaves the other nodes to a later holder, whatever that does.
  const meant = keys.filter(({ node }) => !request.oldKeysOnly || target.selected.includes(node));
  const isKept = (reason: string): boolean =>
    meant.some(({ decision }) => decision.kind === "keep" && decision.reason === reason);
  const isWatched = isHoldWatched(target);
  // A revoke lets no other holder in, and the console's own lock protects no work that it does not know of.
  // To a command or a second console, that is a lock which a console has left to expire.
  const isLeftByConsole = detail.purpose === "expire" && target.client?.name === CONSOLE_CLIENT_NAME;
  const isOwn = isLeftByConsole || context.cluster.holdings.isOwn(fingerprint);
  const mayHarm = !request.isRevoke && !request.oldKeysOnly && !isOwn;
  const { kind, further } = describeTarget(context, target, "force-expire");
  const isAlive = wasAlive || [kind, ...further.map((each) => each.kind)].includes("alive");
  if (mayHarm && isAlive) return { reason: "alive", isWatched };
  if (isKept("written")) return { reason: "written", isWatched };
  if (isKept("unseen")) return { reason: "unseen", isWatched };
  const isRenewing = detail.holder?.fingerprint === fingerprint && detail.holderState?.renewal === "renewing";
  const willBeWritten = isRenewing && !isEngineToken && !request.oldKeysOnly;
  return request.dryRun && willBeWritten ? { reason: "renewing", isWatched } : undefined;
}

function isHoldWatched({ check, isEngineToken }: CheckedTarget): boolean {
  const keys = [...check.keys.values()].filter(({ node, record }) => node.hasTarget && record.kind === "shown");
  return isEngineToken || keys.every(({ watch }) => watch !== "none");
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
    isWatched: isHoldWatched(target),
  });
}

export function refuseActiveHolder(activeHolder: ActiveHolder): AppError {
  const { fact, whom } = describeActiveHolder(activeHolder);
  const next = `Check that its work has stopped. To go on all the same, accept ${whom} (expiry: "any", or --expiry any).`;
  const message = `${fact} Nothing was changed. ${next}`;
  return new AppError("lock_changed", message, { details: { doubt: "active_holder", activeHolder } });
}
