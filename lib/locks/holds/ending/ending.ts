// Decides how a hold ended, and whether a shorter TTL is a release. Some holders release by setting a "last TTL" and
// letting the key expire, instead of deleting it. Times are monotonic milliseconds.
//
// There are two sources: the readings of all nodes (`ending`), and a trace of the commands (`tracedEnd`). A *late
// release* is one that the holder sent after its keys had gone. It is the only kind that sets a record's `releasedAt`.

import { type HoldRecord, type Loss, TIMING_ERROR_MS } from "@/lib/contract";
import type { ServerDisruption } from "../../observe/servers/server-disruption";
import type { TracedEnd } from "../holders/traced-hold";
import type { Ending, HoldState } from "../state";
import { findReadEnd, type ReadEnd } from "./read-ending";

/** `seenAt` is when its keys went. `endedAt` is earlier if its holder released by setting a last TTL. */
type End = ReadEnd & Pick<HoldRecord, "seenAt">;

/**
 * Decides how and when a hold ended. Call it again when more is known: a server event, an action, a trace or a late
 * release can change the answer.
 */
export function decideEnd(hold: HoldState, ending: Ending, disruptions: readonly ServerDisruption[]): End {
  const { record, tracedEnd, isReleasedAfterLastTtl } = hold;
  const found = preferTrace(findReadEnd(hold, ending, disruptions), hold, ending);
  const { lostBy, mayBeLostBy, loss, expiresAt, endedAt: seenAt } = found;
  // If the holder sent a release after its shorter TTL ran out, that TTL was no release, and the hold expired.
  const end = found.end === "released" && isReleasedAfterLastTtl ? "expired" : found.end;
  // A hold that was released by a last TTL ended when that TTL was set, provided that the key lasted until its expiry.
  // `releasedAt` is that time here, not the record's field of the same name.
  const hasRunOut = tracedEnd !== null && tracedEnd.at >= (expiresAt ?? tracedEnd.at) - TIMING_ERROR_MS;
  const releasedAt = end === "released" && hasRunOut ? tracedEnd.lastTtlAt : null;
  const endedAt = releasedAt === null ? seenAt : Math.max(record.startedAt, Math.min(seenAt, Math.round(releasedAt)));
  return { end, endedAt, seenAt, lostBy, mayBeLostBy, loss, expiresAt };
}

/**
 * Corrects the end that the readings show with the traced one, for a lock on one server. The readings' end stays if:
 *
 * - they show that something took the key (`loss`), or that it may have (`mayBeLostBy`)
 * - the trace does not show how the hold ended
 * - the traced end is later than the reading that found the hold ended (`noticedAt`), beyond the timing error
 *
 * In a trace, `lost` means that an earlier holder deleted the key.
 */
function preferTrace(read: ReadEnd, { tracedEnd, record, quorum }: HoldState, { noticedAt }: Ending): ReadEnd {
  if (tracedEnd === null || quorum > 1 || read.loss !== null || read.mayBeLostBy !== null) return read;
  const { node, at } = tracedEnd;
  const end = decideTracedEnd(tracedEnd);
  if (end === "unknown" || at > noticedAt + TIMING_ERROR_MS) return read;
  const endedAt = Math.round(Math.max(record.startedAt, Math.min(at, noticedAt)));
  if (end !== "lost") return { ...read, end, endedAt };
  // Where one process takes a lock and another releases it, a delete from another host is normal.
  if (!canWorkOverlap(record)) return { ...read, end: "released", endedAt };
  const loss: Loss = { cause: "deleted", event: null, nodes: [{ node, fate: "deleted", at }], earlyMs: null };
  return { ...read, end, endedAt, lostBy: "deletion", loss };
}

