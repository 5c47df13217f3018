import type { LockRows } from "./lock-rows";
import { Rotation } from "./rotation";
import type { LockRow } from "./row";
import type { RowGroup } from "./row-groups";

/** How many groups one check tests by their first row, and how many further locks it tests one by one. */
const PROBED_MAX = 100;
/** How many locks one check tests from the groups in which an outdated lock was found. */
const SUSPECTED_MAX = 2000;

/**
 * Finds the rows whose assessment rests on an outdated baseline. A baseline changes without a change of the lock, and
 * mostly for a whole group of rows with equal traits. So a few locks are tested each time, and a whole group once one
 * of its locks is outdated. Each `Rotation` returns the next batch of its list, round-robin.
 */
export class BaselineCheck {
  readonly #rows: LockRows;
  readonly #groups: Rotation;
  readonly #locks: Rotation;
  readonly #suspects: Rotation;
  #suspected = new Set<RowGroup | undefined>();

  constructor(rows: LockRows) {
    this.#rows = rows;
    this.#groups = new Rotation(rows, PROBED_MAX);
    this.#locks = new Rotation(rows, PROBED_MAX);
    this.#suspects = new Rotation(rows, SUSPECTED_MAX);
  }

  findOutdated(now: number, isOutdated: (row: LockRow) => boolean): Set<LockRow> {
    const { groups } = this.#rows;
    const firsts = this.#groups.take(now, () => groups.list().map(({ first }) => first));
    const found = [...firsts, ...this.#locks.take(now, () => groups.select(() => true))].filter(isOutdated);
    for (const row of found) this.#suspected.add(groups.find(row));
    const suspects = this.#suspects.take(now, () => {
      const suspected = this.#suspected;
      this.#suspected = new Set();
      return groups.select((_, group) => suspected.has(group));
    });
    return new Set([...found, ...suspects.filter(isOutdated)]);
  }
}
