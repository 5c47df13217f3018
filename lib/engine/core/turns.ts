// Keeps a process that repeatedly takes a lock from starving other processes. The nodes do not say who is waiting, so
// each process follows three rules that need no communication:
//
// 1. A waiter that sees the lock change hands tries more often, so that it finds a short pause.
// 2. A process that had to wait for others keeps the lock for one turn, and then pauses for longer than they need to find it.
// 3. A busy process that knows of no other leaves the gaps that node-redlock would, since a waiter of another library tries only rarely.
//
// A "turn" is the period in which a process may retake the lock at once. A "pause" follows a turn (rule 2), and a "gap"
// follows a single hold (rule 3). Constants for durations are multiples of the retry delay unless their name has MS;
// the comments give the result for the default delay. None of this affects safety.

import type { AcquireCall } from "./acquire";
import type { Counted } from "./outcomes";
import type { AcquireVote } from "./ports";

/** The lower bound of the retry delay that the durations below are multiples of, in milliseconds. */
const UNIT_MS_MIN = 100;

/** The interval between attempts while the lock keeps changing holders: 20 ms. */
const POLL = 0.1;
/** The factor by which that interval grows with each refusal by the same holder. */
const SLOWDOWN = 1.2;

/**
 * The factor by which a waiter's backoff grows after a split vote. Without a backoff, many waiters that try often split
 * the vote until none wins.
 */
const BACKOFF = 4;
/** The factor by which the backoff shrinks after a refusal on which the nodes agree. */
const RECOVERY = 0.8;
const BACKOFF_MAX = 20;

/**
 * The initial backoff. One split only raises it to 1, which slows nobody down: even two processes sometimes split a
 * vote.
 */
const BACKOFF_MIN = 1 / BACKOFF;

/** A process that has waited this long tries twice as often: 600 ms. */
const OVERDUE = 3;

/** The base length of the pause after a turn: 30 ms. */
const PAUSE = 0.15;
/** The share of the last hold that is added to the pause, because waiters try less often during a long hold. */
const PAUSE_SHARE_OF_HOLD = 0.25;
const PAUSE_MAX = 1.5;

/** The longest pause or gap for a caller that is already waiting, and whose signal may be a timeout. */
const PAUSE_WITH_TIMEOUT_MS_MAX = 30;

/**
 * The length of a turn: 120 ms. Longer turns even out too slowly among many processes, and shorter ones lose too much
 * time in pauses.
 */
const TURN = 0.6;

/** The longest turn: 2 s. The turn doubles after each pause in which no other process took the lock. */
const TURN_MAX = 10;

/**
 * The longest gap, as a share of the last hold. With that much free time, another client's eleven default attempts all
 * find the lock held in only 0.3% of its calls.
 */
const GAP_SHARE_OF_HOLD = 0.7;

/**
 * A process is busy once it has held the lock for this long without leaving the free time of `GAP_SHARE_OF_HOLD`:
 * 200 ms.
 */
const BUSY = 1;

const NEVER = Number.POSITIVE_INFINITY;

/** Decides when this process next tries one lock, to let others have it too. Times are monotonic milliseconds. */
export class Turns {
  /** When the first waiter should try, besides its own retries. */
  nextAttemptAt = NEVER;
  #unitMs = UNIT_MS_MIN;
  /**
   * The lock as this process last saw it. Any caller whose retry is due may end a `gap`, but none may end a `pause`.
   */
  #state: "held" | "free" | "gap" | "pause" | "refused";
  #attemptedAt = -NEVER;
  #releasedAt = -NEVER;
  #waitingSince = 0;
  #turnMs = NEVER;
  #turnEndsAt = NEVER;
  /** Whether the current turn began after waiting for another process. */
  #isContended = false;
  /** Recent hold time that free time has not yet made up for, at the ratio `GAP_SHARE_OF_HOLD`. */
  #busyMs = 0;
  /** Whether a call has begun since the last release. A burst of calls ends by itself, so it needs no gaps. */
  #hasNewCall = false;
  /**
   * Whether the latest call has a signal that may be a timeout, which could abort during a pause while the lock is
   * free. A signal that has been in use for `TURN_MAX`, such as one for shutdown, is not taken for a timeout.
   */
  #mayTimeOut = false;
  readonly #signalsSince = new WeakMap<AbortSignal, number>();
  /**
   * The fingerprints of the holders that blocked the last attempt. Empty after a turn; null before the first refusal
   * and after a grant.
   */
  #holders: readonly (string | null)[] | null = null;
  #refusedAt = -NEVER;
  /** The interval between the extra attempts of rule 1; `NEVER` until the lock is seen to change hands. */
  #pollMs = NEVER;
  #backoff = BACKOFF_MIN;

  constructor(isHeldHere: boolean) {
    this.#state = isHeldHere ? "held" : "free";
  }