/** How a hold ended according to one trace. For a hold that no reading saw, it decides only whether that is counted. */
export function decideTracedEnd({ cause, lastTtlAt }: TracedEnd): "released" | "expired" | "lost" | "unknown" {
  if (cause === "expired") return lastTtlAt === null ? "expired" : "released";
  if (cause === "deleted_by_earlier_holder") return "lost";
  return cause === "deleted" ? "released" : "unknown";
}

/**
 * Whether a new answer replaces the recorded end. An end that a server event or a late release proved is kept, since
 * that evidence may have been forgotten since. Only an operator's removal or a server event replaces such an end.
 */
export function replacesEnd(decided: End, { loss, releasedAt }: HoldRecord): boolean {
  const isProven = (loss === null ? releasedAt : loss.event) !== null;
  return !isProven || decided.loss?.cause === "forced" || Boolean(decided.loss?.event);
}

/**
 * The end that a late release implies: a hold with an unknown end has expired if its release came after its expiry.
 * Null for any other hold.
 */
export function decideEndByRelease(
  { end, mayBeLostBy, expiresAt }: HoldRecord,
  releasedAt: number,
): Pick<End, "end" | "endedAt" | "seenAt"> | null {
  if ((end ?? "unknown") !== "unknown" || mayBeLostBy !== null || expiresAt === null || expiresAt > releasedAt)
    return null;
  return { end: "expired", endedAt: expiresAt, seenAt: expiresAt };
}

interface TtlChange {
  /** How much later the key now expires, and the error of that figure. */
  readonly movedMs: number;
  readonly errorMs: number;
  readonly hadTtl: boolean;
  /** The value was written with it, which only a trace shows. */
  readonly rewritesValue: boolean;
}

/**
 * Whether a holder seems to have set a last TTL in place of deleting its key.
 *
 * @param releasesByTtl whether its library does that; undefined if the layout does not say
 */
export function isLastTtl(
  { movedMs, errorMs, hadTtl, rewritesValue }: TtlChange,
  releasesByTtl: boolean | undefined,
): boolean {
  if (releasesByTtl === false) return false;
  // If the library releases by a last TTL, a write of the value counts even if the expiry stays the same, as when
  // ShedLock's `lockAtLeastFor` equals its `lockAtMostFor`. In other cases the expiry must have become earlier.
  if (releasesByTtl && rewritesValue) return movedMs <= errorMs;
  return hadTtl && movedMs < -errorMs;
}

/**
 * Whether a traced release that came after the keys had gone is recorded as the hold's late release. That requires:
 *
 * - The hold expired, was force-expired, was lost by a deletion or has an unknown end; or it only seemed released
 *   because its TTL was shortened. In a library that is known to release by a last TTL (`releasesByTtl`), the
 *   shortening was the release, and a later one is ignored.
 * - It has no late release yet.
 * - `canWorkOverlap` applies.
 * - None of its connections was seen to close. After a close, the client may have kept its release in a queue.
 *
 * @param followsLastTtl the holder had set what looked like a last TTL before the key expired
 */
export function mayBeReleasedLate({ record, releasesByTtl }: HoldState, followsLastTtl: boolean): boolean {
  const { end, lostBy, releasedAt, connections } = record;
  if (followsLastTtl && releasesByTtl) return false;
  const isUnreleased = end === "expired" || end === "unknown" || end === "force_expired" || lostBy === "deletion";
  return (
    (isUnreleased || (end === "released" && followsLastTtl)) &&
    releasedAt === null &&
    canWorkOverlap(record) &&
    connections.every(({ closedAt }) => closedAt === null)
  );
}

/**
 * Whether a trace may conclude that this holder's work after the end overlaps the next holder's. That needs a mutex or
 * schedule lock, and a holder that does not report itself (`client` is null). An *excused* hold is left out: its holder
 * meant it to expire, or an outage kept it from renewing or releasing.
 */
function canWorkOverlap({ purpose, client, isExcused }: HoldRecord): boolean {
  return (purpose === "mutex" || purpose === "schedule") && client === null && !isExcused;
}
