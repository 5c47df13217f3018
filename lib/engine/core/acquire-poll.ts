// The requests of one attempt to acquire, and the count of their votes.

import type { AcquireCall } from "./acquire";
import type { BreakerNode } from "./breaker";
import { askRefusersAgain } from "./contest";
import { announce, type Cancellation, type Engine } from "./engine";
import { commonFence, lacksFence, recoverAfterWin } from "./fencing";
import { decideGrant, explainVotes, type Grant, type GrantRequest, mayBlockRival, voteIfFree } from "./grant";
import { maxRequestTimeoutMs } from "./options";
import { needsPendingVotes, Poll, quorumWaitMs, TIMEOUT, type VoteSoFar } from "./poll";
import type {
  AcquireRequest,
  AcquireVote,
  ExtendVote,
  Fault,
  FenceProposal,
  Marked,
  MarkedVote,
  Marker,
} from "./ports";
import type { Token } from "./units";

export type Decision = "won" | "held_by_other" | "quorum_unreachable" | "aborted";

export const DECISIONS: Readonly<Record<Grant, Decision | null>> = {
  won: "won",
  open: null,
  held: "held_by_other",
  contested: "held_by_other",
  unreachable: "quorum_unreachable",
  waiting: "quorum_unreachable",
};

/** A request to all nodes whose votes `decideGrant` judges. */
abstract class GrantPoll<Result> extends Poll<MarkedVote, Result> implements GrantRequest {
  readonly resources: readonly string[];
  readonly ttlMs: number;
  readonly quorum: number;
  readonly isFenced: boolean;
  grant: Grant = "open";
  /** The votes that `grant` was decided on. */
  countedVotes: readonly VoteSoFar<MarkedVote>[] = this.votes;
  protected readonly engine: Engine;
  readonly #reason: AcquireCall["reason"];

  constructor(engine: Engine, call: AcquireCall) {
    const { resources, ttlMs, settings, waitUntil, retryMsMin = Number.POSITIVE_INFINITY } = call;
    const leftMs = Number.isFinite(waitUntil) ? waitUntil - engine.clock.now() : waitUntil;
    super(
      engine,
      Math.min(maxRequestTimeoutMs(ttlMs), Math.max(leftMs, retryMsMin)),
      Math.min(quorumWaitMs(ttlMs), leftMs),
    );
    this.engine = engine;
    this.#reason = call.reason;
    this.resources = resources;
    this.ttlMs = ttlMs;
    this.isFenced = settings.fencing;
    this.quorum = engine.quorum;
  }

  isCancelled(): boolean {
    return this.isSettled || this.engine.lines.isClosed;
  }

  lastMarker(nodeIndex: number): Marker | undefined {
    return this.engine.lockNodes[nodeIndex]?.autoGuard?.marker;
  }

  protected override needsMoreVotes(votes: readonly VoteSoFar<MarkedVote>[]): boolean {
    if (this.isCancelled() || this.engine.lines.isShutDown) return false;
    const withoutPending = votes.map((vote) => (vote.kind === "pending" ? TIMEOUT : vote));
    // A wait can be shorter once every node has answered.
    const freed = votes.map((vote) => (vote.kind === "pending" ? voteIfFree(undefined, 0) : vote));
    const isWaitNeedless = decideGrant(withoutPending, this) === "waiting" && decideGrant(freed, this) === "won";
    // Giving a node its fence counters is quicker than waiting for another node, so that is tried first.
    const restoresFirst = (this.#reason === undefined || this.#reason === "wait") && votes.some(lacksFence);
    return isWaitNeedless || (!restoresFirst && needsPendingVotes(votes, this.quorum));
  }

  protected override present(): readonly VoteSoFar<AcquireVote>[] {
    return explainVotes(this.countedVotes, this, this.grant);
  }
}

/** One acquire on all nodes. */
export class AcquirePoll extends GrantPoll<Decision> implements AcquireRequest {
  readonly token: Token;
  readonly cancellation: Cancellation;
  readonly proposal: FenceProposal | undefined;
  readonly queue: AcquireRequest["queue"];
  /** The fence that all nodes that granted have issued; null while they differ, and without fencing. */
  fence: number | null = null;
  /** See `LostAttempt`. */
  mayBlockRival = false;

