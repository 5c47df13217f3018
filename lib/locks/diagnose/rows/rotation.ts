import type { LockRows } from "./lock-rows";
import type { LockRow } from "./row";

/** The most locks that one call of `take` may skip. This bounds the processor time. */
const SKIPPED_MAX = 500;

/** Null stands for a lock that the list has already ruled out, which spares looking it up. */
type Listed = Pick<LockRow, "resource"> | null;
type Round = Iterable<Listed>;

/**
 * Visits a list of locks round-robin, one batch per call. A round is one pass through the list, and rounds start at
 * least `everyMs` apart.
 */
export class Rotation {
  readonly #rows: LockRows;
  readonly #batchSize: number;
  readonly #everyMs: number;
  #cursor: Iterator<Listed> | null = null;
  #nextRoundAt = Number.NEGATIVE_INFINITY;

  constructor(rows: LockRows, batchSize: number, everyMs = 0) {
    this.#rows = rows;
    this.#batchSize = batchSize;
    this.#everyMs = everyMs;
  }

  /** Returns the current rows of the next batch of matching locks. @param list is called when a round starts */
  take(now: number, list: () => Round, matches: (row: LockRow) => boolean = () => true): LockRow[] {
    const batch = new Set<LockRow>();
    for (let skipped = 0, hasStarted = false; batch.size < this.#batchSize && skipped < SKIPPED_MAX;) {
      if (this.#cursor === null) {
        if (hasStarted || now < this.#nextRoundAt) break;
        hasStarted = true;
        this.#cursor = list()[Symbol.iterator]();
        this.#nextRoundAt = now + this.#everyMs;
      }
      const next = this.#cursor.next();
      const row = next.done || next.value === null ? undefined : this.#rows.find(next.value.resource);
      if (next.done) this.#cursor = null;
      else if (row !== undefined && matches(row)) batch.add(row);
      else skipped += 1;
    }
    return [...batch];
  }
}
