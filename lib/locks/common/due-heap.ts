import TinyQueue from "tinyqueue";

/** Something that time alone changes. */
export interface Due {
  /** Monotonic milliseconds; infinite = never. */
  readonly nextChangeAt: number;
  /** False as soon as another one has taken its place. */
  readonly isCurrent: boolean;
}

/** Replaced entries are removed when there may be as many as current ones, from this number of entries on. */
const SWEPT_MIN = 1024;

/** What time changes, the next one first. */
export class DueHeap<Entry extends Due> {
  #heap = new TinyQueue<Entry>([], byTime);
  #sweptAbove = SWEPT_MIN;

  /** One that nothing but an event can change is not kept. */
  add(entry: Entry): void {
    if (!Number.isFinite(entry.nextChangeAt)) return;
    this.#heap.push(entry);
    if (this.#heap.length > this.#sweptAbove) this.#sweep();
  }

  /** Call when an entry ends without a successor, so that it is not kept until its time. @param left at most so many are current */
  shrinkTo(left: number): void {
    if (this.#heap.length > 2 * left + SWEPT_MIN) this.#sweep();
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
    this.#sweptAbove = 2 * current.length + SWEPT_MIN;
  }
}

function byTime(a: Due, b: Due): number {
  return a.nextChangeAt - b.nextChangeAt;
}
