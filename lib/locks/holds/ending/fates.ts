// Decides the *fate* of one node's key of a hold: why and when it disappeared. Times are monotonic milliseconds.
//
// `key` is the record of that disappearance, a `Departure`. Its times are:
// - `endAt`: the expiry that the holder was given, as read at `datedAt`
// - `shortenedTo`: the earlier expiry if the TTL was then shortened; otherwise null
// - `readAt`: the key's last reading. It can be later than `datedAt`, as when it showed the shortened TTL.
// - `at`: when the key was gone: the time of a *report* (a tracking message) if `isReported`, else of a reading.
// - `stalledAt`: set if a stall of the console may have delayed `at`. The key is known to have existed until then.
//
// A *disruption* is a restart, failover, flush, eviction, clock jump or gap in tracking on the key's node, between
// `from` and `to`. Its `event` is the ID of the recorded server event: null for a gap, a clock jump, and a flush that
// may have been of another database. A *wipe* is a restart, failover or flush.

import type { HoldRecord, IncidentCause } from "@/lib/contract";
import type { ServerDisruption } from "../../observe/servers/server-disruption";
import type { Departure } from "./departures";

/** The allowed error of an expiry, since a TTL is rounded to milliseconds. */
const ROUNDING_MS = 3;
/** A key that goes up to this long before its expected expiry may still have expired by the server's clock. */
const EARLY_MS = 25;
/** `findExpiry` adds this share of the TTL that remained at `datedAt` to `EARLY_MS`, for the drift of that clock. */
const EARLY_SHARE = 0.002;
/**
 * The longest time before an expiry in which the console may have been unable to notice a release. After a longer one,
 * it cannot tell a release from an expiry.
 */
const UNWATCHED_MS_MAX = 750;
/**
 * An operator's action is recorded within this time of its effect. `isBetweenReadings` uses the same limit for the time
 * from an unread report to a wipe.
 */
const RECORD_LATE_MS = 5000;
/** A reading can show a key to be missing this long before the flush or the end of the connection is reported. */
const NOTICE_LATE_MS = 250;
/** The error of a measured step of a clock, which is read once a second. */
const STEP_SLACK_MS = 1500;

/** The disruptions that can remove many keys at once, with the cause of loss that each stands for. */
const WIPES: Partial<Record<ServerDisruption["kind"], IncidentCause>> = {
  restart: "restarted",
  failover: "failover",
  flush: "flushed",
};

/** Why and when one node's key disappeared. */
export interface Fate {
  readonly key: Departure;
  readonly kind: IncidentCause | "released" | "expired" | "unknown";
  readonly at: number;
  /** The cause is not proven, since a release would look the same. */
  readonly isDoubtful?: boolean;
  readonly disruption?: ServerDisruption;
}

/**
 * The first cause that fits: an operator's action; a restart, failover or flush; an early expiry; the normal expiry; or
 * else a deletion.
 */
export function findFate(key: Departure, hold: HoldRecord, disruptions: readonly ServerDisruption[]): Fate {
  const { node, at, readAt } = key;
  const isForced = hold.actions.some(
    (each) => each.action !== "request_release" && each.nodes?.includes(node) && each.at > readAt - RECORD_LATE_MS,
  );
  if (isForced) return { key, kind: "forced", at };
  // These go back to `datedAt` rather than `readAt`, since one between the two may explain a shortened TTL.
  const own = disruptions.filter((disruption) => disruption.node === node && disruption.to >= key.datedAt);
  return findWipe(key, hold, own) ?? findEarlyExpiry(key, hold, own) ?? findExpiry(key) ?? findDeletion(key, own);
}

/** Until when a key that has gone is known to have existed. */
export function findEarliestEnd(key: Departure, hold: HoldRecord, disruptions: readonly ServerDisruption[]): number {
  const { kind, at, disruption } = findFate(key, hold, disruptions);
  if (kind === "expired") return at;
  return Math.min(at, key.stalledAt ?? at, disruption?.from ?? (key.isReported ? at : key.readAt));
}

