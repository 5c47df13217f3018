import { formatDuration } from "./duration";
import { NODE_TIMEOUT_MS } from "./options";
import type {
  AcquireRequest,
  AcquireVote,
  Clock,
  Fault,
  HandOver,
  HealRequest,
  LockNode,
  ReleaseRequest,
  ReleaseVote,
  VoteSink,
} from "./ports";
import type { MonotonicMs, NodeId, Token } from "./units";
import { type RequestOf, type Sender, toFault, toSender, type VerbName, type VoteOf } from "./verbs";

/**
 * The interval between trial requests to an unresponsive node, in multiples of its timeout. Trials are needed in case
 * its outstanding replies were lost.
 */
const TRIAL_INTERVAL_NODE_TIMEOUTS = 100;

/** The fault of a request after the engine has quit. It is unrelated to the state of the circuit. */
const CLOSED: Fault = { kind: "unreachable", reason: "closed" };

/** The timeout of a node that does not measure its round trips. */
const UNMEASURED = { voteMs: NODE_TIMEOUT_MS };

/** How many tokens of unsent acquires are remembered. Forgetting one only costs an unnecessary release. */
const UNSENT_TOKENS_MAX = 10_000;

/**
 * A circuit breaker around one node. After one timeout the circuit is open: the node is reported as `unreachable` at
 * once, until any request to it settles.
 *
 * Without it, tens of thousands of commands would wait at a hung node, which would vote on all of them when it
 * continues. With a hung majority, every attempt would also take the whole timeout. While the circuit is open, the node
 * gets only occasional trial requests, and the releases of acquires that it was sent and may still execute.
 */
export class BreakerNode implements VoteSink<unknown> {
  readonly id: NodeId;
  readonly handOver: HandOver | undefined;
  readonly #node: LockNode;
  readonly #sender: Sender;
  readonly #owner: { readonly isClosed: boolean };
  readonly #clock: Clock;
  readonly #limits: { readonly voteMs: number };
  /** When the oldest request without a reply was sent; null while the node is responsive. */
  #unresponsiveSince: MonotonicMs | null = null;
  #lastTrialAt = Number.NEGATIVE_INFINITY;
  /** Tokens whose acquire was not sent, and when their keys would have expired. */
  readonly #unsentTokens = new Map<Token, number>();

  /**
   * @param owner sends nothing once it is closed, although other engines may go on using the node
   * @param fixedMs time limit of a request, milliseconds; left out, the node's own `limits`
   */
  constructor(node: LockNode, clock: Clock, owner: { readonly isClosed: boolean }, fixedMs?: number) {
    this.id = node.id;
    this.handOver = node.handOver;
    this.#sender = toSender(node, clock);
    this.#owner = owner;
    this.#node = node;
    this.#clock = clock;
    this.#limits = fixedMs === undefined ? (node.limits ?? UNMEASURED) : { voteMs: fixedMs };
  }

  /** Time limit of a request at the moment, milliseconds. */
  get voteMs(): number {
    return this.#limits.voteMs;
  }

  /** The `run_id` of the Redis server behind this node; null when it is not known. */
  get runId(): string | null {
    return this.#node.status?.().runId ?? null;
  }

  /** A request sent at `sentAt` got no reply. Ignored when less than a whole time limit has passed since. */
  reportTimeout(sentAt: MonotonicMs): void {
    const now = this.#clock.now();
    if (this.#unresponsiveSince !== null || now - sentAt < this.voteMs) return;
    this.#unresponsiveSince = sentAt;
    this.#lastTrialAt = now;
  }

  /** To be called for every reply. One that reports a closed connection counts as well. */
  markResponsive(): void {
    this.#unresponsiveSince = null;
  }

  /** Receives the votes that have no other sink. */
  vote(): void {
    this.markResponsive();
  }

  /**
   * Sends a request, unless the circuit is open.
   * @returns the fault when the request was not sent; otherwise null, and `sink` gets the vote and must call
   *   `markResponsive`
   */
  send<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): Fault | null {
    return this.#faultIfCircuitOpen() ?? this.#pass(verb, request, sink, nodeIndex);
  }

  /** Like `send`, but remembers the token of an unsent acquire, so that its release can be skipped. */
  acquire(request: AcquireRequest, sink: VoteSink<AcquireVote>, nodeIndex: number): Fault | null {
    const fault = this.#faultIfCircuitOpen();
    if (fault !== null) {
      this.#rememberUnsent(request);
      return fault;
    }
    // An acquire that waited for the node needs its release after all.
    if (this.#unsentTokens.size > 0) this.#unsentTokens.delete(request.token);
    return this.#pass("acquire", request, sink, nodeIndex);
  }

  /**
   * Like `send`, but also sends while the circuit is open, unless the acquire was never sent. Without `sink`, the vote
   * is ignored.
   */
  release(request: ReleaseRequest, sink: VoteSink<ReleaseVote> = this, nodeIndex = 0): Fault | null {
    // After its first round a fair waiter may have left an earlier token there, or be in the queue.
    const wasUnsent =
      this.#unsentTokens.size > 0 && this.#unsentTokens.delete(request.token) && (request.queue?.round ?? 1) === 1;
    if (this.#unresponsiveSince !== null && wasUnsent) return this.#unreachable(this.#unresponsiveSince);
    return this.#pass("release", request, sink, nodeIndex);
  }

  /** Resolves with the reply, or at once if nothing was sent. */
  async heal(request: HealRequest): Promise<void> {
    if (this.#faultIfCircuitOpen() !== null) return;
    this.#unsentTokens.delete(request.token);
    await new Promise((resolve) => this.#pass("heal", request, { vote: resolve }, 0) && resolve(null));
    this.markResponsive();
  }

  #pass<Name extends VerbName>(
    verb: Name,
    request: RequestOf<Name>,
    sink: VoteSink<VoteOf<Name>>,
    nodeIndex: number,
  ): Fault | null {
    if (this.#owner.isClosed) return CLOSED;
    try {
      this.#sender.send(verb, request, sink, nodeIndex);
      return null;
    } catch (cause) {
      // `LockNode` forbids to throw. An implementation that does so costs one vote, not the process.
      this.markResponsive();
      return toFault(cause);
    }
  }

  /** Why nothing may be sent at the moment; null when it may, or when a trial request is due. */
  #faultIfCircuitOpen(): Fault | null {
    if (this.#unresponsiveSince === null) return null;
    const now = this.#clock.now();
    if (now - this.#lastTrialAt >= TRIAL_INTERVAL_NODE_TIMEOUTS * this.voteMs) {
      this.#lastTrialAt = now;
      return null;
    }
    return { ...this.#unreachable(this.#unresponsiveSince), downForMs: now - this.#unresponsiveSince };
  }

  #unreachable(since: MonotonicMs): Extract<Fault, { kind: "unreachable" }> {
    return { kind: "unreachable", reason: `no response for ${formatDuration(this.#clock.now() - since)}` };
  }

  #rememberUnsent({ token, ttlMs }: AcquireRequest): void {
    const now = this.#clock.now();
    for (const [oldest, expiresAt] of this.#unsentTokens) {
      if (expiresAt > now && this.#unsentTokens.size < UNSENT_TOKENS_MAX) break;
      this.#unsentTokens.delete(oldest);
    }
    this.#unsentTokens.set(token, now + ttlMs);
  }
}
