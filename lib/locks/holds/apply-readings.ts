// The part of `step` that begins, continues and ends a hold from the readings of its keys. Times are monotonic
// milliseconds.
//
// - A record's `kind` is `keys` until its token has a quorum, and then `hold`. A `marker` is what a revoke wrote, and
//   an `unseen` record is known only from an operator's action.
// - A hold stops being *observed* when nothing shows whether it lasts, as in an outage. A reading can resume it.
// - A *departure* is the disappearance of the hold's key from one node, and a *disruption* is a possible cause, such as
//   a restart. A *dispossessed* hold was lost, force-expired or revoked.
// - A reading's `scope` says whether its value can repeat in a later hold, and its `fate` says what a trace or tracking
//   showed since the previous reading. `isFound` means that the key's write was not seen, so its age is unknown.

import { createHold, findExactTtl, type HoldRecord } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { isRenewed } from "../observe/mirror/key-state";
import type { ServerDisruption } from "../observe/servers/server-disruption";
import { endCondition } from "./apply-reports";
import { doubtClosedConnection } from "./apply-traces";
import { isTtlJump } from "./baselines/usual-ttls";
import { hasToken, trackDepartures } from "./departures";
import { decideEnd, replacesEnd } from "./ending";
import { findEarliestEnd, findFate } from "./fates";
import { isHeld, type NodeKeys, type Observation, type Reading } from "./observation";
import { judgeOverwrite } from "./overwrite";
import { proveActivity, proveByReading, proveByRelease } from "./proven-span";
import { advanceRenewals, resumeRenewals } from "./renewal-times";
import { isProbablySameHold } from "./same-hold";
import { dateSharers, hasSharerOf } from "./sharers";
import {
  append,
  createState,
  type Ending,
  type HoldDraft,
  type HoldState,
  isDispossessed,
  isLasting,
  NONE,
} from "./state";
import { MERGE_EVENTS_MS } from "./timeline";
import { isLowerBound, type TtlRange } from "./ttl";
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
  record.isHandedOver = before?.isObserved === true && before.record.end === null;
  record.nodeCount = seen.nodeCount;
  record.firstVerdict = seen.verdict;
  record.firstVotes = seen.votes;
  record.expiresAt = seen.expiresAt;
  setTtl(record, seen.ttl);
  // The last reported change may be the end of the previous hold, which makes this TTL look longer than that hold's.
  const usualMs = before === undefined ? null : findExactTtl(before.record);
  if (record.ttlMs !== null && usualMs !== null && usualMs >= (seen.expiry?.leftMs ?? record.ttlMs))
    record.ttlMs = Math.min(usualMs, record.ttlMs);
  if (record.ttlMs !== null && record.expiresAt !== null && !isFound)
    record.startedAt = Math.min(Math.round(at), Math.max(record.startedAt, record.expiresAt - record.ttlMs));
  const hold = createState(record);
  hold.fullMs = remainingMs;
  hold.startedAfter = seen.writtenAfter;
  if (before === undefined || overwrite === null) return hold;
  hold.occupiedSince = before.occupiedSince ?? before.record.firstSeenAt;
  hold.hasChangedValue = before.hasChangedValue || before.record.fingerprint !== seen.fingerprint;
  if (overwrite === "rewritten") hold.valueSince = before.valueSince ?? before.record.firstSeenAt;
  return hold;
}

