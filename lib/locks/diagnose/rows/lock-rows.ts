import {
  createPatternTest,
  dependsOnTime,
  includesFree,
  type LocksQuery,
  mayContainToken,
  maySeeEveryKey,
  maySeeKey,
  maySeeLock,
  type Order,
  orderOf,
  type PageNow,
  type Reader,
  searchedTest,
  setBounded,
  showsStatus,
  VERDICTS,
} from "@/lib/contract";
import { DueHeap } from "../../common/due-heap";
import { maskSessionsFor } from "../../common/mask-sessions";
import { deriveHolderMarks } from "../../holds/holders/holder-marks";
import type { ViewContext } from "../../observe/context";
import type { Families } from "../../recognize/families";
import { KeptOrders } from "./kept-orders";
import type { LockRow, Moment } from "./row";
import { joinRows, RowGroups } from "./row-groups";

/**
 * How many sorted lists are cached; the least recently used goes first. Each costs one pointer for each of its locks.
 */
const LISTS_MAX = 24;

/** What a list is filtered and sorted by. */
export interface Listing
  extends Pick<
    LocksQuery,
    "q" | "exclude" | "family" | "pattern" | "include" | "verdict" | "certainty" | "layout" | "node" | "sort"
  > {
  /** The user who gets the list; omitted for the console's own use. */
  readonly reader?: Reader | undefined;
}

/** How many locks there are, whatever the filter. */
type Counters = Pick<
  PageNow,
  "counts" | "confirmedCounts" | "confirmed" | "possible" | "noExpiry" | "possibleNoExpiry" | "problems" | "leftovers"
>;

/**
 * Every listed lock as a row, with counters and the sorted lists that were requested lately. A change replaces one row,
 * and a cached list merges its changes when it is next read. So a list of a hundred thousand locks is not filtered and
 * sorted again while little changes.
 */
export class LockRows {
  /** The row orders of the lists that are being read page by page. */
  readonly keptOrders = new KeptOrders();
  readonly groups = new RowGroups();
  readonly #rows = new Map<string, LockRow>();
  /**
   * The *keyless* rows: free locks that are shown only because they have an issue. They are in the groups and the
   * sorted lists, but not in `all` or the counters.
   */
  readonly #keyless = new Map<string, LockRow>();
  readonly #due = new DueHeap<LockRow>();
  readonly #lists = new Map<string, SortedRows>();
  readonly #counts = Object.fromEntries(VERDICTS.map((verdict) => [verdict, 0])) as Counters["counts"];
  readonly #confirmedCounts = { ...this.#counts };
  readonly #byCertainty = { confirmed: 0, possible: 0 };
  readonly #noExpiry = { confirmed: 0, possible: 0 };
  #problems = 0;
  #leftovers = 0;
  #likeData = 0;
  #changes = 0;
  readonly #families: Families;

  constructor(families: Families) {
    this.#families = families;
  }

  /** Each lock as it was last read. */
  get all(): ReadonlyMap<string, LockRow> {
    return this.#rows;
  }

  get keylessCount(): number {
    return this.#keyless.size;
  }

