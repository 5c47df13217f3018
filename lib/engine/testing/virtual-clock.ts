import { type Clock, type MonotonicMs, monotonicMs } from "@/lib/engine/core";

interface Timer {
  readonly at: number;
  readonly sequence: number;
  readonly run: () => void;
  /** It settles no promise. */
  readonly isQuiet: boolean;
}

/** Calls `next` when all pending promise reactions have run, and those that they caused. */
export type AfterReactions = (next: () => void) => void;

/** How many promise reactions in a row one event may cause. The engine needs about ten. */
const REACTIONS_PER_EVENT = 24;

/** Awaited repeatedly, which creates no new promise. */
const SETTLED = Promise.resolve();

/** More events than this in one call mean a loop that does not advance the clock. */
const EVENTS_MAX = 1_000_000;

/** A clock that only advances when a method is called. */
export class VirtualClock implements Clock {
  #now = 0;
  #sequence = 0;
  /** Sorted by time, then by the order in which they were scheduled. */
  readonly #timers: Timer[] = [];
  readonly #afterReactions: AfterReactions;

  /**
   * @param afterReactions waits for promise callbacks after each timer. The default works in every runtime; one made
   * for a certain runtime can be faster.
   */
  constructor(afterReactions: AfterReactions = afterManyTurns) {
    this.#afterReactions = afterReactions;
  }

  now(): MonotonicMs {
    return monotonicMs(this.#now);
  }

  schedule(delayMs: number, callback: () => void): () => void {
    return this.#add(delayMs, callback, false);
  }

  /**
   * As `schedule`, for a callback that settles no promise, such as a packet that arrives at a server. It does not wait for promise reactions, which
   * are most of the cost of an event.
   */
  scheduleQuietly(delayMs: number, callback: () => void): () => void {
    return this.#add(delayMs, callback, true);
  }

  #add(delayMs: number, run: () => void, isQuiet: boolean): () => void {
    const timer = { at: this.#now + Math.max(0, delayMs), sequence: this.#sequence, run, isQuiet };
    this.#sequence += 1;
    this.#timers.splice(this.#positionOf(timer), 0, timer);
    return () => {
      const index = this.#positionOf(timer);
      if (this.#timers[index] === timer) this.#timers.splice(index, 1);
    };
  }

  /** The number of timers that have not run yet. */
  get pending(): number {
    return this.#timers.length;
  }

  /** Advances by `ms` and runs all timers that are due, with their promise reactions, in order. */
  async advance(ms: number): Promise<void> {
    const end = this.#now + ms;
    await this.#play(end, () => false);
    this.#now = end;
  }

  /** Jumps forward by `ms`. Timers that are due run later, as in a process that was paused. */
  stall(ms: number): void {
    this.#now += ms;
  }

  /**
   * Advances until `promise` has settled, and returns its result.
   *
   * @throws Error when no timer is left, or after `limitMs` of virtual time (default one hour)
   */
  async until<Value>(promise: Promise<Value>, limitMs = 3_600_000): Promise<Value> {
    let isSettled = false;
    const mark = (): void => {
      isSettled = true;
    };
    promise.then(mark, mark);
    await this.#play(this.#now + limitMs, () => isSettled);
    if (!isSettled) throw new Error(`still pending at ${this.#now} ms of virtual time`);
    return promise;
  }

  /** Runs the timers up to `end`, with promise reactions in between. Uses one promise for all events, since there are millions. */
  #play(end: number, isOver: () => boolean): Promise<void> {
    let events = 0;
    return new Promise((resolve, reject) => {
      const goOn = (): void => {
        try {
          while (!isOver()) {
            const next = this.#timers[0];
            if (next === undefined || next.at > end) break;
            this.#run(next, ++events);
            if (next.isQuiet) continue;
            this.#afterReactions(goOn);
            return;
          }
          resolve();
        } catch (error) {
          reject(error);
        }
      };
      this.#afterReactions(goOn);
    });
  }

  #run(timer: Timer, events: number): void {
    if (events > EVENTS_MAX) throw new Error(`the clock is stuck at ${this.#now} ms of virtual time`);
    this.#timers.shift();
    this.#now = Math.max(this.#now, timer.at);
    timer.run();
  }

  /** The index of `timer`, or where to insert it. */
  #positionOf(timer: Timer): number {
    let low = 0;
    let high = this.#timers.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const other = this.#timers[middle];
      if (other === undefined) break;
      const isBefore = other.at < timer.at || (other.at === timer.at && other.sequence < timer.sequence);
      if (isBefore) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

async function afterManyTurns(next: () => void): Promise<void> {
  for (let turn = 0; turn < REACTIONS_PER_EVENT; turn += 1) await SETTLED;
  next();
}
