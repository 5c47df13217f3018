/**
 * A map that removes the entries that were not set lately. It keeps at least the latest half of `max`, and at most `max`.
 *
 * Deleting the oldest key of one large `Map` at each insertion would be slow, since V8 steps over all deleted entries to find it.
 */
export class RecentMap<Value> {
  readonly #half: number;
  readonly #weigh: (value: Value) => number;
  readonly #onDrop: ((value: Value) => void) | undefined;
  #young = new Map<string, Value>();
  #youngWeight = 0;
  #old = new Map<string, Value>();

  /** @param weigh how many entries a value counts as @param onDrop called for each entry that the limit removes */
  constructor(max: number, weigh: (value: Value) => number = () => 1, onDrop?: (value: Value) => void) {
    this.#onDrop = onDrop;
    this.#half = Math.ceil(max / 2);
    this.#weigh = weigh;
  }

  get(key: string): Value | undefined {
    return this.#young.get(key) ?? this.#old.get(key);
  }

  /** Also marks the entry as recent. */
  set(key: string, value: Value): void {
    const before = this.#young.get(key);
    if (before === undefined) this.#old.delete(key);
    this.#young.set(key, value);
    this.#youngWeight += this.#weigh(value) - (before === undefined ? 0 : this.#weigh(before));
    if (this.#youngWeight < this.#half) return;
    this.#youngWeight = 0;
    if (this.#onDrop !== undefined) this.#old.forEach(this.#onDrop);
    this.#old = this.#young;
    this.#young = new Map();
  }

  delete(key: string): void {
    const value = this.#young.get(key);
    if (value !== undefined) this.#youngWeight -= this.#weigh(value);
    (value === undefined ? this.#old : this.#young).delete(key);
  }

  *entries(): Iterable<readonly [string, Value]> {
    yield* this.#young;
    yield* this.#old;
  }
}
