import { type Clock, type MonotonicMs, monotonicMs } from "@/lib/engine/core";
import { clearTimeout as clearRealTimeout, setTimeout as setRealTimeout } from "../redis/timers";
import { VirtualClock } from "./virtual-clock";

/** The time of simulated servers and their network. */
export interface SimulatedClock extends Clock {
  /** As `schedule`, for a callback that settles no promise. */
  scheduleQuietly(delayMs: number, callback: () => void): () => void;
}

/** A longer `setTimeout` fires at once, milliseconds. */
const TIMER_MS_MAX = 2 ** 31 - 1;

function startTimer(delayMs: number, callback: () => void, keepsAlive: boolean): () => void {
  const timer = setTimeout(callback, Math.min(delayMs, TIMER_MS_MAX));
  if (!keepsAlive) timer.unref?.(); // A browser-like test environment returns a number.
  return () => clearTimeout(timer);
}

const now = (): MonotonicMs => monotonicMs(performance.now());

/** The `deliver` of each network that has messages under way. */
const pendingDeliveries = new Set<() => void>();

/** Real time for an engine. Its timers do not keep the process from ending, and messages that are due arrive before they fire. */
export function realClock(): Clock {
  const deliverAll = (): void => {
    for (const deliver of [...pendingDeliveries]) deliver();
  };
  const schedule = (delayMs: number, callback: () => void): (() => void) => {
    // Replies arrive through promises, which settle between the two timers.
    const cancels = [deliverAll, callback].map((step) => startTimer(delayMs, step, false));
    return () => {
      for (const cancel of cancels) cancel();
    };
  };
  return { now, schedule };
}

/**
 * Real time for simulated servers. A request and its reply pass within one timer, or before the next timer of an engine. So no vote
 * times out, however long the process is stalled.
 */
export function realNetworkClock(): SimulatedClock {
  const due = new Set<() => void>();
  let cancelTimers: (() => void) | null = null;
  const deliver = (): void => {
    try {
      for (const callback of due) {
        due.delete(callback);
        callback();
      }
    } finally {
      cancelTimers?.();
      cancelTimers = due.size > 0 ? startTimers() : null;
    }
  };
  /** The global timer keeps that order when a test advances fake timers. The real one delivers while they stand still. */
  const startTimers = (): (() => void) => {
    const cancel = startTimer(0, deliver, true);
    const real = setRealTimeout(deliver, 0);
    pendingDeliveries.add(deliver);
    return () => {
      pendingDeliveries.delete(deliver);
      cancel();
      clearRealTimeout(real);
    };
  };
  const schedule = (delayMs: number, callback: () => void): (() => void) => {
    if (delayMs > 0) return startTimer(delayMs, callback, true);
    const entry = (): void => callback();
    due.add(entry);
    cancelTimers ??= startTimers();
    return () => void due.delete(entry);
  };
  return { now, schedule, scheduleQuietly: schedule };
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