/**
 * Whether the disruption may have happened between the key's last reading and its disappearance. It must have ended
 * after that reading, and one of these must apply:
 *
 * - It began by `at`, or up to `NOTICE_LATE_MS` later if `at` comes from a reading.
 * - It began shortly after `at`, while a report about the key was still unread (`isUnread`). That report may have been
 *   of a renewal, in which case the key still existed at the disruption. It was of a later hold if a reading had found
 *   the key gone before (`foundAt`). A flush can show in a reading that overtakes earlier reports, so there the order of
 *   the two proves nothing.
 *
 * @param resource the key's name; without it, the second case does not apply
 */
function isBetweenReadings(
  { readAt, at, isReported, foundAt = at }: Departure,
  { kind, from, to, unread }: ServerDisruption,
  resource?: string,
): boolean {
  const reportedAt = resource === undefined ? undefined : unread?.get(resource);
  const wasGone = foundAt < from - NOTICE_LATE_MS || (kind !== "flush" && foundAt < (reportedAt ?? foundAt));
  const isUnread = reportedAt !== undefined && !wasGone && from - at < RECORD_LATE_MS;
  return readAt < to && (from <= at + (isReported ? 0 : NOTICE_LATE_MS) || isUnread);
}

/**
 * The fate of a key that a wipe may have removed.
 *
 * 1. No wipe fits the time at which the key went: undefined.
 * 2. The key was due to expire by then: undefined, or a doubtful loss if a stall hides which came first.
 * 3. Otherwise the wipe is the cause. That is doubtful if the key may have been released just before the wipe
 *    (`mayBeReleased`), or may have survived it and gone for another reason (`mayBeKept`).
 */
function findWipe(key: Departure, hold: HoldRecord, disruptions: readonly ServerDisruption[]): Fate | undefined {
  const { resource, startedAt, isStartExact } = hold;
  const endAt = key.shortenedTo ?? key.endAt;
  const wipes = disruptions.filter(
    (disruption) => disruption.kind in WIPES && isBetweenReadings(key, disruption, resource),
  );
  // A disruption that certainly removed all keys comes first, then one with a recorded server event. The rest are
  // flushes that may have been of another database: a key whose change was reported after one had probably survived it.
  const disruption =
    wipes.find(({ isTotal }) => isTotal) ??
    wipes.find(({ event }) => event !== null) ??
    wipes.find(({ to }) => !key.isReported || key.at <= to);
  const kind = disruption && WIPES[disruption.kind];
  if (disruption === undefined || kind === undefined) return undefined;
  // Case 2. The time that is compared with the expiry depends on the wipe:
  // - A recorded flush: its latest time, `to`. The server can grant the lock again at once, so a flush before the
  //   expiry is a loss, even if the key was only found gone after the expiry.
  // - Any other wipe: `key.at`. A server that is down for a restart or failover grants nothing, so a lock that expires
  //   meanwhile was not lost.
  if ((kind === "flushed" && disruption.event !== null ? disruption.to : key.at) >= endAt) {
    // After a stall, the order of the event and the expiry is unknown.
    const { stalledAt = endAt } = key;
    return disruption.event !== null && stalledAt < endAt
      ? { key, kind, at: stalledAt, disruption, isDoubtful: true }
      : undefined;
  }
  const { unread, prefixes, keptUntil, to } = disruption;
  // Tracking did not cover the key: there was none (`unread` is null), or it was narrowed to other `prefixes`.
  const isPolled = unread === null || prefixes?.every((prefix) => !resource.startsWith(prefix));
  // Without tracking, a release would have gone unnoticed. With it, `unread` has the time of the key's last report that
  // was unread at the wipe, which may have been a release.
  const mayBeReleased = isPolled || (unread.get(resource) ?? key.readAt) > key.readAt;
  // A key written before `keptUntil` may have survived, as on a replica. The hold's start is compared, since a key can
  // be read long after it was written, and an inexact start counts as early enough. In a Redis Cluster, a key also
  // survives on a shard that the wipe does not cover.
  const mayBeKept =
    (isStartExact ? startedAt : Number.NEGATIVE_INFINITY) < keptUntil || disruption.covers?.(resource) === false;
  return { key, kind, at: Math.min(key.at, to), disruption, isDoubtful: mayBeReleased || mayBeKept };
}

