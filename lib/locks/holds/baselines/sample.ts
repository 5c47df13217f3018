/** The latest measurements of one kind, and what is usual among them. */
export class Sample {
  readonly #limit: number;
  readonly #values: number[] = [];
  /** The same in ascending order. Sorting them after each change would cost most of the time here. */
  readonly #sorted: number[] = [];

  /** @param limit number of values; the oldest is removed first */
  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#values.length;
  }

  add(value: number): void {
    this.#values.push(value);
    this.#sorted.splice(this.#placeOf(value), 0, value);
    if (this.#values.length <= this.#limit) return;
    const [oldest = value] = this.#values.splice(0, 1);
    this.#sorted.splice(this.#placeOf(oldest), 1);
  }

  /** The 50th and the 99th percentile; zeros when there are no values. */
  quantiles(): Quantiles {
    // With fewer than a hundred values the 99th percentile is the largest.
    return { p50: this.quantile(0.5), p99: this.quantile(0.99) };
  }

  /** The quantile by the nearest rank; 0 when there are no values. */
  quantile(share: number): number {
    return this.#sorted[Math.max(0, Math.ceil(this.#sorted.length * share) - 1)] ?? 0;
  }

  /** Index of the first value that is not smaller. */
  #placeOf(value: number): number {
    let [low, high] = [0, this.#sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#sorted[middle] ?? 0) < value) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

export interface Quantiles {
  readonly p50: number;
  readonly p99: number;
}
