// The part of `decideEnd` that rests on readings: what the fates of the keys on all nodes add up to.
//
// A *departure* is a hold's key that has gone from one node, and its *fate* says why and when. A fate is *doubtful* if
// a release would look the same. `kept` lists the nodes that still had the key, and `silent` the unreachable ones that
// had it last. A hold is lost when proven causes took more keys than its quorum can spare: with keys on all of five
// nodes, two flushed nodes leave it held, and a third ends it.

import { type HoldRecord, INCIDENT_CAUSES, type IncidentCause, type Loss, type LossCause } from "@/lib/contract";
import type { ServerDisruption } from "../../observe/servers/server-disruption";
import { CLAIMS_FOR_PROOF, type Ending, type HoldState } from "../state";
import { type Fate, findFate } from "./fates";

/** A release reaches all nodes within this time. */
const RELEASE_MS = 2000;

const LOST_BY: Readonly<Record<IncidentCause, LossCause | null>> = {
  restarted: "restart",
  failover: "failover",
  flushed: "flush",
  evicted: "eviction",
  deleted: "deletion",
  shortened: "deletion",
  clock: null,
  forced: null,
};

export type ReadEnd = Pick<HoldRecord, "end" | "lostBy" | "mayBeLostBy" | "loss" | "expiresAt"> & {
  readonly endedAt: number;
};

/**
 * How and when a hold ended. The first case that applies decides:
 *
 * 1. `revoked`: a reading found the marker of a revoke.
 * 2. `lost` or `force_expired`: proven causes took its quorum before its holder released it.
 * 3. `released`: one of the last keys to go was deleted, or had its TTL shortened.
 * 4. `expired`: one of the last keys expired, and neither a release nor an eviction is a likely alternative.
 * 5. `unknown`, or `released` if the alternative is an eviction. `mayBeLostBy` names the cause that may have taken the
 *    quorum.
 */
export function findReadEnd(
  { record, quorum, claims, releasesByTtl }: HoldState,
  ending: Ending,
  disruptions: readonly ServerDisruption[],
): ReadEnd {
  const { kept, silent, noticedAt, isRevoked } = ending;
  const fates = ending.departures
    .map((key) => applyClaims(findFate(key, record, disruptions), claims))
    .sort((a, b) => a.at - b.at);
  // How many keys the hold could lose and still keep its quorum.
  const spare = Math.max(0, fates.length + kept.length + silent.length - quorum);
  // `causes` are the fates that can mean a loss, doubtful ones included. `proven` are those of them that count.
  const causes = fates.filter(({ kind }) => kind in LOST_BY);
  // A release goes to every node, so a remaining key proves a doubtful cause. That excludes an eviction, which a cache
  // can make while a release is on its way. It also excludes a key that may have expired during a stall of the console
  // (`stalledAt`); `endAt` is the expiry that its holder was given.
  const proven = causes.filter(
    ({ kind, isDoubtful, key }) =>
      !isDoubtful || (kept.length > 0 && kind !== "evicted" && (key.stalledAt === undefined || key.at < key.endAt)),
  );
  const latest = fates.at(-1);
  // The holder released before a loss showed, as when the other nodes were still down: tracking reported the deletion
  // of its last key, and each proven cause is a server disruption.
  const isFinished =
    kept.length === 0 &&
    latest?.kind === "released" &&
    latest.key.isReported &&
    proven.every(({ disruption }) => disruption);
  // The holder had not released if every departure has a cause, or if the remaining keys and those with a proven cause
  // make a quorum.
  const isUnreleased = causes.length === fates.length || (kept.length + proven.length >= quorum && !isFinished);
  const toEnd = (end: ReadEnd["end"], at = noticedAt): ReadEnd => {
    const endedAt = Math.round(Math.max(record.startedAt, Math.min(at, noticedAt)));
    return { end, endedAt, lostBy: null, mayBeLostBy: null, loss: null, expiresAt: record.expiresAt };
  };

  if (isRevoked) return { ...toEnd("revoked", fates.at(-1)?.at), loss: toLoss("forced", fates, ending) };
  if (proven.length > spare && isUnreleased) {
    const cause = findLeadingCause(proven);
    // The fates are sorted by time, so `proven[spare]` is the departure that broke the quorum.
    const { end, endedAt } = toEnd(cause === "forced" ? "force_expired" : "lost", proven[spare]?.at);
    const promisedUntil = Math.round(Math.min(...proven.map(({ key }) => key.endAt)));
    // A holder does not know that its TTL was shortened, so it relies on the expiry that it was given.
    const expiresAt =
      record.expiresAt !== null && Number.isFinite(promisedUntil)
        ? Math.max(record.expiresAt, promisedUntil)
        : record.expiresAt;
    return { end, endedAt, lostBy: LOST_BY[cause], mayBeLostBy: null, loss: toLoss(cause, fates, ending), expiresAt };
  }

  // No loss is proven, so the keys that went last (`last`) decide.
  const lastAt = latest?.at ?? noticedAt;
  const last = fates.filter(({ at }) => lastAt - at <= RELEASE_MS);
  const release = last.find(({ kind }) => kind === "released" || kind === "shortened");
  // A release that was noticed after a stall has no exact time. If the `causes` are enough to take the quorum, it may
  // have come long after a loss, and so does not decide.
  const isOrderKnown = release?.kind !== "released" || release.key.stalledAt === undefined || causes.length <= spare;
  if (release !== undefined && isOrderKnown) return toEnd("released", release.key.stalledAt ?? release.at);
  const expiry = last.findLast(({ kind }) => kind === "expired");
  // An expiry may hide a release: the library may release by setting a last TTL (`releasesByTtl`), or a release took
  // the quorum and missed the nodes on which the keys then expired.
  const mayBeReleased = releasesByTtl || fates.filter(({ kind }) => kind === "released").length > spare;
  if (expiry !== undefined && !mayBeReleased && last.every(({ kind }) => kind !== "evicted"))
    return toEnd("expired", Math.min(expiry.at, record.expiresAt ?? expiry.at));
  const mayBeLostBy = causes.length > spare ? LOST_BY[findLeadingCause(causes)] : null;
  // An unproven eviction is a deletion that happened while the server was evicting keys, so it counts as a release.
  return { ...toEnd(mayBeLostBy === "eviction" ? "released" : "unknown", last[0]?.at ?? record.seenAt), mayBeLostBy };
}

