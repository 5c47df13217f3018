import { marginMs } from "./arithmetic";
import type { BreakerNode } from "./breaker";
import { announce, type Engine } from "./engine";
import { extendError, LockLostError } from "./errors";
import { decideGrant, type GrantRequest, withoutMarker } from "./grant";
import type { Holding } from "./lock";
import { maxRequestTimeoutMs, type Settings } from "./options";
import type { ExtendOutcome, LockKey, Pending } from "./outcomes";
import { Poll, quorumWaitMs, type VoteSoFar } from "./poll";
import type { Ballot, ExtendRequest, ExtendVote, Fault, Marked, MarkedVote } from "./ports";
import type { NodeId, Token } from "./units";
import { pause } from "./waiting-line";

export interface ExtendCall {
  readonly key: LockKey;
  /** Null when the caller has only the token: the remaining validity is not known then. */
  readonly holding: Holding | null;
  readonly ttlMs: number;
  readonly settings: Settings;
  readonly replaces?: ExtendRequest["replaces"];
  /** Gets the votes of a successful takeover. */
  readonly onGrant?: (votes: Holding["votes"]) => void;
}

/**
 * Extends once, by the quorum and validity rules of an acquire.
 *
 * A lock whose validity has ended is never extended; that is checked before the requests and when the replies are in. A failed extension releases
 * nothing: redlock 4 deleted a lock that was still valid because one extension timed out.
 */
export async function extendOnce(engine: Engine, call: ExtendCall): Promise<ExtendOutcome> {
  const { key, holding, ttlMs, settings } = call;
  if (holding?.remaining() === 0) return withoutRequest("lost");
  if (holding !== null && isCapped(engine, holding, call)) return withoutRequest("capped");
  const cancellation = engine.cancellations.take(key.token);
  const isCancelled = (): boolean => cancellation.isCancelled || (holding?.cancellation.isCancelled ?? false);
  const poll = await pollExtension(engine, call, isCancelled);
  const decision = await poll.decision;
  const counted = { ballots: poll.ballots(), settled: () => poll.settled() };
  const deadline = poll.startedAt + ttlMs - marginMs(ttlMs, settings);
  const ownMs = holding?.remaining() ?? Number.POSITIVE_INFINITY;
  const reachedMs = deadline - engine.clock.now();
  const validityMs = holding === null ? reachedMs : Math.max(ownMs, reachedMs);
  if (decision === "extended" && ownMs > 0 && validityMs > settings.minValidityMs) {
    holding?.prolong(deadline, ttlMs);
    if (holding !== null) holding.confirmedAt = Math.max(holding.confirmedAt, poll.startedAt);
    call.onGrant?.(poll.grants);
    const remainingMs = (): number => holding?.remaining() ?? deadline - engine.clock.now();
    const healing = healMissing(engine, key, { poll, isCancelled, remainingMs });
    void healing.done.then(() => engine.cancellations.drop(cancellation));
    return { kind: "extended", validityMs, healing: healing.nodes, ...counted };
  }
  void poll.settled().then(() => engine.cancellations.drop(cancellation));
  if (ownMs === 0) return { kind: "lost", ...counted };
  if (decision !== "lost") return { kind: "unknown", ...counted };
  const outcome = { kind: "lost", ...counted } as const;
  holding?.lose(new LockLostError(extendError(key.resources, outcome).message, outcome));
  return outcome;
}

/**
 * Asks the nodes until their answer is final. A new extension is always safe, since it only prolongs keys that still
 * hold the token. @returns the last poll, decided
 */
async function pollExtension(engine: Engine, call: ExtendCall, isCancelled: () => boolean): Promise<ExtendPoll> {
  const { holding } = call;
  let waitMs = quorumWaitMs(call.ttlMs);
  let checkedRuns: string | null = null;
  // Each node may have one stale connection.
  for (let restarts = 0; ; restarts += 1) {
    const poll = new ExtendPoll(engine, { ...call, ttlMs: coveringTtlMs(engine, call) }, isCancelled, waitMs).start();
    const decision = await poll.decision;
    if (decision === "extended" || isCancelled() || holding?.remaining() === 0) return poll;
    // The poll after a check can meet a restart that the check did not.
    const runs = engine.lockNodes.map(({ autoGuard }) => autoGuard?.marker?.run).join();
    const mayReclaim = runs !== checkedRuns && restarts <= engine.nodes.length;
    if (holding !== null && mayReclaim && poll.mayHaveMetRestart) {
      checkedRuns = runs;
      await engine.watch.check(holding);
      if (holding.remaining() === 0) return poll;
    } else if (decision === "unknown" && poll.mayStartOver && restarts < engine.nodes.length) {
      waitMs = poll.timeLeftMs() ?? 0;
    } else return poll;
  }
}

/** The latest expiry that an extension of each lock has requested, monotonic. Such an extension may still be in flight. */
const requestedUntil = new WeakMap<Holding, number>();

/**
 * The TTL to send with an extension: the requested one, raised to cover the remaining validity and earlier extensions.
 * A node that may not run PTTL sets the TTL as given, and would otherwise shorten a lock that the holder relies on.
 */
