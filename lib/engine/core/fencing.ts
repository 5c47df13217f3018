import type { BreakerNode } from "./breaker";
import type { Cancellation, Engine } from "./engine";
import type { FenceClock } from "./fence-clock";
import { findLossTime, RECENT_LOSS_MS } from "./grant";
import { maxRequestTimeoutMs } from "./options";
import type { Pending } from "./outcomes";
import { Poll, PollTimeouts } from "./poll";
import type { AcquireVote, Ballot, Clock, Fault, MarkedVote, Marker, RaiseFenceVote } from "./ports";
import type { Token } from "./units";
import type { RequestOf, VerbName, VoteOf } from "./verbs";

/**
 * The greatest age at which a reading of the fence counters is still used, in multiples of the node timeout. It is far
 * less than the quarantine of a node that loses its data again.
 */
const READING_AGE_MAX_NODE_TIMEOUTS = 2;

/** A lock that a quorum has granted, but whose fence is not agreed yet. */
interface GrantedLock {
  readonly resources: readonly string[];
  readonly token: Token;
  readonly ttlMs: number;
  readonly cancellation: Cancellation;
  ballots(): readonly Ballot<AcquireVote | Pending>[];
}

type Agreement =
  | { readonly kind: "agreed"; readonly fence: number }
  /** The ballots show the fault of a node that did not agree instead of its grant. */
  | { readonly kind: "failed"; readonly ballots: readonly Ballot<AcquireVote | Pending>[] };

/**
 * The fence of a lock that a quorum has granted: the highest number that these nodes issued, M, once each of them has stored M.
 *
 * Claim: two locks that share a resource r have different fences, and a lock that was requested after another one was won has the higher fence.
 * Proof: let V be the quorum that granted a lock; all of V have stored M, since storing it only succeeds while the lock's keys still hold its token.
 * V1 and V2 share a node j. A token is written on j at most once before its lock is won. So on j either token 1 was gone from r before token 2 was
 * written, or the other way round; take the former. When j stored M1, r held token 1, so j's counter of r was at least M1 when token 2 was written there.
 * Hence M2 >= n2(j) >= M1 + 1. If lock 2 was requested after lock 1 was won, it is the former case. No clock is involved. A heal writes a token a second
 * time, but only after its lock was won.
 *
 * Several resources share one fence: a node issues more than the highest of their counters and writes it to each, so the proof holds for each resource.
 */
export async function agreeOnFence(engine: Engine, lock: GrantedLock): Promise<Agreement> {
  const { resources, token, ttlMs, cancellation } = lock;
  const ballots = lock.ballots();
  const fence = Math.max(...ballots.flatMap(({ vote }) => (vote.kind === "granted" ? [vote.fence ?? 0] : [])));
  const behind = engine.nodes.filter((_, index) => isBehind(ballots[index]?.vote, fence));
  if (behind.length > 0) {
    const answers = await askAll("raiseFence", {
      clock: engine.clock,
      nodes: behind,
      maxMs: maxRequestTimeoutMs(ttlMs),
      request: (isSettled) => ({ resources, token, fence, isCancelled: () => cancellation.isCancelled || isSettled() }),
    });
    if (answers.some((answer) => answer.vote.kind !== "raised")) {
      return { kind: "failed", ballots: ballots.map((ballot) => withFault(ballot, answers)) };
    }
  }
  return { kind: "agreed", fence };
}

/** The fence that every node that granted has issued; null when they differ. */
export function commonFence(votes: readonly (AcquireVote | Pending)[]): number | null {
  let common: number | null = null;
  for (const vote of votes) {
    if (vote.kind !== "granted") continue;
    if (vote.fence === undefined || (common !== null && vote.fence !== common)) return null;
    common = vote.fence;
  }
  return common;
}

/** Restores the counters of nodes that lost them, although a quorum granted without these nodes: the next lock may need them. */
export function recoverAfterWin(engine: Engine, votes: readonly (MarkedVote | Pending)[], startedAt: number): void {
  const granted = votes.filter((vote) => vote.kind === "granted");
  const hasOldCounters = granted.some(({ marker }) => marker?.hasFences === false && isSettledLoss(marker, startedAt));
  if (engine.fences !== null && (hasOldCounters || votes.some(lacksFence)) && granted.length >= engine.quorum) {
    void recoverFences(engine, engine.fences);
  }
}

/** Whether the node refused only because it has no fence counters. */
export function lacksFence(vote: AcquireVote | Pending): boolean {
  return vote.kind === "error" && vote.lacksFence === true;
}

/** One recovery at a time: callers share the one in flight. @returns whether a node was given counters, so that another attempt makes sense */
export function recoverFences(engine: Engine, fences: FenceClock): Promise<boolean> {
  fences.recovery ??= recover(engine, fences).finally(() => {
    fences.recovery = null;
  });
  return fences.recovery;
}

