/** Something that time alone changes. */
export interface Due {
  /** Monotonic milliseconds; infinite = never. */
  readonly nextChangeAt: number;
  /** False as soon as another one has taken its place. */
  readonly isCurrent: boolean;
}

/** Replaced entries are removed when there may be as many as current ones, from this number of entries on. */
const SWEPT_MIN = 1024;

/** What time changes, the next one first: a binary heap. */
export class DueHeap<Entry extends Due> {
  #heap: Entry[] = [];
  #sweptAbove = SWEPT_MIN;

  /** One that nothing but an event can change is not kept. */
  add(entry: Entry): void {
    if (!Number.isFinite(entry.nextChangeAt)) return;
    this.#heap.push(entry);
    this.#rise(this.#heap.length - 1);
    if (this.#heap.length > this.#sweptAbove) this.#sweep();
  }

  /** Call when an entry ends without a successor, so that it is not kept until its time. @param left at most so many are current */
  shrinkTo(left: number): void {
    if (this.#heap.length > 2 * left + SWEPT_MIN) this.#sweep();
  }

  /** When the first current entry is due; infinite without one. */
  get nextAt(): number {
    while (this.#heap[0]?.isCurrent === false) this.#removeFirst();
    return this.#heap[0]?.nextChangeAt ?? Number.POSITIVE_INFINITY;
  }

  /** Takes out entries whose time has come by `now`; replaced ones are dropped. */
  take(now: number): readonly Entry[] {
    const taken: Entry[] = [];
    for (let first = this.#heap[0]; first !== undefined && first.nextChangeAt <= now; first = this.#heap[0]) {
      this.#removeFirst();
      if (first.isCurrent) taken.push(first);
    }
    return taken;
  }

  #removeFirst(): void {
    const last = this.#heap.pop();
    if (last === undefined || this.#heap.length === 0) return;
    this.#heap[0] = last;
    this.#sink(0);
  }

  /** Removes replaced entries: each renewal of a lock leaves one. */
  #sweep(): void {
    this.#heap = this.#heap.filter(({ isCurrent }) => isCurrent);
    this.#sweptAbove = 2 * this.#heap.length + SWEPT_MIN;
    // From the last parent up, which is faster than sorting a hundred thousand entries.
    for (let at = (this.#heap.length >> 1) - 1; at >= 0; at -= 1) this.#sink(at);
  }

  #rise(from: number): void {
    const heap = this.#heap;
    for (let at = from; at > 0; ) {
      const above = (at - 1) >> 1;
      const [entry, parent] = [heap[at], heap[above]];
      if (entry === undefined || parent === undefined || parent.nextChangeAt <= entry.nextChangeAt) return;
      heap[at] = parent;
      heap[above] = entry;
      at = above;
    }
  }

  #sink(from: number): void {
    const heap = this.#heap;
    for (let at = from; ; ) {
      const [entry, left, right] = [heap[at], heap[2 * at + 1], heap[2 * at + 2]];
      if (entry === undefined || left === undefined) return;
      const isRight = right !== undefined && right.nextChangeAt < left.nextChangeAt;
      const child = isRight ? right : left;
      if (entry.nextChangeAt <= child.nextChangeAt) return;
      const below = isRight ? 2 * at + 2 : 2 * at + 1;
      heap[at] = child;
      heap[below] = entry;
      at = below;
    }
  }
}
