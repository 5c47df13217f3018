// Groups the rows of the lock list, so that periodic work visits each group instead of each lock. A *row* is the
// summary of one listed lock. Its *traits* are the fields that such work tests, such as its family, verdict, status and
// kind of issue (see `encodeTraits`). A thousand healthy `order:*` locks with equal traits are one group.

import type { LockRow } from "./row";
import { encodeTraits, selectSample } from "./traits";

/** The most rows in one block of a group. Each block caches its sample, so a change resamples only that many rows. */
const BLOCK_ROWS = 200;

interface Block {
  readonly group: RowGroup;
  readonly rows: LockRow[];
  sample: readonly LockRow[] | null;
}

/** Rows with the same traits, so that one of them can be tested for all. The arrays that it returns never change. */
export class RowGroup {
  readonly traits: string;
  readonly blocks: Block[] = [];
  #rows: readonly LockRow[] | null = null;
  #sample: readonly LockRow[] | null = null;

  constructor(traits: string) {
    this.traits = traits;
  }

  get first(): LockRow {
    return this.blocks[0]?.rows[0] as LockRow;
  }

  get size(): number {
    return this.blocks.reduce((sum, { rows }) => sum + rows.length, 0);
  }

  get rows(): readonly LockRow[] {
    this.#rows ??= joinRows(this.blocks);
    return this.#rows;
  }

  /** A few rows from which issues and families can be described as if all were read. `selectSample` chooses them. */
  get sample(): readonly LockRow[] {
    this.#sample ??= selectSample(this.blocks.flatMap((block) => (block.sample ??= selectSample(block.rows))));
    return this.#sample;
  }

  noteChange(block: Block): void {
    block.sample = null;
    this.#rows = null;
    this.#sample = null;
  }
}

/** The rows by their traits, kept up to date as they change. Periodic work visits these groups instead of every lock. */
export class RowGroups {
  readonly #groups = new Map<string, RowGroup>();
  readonly #blocks = new Map<LockRow, Block>();

  list(): RowGroup[] {
    return [...this.#groups.values()];
  }

  /** Whether the return of a node would let a second client acquire some lock. */
  hasExposed(): boolean {
    return this.list().some(({ first }) => first.isExposed);
  }

  find(row: LockRow): RowGroup | undefined {
    return this.#blocks.get(row)?.group;
  }

  /** The rows of the groups that pass a test. Rows may change while the caller pauses. @param test may depend only on traits */
  *select(test: (first: LockRow, group: RowGroup) => boolean): Generator<LockRow> {
    for (const group of this.list())
      if (group.blocks.length > 0 && test(group.first, group))
        for (const { rows } of [...group.blocks]) yield* [...rows];
  }

  /** A row with the traits of its predecessor takes that one's place, so that a paused `select` does not miss it. */
  put(row: LockRow, before: LockRow | undefined): void {
    const traits = encodeTraits(row);
    let block = before && this.#blocks.get(before);
    if (before !== undefined && block?.group.traits === traits) {
      block.rows[block.rows.indexOf(before)] = row;
      this.#blocks.delete(before);
    } else {
      if (before !== undefined) this.remove(before);
      block = this.#findRoom(traits);
      block.rows.push(row);
    }
    this.#blocks.set(row, block);
    block.group.noteChange(block);
  }

  remove(row: LockRow): void {
    const block = this.#blocks.get(row) as Block;
    const { group, rows } = block;
    this.#blocks.delete(row);
    rows.splice(rows.indexOf(row), 1);
    group.noteChange(block);
    if (rows.length === 0) group.blocks.splice(group.blocks.indexOf(block), 1);
    if (group.blocks.length === 0) this.#groups.delete(group.traits);
  }

  #findRoom(traits: string): Block {
    const group = this.#groups.get(traits) ?? new RowGroup(traits);
    const block = group.blocks.findLast(({ rows }) => rows.length < BLOCK_ROWS) ?? { group, rows: [], sample: null };
    if (group.blocks.length === 0) this.#groups.set(traits, group);
    if (block.rows.length === 0) group.blocks.push(block);
    return block;
  }
}

/** The most arrays that are spread into one call of `concat`. More could overflow the stack. */
const ARGUMENTS_MAX = 20_000;

/** Concatenates the rows of several parts. `concat` copies whole arrays, and is many times faster than `flat`. */
export function joinRows(parts: readonly Pick<RowGroup, "rows">[]): LockRow[] {
  const arrays = parts.map(({ rows }) => rows);
  return arrays.length > ARGUMENTS_MAX ? arrays.flat() : ([] as LockRow[]).concat(...arrays);
}