/**
 * Gives counters to nodes that have lost theirs, or never had any. Such a node grants no fenced lock: it could issue a number a second time.
 *
 * It gets the highest number of membership - quorum + 1 nodes that have counters. Every won lock left its fence on a quorum, so one of them has it, as
 * long as fewer than a quorum of nodes lost their counters together. When a quorum lost them, only the clocks of the clients keep fences in order, and
 * the nodes report that, unless no node has counters: a first use looks the same.
 *
 * In the guard mode `auto`, the counters that a node has after a loss are only a lower bound, and its grant needs the others to be heard. That ends with
 * a recovery that heard enough informed nodes, or all, and began a minute after the loss: until then, a lock whose fence it lost could still be won without the others knowing yet.
 *
 * Nothing is restored while a node that might know more does not answer, or when the reading is old because this process was paused: another client
 * could have restored a node meanwhile, and the node could have issued fences and lost them again.
 */
async function recover(engine: Engine, fences: FenceClock): Promise<boolean> {
  const { clock, nodes, quorum, timeLimit } = engine;
  const startedAt = clock.now();
  const readings = await askAll("readFence", { clock, nodes, request: () => ({}) });
  const answers = nodes.flatMap((node, index) => {
    const vote = readings[index]?.vote;
    return vote?.kind === "high_water" ? [{ node, ...vote }] : [];
  });
  const known = answers.flatMap(({ fence }) => fence ?? []);
  const uninformed = answers.filter(({ fence, marker }) => fence === null || marker?.hasFences === false);
  const enough = nodes.length - quorum + 1;
  const areTooManyLost = answers.length - known.length >= quorum;
  const isCertain = answers.length - uninformed.length >= enough || answers.length === nodes.length;
  if (clock.now() - startedAt > READING_AGE_MAX_NODE_TIMEOUTS * timeLimit.longestMs) return false;
  if (known.length < enough && !areTooManyLost) return false;
  const fence = Math.max(fences.lastSeen, ...known);
  const isGuess = areTooManyLost && known.length > 0;
  const restoring = uninformed.flatMap(({ node, marker, fence: own }) => {
    const markerId = isCertain && marker !== undefined && isSettledLoss(marker, startedAt) ? marker.id : undefined;
    if (own !== null && markerId === undefined) return [];
    const request = (isCancelled: () => boolean) => ({ fence, isGuess, markerId, isCancelled });
    return askAll("restoreFence", { clock, nodes: [node], request });
  });
  return (await Promise.all(restoring)).flat().some(({ vote }) => vote.kind === "restored");
}

/** Whether no attempt that the node voted in before its loss can still be running. */
function isSettledLoss(marker: Marker, now: number): boolean {
  return findLossTime(marker) + RECENT_LOSS_MS <= now;
}

function isBehind(vote: AcquireVote | Pending | undefined, fence: number): boolean {
  return vote?.kind === "granted" && vote.fence !== fence;
}

function withFault(
  ballot: Ballot<AcquireVote | Pending>,
  answers: readonly Ballot<RaiseFenceVote>[],
): Ballot<AcquireVote | Pending> {
  const answer = answers.find(({ node }) => node === ballot.node);
  if (answer === undefined || answer.vote.kind === "raised") return ballot;
  return { ...ballot, vote: faultOf(answer.vote) };
}

function faultOf(vote: Exclude<RaiseFenceVote, { readonly kind: "raised" }>): Fault {
  const isFault = vote.kind !== "missing" && vote.kind !== "refused";
  return isFault ? vote : { kind: "error", reason: "the lock was lost before its fencing token was confirmed" };
}

/** The arguments of `askAll`. */
interface FencePollOptions<Name extends VerbName> {
  readonly nodes: readonly BreakerNode[];
  readonly clock: Clock;
  /** The upper bound of each node's timeout, in milliseconds. */
  readonly maxMs?: number;
  /** Builds the request. `isSettled` returns true once answers no longer count. */
  readonly request: (isSettled: () => boolean) => RequestOf<Name>;
}

/** Sends a request to some nodes. @returns their ballots, once each has answered or timed out */
function askAll<Name extends VerbName>(
  verb: Name,
  pollOptions: FencePollOptions<Name>,
): Promise<readonly Ballot<VoteOf<Name>>[]> {
  return new FencePoll(verb, pollOptions).start().settled();
}

class FencePoll<Name extends VerbName> extends Poll<VoteOf<Name>, never> {
  readonly #verb: Name;
  readonly #request: RequestOf<Name>;

  constructor(verb: Name, { nodes, clock, maxMs, request }: FencePollOptions<Name>) {
    super({ nodes, clock, timeLimit: new PollTimeouts(clock, nodes, maxMs) });
    this.#verb = verb;
    this.#request = request(() => this.isSettled);
  }

  protected send(node: BreakerNode, nodeIndex: number): Fault | null {
    return node.send(this.#verb, this.#request, this, nodeIndex);
  }

  protected decide(): null {
    return null;
  }
}
