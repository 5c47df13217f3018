import type { LockRows } from "./lock-rows";
import { Rotation } from "./rotation";
import type { LockRow } from "./row";
import type { RowGroup } from "./row-groups";

/** One check takes so many groups and so many single locks, and so many locks of the groups in which one was outdated. */
const PROBED_MAX = 100;
const SUSPECTED_MAX = 2000;

/** Baselines change without a change of the lock, and mostly for a whole group. So a group is examined once one of its locks shows a change. */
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
