import type { AcquireCall, WonAttempt } from "./acquire";
import type { Cancellation, Engine } from "./engine";
import { LockLostError, releaseLossError } from "./errors";
import { parseLabel } from "./option-values";
import { checkResources, type Settings } from "./options";
import type { LockKey, ReleaseOutcome } from "./outcomes";
import type { Clock, ReleaseRequest } from "./ports";
import type { Fingerprint, MonotonicMs, Token } from "./units";

/** The engine as a lock uses it. */
export interface LockOperations {
  extend(lock: Lock, ttlMs: number): Promise<Lock>;
  release(lock: Lock): Promise<ReleaseOutcome>;
  /** Milliseconds since 1970. */
  wallTime(): number;
}

/**
 * A lock as plain JSON, which `lock.detach()` returns and `takeOver()` accepts once, in another process. Keep it
 * secret: until then, it is enough to release the lock.
 */
export interface LockTransfer {
  /** The names of the locked resources. */
  readonly resources: readonly string[];
  /** The secret value that proves ownership of the lock. */
  readonly token: string;
  /** The `fencingToken` for the new `Lock`; default null. The nodes do not verify it. */
  readonly fencingToken?: number | null;
}

/**
 * A lock that was acquired. Extensions update this object.
 *
 * Call `check()` right before each side effect. A process can still be paused after that check, so let the protected resource compare fencing tokens
 * where it can.
 */
export class Lock implements LockKey, AsyncDisposable {
  /** The names of the locked resources, sorted and without duplicates. */
  readonly resources: readonly string[];
  /** The number of attempts that the acquire took, including the successful one. */
  readonly attempts: number;
  /**
   * A number that is higher than that of every earlier lock on these resources; null unless the `fencing` setting is
   * on. Send it with every write, and have the protected resource refuse a number lower than the highest it has seen.
   * Extensions do not change it.
   */
  readonly fencingToken: number | null;
  readonly #holding: Holding;
  readonly #operations: LockOperations;

  constructor(holding: Holding, operations: LockOperations) {
    this.resources = holding.resources;
    this.attempts = holding.attempts;
    this.fencingToken = holding.fence;
    this.#holding = holding;
    this.#operations = operations;
  }

  /**
   * The random value that proves ownership of the lock. Keep it secret: it is enough to release the lock. It is a
   * getter, so that logs and JSON do not include it by accident.
   */
  get token(): Token {
    return this.#holding.token;
  }

  /** The lock's secret `token`, under node-redlock's name. */
  get value(): Token {
    return this.#holding.token;
  }

  /**
   * A signal that aborts when the holder should stop working. A release does not abort it. Its `reason` is one of:
   * - `LockLostError`: the validity has ended, or too few nodes still have the lock for a quorum.
   * - `ShutdownError`: `shutdown()` was called. The lock is still held.
   * - `ReleaseRequestedError`: an operator asked for the release. The lock is still held. Such requests are accepted
   *   only once this property has been read.
   *
   * Reading `aborted` checks the clock, so it is correct even right after the event loop was blocked.
   */
  get signal(): LockSignal {
    return this.#holding.signal;
  }

  /** The number of successful extensions so far. */
  get extensions(): number {
    return this.#holding.extensions;
  }

  /** Milliseconds for which the lock may still be relied on, by a monotonic clock; 0 once it is lost or released. */
  remaining(): number {
    return this.#holding.remaining();
  }

