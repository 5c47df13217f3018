// Finds *overlaps*: one hold starts while another's holder may still rely on the lock, or is known to be working. Times
// are monotonic milliseconds.
//
// A hold's `releasedAt` is set only by a *late release*, one that came after its keys had gone. An overlap is *proven*
// if the times at which both holders are known to have relied on the lock (`provenFrom` to `provenUntil`) intersect.
// Any other overlap is only possible.

import {
  createHold,
  findValidUntil,
  type HoldRecord,
  isProvenOverlap,
  TIMING_ERROR_MS,
  TRACED_ERROR_MS,
} from "@/lib/contract";
import { isUnseenLoss } from "../ending/unseen-loss";
import { type Action, listRemovalActions } from "../removals/operator-actions";
import { type HoldState, isDispossessed, toRecord } from "../state";
import { findReturn } from "../validity/validity";
import { isRenewedOnMinority, type PlacementClaim } from "../verdict/claims";

/** A holder that stops within this time of an operator's action did what its notice asked. */
const NOTICE_MS = 2000;

/**
 * The renewals on a minority after which a second token counts as a rival holder. One is not enough: a failed renewal
 * also extends the keys that it reaches, but its holder then gives up.
 */
const RIVAL_RENEWALS = 3;
/** How long a recorded rival is believed after the hold was resumed. After that, it must be seen to renew again. */
const RECALLED_MS = 15_000;

export interface Overlap {
  readonly first: HoldRecord;
  readonly second: HoldRecord;
  /** When either hold was over, or will be unless it is renewed; infinite if neither has a TTL. */
  readonly until: number;
  /** Its length if the second hold began as early, and both ended as late, as the observations allow. */
  readonly longestMs?: number;
  /** When the first holder was last known to be running; null unless that proves the overlap. */
  readonly activeAt: number | null;
  /** The operator actions that removed the first hold's token. */
  readonly actions: readonly Action[];
  /** The first holder had shortened its TTL, possibly as a cooldown after its work. */
  readonly followsLastTtl?: boolean;
  /** Both kept their keys, each on other masters. */
  readonly hasOtherMasters?: true;
}

/**
 * Whether a hold that starts at `startedAt` may overlap `hold`, which has ended. The first holder may still rely on a
 * lock that was lost, force-expired or revoked, or that expired and was released late. Such an expiry is ignored if the
 * lock was meant to expire, or if an operator acted on it, as with a release request.
 */
export function mayOverlap(hold: HoldState, startedAt: number): boolean {
  const { record, isConfirmed } = hold;
  const isOutlasted =
    record.releasedAt !== null &&
    record.end === "expired" &&
    record.purpose !== "expire" &&
    record.actions.length === 0;
  return (
    (isOutlasted || isDispossessed(record)) && isConfirmed && startedAt + findErrorMs(record) < findReliedUntil(hold)
  );
}

/**
 * Whether an engine client's lost hold had kept a key at this time. The restart guard then refuses other engine clients,
 * even if a quorum writes their keys, so each of their attempts looks like a short hold.
 */
export function isContested(hold: HoldState, at: number): boolean {
  const { end, client, loss } = hold.record;
  const hasKeptKey = loss?.nodes.some(({ fate }) => fate === "kept" || fate === "silent") === true;
  // `mayOverlap` allows for the error of the times in the other direction.
  return end === "lost" && client !== null && hasKeptKey && mayOverlap(hold, at - 2 * TIMING_ERROR_MS);
}

/**
 * The error of a hold's times. That of a trace applies if only a trace shows its late release, because its client does
 * not report itself.
 */
function findErrorMs({ releasedAt, client, connections }: HoldRecord): number {
  return releasedAt !== null && client === null && connections.length > 0 ? TRACED_ERROR_MS : TIMING_ERROR_MS;
}

/**
 * Pairs each hold with the later holds that began while its holder may still have relied on the lock. Two shared holds
 * are no overlap, and a revoke's marker is no second holder.
 *
 * @param all the holds of one lock, oldest first
 * @param isPublished such a pair stays listed, so that it is corrected when the first holder turns out to have released
 * in time
 */
