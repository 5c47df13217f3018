import type { AcquireCall, LostAttempt } from "./acquire";
import type { Cancellation, Engine } from "./engine";
import { HAND_OVER_NODE_TIMEOUTS } from "./options";
import type { AcquireVote, Ballot, QueuePlace, Random, ReleaseRequest } from "./ports";
import type { Token } from "./units";
import type { Waiter } from "./waiting-line";

type BallotSoFar = Ballot<AcquireVote | { readonly kind: "pending" }>;

/** The interval between a waiter's attempts while no hand-over is announced, in multiples of `retryDelay`. */
const POLL_RETRY_DELAYS = 5;

/**
 * The largest factor by which that interval grows for a waiter further back in the queue. Such a waiter still tries,
 * because every attempt also hands a free key to the head of the queue.
 */
const POLL_SLOWDOWN_MAX = 5;

/** The nodes count a waiter as dead after this many of its longest intervals without an attempt. */
const MISSED_POLLS = 2;

/** How often the delay may double before a waiter that has the key on only a minority of nodes tries again. */
const DOUBLINGS_MAX = 5;

/** Names the waiters of one engine, `<engine>-<number>`. The nodes publish hand-overs on one channel per engine. */
export class WaiterNames {
  readonly #random: Random;
  #engineName: string | null = null;
  #count = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  next(): string {
    this.#engineName ??= this.#random.token().slice(0, 16);
    this.#count += 1;
    return `${this.#engineName}-${this.#count}`;
  }
}

/**
 * One wait for a fair lock, and its entry in the queues of the nodes.
 *
 * A release hands the key on each node to the head of the queue there, and publishes that. Such a key is not a vote: it only keeps other clients out for a
 * short time. The lock is won by an ordinary acquire whose new token replaces the one handed over. Its validity counts from before it was sent, and it has a
 * fence of its own. So it does not matter when the notification of a hand-over arrives, or whether it does.
 *
 * Every node has the same order, because the time that decides it is chosen once per wait. A waiter that holds the key on a minority of nodes acquires
 * again: a node on which it is not the head then gives the key to the head, so that splits end.
 */
export class FairWaiter {
  readonly #name: string;
  readonly #engine: Engine;
  readonly #call: AcquireCall;
  readonly #waiter: Waiter;
  /** When the wait began, on the clocks of the nodes. */
  #since: number | null;
  /** The number of the latest attempt (a *round*). The notification of a hand-over names the round that it is for. */
  #round = 0;
  #token: Token | null = null;
  #cancellation: Cancellation | null = null;
  /** Indexes of the nodes on which this round holds the key: granted, or handed over. */
  readonly #nodesWithKey = new Set<number>();
  #isAttempting = false;
  #wasNotified = false;
  /** Attempts in a row that got the key on a minority of nodes. */
  #minorities = 0;
  /** Cancels the timer of a *claim*: an early attempt after a hand-over or a grant, or after lost notifications. */
  #cancelClaim: (() => void) | null = null;
  #stopListening: readonly (() => void)[] | null = null;

  /** @param waiter in the line of this process; it is woken when an attempt is due */
  constructor(engine: Engine, call: AcquireCall, waiter: Waiter) {
    this.#name = engine.waiterNames.next();
    this.#engine = engine;
    this.#call = call;
    this.#waiter = waiter;
    this.#since = medianNodeTime(engine);
    waiter.wakesWhenFirst = true;
  }

