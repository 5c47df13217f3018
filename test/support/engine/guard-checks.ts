// What docs/guarantees.md and docs/restart-guard.md promise for the guard mode auto, over what really happened. It
// shares no code or constant with the engine.

import type { Marker } from "@/lib/engine/core";
import { type GuardedServer, type Loss, type Period, RESTARTS, type RecordingNode, type TrueVote } from "./guard-nodes";

const GRACE_MS = 2000;
const RECENT_MS = 60_000;

/** For a holder to hear of a loss: a second until its next check, and the wait for slower nodes. */
export const HEARD_WITHIN_MS = 1400;

/** For how long a circuit breaker can stay open after a silence. */
const BREAKER_MS = 6000;

/** For the drift of clocks, and the time that a reply travels. */
const slack = (ms: number): number => ms * 0.01 + 100;
const longWait = (ttlMs: number): number => Math.min(Math.max(ttlMs, GRACE_MS), 30_000);
const quorumOf = ({ nodes }: TrueProcess): number => Math.floor(nodes.length / 2) + 1;
const isRestart = ({ kind }: Loss): boolean => RESTARTS.some((each) => each === kind);
const touches = (periods: readonly Period[], from: number, until: number): boolean =>
  periods.some((period) => period.from <= until && period.until >= from);
const lossesIn = ({ losses }: GuardedServer, from: number, until: number): readonly Loss[] =>
  losses.filter(({ at }) => at >= from && at <= until);

export interface TrueProcess {
  readonly nodes: readonly RecordingNode[];
  readonly pauses: Period[];
}

/** An acquire or takeover that a quorum granted. */
export interface TrueAttempt {
  readonly process: TrueProcess;
  readonly startedAt: number;
  readonly ttlMs: number;
  readonly isTakeover: boolean;
  /** The answer that counted, of each node that gave one. */
  readonly heard: readonly TrueVote[];
  /** The nodes that had neither answered nor timed out, with the ID of the last marker that each had shown. */
  readonly pending: readonly { readonly knownId: string | undefined }[];
}

/** From a grant until its holder stops, by its own will or at its signal. */
export interface Hold extends Period {
  readonly token: string;
  /** The token that it took over. */
  readonly replaced: string | null;
  readonly attempt: TrueAttempt;
  readonly fence: number | null;
  /** Every request with its token. */
  readonly votes: readonly TrueVote[];
  detachedAt: number;
}

const countServers = (votes: readonly TrueVote[]): number => new Set(votes.map(({ server }) => server)).size;
const isGrant = ({ kind }: TrueVote): boolean => kind === "granted" || kind === "extended";
const isRefusal = (vote: TrueVote): boolean => vote.kind === "refused" || hidesKey(vote);
const hidesKey = ({ kind, before, request }: TrueVote): boolean =>
  kind === "quarantined" && before !== null && request.replaces?.some((token) => token === before) === false;

/** Whether the process ran and its connection to the node was sound, whatever the server did. */
function isConnected(process: TrueProcess, node: RecordingNode, from: number, until: number): boolean {
  return !touches(process.pauses, from, until) && !touches(node.troubles, from, until);
}

function isAnswering(process: TrueProcess, node: RecordingNode, from: number, until: number): boolean {
  return isConnected(process, node, from, until) && !touches(node.target.outages, from, until);
}

function hadRecentLoss({ restartedAt, flushedAt, evictedAt }: Marker, { startedAt, ttlMs }: TrueAttempt): boolean {
  const recentMs = Math.max(RECENT_MS, ttlMs);
  return Math.max(restartedAt, flushedAt, evictedAt) + recentMs - slack(recentMs) > startedAt;
}

