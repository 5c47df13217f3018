import type { BreakerNode } from "./breaker";
import type { Pending } from "./outcomes";
import type { Ballot, Clock, Fault, VoteSink } from "./ports";
import { type MonotonicMs, monotonicMs } from "./units";

const PENDING: Pending = { kind: "pending" };
export const TIMEOUT: Fault = { kind: "timeout" };
const NOT_ANSWERED = -1;

/** How many finished polls `PollTimeouts` removes at once: removing one costs as much as removing many. */
const REMOVAL_BATCH_SIZE = 256;

const QUORUM_WAIT_MS_MAX = 5000;

/** Shortest pause between two checks of the nodes that a poll waits for. It grows with the wait, since many polls may be waiting. */
const RECHECK_MS_MIN = 5;

let serials = 0;

/** A new `TimedRequest.serial`. */
export function nextSerial(): number {
  return ++serials;
}

/** How long a request for a lock with this TTL waits for votes that the quorum needs. */
export function quorumWaitMs(ttlMs: number): number {
  return Math.min(ttlMs / 10, QUORUM_WAIT_MS_MAX);
}

/** Whether fewer than a quorum have voted, and the pending nodes can make up for it. A split vote is no reason to wait for a hung minority. */
export function needsPendingVotes(votes: readonly { readonly kind: string }[], quorum: number): boolean {
  let voted = 0;
  let pending = 0;
  for (const { kind } of votes) {
    if (kind === "pending") pending += 1;
    else if (kind !== "timeout" && kind !== "unreachable" && kind !== "quarantined" && kind !== "error") voted += 1;
  }
  return voted < quorum && voted + pending >= quorum;
}

/** The vote of one node so far. */
export type VoteSoFar<Vote> = Vote | Fault | Pending;

/** Whom a poll asks, and the timer that it shares with other polls. */
interface PollSetup {
  readonly nodes: readonly BreakerNode[];
  readonly clock: Clock;
  readonly timeLimit: PollTimeouts;
  /** Whether a late or unavailable node may be awaited, as described for `Poll`. */
  readonly waitsForQuorum?: boolean;
}

/**
 * Sends one request to all nodes at once and counts their votes. It is decided as soon as the votes allow, and settled
 * once every node has answered or timed out. Each node has its own time limit, `voteMs`, which `PollTimeouts` enforces.
 *
 * With `waitsForQuorum`, a late or unavailable node is "awaited": it stays pending for up to `waitMs` while its vote is
 * needed. A late node has the request already. An unavailable one is offered it again at each recheck, through
 * `sendDeferred`. A release is the exception: the node itself sends it when it reconnects.
 *
 * A vote after the decision is kept for `settled`. A vote after its node has timed out never counts. A subclass is
 * itself the request and the receiver of the votes: separate closures and promises for each node took most of the
 * client's CPU time per lock.
 */
export abstract class Poll<Vote extends { readonly kind: string }, Decision> implements VoteSink<Vote | Fault> {
  readonly decision: Promise<Decision>;
  /** See `TimedRequest.serial`. */
  readonly serial: number = nextSerial();
  readonly #nodes: readonly BreakerNode[];
  readonly #clock: Clock;
  readonly #timeLimit: PollTimeouts;
  readonly #votes: VoteSoFar<Vote>[];
  /**
   * Each node's round trip in whole microseconds. V8 stores an array of fractions in a way that costs more than the
   * rest of a vote.
   */
  readonly #tookUs: number[];
  #startedAt: MonotonicMs = monotonicMs(0);
  /** The number of nodes whose vote is pending, including the awaited ones. */
  #unanswered: number;
  #isDecided = false;
  #isSettled = false;
  #resolve: (decision: Decision) => void = nothing;
  #onSettled: (() => void)[] | null = null;
  /** How long needed votes are awaited; 0 without `waitsForQuorum`. */
  readonly waitMs: number;
  /**
   * The awaited nodes by index, each with the fault that becomes its vote when the wait ends. Null while all nodes are
   * on time.
   */
  #awaited: Map<number, Fault> | null = null;
  #cancelRecheck: () => void = nothing;
  #hasLostReply = false;