  /** What a release needs to remove this waiter from the queues. */
  get queueEntry(): NonNullable<ReleaseRequest["queue"]> {
    return { waiter: this.#name, round: this.#round };
  }

  /** To be called once per attempt. @param cancellation of its requests @returns the queue part of its request */
  beginRound(token: Token, cancellation: Cancellation): QueuePlace {
    this.#cancellation?.cancel();
    this.#cancellation = cancellation;
    this.#stopListening ??= this.#engine.nodes.map(
      ({ handOver }, index) => handOver?.listen(this.#name, (round) => this.#onHandOver(index, round)) ?? (() => {}),
    );
    this.#since ??= medianNodeTime(this.#engine);
    this.#round += 1;
    this.#token = token;
    this.#isAttempting = true;
    this.#wasNotified = false;
    this.#nodesWithKey.clear();
    this.#stopTimer();
    return { ...this.queueEntry, since: this.#since, aliveForMs: this.#aliveForMs, handOverMs: this.#handOverMs };
  }

  /**
   * How long to wait for a hand-over before the next attempt, in milliseconds. That attempt is made even without a
   * hand-over: a notification can be lost, and there is none for a key that expires. It also calls `afterAttempt`.
   *
   * @param last the attempt that failed; null while other callers of this process are ahead of this one
   * @returns null to use the ordinary retry delay
   */
  delayMs(last: LostAttempt | null): number | null {
    const { random, quorum, timeLimit } = this.#engine;
    const everyMs = this.#pollEveryMs * (0.75 + random.fraction() / 4);
    if (last === null) return everyMs;
    this.afterAttempt(last);
    if (last.refusal !== "held_by_other") return null;
    const ahead = Math.min(...last.ballots.flatMap(({ vote }) => (vote.kind === "refused" ? (vote.ahead ?? 0) : [])));
    this.#waiter.wakesOnRelease = ahead === 0;
    // Only the head of the queue can win a key that expires. If all waiters tried then, the nodes would be flooded.
    if (ahead > 0) return everyMs * Math.min(ahead, POLL_SLOWDOWN_MAX);
    const freeInMs = [...last.ballots.map(blockedForMs)].sort((a, b) => a - b)[quorum - 1] ?? Number.POSITIVE_INFINITY;
    return Math.min(everyMs, freeInMs + 1 + (random.fraction() * timeLimit.longestMs) / 5);
  }

  /** Stops listening for hand-overs, as after a win. The entries in the queues stay until the lock is released. */
  stopListening(): void {
    this.#stopTimer();
    for (const stop of this.#stopListening ?? []) stop();
    this.#stopListening = [];
  }

  /** Leaves every queue. Keys that were granted or handed over go to the next waiter. */
  leave(): void {
    this.stopListening();
    this.#releaseKeys();
  }

  #releaseKeys(): void {
    const { resources, ttlMs } = this.#call;
    if (this.#token === null) return;
    this.#cancellation?.cancel();
    const keepTryingForMs = Math.max(ttlMs, this.#aliveForMs);
    const request = { resources, token: this.#token, keepTryingForMs, queue: this.queueEntry };
    for (const node of this.#engine.nodes) node.release(request);
  }

  get #handOverMs(): number {
    const { settings, ttlMs } = this.#call;
    const { defaultHandOverMs, timeLimit } = this.#engine;
    const isDefault = settings.handOverMs === defaultHandOverMs;
    const leastMs = isDefault ? Math.ceil(HAND_OVER_NODE_TIMEOUTS * timeLimit.longestMs) : 0;
    return Math.min(Math.max(settings.handOverMs, leastMs), ttlMs);
  }

  /** How long the nodes keep this waiter's queue entry without another attempt. */
  get #aliveForMs(): number {
    const leftMs = this.#call.waitUntil - this.#engine.clock.now() + this.#engine.timeLimit.longestMs;
    return Math.max(1, Math.ceil(Math.min(MISSED_POLLS * POLL_SLOWDOWN_MAX * this.#pollEveryMs, leftMs)));
  }

  get #pollEveryMs(): number {
    return Math.max(POLL_RETRY_DELAYS * this.#call.settings.retryDelay, this.#engine.timeLimit.longestMs);
  }

  /** Processes a failed attempt, which may release this waiter's keys or schedule a claim. */
  afterAttempt(last: LostAttempt): void {
    if (!this.#isAttempting) return;
    this.#isAttempting = false;
    if (last.refusal !== "held_by_other") {
      // Too slow, or too few nodes could vote: this waiter cannot win now, so others get its keys. It regains its position with the next attempt.
      this.#releaseKeys();
      return;
    }
    const round = this.#round;
    this.#addGrants(last.ballots);
    this.#minorities = this.#nodesWithKey.size > 0 || last.isContested ? this.#minorities + 1 : 0;
    void last.settled().then((ballots) => {
      if (this.#round === round) this.#addGrants(ballots);
    });
    // Its own quorum did not count, so an attempt at once would fail again.
    if (last.isContested) this.#claimLater();
    // While one holder has a majority, the keys on the other nodes are no reason to try again.
    else if (this.#wasNotified || last.mayBlockRival || !isHeldByOne(last.ballots, this.#engine.quorum))
      this.#claimIfDue();
  }

  #addGrants(ballots: readonly BallotSoFar[]): void {
    for (const [index, { vote }] of ballots.entries()) if (vote.kind === "granted") this.#nodesWithKey.add(index);
  }

  /** @param round null when notifications may have been lost */
  #onHandOver(nodeIndex: number, round: number | null): void {
    if (round === null) this.#claimLater();
    // A key of an earlier round was already replaced by the acquire of this round, or will be.
    if (round !== this.#round) return;
    this.#nodesWithKey.add(nodeIndex);
    this.#wasNotified = true;
    this.#claimIfDue();
  }

  /** Starts the next attempt at once if the waiter has the key on a quorum, or after a delay if on fewer nodes. */
  #claimIfDue(): void {
    if (this.#isAttempting || this.#nodesWithKey.size === 0) return;
    if (this.#nodesWithKey.size >= this.#engine.quorum) this.#waiter.wake();
    else this.#claimLater();
  }

  /** Schedules the next attempt after a delay that leaves time for the other nodes' notifications. */
  #claimLater(): void {
    if (this.#cancelClaim !== null || this.#isAttempting) return;
    const { clock, random, timeLimit } = this.#engine;
    const firstMs = timeLimit.longestMs * (0.5 + random.fraction() / 2);
    const delayMs = Math.min(firstMs * 2 ** Math.min(this.#minorities, DOUBLINGS_MAX), this.#pollEveryMs);
    this.#cancelClaim = clock.schedule(delayMs, () => this.#waiter.wake());
  }

  #stopTimer(): void {
    this.#cancelClaim?.();
    this.#cancelClaim = null;
  }
}

/**
 * Checks that a fair lock is possible.
 * @throws RangeError for several resources, TypeError when a node keeps no queues
 */
export function checkFair({ nodes }: Engine, resources: readonly string[]): void {
  const without = nodes.find(({ handOver }) => handOver === undefined);
  if (without !== undefined)
    throw new TypeError(`fair locks require nodes that support queues; ${without.id} does not`);
  if (resources.length === 1) return;
  throw new RangeError(`fair locks take one resource, got ${resources.length}: omit fair to lock several`);
}

/** The median of the nodes' clocks, as far as they are known: the same for all clients, even where the clock of a client is wrong. */
function medianNodeTime({ nodes }: Engine): number | null {
  const times = nodes.flatMap((node) => node.handOver?.now() ?? []).sort((a, b) => a - b);
  return times[(times.length - 1) >> 1] ?? null;
}

function blockedForMs({ vote }: BallotSoFar): number {
  if (vote.kind === "granted") return 0;
  return vote.kind === "refused" ? (vote.remainingMs ?? Number.POSITIVE_INFINITY) : Number.POSITIVE_INFINITY;
}

function isHeldByOne(ballots: readonly BallotSoFar[], quorum: number): boolean {
  const counts = new Map<string, number>();
  for (const { vote } of ballots) {
    if (vote.kind === "refused" && vote.holder !== null) counts.set(vote.holder, (counts.get(vote.holder) ?? 0) + 1);
  }
  return [...counts.values()].some((count) => count >= quorum);
}
