// A key that may be data is removed only on the operator's word that it is a lock.

import * as z from "zod";
import { AppError, hasRole } from "@/lib/contract";
import { NO_OUTCOME } from "@/lib/locks";
import type { ActionContext } from "../context";
import type { AgedTarget } from "./key-ages";
import type { Target } from "./read-target";
import type { RemovalRequest } from "./request";

export const MAY_BE_COUNTER =
  "The value is a number, and only a rule calls it a lock. If it is a semaphore, latch or counter, deleting it corrupts the count.";
const MAY_BE_JOB = "This looks like a BullMQ job's lock. If it is one, the queue runs that job a second time.";

export const mayBeDataSchema = z
  .strictObject({
    text: z.string().describe("Why the key may be data."),
    needsAdmin: z.boolean().describe('The rule that applies to it is "not locks".'),
  })
  .meta({ title: "MayBeData" });
export type MayBeData = z.infer<typeof mayBeDataSchema>;

/** Undefined for a confirmed lock, and for a possible one without a sign of data. */
export function findMayBeData({ isNumber, identity, detail }: Target): MayBeData | undefined {
  const { dataWarning, looksLikeData, certainty, rule } = detail;
  if (isNumber) return { text: MAY_BE_COUNTER, needsAdmin: false };
  // The layout itself refuses all other job locks.
  if (identity?.recognition.id === "bullmq") return { text: MAY_BE_JOB, needsAdmin: false };
  if (dataWarning === undefined || !(looksLikeData || certainty === "confirmed")) return undefined;
  return { text: dataWarning, needsAdmin: rule?.kind === "not_locks" };
}

/** Finishing deletes only keys that an earlier request has named. One without an outcome may not have been checked. */
export function needsDataCheck({ oldKeysOnly }: RemovalRequest, { ages }: AgedTarget): boolean {
  return !oldKeysOnly || ages.keys.some(({ unfinished }) => unfinished?.outcome === NO_OUTCOME);
}

/** @throws AppError layout_refused, forbidden */
export function refuseData({ caller }: ActionContext, request: RemovalRequest, target: Target): void {
  const doubt = request.dryRun ? undefined : findMayBeData(target);
  if (doubt === undefined) return;
  const refusal = `${doubt.text} Nothing was changed.`;
  if (doubt.needsAdmin && !hasRole(caller.person, "admin"))
    throw new AppError("forbidden", `${refusal} If it is a lock, ask an admin to remove it, or to change the rule.`);
  if (request.isLock) return;
  const next = "If you know that it is a lock, say so (isLock: true, or --is-lock).";
  throw new AppError("layout_refused", `${refusal} ${next}`, { details: { doubt: "may_be_data" } });
}