  constructor(engine: Engine, call: AcquireCall, proposal: FenceProposal | undefined) {
    super(engine, call);
    this.token = engine.identity?.token(call.settings.intent) ?? engine.random.token();
    this.cancellation = engine.cancellations.begin(this.token);
    this.proposal = proposal;
    this.queue = call.fairWaiter?.beginRound(this.token, this.cancellation);
    announce(engine, this.token, call.ttlMs);
  }

  override isCancelled(): boolean {
    return this.cancellation.isCancelled || super.isCancelled();
  }

  protected send(node: BreakerNode, nodeIndex: number): Fault | null {
    return node.acquire(this, this, nodeIndex);
  }

  protected decide(votes: readonly VoteSoFar<MarkedVote>[]): Decision | null {
    this.grant = decideGrant(votes, this);
    if (this.queue !== undefined) this.mayBlockRival = this.grant === "held" && mayBlockRival(votes, this);
    // The queues of a fair lock end a split by themselves, and a manual clock would never end the pauses.
    else if (this.grant === "contested" && votes === this.votes && !this.engine.clock.isManual) return this.#askAgain();
    if (this.grant === "won" && this.isFenced) this.fence = commonFence(votes);
    return DECISIONS[this.grant];
  }

  /** The poll is settled by now, and is decided once the further answers are in. */
  #askAgain(): null {
    const { engine, resources, token, ttlMs, proposal, cancellation } = this;
    const { cancellations, lines } = engine;
    const isCancelled = (): boolean => cancellation.isCancelled || lines.isShutDown;
    const request = { resources, token, ttlMs, proposal, isCancelled };
    const roundTripMs = Math.max(...this.ballots().map((ballot) => ballot.roundTripMs ?? 0));
    cancellations.take(token, cancellation);
    void askRefusersAgain(engine, request, this.votes, roundTripMs).then((votes) => {
      this.countedVotes = votes;
      this.conclude(this.decide(votes) ?? "held_by_other");
      cancellations.drop(cancellation);
    });
    return null;
  }

  protected override whenSettled(votes: readonly VoteSoFar<MarkedVote>[]): void {
    this.engine.cancellations.drop(this.cancellation);
    if (this.isFenced) recoverAfterWin(this.engine, votes, this.startedAt);
  }
}

/** Fixed, so that a trace can tell such a reading from the failed extension of a lost lock. */
export const READING_TOKEN = "f".repeat(40) as Token;

/**
 * Finds out whether the restart guard still refuses a lock, without writing a key that would look like a hold. It
 * extends a token that no key has. The result is `won` if the wait is over, even if another client has the lock.
 */
export class ReadingPoll extends GrantPoll<Grant> {
  readonly token: Token = READING_TOKEN;

  override vote(nodeIndex: number, vote: Marked<ExtendVote | AcquireVote>, tookMs: number): void {
    const isFree = vote.kind === "missing" || vote.kind === "extended";
    super.vote(nodeIndex, isFree ? voteIfFree(vote.marker, this.startedAt) : vote, tookMs);
  }

  protected send(node: BreakerNode, nodeIndex: number): Fault | null {
    return node.send("extend", this, this, nodeIndex);
  }

  protected decide(votes: readonly VoteSoFar<MarkedVote>[]): Grant | null {
    const freed = votes.map((vote) => (vote.kind === "refused" ? voteIfFree(vote.marker, this.startedAt) : vote));
    const ifFree = decideGrant(freed, this);
    this.grant = ifFree === "waiting" ? decideGrant(votes, this) : ifFree;
    return this.grant === "open" ? null : this.grant;
  }
}
