// The part of `step` that adds to a hold what its client reports and what the assessment of its lock finds. Each
// function changes a `HoldDraft`: the stored `record`, and state that only this process needs. Times are monotonic
// milliseconds.
//
// A client can report a *claim* (it still holds the lock) or a *late release* (it released the lock, but the nodes did
// not show that). Its *intent* is the purpose that it declared. A hold is *excused* if an outage or the intent `expire`
// explains its expiry, and *exempt* if no age limit applies to it. A holder's `loss` is a disconnect of its client
// without an orderly shutdown, as in a crash; it is unrelated to a hold that lost its keys.

import { driftMs } from "@/lib/engine/core";
import type { HolderFacts, HoldReport } from "../../observe/clients/directory";
import { decideEndByRelease } from "../ending/ending";
import type { Assessed, Waiter } from "../observation";
import { append, ENTRIES_MAX, type HoldDraft, isLasting } from "../state";
import { WAIT_GAP_MS } from "./watched";

/** A holder that dies within this time of its process's start has crashed, rather than been replaced. */
const CRASH_WITHIN_MS = 5 * 60_000;
/** The clients are checked once a second, so a holder that was found missing later than this after the end outlived its hold. */
const LOSS_NOTICED_MS = 1200;
/** Reports within this time of each other count as one, since a client replies on each node on which it is asked. */
const SAME_REPORT_MS = 500;
/**
 * The time allowed for an acquire: a holder's validity ends at most this long before its keys, apart from clock drift.
 */
const ACQUIRE_MS = 1000;

export function applyAssessment(hold: HoldDraft, assessed: Assessed): void {
  const { record } = hold;
  const { at, holder, condition } = assessed;
  // A hold stays confirmed until its end, even if a restart has lost the proof that confirmed its lock.
  hold.isConfirmed ||= assessed.isConfirmed;
  record.label = assessed.label ?? record.label;
  record.holderName = assessed.holderName ?? record.holderName;
  // `observedBy` is the proof that confirmed the lock. Only `behavior` and `cycles` are stored with the hold, since a
  // restart loses them. The others are read again from the keys or the family's record.
  if (assessed.observedBy === "behavior" || assessed.observedBy === "cycles") record.observedBy = assessed.observedBy;
  else if (assessed.observedBy !== null && record.observedBy === "cycles") record.observedBy = null;
  record.isExempt ||= assessed.isExempt;
  // An intent is no longer reported once its client has gone.
  if (holder !== null || record.client === null) record.purpose = assessed.purpose;
  record.layoutPurpose = assessed.layoutPurpose;
  record.isExcused ||= assessed.isInOutage && record.end === null;
  if (holder !== null) applyHolder(hold, holder, assessed.isHolderAbsent && record.end === null, at);
  const last = record.conditions.at(-1);
  if (encodeCondition(last?.until === null ? last : null) === encodeCondition(condition)) return;
  endCondition(hold, at);
  hold.isNotable ||= assessed.isNotable;
  if (condition === null) return;
  const { evidence, verdict, status, severity } = condition;
  // Written out: V8 gives each result of a spread with added fields its own hidden class, which is larger than the object.
  record.conditions = append(record.conditions, { evidence, verdict, status, severity, from: at, until: null });
}

export function endCondition({ record }: HoldDraft, at: number): void {
  const last = record.conditions.at(-1);
  if (last?.until === null) record.conditions = record.conditions.with(-1, { ...last, until: Math.max(last.from, at) });
}

export function applyWaiters({ record }: HoldDraft, waiters: readonly Waiter[], at: number): void {
  if (record.end !== null) return;
  for (const { client, count, waitingMs } of waiters) {
    const { waits } = record;
    const index = waits.findLastIndex(
      (each) => each.client?.id === client?.id && at - each.until <= Math.max(WAIT_GAP_MS, waitingMs),
    );
    const wait = waits[index];
    if (wait !== undefined)
      record.waits = waits.with(index, { ...wait, until: at, count: Math.max(wait.count, count) });
    else if (waits.length < 2 * ENTRIES_MAX)
      record.waits = [...waits, { client, count, from: Math.max(record.startedAt, at - waitingMs), until: at }];
  }
}

/** Counts a report in which the client still lists the hold after its end. */
export function applyClaim(hold: HoldDraft, at: number): void {
  const goneAt = hold.ending?.noticedAt ?? hold.record.endedAt;
  if (goneAt === null || at <= goneAt || at - (hold.claimedAt ?? Number.NEGATIVE_INFINITY) < SAME_REPORT_MS) return;
  hold.claims += 1;
  hold.claimedAt = at;
}

