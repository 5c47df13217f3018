import TinyQueue from "tinyqueue";

/** An entry of `DueHeap`: a result that becomes outdated at a known time, even if no event occurs. */
export interface DueEntry {
  /** Monotonic milliseconds; infinite = never. */
  readonly nextChangeAt: number;
  /** False once a newer entry has replaced this one. */
  readonly isCurrent: boolean;
}

/** Replaced entries are removed when the heap exceeds twice the number of current entries by this margin. */
const SWEEP_MARGIN = 1024;

/** A priority queue of entries, ordered by `nextChangeAt`. Replaced entries are removed lazily. */
export class DueHeap<Entry extends DueEntry> {
  #heap = new TinyQueue<Entry>([], byTime);
  #sweptAbove = SWEEP_MARGIN;

  /** Ignores an entry that is never due. */
  add(entry: Entry): void {
    if (!Number.isFinite(entry.nextChangeAt)) return;
    this.#heap.push(entry);
    if (this.#heap.length > this.#sweptAbove) this.#sweep();
  }

  /**
   * Removes outdated entries if there are many. Call it when an entry ends without a replacement, so that the entry
   * does not stay in memory until it is due.
   *
   * @param left an upper bound on the number of current entries
   */
  shrinkTo(left: number): void {
    if (this.#heap.length > 2 * left + SWEEP_MARGIN) this.#sweep();
  }

  /** When the first current entry is due; infinite without one. */
  get nextAt(): number {
    while (this.#heap.peek()?.isCurrent === false) this.#heap.pop();
    return this.#heap.peek()?.nextChangeAt ?? Number.POSITIVE_INFINITY;
  }

  /** Takes out entries whose time has come by `now`; replaced ones are dropped. */
  take(now: number): readonly Entry[] {
    const taken: Entry[] = [];
    while (this.nextAt <= now && this.#heap.length > 0) taken.push(this.#heap.pop() as Entry);
    return taken;
  }

  /** Removes replaced entries: each renewal of a lock leaves one. */
  #sweep(): void {
    const current = this.#heap.data.filter(({ isCurrent }) => isCurrent);
    this.#heap = new TinyQueue(current, byTime);
    this.#sweptAbove = 2 * current.length + SWEEP_MARGIN;
  }
}

function byTime(a: DueEntry, b: DueEntry): number {
  return a.nextChangeAt - b.nextChangeAt;
}
