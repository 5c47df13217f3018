import type { Clock } from "@/lib/engine/core";

/** Replies that arrived before a time limit are processed within this time after it, milliseconds. */
const GRACE_MS = 5;

/**
 * Waits for a check that resolves to true or false, and resolves to false after `limitMs`. Unlike `waitAtMost`, it
 * first processes the replies that arrived while this process was delayed, so that such a delay does not fail the
 * check.
 */
export function isProvenWithin(clock: Clock, limitMs: number, work: Promise<boolean>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = clock.schedule(limitMs, () => clock.schedule(GRACE_MS, () => resolve(false)));
    void work.then(resolve, reject).finally(cancel);
  });
}
