// What lib/locks records of a hold, and lib/history stores.

import type { VerdictKind } from "@/lib/engine/core";
import type { Hold } from "../../schemas/history/holds";
import type { DoubleHolder, IncidentCause } from "../../schemas/history/incidents";
import type { ClientIdentity } from "../../schemas/holders/clients";
import { type RecordedConnection, selectConnection, toApiConnection } from "../../schemas/holders/holder-connection";
import type { Waiting } from "../../schemas/issues/impact";
import type { Confirmation } from "../../schemas/locks/certainty";
import { showGuessedName } from "../visibility";
import type { Purpose } from "./purposes";

/** A change of the verdict. `isOutage`: perhaps only the set of reachable nodes has changed. */
export interface VerdictChange {
  readonly at: number;
  readonly verdict: VerdictKind;
  readonly votes: number;
  readonly isOutage: boolean;
}

/** How a holder's keys went without it. */
export interface Loss {
  readonly cause: IncidentCause;
  /** The ID of the server event, if one is the cause. */
  readonly event: string | null;
  readonly nodes: DoubleHolder["nodes"];
  /** How far the clock jumped or the TTL was shortened. */
  readonly earlyMs: number | null;
}

export interface Refusals {
  readonly count: number;
  readonly lastAt: number;
  /** The first one after the holder's connection had closed. */
  readonly firstAfterCloseAt: number | null;
  /** The clients that keep retrying, and some of their hosts. */
  readonly waiting: Waiting | null;
  readonly hosts: readonly string[];
  /** They extend the key's TTL although they are refused, so it does not expire while they try. */
  readonly extendsTtl?: true | undefined;
}

/**
 * Everything that is recorded about one token of a lock. Times are monotonic milliseconds in lib/locks and Unix time outside. Lists are replaced,
 * never changed, since most holds share the empty ones. This is a stored format: see `encodeHold`.
 */
export interface HoldRecord extends Omit<Hold, "validUntil" | "connection" | "overwrite"> {
  resource: string;
  /** See `judgeOverwrite`. */
  overwrite: NonNullable<Hold["overwrite"]> | null;
  /** Only `hold` had a holder. `keys` never had a quorum, `marker` is what a revoke wrote, and `unseen` is only known from an action. */
  kind: "hold" | "keys" | "marker" | "unseen";
  /** Its family at that time. Empty until the hold is counted or stored. */
  pattern: string;
  /** The readable part of a confirmed lock's value. Only for readers with `maySeeKey`. */
  holderName: string | null;
  /** When it was first assessed, which is up to one reading after its start. */
  firstSeenAt: number;
  /** When it was last known to exist. */
  seenAt: number;
  provenFrom: number | null;
  provenUntil: number | null;
  /** When its quorum expires; null = never. */
  expiresAt: number | null;
  /** Set if it was lost, force-expired or revoked. */
  loss: Loss | null;
  /** What confirmed its lock, if the keys alone do not show that. */
  observedBy: Confirmation | null;
  /** At most one for each node. */
  connections: readonly RecordedConnection[];
  /** What a trace saw of the clients that it refused, as last sampled. */
  refusals: Refusals | null;
  nodeCount: number;
  firstVerdict: VerdictKind;
  firstVotes: number;
  /** The latest ones after the first. */
  verdicts: readonly VerdictChange[];
  /** The latest renewals, with the TTL that each set, and the TTL before it if that was far shorter. */
  renewedAt: readonly {
    readonly at: number;
    readonly ttlMs: number | null;
    readonly isTtlLowerBound?: boolean;
    readonly fromMs?: number;
  }[];
  /** It replaced another token, without a reading in between that found the lock free. */
  isHandedOver: boolean;
  /** It left the list because of a rule. */
  isHidden: boolean;
  /** Its holder declared an intent, or an outage kept it from renewing or releasing. */
  isExcused: boolean;
  /** Its length says nothing about other holds: its purpose has no age limits, or an operator holds it in the console. */
  isExempt: boolean;
  purpose: Purpose;
  /** The purpose without rules, which can be withdrawn after its end. */
  layoutPurpose: Purpose;
  /** The holders of a shared lock and when each was first seen, oldest first. One record lasts while they overlap, and has their latest joint fingerprint. */
  sharers: readonly { readonly fingerprint: string; readonly at: number }[];
  /** Its holder died soon after its process had started. */
  isCrash: boolean;
  /** Its pattern had the issue `expiring` when it ended. */
  isInExpiringPattern: boolean;
  isEstimated: boolean;
  /** Set for the second hold of a rerun: the time from the expiry of the first to its start. */
  rerunAfterMs: number | null;
}

const NONE: never[] = [];