  /**
   * The Unix time in milliseconds at which the validity ends; 0 once the lock is lost or released. It exists for
   * programs written for node-redlock. Prefer `remaining()`, which is unaffected by changes of the wall clock.
   */
  get expiration(): number {
    const remainingMs = this.remaining();
    return remainingMs === 0 ? 0 : Math.floor(this.#operations.wallTime() + remainingMs);
  }

  /**
   * Throws unless the lock is valid at this moment. It checks local state and the clock, and contacts no node.
   * @throws LockLostError if the lock has expired, or was lost, released or detached
   */
  check(): void {
    const holding = this.#holding;
    holding.check();
    holding.checkedAt = holding.engine.clock.now();
    holding.checks += 1;
  }

  /**
   * Does what `check()` does, and tells the console that the work has advanced. Call it at least every five minutes:
   * the console then alerts if the work hangs, and not because it is slow. It sends no command.
   *
   * @param note such as "row 1,200". Like `label`, it is shown to everyone who can see the lock.
   * @throws LockLostError if the lock has expired, or was lost, released or detached
   */
  progress(note?: string): void {
    const holding = this.#holding;
    holding.check();
    const at = holding.engine.clock.now();
    const { at: before = holding.grantedAt, longestGapMs = 0 } = holding.progress ?? {};
    holding.progress = {
      at,
      longestGapMs: Math.max(longestGapMs, at - before),
      note: parseLabel("note", note ?? null),
    };
  }

  /**
   * Extends the lock to `ttlMs` milliseconds from now, and never shortens it. If too few nodes answer, it retries up to
   * the constructor's `retryCount` while validity is left.
   *
   * @returns this same lock
   * @throws LockLostError if the lock is lost
   * @throws ExecutionError if no quorum confirmed, or `maxExtensions` or `maxHoldMs` forbids the extension; the lock
   *   then keeps its remaining validity
   */
  extend(ttlMs: number): Promise<Lock> {
    return this.#operations.extend(this, ttlMs);
  }

  /**
   * Releases the lock on all nodes. It never rejects: the outcome's `kind` says what happened. A repeated call returns
   * the same outcome, but tries again if that was `unknown`.
   */
  release(): Promise<ReleaseOutcome> {
    return this.#operations.release(this);
  }

  /**
   * Ends this handle without releasing the lock, for `takeOver` in another process. Automatic extension stops, and `release`, `using` and `shutdown` leave
   * the keys alone. They expire unless the lock is taken over in time.
   *
   * @throws LockLostError unless the lock is valid
   */
  detach(): LockTransfer & LockKey {
    this.#holding.check();
    this.#holding.detach();
    return { resources: [...this.resources], token: this.token, fencingToken: this.fencingToken };
  }

  /**
   * Releases the lock at the end of an `await using` block.
   * @throws LockLostError if the lock was lost or expired before its release, unless `rejectOnLost` is false
   */
  [Symbol.asyncDispose](): Promise<void> {
    return releaseAfterWork(this);
  }

  /**
   * For the engine's own use: returns the internal state of a `Lock`, or null for a plain object with resources and
   * token.
   */
  static holdingOf(key: LockKey): Holding | null {
    return key instanceof Lock ? key.#holding : null;
  }
}

/** @throws TypeError when the lock is not an object of this library */
export function holdingOf(lock: Lock): Holding {
  const holding = Lock.holdingOf(lock);
  if (holding === null) throw new TypeError("lock must be the handle that acquire returned");
  return holding;
}

/**
 * Releases a lock at the end of `using` or `await using`.
 * @throws LockLostError if the lock did not last until its release, unless `rejectOnLost` is false
 */
export async function releaseAfterWork(lock: Lock): Promise<void> {
  const holding = holdingOf(lock);
  // Only a first release can reveal a loss. A second one may find the keys gone because the first deleted them. Any
  // release sets `isCancelled`, and `lock.release()` returns the first outcome as long as `releasing` stores it.
  const isFirstRelease = !holding.cancellation.isCancelled || holding.releasing !== null;
  const outcome = await lock.release();
  if (!holding.settings.rejectOnLost || holding.hasExpiredAsPlanned) return;
  const loss = holding.loss ?? (isFirstRelease ? releaseLossError(lock.resources, outcome) : null);
  if (loss !== null) throw loss;
}

/** @throws RangeError or TypeError for resources or a token that no lock can have */
export function checkKey(key: LockKey): LockKey {
  if (key instanceof Lock) return key;
  if (typeof key.token !== "string" || key.token === "") throw new TypeError("token must be a non-empty string");
  // No token of this library contains one, so the caller has composed it wrongly.
  if (key.token.includes("\0")) throw new TypeError("token must not contain a NUL character");
  return { resources: checkResources(key.resources), token: key.token };
}

/**
 * The `AbortSignal` of a lock, which aborts when the holder should stop working. `error` is node-redlock's name for
 * `reason`.
 */
export type LockSignal = AbortSignal & { readonly error?: Error };

const NO_TOKENS: readonly Token[] = [];

/** The result of releasing a detached handle: no node is asked. */
const NOT_SENT: ReleaseOutcome = { kind: "unknown", ballots: [], settled: () => Promise.resolve([]) };

/** How a lock ended. `isPlanned` marks the expiry of a lock with `intent: "expire"`, which emits no `lost` event. */
type End =
  | { readonly kind: "released" | "detached" }
  | { readonly kind: "lost"; readonly error: LockLostError; readonly isPlanned?: boolean };

/**
 * The state of a lock that this engine holds: until when it is valid, and whether and why it has ended. `Lock` is its
 * public handle.
 *
 * An ended lock never becomes valid again. Expiry is detected by a timer, or by any read that comes before the timer.
 */
export class Holding implements LockKey {
  /** The engine whose nodes granted this lock. */
  readonly engine: Engine;
  readonly resources: readonly string[];
  readonly token: Token;
  /** When the successful attempt began. The validity counts from this time, not from `grantedAt`. */
  readonly startedAt: MonotonicMs;
  readonly grantedAt: MonotonicMs;
  readonly attempts: number;
  readonly cancellation: Cancellation;
  readonly settings: Settings;
  /** The fencing token; null without the `fencing` setting. */
  readonly fence: number | null;
  /** The queue entry of a fair lock, whose release hands the key to the next waiter. Undefined for other locks. */
  readonly queue: ReleaseRequest["queue"];
  /** The votes that granted the lock, by node. */
  readonly votes: WonAttempt["votes"];
  /** The tokens that a takeover replaced. */
  readonly replaced: readonly Token[];
  /** When the last request began in which a quorum had the lock. */
  confirmedAt: number;
  /** The last release, in flight or done. Set back to null when another call of `release` should try again. */
  releasing: Promise<ReleaseOutcome> | null = null;
  /** The token's fingerprint; null until the lock is first reported. */
  fingerprint: Fingerprint | null = null;
  releaseRequestedAt: MonotonicMs | null = null;
  /** The holder's last call of `progress`, and the longest time without one before that. */
  progress: { readonly at: number; readonly longestGapMs: number; readonly note: string | undefined } | null = null;
  /** The holder's calls of `check`. */
  checks = 0;
  checkedAt = 0;
  /** The number of keep-alive loops that are extending this lock. */
  extenders = 0;
  readonly #clock: Clock;
  #deadline: number;
  #ttlMs: number;
  #extensions = 0;
  #end: End | null = null;
  #stopReason: Error | null = null;
  #interruption: Error | null = null;
  #signal: { readonly controller: AbortController; readonly signal: LockSignal } | null = null;
  #cancelTimer: (() => void) | null = null;
  #onEnd: Set<(loss: LockLostError | null) => void> | null = null;

