import { RecentMap } from "../../common/recent-map";

/**
 * The two budgets of probes: `first` for names without a cycle, and `further` for the others. Each budget regains one
 * probe every `REGAIN_MS`.
 */
const PROBES_MAX = { first: 300, further: 900 } as const;
const REGAIN_MS = 10_000;
/**
 * Of a family's names with fewer than two cycles, only this many are probed in each `TURN_MS`. Probes that are spread
 * over all names of a large family would confirm none of them.
 */
const NAMES_PER_FAMILY = 3;
const TURN_MS = 10 * 60_000;
const FAMILIES_MAX = 2000;

/**
 * Limits probes, so that an idle console stays cheap. Times are monotonic milliseconds.
 *
 * A *cycle* is one new token under a name, followed by its deletion. Enough cycles confirm the name as a lock. A
 * *probe* reads the key as soon as a tracking message arrives, only to count those cycles.
 */
export class ProbeBudget {
  readonly #turns = new RecentMap<{ readonly since: number; readonly names: Set<string> }>(FAMILIES_MAX);
  /** The time until which each budget is exhausted. */
  readonly #spentUntil = { first: Number.NEGATIVE_INFINITY, further: Number.NEGATIVE_INFINITY };

  /** Whether a name may be probed now; if so, spends one probe. @param cycles the number that the name has so far */
  admit(resource: string, family: string, cycles: number, now: number): boolean {
    const part = cycles === 0 ? "first" : "further";
    if (this.#spentUntil[part] > now || (cycles < 2 && !this.#takeTurn(resource, family, now))) return false;
    this.#spentUntil[part] = Math.max(this.#spentUntil[part], now - PROBES_MAX[part] * REGAIN_MS) + REGAIN_MS;
    return true;
  }

  /** A confirmed name makes room for the next of its family. */
  release(resource: string, family: string): void {
    this.#turns.get(family)?.names.delete(resource);
  }

  #takeTurn(resource: string, family: string, now: number): boolean {
    const last = this.#turns.get(family);
    const turn = last !== undefined && now - last.since < TURN_MS ? last : { since: now, names: new Set<string>() };
    this.#turns.set(family, turn);
    if (turn.names.size < NAMES_PER_FAMILY) turn.names.add(resource);
    return turn.names.has(resource);
  }
}