/** The contender's rule that a grant breaks; null if there is none. */
export function findBrokenRule(attempt: TrueAttempt): string | null {
  const { process, heard, pending, startedAt, ttlMs, isTakeover } = attempt;
  const [granted, quorum] = [heard.filter(isGrant), quorumOf(process)];
  if (granted.length < quorum) return "no quorum granted";
  if (granted.some(({ at, marker }) => at < marker.restartedAt + GRACE_MS - slack(GRACE_MS)))
    return "a node was in its grace period";
  if (granted.filter(({ marker }) => !hadRecentLoss(marker, attempt)).length >= quorum) return null;
  const others = [...heard.filter(isRefusal).map(({ marker }) => marker.id), ...pending.map(({ knownId }) => knownId)];
  const usable = granted.filter(
    ({ marker }) => !hadRecentLoss(marker, attempt) || others.every((id) => id === marker.id),
  );
  if (usable.length < quorum) return pending.length > 0 ? "a node was not heard" : "a node has the key";
  if (isTakeover) return null;
  const longMs = longWait(ttlMs);
  const isWaiting = (since: number) => since + longMs - slack(longMs) > startedAt;
  const count = (test: (marker: Marker) => boolean) => heard.filter(({ marker }) => test(marker)).length;
  const isQuorumEmptied = count(({ emptiedAt }) => isWaiting(emptiedAt)) >= quorum;
  if (isQuorumEmptied && usable.filter(({ marker }) => !isWaiting(marker.emptiedAt)).length < quorum)
    return "a quorum was emptied";
  // A process that reads its replies late takes the times in them for later than they are.
  const lateMs = Math.max(...heard.map(({ at, readAt }) => readAt - at));
  const isQuorumNew = count(({ createdAt }) => createdAt + RECENT_MS + slack(RECENT_MS) + lateMs > startedAt) >= quorum;
  if (heard.length === process.nodes.length || isQuorumNew) return null;
  const counting = usable.filter(({ marker }) => !isWaiting(Math.max(marker.restartedAt, marker.flushedAt)));
  return counting.length < quorum ? "a node was silent after a restart or flush" : null;
}

/** Whether the table of waits required a call for a free lock to succeed. */
export function isGrantDue(process: TrueProcess, ttlMs: number, { from, until }: Period): boolean {
  const longMs = longWait(ttlMs);
  const answering = process.nodes.filter((node) => isAnswering(process, node, from - BREAKER_MS, until));
  // A call sits out a grace period, so a node need not have been up for long.
  const restarted = process.nodes.filter(
    (node) => !answering.includes(node) && isConnected(process, node, from - BREAKER_MS, until) && isBack(node.target),
  );
  function isBack({ outages, losses }: GuardedServer): boolean {
    const recent = outages.filter((outage) => touches([outage], from - BREAKER_MS, until));
    return recent.every((outage) => outage.until < from && losses.some(({ at }) => at === outage.until));
  }
  const servers = [...answering, ...restarted].map(({ target }) => target);
  if (process.nodes.some(({ target }) => lossesIn(target, from, until).length > 0)) return false;
  const isWaiting = (since: number) => since + longMs + slack(longMs) > from + GRACE_MS;
  const isEmptied = ({ losses }: GuardedServer, earlierMs = 0) =>
    losses.some(
      (loss) =>
        isRestart(loss) &&
        isWaiting(loss.at + earlierMs) &&
        losses.some((each) => each.at >= loss.at && each.wasMarkerMissing),
    );
  const quorum = quorumOf(process);
  const isQuorumEmptied = process.nodes.filter(({ target }) => isEmptied(target, GRACE_MS)).length >= quorum;
  const isNew = ({ losses }: GuardedServer) =>
    !losses.some(isRestart) &&
    losses.some(({ kind, noticedAt }) => (kind === "new" || kind === "flush") && noticedAt > until - 0.98 * RECENT_MS);
  const isSilenceHarmless = servers.length === process.nodes.length || servers.filter(isNew).length >= quorum;
  const hasLongWait = ({ losses }: GuardedServer) =>
    losses.some((loss) => loss.kind !== "delete" && !isPlainEviction(loss) && isWaiting(loss.noticedAt));
  const counting = servers.filter(
    (server) => !(isQuorumEmptied && isEmptied(server)) && (isSilenceHarmless || !hasLongWait(server)),
  );
  return counting.length >= quorum;
}

/** An eviction of the marker on a server that has just started looks like a restart. */
function isPlainEviction({ kind, startsGrace }: Loss): boolean {
  return kind === "evict" && !startsGrace;
}

/** When the holder's process last continued after a pause that forbids reclaims; -Infinity for never. */
function findResumption({ attempt }: Hold, before: number, pauseMs: number): number {
  const pauses = attempt.process.pauses.filter(({ from, until }) => until - from > pauseMs && from <= before);
  return Math.max(...pauses.map(({ until }) => until).filter((until) => until > attempt.startedAt));
}