export function coveringTtlMs({ clock }: Engine, { holding, ttlMs, settings }: Omit<ExtendCall, "key">): number {
  if (holding === null) return ttlMs;
  const now = clock.now();
  const leftMs = holding.remaining();
  const until = requestedUntil.get(holding) ?? now;
  requestedUntil.set(holding, Math.max(until, now + ttlMs));
  return Math.max(ttlMs, Math.floor(until - now), Math.floor(leftMs + marginMs(leftMs, settings)));
}

/** Tries again while too few nodes answer and there is validity left. @param isStopped when true, the current try is the last */
export async function extendWithRetries(
  engine: Engine,
  call: ExtendCall & { readonly holding: Holding; readonly retryCount: number },
  isStopped: () => boolean = () => false,
  onRetry?: (outcome: ExtendOutcome) => void,
): Promise<ExtendOutcome> {
  for (let tries = 0; ; tries += 1) {
    const outcome = await extendOnce(engine, call);
    const mayRetry = (call.retryCount < 0 || tries < call.retryCount) && !engine.lines.isClosed;
    if (outcome.kind !== "unknown" || !mayRetry || isStopped()) return outcome;
    onRetry?.(outcome);
    await pause(engine.clock, retryPauseMs(engine, call));
  }
}

/**
 * The pause before a failed extension is retried: `retryDelay`, but at most a quarter of the remaining validity, so
 * that several tries fit in. The lower bound limits the rate of commands.
 */
function retryPauseMs({ timeLimit }: Engine, { holding, settings, ttlMs }: ExtendCall): number {
  const leastMs = Math.max(1, Math.min(ttlMs / 20, timeLimit.longestMs));
  return Math.max(leastMs, Math.min(settings.retryDelay, (holding?.remaining() ?? 0) / 4));
}

/**
 * The handle that `keepAlive()` returns. Automatic extension continues until `stop()` is called, or the lock is
 * released, is lost, or reaches `maxExtensions` or `maxHoldMs`.
 */
export interface KeepAlive {
  /** Stops the automatic extension without releasing the lock, which keeps its remaining validity. */
  stop(): void;
}

/** Optional callbacks for `keepAlive()`. */
export interface KeepAliveOptions {
  /** Called once if the lock is lost, also if it expires after `stop()`. Never called after a release. */
  readonly onLost?: (loss: LockLostError) => void;
  /** Called after each automatic extension, successful or not, with its final outcome. */
  readonly onExtend?: (outcome: ExtendOutcome) => void;
  /** Called when too few nodes confirmed an extension, before it is tried again. */
  readonly onRetry?: (outcome: ExtendOutcome) => void;
}

/** Extends `holding` to `ttlMs` well before each end of its validity. It never rejects: a loss aborts the signal of the lock. */
export function keepExtending(engine: Engine, holding: Holding, ttlMs: number, options: KeepAliveOptions): KeepAlive {
  let isStopped = false;
  let cancelTimer = (): void => {};
  holding.extenders += 1;
  const stop = (): void => {
    if (!isStopped) holding.extenders -= 1;
    isStopped = true;
    cancelTimer();
  };
  const extend = async (): Promise<void> => {
    const call = { key: holding, holding, ttlMs, settings: holding.settings, retryCount: -1 };
    const outcome = await extendWithRetries(engine, call, () => isStopped, options.onRetry);
    options.onExtend?.(outcome);
    if (outcome.kind === "extended" && !isStopped) setTimer();
  };
  const setTimer = (): void => {
    cancelTimer = engine.clock.schedule(nextExtensionDelayMs(holding, ttlMs), () => {
      // Only a listener can throw here. The lock then ends in time, and its signal aborts.
      extend().catch(() => {});
    });
  };
  // The lock needs its expiry timer: when no node replies, nothing else would notice the end of the validity.
  holding.watch();
  holding.onEnd((loss) => {
    stop();
    if (loss !== null) options.onLost?.(loss);
  });
  if (!isStopped) setTimer();
  return { stop };
}

/**
 * The delay until the next automatic extension. It leaves between a third and half of the TTL, so that there is time to
 * retry. At least a quarter of the validity passes first, since `clockErrorMs` can make the validity short from the
 * start.
 */
function nextExtensionDelayMs(holding: Holding, ttlMs: number): number {
  const wantedMs = Math.max(holding.settings.automaticExtensionThreshold, ttlMs / 3);
  const reserveMs = Math.min(wantedMs, ttlMs / 2);
  const leftMs = holding.remaining();
  return Math.max(1, leftMs / 4, leftMs - reserveMs);
}

function withoutRequest(kind: "lost" | "capped"): ExtendOutcome {
  return { kind, ballots: [], settled: () => Promise.resolve([]) };
}

function isCapped({ clock }: Engine, holding: Holding, { ttlMs, settings }: ExtendCall): boolean {
  const endsAt = clock.now() + ttlMs;
  return holding.extensions >= settings.maxExtensions || endsAt > holding.startedAt + settings.maxHoldMs;
}

type Decision = "extended" | "lost" | "unknown";

