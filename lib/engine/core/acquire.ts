import { marginMs } from "./arithmetic";
import type { BreakerNode } from "./breaker";
import { askRefusersAgain } from "./contest";
import { announce, type Cancellation, type Engine } from "./engine";
import type { FairWaiter } from "./fair-waiter";
import { agreeOnFence, attemptFenced, commonFence, recoverAfterWin } from "./fencing";
import {
  decideGrant,
  explainVotes,
  firstUse,
  type Grant,
  type GrantRequest,
  longestKnownTtlMs,
  mayBlockRival,
  noticedAt,
} from "./grant";
import { maxRequestTimeoutMs, NODE_TIMEOUT_MS, type Settings } from "./options";
import type { Counted, Refusal } from "./outcomes";
import { needsPendingVotes, Poll, quorumWaitMs, TIMEOUT, type VoteSoFar } from "./poll";
import type { AcquireRequest, AcquireVote, Fault, FenceProposal, MarkedVote, ReleaseRequest } from "./ports";
import type { MonotonicMs, Token } from "./units";
import { pause } from "./waiting-line";

/** How much too early a timer may fire, in milliseconds. */
export const TIMER_ERROR_MS = 1;

/** How long a first use waits for a node that is connected, but slow. */
const FIRST_USE_WAIT_MS = 1000;

/** The validated arguments of one call of `acquire` or `tryAcquire`, which may make several attempts. */
export interface AcquireCall {
  readonly resources: readonly string[];
  readonly ttlMs: number;
  readonly settings: Settings;
  readonly signal: AbortSignal | undefined;
  /** Monotonic time by which every attempt must have ended; infinite without a deadline. */
  readonly waitUntil: number;
  /** Whether a split vote gets extra attempts. False with a `retryCount` of 0, which asks for one attempt, unless that is contested. */
  readonly retriesSplitVote: boolean;
  /** The caller's entry in the nodes' queues, which failed attempts leave in place. Set only for a fair lock. */
  readonly fairWaiter?: FairWaiter;
  /**
   * The least time that a retry gets, in milliseconds, even past `waitUntil`. Unset for the first attempt, whose node
   * timeouts are not shortened by `waitUntil`.
   */
  readonly retryMsMin?: number | undefined;
  /** How often this attempt has started over, see `startOver` and `waitForHolders`. */
  readonly restarts?: number;
}

export interface WonAttempt {
  readonly kind: "won";
  /** Attempts so far, including this one. */
  readonly attempts: number;
  readonly token: Token;
  readonly cancellation: Cancellation;
  readonly startedAt: MonotonicMs;
  /** End of the validity, monotonic. */
  readonly deadline: number;
  /** The fencing token; null without the `fencing` setting. */
  readonly fence: number | null;
  /** The queue entry that the release must remove. Set only for a fair lock. */
  readonly queue: ReleaseRequest["queue"];
  /** The source of the ballots. They are built on request, because most callers never read them. */
  readonly poll: Pick<Poll<AcquireVote, unknown>, "ballots" | "settled">;
}

export type LostAttempt = Counted<AcquireVote> & {
  readonly kind: "lost";
  readonly attempts: number;
  readonly refusal: Refusal;
  /** A quorum granted, and only a key on another node was in the way. It may be that of a rival's failed attempt. */
  readonly isContested?: boolean | undefined;
  /** Only for a fair lock: the rival that has a quorum may be contested by this waiter's keys. */
  readonly mayBlockRival?: boolean;
  /** The `settled` functions of the latest attempts, with this attempt's last. Unset after a single attempt. */
  readonly latest?: readonly LostAttempt["settled"][];
};

/** One try for a lock on all nodes. */
export type Attempt = WonAttempt | LostAttempt;

