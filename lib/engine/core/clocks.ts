import type { Clock } from "./ports";

/** `clock` measures durations and runs timers; `wallClock` dates what is stored or shown. */
export interface Clocks {
  readonly clock: Clock;
  /** Unix time in whole milliseconds. It can step in both directions. */
  readonly wallClock: () => number;
}

/**
 * Runs `callback` every `everyMs`. Runs that a paused process has missed are not made up.
 *
 * @param keepsAlive whether the timer keeps the process alive
 * @returns a function that stops the timer
 */
export function repeat(clock: Clock, everyMs: number, callback: () => void, keepsAlive = false): () => void {
  const run = (): void => {
    // Scheduled first, so that the callback can cancel it.
    cancel = clock.schedule(everyMs, run, keepsAlive);
    callback();
  };
  let cancel = clock.schedule(everyMs, run, keepsAlive);
  return () => cancel();
}
