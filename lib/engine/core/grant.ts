// Decides whether the votes of one attempt grant a lock. A node that may have lost keys could grant a lock that is
// still held, so in the guard mode `auto` each vote comes with the node's marker. A vote without one always counts.
//
// 1. A quorum of nodes without a recent loss grants the lock.
// 2. Otherwise every node is heard, and none may have the key. New nodes that lost nothing since their first use
//    together are the exception: they behave as in plain Redlock.
// 3. A node then counts after a wait, which depends on its loss and on whether a node is silent: see `findCountTime`.

import { tally } from "./arithmetic";
import type { Pending } from "./outcomes";
import type { Marked, MarkedVote, Marker } from "./ports";
import { describeLoss } from "./quarantine";

/** For how long after a restart was noticed a node writes only reclaims. As in `lua/includes/auto-marker.lua`. */
export const GRACE_PERIOD_MS = 2000;

/** No loss of keys makes a lock wait longer than this. */
export const WAIT_MS_MAX = 30_000;

/** For how long a loss is recent, unless the call's TTL is longer. */
export const RECENT_LOSS_MS = 60_000;

const NEVER = Number.NEGATIVE_INFINITY;

type Vote = MarkedVote | Pending;

const RESTARTED: Vote = { kind: "unreachable", reason: "it restarted after its vote" };

/** What a decision needs besides the votes. */
export interface GrantRequest {
  readonly quorum: number;
  readonly ttlMs: number;
  readonly isFenced: boolean;
  /** When the requests were sent, monotonic. */
  readonly startedAt: number;
  /** The marker of a node's latest reply to this process. */
  lastMarker?(nodeIndex: number): Marker | undefined;
}

/**
 * - `open`: pending votes can change the result.
 * - `held`: so many nodes have the key that no quorum is left.
 * - `unreachable`: too few nodes voted.
 * - `contested`: a quorum granted, but it needs nodes with a recent loss, and another node has the key.
 * - `waiting`: no node has the key, but too few count yet, see `findGrantTime`.
 */
export type Grant = "won" | "open" | "held" | "unreachable" | "contested" | "waiting";

/** @param votes one for each configured node */
export function decideGrant(votes: readonly Vote[], request: GrantRequest): Grant {
  let granted = 0;
  let free = 0;
  let refused = 0;
  let pending = 0;
  for (const vote of votes) {
    const { kind } = vote;
    if (kind === "granted") granted += 1;
    else if (kind === "pending") pending += 1;
    else if (kind === "refused") refused += 1;
    else if (isFree(vote)) free += 1;
  }
  free += granted;
  const { quorum } = request;
  const membership = votes.length;
  const faults = membership - free - refused - pending;
  const result = tally({ granted: free, denied: refused + faults, membership, quorum });
  // Most calls end here, so the markers are read only afterward.
  if (result === "open" && refused + faults === 0) return "open";
  const kept = dropLostGrants(votes, request);
  if (kept !== votes) return decideGrant(kept, request);
  if (result === "open") return "open";
  if (result === "lost") return faults > membership - quorum ? "unreachable" : "held";
  if (countTrusted(votes, request) >= quorum || isFirstUse(votes, request)) return "won";
  if (pending > 0) return "open";
  if (listUsable(votes, request).length < quorum) return granted >= quorum ? "contested" : "held";
  return findGrantTime(votes, request) <= request.startedAt ? "won" : "waiting";
}

/** When a quorum of the nodes without the key counts, monotonic; infinite if there is none. */
export function findGrantTime(votes: readonly Vote[], request: GrantRequest): number {
  const times = listUsable(votes, request).map((vote) => findCountTime(vote, votes, request));
  return times.sort((a, b) => a - b)[request.quorum - 1] ?? Number.POSITIVE_INFINITY;
}

/** The vote that a node without the key would cast. @param at monotonic */
export function voteIfFree(marker: Marker | undefined, at: number): MarkedVote {
  const forMs = Math.ceil((marker?.restartedAt ?? NEVER) + GRACE_PERIOD_MS - at);
  return forMs > 0 ? { kind: "quarantined", forMs, reason: "", marker } : { kind: "granted", marker };
}

/** Whether the keys that this attempt got could keep a rival with a quorum from winning. */
export function mayBlockRival(votes: readonly Vote[], request: GrantRequest): boolean {
  const rivals = votes.map((vote): Vote => {
    if (vote.kind === "refused") return { kind: "granted", marker: vote.marker };
    return vote.kind === "granted" ? { kind: "pending" } : vote;
  });
  return decideGrant(rivals, request) === "open";
}

/** When the node's last loss was noticed, monotonic. */
export function findLossTime({ restartedAt, flushedAt, evictedAt }: Marker): number {
  return Math.max(restartedAt, flushedAt, evictedAt);
}

/** The votes as a caller sees them: without markers, and with a grant that did not count as `quarantined`. */
export function explainVotes(given: readonly Vote[], request: GrantRequest, grant: Grant): readonly Vote[] {
  const votes = dropLostGrants(given, request);
  const isSilent = votes.some(isSilence);
  return votes.map((vote) => {
    const marker = markerOf(vote);
    if (marker === undefined || !isFree(vote)) return withoutMarker(vote);
    const reason = describeLoss(marker.cause);
    if (grant === "contested" && !isTrusted(marker, request)) {
      const left = votes.map((other) => (other.kind === "refused" ? (other.remainingMs ?? request.ttlMs) : 0));
      const forMs = Math.ceil(Math.max(...left));
      return { kind: "quarantined", forMs, reason: `${reason} (it counts once no node has the key)` };
    }
    if (grant !== "waiting" && vote.kind === "granted") return withoutMarker(vote);
    const countsAt = grant === "waiting" ? findCountTime(vote, votes, request) : marker.restartedAt + GRACE_PERIOD_MS;
    const forMs = Math.ceil(countsAt - request.startedAt);
    if (forMs <= 0) return withoutMarker(vote);
    const hint = isSilent && forMs > GRACE_PERIOD_MS ? " (it may count sooner once every node answers)" : "";
    return { kind: "quarantined", forMs, reason: `${reason}${hint}` };
  });
}

