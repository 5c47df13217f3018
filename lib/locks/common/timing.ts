import type { Clock } from "@/lib/engine/core";

/** Waits for some work, but no longer than `limitMs`. */
export function waitAtMost(clock: Clock, limitMs: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve, reject) => {
    const cancel = clock.schedule(limitMs, resolve);
    void work.then(() => resolve(), reject).finally(cancel);
  });
}

export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.schedule(delayMs, resolve));
}

/** Replies that arrived before a time limit are processed within this time after it, milliseconds. */
const GRACE_MS = 5;

/** Resolves to false after the time limit. Replies that arrived during a delay of this process are processed first. */
export function within(clock: Clock, limitMs: number, work: Promise<boolean>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = clock.schedule(limitMs, () => clock.schedule(GRACE_MS, () => resolve(false)));
    void work.then(resolve, reject).finally(cancel);
  });
}