/**
 * The fate of a key that expired before `endAt`; undefined if none of these explains it. In order:
 *
 * 1. The server's clock jumped forward far enough during the hold.
 * 2. The TTL was found shortened after a failover or restart, which may have undone a renewal.
 * 3. The TTL was shortened by some client.
 */
function findEarlyExpiry(key: Departure, hold: HoldRecord, disruptions: readonly ServerDisruption[]): Fate | undefined {
  const { shortenedTo, endAt } = key;
  // With an unchanged TTL, the key must have gone more than `EARLY_MS` before `endAt`. With a shortened TTL, it must
  // have lasted until `shortenedTo`, within four times that tolerance: a key that went sooner did not expire.
  if (shortenedTo === null ? key.at >= endAt - EARLY_MS : key.at < shortenedTo - 4 * EARLY_MS) return undefined;
  const at = Math.min(key.at, shortenedTo ?? key.at);
  // Case 1. The jump must be about as large as the time by which the key went early, or larger.
  const disruption = disruptions.find(
    ({ kind, from, stepMs = 0 }) =>
      kind === "clock" && hold.firstSeenAt <= from && from <= at && endAt - at <= stepMs + STEP_SLACK_MS,
  );
  if (disruption !== undefined) return { key, kind: "clock", at, disruption };
  if (shortenedTo === null) return undefined;
  // Case 2. A replica or a snapshot may lack the last renewal, which looks like a shortened TTL. The disruption must
  // have begun by `readAt`, when the key was read with that TTL.
  const rollback = disruptions.find(
    ({ kind, from }) => (kind === "failover" || kind === "restart") && from <= key.readAt,
  );
  if (rollback !== undefined)
    return { key, kind: WIPES[rollback.kind] ?? "unknown", at, disruption: rollback, isDoubtful: true };
  // Case 3. Some libraries release by shortening the TTL, so this cause is doubtful. Records of other kinds, such as
  // keys that never had a quorum, had no holder and simply expired.
  return hold.kind === "hold" ? { key, kind: "shortened", at, isDoubtful: true } : { key, kind: "expired", at };
}

/**
 * The fate of a key that went at about its expiry or later; undefined if it went earlier or had no expiry. It is
 * `expired` if the console watched the key reach its expiry (`isSeen`). It is `unknown` where a release is possible
 * too: the key went slightly early, or `watchedUntil`, the time up to which a deletion would have been noticed, is too
 * long before the expiry.
 */
function findExpiry(key: Departure): Fate | undefined {
  const { at, endAt, datedAt, watchedUntil } = key;
  if (!Number.isFinite(endAt) || at < endAt - EARLY_MS - EARLY_SHARE * (endAt - datedAt)) return undefined;
  const isSeen = at >= endAt - ROUNDING_MS && endAt - watchedUntil <= UNWATCHED_MS_MAX;
  return isSeen ? { key, kind: "expired", at: endAt } : { key, kind: "unknown", at: watchedUntil };
}

/** The fate of a key that disappeared before its expiry: released, unless a gap or an eviction may explain it. */
function findDeletion(key: Departure, disruptions: readonly ServerDisruption[]): Fate {
  const { at, isReported, readAt } = key;
  const gap = disruptions.find(
    (disruption) => disruption.kind === "gap" && !isReported && isBetweenReadings(key, disruption),
  );
  if (gap !== undefined) return { key, kind: "unknown", at: Math.min(at, gap.from) };
  const disruption = disruptions.findLast(
    ({ kind, from, to }) => kind === "eviction" && from <= at && (isReported ? at : readAt) <= to,
  );
  return disruption === undefined
    ? { key, kind: "released", at }
    : { key, kind: "evicted", at, disruption, isDoubtful: true };
}
