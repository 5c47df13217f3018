/** When a node becomes unreachable or reachable, all locks are judged after this time, milliseconds: other nodes often follow. */
const AFFECTED_MS = 150;
/** When there are more locks than this, judging all of them is followed by a pause as long as it took, at most so long. */
const AFFECTED_FEW = 1000;
const AFFECTED_REST_MS_MAX = 500;

export interface BacklogSetup {
  /** Monotonic milliseconds. */
  now(): number;
  /** Every resource that a node has or that is published. May change while it is iterated. */
  everything(): Iterable<string>;
  /** How many those are, about. */
  count(): number;
  /** Whether a key changed and is not read yet on some node. */
  isComing(resource: string): boolean;
}

/** A lock that is still being read on some node waits for it so long at most, milliseconds; longer while very many locks wait. */
const COMING_MS_MAX = 25;
const COMING_MANY_MS_MAX = 500;
const MANY = 1000;
/** So many of them are skipped in one search. */
const COMING_MAX = 1000;

/**
 * Resources that wait to be judged: those that changed, and all of them when a node became unreachable or reachable.
 *
 * All resources are iterated, not copied: copying a hundred thousand would take a tenth of a second.
 */
export class Backlog {
  readonly #setup: BacklogSetup;
  /** Since when each waits. */
  readonly #changed = new Map<string, number>();
  #lap: Iterator<string> | null = null;
  #lapDone = 0;
  /** All resources are wanted again. The lap under way is finished first, or the last ones would never be judged. */
  #isLapWanted = false;
  #lapSince = 0;
  #notBefore = Number.NEGATIVE_INFINITY;

  constructor(setup: BacklogSetup) {
    this.#setup = setup;
  }

  /** How many wait because they changed. */
  get changed(): number {
    return this.#changed.size;
  }

  /** About how many wait because of a node. */
  get affected(): number {
    if (this.#lap !== null) return Math.max(1, this.#setup.count() - this.#lapDone);
    return this.#isLapWanted ? this.#setup.count() : 0;
  }

  /** How long those should wait now, milliseconds. */
  get affectedDelayMs(): number {
    if (this.affected <= AFFECTED_FEW) return AFFECTED_MS;
    return Math.max(AFFECTED_MS, this.#notBefore - this.#setup.now());
  }

  add(resource: string): void {
    if (!this.#changed.has(resource)) this.#changed.set(resource, this.#setup.now());
  }

  addEverything(): void {
    this.#isLapWanted = true;
  }

  /** It was judged already. */
  drop(resource: string): void {
    this.#changed.delete(resource);
  }

  /** Takes resources that changed. */
  takeChanged(max: number): readonly string[] {
    const batch: string[] = [];
    const now = this.#setup.now();
    const comingMsMax = this.#changed.size > MANY ? COMING_MANY_MS_MAX : COMING_MS_MAX;
    let coming = 0;
    for (const [resource, since] of this.#changed) {
      if (batch.length >= max || coming >= COMING_MAX) return batch;
      if (now - since < comingMsMax && this.#setup.isComing(resource)) {
        coming += 1;
        continue;
      }
      batch.push(resource);
      this.#changed.delete(resource);
    }
    return batch;
  }

  /** Takes resources that wait because of a node. */
  takeAffected(max: number): readonly string[] {
    const batch: string[] = [];
    if (this.affected > AFFECTED_FEW && this.#setup.now() < this.#notBefore) return batch;
    while (batch.length < max) {
      const next = this.#nextAffected();
      if (next === null) break;
      batch.push(next);
    }
    return batch;
  }

  #nextAffected(): string | null {
    if (this.#lap === null) {
      if (!this.#isLapWanted) return null;
      this.#isLapWanted = false;
      this.#lap = this.#setup.everything()[Symbol.iterator]();
      this.#lapDone = 0;
      this.#lapSince = this.#setup.now();
    }
    const { value, done } = this.#lap.next();
    if (done !== true) {
      this.#lapDone += 1;
      return value;
    }
    this.#lap = null;
    const now = this.#setup.now();
    this.#notBefore = now + Math.min(AFFECTED_REST_MS_MAX, now - this.#lapSince);
    return null;
  }
}