/**
 * Applies a release that a client reported or a trace saw, but that did not end the hold on the nodes. Its time is
 * always noted in `finishedAt` and `finishedBy`. The record's `releasedAt` says that the holder worked on after the
 * lock had ended, so it is not set in these cases:
 *
 * - The hold is still seen to last, or it ended with a release.
 * - The holder finished within its validity, and the keys then expired or have no recorded end. Only its release failed
 *   to reach the nodes.
 */
export function applyLateRelease(hold: HoldDraft, { at, latestAt }: Pick<HoldReport, "at" | "latestAt">): void {
  const { record } = hold;
  const { end, expiresAt, ttlMs } = record;
  // The release was between `at` and `latestAt`, and each report narrows that range. A request that reached the client
  // late makes its release look earlier.
  hold.finishedAt = Math.max(hold.finishedAt ?? at, at);
  hold.finishedBy = Math.min(hold.finishedBy ?? latestAt, latestAt);
  if (isLasting(hold) || end === "released") return;
  // The release came when the holder's validity may have been over.
  const isOverdue = expiresAt !== null && at >= expiresAt - driftMs(ttlMs ?? 0) - ACQUIRE_MS;
  if (!isOverdue && (end === null || end === "expired")) return;
  // A hold whose end is unknown has expired if its release came after its expiry. Its end then counts as observed.
  const decided = decideEndByRelease(record, at);
  if (decided !== null) {
    Object.assign(record, decided);
    hold.isObserved = true;
  }
  record.releasedAt = Math.max(at, record.releasedAt ?? record.seenAt);
}

/**
 * Finalizes a hold shortly after its end: records what became of its holder, and sets `isCounted`, so that the
 * statistics and baselines get the hold only once.
 */
export function applySettling(hold: HoldDraft, holder: HolderFacts | null, at: number): void {
  const { record } = hold;
  hold.findHolder = null;
  hold.isConfirmed ||= holder !== null && !record.isHidden;
  // The holder's client disconnected before the hold was last seen, or within `LOSS_NOTICED_MS` after that.
  const wasLost = (holder?.loss?.at ?? at) <= record.seenAt + LOSS_NOTICED_MS;
  if (holder !== null) applyHolder(hold, holder, wasLost && record.releasedAt === null, at);
  // Another process was given the token, and has released it.
  if (record.end === "released") setHolderLoss(hold, null);
  hold.isCounted ||= record.kind === "hold";
}

/**
 * Copies what is known of the holder's client into the hold.
 *
 * @param isAbsent the client went away during the hold, so its `loss` is recorded, unless the hold is excused
 */
function applyHolder(hold: HoldDraft, holder: HolderFacts, isAbsent: boolean, at: number): void {
  const { record } = hold;
  const { id, name, host, pid, status } = holder.client;
  if (record.client?.id !== id) record.client = { id, name, host, pid };
  record.purpose = holder.holding.intent ?? record.purpose;
  record.isExcused ||= holder.holding.intent === "expire";
  // Without a quorum, the keys do not show whether a renewal has succeeded.
  if (record.end === null && hold.verdict === "possibly_held" && holder.validUntil !== undefined)
    record.expiresAt = Math.round(holder.validUntil + driftMs(record.ttlMs ?? 0));
  hold.areWaitersKnown ||= status === "responsive";
  if (status === "responsive" && hold.watched?.absence) hold.watched = { ...hold.watched, absence: null };
  if (!record.isStartExact && holder.heldMs !== null) record.startedAt = Math.min(record.startedAt, at - holder.heldMs);
  if (isAbsent && holder.loss !== null && !record.isExcused) setHolderLoss(hold, holder.loss);
  else if (status === "responsive") setHolderLoss(hold, null);
}

function setHolderLoss({ record }: HoldDraft, loss: HolderFacts["loss"]): void {
  if ((record.holderLostAt === null) === (loss === null)) return;
  record.holderLostAt = loss?.at ?? null;
  record.isCrash = loss !== null && loss.processAgeMs <= CRASH_WITHIN_MS;
}

function encodeCondition(condition: Assessed["condition"]): string {
  return condition === null
    ? ""
    : `${condition.status} ${condition.severity} ${condition.verdict} ${condition.evidence}`;
}
