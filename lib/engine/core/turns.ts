// How a process that keeps wanting a lock leaves it to others. The nodes do not say who waits, so there are three rules, which need no message:
//
// 1. A waiter that sees the lock change hands tries more often, so that it finds a short pause.
// 2. A process that had to wait for others keeps the lock for one turn, and then pauses for longer than they need to find it.
// 3. A busy process that knows of no other leaves the gaps that node-redlock would, since a waiter of another library tries only rarely.
//
// Durations are multiples of the retry delay; the comments give the default. None of this affects safety.

import type { AcquireCall } from "./acquire";
import type { Counted } from "./outcomes";
import type { AcquireVote } from "./ports";

/** Shorter retry delays count as this one, milliseconds. */
const UNIT_MS_MIN = 100;

/** Between two attempts while the lock changes hands: 20 ms. It grows by `SLOWDOWN` while one holder stays. */
const POLL = 0.1;
const SLOWDOWN = 1.2;

/** Many waiters that try often split the vote until none wins. So each backs off when the nodes disagree, and slowly recovers when they agree. */
const BACKOFF = 4;
const RECOVERY = 0.8;
const BACKOFF_MAX = 20;

/** A single split also happens between two processes, so it slows nobody down. */
const BACKOFF_MIN = 1 / BACKOFF;

/** A process that has waited this long tries twice as often: 600 ms. */
const OVERDUE = 3;

/** After a turn: 30 ms. Waiters slow down during a long hold, so a share of the last one is added. */
const PAUSE = 0.15;
const PAUSE_OF_HOLD = 0.25;
const PAUSE_MAX = 1.5;

/** The longest pause or gap for a caller that is already waiting, and whose signal may be a timeout. */
const HURRIED_PAUSE_MS = 30;

/** 120 ms. Longer turns even out too slowly among many processes, and shorter ones lose too much time between them. */
const TURN = 0.6;

/** After each pause that nobody used, the turn doubles up to this: 2 s. */
const LONE_TURN = 10;

/** The longest gap, as a share of the last hold. With that much free time, eleven attempts all miss in 0.3 % of the calls. */
const GAP_OF_HOLD = 0.7;

/** A process is busy once it has held the lock for this long without that much free time: 200 ms. */
const BUSY = 1;

const NEVER = Number.POSITIVE_INFINITY;

/** The use of one lock by this process. Times are monotonic milliseconds. */
export class Turns {
  /** When the first waiter should try, besides its own retries. */
  nextAttemptAt = NEVER;
  #unitMs = UNIT_MS_MIN;
  /** `gap`: any caller that is due may end it. `pause`: none may. */
  #state: "held" | "free" | "gap" | "pause" | "refused";
  #attemptedAt = -NEVER;
  #releasedAt = -NEVER;
  #waitingSince = 0;
  #turnMs = NEVER;
  #turnEndsAt = NEVER;
  #isShared = false;
  #busyMs = 0;
  /** Since the last release. A burst of calls ends by itself, so it needs no gaps. */
  #hasNewCall = false;
  /**
   * The latest call has a signal that may be a timeout, and so may abort during a pause, while the lock is free. One that has been in use for a
   * long turn, such as a signal for shutdown, is not.
   */
  #isHurried = false;
  readonly #signalsSince = new WeakMap<AbortSignal, number>();
  /** Those that refused the last attempt; empty after a turn, null if that was long ago. */
  #holders: readonly (string | null)[] | null = null;
  #refusedAt = -NEVER;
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
    this.#isHurried = now - usedSince < LONE_TURN * this.#unitMs;
  }

  delaysNewCall(now: number): boolean {
    return !this.#isHurried && this.isPausing(now);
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

  /** @param jitter in [0, 1) */
  noteRefusal({ ballots }: Counted<AcquireVote>, now: number, jitter: number): void {
    const holders = ballots.flatMap(({ vote }) => (vote.kind === "refused" ? [vote.holder] : []));
    if (holders.length === 0 || this.#state === "held" || this.#releasedAt > this.#attemptedAt) return;
    const unitMs = this.#unitMs;
    const isRecent = now - Math.max(this.#refusedAt, this.#releasedAt) < LONE_TURN * unitMs;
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

  noteGrant(now: number): void {
    const unitMs = this.#unitMs;
    const freeMs = now - this.#releasedAt;
    this.#busyMs = Math.max(0, this.#busyMs - freeMs / GAP_OF_HOLD);
    if (this.#state === "refused") {
      this.#turnMs = TURN * unitMs;
      this.#turnEndsAt = now + this.#turnMs;
      this.#isShared = true;
    } else if (this.#turnEndsAt === NEVER || freeMs >= PAUSE * unitMs || (!this.#isShared && this.#busyMs === 0)) {
      // It was free for long enough, and nobody took it.
      this.#turnMs = Math.min(2 * this.#turnMs, LONE_TURN * unitMs);
      this.#turnEndsAt = now + this.#turnMs;
      this.#isShared = false;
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
      const pauseMs = Math.min(PAUSE * unitMs + PAUSE_OF_HOLD * heldMs, PAUSE_MAX * unitMs);
      this.#state = "pause";
      this.#turnEndsAt = NEVER;
      this.#holders = [];
      this.nextAttemptAt = now + pauseMs;
    } else if (wasBusy && !this.#isShared) {
      this.#state = "gap";
      this.nextAttemptAt = now + GAP_OF_HOLD * heldMs;
    }
    if (this.#state === "free") return true;
    if (this.#isHurried) this.nextAttemptAt = Math.min(this.nextAttemptAt, now + HURRIED_PAUSE_MS);
    return false;
  }
}