/** The limit under which the holder need not have reclaimed its key after this restart; null if it had to. */
function excuseReclaim(hold: Hold, node: RecordingNode, restart: Loss): string | null {
  const { process, startedAt } = hold.attempt;
  // A process tries to connect twice a second, and the others may be faster.
  const until = Math.min(restart.at + GRACE_MS, restart.noticedAt + GRACE_MS);
  if (hold.detachedAt <= until) return "detached";
  if (!isAnswering(process, node, restart.at + 1e-6, until)) return "paused or cut off";
  const resumedAt = findResumption(hold, restart.at, 2400);
  const confirmers = hold.votes.filter((vote) => isGrant(vote) && vote.sentAt >= resumedAt && vote.readAt < restart.at);
  const rounds = Map.groupBy(confirmers, ({ sentAt }) => sentAt);
  if (resumedAt > 0 && ![...rounds.values()].some((round) => countServers(round) >= quorumOf(process)))
    return "paused or cut off";
  if (restart.after !== null && restart.after !== hold.token && restart.after !== hold.replaced) return "an older key";
  const rivals = node.target.reclaims.filter(
    ({ after, at }) => after !== hold.token && at >= restart.at && at <= until,
  );
  if (rivals.length > 0) return "another holder's reclaim";
  const deletions = process.nodes.flatMap(({ target }) => lossesIn(target, startedAt, until));
  if (deletions.some(({ kind }) => kind === "delete")) return "deleted";
  const hasSeenOther = hold.votes.some(({ verb, kind, at }) => verb === "check" && kind === "refused" && at <= until);
  return hasSeenOther && deletions.some((loss) => !isRestart(loss)) ? "deleted" : null;
}

/** The limit under which a node that granted a hold lacks its key at `until`; null if it must have it. */
function excuseKey(hold: Hold, node: RecordingNode, until: number): string | null {
  const written = hold.votes.find((vote) => vote.server === node.target && vote.after === hold.token);
  const losses = lossesIn(node.target, written?.at ?? until, until);
  if (losses.some((loss) => !isRestart(loss) && loss.before === hold.token && loss.after === null)) return "deleted";
  for (const restart of losses.filter(isRestart)) {
    const wasWiped = lossesIn(node.target, restart.at, Math.min(until, restart.at + GRACE_MS)).some(
      (loss) => !isRestart(loss),
    );
    const excuse = wasWiped ? "deleted" : excuseReclaim(hold, node, restart);
    if (excuse !== null && restart.kind !== "kept") return excuse;
  }
  return null;
}

/** The nodes whose keys a hold relies on at `at`: those that gave it its current validity. */
function listKeepers(hold: Hold, at: number): readonly RecordingNode[] {
  const { process, heard } = hold.attempt;
  const extensions = hold.votes.filter((vote) => vote.verb === "extend" && vote.request.replaces === undefined);
  const rounds = Map.groupBy(
    extensions.filter((vote) => isGrant(vote) && vote.readAt <= at && vote.readAt - vote.sentAt < 50),
    ({ request }) => request,
  );
  const last = [heard.filter(isGrant), ...rounds.values()].findLast(({ length }) => length >= quorumOf(process)) ?? [];
  return process.nodes.filter(({ target }) => last.some(({ server }) => server === target));
}

/** Whether a holder had to keep the lock that it was told it has lost at `at`. */
export function mustKeep(hold: Hold, at: number): boolean {
  const keepers = listKeepers(hold, at).filter((node) => excuseKey(hold, node, at) === null);
  return keepers.length >= quorumOf(hold.attempt.process);
}

/** Whether a holder had to hear between these times that fewer than a quorum have its key. */
export function mustHear(hold: Hold, from: number, until: number): boolean {
  const { process } = hold.attempt;
  const mayConfirm = (node: RecordingNode): boolean => {
    const own = hold.votes.filter(({ server, after }) => server === node.target && after === hold.token);
    const hasKey = node.target.token === hold.token || lossesIn(node.target, from + 1e-6, until).length > 0;
    return (
      hasKey || own.some(({ at }) => at >= from) || (own.length > 0 && !isAnswering(process, node, from - 600, until))
    );
  };
  if (hold.detachedAt <= until || touches(process.pauses, from, until)) return false;
  return process.nodes.filter(mayConfirm).length < quorumOf(process);
}

/** Whether a holder had to give its key to a node that restarted at `from`, and has no key at `until`. */
export function mustHeal(hold: Hold, from: number, until: number): boolean {
  const { process, startedAt } = hold.attempt;
  const isCalm = (node: RecordingNode) =>
    isAnswering(process, node, from + 1e-6, until) &&
    isConnected(process, node, startedAt - BREAKER_MS, until) &&
    !touches(
      node.target.outages.filter((outage) => outage.until !== from),
      startedAt - BREAKER_MS,
      until,
    ) &&
    lossesIn(node.target, startedAt, until).every((loss) => isRestart(loss) && loss.at === from && loss.after === null);
  const wasTaken = hold.votes.some(({ kind, at }) => kind === "refused" && at >= from);
  return !wasTaken && hold.from < from && hold.detachedAt > until && process.nodes.every(isCalm);
}