export function withoutMarker<Plain extends { readonly kind: string }>(vote: Marked<Plain>): Plain {
  if (!("marker" in vote)) return vote;
  const { marker: _marker, ...plain } = vote;
  return plain as unknown as Plain;
}

/**
 * When a node without the key counts. *Long* is the call's TTL, within the grace period and `WAIT_MS_MAX`.
 *
 * | Loss     | Every node answered, or new nodes are a quorum | A node is silent |
 * |----------|------------------------------------------------|------------------|
 * | restart  | the grace period; long if a quorum is emptied  | long             |
 * | flush    | none                                           | long             |
 * | eviction | none                                           | none             |
 */
function findCountTime(vote: Vote, votes: readonly Vote[], request: GrantRequest): number {
  const { quorum, ttlMs, isFenced, startedAt } = request;
  const marker = markerOf(vote);
  if (marker === undefined) return NEVER;
  const longMs = Math.min(Math.max(ttlMs, GRACE_PERIOD_MS), WAIT_MS_MAX);
  const count = (test: (each: Marker) => boolean): number =>
    votes.flatMap((each) => markerOf(each) ?? []).filter(test).length;
  const isQuorumNew = count(({ createdAt }) => createdAt + RECENT_LOSS_MS > startedAt) >= quorum;
  const isQuorumEmptied = count(({ emptiedAt }) => emptiedAt + longMs > startedAt) >= quorum;
  // A node itself keeps its grace period, so a grant shows that it is over. Until then it shows no fence counter either.
  const graceEnds = (isFenced && !marker.hasFences ? votes : [vote]).map((each) =>
    each.kind === "quarantined" && each.marker
      ? Math.max(each.marker.restartedAt + GRACE_PERIOD_MS, startedAt + 1)
      : NEVER,
  );
  return Math.max(
    ...graceEnds,
    isQuorumEmptied ? marker.emptiedAt + longMs : NEVER,
    votes.some(isSilence) && !isQuorumNew ? Math.max(marker.restartedAt, marker.flushedAt) + longMs : NEVER,
  );
}

/** A node may restart while its grant waits for slower nodes. Nobody reclaims that key, since there is no holder yet. */
function dropLostGrants(votes: readonly Vote[], request: GrantRequest): readonly Vote[] {
  let kept = votes;
  for (let index = 0; index < votes.length; index += 1) {
    const vote = votes[index] as Vote;
    if (vote.kind !== "granted") continue;
    const last = request.lastMarker?.(index);
    if (last !== undefined && last.restartedAt > request.startedAt && last.run !== vote.marker?.run)
      kept = kept.with(index, RESTARTED);
  }
  return kept;
}

function countTrusted(votes: readonly Vote[], request: GrantRequest): number {
  let trusted = 0;
  for (const vote of votes) if (vote.kind === "granted" && isTrusted(vote.marker, request)) trusted += 1;
  return trusted;
}

/** The nodes without the key that no refusal speaks against. Nodes with one loss ID have lost nothing that another has. */
function listUsable(votes: readonly Vote[], request: GrantRequest): readonly Vote[] {
  const refusers = votes.flatMap((vote) => (vote.kind === "refused" ? [vote.marker?.id] : []));
  return votes.filter((vote) => {
    const marker = markerOf(vote);
    return isFree(vote) && (isTrusted(marker, request) || refusers.every((id) => id === marker?.id));
  });
}

/** Whether a quorum with one loss ID granted, which every node that has refused, or still may, has too. */
function isFirstUse(votes: readonly Vote[], request: GrantRequest): boolean {
  let id: string | undefined;
  let granted = 0;
  for (let index = 0; index < votes.length; index += 1) {
    const vote = votes[index] as Vote;
    if (vote.kind !== "granted" && vote.kind !== "refused" && vote.kind !== "pending") continue;
    const marker = vote.kind === "pending" ? request.lastMarker?.(index) : vote.marker;
    id ??= marker?.id;
    if (marker === undefined || marker.id !== id || marker.createdAt === NEVER) return false;
    if (vote.kind === "granted") granted += 1;
  }
  return granted >= request.quorum;
}

/** A node with fence counters from before a loss could issue a token twice, so the others must be heard. */
function isTrusted(marker: Marker | undefined, { isFenced, ttlMs, startedAt }: GrantRequest): boolean {
  if (marker === undefined) return true;
  return findLossTime(marker) + Math.max(RECENT_LOSS_MS, ttlMs) <= startedAt && (marker.hasFences || !isFenced);
}

/** Whether the node granted, or only its grace period kept it from doing so. */
function isFree(vote: Vote): boolean {
  return vote.kind === "granted" || (vote.kind === "quarantined" && vote.marker !== undefined);
}

/** Whether the node has not said if it has the key. */
function isSilence(vote: Vote): boolean {
  return vote.kind !== "granted" && vote.kind !== "refused" && markerOf(vote) === undefined;
}

function markerOf(vote: Vote): Marker | undefined {
  return vote.kind === "pending" ? undefined : vote.marker;
}
