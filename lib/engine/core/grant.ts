// Decides whether the votes of one attempt grant a lock. A node that may have lost keys could grant a lock that is
// still held, so in the guard mode `auto` each vote comes with the node's marker. A vote without one always counts.
//
// 1. A node is quarantined after a loss, for the longest TTL that is known. A quorum of other nodes grants the lock.
// 2. Otherwise every node is heard, and none may have the key. A quarantined node then counts once this call's TTL has
//    passed, or if every node granted, unless a quorum restarted empty. After a restart, holders get time to notice.
// 3. On a first use, every node that answers is admitted. Nodes that were admitted together can form a quorum.

import { tally } from "./arithmetic";
import { GUARDED_TTL_MS } from "./options";
import type { Pending } from "./outcomes";
import type { Admission, LockNode, MarkedVote, Marker } from "./ports";
import { describeLoss, quarantineFor } from "./quarantine";

/** For how long after its marker was found missing a node may be new. */
const FIRST_USE_MS = 10_000;

/** How long a connected holder may take to find a restart and check its locks. */
export const HOLDER_NOTICE_MS = 2000;

const GRANTED: Vote = { kind: "granted" };

type Vote = MarkedVote | Pending;

/** What a decision needs besides the votes. */
export interface GrantRequest {
  readonly quorum: number;
  readonly ttlMs: number;
  /** The longest TTL in the nodes' earlier replies. */
  readonly knownTtlMs: number;
  readonly isFenced: boolean;
  /** When the requests were sent, monotonic. */
  readonly startedAt: number;
}

/**
 * - `open`: pending votes can change the result.
 * - `held`: so many nodes have the key that no quorum is left.
 * - `unreachable`: too few nodes voted.
 * - `contested`: a quorum granted, but it needs quarantined nodes, and another node has the key.
 * - `quarantined`: a quorum granted, but it needs nodes that may have lost the lock within its TTL.
 * - `early`: the lock would be won, but a holder may not have noticed a restart yet, see `noticedAt`.
 */
export type Grant = "won" | "open" | "held" | "unreachable" | "contested" | "quarantined" | "early";

/** @param votes one for each configured node */
export function decideGrant(votes: readonly Vote[], request: GrantRequest): Grant {
  let granted = 0;
  let refused = 0;
  let pending = 0;
  for (const { kind } of votes) {
    if (kind === "granted") granted += 1;
    else if (kind === "refused") refused += 1;
    else if (kind === "pending") pending += 1;
  }
  const { quorum } = request;
  const membership = votes.length;
  const faults = membership - granted - refused - pending;
  const result = tally({ granted, denied: refused + faults, membership, quorum });
  if (result === "open") return "open";
  if (result === "lost") return faults > membership - quorum ? "unreachable" : "held";

  const quarantineMs = longestQuarantineMs(votes, request);
  if (countGrants(votes, (marker) => isTrusted(marker, quarantineMs, request)) >= quorum) return "won";
  const admitted = findAdmittedQuorum(votes, quorum);
  if (admitted !== undefined && admitted.length >= membership) return "won";
  if (pending > 0) return "open";
  if (firstUse(votes, request) !== null) return "won";
  // A node that did not answer at the first use may have a key from before it.
  const lasting = votes.filter((vote) => vote.kind === "refused" && !vote.isPassing);
  if (lasting.some((vote) => !admitted?.includes(markerOf(vote)?.id ?? ""))) return "contested";
  if (admitted !== undefined) return "won";

  const ownMs = quarantineFor(request.ttlMs);
  const hasWaited = countGrants(votes, ({ lostAt }) => lostAt + ownMs <= request.startedAt) >= quorum;
  const isUnanimous = faults === 0 && !isQuorumEmptied(votes, request);
  if (!hasWaited && !isUnanimous) return "quarantined";
  return noticedAt(votes) > request.startedAt ? "early" : "won";
}

/** The admission of the nodes that answered, if they are a quorum and all are new. Otherwise null. */
export function firstUse(votes: readonly Vote[], { quorum, startedAt }: GrantRequest): Admission | null {
  const ids: string[] = [];
  let answers = 0;
  for (const vote of votes) {
    const marker = markerOf(vote);
    if (marker === undefined && vote.kind !== "granted" && vote.kind !== "refused") continue;
    answers += 1;
    if (marker === undefined && vote.kind === "granted") continue;
    // A node that is admitted already may have voted for a lock that another one has lost since.
    const isAdmitted = (marker?.admission?.membership ?? 0) >= votes.length;
    if (marker?.cause !== "missing" || isAdmitted || marker.lostAt + FIRST_USE_MS < startedAt) return null;
    ids.push(marker.id);
  }
  return answers >= quorum && ids.length > 0 ? { membership: votes.length, ids } : null;
}

/** Whether the keys that this attempt got could keep a rival with a quorum from winning. */
export function mayBlockRival(votes: readonly Vote[], request: GrantRequest): boolean {
  const rivals = votes.map((vote): Vote => {
    if (vote.kind === "refused") return { kind: "granted", marker: vote.marker };
    return vote.kind === "granted" ? { kind: "pending" } : vote;
  });
  return decideGrant(rivals, request) === "open";
}

