import type { LOCK_SORTS } from "@/lib/api/contract";
import type { LockRow } from "./row";

export type SortKey = string | number;

type Column = (typeof LOCK_SORTS)[number];

/** An order of the list: by a column, equal rows by their resource. */
export interface Order {
  /** As in the query: the column, with `-` in front for descending. */
  readonly name: string;
  /** No lock ever changes its place. */
  readonly isSteady: boolean;
  compare(a: LockRow, b: LockRow): number;
  /** Compares a row with a place, given by sort key and resource: negative = before it, positive = after it. */
  compareTo(row: LockRow, key: SortKey, resource: string): number;
}

const KEYS: Readonly<Record<Column, (row: LockRow) => SortKey>> = {
  verdict: ({ severity }) => severity,
  resource: ({ resource }) => resource,
  holder: ({ fingerprint, recognition }) => (fingerprint === null ? "" : (recognition?.holderLabel ?? fingerprint)),
  remaining: ({ endAt }) => endAt,
  since: ({ firstSeenAt }) => firstSeenAt ?? 0,
  client: ({ recognition }) => recognition?.label ?? "",
  // Problems by severity, then the others by the time at which they were seen first, which is far above every severity.
  attention: ({ isProblem, severity, firstSeenAt }) =>
    isProblem ? severity : (firstSeenAt ?? Number.MAX_SAFE_INTEGER),
};

/** @param sort checked by the schema of the query */
export function orderOf(sort: string): Order {
  const isDescending = sort.startsWith("-");
  const column = (isDescending ? sort.slice(1) : sort) as Column;
  const keyOf = KEYS[column];
  const direction = isDescending ? -1 : 1;
  const compareTo = (row: LockRow, key: SortKey, resource: string) =>
    direction * ascending(keyOf(row), key) || ascending(row.resource, resource);
  return {
    name: sort,
    isSteady: column === "resource",
    compareTo,
    compare: (a, b) => compareTo(a, keyOf(b), b.resource),
  };
}

/** The first place in sorted rows at which `isBehind` holds; it must hold for all that follow. */
export function firstPlace(rows: readonly LockRow[], isBehind: (row: LockRow) => boolean): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const row = rows[middle];
    if (row !== undefined && isBehind(row)) high = middle;
    else low = middle + 1;
  }
  return low;
}

function ascending(a: SortKey, b: SortKey): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** With fewer changes a list is always updated, never built again. */
const CHANGES_MIN = 1000;
/** More arguments than this do not fit on the stack; joining that many pieces takes several times as long. */
const ARGUMENTS_MAX = 20_000;

/** The rows that fit a filter, sorted. Changes are merged when the rows are read. */
export class SortedRows {
  readonly #order: Order;
  readonly #fits: (row: LockRow) => boolean;
  #rows: readonly LockRow[];
  #added: LockRow[] = [];
  #gone: LockRow[] = [];

  /** @param rows in order, and fitting */
  constructor(order: Order, fits: (row: LockRow) => boolean, rows: readonly LockRow[]) {
    this.#order = order;
    this.#fits = fits;
    this.#rows = rows;
  }

  /** So many rows changed that building the list again is cheaper. */
  get isWornOut(): boolean {
    return this.#added.length + this.#gone.length > CHANGES_MIN + this.#rows.length / 2;
  }

  noteNew(row: LockRow): void {
    if (this.#fits(row)) this.#added.push(row);
  }

  noteGone(row: LockRow): void {
    if (this.#fits(row)) this.#gone.push(row);
  }

  /** The rows as of now. */
  get rows(): readonly LockRow[] {
    if (this.#added.length > 0 || this.#gone.length > 0) this.#update();
    return this.#rows;
  }

  /**
   * Copies the rows between two changes as one piece: a loop over a hundred thousand rows would take most of the time.
   */
  #update(): void {
    const { compare } = this.#order;
    const placeOf = (row: LockRow) => firstPlace(this.#rows, (other) => compare(other, row) >= 0);
    const cuts = this.#gone.flatMap((row) => {
      const at = placeOf(row);
      // A row that was added and removed between two reads was never in here.
      return this.#rows[at] === row ? [{ at, row: null }] : [];
    });
    const added = this.#added.filter(({ isCurrent }) => isCurrent).sort(compare);
    const joins = added.map((row) => ({ at: placeOf(row), row }));
    const pieces: (readonly LockRow[])[] = [];
    let from = 0;
    // Sorting is stable: at one place the new rows stay in order, and come before the old one is cut out.
    for (const { at, row } of [...joins, ...cuts].sort((a, b) => a.at - b.at)) {
      if (at > from) pieces.push(this.#rows.slice(from, at));
      if (row !== null) pieces.push([row]);
      from = row === null ? at + 1 : at;
    }
    pieces.push(this.#rows.slice(from));
    this.#rows = pieces.length > ARGUMENTS_MAX ? pieces.flat() : ([] as LockRow[]).concat(...pieces);
    this.#added = [];
    this.#gone = [];
  }
}
