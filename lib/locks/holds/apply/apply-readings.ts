// The part of `step` that begins, continues and ends a hold from the readings of its keys. Times are monotonic
// milliseconds.
//
// - A record's `kind` is `keys` until its token has a quorum, and then `hold`. A `marker` is what a revoke wrote, and
//   an `unseen` record is known only from an operator's action.
// - A hold stops being *observed* when nothing shows whether it lasts, as in an outage. A reading can resume it.
// - `seen` is the new reading. Its `fingerprint` stands for the token, and is null if there is no single one. `isFound`
//   means that the key's write was not seen, so its age is unknown.
// - A *departure* is the disappearance of the hold's key from one node, and `findFate` gives its cause. A *disruption*
//   is a server event such as a restart. A *dispossessed* hold was lost, force-expired or revoked.
// - The `prove…` functions record from when and until when the holder certainly relied on the lock, to prove overlaps.
// - `MERGE_EVENTS_MS` is the tolerance within which two times, also two expiries, count as the same.

import { createHold, findExactTtl, type HoldRecord } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { isRenewed } from "../../observe/mirror/key-state";
import type { ServerDisruption } from "../../observe/servers/server-disruption";
import { isTtlJump } from "../baselines/usual-ttls";
import { hasToken, trackDepartures } from "../ending/departures";
import { decideEnd, replacesEnd } from "../ending/ending";
import { findEarliestEnd, findFate } from "../ending/fates";
import { hasOtherTtl, judgeOverwrite } from "../ending/overwrite";
import { isProbablySameHold } from "../ending/same-hold";
import { isHeld, type NodeKeys, type Observation, type Reading } from "../observation";
import { proveActivity, proveByReading, proveByRelease } from "../overlaps/proven-span";
import { MERGE_EVENTS_MS } from "../records/timeline";
import {
  append,
  createState,
  type Ending,
  type HoldDraft,
  type HoldState,
  isDispossessed,
  isLasting,
  NONE,
} from "../state";
import { advanceRenewals, isEarly, isOnSchedule, resumeRenewals } from "../validity/renewal-times";
import { isLowerBound, type TtlRange } from "../validity/ttl";
import { ATTEMPT_MS } from "../verdict/attempts";
import { endCondition } from "./apply-reports";
import { doubtClosedConnection } from "./apply-traces";
import { dateSharers, hasSharerOf } from "./sharers";
import { FRESH_MS, recallProblems } from "./watched";

/**
 * The state before the first reading of a token.
 *
 * @param before the lock's previous hold, as it was until this reading
 * @param overwrite how this reading has ended that hold
 */
export function beginHold(
  resource: string,
  seen: Reading,
  before: HoldState | undefined,
  overwrite: HoldRecord["overwrite"] = null,
): HoldState {
  const { at, writtenAt, remainingMs, isFound } = seen;
  const record = createHold(resource, seen.fingerprint, Math.round(writtenAt));
  record.kind = seen.isRevoked ? "marker" : "keys";
  record.firstSeenAt = at;
  record.isStartExact = !isFound;
  // The token replaced another one without a free reading in between. This is unrelated to a fair lock's hand-over.
  record.isHandedOver = before?.isObserved === true && before.record.end === null;
  record.nodeCount = seen.nodeCount;
  record.firstVerdict = seen.verdict;
  record.firstVotes = seen.votes;
  record.expiresAt = seen.expiresAt;
  setTtl(record, seen.ttl);
  // The TTL is estimated from the time of the last reported change. If that change was the end of the previous hold,
  // the estimate is too long. So it is capped at that hold's TTL, provided that this covers the time left.
  const usualMs = before === undefined ? null : findExactTtl(before.record);
  if (record.ttlMs !== null && usualMs !== null && usualMs >= (seen.expiry?.leftMs ?? record.ttlMs))
    record.ttlMs = Math.min(usualMs, record.ttlMs);
  if (record.ttlMs !== null && record.expiresAt !== null && !isFound)
    record.startedAt = Math.min(Math.round(at), Math.max(record.startedAt, record.expiresAt - record.ttlMs));
  const hold = createState(record);
  hold.fullMs = remainingMs;
  hold.startedAfter = seen.writtenAfter;
  // After an overwrite, two ages carry over: `occupiedSince`, since when the key has not been seen free, and for
  // `rewritten` also `valueSince`, since when it has probably had the same holder.
  if (before === undefined || overwrite === null) return hold;
  hold.occupiedSince = before.occupiedSince ?? before.record.firstSeenAt;
  hold.hasChangedValue = before.hasChangedValue || before.record.fingerprint !== seen.fingerprint;
  if (overwrite === "rewritten") hold.valueSince = before.valueSince ?? before.record.firstSeenAt;
  return hold;
}