/** Whether a reading is about this hold. A value that repeats was taken again if its keys had expired or were lost before it was written. */
export function continuesHold(hold: HoldState, seen: Reading, disruptions: readonly ServerDisruption[]): boolean {
  const { record } = hold;
  // Some libraries reuse a holder's ID, so a matching ID proves nothing after a long gap in observation.
  if (
    record.end === null &&
    hasSharerOf(record, seen.sharers) &&
    (hold.isObserved || seen.at - record.seenAt <= FRESH_MS)
  )
    return true;
  if (!hold.isObserved) {
    // The expiry of a hold that is being renewed has always moved since it was stored.
    const { from = 0, until = 0 } = seen.nodeKeys.stall ?? {};
    const stalledMs = from >= record.seenAt ? until - from : 0;
    const mayHaveRenewedSince = record.renewals > 0 && seen.at - record.seenAt - stalledMs <= FRESH_MS;
    const isUnmoved = Math.abs(measureExpiryShiftMs(hold, seen)) < MERGE_EVENTS_MS;
    const isSameKey = isProbablySameHold("gap", seen.scope) || (seen.isFound && (isUnmoved || mayHaveRenewedSince));
    return record.kind !== "unseen" && record.fingerprint === seen.fingerprint && isSameKey;
  }
  if (seen.fingerprint !== null && record.fingerprint !== null && seen.fingerprint !== record.fingerprint) return false;
  if (!isHeld(seen.verdict)) return true;
  if (record.end === null && (seen.fate === "kept" || seen.fate === "ended")) return seen.fate === "kept";
  if (record.end !== null || (seen.isRenewed && !isProbablySameHold(seen.fate, seen.scope))) return false;
  // The keys may have expired or been lost before the write, which tracking does not report in time.
  if (!seen.isRenewed || isProbablySameHold("gap", seen.scope)) return true;
  const gone = trackDepartures(hold, record.fingerprint, seen.nodeKeys, true).filter((key) => {
    const { kind, disruption } = findFate(key, record, disruptions);
    if (kind === "expired") return key.isReported && key.at > key.endAt;
    // A restart or a failover that may have kept the key leaves a renewal as the explanation.
    return disruption?.isTotal === true;
  });
  return seen.votes - gone.length >= seen.quorum;
}

export function applyReading(hold: HoldDraft, seen: Reading, disruptions: readonly ServerDisruption[]): void {
  const { record } = hold;
  const { at, verdict, votes, nodeKeys } = seen;
  const hasQuorum = isHeld(verdict);
  if (!hold.isObserved) resume(hold, seen);
  record.fingerprint = seen.fingerprint ?? record.fingerprint;
  if (record.end === null) hold.findHolder ??= seen.findHolder;
  if (hasQuorum && record.kind === "keys") record.kind = "hold";
  hold.releasesByTtl ||= seen.releasesByTtl === true;
  if (hasQuorum) hold.quorum = seen.quorum;
  if (record.end === null && hasQuorum && seen.sharers)
    record.sharers = dateSharers(seen.sharers, record.sharers, at).map(({ fingerprint, at }) => ({ fingerprint, at }));
  if (record.end === null) followExpiry(hold, seen);
  // A random value may be the ID of a process that reuses it for each hold. It identifies this holder only after a
  // renewal, since only a holder that renews writes a removed key back.
  if (seen.fingerprint !== null)
    hold.namesHolder =
      seen.namesHolder && seen.scope !== "reusable" && (seen.scope !== "random" || record.renewals > 0);
  if (record.end === null && hasQuorum) proveByReading(hold, seen);
  followKeys(hold, nodeKeys, disruptions);

  // Nodes that are unreachable, or that no longer count, cannot explain that keys have gone.
  const isGone =
    verdict === "free" ||
    (!hasQuorum && verdict !== "possibly_held" && (hold.departures.length > 0 || !seen.hasSameKeys));
  if (isGone && record.kind === "hold" && record.end === null) end(hold, nodeKeys, disruptions);
  else if (verdict === "possibly_held") endIfWiped(hold, nodeKeys, disruptions);
  if (record.end === null && (hasQuorum || isHeld(hold.verdict) || record.kind !== "hold")) record.seenAt = at;
  // An acquire reaches one node after another.
  if (votes > record.firstVotes && at - record.firstSeenAt < MERGE_EVENTS_MS && record.renewals === 0)
    Object.assign(record, { firstVerdict: verdict, firstVotes: votes, verdicts: NONE });
  else if (verdict !== hold.verdict) {
    const isOutage = !isGone && (seen.hasSilentNodes || seen.hasSameKeys);
    record.verdicts = append(record.verdicts, { at, verdict, votes, isOutage });
  }
  hold.verdict = verdict;
}