export function listOverlaps(
  all: readonly HoldState[],
  isPublished?: (first: HoldRecord, second: HoldRecord) => boolean,
): Overlap[] {
  const holds = all.filter((hold, index) => !all.slice(0, index).some((earlier) => isStaleCopy(hold, earlier)));
  const records = holds.map(toRecord);
  return holds.flatMap((hold, index) => {
    const first = hold.record;
    // If the same holder gets its keys back in a later hold, only the holds before that one are compared.
    const returned = findReturn(hold, holds);
    // An *unseen loss* is a hold that only the former master of a failover had. It is the second hold of an overlap
    // with the hold that the new master had then.
    const withEarlier = isUnseenLoss(first) ? findOverlapWithEarlier(first, records) : null;
    const withLater = holds.slice(index + 1, returned && holds.indexOf(returned)).flatMap((later) => {
      // The current hold is listed last, even if it began first. `withEarlier` already covers that order.
      if (withEarlier !== null && later.record.startedAt <= first.startedAt) return [];
      if (first.purpose === "shared" && later.record.purpose === "shared") return [];
      // An incident cannot be taken back.
      if (later.mayBeRefused) return [];
      const startedAt = findStart(later.record);
      if (later.record.kind !== "hold" || !(mayOverlap(hold, startedAt) || isPublished?.(first, later.record)))
        return [];
      return {
        first: { ...first, releasedAt: findRelease(hold) },
        second: { ...toRecord(later), startedAt },
        until: Math.min(findReliedUntil(hold), later.finishedAt ?? findReliedUntil(later)),
        longestMs: Math.min(findLatestEnd(hold), findLatestEnd(later)) - findEarliestStart(later, hold),
        activeAt: findActivity(hold, later.record),
        actions: listRemovalActions(first, records),
        followsLastTtl: hold.isReleasedAfterLastTtl,
      };
    });
    return withEarlier === null ? withLater : [withEarlier, ...withLater];
  });
}

/**
 * The overlap of `unseen`, which only the former master of a failover had, with an earlier hold that still lasted on
 * the new master. A hold whose key went with the former master had ended there, or `unseen` would have been refused.
 */
function findOverlapWithEarlier(unseen: HoldRecord, all: readonly HoldRecord[]): Overlap | null {
  const { startedAt, releasedAt, loss } = unseen;
  const first = all
    .filter((each) => each.kind === "hold" && !isUnseenLoss(each) && each.mayBeLostBy !== "failover")
    .findLast((each) => each.startedAt <= startedAt && findValidUntil(each) > startedAt);
  if (first === undefined || releasedAt === null) return null;
  const until = Math.min(findValidUntil(first), releasedAt);
  const activeAt = isProvenOverlap(first, unseen) ? Math.min(until, first.provenUntil ?? until) : null;
  return { first: { ...first, loss }, second: unseen, until, activeAt, actions: [] };
}

/**
 * The overlap of two holds that their clients report. Null if the second began after the last report of the first,
 * since it may have followed a release.
 */
export function findReportedOverlap(first: HoldRecord, second: HoldRecord): Overlap | null {
  if (first.provenUntil === null || second.provenUntil === null || first.fingerprint === second.fingerprint)
    return null;
  const until = Math.min(first.provenUntil, second.provenUntil);
  if (until <= second.startedAt) return null;
  const activeAt = isProvenOverlap(first, second) ? until : null;
  return { first, second, until, activeAt, actions: [], hasOtherMasters: true };
}

/**
 * The overlap of `holder`, which has a quorum, with a rival: a token that keeps being renewed on a minority. It is
 * never proven, since the keys cannot show whether those renewals succeed.
 */
export function findRenewedOverlap(holder: HoldRecord | undefined, claims: readonly PlacementClaim[]): Overlap | null {
  if (holder?.kind !== "hold" || holder.end !== null) return null;
  const { fingerprint, renewedBeside } =
    claims.find(
      (each) =>
        each.fingerprint !== holder.fingerprint &&
        isRenewedOnMinority(each) &&
        (each.renewedBeside?.count ?? 0) >= RIVAL_RENEWALS,
    ) ?? {};
  if (fingerprint === undefined || renewedBeside?.holder !== holder.fingerprint) return null;
  const second = { ...createHold(holder.resource, fingerprint, renewedBeside.from), firstSeenAt: renewedBeside.from };
  return { first: holder, second, until: renewedBeside.until, activeAt: null, actions: [], hasOtherMasters: true };
}

/**
 * The overlap with a rival that was recorded before the hold was resumed, while a second token remains. A CLI command
 * cannot wait to see the rival's renewals.
 */
export function recallRenewedOverlap(
  hold: HoldState | undefined,
  claims: readonly PlacementClaim[],
  now: number,
): Overlap | null {
  if (!hold?.watched?.hadRival || now - hold.watched.resumedAt > RECALLED_MS) return null;
  const { record: first } = hold;
  const rival = claims.find(({ fingerprint }) => fingerprint !== first.fingerprint);
  if (rival === undefined) return null;
  const second = createHold(first.resource, rival.fingerprint, now);
  return { first, second, until: now, activeAt: null, actions: [], hasOtherMasters: true };
}