/** One extension on all nodes: the request itself, and the count of its votes. */
class ExtendPoll extends Poll<Marked<ExtendVote>, Decision> implements ExtendRequest, GrantRequest {
  readonly resources: readonly string[];
  readonly token: Token;
  readonly ttlMs: number;
  readonly replaces: ExtendRequest["replaces"];
  readonly quorum: number;
  readonly isFenced = false;
  readonly #isCancelled: () => boolean;

  constructor(engine: Engine, call: ExtendCall, isCancelled: () => boolean, waitMs: number) {
    const { key, holding, ttlMs } = call;
    super(engine, Math.min(maxRequestTimeoutMs(ttlMs), holding?.remaining() ?? ttlMs), waitMs);
    this.quorum = engine.quorum;
    this.#isCancelled = isCancelled;
    this.resources = key.resources;
    this.token = key.token;
    this.ttlMs = ttlMs;
    this.replaces = call.replaces;
    announce(engine, key.token, ttlMs);
  }

  isCancelled(): boolean {
    return this.isSettled || this.#isCancelled();
  }

  /** Whether a node lacks the lock, and may have lost it in a restart after which it can be reclaimed. */
  get mayHaveMetRestart(): boolean {
    return this.votes.some((vote) => (vote.kind === "missing" || vote.kind === "refused") && "marker" in vote);
  }

  /** The votes as those of an acquire. A node without the key has answered, but grants nothing. */
  get grants(): readonly VoteSoFar<MarkedVote>[] {
    return this.votes.map((vote) => {
      if (vote.kind === "extended") return { kind: "granted", marker: vote.marker };
      return vote.kind === "missing" ? { kind: "error", reason: "", marker: vote.marker } : vote;
    });
  }

  protected override present(votes: readonly VoteSoFar<ExtendVote>[]): readonly VoteSoFar<ExtendVote>[] {
    return votes.map(withoutMarker);
  }

  protected send(node: BreakerNode, nodeIndex: number): Fault | null {
    return node.send("extend", this, this, nodeIndex);
  }

  protected override needsMoreVotes(votes: readonly VoteSoFar<ExtendVote>[]): boolean {
    const possible = votes.filter(({ kind }) => kind === "extended" || kind === "pending").length;
    return possible >= this.quorum && !this.isCancelled();
  }

  protected decide(votes: readonly VoteSoFar<ExtendVote>[]): Decision | null {
    const extended = votes.filter(({ kind }) => kind === "extended").length;
    const denied = votes.filter(({ kind }) => kind === "missing" || kind === "refused").length;
    const pending = votes.filter(({ kind }) => kind === "pending").length;
    const spare = votes.length - this.quorum;
    if (extended >= this.quorum) {
      // A snapshot can bring back a token that was taken over already, so a takeover is judged like an acquire.
      const grant = this.replaces === undefined ? "won" : decideGrant(this.grants, this);
      return grant === "open" ? null : grant === "contested" ? "lost" : "extended";
    }
    if (denied > spare) return "lost";
    // Faults never prove a loss, so wait for every vote that could still decide between extended or lost and unknown.
    return extended + pending >= this.quorum || denied + pending > spare ? null : "unknown";
  }
}

/** What `healMissing` needs from the extension that preceded it. */
interface HealPlan {
  readonly poll: {
    ballots(): readonly Ballot<ExtendVote | Pending>[];
    settled(): Promise<readonly Ballot<ExtendVote>[]>;
  };
  /** True once the lock was released: a heal that arrives after the release would leave a key without an owner. */
  readonly isCancelled: () => boolean;
  /** The lock's remaining validity, which becomes the TTL of a restored key: the key must not outlive it. */
  readonly remainingMs: () => number;
}

/**
 * Restores the key on nodes where a successful extension did not find it, such as a minority that restarted empty: the next node may fail. A node that
 * answers after the decision is healed as well, if it answers within its time limit.
 *
 * @returns the nodes known to miss the key now, and the end of all healing
 */
function healMissing(
  { nodes }: Engine,
  key: LockKey,
  plan: HealPlan,
): { readonly nodes: readonly NodeId[]; readonly done: Promise<void> } {
  const missingOn = (ballots: readonly Ballot<ExtendVote | Pending>[]): readonly BreakerNode[] =>
    nodes.filter((_, index) => ballots[index]?.vote.kind === "missing");
  const known = missingOn(plan.poll.ballots());
  const healed = known.map((node) => healOne(node, key, plan));
  const done = plan.poll.settled().then(async (ballots) => {
    const late = missingOn(ballots).filter((node) => !known.includes(node));
    await Promise.all([...healed, ...late.map((node) => healOne(node, key, plan))]);
  });
  return { nodes: known.map((node) => node.id), done };
}

export async function healOne(
  node: BreakerNode,
  { resources, token }: LockKey,
  plan: Omit<HealPlan, "poll">,
): Promise<void> {
  const ttlMs = Math.floor(plan.remainingMs());
  if (plan.isCancelled() || ttlMs < 1) return;
  await node.heal({ resources, token, ttlMs, isCancelled: () => plan.isCancelled() || plan.remainingMs() <= 0 });
}
