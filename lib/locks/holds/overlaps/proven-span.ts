// The part of `step` that finds a hold's proven span: from its latest possible start (`provenFrom`) to its earliest
// possible end (`provenUntil`). Two holds are proven to overlap if each starts before the other ends. The span only
// widens, so a proven overlap stays proven.
//
// For another library, a reading with a quorum of keys (`quorumAt`) proves the start. For this project's engine it does
// not, since the client may miss the replies and give up. There the proof is a renewal, a release, or a *report*: the
// client's own statement that it held or released the lock.

import { type HoldRecord, TIMING_ERROR_MS } from "@/lib/contract";
import { quorumWaitMs } from "@/lib/engine/core";
import type { HoldReport } from "../../observe/clients/directory";
import type { Reading } from "../observation";
import type { HoldDraft } from "../state";

const ALWAYS = Number.POSITIVE_INFINITY;
/**
 * The time within which the record of a hold's client is read. A hold that has no client by then is another library's.
 */
const NAMED_WITHIN_MS = 2000;

/** Call it with each reading in which the hold has a quorum. */
export function proveByReading(hold: HoldDraft, seen: Reading): void {
  const { record } = hold;
  hold.quorumAt ??= seen.at;
  // `findHolder` is null if the token names no client of the engine.
  if (seen.findHolder === null) proveStart(record, hold.quorumAt);
  else if (record.renewals > 0) proveByUse(hold, seen.at);
  // An acquire or a renewal shows an active holder. A key that a scan found may be a restored copy that nobody holds.
  if (record.isStartExact) proveActivity(record, record.startedAt);
  if (record.renewals > 0) proveActivity(record, record.firstSeenAt);
}

/** Proves the start of a hold that was too short for a report: it had begun by the time of its release. */
export function proveByRelease(hold: HoldDraft, at: number): void {
  const { record } = hold;
  // An attempt whose replies never came deletes its keys as well, when it gives up.
  const mayHaveFailed = Math.abs(record.seenAt - record.startedAt - findVoteWaitMs(record)) < TIMING_ERROR_MS / 2;
  if (!mayHaveFailed) proveByUse(hold, at);
}

/**
 * Proves a hold's start from a renewal or a release, which only a holder sends. Some random tokens look like the
 * engine's but never get a client, and count as another library's.
 */
function proveByUse(hold: HoldDraft, at: number): void {
  const { record, quorumAt } = hold;
  const isOtherLibrary = record.client === null && quorumAt !== null && at - quorumAt >= NAMED_WITHIN_MS;
  record.provenFrom ??= Math.ceil(isOtherLibrary ? quorumAt : Math.min(at, findGrantDeadline(hold)));
}

export function proveByReport({ record }: HoldDraft, { at, receivedAt, startedAt }: HoldReport): void {
  proveStart(record, Math.min(receivedAt, startedAt));
  proveActivity(record, at);
}

/** Records that the holder had not finished at this time. */
export function proveActivity(record: HoldRecord, at: number): void {
  record.provenUntil = Math.max(record.provenUntil ?? -ALWAYS, Math.floor(at));
}

function proveStart(record: HoldRecord, at: number): void {
  record.provenFrom = Math.min(record.provenFrom ?? ALWAYS, Math.ceil(at));
}

/** When the engine had either received the grant or given up. */
function findGrantDeadline({ record, quorumAt }: HoldDraft): number {
  return (quorumAt ?? ALWAYS) + findVoteWaitMs(record);
}

/**
 * How long the engine waits for votes on this hold, which depends on its TTL. The longest wait is assumed if the full
 * TTL is unknown, because a scan found the hold or it was read late.
 */
function findVoteWaitMs({ ttlMs, isStartExact, isTtlLowerBound }: HoldRecord): number {
  return quorumWaitMs(isStartExact && !isTtlLowerBound ? (ttlMs ?? ALWAYS) : ALWAYS);
}
