// Waits on a `Clock`, so that tests can run them on virtual time.

import type { Clock } from "./ports";

export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.schedule(delayMs, resolve));
}

/** Settles as `work` does, or resolves to undefined after `limitMs`. The work is not canceled. */
export function waitAtMost<Result>(clock: Clock, limitMs: number, work: Promise<Result>): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = clock.schedule(limitMs, () => resolve(undefined));
    void work.then(resolve, reject).finally(cancel);
  });
}