/**
 * Whether a reading belongs to this hold, rather than to a new one. An equal value does not settle that: a lock with
 * the value `1` looks the same after a renewal as after a release and an acquire. The cases are numbered below.
 *
 * `isProbablySameHold` weighs two fields of the reading. `scope` is how likely a later hold is to repeat the value.
 * `fate` is what happened since the previous reading: `kept` or `ended` if a trace shows whether the hold went on, and
 * otherwise `unchanged`, `renewed`, or `rewritten` if the key may have been gone between two writes. Passing `"gap"` in
 * place of the fate asks whether the equal value is enough by itself.
 */
export function continuesHold(hold: HoldState, seen: Reading, disruptions: readonly ServerDisruption[]): boolean {
  const { record } = hold;
  // 1. A shared lock goes on while it has one of its recorded holders. Some libraries reuse a holder's ID, so an
  //    unobserved hold must have been seen within `FRESH_MS`.
  if (
    record.end === null &&
    hasSharerOf(record, seen.sharers) &&
    (hold.isObserved || seen.at - record.seenAt <= FRESH_MS)
  )
    return true;
  // 2. An unobserved hold is resumed if the key has the same value. A value that may repeat needs more: no write was
  //    seen, and the expiry is either unmoved or explained by renewals.
  if (!hold.isObserved) {
    // Renewals explain a later expiry if the hold was renewed before, and was seen within `FRESH_MS`. A stall of the
    // console does not count toward that time.
    const { from = 0, until = 0 } = seen.nodeKeys.stall ?? {};
    const stalledMs = from >= record.seenAt ? until - from : 0;
    const mayHaveRenewedSince = record.renewals > 0 && seen.at - record.seenAt - stalledMs <= FRESH_MS;
    const movedMs = measureExpiryShiftMs(hold, seen);
    const isExplained = Math.abs(movedMs) < MERGE_EVENTS_MS || (movedMs > 0 && mayHaveRenewedSince);
    const isSameKey = isProbablySameHold("gap", seen.scope) || (seen.isFound && isExplained);
    return record.kind !== "unseen" && record.fingerprint === seen.fingerprint && isSameKey;
  }
  // 3. Another token is another hold.
  if (seen.fingerprint !== null && record.fingerprint !== null && seen.fingerprint !== record.fingerprint) return false;
  // 4. Keys without a quorum stay with this hold. `applyReading` decides whether it has ended.
  if (!isHeld(seen.verdict)) return true;
  // 5. A trace shows whether the hold went on.
  if (record.end === null && (seen.fate === "kept" || seen.fate === "ended")) return seen.fate === "kept";
  // 6. The lock was taken again if the hold had ended, if the TTL does not fit its renewals, or if the expiry was
  //    extended (`isRenewed`) and the fate and scope do not make a renewal probable.
  if (record.end !== null || hasOtherTtl(record, seen)) return false;
  if (seen.isRenewed && !isProbablySameHold(seen.fate, seen.scope)) return false;
  // 7. The hold goes on if its expiry was not extended, or if the equal value is enough.
  if (!seen.isRenewed || isProbablySameHold("gap", seen.scope)) return true;
  // 8. A value that may repeat was written once more. That looks like a renewal, but is an acquire if the old keys were
  //    already gone, which tracking does not report in time. So each rewritten key is treated as a departure (the
  //    argument `true`), and the hold goes on if a quorum remains without those that had expired or been wiped.
  const gone = trackDepartures(hold, record.fingerprint, seen.nodeKeys, true).filter((key) => {
    const { kind, disruption } = findFate(key, record, disruptions);
    // The write was reported (`at`) after the old key's expiry (`endAt`).
    if (kind === "expired") return key.isReported && key.at > key.endAt;
    // `isTotal`: no key survived the disruption. After any other, the write may still be a renewal.
    return disruption?.isTotal === true;
  });
  return seen.votes - gone.length >= seen.quorum;
}

