/**
 * A map that removes the entries that were not set lately. It keeps at least the latest half of `max`, and at most `max`.
 *
 * Deleting the oldest key of one large `Map` at each insertion would be slow, since V8 steps over all deleted entries to find it.
 */
export class RecentMap<Value> {
  readonly #half: number;
  #young = new Map<string, Value>();
  #old: ReadonlyMap<string, Value> = new Map();

  constructor(max: number) {
    this.#half = Math.ceil(max / 2);
  }

  get(key: string): Value | undefined {
    return this.#young.get(key) ?? this.#old.get(key);
  }

  /** Also marks the entry as recent. */
  set(key: string, value: Value): void {
    this.#young.set(key, value);
    if (this.#young.size < this.#half) return;
    this.#old = this.#young;
    this.#young = new Map();
  }

  *entries(): Iterable<readonly [string, Value]> {
    yield* this.#young;
    for (const entry of this.#old) if (!this.#young.has(entry[0])) yield entry;
  }
}