/** Why a reclaim must not have written this key; null if it was allowed to. */
export function findForbiddenReclaim(hold: Hold, reclaim: TrueVote): string | null {
  const { process, startedAt } = hold.attempt;
  if (reclaim.sentAt > Math.min(hold.until, hold.detachedAt)) return "it had ended";
  const resumedAt = findResumption(hold, reclaim.sentAt, 3100);
  const confirmers = hold.votes.filter(
    (vote) => isGrant(vote) && vote.sentAt >= resumedAt && vote.readAt <= reclaim.sentAt,
  );
  if (resumedAt > 0 && countServers(confirmers) < quorumOf(process)) return "its process had been paused";
  const hasSeenDeleted = process.nodes.some(({ target }) => {
    const checks = hold.votes.filter(
      ({ server, verb, readAt }) => server === target && verb === "check" && readAt < reclaim.sentAt,
    );
    const [last, losses] = [checks.at(-1), lossesIn(target, startedAt, checks.at(-1)?.at ?? 0)];
    const wasConfirmed = hold.attempt.heard.some((vote) => vote.server === target && isGrant(vote));
    const isDeleted =
      losses.length > 0 && losses.every(({ kind, before }) => kind === "delete" && before === hold.token);
    const later = hold.votes.filter(
      (vote) =>
        isGrant(vote) &&
        vote.sentAt >= (checks.find(({ kind }) => kind !== "extended")?.sentAt ?? 0) &&
        vote.readAt <= reclaim.sentAt,
    );
    // After an extension the key may have expired instead, and a quorum's confirmation decides.
    const isRefuted = hold.votes.some(({ verb }) => verb === "extend") && countServers(later) >= quorumOf(process);
    return wasConfirmed && isDeleted && last?.kind === "missing" && !isRefuted;
  });
  return hasSeenDeleted ? "its holder had seen it deleted" : null;
}

/** The limit under which `second` was granted while `first` was held; null if there is none. */
export function findLimit(first: Hold, second: Hold): string | null {
  const { heard } = second.attempt;
  const granted = heard.filter(isGrant);
  const keeper = heard.find((vote) => isRefusal(vote) && vote.before === first.token);
  const lost = granted.filter(({ marker }) => hadRecentLoss(marker, second.attempt));
  const isOrdinary =
    granted.length - lost.filter(({ marker }) => marker.id !== keeper?.marker.id).length >=
    quorumOf(second.attempt.process);
  if (keeper !== undefined && !isOrdinary) return null;
  const shared = listKeepers(first, second.from).filter(({ target }) =>
    granted.some(({ server }) => server === target),
  );
  const excuses = shared.map((node) => excuseKey(first, node, second.from));
  return excuses.includes(null) ? null : (excuses[0] ?? null);
}

/** Whether the fence of `second` may be the lower one, because only the clients' clocks could order the two. */
export function dependsOnClocks(first: Hold, second: Hold): boolean {
  const [from, until] = [first.attempt.startedAt, second.from];
  const { process, heard } = second.attempt;
  const granted = heard.filter(isGrant);
  const hasKept = (server: GuardedServer, since: number) =>
    !server.uninformed.some((lost) => lost.from >= since && lost.from <= until);
  const reclaims = first.votes.filter((vote) => vote.request.reclaim !== undefined && isGrant(vote));
  if (
    reclaims.some(
      ({ server, at }) => hasKept(server, at) && granted.some((vote) => vote.server === server && vote.at > at),
    )
  )
    return false;
  const kept = process.nodes.filter(
    ({ target }) =>
      first.attempt.heard.some((vote) => vote.server === target && isGrant(vote)) && hasKept(target, from),
  );
  if (
    kept.some(
      ({ target }) =>
        !touches(target.outages, from - BREAKER_MS, until) && !touches(target.cuts, from - BREAKER_MS, until),
    )
  )
    return false;
  const servers = process.nodes.map(({ target }) => target);
  const moments = [from, ...servers.flatMap(({ uninformed }) => uninformed.map((each) => each.from))];
  const hasQuorumLost = moments
    .filter((at) => at >= from && at <= until)
    .some((at) => servers.filter(({ uninformed }) => touches(uninformed, at, at)).length >= quorumOf(process));
  const needsUninformed = granted.filter(({ marker }) => marker.hasFences).length < quorumOf(process);
  return (hasQuorumLost && kept.length === 0) || (needsUninformed && granted.length < servers.length);
}