/** Written out, since a spread takes ten times as long and this runs for every new lock. */
export function createHold(resource: string, fingerprint: string | null, at: number): HoldRecord {
  return {
    resource,
    fingerprint,
    kind: "hold",
    pattern: "",
    client: null,
    label: null,
    holderName: null,
    startedAt: at,
    isStartExact: true,
    firstSeenAt: at,
    seenAt: at,
    expiresAt: null,
    endedAt: null,
    end: null,
    overwrite: null,
    lostBy: null,
    mayBeLostBy: null,
    loss: null,
    ttlMs: null,
    isTtlLowerBound: false,
    renewals: 0,
    renewedAt: NONE,
    releasedAt: null,
    provenFrom: null,
    provenUntil: null,
    holderLostAt: null,
    observedBy: null,
    connections: NONE,
    refusals: null,
    nodeCount: 1,
    firstVerdict: "held",
    firstVotes: 1,
    verdicts: NONE,
    waits: NONE,
    conditions: NONE,
    actions: NONE,
    isHandedOver: false,
    isHidden: false,
    isExcused: false,
    isExempt: false,
    purpose: "mutex",
    layoutPurpose: "mutex",
    sharers: NONE,
    isCrash: false,
    isInExpiringPattern: false,
    isEstimated: false,
    rerunAfterMs: null,
  };
}

/** A copy on another clock, in whole milliseconds. */
export function shiftHold(hold: HoldRecord, byMs: number): HoldRecord {
  const shift = (at: number): number => Math.round(at + byMs);
  const shiftAny = (at: number | null): number | null => (at === null ? null : shift(at));
  const shiftEvent = <Event extends { readonly at: number }>(event: Event): Event => ({
    ...event,
    at: shift(event.at),
  });
  return {
    ...hold,
    startedAt: shift(hold.startedAt),
    firstSeenAt: shift(hold.firstSeenAt),
    seenAt: shift(hold.seenAt),
    expiresAt: shiftAny(hold.expiresAt),
    endedAt: shiftAny(hold.endedAt),
    releasedAt: shiftAny(hold.releasedAt),
    provenFrom: shiftAny(hold.provenFrom),
    provenUntil: shiftAny(hold.provenUntil),
    holderLostAt: shiftAny(hold.holderLostAt),
    loss: hold.loss && { ...hold.loss, nodes: hold.loss.nodes.map((each) => ({ ...each, at: shiftAny(each.at) })) },
    connections: hold.connections.map((each) => ({
      ...each,
      usedAt: shift(each.usedAt),
      closedAt: shiftAny(each.closedAt),
    })),
    refusals: hold.refusals && {
      ...hold.refusals,
      lastAt: shift(hold.refusals.lastAt),
      firstAfterCloseAt: shiftAny(hold.refusals.firstAfterCloseAt),
    },
    verdicts: hold.verdicts.map(shiftEvent),
    renewedAt: hold.renewedAt.map(shiftEvent),
    sharers: hold.sharers.map(shiftEvent),
    actions: hold.actions.map(shiftEvent),
    waits: hold.waits.map((wait) => ({ ...wait, from: shift(wait.from), until: shift(wait.until) })),
    conditions: hold.conditions.map((each) => ({ ...each, from: shift(each.from), until: shiftAny(each.until) })),
  };
}

/** A hold that no console follows any more may have ended at any time after it was last seen. */
export function closeAsUnknown(hold: HoldRecord): HoldRecord {
  if (hold.end !== null) return hold;
  const conditions = hold.conditions.map((each) => ({ ...each, until: each.until ?? hold.seenAt }));
  return { ...hold, conditions, end: "unknown", endedAt: hold.seenAt };
}

/** Until when its holder may rely on a hold; infinite without a TTL. A holder knows of its release and its expiry, and of no other end. */
export function findValidUntil({ end, endedAt, expiresAt, releasedAt }: HoldRecord): number {
  if (endedAt !== null && (end === "released" || end === "expired")) return endedAt;
  return Math.min(expiresAt ?? Number.POSITIVE_INFINITY, releasedAt ?? Number.POSITIVE_INFINITY);
}

/** Null without a TTL, and for a lower bound. Earlier versions did not mark the remaining TTL of a lock that they found. */
export function findExactTtl({ ttlMs, isTtlLowerBound, isStartExact, renewedAt }: HoldRecord): number | null {
  return isTtlLowerBound || (!isStartExact && renewedAt.length === 0) ? null : ttlMs;
}

/** Covers clocks that run at different speeds, and the way of a tracking message. */
export const TIMING_ERROR_MS = 100;
/** The server dates traced commands itself, so this covers only their way between client and server. */
export const TRACED_ERROR_MS = 25;

type ProvenSpan = Pick<Hold, "provenFrom" | "provenUntil">;

/** Each hold's latest possible start precedes the other's earliest possible end. Any other overlap is at most possible. */
export function isProvenOverlap(first: ProvenSpan, second: ProvenSpan, errorMs: number = TIMING_ERROR_MS): boolean {
  const precedes = ({ provenFrom }: ProvenSpan, { provenUntil }: ProvenSpan): boolean =>
    provenFrom != null && provenUntil != null && provenFrom + errorMs <= provenUntil;
  return precedes(first, second) && precedes(second, first);
}

