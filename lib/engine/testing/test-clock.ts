import { type Clock, type MonotonicMs, monotonicMs } from "@/lib/engine/core";
import { VirtualClock } from "./virtual-clock";

/** The time of simulated servers and their network. */
export interface SimulatedClock extends Clock {
  /** As `schedule`, for a callback that settles no promise. */
  scheduleQuietly(delayMs: number, callback: () => void): () => void;
}

/** A longer `setTimeout` fires at once, milliseconds. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** @param keepsAlive whether a timer keeps the process from ending */
export function realClock(keepsAlive: boolean): SimulatedClock {
  const schedule = (delayMs: number, callback: () => void) => {
    const timer = setTimeout(callback, Math.min(delayMs, TIMER_MS_MAX));
    if (!keepsAlive) timer.unref();
    return () => clearTimeout(timer);
  };
  return { now: () => monotonicMs(performance.now()), schedule, scheduleQuietly: schedule };
}

/** Time that stands still until a test moves it. What is due at once happens at once, so an acquire of a free lock needs no `advance`. */
export class TestClock implements SimulatedClock {
  readonly isManual = true;
  readonly #clock = new VirtualClock();
  #moved: Promise<void> = Promise.resolve();

  now(): MonotonicMs {
    return this.#clock.now();
  }

  schedule(delayMs: number, callback: () => void): () => void {
    const cancel = this.#clock.schedule(delayMs, callback);
    if (delayMs <= 0) void this.advance(0);
    return cancel;
  }

  scheduleQuietly(delayMs: number, callback: () => void): () => void {
    return this.schedule(delayMs, callback);
  }

  /** Moves the time on by `ms`. Resolves when everything that is due until then has happened. */
  advance(ms: number): Promise<void> {
    this.#moved = this.#moved.then(() => this.#clock.advance(ms));
    return this.#moved;
  }
}