/** Applies a reading that belongs to the hold: updates its record, and ends it if its keys have lost their quorum. */
export function applyReading(hold: HoldDraft, seen: Reading, disruptions: readonly ServerDisruption[]): void {
  const { record } = hold;
  const { at, verdict, votes, nodeKeys } = seen;
  const hasQuorum = isHeld(verdict);
  if (!hold.isObserved) resume(hold, seen);
  record.fingerprint = seen.fingerprint ?? record.fingerprint;
  if (record.end === null) hold.findHolder ??= seen.findHolder;
  // Keys that were seen without a quorum were an attempt, so the hold begins with the write that completes its quorum.
  const mayHaveHeld = hold.verdict === "possibly_held" && at - record.firstSeenAt >= ATTEMPT_MS;
  const isRetry =
    hasQuorum &&
    record.kind === "keys" &&
    at > record.firstSeenAt &&
    !mayHaveHeld &&
    !seen.hasSameKeys &&
    !seen.isFound;
  if (isRetry) setTtl(record, seen.ttl);
  if (isRetry && record.actions.length === 0)
    Object.assign(record, { startedAt: Math.max(record.startedAt, Math.round(seen.writtenAt)), firstSeenAt: at });
  if (hasQuorum && record.kind === "keys") record.kind = "hold";
  hold.releasesByTtl ||= seen.releasesByTtl === true;
  hold.isAssumed ||= seen.hasSeveralOwners === true;
  if (hasQuorum) hold.quorum = seen.quorum;
  if (record.end === null && hasQuorum && seen.sharers)
    record.sharers = dateSharers(seen.sharers, record.sharers, at).map(({ fingerprint, at }) => ({ fingerprint, at }));
  if (record.end === null) followExpiry(hold, isRetry ? { ...seen, isRenewed: false } : seen);
  // `namesHolder`: a write of this value after the hold's end counts as this holder's. A `random` value may be the ID
  // of a process that reuses it for its next hold. So it counts only if the holder renews, since a renewal is what can
  // write a removed key back.
  if (seen.fingerprint !== null)
    hold.namesHolder =
      seen.namesHolder && seen.scope !== "reusable" && (seen.scope !== "random" || record.renewals > 0);
  if (record.end === null && hasQuorum) proveByReading(hold, seen);
  followKeys(hold, nodeKeys, disruptions);

  // The hold's keys are gone if the lock is free, or if it certainly has no quorum and a key has departed or changed.
  // They are also gone if they have left most nodes, whatever an unreachable node still has.
  // With the same keys as before, a missing quorum just means that nodes have become unreachable or stopped counting.
  const isGone =
    verdict === "free" ||
    (verdict === "possibly_held" && countSeenDepartures(hold, nodeKeys) >= quorumOf(nodeKeys.states.length)) ||
    (!hasQuorum && verdict !== "possibly_held" && (hold.departures.length > 0 || !seen.hasSameKeys));
  if (isGone && record.kind === "hold" && record.end === null) end(hold, nodeKeys, disruptions);
  else if (verdict === "possibly_held") endIfWiped(hold, nodeKeys, disruptions);
  if (record.end === null && (hasQuorum || isHeld(hold.verdict) || record.kind !== "hold")) record.seenAt = at;
  // An acquire reaches one node after another, so early additional votes correct the first verdict instead of being
  // recorded as a change.
  if (votes > record.firstVotes && at - record.firstSeenAt < MERGE_EVENTS_MS && record.renewals === 0)
    Object.assign(record, { firstVerdict: verdict, firstVotes: votes, verdicts: NONE });
  else if (verdict !== hold.verdict) {
    const isOutage = !isGone && (seen.hasSilentNodes || seen.hasSameKeys);
    record.verdicts = append(record.verdicts, { at, verdict, votes, isOutage });
  }
  hold.verdict = verdict;
}

/** A key whose TTL ran out on an unreachable node may have been renewed there. */
function countSeenDepartures({ departures }: HoldState, { states }: NodeKeys): number {
  return departures.filter(({ node }) => states.some((each) => each.node === node && each.silent === null)).length;
}

/**
 * Applies a reading in which the lock has no key, has another hold (`next`), or is hidden by a rule. A lasting hold
 * ends if a revoke replaced it, or if a quorum of nodes was read and shows that it is over. Otherwise, as in an outage
 * or under a rule, it becomes unobserved.
 */
