import type { Clock, MonotonicMs } from "@/lib/engine/core";

/** The clock of a process that can be paused. During a pause time continues, but its timers and replies wait. */
export class PausableClock implements Clock {
  readonly #clock: Clock;
  #held: (() => void)[] | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  now(): MonotonicMs {
    return this.#clock.now();
  }

  schedule(delayMs: number, callback: () => void): () => void {
    let isCancelled = false;
    const run = (): void => {
      if (!isCancelled) callback();
    };
    const cancel = this.#clock.schedule(delayMs, () => {
      if (this.#held === null) run();
      else this.#held.push(run);
    });
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  /** Holds back the timers that become due, until `resume`. */
  pause(): void {
    this.#held ??= [];
  }

  /** Ends the pause, and schedules the timers that were held back, in order. */
  resume(): void {
    const held = this.#held ?? [];
    this.#held = null;
    // One event each, so that promise reactions run in between, as in a real process.
    for (const run of held) this.#clock.schedule(0, run);
  }
}
