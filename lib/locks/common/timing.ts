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

/** Background work pauses after this time, so that requests are answered in between. An action needs about twenty such pauses. */
const SLICE_MS = 3;

/** Visits the items, with a pause after each `SLICE_MS`. The collection may change during a pause. */
export async function forEachInSlices<Item>(
  clock: Clock,
  items: Iterable<Item>,
  visit: (item: Item) => void,
): Promise<void> {
  let pauseAt = clock.now() + SLICE_MS;
  let count = 0;
  for (const item of items) {
    visit(item);
    count += 1;
    // Reading the clock costs more than most visits.
    if (count % 32 !== 0 || clock.now() < pauseAt) continue;
    await sleep(clock, 0);
    pauseAt = clock.now() + SLICE_MS;
  }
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
