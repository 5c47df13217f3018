// Computes for how long holders may rely on a lock, whatever its keys show. A holder knows only of its own release and
// expiry. So if a key with 30 s left is lost, force-expired or revoked, its *former holder* may work for another 30 s.
// Of the records in `holds`, only kind `hold` had a holder: `keys` never had a quorum, and `marker` is the value that a
// revoke wrote. They are those of one lock, oldest first. Times are monotonic milliseconds.

import { findValidUntil, type HoldRecord, type Loss } from "@/lib/contract";
import { driftMs, type Verdict } from "@/lib/engine/core";
import type { HolderFacts } from "../../observe/clients/directory";
import type { ViewContext } from "../../observe/context";
import { isHeld } from "../observation";
import { type HoldState, isDispossessed, isLasting, toRecord } from "../state";

/**
 * How long a lost hold stays an issue at most, unless its client still reports it. A release often cannot be seen after
 * a loss, and some TTLs are a day long.
 */
const LOST_MS_MAX = 60 * 60_000;
/** A client that still reports its lock this long after the loss has not acted on the notice. */
const UNAWARE_MS = 5000;
/** The age up to which a client's report counts as current. Clients report once a second. */
const FRESH_REPORT_MS = 3000;
/** A loss and a second primary that were found within this time of each other are due to one failover. */
const SAME_FAILOVER_MS = 60_000;
const PRIMARIES_CHECK_MS = 2000;

/** A hold that was lost while its holder may still rely on it. */
export interface LostHold {
  readonly record: HoldRecord;
  readonly loss: Loss;
  /** When the console found the loss, which may be long after the hold was last seen. */
  readonly noticedAt: number;
  /** When it stops being an issue. */
  readonly until: number;
  /** Until when its client counts as still believing that it holds the lock; null if no current report shows that. */
  readonly claimedUntil: number | null;
  /** A former primary may still have its key, so nothing says when the issue ends. `until` is its next check. */
  readonly isOpenEnded?: true;
}

/** The later hold in which the same holder has its keys back: it has the same token, and that identifies one holder. */
export function findReturn(hold: HoldState, holds: readonly HoldState[]): HoldState | undefined {
  return holds
    .slice(holds.indexOf(hold) + 1)
    .find(
      ({ record, namesHolder }) =>
        record.kind === "hold" && namesHolder && record.fingerprint === hold.record.fingerprint,
    );
}

/** The holders that may rely on the lock without having its keys, longest first. */
export function listFormerHolders(holds: readonly HoldState[], now: number): readonly HoldState[] {
  return holds
    .filter((hold) => isDispossessed(hold.record) && findValidUntil(hold.record) > now && !findReturn(hold, holds))
    .sort((a, b) => findValidUntil(b.record) - findValidUntil(a.record) || 0);
}

/**
 * The lost hold of a confirmed lock that is still an issue; of several, the one that is valid longest. The issue ends
 * with the hold's validity at the latest. It ends after `LOST_MS_MAX` if its client no longer reports the lock. A
 * hold that a failover lost stays an issue while that failover's two primaries last.
 */
export function findLostHold(
  holds: readonly HoldState[],
  { now, findTwoPrimaries }: { readonly now: number } & Pick<ViewContext, "findTwoPrimaries">,
): LostHold | null {
  for (const { record, isConfirmed, ending } of holds) {
    const { end, loss, seenAt } = record;
    if (end !== "lost" || loss?.cause !== "failover" || !isConfirmed) continue;
    const noticedAt = ending?.noticedAt ?? seenAt;
    if (
      loss.nodes.some(({ node }) => Math.abs((findTwoPrimaries?.(node) ?? Number.NaN) - noticedAt) <= SAME_FAILOVER_MS)
    )
      return { record, loss, noticedAt, until: now + PRIMARIES_CHECK_MS, claimedUntil: null, isOpenEnded: true };
  }
  for (const { record, isConfirmed, claimedAt, ending } of listFormerHolders(holds, now)) {
    const { end, loss, seenAt } = record;
    const noticedAt = ending?.noticedAt ?? seenAt;
    const isClaimed = claimedAt !== null && claimedAt >= noticedAt + UNAWARE_MS && now < claimedAt + FRESH_REPORT_MS;
    const claimedUntil = isClaimed ? claimedAt + FRESH_REPORT_MS : null;
    const until = Math.min(findValidUntil(record), Math.max(noticedAt + LOST_MS_MAX, claimedUntil ?? noticedAt));
    if (end === "lost" && loss !== null && isConfirmed && until > now)
      return { record, loss, noticedAt, until, claimedUntil };
  }
  return null;
}