  /**
   * @param maxMs the upper bound of each node's time limit, and of `waitMs`
   * @param waitMs how long to await needed votes (see `quorumWaitMs`), if that is longer than the slowest node's limit
   */
  constructor({ nodes, clock, timeLimit, waitsForQuorum }: PollSetup, maxMs = Number.POSITIVE_INFINITY, waitMs = 0) {
    this.#nodes = nodes;
    this.#clock = clock;
    const { longestMs } = timeLimit;
    this.waitMs = waitsForQuorum ? Math.min(Math.max(waitMs, longestMs), maxMs) : 0;
    const isShorter = maxMs < longestMs;
    this.#timeLimit = isShorter ? new PollTimeouts(clock, nodes, maxMs) : timeLimit;
    this.#unanswered = nodes.length;
    this.#votes = new Array<VoteSoFar<Vote>>(nodes.length);
    this.#tookUs = new Array<number>(nodes.length);
    // A loop is faster than `fill`, which calls out of V8's optimized code.
    for (let index = 0; index < nodes.length; index += 1) {
      this.#votes[index] = PENDING;
      this.#tookUs[index] = NOT_ANSWERED;
    }
    this.decision = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  /** Sends the request to one node. @returns the fault when it was not sent; otherwise null, and the node calls `vote` */
  protected abstract send(node: BreakerNode, nodeIndex: number): Fault | null;

  /** What the votes so far decide; null while they leave it open. Must decide once no vote is pending. */
  protected abstract decide(votes: readonly VoteSoFar<Vote>[]): Decision | null;

  /** Whether late and unavailable nodes are still worth waiting for. */
  protected needsMoreVotes(_votes: readonly VoteSoFar<Vote>[]): boolean {
    return false;
  }

  /** As `send`, for a node that was unavailable and has not been sent the request. */
  protected sendDeferred(node: BreakerNode, nodeIndex: number): Fault | null {
    return this.send(node, nodeIndex);
  }

  /** The votes as the ballots show them. */
  protected present(votes: readonly VoteSoFar<Vote>[]): readonly VoteSoFar<Vote>[] {
    return votes;
  }

  /** Called once, when every node has answered or its time limit has passed. */
  protected whenSettled(_votes: readonly VoteSoFar<Vote>[]): void {}

  /** Sends the request to all nodes. To be called once. */
  start(): this {
    this.#startedAt = this.#clock.now();
    for (let nodeIndex = 0; nodeIndex < this.#nodes.length; nodeIndex += 1) {
      const node = this.#nodes[nodeIndex];
      const fault = node === undefined ? null : this.send(node, nodeIndex);
      if (fault !== null) this.record(nodeIndex, fault, 0);
    }
    if (!this.#isSettled) this.#timeLimit.watch(this);
    return this;
  }

  /** The votes so far by node, with their markers. Later votes change this list. */
  get votes(): readonly VoteSoFar<Vote>[] {
    return this.#votes;
  }

  /** Just before the first request was sent. */
  get startedAt(): MonotonicMs {
    return this.#startedAt;
  }

  /** True once every node has answered or timed out: no further vote counts. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** How much of `waitMs` is left; null if this poll does not wait beyond the node timeout. */
  timeLeftMs(): number | null {
    return this.waitMs === 0 ? null : this.#startedAt + this.waitMs - this.#clock.now();
  }

  /** Whether a connection closed before its reply, and there is time to send a new request on a new connection. */
  get mayStartOver(): boolean {
    return this.#hasLostReply && (this.timeLeftMs() ?? 0) > 0;
  }

  vote(nodeIndex: number, vote: Vote | Fault, tookMs: number): void {
    this.#nodes[nodeIndex]?.markResponsive();
    this.record(nodeIndex, vote, tookMs);
  }

  ballots(): readonly Ballot<VoteSoFar<Vote>>[] {
    const votes = this.present(this.#votes);
    return this.#nodes.map(({ id }, index) => {
      const tookUs = this.#tookUs[index] ?? NOT_ANSWERED;
      const roundTripMs = tookUs === NOT_ANSWERED ? null : tookUs / 1000;
      return { node: id, vote: votes[index] ?? PENDING, roundTripMs };
    });
  }

  /** The ballots once every node has answered or timed out. */
  async settled(): Promise<readonly Ballot<Vote | Fault>[]> {
    if (!this.#isSettled) {
      await new Promise<void>((resolve) => {
        this.#onSettled ??= [];
        this.#onSettled.push(resolve);
      });
    }
    return this.ballots().filter(isAnswered);
  }

  /** Resolves `decision` with the given value. It has no effect if the poll is already decided. */
  conclude(decision: Decision): void {
    if (this.#isDecided) return;
    this.#isDecided = true;
    this.#resolve(decision);
    if (this.#awaited !== null) this.#update();
  }

  /** Whether `PollTimeouts` must still time out this node. False for an awaited node, which has the poll's timer. */
  isPending(nodeIndex: number): boolean {
    return this.#votes[nodeIndex] === PENDING && !this.#awaited?.has(nodeIndex);
  }

  /**
   * Times out the pending nodes whose limit has passed, or starts to await them. Called by `PollTimeouts`.
   * @param now monotonic time in milliseconds
   */
  expire(limitsMs: readonly number[], now: number): void {
    for (const index of this.#votes.keys()) {
      if (!this.isPending(index) || this.#startedAt + (limitsMs[index] ?? 0) > now) continue;
      if (now < this.#startedAt + this.waitMs) this.#await(index, TIMEOUT);
      else this.#setVote(index, TIMEOUT);
      this.#nodes[index]?.reportTimeout(this.#startedAt);
    }
    this.#update();
  }

  /** Records a vote without taking it as a sign that the node is responsive. */
  protected record(nodeIndex: number, vote: Vote | Fault, tookMs: number): void {
    if (this.#isSettled || this.#votes[nodeIndex] !== PENDING) return;
    this.#tookUs[nodeIndex] = Math.round(tookMs * 1000);
    if (isUnreachable(vote)) this.#recordUnreachable(nodeIndex, vote);
    else this.#setVote(nodeIndex, vote);
    this.#update();
  }

  /**
   * Decides whether to await an unreachable node. A fault has `downForMs` only if the engine may wait for its node.
   * Such a node is awaited if it has been down for less than `waitMs`, or is awaited already. In the other cases, the
   * fault becomes the node's vote.
   */
  #recordUnreachable(nodeIndex: number, { kind, reason, downForMs, isReplyLost }: Unreachable): void {
    if (isReplyLost) this.#hasLostReply = true;
    const mayReturn = downForMs !== undefined && (downForMs < this.waitMs || this.#awaited?.has(nodeIndex));
    if (mayReturn) this.#await(nodeIndex, { kind, reason });
    else this.#setVote(nodeIndex, { kind, reason });
  }

  #setVote(nodeIndex: number, vote: Vote | Fault): void {
    this.#votes[nodeIndex] = vote;
    this.#unanswered -= 1;
    this.#awaited?.delete(nodeIndex);
  }

  #await(nodeIndex: number, fault: Fault): void {
    if (this.#awaited === null) this.#scheduleRecheck();
    this.#awaited ??= new Map();
    this.#awaited.set(nodeIndex, fault);
  }

  /** Sets the timer for the next `#recheck`. The argument `true` makes a timer keep the process alive. */
  #scheduleRecheck(): void {
    const leftMs = this.timeLeftMs() ?? 0;
    const pauseMs = Math.max(RECHECK_MS_MIN, (this.waitMs - leftMs) / 20);
    this.#cancelRecheck = this.#clock.schedule(
      Math.max(0, Math.min(pauseMs, leftMs)),
      () => {
        // Waits one more turn of the event loop, so that replies that have already arrived are read first.
        this.#cancelRecheck = this.#clock.schedule(0, () => this.#recheck(leftMs <= pauseMs), true);
      },
      true,
    );
  }

  /**
   * Ends the wait if its time is over, or its votes are no longer needed. Otherwise it offers the request again to the
   * awaited nodes that were unreachable.
   *
   * @param isLast the timer was set for the end of the wait
   */
  #recheck(isLast: boolean): void {
    if (isLast || (this.timeLeftMs() ?? 0) <= 0) this.#stopWaiting();
    else this.#scheduleRecheck();
    this.#update();
    for (const [nodeIndex, { kind }] of this.#awaited ?? []) {
      const node = this.#nodes[nodeIndex];
      // A node that is awaited with `timeout` has the request in flight, and is not asked twice.
      if (kind === "timeout" || node === undefined || this.#wasServerAsked(node)) continue;
      // Marks the request as in flight. If the node is still unreachable, `record` replaces the mark.
      this.#await(nodeIndex, TIMEOUT);
      this.#tookUs[nodeIndex] = NOT_ANSWERED;
      const fault = this.sendDeferred(node, nodeIndex);
      if (fault !== null) this.record(nodeIndex, fault, 0);
    }
  }

  /** A node that connects during the poll may turn out to be a second name for a server that was already asked, which must not vote twice. */
  #wasServerAsked(node: BreakerNode): boolean {
    return this.#nodes.some((other, index) => {
      const kind = (this.#awaited?.get(index) ?? this.#votes[index])?.kind;
      if (kind === "unreachable" || kind === "error") return false;
      const { runId } = other;
      return runId !== null && runId === node.runId;
    });
  }

  #stopWaiting(): void {
    for (const [nodeIndex, fault] of this.#awaited ?? []) this.#setVote(nodeIndex, fault);
    this.#awaited = null;
    this.#cancelRecheck();
  }

  /** Advances the poll after a change: it ends a needless wait, then decides and settles if it can. */
  #update(): void {
    if (this.#awaited !== null && (this.#isDecided || !this.needsMoreVotes(this.#votes))) this.#stopWaiting();
    const decision = this.#isDecided ? null : this.decide(this.#votes);
    if (decision !== null) this.conclude(decision);
    if (this.#unanswered > 0 || this.#isSettled) return;
    this.#isSettled = true;
    this.whenSettled(this.#votes);
    for (const resolve of this.#onSettled ?? []) resolve();
    this.#onSettled = null;
  }
}

type AnyPoll = Pick<Poll<{ readonly kind: string }, unknown>, "startedAt" | "isSettled" | "isPending" | "expire">;

/**
 * Times out the unanswered requests of any number of polls. Polls start one after another, so a single timer for the
 * next timeout is enough; a timer for each poll was costly.
 */
export class PollTimeouts {
  readonly #clock: Clock;
  readonly #nodes: readonly { readonly voteMs: number }[];
  readonly #maxMs: number;
  /** Oldest first. Settled ones stay at the front until there are enough to remove. */
  #polls: AnyPoll[] = [];
  #oldest = 0;
  /** For each node, the index in `#polls` from which to search for its oldest unanswered poll. */
  #unanswered: number[];
  #isTimerSet = false;

  /** @param maxMs no node has longer than this, whatever its own limit is */
  constructor(clock: Clock, nodes: readonly { readonly voteMs: number }[], maxMs = Number.POSITIVE_INFINITY) {
    this.#clock = clock;
    this.#nodes = nodes;
    this.#maxMs = maxMs;
    this.#unanswered = nodes.map(() => 0);
  }

  /** The limit of the slowest node at the moment, milliseconds. */
  get longestMs(): number {
    let longestMs = 0;
    for (const { voteMs } of this.#nodes) if (voteMs > longestMs) longestMs = voteMs;
    return Math.min(longestMs, this.#maxMs);
  }

  watch(poll: AnyPoll): void {
    this.#polls.push(poll);
    while (this.#polls[this.#oldest]?.isSettled) this.#oldest += 1;
    if (this.#oldest >= REMOVAL_BATCH_SIZE) {
      this.#polls = this.#polls.slice(this.#oldest);
      this.#unanswered = this.#unanswered.map((index) => Math.max(0, index - this.#oldest));
      this.#oldest = 0;
    }
    if (!this.#isTimerSet) this.#setTimer();
  }

  #setTimer(): void {
    const dueAt = this.#nextExpiry();
    this.#isTimerSet = dueAt !== Number.POSITIVE_INFINITY;
    if (!this.#isTimerSet) {
      this.#polls = [];
      this.#unanswered.fill(0);
      this.#oldest = 0;
      return;
    }
    this.#clock.schedule(Math.max(0, dueAt - this.#clock.now()), () => {
      // After a stall of the event loop timers run before sockets are read. One more turn lets replies in that have already arrived.
      this.#clock.schedule(0, () => this.#expire(dueAt));
    });
  }

  /** When the next node times out unless it answers; infinite when all have answered. */
  #nextExpiry(): number {
    let nextAt = Number.POSITIVE_INFINITY;
    for (const [nodeIndex, limitMs] of this.#limitsMs().entries()) {
      let at = this.#unanswered[nodeIndex] ?? 0;
      while (this.#polls[at]?.isPending(nodeIndex) === false) at += 1;
      this.#unanswered[nodeIndex] = at;
      nextAt = Math.min(nextAt, (this.#polls[at]?.startedAt ?? Number.POSITIVE_INFINITY) + limitMs);
    }
    return nextAt;
  }

  /** @param dueAt when the timer was due: it may fire a moment early */
  #expire(dueAt: number): void {
    const now = Math.max(dueAt, this.#clock.now());
    const limitsMs = this.#limitsMs();
    const shortestMs = Math.min(...limitsMs);
    for (const poll of this.#polls.slice(this.#oldest)) {
      // The same sum as in `#nextExpiry`: a difference could round the other way, and the timer would be set for this moment again and again.
      if (poll.startedAt + shortestMs > now) break;
      if (!poll.isSettled) poll.expire(limitsMs, now);
    }
    this.#setTimer();
  }

  #limitsMs(): readonly number[] {
    return this.#nodes.map(({ voteMs }) => Math.min(voteMs, this.#maxMs));
  }
}

/** A shared no-op, so that each poll does not allocate a placeholder function. */
function nothing(): void {}

type Unreachable = Extract<Fault, { kind: "unreachable" }>;

function isUnreachable(vote: { readonly kind: string }): vote is Unreachable {
  return vote.kind === "unreachable";
}

function isAnswered<Vote extends { readonly kind: string }>(ballot: Ballot<Vote | Pending>): ballot is Ballot<Vote> {
  return ballot.vote.kind !== "pending";
}