/** One attempt; with fencing it may take a second one, see `attemptFenced`. */
export function attempt(engine: Engine, call: AcquireCall): Promise<Attempt> {
  const fences = call.settings.fencing ? engine.fences : null;
  if (fences === null) return attemptOnce(engine, call);
  const startedAt = engine.clock.now();
  const fenced = attemptFenced(engine, fences, (proposal) => attemptOnce(engine, call, proposal), call.signal);
  if (!engine.waitsForQuorum) return fenced;
  return fenced.then((result) => {
    if (result.kind === "won" || engine.clock.now() - startedAt < NODE_TIMEOUT_MS) return result;
    // Requests about fence counters keep their short timeouts, because an old reading is unsafe. If a stalled node made
    // one fail, start a new acquire, which does wait for slow nodes.
    const wasPaused = result.ballots.some(({ vote }) => vote.kind === "timeout" || "lacksFence" in vote);
    return wasPaused ? startOver(engine, call, result, startedAt + quorumWaitMs(call.ttlMs)) : result;
  });
}

/**
 * Repeats an attempt that failed because a connection closed before its reply, or a request about fences stalled. The
 * repeat gets the rest of the attempt's time, and uses up no retry. Nothing is resent: the new request has its own
 * token, and follows the release of the old one. Each node may have one stale connection, so there are at most as many
 * restarts as nodes.
 */
function startOver(engine: Engine, call: AcquireCall, last: Attempt, endsAt: number): Attempt | Promise<Attempt> {
  const { restarts = 0 } = call;
  const waitUntil = Math.min(call.waitUntil, endsAt);
  if (last.kind === "won" || isStopped(engine, call)) return last;
  const isOver = restarts >= engine.nodes.length || waitUntil - engine.clock.now() <= TIMER_ERROR_MS;
  if (isOver || last.refusal !== "quorum_unreachable") return last;
  return attempt(engine, { ...call, waitUntil, restarts: restarts + 1 });
}

/** Repeats an attempt once holders have had time to notice a restart. That uses up no retry. */
async function waitForHolders(engine: Engine, call: AcquireCall, last: Attempt, retryAt: number): Promise<Attempt> {
  const { restarts = 0, waitUntil, signal } = call;
  const { clock, random, nodes } = engine;
  // Callers that all wake at the same moment would split the vote.
  const dueAt = retryAt + TIMER_ERROR_MS + random.fraction() * NODE_TIMEOUT_MS;
  if (last.kind === "won" || restarts > nodes.length || dueAt >= waitUntil) return last;
  await pause(clock, Math.max(0, dueAt - clock.now()), { signal });
  return isStopped(engine, call)
    ? { ...last, refusal: "aborted" }
    : attempt(engine, { ...call, restarts: restarts + 1 });
}

/**
 * Sends one acquire to all nodes, with a token and a start time of its own.
 *
 * The token is new for each attempt, so that a late release of an earlier attempt cannot delete what this one wins. Whatever a failed attempt may have
 * left on a node is released before this returns, except its place in the queues of a fair lock.
 *
 * Neither this nor its callers are `async`: promises that wait for the nodes are most of the garbage that a lock leaves behind.
 */
function attemptOnce(engine: Engine, call: AcquireCall, proposal?: FenceProposal): Promise<Attempt> {
  const { signal } = call;
  const poll = new AcquirePoll(engine, call, proposal).start();
  const onAbort = signal && (() => poll.conclude("aborted"));
  if (onAbort) signal.addEventListener("abort", onAbort, { once: true });
  return poll.decision.then((decision) => {
    if (onAbort) signal.removeEventListener("abort", onAbort);
    if (signal?.aborted) return finish(engine, call, poll, "aborted");
    const needsFence = decision === "won" && proposal !== undefined && poll.fence === null;
    if (needsFence) return agreeAndFinish(engine, call, poll);
    const result = finish(engine, call, poll, decision);
    if (poll.grant === "early") return waitForHolders(engine, call, result, poll.retryAt);
    return poll.mayStartOver ? startOver(engine, call, result, poll.startedAt + poll.waitMs) : result;
  });
}