  /**
   * Adds a row, or replaces the row of its resource.
   *
   * @param isChanged whether pages must be sent the change. If false, the row keeps the `version` of the one it
   * replaces.
   */
  put(row: LockRow, isChanged: boolean): void {
    const before = this.find(row.resource);
    if (isChanged) this.#changes += 1;
    row.version = isChanged || before === undefined ? this.#changes : before.version;
    if (before !== undefined) this.#count(before, -1);
    (row.isKeyless ? this.#rows : this.#keyless).delete(row.resource);
    (row.isKeyless ? this.#keyless : this.#rows).set(row.resource, row);
    this.#count(row, 1);
    this.groups.put(row, before);
    // Of the keyless rows, only lost locks are reassessed when due. `FreeLocks.assessAll` covers the rest.
    if (!row.isKeyless || row.assessment.issue?.loss) this.#due.add(row);
  }

  remove(resource: string): void {
    const row = this.find(resource);
    if (row === undefined) return;
    (row.isKeyless ? this.#keyless : this.#rows).delete(resource);
    this.#count(row, -1);
    this.groups.remove(row);
    this.#due.shrinkTo(this.#rows.size + this.#keyless.size);
  }

  /** The row of a resource. Unlike `all`, it also finds a free lock that has an issue. */
  find(resource: string): LockRow | undefined {
    return this.#rows.get(resource) ?? this.#keyless.get(resource);
  }

  /** The counters that come with a list. */
  countFor(listing: Listing): Counters & Pick<PageNow, "freeWithIssues" | "likeData"> {
    const { size } = this.#keyless;
    const hidden = this.#listHidden(listing.reader).filter(
      ({ isLikeData, verdict }) => isLikeData && verdict !== "free",
    );
    const likeData = this.#likeData - hidden.length;
    return {
      ...this.counters(listing.reader),
      ...(likeData > 0 && { likeData }),
      ...(size > 0 && includesFree(listing) && { freeWithIssues: size }),
    };
  }

  /** Up to `max` confirmed locks that were first seen before a time. */
  findConfirmed(seenBefore: number, max: number): readonly LockRow[] {
    const found: LockRow[] = [];
    for (const row of this.groups.select(({ confirmedBy, isKeyless }) => confirmedBy !== null && !isKeyless))
      if ((row.firstSeenAt ?? seenBefore) < seenBefore && found.push(row) === max) break;
    return found;
  }

  /** The rows that time alone has changed. Each is returned once. */
  takeDue(now: number): readonly LockRow[] {
    return this.#due.take(now);
  }

  /** The counters of all locks, minus the possible locks that are hidden from the reader. */
  counters(reader?: Reader): Counters {
    const counters = {
      counts: { ...this.#counts },
      confirmedCounts: { ...this.#confirmedCounts },
      ...this.#byCertainty,
      noExpiry: this.#noExpiry.confirmed,
      possibleNoExpiry: this.#noExpiry.possible,
      problems: this.#problems,
      leftovers: this.#leftovers,
    };
    for (const { verdict, noExpiry } of this.#listHidden(reader)) {
      counters.counts[verdict] -= 1;
      if (verdict === "free") continue;
      counters.possible -= 1;
      if (noExpiry) counters.possibleNoExpiry -= 1;
    }
    return counters;
  }

  /** The possible locks that a reader may not see. Everybody may see the confirmed ones. */
  #listHidden(reader: Reader | undefined): readonly LockRow[] {
    if (reader === undefined || maySeeEveryKey(reader)) return [];
    const order = orderOf("resource");
    const isHidden = (row: LockRow): boolean => !maySeeLock(reader, row);
    const list = (): LockRow[] => [...this.groups.select(({ confirmedBy }) => confirmedBy === null)].filter(isHidden);
    const make = (): SortedRows => new SortedRows(order, isHidden, list().sort(order.compare));
    return this.#getCachedList(JSON.stringify([reader.role, reader.patterns]), make).rows;
  }

  /** The rows that match a listing's filter, in its order, at the time of `context`. */
  list(listing: Listing, context: ViewContext): readonly LockRow[] {
    const order = orderOf(listing.sort);
    const listAll = (): readonly LockRow[] => this.#getUnfilteredList(order, includesFree(listing)).rows;
    if (isUnfiltered(listing) && this.#listHidden(listing.reader).length === 0) return listAll();
    const fits = filterOf(listing, this.#families);
    // Two kinds of list are not cached: one whose filter depends on the time, and one whose search text may contain a
    // token, which the cache would keep in memory.
    if (dependsOnTime(listing) || mayContainToken(listing.q) || mayContainToken(listing.exclude ?? ""))
      return listAll().filter((row) => fits(row, context));
    const { family, reader } = listing;
    // A merge of families changes which rows fit.
    const version = family ? this.#families.version : null;
    const key = JSON.stringify([encodeListing(listing), version, reader?.role, reader?.patterns]);
    const fitsAlways = (row: LockRow) => fits(row, context);
    return this.#getCachedList(key, () => new SortedRows(order, fitsAlways, listAll().filter(fitsAlways))).rows;
  }

  /** The length of a list, which takes no sorting unless it has a filter. */
  count(listing: Listing, context: ViewContext): number {
    if (!isUnfiltered(listing)) return this.list(listing, context).length;
    return this.#rows.size + (includesFree(listing) ? this.#keyless.size : 0) - this.#listHidden(listing.reader).length;
  }

  /** Returns a function that finds a resource's row, if that matches the listing's filter at the time of `context`. */
  finder(listing: Listing, context: ViewContext): (resource: string) => LockRow | undefined {
    const fits = filterOf(listing, this.#families);
    return (resource) => {
      const row = this.find(resource);
      return row !== undefined && fits(row, context) ? row : undefined;
    };
  }

  #getUnfilteredList(order: Order, hasKeyless: boolean): SortedRows {
    const fits = (row: LockRow): boolean => hasKeyless || !row.isKeyless;
    const sort = (): LockRow[] => [...this.#rows.values(), ...this.#keyless.values()].filter(fits).sort(order.compare);
    return this.#getCachedList(`${order.name} ${hasKeyless}`, () => new SortedRows(order, fits, sort()));
  }

  #getCachedList(key: string, make: () => SortedRows): SortedRows {
    const list = this.#lists.get(key) ?? make();
    setBounded(this.#lists, key, list, LISTS_MAX);
    return list;
  }

  /**
   * Adds a row to the cached lists and the counters (1), or takes it out (-1). It also sets `row.isCurrent`, by which
   * the lists tell an insertion from a removal.
   */
  #count(row: LockRow, change: 1 | -1): void {
    const { verdict, certainty, noExpiry, severity } = row;
    row.isCurrent = change === 1;
    for (const [key, list] of this.#lists) {
      list.note(row);
      if (list.needsRebuild) this.#lists.delete(key);
    }
    if (row.isKeyless) return;
    this.#counts[verdict] += change;
    if (certainty === "confirmed") this.#confirmedCounts[verdict] += change;
    // A lost lock is free, but not keyless, while an unreachable node may still have its key.
    if (severity !== null) this.#problems += change;
    if (verdict === "free") return;
    this.#byCertainty[certainty] += change;
    if (noExpiry) this.#noExpiry[certainty] += change;
    if (showsStatus(row, "leftover")) this.#leftovers += change;
    if (row.isLikeData) this.#likeData += change;
  }
}

/** The same text for the same filter and order. */
export function encodeListing({
  q,
  exclude,
  family,
  pattern,
  include,
  verdict,
  certainty,
  layout,
  node,
  sort,
}: Listing): string {
  return JSON.stringify([q, exclude, family, pattern, include, verdict, certainty, layout, node, sort]);
}

function isUnfiltered({ q, exclude, family, pattern, verdict, certainty, layout, node }: Listing): boolean {
  return (
    !q &&
    !exclude &&
    !family &&
    !pattern &&
    !verdict?.length &&
    certainty === undefined &&
    layout === undefined &&
    !node
  );
}

function filterOf(listing: Listing, families: Families): (row: LockRow, at: Moment) => boolean {
  const { verdict, certainty, layout, node, reader } = listing;
  const maySeeValue = (resource: string): boolean => reader !== undefined && maySeeKey(reader, resource);
  const fits = searchedTest(listing, maySeeValue, deriveHolderMarks);
  const family = listing.family ? families.find(listing.family) : null;
  const fitsPattern = listing.pattern ? createPatternTest(listing.pattern) : null;
  const hasKeyless = includesFree(listing);
  // Matches with a session's ID would reveal it letter by letter.
  const isByName = Boolean(listing.q || listing.exclude || listing.pattern);
  const fitsAsShown = (row: LockRow, at: Moment): boolean => {
    const name = isByName ? maskSessionsFor(reader, row.resource) : row.resource;
    return (
      (fitsPattern === null || fitsPattern(name)) && fits(name === row.resource ? row : maskRow(row, name, reader), at)
    );
  };
  return (row, at) =>
    (hasKeyless || !row.isKeyless) &&
    (family === null || families.find(row.family) === family) &&
    (!verdict?.length || verdict.includes(row.verdict)) &&
    (certainty === undefined || row.certainty === certainty) &&
    (layout === undefined || row.recognition?.id === layout) &&
    (node === undefined || row.hasKeyOn(node)) &&
    (reader === undefined || maySeeLock(reader, row)) &&
    fitsAsShown(row, at);
}

/** A view of a row without its session's ID. A copy would lack its methods and private fields. */
function maskRow(row: LockRow, name: string, reader: Listing["reader"]): LockRow {
  return new Proxy(row, {
    get(target, field) {
      if (field === "resource") return name;
      const value: unknown = Reflect.get(target, field);
      return typeof value === "function" ? value.bind(target) : maskSessionsFor(reader, value, [row.resource]);
    },
  });
}

/** Binary search for the index of the first row that passes `isBehind`. All later rows must pass it too. */
export function findFirstIndex(rows: readonly LockRow[], isBehind: (row: LockRow) => boolean): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const row = rows[middle];
    if (row !== undefined && isBehind(row)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** A sorted list with fewer pending changes than this is always updated, never rebuilt. */
const CHANGES_MIN = 1000;

/** The rows that fit a filter, sorted. Changes are merged when the rows are read. */
class SortedRows {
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

  /** Whether so many rows were added that rebuilding the list is cheaper than merging them. */
  get needsRebuild(): boolean {
    return this.#added.length > CHANGES_MIN + this.#rows.length / 2;
  }

  /** Queues the insertion of a new row, or the removal of one that is no longer current. */
  note(row: LockRow): void {
    if (this.#fits(row)) (row.isCurrent ? this.#added : this.#gone).push(row);
    // A list that nobody reads must not keep the rows of a flush alive.
    if (this.#gone.length - this.#added.length > CHANGES_MIN + this.#rows.length / 2) this.#update();
  }

  /** The rows as of now. */
  get rows(): readonly LockRow[] {
    if (this.#added.length > 0 || this.#gone.length > 0) this.#update();
    return this.#rows;
  }

  /**
   * Merges the queued changes into a new array. It finds the position of each changed row by binary search and copies
   * the unchanged rows in between. A current row is inserted at its position, and a row that is gone is skipped.
   */
  #update(): void {
    const { compare } = this.#order;
    // If over 1% of the rows are gone, one pass removes them all, which is cheaper than a search for each.
    const isSwept = this.#gone.length > this.#rows.length / 100;
    const rows = isSwept ? this.#rows.filter(({ isCurrent }) => isCurrent) : this.#rows;
    const changed = [...this.#added.filter(({ isCurrent }) => isCurrent), ...(isSwept ? [] : this.#gone)];
    const pieces: { rows: readonly LockRow[] }[] = [];
    let from = 0;
    // Sorting is stable, so a new row comes before the one that it replaces.
    for (const row of changed.sort(compare)) {
      const at = findFirstIndex(rows, (other) => compare(other, row) >= 0);
      if (at > from) pieces.push({ rows: rows.slice(from, at) });
      if (row.isCurrent) pieces.push({ rows: [row] });
      // `from` is the next old row to copy. A changed row that is found among the old rows is skipped.
      from = Math.max(from, rows[at] === row ? at + 1 : at);
    }
    this.#rows = joinRows([...pieces, { rows: rows.slice(from) }]);
    this.#added = [];
    this.#gone = [];
  }
}