export function applyAbsence(
  hold: HoldDraft,
  { nodeKeys, isHidden = false, next }: Extract<Observation, { kind: "absence" }>,
  disruptions: readonly ServerDisruption[],
): void {
  const { record } = hold;
  const { at, states } = nodeKeys;
  const wasLasting = record.end === null;
  const overwrite = next === undefined ? null : judgeOverwrite(hold, next);
  // A release reaches one node after another, so a verdict from just before it shows a half-done release, and is
  // dropped.
  if (next === undefined && at - (record.verdicts.at(-1)?.at ?? Number.NEGATIVE_INFINITY) < MERGE_EVENTS_MS)
    record.verdicts = record.verdicts.slice(0, -1);
  followKeys(hold, nodeKeys, disruptions, wasLasting && next?.fingerprint === record.fingerprint);
  if (wasLasting) {
    const isKnown = states.filter(({ silent }) => silent === null).length >= quorumOf(states.length);
    record.isHidden = isHidden;
    if (next?.isRevoked || (isKnown && !isHidden && next?.verdict !== "possibly_held"))
      end(hold, nodeKeys, disruptions, next?.isRevoked);
    else hold.isObserved = false;
    if (record.end === "released") record.overwrite = overwrite;
    if (record.overwrite === "rewritten") hold.valueSince ??= record.firstSeenAt;
  }
  endCondition(hold, wasLasting && hold.isObserved ? record.seenAt : at);
  hold.renewalTimes = null;
  // An observed hold keeps its last keys for comparison if it was dispossessed, or some remained at its end (`kept`).
  if (!hold.isObserved || (!isDispossessed(record) && !hold.ending?.kept.length)) hold.keys = NONE;
}

/** Decides how an ended hold ended. It runs again on new evidence, such as a restart that is detected later. */
export function explainEnd(hold: HoldDraft, disruptions: readonly ServerDisruption[]): void {
  const { record, ending, departures } = hold;
  if (ending === null) return;
  const decided = decideEnd(hold, ending, disruptions);
  if (replacesEnd(decided, record)) {
    Object.assign(record, decided);
    if (record.end !== "released") record.overwrite = null;
    hold.lastedUntil = Math.min(
      decided.seenAt,
      ...ending.departures.map((key) => findEarliestEnd(key, record, disruptions)),
    );
  }
  if (record.end === "released" && record.mayBeLostBy === null) proveByRelease(hold, ending.noticedAt);
  if (record.client !== null || !isDispossessed(record) || ending.kept.length === 0) return;
  // What follows dates the release of a dispossessed holder that sends no reports, as with another library. Its release
  // shows only as the deletion of the keys that remained at the hold's end (`kept`).
  const released = departures.filter((key) => key.isReported && findFate(key, record, disruptions).kind === "released");
  const isReleased = released.length > 0 && ending.kept.every((node) => departures.some((key) => key.node === node));
  record.releasedAt = isReleased ? Math.round(Math.min(...released.map(({ at }) => at))) : null;
  // The client released between `finishedAt`, at the earliest, and `finishedBy`.
  hold.finishedBy = isReleased ? Math.min(...released.map(({ at, foundAt }) => foundAt ?? at)) : null;
  hold.finishedAt = isReleased ? Math.min(...released.map(({ at, stalledAt }) => stalledAt ?? at)) : null;
  if (hold.finishedAt !== null) proveActivity(record, hold.finishedAt);
}

/** Reconsiders the hold's end with the latest disruptions, which can be detected after a key was read as missing. */
export function applyDisruptions(hold: HoldDraft, at: number, disruptions: readonly ServerDisruption[]): void {
  if (hold.ending !== null) explainEnd(hold, disruptions);
  else if (hold.verdict === "possibly_held") endIfWiped(hold, { at, states: hold.keys }, disruptions);
}

type KeysAt = Pick<NodeKeys, "at" | "states">;

/**
 * Ends a `possibly_held` hold if a server event took the keys of its quorum. Nodes that were unreachable when the hold
 * began cannot make up for those keys.
 */
function endIfWiped(hold: HoldDraft, nodeKeys: KeysAt, disruptions: readonly ServerDisruption[]): void {
  const { kind, isStartExact } = hold.record;
  if (kind !== "hold" || !isStartExact || !isLasting(hold) || hold.departures.length === 0) return;
  if (decideEnd(hold, toEnding(hold, nodeKeys, false), disruptions).loss?.event) end(hold, nodeKeys, disruptions);
}

function end(hold: HoldDraft, nodeKeys: KeysAt, disruptions: readonly ServerDisruption[], isRevoked = false): void {
  hold.ending = toEnding(hold, nodeKeys, isRevoked);
  hold.departures = NONE;
  explainEnd(hold, disruptions);
}