/**
 * Removes the doubt from a key's fate if the client still listed the lock afterward, and so had not released it. One
 * report is enough after a server event other than an eviction; otherwise it takes two.
 *
 * @param claims how many of the client's reports listed the lock after the hold's end
 */
function applyClaims(fate: Fate, claims: number): Fate {
  const { kind, disruption, key } = fate;
  if (claims < (disruption?.event && kind !== "evicted" ? 1 : CLAIMS_FOR_PROOF) || key.at >= key.endAt) return fate;
  return { ...fate, kind: kind === "released" || kind === "unknown" ? "deleted" : kind, isDoubtful: false };
}

/** The cause that explains the most keys. A tie goes to the likelier cause, which comes first in `INCIDENT_CAUSES`. */
function findLeadingCause(fates: readonly Fate[]): IncidentCause {
  const count = (cause: IncidentCause): number => fates.reduce((sum, { kind }) => sum + Number(kind === cause), 0);
  return INCIDENT_CAUSES.reduce((leading, cause) => (count(cause) > count(leading) ? cause : leading));
}

function toLoss(cause: IncidentCause, fates: readonly Fate[], { kept, silent }: Ending): Loss {
  const early = fates.find(({ kind }) => kind === "clock" || kind === "shortened");
  const nodes: Loss["nodes"] = [
    ...fates.map(({ key, kind, at }) => ({
      node: key.node,
      fate: kind === "unknown" ? ("silent" as const) : kind,
      at,
    })),
    ...kept.map((node) => ({ node, fate: "kept" as const, at: null })),
    ...silent.map((node) => ({ node, fate: "silent" as const, at: null })),
  ];
  return {
    cause,
    event: fates.findLast(({ kind }) => kind === cause)?.disruption?.event ?? null,
    nodes: nodes.sort((a, b) => a.node.localeCompare(b.node)),
    earlyMs: early === undefined ? null : Math.round(early.disruption?.stepMs ?? early.key.endAt - early.at),
  };
}