  noteCall({ settings, signal }: Pick<AcquireCall, "settings" | "signal">, now: number): void {
    this.#hasNewCall = true;
    this.#unitMs = Math.max(UNIT_MS_MIN, settings.retryDelay);
    const usedSince = signal === undefined ? -NEVER : (this.#signalsSince.get(signal) ?? now);
    if (signal !== undefined) this.#signalsSince.set(signal, usedSince);
    this.#mayTimeOut = now - usedSince < TURN_MAX * this.#unitMs;
  }

  delaysNewCall(now: number): boolean {
    return !this.#mayTimeOut && this.isPausing(now);
  }

  get isInGap(): boolean {
    return this.#state === "gap";
  }

  isPausing(now: number): boolean {
    return this.#state === "pause" && now < this.nextAttemptAt;
  }

  noteAttempt(now: number): void {
    this.#attemptedAt = now;
    this.nextAttemptAt = NEVER;
    if (this.#state === "gap" || this.#state === "pause") this.#state = "free";
  }

  /**
   * Schedules an extra attempt after a failed one (rule 1). The failure is ignored if no node refused, or if this
   * process holds the lock or has released it since the attempt began.
   *
   * The interval starts at `POLL` when the lock changes hands, and grows while the holder stays the same. Once it
   * reaches the retry delay, the caller's own retries are enough. A long wait halves the time until the extra attempt,
   * and split votes lengthen it.
   *
   * @param jitter in [0, 1)
   */
  noteRefusal({ ballots }: Counted<AcquireVote>, now: number, jitter: number): void {
    const holders = ballots.flatMap(({ vote }) => (vote.kind === "refused" ? [vote.holder] : []));
    if (holders.length === 0 || this.#state === "held" || this.#releasedAt > this.#attemptedAt) return;
    const unitMs = this.#unitMs;
    const isRecent = now - Math.max(this.#refusedAt, this.#releasedAt) < TURN_MAX * unitMs;
    const before = isRecent ? this.#holders : null;
    if (this.#state !== "refused" || !isRecent) this.#waitingSince = now;
    const hasChangedHands = before !== null && !holders.some((holder) => before.includes(holder));
    this.#pollMs = hasChangedHands ? POLL * unitMs : SLOWDOWN * this.#pollMs;
    const haste = now - this.#waitingSince > OVERDUE * unitMs ? 0.5 : 1;
    const isSplit =
      holders.some((holder) => holder !== holders[0]) || ballots.some(({ vote }) => vote.kind === "granted");
    this.#backoff = Math.min(Math.max(BACKOFF_MIN, this.#backoff * (isSplit ? BACKOFF : RECOVERY)), BACKOFF_MAX);
    const pollMs = haste * Math.max(1, this.#backoff) * this.#pollMs;
    this.nextAttemptAt = this.#pollMs < unitMs ? now + pollMs * (0.5 + jitter) : NEVER;
    this.#state = "refused";
    this.#holders = holders;
    this.#refusedAt = now;
  }

  /**
   * Decides which turn a new hold belongs to:
   * - After a refusal, a short, contended turn begins (rule 2).
   * - Otherwise a turn of twice the length, up to `TURN_MAX`, begins if no turn is running, if the lock was free for as
   *   long as a pause, or if the running turn is uncontended and free time has made up for all hold time.
   * - In any other case, the running turn continues.
   */
  noteGrant(now: number): void {
    const unitMs = this.#unitMs;
    const freeMs = now - this.#releasedAt;
    this.#busyMs = Math.max(0, this.#busyMs - freeMs / GAP_SHARE_OF_HOLD);
    if (this.#state === "refused") {
      this.#turnMs = TURN * unitMs;
      this.#turnEndsAt = now + this.#turnMs;
      this.#isContended = true;
    } else if (this.#turnEndsAt === NEVER || freeMs >= PAUSE * unitMs || (!this.#isContended && this.#busyMs === 0)) {
      // No other process took the lock while it was free, so the next turn is longer.
      this.#turnMs = Math.min(2 * this.#turnMs, TURN_MAX * unitMs);
      this.#turnEndsAt = now + this.#turnMs;
      this.#isContended = false;
    }
    this.#state = "held";
    this.#holders = null;
    this.#pollMs = NEVER;
    this.nextAttemptAt = NEVER;
  }

  /** @returns whether the next waiter may try at once; otherwise it does at `nextAttemptAt` */
  noteRelease(heldMs: number, now: number): boolean {
    const unitMs = this.#unitMs;
    const wasBusy = this.#hasNewCall && this.#busyMs >= BUSY * unitMs;
    this.#hasNewCall = false;
    this.#busyMs = Math.min(this.#busyMs + heldMs, 2 * BUSY * unitMs);
    this.#releasedAt = now;
    this.#state = "free";
    if (now >= this.#turnEndsAt) {
      const pauseMs = Math.min(PAUSE * unitMs + PAUSE_SHARE_OF_HOLD * heldMs, PAUSE_MAX * unitMs);
      this.#state = "pause";
      this.#turnEndsAt = NEVER;
      this.#holders = [];
      this.nextAttemptAt = now + pauseMs;
    } else if (wasBusy && !this.#isContended) {
      this.#state = "gap";
      this.nextAttemptAt = now + GAP_SHARE_OF_HOLD * heldMs;
    }
    if (this.#state === "free") return true;
    if (this.#mayTimeOut) this.nextAttemptAt = Math.min(this.nextAttemptAt, now + PAUSE_WITH_TIMEOUT_MS_MAX);
    return false;
  }
}