/** Applies a reading in which the lock has no key, has another hold, or is hidden by a rule. */
export function applyAbsence(
  hold: HoldDraft,
  { nodeKeys, isHidden = false, next }: Extract<Observation, { kind: "absence" }>,
  disruptions: readonly ServerDisruption[],
): void {
  const { record } = hold;
  const { at, states } = nodeKeys;
  const wasLasting = record.end === null;
  const overwrite = next === undefined ? null : judgeOverwrite(hold, next);
  // A release reaches one node after another, so a verdict of that moment was never true.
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
  if (!hold.isObserved || (!isDispossessed(record) && !hold.ending?.kept.length)) hold.keys = NONE;
}

/** Decides again how the hold ended. */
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
  // Another library shows its release only by deleting the keys that remain.
  const released = departures.filter((key) => key.isReported && findFate(key, record, disruptions).kind === "released");
  const isReleased = released.length > 0 && ending.kept.every((node) => departures.some((key) => key.node === node));
  record.releasedAt = isReleased ? Math.round(Math.min(...released.map(({ at }) => at))) : null;
  // The client released by `finishedBy` at the latest, and had not finished before `finishedAt`.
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

/** Updates the hold's keys and departures. After its end, also records writes of its token as the holder's activity. */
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
  if (isRenewal) {
    record.renewals += 1;
    doubtClosedConnection(hold, seen.writtenAt);
    if (seen.isPolled && seen.fate === "renewed" && seen.scope === "constant") hold.resetAt = seen.writtenAt;
  }
  if (isRenewal || (remainingMs === null && hold.fullMs !== null)) recordRenewal(record, ttl, at);
  if (hasQuorum || record.kind !== "hold") {
    record.expiresAt = seen.expiresAt;
    if (record.ttlMs === null) setTtl(record, ttl);
  } else if (seen.verdict === "possibly_held" && record.expiresAt !== null && expiry && isWritten(hold, seen.nodeKeys))
    // The holder may still reach a quorum that the console cannot, so this renewal may have succeeded.
    record.expiresAt = Math.max(record.expiresAt, Math.round(expiry.earliestEndAt));
  // An outage interrupts the renewals of a healthy holder, but does not explain those that had already stopped.
  const { until, evidence } = record.conditions.at(-1) ?? {};
  const hasStopped = seen.fingerprint === null && until === null && evidence?.includes("stopped_renewing");
  if (!hasStopped) hold.renewalTimes = advanceRenewals(hold.renewalTimes, { at, expiry, isRenewed: isRenewal });
  hold.fullMs = remainingMs === null ? null : Math.max(hold.fullMs ?? 0, remainingMs);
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

function recordRenewal(record: HoldRecord, ttl: TtlRange | null, at: number): void {
  const [fromMs, exactMs, ttlMs] = [record.ttlMs, findExactTtl(record), ttl?.minMs ?? null];
  const isJump = fromMs !== null && isTtlJump(fromMs, ttlMs ?? 0, exactMs !== null);
  const renewal = isJump ? { at, ttlMs, fromMs } : { at, ttlMs };
  record.renewedAt = append(record.renewedAt, isLowerBound(ttl) ? { isTtlLowerBound: true, ...renewal } : renewal);
  // A renewal that was read late does not replace a known TTL that fits it.
  if (ttl === null || exactMs === null || exactMs < ttl.minMs || exactMs > ttl.maxMs) setTtl(record, ttl);
}

function setTtl(record: HoldRecord, ttl: TtlRange | null): void {
  record.ttlMs = ttl?.minMs ?? null;
  record.isTtlLowerBound = isLowerBound(ttl);
}
