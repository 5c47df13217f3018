// What docs/guarantees.md and docs/restart-guard.md promise for the guard mode auto, over what really happened.

import type { GuardedServer, StoredMarker, TrueVote } from "./guard-nodes";

/** For the drift of clocks, and the time that a reply travels. */
const slack = (ms: number): number => ms * 0.02 + 1200;

/** One request to all nodes. */
export interface TrueAttempt {
  readonly startedAt: number;
  readonly ttlMs: number;
  readonly isFenced: boolean;
  /** The grants and refusals that had arrived at the decision. */
  readonly heard: readonly TrueVote[];
  /** The servers that had neither answered nor timed out. */
  readonly pending: readonly GuardedServer[];
  /** The token that each server had then. */
  readonly tokens: ReadonlyMap<GuardedServer, string | null>;
}

export interface Hold {
  readonly token: string;
  readonly attempt: TrueAttempt;
  readonly fence: number | null;
  readonly from: number;
  until: number;
}

const quorumOf = ({ tokens }: TrueAttempt): number => Math.floor(tokens.size / 2) + 1;
const grantsOf = ({ heard }: TrueAttempt) => heard.filter(({ vote }) => vote.kind === "granted");

/** Why the rules require a grant, with time to spare; null if they may refuse. */
export function whyDue(attempt: TrueAttempt, longestTtlMs: number): string | null {
  const { heard, startedAt, ttlMs, tokens, isFenced } = attempt;
  const [granted, quorum] = [grantsOf(attempt), quorumOf(attempt)];
  const count = (test: (marker: StoredMarker) => boolean) => granted.filter(({ marker }) => test(marker)).length;
  const isPast = (time: number, ms: number) => time + ms + slack(ms) < startedAt;
  const quarantineMs = Math.max(60_000, longestTtlMs);
  if (count(({ lostAt, hasFences }) => isPast(lostAt, quarantineMs) && (hasFences || !isFenced)) >= quorum)
    return "rule 1";
  const isNew = ({ marker }: TrueVote) =>
    marker.cause === "missing" && !marker.admission && marker.lostAt > startedAt - 8000;
  if (granted.length >= quorum && heard.every(isNew)) return "rule 3";
  if (granted.length < heard.length) return null;
  const admissions = granted.flatMap(({ marker }) =>
    marker.admission?.membership === tokens.size ? [marker.admission] : [],
  );
  if (admissions.some(({ ids }) => count(({ id }) => ids.includes(id)) >= quorum)) return "an admission";
  if (count(({ restartedAt }) => !isPast(restartedAt, 2000)) > 0) return null;
  if (count(({ lostAt }) => isPast(lostAt, ttlMs)) >= quorum) return "rule 2, by the TTL";
  const isUnanimous = granted.length === tokens.size && count(({ emptiedAt }) => !isPast(emptiedAt, ttlMs)) < quorum;
  return isUnanimous ? "rule 2, by every node" : null;
}

/** Whether a lock was granted although a quorum had restarted empty within its TTL, as a process saw. */
export function ignoresEmptiedQuorum(attempt: TrueAttempt): boolean {
  const emptied = attempt.heard.filter(({ marker }) => marker.emptiedAt + attempt.ttlMs > attempt.startedAt);
  return emptied.length >= quorumOf(attempt);
}

/** The exception of the promise under which `second` was granted while `first` was held; null if there is none. */
export function findException(first: Hold, second: Hold): "no key" | "longer TTL" | "first use" | null {
  const { heard, pending, tokens, ttlMs } = second.attempt;
  const isLost = grantsOf(second.attempt).some(
    ({ server, at }) => (server.lostTokens.get(first.token) ?? at + 1) <= at,
  );
  if (!isLost) return null;
  // A node with the key that is merely slower must be waited for, unless the others' votes show no reason to.
  const isUnheard = pending.some((server) => tokens.get(server) === first.token);
  const areAllAdmitted = heard.some(({ marker }) => marker.admission?.ids.length === tokens.size);
  if (isUnheard && !areAllAdmitted && (first.attempt.ttlMs <= ttlMs || knewTtl(first, second))) return null;
  const isNew = ({ marker }: TrueVote) =>
    marker.cause === "missing" && (marker.admittedAt > first.from || marker.admission?.membership !== tokens.size);
  const [young, others] = [heard.filter(isNew), heard.filter((vote) => !isNew(vote))];
  // Others may answer once the new nodes are admitted, but must not have the key.
  const wasAdmitted =
    young.some(({ marker }) => marker.admission !== null) &&
    others.every(({ vote, isPassing }) => vote.kind === "granted" || isPassing);
  if (young.length >= quorumOf(second.attempt) && (others.length === 0 || wasAdmitted)) return "first use";
  const silent = [...tokens.keys()].filter((server) => !heard.some((vote) => vote.server === server));
  const isSeen = heard.some(
    ({ vote, isPassing }) => vote.kind === "refused" && vote.holder === first.token && !isPassing,
  );
  if (isSeen) return first.attempt.ttlMs > ttlMs && !knewTtl(first, second) ? "longer TTL" : null;
  if (silent.every((server) => tokens.get(server) !== first.token)) return "no key";
  return first.attempt.ttlMs > ttlMs ? "longer TTL" : null;
}

function knewTtl(first: Hold, { attempt }: Hold): boolean {
  return attempt.heard.some(({ marker }) => marker.longestTtlMs >= first.attempt.ttlMs);
}

/** Whether the fence of `second` may be the lower one, because only the clients' clocks could order the two. */
export function dependsOnClocks(first: Hold, second: Hold): boolean {
  const [from, until] = [first.attempt.startedAt, second.from];
  const overlaps = (period: { from: number; until: number }) => period.from <= until && period.until >= from;
  const servers = [...second.attempt.tokens.keys()];
  const kept = grantsOf(first.attempt).filter(
    ({ server }) => !server.uninformed.some((lost) => lost.from >= from && lost.from <= until),
  );
  if (kept.some(({ server }) => !server.silences.some(overlaps))) return false;
  const isUninformedAt = (server: GuardedServer, at: number) =>
    server.uninformed.some((each) => each.from <= at && at <= each.until);
  const moments = [from, ...servers.flatMap(({ uninformed }) => uninformed.map((each) => each.from))];
  const hasQuorumLost = moments
    .filter((at) => at >= from && at <= until)
    .some((at) => servers.filter((server) => isUninformedAt(server, at)).length >= quorumOf(second.attempt));
  const granted = grantsOf(second.attempt);
  const needsUninformed = granted.filter(({ marker }) => marker.hasFences).length < quorumOf(second.attempt);
  return (hasQuorumLost && kept.length === 0) || (needsUninformed && granted.length < servers.length);
}