/** What remains of a hold's validity, after the clock drift; null without an end. */
export function measureValidityMs(record: HoldRecord, now: number): number | null {
  const leftMs = Math.max(0, findValidUntil(record) - now);
  return Number.isFinite(leftMs) ? Math.round(Math.max(0, leftMs - driftMs(leftMs))) : null;
}

interface HolderView {
  readonly holds: readonly HoldState[];
  readonly verdict: Verdict;
  readonly isRevoked: boolean;
  /** What the holder's client reports about itself; null if it does not report. */
  readonly holder: HolderFacts | null;
  /** A hold may have been dropped from memory while its holder can still rely on it. */
  readonly mayLackHolder?: boolean;
  readonly now: number;
}

/**
 * The longest time for which any current or former holder may still rely on the lock; null if it is unlimited or
 * unknown. The current holder's time comes from the first source that applies:
 *
 * 1. The keys, if a quorum has them.
 * 2. The holder's own report, if too few nodes could be read to tell whether the lock is held (`isUnseen`).
 * 3. The last hold's record, if it has no end, and either is still seen to last or `isUnseen` applies.
 *
 * The record does not apply after its client has reported a release that too few nodes could confirm.
 */
export function measureHolderValidityMs({
  holds,
  verdict,
  isRevoked,
  holder,
  mayLackHolder,
  now,
}: HolderView): number | null {
  const last = holds.findLast(({ record }) => record.kind === "hold");
  const times = listFormerHolders(holds, now).map(({ record }) => measureValidityMs(record, now));
  const isUnseen = verdict.kind === "possibly_held";
  const isReleased = last?.record.client != null && last.finishedAt !== null && holder?.validUntil === undefined;
  // A revoke keeps the TTL, so its marker gives the validity of the revoked holder. If that hold was recorded, it is
  // among the former holders already.
  if (isHeld(verdict.kind)) times.push(isRevoked && last?.record.end === "revoked" ? 0 : verdict.heldForAtLeastMs);
  else if (isUnseen && isReleased) times.push(0);
  else if (isUnseen && holder?.validUntil !== undefined) times.push(holder.validUntil - now);
  else if (last?.record.end === null && (isLasting(last) || isUnseen)) times.push(measureValidityMs(last.record, now));
  if (times.includes(null)) return null;
  const longestMs = Math.round(Math.max(0, ...times.map(Number)));
  if (longestMs > 0 || isHeld(verdict.kind)) return longestMs;
  // No known holder has time left. The result is 0, or null if a holder may have been missed: `isUnseen`,
  // `mayLackHolder`, or one of the next two cases.
  // Nobody saw how the last hold ended, and its validity is not over.
  const mayBeLost = last !== undefined && toRecord(last).end === "unknown" && findValidUntil(last.record) > now;
  // No hold is recorded, but a minority has keys whose start was not seen. They may have had a quorum before.
  const mayHaveHeld = verdict.votes > 0 && last === undefined && holds.at(-1)?.record.isStartExact !== true;
  return isUnseen || mayBeLost || mayHaveHeld || mayLackHolder ? null : 0;
}

/**
 * How long the holder of one token may believe that it holds. Unlike `measureHolderValidityMs`, it counts until the
 * hold's expiry even after a recorded release, since that may have been a deletion by someone else.
 *
 * @returns 0 if it never held or its time is over; infinite without an end; null when its past is not known
 */
export function measureBelievedValidityMs(
  holds: readonly HoldState[],
  fingerprint: string,
  now: number,
): number | null {
  const own = holds.filter(({ record }) => record.fingerprint === fingerprint);
  const held = own.findLast(({ record }) => record.kind === "hold" || record.kind === "marker")?.record;
  if (held !== undefined) return Math.max(0, (held.expiresAt ?? Number.POSITIVE_INFINITY) - now);
  // The token has no recorded hold. That proves that it never held only if the latest keys were seen from their start,
  // and were known to lack a quorum then.
  const { kind, isStartExact, firstVerdict } = holds.at(-1)?.record ?? {};
  // A force-expired key that returns with its node looks like one that never had a quorum.
  const wasForced = own.some(({ tokenRemovals }) => tokenRemovals.length > 0);
  return kind === "keys" && isStartExact && firstVerdict !== "possibly_held" && !wasForced ? 0 : null;
}
