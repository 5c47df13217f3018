import { AcquirePoll, DECISIONS, type Decision, ReadingPoll } from "./acquire-poll";
import { marginMs } from "./arithmetic";
import type { Cancellation, Engine } from "./engine";
import type { FairWaiter } from "./fair-waiter";
import { agreeOnFence, lacksFence, recoverFences } from "./fencing";
import { findGrantTime, WAIT_MS_MAX } from "./grant";
import { NODE_TIMEOUT_MS, type Settings } from "./options";
import type { Counted, Refusal } from "./outcomes";
import { type Poll, quorumWaitMs, type VoteSoFar } from "./poll";
import type { AcquireVote, FenceProposal, MarkedVote, ReleaseRequest } from "./ports";
import type { MonotonicMs, Token } from "./units";

const NEVER = Number.NEGATIVE_INFINITY;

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
  /** Why the previous attempt asked for this one, if it did. */
  readonly reason?: Again["kind"] | undefined;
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
  /** The votes by node, with their markers. Late ones are added. */
  readonly votes: readonly VoteSoFar<MarkedVote>[];
  /** The source of the ballots. They are built on request, because most callers never read them. */
  readonly poll: Pick<Poll<AcquireVote, unknown>, "ballots" | "settled">;
}

/**
 * Why an attempt may be repeated without using up a retry. Times are monotonic.
 * - `interrupted`: a connection closed before its reply, or a request about fences stalled. The repeat gets the rest of
 *   the attempt's time. Nothing is resent: it has its own token, and follows the release of the old one.
 * - `fences`: nodes have just been given fence counters.
 * - `lacked_fences`: this client could give none. Another one may have, or a node that was not awaited may return.
 * - `wait`: the restart guard grants the lock from `at` on.
 */
export type Again =
  | { readonly kind: "interrupted"; readonly until: number }
  | { readonly kind: "fences" | "lacked_fences" }
  | { readonly kind: "wait"; readonly at: number };

export type LostAttempt = Counted<AcquireVote> & {
  readonly kind: "lost";
  readonly attempts: number;
  readonly refusal: Refusal;
  readonly again?: Again | undefined;
  /** A quorum granted, and only a key on another node was in the way. It may be that of a rival's failed attempt. */
  readonly isContested?: boolean | undefined;
  /** Only for a fair lock: the rival that has a quorum may be contested by this waiter's keys. */
  readonly mayBlockRival?: boolean;
  /** The `settled` functions of the latest attempts, with this attempt's last. Unset after a single attempt. */
  readonly latest?: readonly LostAttempt["settled"][];
};

/** One try for a lock on all nodes. */
export type Attempt = WonAttempt | LostAttempt;

/** One attempt. While a wait of the restart guard is known, the nodes are only read, and asked to vote if it is over. */
export function attempt(engine: Engine, call: AcquireCall): Promise<Attempt> {
  if (!knowsOfWait(engine)) return askForVotes(engine, call);
  const poll = new ReadingPoll(engine, call).start();
  return poll.decision.then<Attempt>((grant) => {
    if (isStopped(engine, call)) return toLostAttempt(poll, "aborted");
    if (grant === "won") return askForVotes(engine, call);
    const refusal = DECISIONS[grant] === "held_by_other" ? "held_by_other" : "quorum_unreachable";
    return { ...toLostAttempt(poll, refusal), isContested: grant === "contested", again: findAgain(engine, poll) };
  });
}

function knowsOfWait({ clock, guardWait, lockNodes, quorum }: Engine): boolean {
  const now = clock.now();
  let emptied = 0;
  for (const { autoGuard } of lockNodes) if ((autoGuard?.marker?.emptiedAt ?? NEVER) + WAIT_MS_MAX > now) emptied += 1;
  return now < guardWait.endsAt || emptied >= quorum;
}

/** With fencing, a failed attempt also gives counters to the nodes that lack them, as on their first use. */
function askForVotes(engine: Engine, call: AcquireCall): Promise<Attempt> {
  const { fences, clock } = engine;
  if (fences === null || !call.settings.fencing) return attemptOnce(engine, call);
  const startedAt = clock.now();
  return attemptOnce(engine, call, fences.propose()).then(async (result) => {
    if (result.kind === "won" || result.refusal === "aborted") return result;
    const lacksCounters = result.ballots.some(({ vote }) => lacksFence(vote));
    if (lacksCounters && (await recoverFences(engine, fences))) return { ...result, again: { kind: "fences" } };
    // Requests about fence counters keep their short timeouts, because an old reading is unsafe. If a stalled node made
    // one fail, a new acquire waits for that node.
    const isStalled = lacksCounters || result.ballots.some(({ vote }) => vote.kind === "timeout");
    if (result.again !== undefined) return result;
    if (isStalled && engine.waitsForQuorum && clock.now() - startedAt >= NODE_TIMEOUT_MS) {
      return { ...result, again: { kind: "interrupted", until: startedAt + quorumWaitMs(call.ttlMs) } };
    }
    const isFirst = call.reason !== "fences" && call.reason !== "lacked_fences";
    const mayHelp = isFirst && lacksCounters && result.refusal === "quorum_unreachable";
    return mayHelp ? { ...result, again: { kind: "lacked_fences" } } : result;
  });
}

/** What a failed poll shows about the next attempt. */
function findAgain({ guardWait }: Engine, poll: AcquirePoll | ReadingPoll): Again | undefined {
  if (poll.grant !== "waiting") {
    return poll.mayStartOver ? { kind: "interrupted", until: poll.startedAt + poll.waitMs } : undefined;
  }
  const at = findGrantTime(poll.countedVotes, poll);
  guardWait.endsAt = Math.max(guardWait.endsAt, at);
  return { kind: "wait", at };
}

function toLostAttempt(poll: ReadingPoll, refusal: Refusal): LostAttempt {
  return { kind: "lost", attempts: 1, ballots: poll.ballots(), settled: () => poll.settled(), refusal };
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
    return finish(engine, call, poll, decision);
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
    const votes = poll.countedVotes;
    return { kind: "won", attempts: 1, token, cancellation, startedAt, deadline, fence, queue: undefined, votes, poll };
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
    again: findAgain(engine, poll),
  };
}

/** Whether the call must give up, because the engine is shutting down or the caller's signal has aborted. */
export function isStopped({ lines }: Engine, { signal }: AcquireCall): boolean {
  return lines.isShutDown || (signal?.aborted ?? false);
}