/**
 * Whether a hold is only the keys of `earlier` again, which are no second holder. They have the same value, and no
 * acquire was observed. A later expiry than the original's would mean that they were written again.
 *
 * - A token that identifies its holder can come back on any node, from a replica or a snapshot.
 * - Any value, also a constant, can come back with a node that could not be read when `earlier` ended.
 */
function isStaleCopy({ record, namesHolder, keys }: HoldState, { record: earlier }: HoldState): boolean {
  if (record.isStartExact || record.fingerprint !== earlier.fingerprint) return false;
  if ((record.expiresAt ?? 0) > (earlier.expiresAt ?? 0) + TIMING_ERROR_MS) return false;
  if (namesHolder && (earlier.end === "released" || earlier.end === "force_expired")) return true;
  const unread = earlier.loss?.nodes.flatMap(({ node, fate }) => (fate === "silent" ? node : [])) ?? [];
  // An ended or stored hold has no `keys`, so its first votes are compared too.
  return (
    unread.length >= Math.max(1, record.firstVotes) &&
    keys.every(({ node, key }) => key?.fingerprint !== record.fingerprint || unread.includes(node))
  );
}

/**
 * When the holder released late; null if it did not. `finishedAt` is the earliest time at which its client may have
 * released. It is preferred, since `releasedAt` is never before the recorded end of the keys, which an outage can delay
 * for long.
 */
function findRelease({ record: { releasedAt }, finishedAt }: HoldState): number | null {
  return releasedAt === null ? null : (finishedAt ?? releasedAt);
}

/** Until when the holder is taken to rely on the lock: its late release, or else the end of its validity. */
function findReliedUntil(hold: HoldState): number {
  return findRelease(hold) ?? findValidUntil(toRecord(hold));
}

/**
 * The latest time at which the holder may have stopped relying on the lock. The cases, in order:
 *
 * 1. `finishedBy`, the latest time at which its client may have released, is known and decides.
 * 2. The hold did not end as `released`, or this process did not see its end (`ending`): `findReliedUntil` decides.
 * 3. The release may have been a loss, so the holder may have relied on the lock until its expiry.
 * 4. The record dates a release by a tracking message, which may have been of a renewal. So the result is when a
 *    reading first found one of its last keys gone (`foundAt`).
 */
function findLatestEnd(hold: HoldState): number {
  const { finishedBy, record, ending } = hold;
  const reliedUntil = findReliedUntil(hold);
  if (finishedBy != null || record.end !== "released" || ending === null) return finishedBy ?? reliedUntil;
  if (record.mayBeLostBy !== null) return record.expiresAt ?? Number.POSITIVE_INFINITY;
  const found = ending.departures.flatMap(({ at, foundAt = at }) => (Math.round(at) >= reliedUntil ? foundAt : []));
  return Math.max(reliedUntil, Math.min(ending.noticedAt, ...found));
}

/** The earliest time at which a hold may have begun. It cannot have begun before the previous hold lost its keys. */
function findEarliestStart({ record, startedAfter }: HoldState, { record: first, lastedUntil }: HoldState): number {
  const freeFrom = Number.isFinite(lastedUntil) ? lastedUntil : first.seenAt;
  return Math.min(record.startedAt, Math.max(startedAfter, freeFrom));
}

/**
 * The start of a hold for the purpose of overlaps. If its acquire was not observed, its age may include the attempt, so
 * it counts from when it is known to have been held.
 */
function findStart({ isStartExact, startedAt, firstSeenAt, provenFrom }: HoldRecord): number {
  return isStartExact ? startedAt : Math.max(startedAt, Math.min(firstSeenAt, provenFrom ?? firstSeenAt));
}

/** When the first holder was last known to be running; null unless that proves an overlap with `second`. */
function findActivity({ record, rewrittenAt }: HoldState, second: HoldRecord): number | null {
  const { provenFrom, provenUntil, loss, seenAt } = record;
  // A holder that stopped within `NOTICE_MS` of a forced removal counts as active only if it wrote its token again.
  const isPrompt = loss?.cause === "forced" && (provenUntil ?? seenAt) < seenAt + NOTICE_MS;
  const activeAt = isPrompt ? rewrittenAt : provenUntil;
  return isProvenOverlap({ provenFrom, provenUntil: activeAt }, second, findErrorMs(record)) ? activeAt : null;
}
