import { closeAsUnknown, createHold, type HoldRecord, type InferredHold, type Purpose } from "@/lib/contract";
import { quorumOf, type VerdictKind } from "@/lib/engine/core";
import type { NodeKeyState } from "../observe/mirror/key-state";
import type { ResumedProblems } from "./apply/watched";
import type { Departure } from "./ending/departures";
import type { EndInTrace, Reading } from "./observation";
import type { TokenRemoval } from "./removals/operator-actions";
import type { RenewalTimes } from "./validity/renewal-times";

/** How many of its latest items `append` keeps in a list of a hold. */
export const ENTRIES_MAX = 10;
/** One claim after a hold's end may have crossed its release. */
export const CLAIMS_FOR_PROOF = 2;
export const NONE: readonly never[] = [];

/** What the nodes showed when a hold ended. Its cause may only be learned later. */
export interface Ending {
  readonly noticedAt: number;
  readonly departures: readonly Departure[];
  /** The nodes that still had its key. */
  readonly kept: readonly string[];
  /** The unreachable nodes that had its key when they were last read. */
  readonly silent: readonly string[];
  readonly isRevoked: boolean;
}

/**
 * The mutable form of `HoldState`, which `step` changes: a hold's record, and the state that only this process needs.
 * Times are monotonic milliseconds.
 */
export interface HoldDraft {
  record: HoldRecord;
  /**
   * True if the hold is seen to last, or was seen to end. False while its fate is unknown, as during an outage or after
   * a restart of the console. A later reading of its token can then *resume* it.
   */
  isObserved: boolean;
  /** The last reading of the nodes that decide the verdict: all of them, or one server without its replicas. */
  keys: readonly NodeKeyState[];
  /** Its keys that have gone since its start, or since its end if it has one. */
  departures: readonly Departure[];
  /** What the nodes showed at the hold's end. Null while it lasts, and if another process saw it end. */
  ending: Ending | null;
  /** How an unbroken trace saw its only key go. A reading may show that later. */
  tracedEnd: EndInTrace | null;
  /** Its holder shortened the TTL, and sent a release after the key had expired. */
  isReleasedAfterLastTtl: boolean;
  /**
   * A holder that rewrites its value, such as a timestamp, produces one record per value. If this record is probably
   * one of several for the same hold, this is when the first was seen; else null.
   */
  valueSince: number | null;
  /**
   * If this hold overwrote the previous one without evidence of a release or an expiry: when the first hold of that
   * series was seen. Else null.
   */
  occupiedSince: number | null;
  /** When polling last found a new TTL on a constant value, which a release and an acquire also explain. */
  resetAt: number | null;
  /** The value has changed at least once since `occupiedSince`. */
  hasChangedValue: boolean;
  /** When a reading first showed its quorum. */
  quorumAt: number | null;
  /** How many of its client's reports listed it after its end, and the time of the last. A reported loss counts as proof. */
  claims: number;
  claimedAt: number | null;
  /** When its client released it, also if that was in time and the keys stayed. */
  finishedAt: number | null;
  /** The latest time at which its client may have released it. */
  finishedBy: number | null;
  /** The earliest times at which it may have begun, and lost its keys; negative infinity if unknown. */
  startedAfter: number;
  lastedUntil: number;
  /** When its token was last written after its end. */
  rewrittenAt: number | null;
  /** The force-expires and revokes of its token. */
  tokenRemovals: readonly TokenRemoval[];
  verdict: VerdictKind;
  quorum: number;
  /** The longest remaining TTL that was read; null if the key has no TTL. */
  fullMs: number | null;
  renewalTimes: RenewalTimes | null;
  /** When a reading last showed another expiry, later or earlier. */
  expiryMovedAt: number | null;
  /** The last renewal was found after a gap, or on too few nodes, so it has no recorded time. */
  isRenewalUndated: boolean;
  /** The last write was not seen to be a renewal. It may be an acquire, so no renewal is expected. */
  mayBeReacquired: boolean;
  /** It began while the restart guard may have refused it, see `isContested`, and has neither settled nor been reported. */
  mayBeRefused: boolean;
  findHolder: Reading["findHolder"];
  /** Its token identifies this holder, so a later write of the same value is this holder's. */
  namesHolder: boolean;
  releasesByTtl: boolean;
  /** Its keys had several owners, which were taken for one holder by their thread. */
  isAssumed: boolean;
  isConfirmed: boolean;
  isNotable: boolean;
  /** It has ended and was passed on to the statistics and baselines, or must not be passed on. */
  isCounted: boolean;
  /** Its holder was a responsive client, so having no recorded waits means that no reporting client waited. */
  areWaitersKnown: boolean;
  /** The problems that a resumed hold had when it was last observed, so that their durations continue. */
  watched: ResumedProblems | null;
}

