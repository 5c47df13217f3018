// What a holder's reports of progress say about its work. Times are monotonic milliseconds.

import type { Purpose } from "@/lib/contract";
import type { ReportedProgress } from "../../observe/clients/directory";
import { isHeld, type LockFacts } from "./facts";

/** Work is progressing within this time after a report, or within `GAP_FACTOR` times its hold's longest gap. */
export const PROGRESSING_MS = 60_000;
const GAP_FACTOR = 3;
/** A report that could not be read again for this long decides nothing, since newer ones may be missing. */
const UNREAD_MS_MAX = 60_000;
/** A hold may begin this long before the console first reads it. */
const START_ERROR_MS = 1000;
/** Such locks are normally held while no work runs. */
const WITHOUT_WORK: readonly Purpose[] = ["leader", "expire", "unique", "shared"];

export interface Progress extends ReportedProgress {
  /** False if an earlier holder may have reported it. */
  readonly isOwn: boolean;
}

/** The report of an engine client, or else the progress key, unless that is from before the hold's known start. */
export function attributeProgress(
  report: ReportedProgress | undefined,
  { holder, hold, holds }: Pick<LockFacts, "holder" | "hold" | "holds">,
): Progress | undefined {
  if (holder?.progress) return { ...holder.progress, isOwn: true };
  if (report === undefined) return undefined;
  const { firstSeenAt, isStartExact, maybeRetakenAt } = hold;
  if (firstSeenAt === null) return { ...report, isOwn: false };
  const endedAt = holds.findLast(({ record }) => record.end !== null)?.record.seenAt ?? Number.NEGATIVE_INFINITY;
  const start = isStartExact ? Math.min(firstSeenAt, Math.max(firstSeenAt - START_ERROR_MS, endedAt)) : firstSeenAt;
  if (isStartExact && report.at < start) return undefined;
  return { ...report, isOwn: report.at >= (maybeRetakenAt ?? start) };
}

/** The age of a report from which the work no longer counts as progressing. */
export function findProgressLimitMs({ longestGapMs }: ReportedProgress): number {
  return Math.max(PROGRESSING_MS, GAP_FACTOR * longestGapMs);
}

/** The report by which the hold is judged; undefined if its length must decide, as without reports. */
export function findDecidingProgress(facts: LockFacts): Progress | undefined {
  const { progress, purpose, now } = facts;
  if (progress === undefined || WITHOUT_WORK.includes(purpose) || !isHeld(facts)) return undefined;
  return now - progress.readAt <= UNREAD_MS_MAX ? progress : undefined;
}

/** Whether the holder had reported recently when it was last asked. */
export function isProgressing(facts: LockFacts): boolean {
  const progress = findDecidingProgress(facts);
  return progress !== undefined && progress.readAt - progress.at < findProgressLimitMs(progress);
}

/** Whether reports replace the rules about a hold's length. An old report that may be another holder's does not. */
export function isJudgedByProgress(facts: LockFacts): boolean {
  return isProgressing(facts) || findDecidingProgress(facts)?.isOwn === true;
}
