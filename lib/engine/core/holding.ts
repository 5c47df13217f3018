import type { AcquireCall, WonAttempt } from "./acquire";
import type { Cancellation, Engine } from "./engine";
import { LockLostError } from "./errors";
import type { Settings } from "./options";
import type { LockKey, ReleaseOutcome } from "./outcomes";
import type { Clock, ReleaseRequest } from "./ports";
import type { MonotonicMs, Token } from "./units";

/** The signal of a lock; `error` is node-redlock's name for the reason. */
export type LockSignal = AbortSignal & { readonly error?: Error };

type End = { readonly kind: "released" } | { readonly kind: "lost"; readonly error: LockLostError };

/**
 * The state of a lock that this engine holds: until when it is valid, and whether and why it has ended.
 *
 * An end is final. A timer finds the end of the validity, and so does every read before the timer.
 */
export class Holding implements LockKey {
  /** With the nodes on which the lock was acquired. */
  readonly engine: Engine;
  readonly resources: readonly string[];
  readonly token: Token;
  readonly startedAt: MonotonicMs;
  readonly attempts: number;
  readonly cancellation: Cancellation;
  readonly settings: Settings;
  /** Null unless the settings ask for one. */
  readonly fence: number | null;
  /** Only of a fair lock: its release hands the key over. */
  readonly queue: ReleaseRequest["queue"];
  /** The last release, in flight or done. Set back to null when another call of `release` should try again. */
  releasing: Promise<ReleaseOutcome> | null = null;
  readonly #clock: Clock;
  #deadline: number;
  #ttlMs: number;
  #extensions = 0;
  #end: End | null = null;
  #signal: { readonly controller: AbortController; readonly signal: LockSignal } | null = null;
  #cancelTimer: (() => void) | null = null;
  #onEnd: Set<(loss: LockLostError | null) => void> | null = null;

  constructor(engine: Engine, call: AcquireCall, win: WonAttempt) {
    this.engine = engine;
    this.#clock = engine.clock;
    this.resources = call.resources;
    this.token = win.token;
    this.startedAt = win.startedAt;
    this.attempts = win.attempts;
    this.cancellation = win.cancellation;
    this.settings = call.settings;
    this.fence = win.fence;
    this.queue = win.queue;
    this.#deadline = win.deadline;
    this.#ttlMs = call.ttlMs;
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
    this.#refresh();
    return this.#end === null ? this.#deadline - this.#clock.now() : 0;
  }

  /** @throws LockLostError when it has ended, also when it was released */
  check(): void {
    this.#refresh();
    if (this.#end?.kind === "lost") throw this.#end.error;
    if (this.#end?.kind === "released") throw new LockLostError(`${this.#names()} has been released`, null);
  }

  get signal(): LockSignal {
    this.watch();
    if (this.#signal === null) {
      const controller = new AbortController();
      this.#signal = { controller, signal: refreshingSignal(controller, () => this.#refresh()) };
      if (this.#end?.kind === "lost") controller.abort(this.#end.error);
    }
    return this.#signal.signal;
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
  }

  /** Aborts the signal although the lock is still valid, so that its holder can finish in time. */
  askToStop(reason: Error): void {
    this.#signal?.controller.abort(reason);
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
    this.lose(new LockLostError(`the validity of ${this.#names()} has ended`, null));
  }

  #finish(end: End): void {
    if (this.#end !== null) return;
    this.#end = end;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    const loss = end.kind === "lost" ? end.error : null;
    if (loss !== null) this.#signal?.controller.abort(loss);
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
 * A timer alone fires too late after the process was stopped or the event loop was blocked: code that was due before the timer runs first, reads
 * `aborted` as false and writes once more. Measured in every library, in three runs of three.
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