function toEnding({ departures, record }: HoldState, { at, states }: KeysAt, isRevoked: boolean): Ending {
  const own = states.filter(
    (state) => hasToken(state, record.fingerprint, at) && !departures.some(({ node }) => node === state.node),
  );
  const list = (isSilent: boolean): readonly string[] =>
    own.length === 0 ? NONE : own.filter(({ silent }) => (silent !== null) === isSilent).map(({ node }) => node);
  return { noticedAt: at, departures, kept: list(false), silent: list(true), isRevoked };
}

/**
 * Updates the hold's keys and departures. After its end, also records writes of its token as the holder's activity.
 *
 * @param isTakenAgain a new hold has the same value, so a key that was written since counts as a departure
 */
function followKeys(
  hold: HoldDraft,
  nodeKeys: NodeKeys,
  disruptions: readonly ServerDisruption[],
  isTakenAgain = false,
): void {
  const { record, departures } = hold;
  // After the hold's end, a value that other holders use too says nothing about this holder.
  if (record.end !== null && !hold.namesHolder) return;
  if (record.end !== null && isWritten(hold, nodeKeys)) {
    hold.rewrittenAt = Math.min(nodeKeys.at, ...nodeKeys.changes.map(({ writtenAt }) => writtenAt));
    record.provenFrom ??= hold.rewrittenAt;
    proveActivity(record, hold.rewrittenAt);
  }
  hold.departures = trackDepartures(hold, record.fingerprint, nodeKeys, isTakenAgain);
  hold.keys = nodeKeys.states;
  if (hold.departures !== departures) explainEnd(hold, disruptions);
}

/** Whether its token was renewed or written since the last reading. A node that was unreachable may show a much earlier write. */
function isWritten({ keys, record: { fingerprint } }: HoldState, { states }: NodeKeys): boolean {
  return states.some(({ key, silent }, index) => {
    const old = keys[index];
    if (key?.fingerprint !== fingerprint || silent !== null || old?.silent !== null) return false;
    return old.key?.fingerprint !== fingerprint || (key.remainingMs !== null && isRenewed(old.key, key));
  });
}

/** Updates the hold's expiry, TTL and renewals from a reading. */
function followExpiry(hold: HoldDraft, seen: Reading): void {
  const { record } = hold;
  const { at, remainingMs, expiry, ttl } = seen;
  const hasQuorum = isHeld(seen.verdict);
  // A failed renewal still extends the keys on the minority that it reaches.
  const isRenewal = seen.isRenewed && hasQuorum && hold.keys.length > 0;
  if (seen.fate === "renewed" || seen.fate === "rewritten") hold.expiryMovedAt = at;
  if (isRenewal) {
    record.renewals += 1;
    hold.isRenewalUndated = seen.isAfterGap === true;
    hold.mayBeReacquired = seen.scope === "constant" && !isSeenRenewal(hold, seen);
    doubtClosedConnection(hold, seen.writtenAt);
    if (seen.isPolled && seen.fate === "renewed" && seen.scope === "constant") hold.resetAt = seen.writtenAt;
  }
  // The expiry has moved without a renewal that was seen, as when the same value was written after a release.
  if (!isRenewal && hasQuorum && record.renewals > 0 && measureExpiryShiftMs(hold, seen) >= MERGE_EVENTS_MS) {
    hold.isRenewalUndated = true;
    hold.mayBeReacquired = seen.fate !== "kept" && !isProbablySameHold("gap", seen.scope);
  }
  if (isRenewal || (remainingMs === null && hold.fullMs !== null)) recordRenewal(hold, seen);
  if (hasQuorum || record.kind !== "hold") {
    record.expiresAt = seen.expiresAt;
    if (record.ttlMs === null) setTtl(record, ttl);
  } else if (
    seen.verdict === "possibly_held" &&
    record.expiresAt !== null &&
    expiry &&
    isWritten(hold, seen.nodeKeys)
  ) {
    // The holder may still reach a quorum that the console cannot, so this renewal may have succeeded.
    record.expiresAt = Math.max(record.expiresAt, Math.round(expiry.earliestEndAt));
    hold.isRenewalUndated = true;
    hold.expiryMovedAt = at;
  }
  // An outage interrupts the renewals of a healthy holder, but does not explain those that had already stopped. So
  // while `stopped_renewing` applies, a reading without a token leaves the renewal times as they are.
  const { until, evidence } = record.conditions.at(-1) ?? {};
  const hasStopped = seen.fingerprint === null && until === null && evidence?.includes("stopped_renewing");
  if (!hasStopped) hold.renewalTimes = advanceRenewals(hold.renewalTimes, { at, expiry, isRenewed: isRenewal });
  hold.fullMs = remainingMs === null ? null : Math.max(hold.fullMs ?? 0, remainingMs);
}

