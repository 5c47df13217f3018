import { AverageRate } from "./changes";

/** Above this average rate of changes, tracking is reduced or ended. */
export const CHANGES_PER_SECOND_MAX = 25_000;
/**
 * Above this rate of changes to keys that are not locks, tracking on a shared server is narrowed to the prefixes of
 * locks.
 */
export const OTHERS_PER_SECOND_MAX = 2000;
/** Replaces `OTHERS_PER_SECOND_MAX` while the console is short of CPU time. */
export const OVERLOADED_OTHERS_PER_SECOND_MAX = 500;
/**
 * Above this many bytes per second of names that are not locks, tracking is narrowed if the server would buffer them
 * without limit for a suspended console.
 */
export const OTHER_BYTES_PER_SECOND_MAX = 10_000;
export const OTHER_BYTES_WINDOW_MS = 5000;

/** Measures how much a tracking connection reports. "Other" keys are those that are no locks. Times are monotonic milliseconds. */
export class TrackingLoad {
  #changes = new AverageRate(0);
  #others = new AverageRate(0);
  #window = { since: 0, bytes: 0 };

  /** Begins a new window for the bytes of names. */
  resetBytes(now: number): void {
    this.#window = { since: now, bytes: 0 };
  }

  resetRates(now: number): void {
    this.#changes = new AverageRate(now);
    this.#others = new AverageRate(now);
  }

  /** @returns the average rates a second */
  countChanges(now: number, changes: number, others: number): { perSecond: number; othersPerSecond: number } {
    return { perSecond: this.#changes.note(now, changes), othersPerSecond: this.#others.note(now, others) };
  }

  /** @returns whether the window's limit is exceeded. It does not wait for the window's end, since the console may be suspended before that. */
  countOtherNames(now: number, all: readonly string[], locks: readonly string[]): boolean {
    if (now - this.#window.since >= OTHER_BYTES_WINDOW_MS) this.resetBytes(now);
    this.#window.bytes += measureBytes(all) - measureBytes(locks);
    return this.#window.bytes > (OTHER_BYTES_PER_SECOND_MAX * OTHER_BYTES_WINDOW_MS) / 1000;
  }
}

function measureBytes(names: readonly string[]): number {
  return names.reduce((bytes, name) => bytes + Buffer.byteLength(name), 0);
}