type Span = Pick<HoldRecord, "fingerprint" | "sharers" | "startedAt" | "seenAt" | "isEstimated">;

/** Two consoles time one hold slightly differently, and some libraries use one token for all holds. So the middle of one must lie in the other. */
export function areRecordsOfSameHold(one: Span, other: Span): boolean {
  const isWithin = (inner: Span, outer: Span): boolean => {
    const middle = (inner.startedAt + inner.seenAt) / 2;
    return outer.startedAt <= middle && middle <= outer.seenAt;
  };
  const areShared = one.sharers.length > 0 && other.sharers.length > 0;
  const areUnread = one.isEstimated && other.isEstimated;
  return (
    (areShared || areUnread || one.fingerprint === other.fingerprint) && (isWithin(one, other) || isWithin(other, one))
  );
}

/** The stored holds of a lock together with those in memory, which are more recent, unless another console saw how one ended. Oldest first. */
export function mergeHolds(stored: readonly HoldRecord[], recent: readonly HoldRecord[]): HoldRecord[] {
  const isAmong = (hold: HoldRecord, others: readonly HoldRecord[]): boolean =>
    others.some((other) => areRecordsOfSameHold(hold, other));
  const ended = stored.filter(({ end }) => end !== null && end !== "unknown");
  const kept = recent.filter((hold) => hold.end !== "unknown" || !isAmong(hold, ended));
  const older = stored.filter((hold) => !isAmong(hold, kept)).map(closeAsUnknown);
  return [...older, ...kept].sort((a, b) => a.startedAt - b.startedAt);
}

/** The fields that the API returns. */
export function toApiHold(hold: HoldRecord, maySeeKey: boolean): Hold {
  const connection = hold.client === null ? toApiConnection(selectConnection(hold.connections), maySeeKey) : null;
  const label = hold.label ?? (maySeeKey ? showGuessedName(hold.holderName) : null);
  const { fingerprint, client, startedAt, isStartExact, endedAt, end, ttlMs, renewals } = hold;
  const { releasedAt, holderLostAt, waits, conditions, actions, lostBy, mayBeLostBy, provenFrom, provenUntil } = hold;
  const validUntil = findValidUntil(hold);
  return {
    ...{ fingerprint, client, label, startedAt, isStartExact, endedAt, end, ttlMs, renewals },
    ...{ releasedAt, holderLostAt, waits, conditions, actions, lostBy, mayBeLostBy, provenFrom, provenUntil },
    validUntil: Number.isFinite(validUntil) ? validUntil : null,
    ...(hold.overwrite !== null && { overwrite: hold.overwrite }),
    ...(hold.purpose !== "mutex" && { purpose: hold.purpose }),
    ...(ttlMs !== findExactTtl(hold) && { isTtlLowerBound: true }),
    ...(connection && { connection }),
    ...(hold.isEstimated && { isEstimated: true }),
  };
}

const RERUN_WITHIN_MS = 60 * 60_000;

/** Whether a hold that starts at this time runs the job of an earlier one again. */
export function isRerun({ purpose, end, endedAt }: Pick<Hold, "purpose" | "end" | "endedAt">, at: number): boolean {
  return purpose === "job" && end === "expired" && endedAt !== null && at >= endedAt && at - endedAt <= RERUN_WITHIN_MS;
}

/** A hold that was too short to be read, as its tracking messages show it. */
export interface InferredHold {
  readonly resource: string;
  readonly endedAt: number;
  /** Null if the messages could not be timed. */
  readonly heldMs: number | null;
  /** A recorded hold lasted meanwhile, so the messages may be those of writes to its key. */
  readonly isRewrite?: boolean | undefined;
}

/** What has happened to confirmed locks since the last call, with Unix times. */
export interface HoldChanges {
  /** Every hold that has ended, once. */
  readonly ended: readonly {
    readonly hold: HoldRecord;
    readonly isStored: boolean;
    readonly areWaitersKnown: boolean;
    /** Its keys had several owners, so it may have been a split vote, or an attempt that its client gave up. */
    readonly isAssumed?: boolean;
  }[];
  /** The recorded holds that were seen to begin. */
  readonly started?: readonly { readonly pattern: string; readonly at: number }[];
  readonly inferred: readonly (InferredHold & { readonly pattern: string })[];
  /** Holds to store, or to store again. */
  readonly stored: readonly { readonly hold: HoldRecord; readonly isNotable: boolean }[];
  /** Known waiting by pattern. */
  readonly waitedMs: ReadonlyMap<string, number>;
}

/** A time in which a lock had an issue. */
export type IssuePeriod = Hold["conditions"][number] & {
  readonly resource: string;
  readonly fingerprint: string | null;
  readonly client: ClientIdentity | null;
};