/** The nodes that granted proposed different fences, so they have to agree on one first. */
async function agreeAndFinish(engine: Engine, call: AcquireCall, poll: AcquirePoll): Promise<Attempt> {
  const agreement = await agreeOnFence(engine, poll);
  if (agreement.kind === "failed") return finish(engine, call, poll, "quorum_unreachable", agreement.ballots);
  poll.fence = agreement.fence;
  return finish(engine, call, poll, call.signal?.aborted ? "aborted" : "won");
}

/**
 * Turns the poll's decision into a won or lost attempt. A win with too little validity left, or during a shutdown, is
 * lost. The keys of a lost attempt are released, unless the lock is fair.
 */
function finish(
  engine: Engine,
  { ttlMs, settings, fairWaiter }: AcquireCall,
  poll: AcquirePoll,
  decision: Decision,
  reasons?: LostAttempt["ballots"],
): Attempt {
  const { resources, token, cancellation, startedAt, fence } = poll;
  const deadline = startedAt + ttlMs - marginMs(ttlMs, settings);
  // Computed as late as possible. A pause of the process after this line can only be noticed by the holder, by `check`.
  const isInTime = deadline - engine.clock.now() > settings.minValidityMs;
  if (decision === "won" && isInTime && !engine.lines.isShutDown) {
    if (fence !== null) engine.fences?.observe(fence);
    return { kind: "won", attempts: 1, token, cancellation, startedAt, deadline, fence, queue: undefined, poll };
  }
  const refusal = engine.lines.isShutDown ? "aborted" : decision === "won" ? "too_late" : decision;
  // A waiter for a fair lock also needs its place in the queues of the nodes that were slower than the majority.
  if (fairWaiter === undefined || refusal !== "held_by_other") cancellation.cancel();
  const ballots = reasons ?? poll.ballots();
  // The release also goes to nodes that did not answer: their SET may have been executed. Each connection keeps the
  // order of its requests, so there is no need to wait for replies.
  const request = { resources, token, keepTryingForMs: ttlMs };
  if (fairWaiter === undefined) for (const node of engine.nodes) node.release(request);
  const isContested = poll.grant === "contested";
  return {
    kind: "lost",
    attempts: 1,
    ballots,
    settled: () => poll.settled(),
    refusal,
    isContested,
    mayBlockRival: poll.mayBlockRival,
  };
}

type Decision = "won" | "held_by_other" | "quorum_unreachable" | "aborted";

const DECISIONS: Readonly<Record<Grant, Decision | null>> = {
  won: "won",
  open: null,
  held: "held_by_other",
  contested: "held_by_other",
  unreachable: "quorum_unreachable",
  quarantined: "quorum_unreachable",
  early: "quorum_unreachable",
};

/** One acquire on all nodes: the request itself, and the count of its votes. */
class AcquirePoll extends Poll<MarkedVote, Decision> implements AcquireRequest, GrantRequest {
  readonly resources: readonly string[];
  readonly token: Token;
  readonly ttlMs: number;
  readonly cancellation: Cancellation;
  readonly proposal: FenceProposal | undefined;
  readonly queue: AcquireRequest["queue"];
  /** The fence that all nodes that granted have issued; null while they differ, and without fencing. */
  fence: number | null = null;
  readonly quorum: number;
  readonly knownTtlMs: number;
  readonly isFenced: boolean;
  grant: Grant = "open";
  /** When an `early` attempt can be repeated, monotonic. */
  retryAt = 0;
  /** See `LostAttempt`. */
  mayBlockRival = false;
  #secondVotes: readonly VoteSoFar<MarkedVote>[] | null = null;
  readonly #engine: Engine;