/**
 * Whether a constant's new TTL was seen to be a renewal: a trace shows it, or tracking reported one write when a renewal
 * was due. Polling and gaps hide a release and an acquire, and tracking can report both as one write.
 */
function isSeenRenewal(hold: HoldState, seen: Reading): boolean {
  if (seen.fate === "kept") return true;
  if (seen.fate !== "renewed" || (seen.isPolled && !seen.namesProcess)) return false;
  return fitsRenewals([...(hold.renewalTimes?.intervalsMs ?? NONE), measureExpiryShiftMs(hold, seen)], seen);
}

/** Whether the last interval can be a renewal's. No other process writes a process's name, so that needs less evidence. */
function fitsRenewals(intervalsMs: readonly number[], { namesProcess }: Reading): boolean {
  return namesProcess ? !isEarly(intervalsMs) : isOnSchedule(intervalsMs);
}

/** Continues a hold that was not observed for a while, as after an outage or a restart of the console. */
function resume(hold: HoldDraft, seen: Reading): void {
  const { record } = hold;
  const movedMs = measureExpiryShiftMs(hold, seen);
  // An expiry that has not moved proves that there was no renewal meanwhile.
  hold.renewalTimes = Math.abs(movedMs) < MERGE_EVENTS_MS ? resumeRenewals(record, seen.expiry) : null;
  if (movedMs >= MERGE_EVENTS_MS) {
    record.renewals += 1;
    record.expiresAt = seen.expiresAt;
    doubtClosedConnection(hold, seen.at);
  }
  // A constant may have changed hands meanwhile, or with the last write that the record has.
  if (seen.scope === "constant") hold.mayBeReacquired ||= !fitsRenewals(hold.renewalTimes?.intervalsMs ?? NONE, seen);
  // A jump of the TTL is recorded even if it was found after a gap. Its TTL is then only a lower bound.
  const { fromMs, isTtlLowerBound } = record.renewedAt.at(-1) ?? {};
  const isUndatedJump = fromMs !== undefined && isTtlLowerBound === true;
  hold.isRenewalUndated = record.renewals > 0 && (hold.renewalTimes === null || isUndatedJump);
  // What was stored says nothing about the present.
  record.connections = record.connections.map((each) =>
    each.status === "open" ? { ...each, status: "unknown" } : each,
  );
  if (record.refusals?.waiting && seen.at - record.seenAt > FRESH_MS)
    record.refusals = { ...record.refusals, waiting: null, hosts: NONE };
  hold.watched = recallProblems(record, seen.at);
  hold.departures = NONE;
  hold.isObserved = true;
  record.isHidden = false;
}

/** How much later the reading's expiry is than the recorded one, in milliseconds. */
function measureExpiryShiftMs({ record }: HoldState, seen: Reading): number {
  return (seen.expiresAt ?? 0) - (record.expiresAt ?? 0);
}

function recordRenewal({ record, isRenewalUndated }: HoldDraft, { ttl, at, setsTtlLast }: Reading): void {
  const [fromMs, exactMs, ttlMs] = [record.ttlMs, findExactTtl(record), ttl?.minMs ?? null];
  const isPartOfAcquire = setsTtlLast === true && record.renewals === 1;
  const isJump = fromMs !== null && !isPartOfAcquire && isTtlJump(fromMs, ttlMs ?? 0, exactMs !== null);
  const renewal = isJump ? { at, ttlMs, fromMs } : { at, ttlMs };
  // A jump of the TTL, or its removal, is a condition even without a time.
  if (!isRenewalUndated || isJump || ttl === null)
    record.renewedAt = append(record.renewedAt, isLowerBound(ttl) ? { isTtlLowerBound: true, ...renewal } : renewal);
  // A renewal that was read late does not replace a known TTL that fits it.
  if (ttl === null || exactMs === null || exactMs < ttl.minMs || exactMs > ttl.maxMs) setTtl(record, ttl);
}

function setTtl(record: HoldRecord, ttl: TtlRange | null): void {
  record.ttlMs = ttl?.minMs ?? null;
  record.isTtlLowerBound = isLowerBound(ttl);
}