/** When connected holders have had time to notice the latest restart, monotonic. */
export function noticedAt(votes: readonly Vote[]): number {
  return Math.max(...votes.map((vote) => markerOf(vote)?.restartedAt ?? Number.NEGATIVE_INFINITY)) + HOLDER_NOTICE_MS;
}

/** `GrantRequest.knownTtlMs` of these nodes. */
export function longestKnownTtlMs(nodes: readonly LockNode[]): number {
  let longestMs = 0;
  for (const { autoGuard } of nodes) longestMs = Math.max(longestMs, autoGuard?.longestTtlMs ?? 0);
  return longestMs;
}

/** Whether the quarantine of this node is over. */
export function hasServedQuarantine(
  { lostAt, longestTtlMs }: Marker,
  { knownTtlMs, startedAt }: Pick<GrantRequest, "knownTtlMs" | "startedAt">,
): boolean {
  return lostAt + quarantineFor(Math.max(GUARDED_TTL_MS, knownTtlMs, longestTtlMs)) <= startedAt;
}

/** The votes as a caller sees them: without markers, and with a grant that did not count as `quarantined`. */
export function explainVotes(votes: readonly Vote[], request: GrantRequest, grant: Grant): readonly Vote[] {
  if (grant !== "contested" && grant !== "quarantined" && grant !== "early") return votes.map(withoutMarker);
  const waits = votes.map((vote) => {
    if (vote.kind !== "granted" || vote.marker === undefined) return null;
    const { countsAt, until } = describeWait(vote.marker, votes, request, grant);
    const forMs = Math.ceil(countsAt - request.startedAt);
    return forMs > 0 ? { forMs, until, marker: vote.marker } : null;
  });
  // An admitted node has lost nothing, so it is named only if no other explains the refusal.
  const hasLoss = waits.some((wait) => wait?.marker.admission === null);
  return votes.map((vote, index) => {
    const wait = waits[index];
    if (!wait || (hasLoss && wait.marker.admission !== null)) return withoutMarker(vote);
    return { kind: "quarantined", forMs: wait.forMs, reason: `${describeLoss(wait.marker.cause)}${wait.until}` };
  });
}

function withoutMarker(vote: Vote): Vote {
  if (vote.kind === "pending" || (vote.marker === undefined && !vote.isPassing)) return vote;
  if (vote.kind === "granted" && vote.fence === undefined) return GRANTED;
  const { marker: _marker, isPassing: _isPassing, ...plain } = vote;
  return plain;
}

/** When a grant of this node counts, and what else would end the wait. */
function describeWait(
  marker: Marker,
  votes: readonly Vote[],
  request: GrantRequest,
  grant: "contested" | "quarantined" | "early",
): { readonly countsAt: number; readonly until: string } {
  if (grant === "early") return { countsAt: marker.restartedAt + HOLDER_NOTICE_MS, until: "" };
  if (grant === "contested") {
    const countsAt = marker.lostAt + longestQuarantineMs(votes, request);
    return { countsAt, until: " (it counts sooner once no node has the key)" };
  }
  const ownMs = quarantineFor(request.ttlMs);
  if (votes.every(({ kind }) => kind === "granted")) return { countsAt: marker.emptiedAt + ownMs, until: "" };
  const until = isQuorumEmptied(votes, request) ? "" : " (it counts sooner once every node answers)";
  return { countsAt: marker.lostAt + ownMs, until };
}

function markerOf(vote: Vote): Marker | undefined {
  return vote.kind === "pending" ? undefined : vote.marker;
}

function isQuorumEmptied(votes: readonly Vote[], { quorum, ttlMs, startedAt }: GrantRequest): boolean {
  const since = startedAt - quarantineFor(ttlMs);
  return votes.filter((vote) => (markerOf(vote)?.emptiedAt ?? since) > since).length >= quorum;
}

/** The number of grants that have no marker, or one that passes the test. */
function countGrants(votes: readonly Vote[], test: (marker: Marker) => boolean): number {
  let count = 0;
  for (const vote of votes) if (vote.kind === "granted" && (vote.marker === undefined || test(vote.marker))) count += 1;
  return count;
}

function longestQuarantineMs(votes: readonly Vote[], { ttlMs, knownTtlMs }: GrantRequest): number {
  let longestMs = Math.max(GUARDED_TTL_MS, ttlMs, knownTtlMs);
  for (const vote of votes) longestMs = Math.max(longestMs, markerOf(vote)?.longestTtlMs ?? 0);
  return quarantineFor(longestMs);
}

/** A node with fence counters from before a loss could issue a token twice, so the others must be heard. */
function isTrusted(marker: Marker, quarantineMs: number, { isFenced, startedAt }: GrantRequest): boolean {
  return marker.lostAt + quarantineMs <= startedAt && (marker.hasFences || !isFenced);
}

/**
 * The marker IDs of an admission, if a quorum of its nodes granted. They do not count together with other nodes: an
 * application that shares only one node with this one would otherwise vouch for it.
 */
function findAdmittedQuorum(votes: readonly Vote[], quorum: number): readonly string[] | undefined {
  let largest: readonly string[] | undefined;
  for (const vote of votes) {
    const admission = markerOf(vote)?.admission;
    if (!admission || admission.membership < votes.length || admission.ids.length <= (largest?.length ?? 0)) continue;
    if (countGrants(votes, ({ id }) => admission.ids.includes(id)) >= quorum) largest = admission.ids;
  }
  return largest;
}