  constructor(
    engine: Engine,
    { resources, ttlMs, settings, fairWaiter, waitUntil, retryMsMin = Number.POSITIVE_INFINITY }: AcquireCall,
    proposal: FenceProposal | undefined,
  ) {
    const leftMs = Number.isFinite(waitUntil) ? waitUntil - engine.clock.now() : waitUntil;
    super(
      engine,
      Math.min(maxRequestTimeoutMs(ttlMs), Math.max(leftMs, retryMsMin)),
      Math.min(quorumWaitMs(ttlMs), leftMs),
    );
    this.#engine = engine;
    this.resources = resources;
    this.token = engine.identity?.token(settings.intent) ?? engine.random.token();
    this.ttlMs = ttlMs;
    this.cancellation = engine.cancellations.begin(this.token);
    this.proposal = proposal;
    this.isFenced = proposal !== undefined;
    this.quorum = engine.quorum;
    this.knownTtlMs = longestKnownTtlMs(engine.lockNodes);
    this.queue = fairWaiter?.beginRound(this.token, this.cancellation);
    announce(engine, this.token, ttlMs);
  }

  isCancelled(): boolean {
    return this.isSettled || this.cancellation.isCancelled || this.#engine.lines.isClosed;
  }

  protected send(node: BreakerNode, nodeIndex: number): Fault | null {
    return node.acquire(this, this, nodeIndex);
  }

  protected override needsMoreVotes(votes: readonly VoteSoFar<MarkedVote>[]): boolean {
    if (this.isCancelled() || this.#engine.lines.isShutDown) return false;
    if (needsPendingVotes(votes, this.quorum)) return true;
    // Quarantined nodes may count once every node has granted.
    const withoutPending = votes.map((vote) => (vote.kind === "pending" ? TIMEOUT : vote));
    if (decideGrant(withoutPending, this) === "quarantined") return true;
    // A node that is left out of a first use stays quarantined, and may have a key from before it.
    const isEarly = this.#engine.clock.now() < this.startedAt + FIRST_USE_WAIT_MS;
    return isEarly && this.hasLateNode && firstUse(withoutPending, this) !== null;
  }

  protected decide(votes: readonly VoteSoFar<MarkedVote>[]): Decision | null {
    this.grant = decideGrant(votes, this);
    if (this.queue !== undefined) this.mayBlockRival = this.grant === "held" && mayBlockRival(votes, this);
    // The queues of a fair lock end a split by themselves.
    else if (this.grant === "contested" && this.#secondVotes === null) return this.#askAgain(votes);
    if (this.grant === "won" && this.isFenced) this.fence = commonFence(votes);
    if (this.grant === "early") this.retryAt = noticedAt(votes);
    return DECISIONS[this.grant];
  }

  /** The poll is settled by now, and is decided once the second answers are in. */
  #askAgain(votes: readonly VoteSoFar<MarkedVote>[]): null {
    const { resources, token, ttlMs, proposal, cancellation } = this;
    const { cancellations, lines } = this.#engine;
    const request = {
      resources,
      token,
      ttlMs,
      proposal,
      isCancelled: () => cancellation.isCancelled || lines.isShutDown,
    };
    const roundTripMs = Math.max(...this.ballots().map((ballot) => ballot.roundTripMs ?? 0));
    cancellations.take(token, cancellation);
    void askRefusersAgain(this.#engine, request, votes, roundTripMs).then((second) => {
      this.#secondVotes = second;
      this.conclude(this.decide(second) ?? "held_by_other");
      cancellations.drop(cancellation);
    });
    return null;
  }

  protected override present(votes: readonly VoteSoFar<MarkedVote>[]): readonly VoteSoFar<AcquireVote>[] {
    return explainVotes(this.#secondVotes ?? votes, this, this.grant);
  }

  protected override whenSettled(votes: readonly VoteSoFar<MarkedVote>[]): void {
    const { cancellations, lockNodes } = this.#engine;
    cancellations.drop(this.cancellation);
    const admission = firstUse(votes, this);
    if (admission !== null) {
      for (const [index, vote] of votes.entries()) {
        if ("marker" in vote && vote.marker) lockNodes[index]?.autoGuard?.admit(vote.marker.id, admission);
      }
    }
    if (this.isFenced) recoverAfterWin(this.#engine, votes, this);
  }
}

/** Whether the call must give up, because the engine is shutting down or the caller's signal has aborted. */
export function isStopped({ lines }: Engine, { signal }: AcquireCall): boolean {
  return lines.isShutDown || (signal?.aborted ?? false);
}
