/**
 * The low points of the count within this time are compared. The count rests at the lowest of them, because a job may
 * also enter and leave a nested call several times.
 */
const RECENT_MS = 5000;
/** A count that has not changed for this long is at rest, whatever its level. */
const STILL_MS = 60_000;
const LOWS_MAX = 32;
/** The count is cycling after this many unlocks that leave the lock held. Fewer may come from one nested call. */
const UNLOCKS_MIN = 3;

/**
 * Follows the count of a reentrant lock. Its *level* is the count relative to when the trace began to follow it. Times
 * are monotonic milliseconds.
 *
 * A thread that missed one unlock keeps the lock while its count goes 1, 2, 1, 2: the count is *cycling*, and *at rest*
 * at 1. A force-expire waits for that level, because above it the thread is certainly inside the locked code.
 */
export class EntryCount {
  changedAt = Number.NEGATIVE_INFINITY;
  #level = 0;
  #unlocks = 0;
  #wasUnlocked = false;
  /** The levels at which the holder locked again after an unlock, oldest first. */
  #lows: readonly { readonly level: number; readonly at: number }[] = [];

  /** @param entries 1 for a lock, -1 for an unlock */
  add(entries: number, at: number): void {
    if (entries > 0 && this.#wasUnlocked) {
      const recent = this.#lows.filter((low) => at - low.at <= RECENT_MS);
      this.#lows = [...recent.slice(1 - LOWS_MAX), { level: this.#level, at }];
    }
    this.#level += entries;
    this.#wasUnlocked = entries < 0;
    if (entries < 0) this.#unlocks += 1;
    this.changedAt = at;
  }

  /** Whether the holder has locked and unlocked repeatedly without the count returning to zero. */
  get isCycling(): boolean {
    return this.#unlocks >= UNLOCKS_MIN && this.#lows.length > 0;
  }

  /** Whether the count is at its lowest recent level. The holder may still be working under an outer hold. */
  isAtRest(now: number): boolean {
    if (now - this.changedAt >= STILL_MS) return true;
    return this.#wasUnlocked && this.#lows.every(({ level }) => this.#level <= level);
  }
}
