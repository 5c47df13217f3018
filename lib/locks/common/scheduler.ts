// An *urgent* request acts on one lock, or reads one without polling it. `classifyRequest` decides that.

import { type Clock, sleep } from "@/lib/engine/core";

/**
 * The classes of work that yield to urgent requests.
 *
 * - changes: reading and assessing the locks that have changed
 * - background: lists and streams, polls of clients and waiters, statistics and discovery
 */
export type Priority = "changes" | "background";

/** A long pass gives up the event loop after this time. */
export const SLICE_MS = 3;
/** An urgent request holds other work back for at most this time, since it may be waiting for a lock or a hung node. */
const URGENT_MS_MAX = 2000;
/** Urgent requests can hold other work back for this time without a break. */
const HOLD_MS_MAX = 3000;
/** Other work keeps this share of the time, however many urgent requests a script sends. */
const OTHER_SHARE_MIN = 0.25;

/** With this many callers queued, `waitForTurn` no longer waits. The API then refuses what exceeds its own limits. */
const WAITERS_MAX = 5000;

/** The kind of all work that is not a request. */
const OWN_WORK = "";

interface Waiter {
  readonly since: number;
  readonly resume: () => void;
}

/**
 * Decides what waits while the process is short of CPU. Urgent requests never wait. Other work waits until they have
 * ended, and then resumes one caller per turn of the event loop, alternating between the two priorities. This keeps the
 * turns short, which matters because Node.js accepts only one connection per turn, and an action needs dozens of turns.
 */
export class Scheduler {
  readonly #clock: Clock;
  readonly #isShortOfCpu: () => boolean;
  /**
   * For each priority, one queue per kind of work. The queues are served round-robin, so that a hundred API requests of
   * one kind do not delay a page's request of another.
   */
  readonly #queues: Readonly<Record<Priority, Map<string, Waiter[]>>> = { changes: new Map(), background: new Map() };
  #lastServed: Priority = "background";
  #waiters = 0;
  #urgentRequests = 0;
  /** How much longer urgent requests may hold other work back. It falls while they do, and rises otherwise. */
  #allowanceMs = HOLD_MS_MAX;
  #allowanceAt = Number.NEGATIVE_INFINITY;
  #isHolding = false;
  #cancelTimer: (() => void) | null = null;

  constructor(clock: Clock, isShortOfCpu: () => boolean = () => false) {
    this.#clock = clock;
    this.#isShortOfCpu = isShortOfCpu;
  }

  /**
   * Call it before a piece of work. With enough CPU, it does not wait.
   *
   * @param kind the kind of request; requests of one kind share a queue
   */
  async waitForTurn(priority: Priority, kind: string = OWN_WORK): Promise<void> {
    if (this.#isShortOfCpu() && this.#waiters < WAITERS_MAX) await this.#enqueue(priority, kind);
  }

  /** Call it between two slices of a long pass. It always gives up the event loop. */
  pause(priority: Priority): Promise<void> {
    return this.#isShortOfCpu() ? this.#enqueue(priority, OWN_WORK) : sleep(this.#clock, 0);
  }

  /** Visits the items, with a pause after each `SLICE_MS`. The collection may change during a pause. */
  async forEach<Item>(priority: Priority, items: Iterable<Item>, visit: (item: Item) => void): Promise<void> {
    let pauseAt = this.#clock.now() + SLICE_MS;
    let count = 0;
    for (const item of items) {
      visit(item);
      count += 1;
      // Reading the clock costs more than most visits.
      if (count % 32 !== 0 || this.#clock.now() < pauseAt) continue;
      await this.pause(priority);
      pauseAt = this.#clock.now() + SLICE_MS;
    }
  }

  /** Holds other work back for an urgent request. @returns call it when the request has ended */
  beginUrgent(): () => void {
    if (!this.#isShortOfCpu()) return () => undefined;
    let hasEnded = false;
    const end = (): void => {
      if (hasEnded) return;
      hasEnded = true;
      cancelLimit();
      this.#urgentRequests -= 1;
      if (this.#urgentRequests === 0 && this.#isHolding) this.#serveIn(0);
    };
    const cancelLimit = this.#clock.schedule(URGENT_MS_MAX, end);
    this.#urgentRequests += 1;
    return end;
  }

  /** How long the console's own work of a priority has waited; 0 if none does. */
  measureWaitMs(priority: Priority): number {
    const [oldest] = this.#queues[priority].get(OWN_WORK) ?? [];
    return oldest === undefined ? 0 : this.#clock.now() - oldest.since;
  }

  #enqueue(priority: Priority, kind: string): Promise<void> {
    this.#waiters += 1;
    if (this.#cancelTimer === null) this.#serveIn(0);
    return new Promise((resume) =>
      this.#queues[priority].getOrInsert(kind, []).push({ since: this.#clock.now(), resume }),
    );
  }

  #serveIn(delayMs: number): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#clock.schedule(delayMs, () => this.#serve());
  }

  #serve(): void {
    this.#cancelTimer = null;
    const now = this.#clock.now();
    const elapsedMs = now - this.#allowanceAt;
    const changeMs = this.#isHolding ? -elapsedMs : (elapsedMs * (1 - OTHER_SHARE_MIN)) / OTHER_SHARE_MIN;
    // The lower bound keeps a long suspension of the process from using up the allowance for minutes.
    this.#allowanceMs = Math.max(-HOLD_MS_MAX, Math.min(HOLD_MS_MAX, this.#allowanceMs + changeMs));
    this.#allowanceAt = now;
    this.#isHolding = this.#urgentRequests > 0 && this.#allowanceMs > 0;
    if (this.#isHolding) {
      this.#serveIn(this.#allowanceMs);
      return;
    }
    const { changes, background } = this.#queues;
    const isTurnOfChanges = changes.size > 0 && (this.#lastServed === "background" || background.size === 0);
    this.#lastServed = isTurnOfChanges ? "changes" : "background";
    resumeNext(this.#queues[this.#lastServed]);
    this.#waiters -= 1;
    if (this.#waiters > 0) this.#serveIn(0);
  }
}

/** Resumes the oldest waiter of the first queue, which then becomes the last. */
function resumeNext(queues: Map<string, Waiter[]>): void {
  const [first] = queues;
  if (first === undefined) return;
  const [kind, waiters] = first;
  queues.delete(kind);
  waiters.shift()?.resume();
  if (waiters.length > 0) queues.set(kind, waiters);
}