  constructor(
    engine: Engine,
    call: Pick<AcquireCall, "resources" | "ttlMs" | "settings">,
    win: Omit<WonAttempt, "kind" | "poll">,
    replaced: readonly Token[] = NO_TOKENS,
  ) {
    this.engine = engine;
    this.#clock = engine.clock;
    this.resources = call.resources;
    this.token = win.token;
    this.startedAt = win.startedAt;
    this.grantedAt = engine.clock.now();
    this.attempts = win.attempts;
    this.cancellation = win.cancellation;
    this.settings = call.settings;
    this.fence = win.fence;
    this.queue = win.queue;
    this.votes = win.votes;
    this.replaced = replaced;
    this.confirmedAt = win.startedAt;
    this.#deadline = win.deadline;
    this.#ttlMs = call.ttlMs;
    engine.identity?.recordGrant?.(this, call.ttlMs, engine.lockNodes);
    engine.watch.start(engine);
  }

  /** The longest ttl requested so far: no key of this lock can live longer. */
  get ttlMs(): number {
    return this.#ttlMs;
  }

  get extensions(): number {
    return this.#extensions;
  }

  /** Milliseconds for which this lock may still be relied on; 0 once it has ended. */
  remaining(): number {
    if (this.#end !== null) return 0;
    const remainingMs = this.#deadline - this.#clock.now();
    if (remainingMs > 0) return remainingMs;
    this.#refresh();
    return 0;
  }

  /** @throws LockLostError when it has ended, also when it was released */
  check(): void {
    this.#refresh();
    if (this.#end?.kind === "lost") throw this.#end.error;
    if (this.#end !== null) throw new LockLostError(`${this.#names()} has been ${this.#end.kind}`, null);
  }

  get signal(): LockSignal {
    this.watch();
    if (this.#signal === null) {
      const controller = new AbortController();
      this.#signal = { controller, signal: refreshingSignal(controller, () => this.#refresh()) };
      if (this.#end?.kind === "lost") controller.abort(this.#end.error);
      else if (this.#stopReason !== null) controller.abort(this.#stopReason);
    }
    return this.#signal.signal;
  }

  /** Whether the holder has taken the signal, and so can notice `askToStop`. */
  get hasSignal(): boolean {
    return this.#signal !== null;
  }

  /** Sets a timer for the end of the validity, which works without any reply from a node. */
  watch(): void {
    if (this.#cancelTimer !== null || this.remaining() === 0) return;
    // Rounded up: a timer for a fraction of a millisecond can fire before the clock has moved, and would be set again without end.
    this.#cancelTimer = this.#clock.schedule(Math.ceil(this.remaining()), () => {
      // Extensions do not move the timer, which would cost a timer each. When it fires too early it is set again.
      this.#cancelTimer = null;
      this.watch();
    });
  }

  /** Calls back once when the lock ends, with the loss, or with null after a release; at once when it has already ended. */
  onEnd(callback: (loss: LockLostError | null) => void): void {
    this.#refresh();
    if (this.#end !== null) {
      callback(this.#end.kind === "lost" ? this.#end.error : null);
      return;
    }
    this.#onEnd ??= new Set();
    this.#onEnd.add(callback);
  }

  /** Never shortens the validity, and has no effect once the lock has ended. */
  prolong(deadline: number, ttlMs: number): void {
    if (this.remaining() === 0) return;
    this.#deadline = Math.max(this.#deadline, deadline);
    this.#ttlMs = Math.max(this.#ttlMs, ttlMs);
    this.#extensions += 1;
    const { events, identity, lockNodes } = this.engine;
    identity?.recordGrant?.(this, this.#ttlMs, lockNodes);
    if (events.has("extended"))
      events.emit("extended", { resources: [...this.resources], validityMs: this.remaining() });
  }

  /** Aborts the signal although the lock is still valid, so that its holder can finish in time. */
  askToStop(reason: Error): void {
    this.#stopReason ??= reason;
    this.#signal?.controller.abort(reason);
  }

  /**
   * Records that the engine, not the holder, is ending the lock, and aborts the signal of a holder that may still be
   * working.
   */
  interrupt(reason: Error): void {
    this.#interruption = reason;
    this.askToStop(reason);
  }

  /** Why the lock ended, unless its holder ended it. Does not read the clock. */
  get loss(): LockLostError | null {
    if (this.#end?.kind === "lost") return this.#end.error;
    const cause = this.#interruption;
    return cause === null ? null : new LockLostError(`lost ${this.#names()}: ${cause.message}`, null, { cause });
  }

  /**
   * Whether the lock ended as lost. False after `interrupt`, since any release is then the engine's, not the holder's.
   */
  get isLost(): boolean {
    return this.#end?.kind === "lost" && this.#interruption === null;
  }

  get hasExpiredAsPlanned(): boolean {
    return this.#end?.kind === "lost" && this.#end.isPlanned === true;
  }

  /** Whether the lock is lost and the validity that its holder was given is also over. */
  get isOverdue(): boolean {
    return this.isLost && this.#clock.now() >= this.#deadline;
  }

  /** Ends the lock in this process without releasing its keys, so that another handle can take it over. */
  detach(): void {
    this.releasing = Promise.resolve(NOT_SENT);
    this.engine.cancellations.removeHolding(this);
    this.#finish({ kind: "detached" });
  }

  /** Ends the lock for a holder that may still be working, and leaves its keys to expire. */
  abandon(reason: Error): void {
    this.releasing = Promise.resolve(NOT_SENT);
    this.cancellation.cancel();
    this.engine.cancellations.removeHolding(this);
    this.lose(new LockLostError(`lost ${this.#names()}: ${reason.message}`, null, { cause: reason }));
  }

  lose(error: LockLostError): void {
    this.#finish({ kind: "lost", error });
  }

  /** @returns whether it was valid until now */
  markReleased(): boolean {
    const wasValid = this.remaining() > 0;
    this.#finish({ kind: "released" });
    return wasValid;
  }

  #refresh(): void {
    if (this.#end !== null || this.#clock.now() < this.#deadline) return;
    const error = new LockLostError(`the validity of ${this.#names()} has ended`, null);
    this.#finish({ kind: "lost", error, isPlanned: this.settings.intent === "expire" && this.extenders === 0 });
  }

  #finish(end: End): void {
    if (this.#end !== null) return;
    this.#end = end;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    const loss = end.kind === "lost" ? end.error : null;
    if (loss !== null) this.#signal?.controller.abort(loss);
    if (end.kind === "lost" && !end.isPlanned)
      this.engine.events.emit("lost", { resources: [...this.resources], error: end.error });
    for (const callback of this.#onEnd ?? []) callback(loss);
    this.#onEnd = null;
  }

  #names(): string {
    return this.resources.join(", ");
  }
}

/**
 * The controller's signal, which reads the clock whenever it is read itself.
 *
 * A timer alone fires too late after the process was stopped or the event loop was blocked: code that was due before
 * the timer runs first, reads `aborted` as false and writes once more.
 *
 * @param refresh aborts the controller if the validity has ended
 */
function refreshingSignal(controller: AbortController, refresh: () => void): AbortSignal {
  const { signal } = controller;
  const read = (name: "aborted" | "reason"): unknown => {
    refresh();
    return Reflect.get(AbortSignal.prototype, name, signal);
  };
  return Object.defineProperties(signal, {
    aborted: { get: () => read("aborted") },
    reason: { get: () => read("reason") },
    error: { get: () => read("reason") },
    throwIfAborted: {
      value: () => {
        refresh();
        AbortSignal.prototype.throwIfAborted.call(signal);
      },
    },
  });
}