export type HoldState = Readonly<HoldDraft>;

export function createState(record: HoldRecord): HoldDraft {
  return {
    record,
    isObserved: true,
    keys: NONE,
    departures: NONE,
    ending: null,
    tracedEnd: null,
    isReleasedAfterLastTtl: false,
    valueSince: null,
    occupiedSince: null,
    resetAt: null,
    hasChangedValue: false,
    quorumAt: null,
    claims: 0,
    claimedAt: null,
    finishedAt: null,
    finishedBy: null,
    startedAfter: Number.NEGATIVE_INFINITY,
    lastedUntil: record.endedAt ?? Number.NEGATIVE_INFINITY,
    rewrittenAt: null,
    tokenRemovals: NONE,
    verdict: record.verdicts.at(-1)?.verdict ?? record.firstVerdict,
    quorum: quorumOf(record.nodeCount),
    fullMs: record.ttlMs,
    renewalTimes: null,
    expiryMovedAt: null,
    isRenewalUndated: false,
    mayBeReacquired: false,
    mayBeRefused: false,
    findHolder: null,
    namesHolder: record.client !== null,
    releasesByTtl: false,
    isAssumed: false,
    isConfirmed: false,
    isNotable: false,
    isCounted: false,
    areWaitersKnown: false,
    watched: null,
  };
}

export function createEstimatedState(
  { resource, endedAt, heldMs, isRewrite }: InferredHold,
  pattern: string,
  purpose: Purpose,
): HoldDraft {
  const record = createHold(resource, null, Math.round(endedAt - (heldMs ?? 0)));
  record.pattern = pattern;
  record.purpose = purpose;
  record.isStartExact = heldMs !== null;
  record.isEstimated = true;
  record.end = "released";
  record.overwrite = isRewrite ? "rewritten" : null;
  record.endedAt = Math.round(endedAt);
  record.seenAt = record.endedAt;
  return { ...createState(record), isConfirmed: true, isCounted: true };
}

/** The state of a hold from the database. One whose end nobody saw may still last, so a reading can resume it. */
export function restoreState(stored: HoldRecord): HoldState {
  const isObserved = stored.end !== null && (stored.end !== "unknown" || stored.mayBeLostBy !== null);
  const record = isObserved ? stored : { ...closeAsUnknown(stored), end: null, endedAt: null };
  return { ...createState(record), isObserved, isConfirmed: true, isCounted: stored.end !== null };
}

/** The hold as it is shown and stored. */
export function toRecord({ record, isObserved }: HoldState): HoldRecord {
  return isObserved ? record : closeAsUnknown(record);
}

export function isLasting({ record, isObserved }: HoldState): boolean {
  return isObserved && record.end === null;
}

export function hasEngineToken({ keys, record }: HoldState): boolean {
  return keys.some(({ key }) => key?.clientTag && key.fingerprint === record.fingerprint);
}

/** Whether the hold was lost, force-expired or revoked. Its holder may not know that. */
export function isDispossessed({ kind, end, loss }: HoldRecord): boolean {
  // Earlier versions stored `lost` without a cause, also for what may have been a release.
  return kind === "hold" && ((end === "lost" && loss !== null) || end === "force_expired" || end === "revoked");
}

/** A copy of the list with one more item, cut to the latest `ENTRIES_MAX`. */
export function append<Entry>(entries: readonly Entry[], entry: Entry): Entry[] {
  return [...entries.slice(1 - ENTRIES_MAX), entry];
}
