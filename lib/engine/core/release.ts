// Releases a lock on all nodes. A release first sets the token's `Cancellation`, the flag that stops its other requests
// from sending further commands. If the lock was already lost, or no quorum confirms the release, the nodes do not show
// when the holder finished, so `reportLateRelease` publishes that for the console.

import { reportLateRelease } from "./activity";
import type { BreakerNode } from "./breaker";
import type { Cancellation, Engine } from "./engine";
import type { Holding } from "./lock";
import { TTL_MS_MAX } from "./options";
import type { LockKey, ReleaseOutcome } from "./outcomes";
import { needsPendingVotes, Poll, quorumWaitMs, type VoteSoFar } from "./poll";
import type { Fault, ReleaseRequest, ReleaseVote } from "./ports";
import type { Token } from "./units";

/**
 * Releases on all nodes, with one request to each. Never rejects.
 *
 * @param holding null when the caller has only the token: how long its keys can live is not known then
 */
export function releaseEverywhere(engine: Engine, key: LockKey, holding: Holding | null): Promise<ReleaseOutcome> {
  if (holding === null) return sendRelease(engine, new ReleasePoll(engine, key, null, false));
  const isValid = holding.markReleased();
  if (!isValid && !holding.cancellation.isCancelled && holding.isLost) reportLateRelease(holding, engine.clock.now());
  holding.cancellation.cancel();
  holding.releasing ??= sendRelease(engine, new ReleasePoll(engine, holding, holding, isValid), holding.grantedAt);
  engine.cancellations.removeHolding(holding);
  return holding.releasing;
}

function sendRelease(engine: Engine, poll: ReleasePoll, heldSince?: number): Promise<ReleaseOutcome> {
  // Before the first request: an acquire, extension or heal of this token that sends another command would land behind the release.
  poll.cancellation.cancel();
  // A release by token also ends the lock's handle in this engine, which would otherwise report a loss.
  poll.cancellation.holding?.markReleased();
  poll.start();
  // Each node executes in the order sent, so the next waiter can send its acquire at once.
  engine.lines.noteRelease(poll.resources, heldSince);
  return poll.decision;
}

/** One release on all nodes: the request itself, and the count of its votes. */
class ReleasePoll extends Poll<ReleaseVote, ReleaseOutcome> implements ReleaseRequest {
  readonly resources: readonly string[];
  readonly token: Token;
  readonly keepTryingForMs: number;
  readonly queue: ReleaseRequest["queue"];
  readonly isValid: boolean;
  readonly cancellation: Cancellation;
  readonly #engine: Engine;
  readonly #holding: Holding | null;

  constructor(engine: Engine, key: LockKey, holding: Holding | null, isValid: boolean) {
    super(engine, undefined, quorumWaitMs(holding?.ttlMs ?? TTL_MS_MAX));
    this.#engine = engine;
    this.#holding = holding;
    this.resources = key.resources;
    this.token = key.token;
    this.keepTryingForMs = holding?.ttlMs ?? TTL_MS_MAX;
    this.queue = holding?.queue;
    this.isValid = isValid;
    this.cancellation = engine.cancellations.take(key.token, holding?.cancellation);
  }

  protected send(node: BreakerNode, nodeIndex: number): Fault | null {
    return node.release(this, this, nodeIndex);
  }

  /** The node itself sends the release when it reconnects, ahead of any acquire. */
  protected override sendDeferred(): null {
    return null;
  }

  protected override needsMoreVotes(votes: readonly VoteSoFar<ReleaseVote>[]): boolean {
    const { lines, quorum } = this.#engine;
    return !lines.isShutDown && !lines.isClosed && needsPendingVotes(votes, quorum);
  }

  protected decide(votes: readonly VoteSoFar<ReleaseVote>[]): ReleaseOutcome | null {
    const kind = decide(this.#engine, votes);
    if (kind === null) return null;
    if (kind !== "released" && this.isValid && this.#holding !== null) reportLateRelease(this.#holding, this.startedAt);
    // A later call of `release` may find the nodes back, so it sends again. Deferred, because the call in flight has yet to store its promise.
    if (kind === "unknown") void Promise.resolve().then(() => this.#allowAnotherRelease());
    else this.#engine.identity?.recordRelease?.(this);
    return new Outcome(kind, this);
  }

  protected override whenSettled(): void {
    this.#engine.cancellations.drop(this.cancellation);
  }

  #allowAnotherRelease(): void {
    if (this.#holding !== null) this.#holding.releasing = null;
  }
}

/** Makes the ballots on request: hardly any caller reads them. */
class Outcome implements ReleaseOutcome {
  readonly kind: ReleaseOutcome["kind"];
  readonly #poll: ReleasePoll;

  constructor(kind: ReleaseOutcome["kind"], poll: ReleasePoll) {
    this.kind = kind;
    this.#poll = poll;
  }

  get ballots(): ReleaseOutcome["ballots"] {
    return this.#poll.ballots();
  }

  /** Works without `this`, as in `const { settled } = await lock.release()`. */
  get settled(): ReleaseOutcome["settled"] {
    return () => this.#poll.settled();
  }
}

/**
 * The outcome of a release; null while it depends on pending votes. A node votes `refused` if the key has another
 * holder, and `gone` if there is no key.
 * - `released`: a quorum deleted the keys.
 * - `lost`: a quorum has another holder.
 * - `expired`: too few nodes can have had the token for a quorum, and the pending votes cannot make it `lost`.
 * - `unknown`: no vote is pending, and the votes prove none of these.
 */
function decide({ quorum, nodes }: Engine, votes: readonly VoteSoFar<ReleaseVote>[]): ReleaseOutcome["kind"] | null {
  let released = 0;
  let refused = 0;
  let gone = 0;
  let pending = 0;
  for (const { kind } of votes) {
    if (kind === "released") released += 1;
    else if (kind === "refused") refused += 1;
    else if (kind === "gone") gone += 1;
    else if (kind === "pending") pending += 1;
  }
  if (released >= quorum) return "released";
  if (refused >= quorum) return "lost";
  const cannotBeHeld = refused + gone > nodes.length - quorum;
  if (cannotBeHeld && refused + pending < quorum) return "expired";
  return pending === 0 ? "unknown" : null;
}
