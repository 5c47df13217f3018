// One hold starts while another's holder may still rely on the lock, or is known to be working. Times are monotonic milliseconds.

import { findValidUntil, type HoldRecord } from "@/lib/contract";
import { type Action, listTakeAways } from "./operator-actions";
import { type HoldState, isDispossessed, toRecord } from "./state";
import { findReturn } from "./validity";

/** A start is never observed too early, and a release never reported too late. This covers clocks that run at different speeds. */
const TIMING_ERROR_MS = 100;
/** A holder that stops within this time of an operator's action did what its notice asked. */
const NOTICE_MS = 2000;

export interface Overlap {
  readonly first: HoldRecord;
  readonly second: HoldRecord;
  /** When either hold was over, or will be unless it is renewed; infinite if neither has a TTL. */
  readonly until: number;
  /** When the first holder was last known to be running; null unless that was after the second one acquired. */
  readonly activeAt: number | null;
  /** The actions that took the first token away. */
  readonly actions: readonly Action[];
}

/** Whether a hold that starts at this time overlaps one that has ended. An intent or a release request explains a late release. */
export function mayOverlap({ record, isConfirmed, isLeftToExpire }: HoldState, startedAt: number): boolean {
  const isOutlasted =
    record.releasedAt !== null && record.end === "expired" && !isLeftToExpire && record.actions.length === 0;
  return (
    (isOutlasted || isDispossessed(record)) && isConfirmed && startedAt + TIMING_ERROR_MS < findReliedUntil(record)
  );
}

/**
 * @param all the holds of one lock, oldest first
 * @param isPublished such a pair stays listed, so that it is corrected when the first holder turns out to have released in time
 */
export function listOverlaps(
  all: readonly HoldState[],
  isPublished?: (first: HoldRecord, second: HoldRecord) => boolean,
): Overlap[] {
  const holds = all.filter((hold, index) => !all.slice(0, index).some((earlier) => isStaleCopy(hold, earlier)));
  const records = holds.map(toRecord);
  return holds.flatMap((hold, index) => {
    const first = hold.record;
    const returned = findReturn(hold, holds);
    const later = records.slice(index + 1, returned && holds.indexOf(returned));
    return later
      .filter(
        (second) => second.kind === "hold" && (mayOverlap(hold, second.startedAt) || isPublished?.(first, second)),
      )
      .map((second) => ({
        first,
        second,
        until: Math.min(findReliedUntil(first), holds[records.indexOf(second)]?.finishedAt ?? findReliedUntil(second)),
        activeAt: findActivity(hold, second),
        actions: listTakeAways(first, records),
      }));
  });
}

/** A replica or a snapshot can bring back the keys of a released hold. Nobody relies on those. */
function isStaleCopy({ record, namesHolder }: HoldState, { record: earlier }: HoldState): boolean {
  const isSameKey = namesHolder && !record.isStartExact && record.fingerprint === earlier.fingerprint;
  return (
    isSameKey && earlier.end === "released" && (record.expiresAt ?? 0) <= (earlier.expiresAt ?? 0) + TIMING_ERROR_MS
  );
}

function findReliedUntil(record: HoldRecord): number {
  return record.releasedAt ?? findValidUntil(record);
}

function findActivity({ record, claimedAt, rewrittenAt }: HoldState, second: HoldRecord): number | null {
  const never = Number.NEGATIVE_INFINITY;
  const reportedAt = record.releasedAt ?? claimedAt ?? never;
  const isPrompt = record.loss?.cause === "forced" && reportedAt < record.seenAt + NOTICE_MS;
  if (!isPrompt && reportedAt >= second.startedAt + TIMING_ERROR_MS) return Math.max(reportedAt, rewrittenAt ?? never);
  return rewrittenAt !== null && rewrittenAt > second.firstSeenAt ? rewrittenAt : null;
}
