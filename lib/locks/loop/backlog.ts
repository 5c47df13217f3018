/**
 * The resources that wait to be assessed: single changed ones, and a *round* over all of them after a change of the
 * nodes or the rules.
 */
export class Backlog {
  readonly #listAll: () => Iterable<string>;
  readonly #countAll: () => number;
  readonly #changed = new Set<string>();
  /** The iterator over `#changed`. It is reused, since a new one would first step over every deleted entry. */
  #next = this.#changed.values();
  /**
   * The round under way, or null. It is an iterator, since copying a hundred thousand names would take a tenth of a
   * second.
   */
  #round: Iterator<string> | null = null;
  #roundDone = 0;
  /** Another round was requested. The one under way is finished first, or its last resources might never be reached. */
  #isRoundWanted = false;

  constructor(listAll: () => Iterable<string>, countAll: () => number) {
    this.#listAll = listAll;
    this.#countAll = countAll;
  }

  /** An estimate while a round is under way. */
  get size(): number {
    const wanted = this.#isRoundWanted ? this.#countAll() : 0;
    return this.#changed.size + (this.#round === null ? wanted : Math.max(1, this.#countAll() - this.#roundDone));
  }

  add(resource: string): void {
    this.#changed.add(resource);
  }

  addAll(): void {
    this.#isRoundWanted = true;
  }

  /** Removes a resource from the changed ones, because it is being assessed. */
  drop(resource: string): void {
    this.#changed.delete(resource);
  }

  /** Takes up to `max` resources, the changed ones first. */
  take(max: number): { readonly changed: readonly string[]; readonly others: readonly string[] } {
    const changed: string[] = [];
    while (changed.length < max && this.#changed.size > 0) {
      const resource = this.#next.next().value as string;
      changed.push(resource);
      this.#changed.delete(resource);
    }
    // An iterator keeps the set's earlier tables alive until it advances.
    if (this.#changed.size === 0) this.#next = this.#changed.values();
    if (this.#round === null && this.#isRoundWanted) {
      this.#isRoundWanted = false;
      this.#round = this.#listAll()[Symbol.iterator]();
      this.#roundDone = 0;
    }
    const others: string[] = [];
    while (this.#round !== null && changed.length + others.length < max) {
      const { value, done } = this.#round.next();
      if (done === true) this.#round = null;
      else others.push(value);
    }
    this.#roundDone += others.length;
    return { changed, others };
  }
}
