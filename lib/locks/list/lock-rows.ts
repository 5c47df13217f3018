import { dependsOnTime, type LocksQuery, type PageNow, searchedTest, VERDICTS } from "@/lib/api/contract";
import { quorumOf } from "@/lib/engine/core";
import type { ViewContext } from "../context";
import { DueHeap } from "../due-heap";
import { KeptOrders } from "./kept-orders";
import type { LockRow, Moment } from "./row";
import { type Order, orderOf, SortedRows } from "./sorted-rows";

/** Lists that are kept up to date; the least recently used is removed first. Each costs one pointer for each lock in it. */
const LISTS_MAX = 24;
/**
 * When time or a node changes very many rows at once, only this many are updated in one turn, which takes about ten milliseconds. The next ones
 * follow after `UPDATE_EVERY_MS`, or when they are judged.
 */
const UPDATES_MAX = 1000;
const UPDATE_EVERY_MS = 50;

/** What a list is filtered and sorted by. */
export type Listing = Pick<LocksQuery, "q" | "verdict" | "layout" | "node" | "sort">;

/** How many locks there are, whatever the filter. */
type Counters = Pick<PageNow, "counts" | "noExpiry" | "problems">;

/** Makes a row again from its stored reading. `isBrief`: only its verdict may have changed. */
type Renew = (row: LockRow, context: ViewContext, isBrief: boolean) => LockRow;

/**
 * Every listed lock as a row, and the lists that were requested lately, sorted. A change replaces one row, and a list is updated when it is next
 * requested: a page of a hundred thousand locks is not filtered and sorted again while little changes.
 */
export class LockRows {
  /** Of lists that are read page by page. */
  readonly keptOrders = new KeptOrders();
  readonly #renew: Renew;
  readonly #rows = new Map<string, LockRow>();
  readonly #due = new DueHeap<LockRow>();
  readonly #lists = new Map<string, SortedRows>();
  readonly #counts = Object.fromEntries(VERDICTS.map((verdict) => [verdict, 0])) as Counters["counts"];
  #noExpiry = 0;
  #problems = 0;
  #changes = 0;
  #canConfirm = true;
  #nodes = 1;
  /** Rows to be updated because the number of voting nodes changed. */
  #outdated: Iterator<LockRow> | null = null;
  #updatesLeft = UPDATES_MAX;
  #updatedAt = Number.NEGATIVE_INFINITY;

  constructor(renew: Renew) {
    this.#renew = renew;
  }

  /** Each lock as it was last read. */
  get all(): ReadonlyMap<string, LockRow> {
    return this.#rows;
  }

  /** Puts the row of a reading in the place of the one its resource has. @param isChanged in a way that is sent to pages */
  put(row: LockRow, isChanged: boolean): void {
    this.#nodes = row.states.length;
    if (isChanged) this.#changes += 1;
    this.#put(row, isChanged ? this.#changes : (this.#rows.get(row.resource)?.version ?? this.#changes));
  }

  remove(resource: string): void {
    this.#retire(this.#rows.get(resource));
    this.#rows.delete(resource);
  }

  /** One lock as of `context`. */
  get(resource: string, context: ViewContext): LockRow | undefined {
    this.#update(context);
    return this.#rows.get(resource);
  }

  counters(context: ViewContext): Counters {
    this.#update(context);
    return { counts: { ...this.#counts }, noExpiry: this.#noExpiry, problems: this.#problems };
  }

  /** Locks that fit, in order, as of `context`. */
  list(listing: Listing, context: ViewContext): readonly LockRow[] {
    this.#update(context);
    const order = orderOf(listing.sort);
    if (isWhole(listing)) return this.#whole(order).rows;
    const fits = filterOf(listing);
    // Such a list is valid at one moment only.
    if (dependsOnTime(listing.q)) return this.#whole(order).rows.filter((row) => fits(row, context));
    const { q, verdict, layout, node } = listing;
    const key = JSON.stringify([order.name, q, verdict, layout, node]);
    const fitsAlways = (row: LockRow) => fits(row, context);
    return this.#kept(key, () => new SortedRows(order, fitsAlways, this.#whole(order).rows.filter(fitsAlways))).rows;
  }

  /** Finds the row of a resource where it fits, as of `context`. */
  finder(listing: Listing, context: ViewContext): (resource: string) => LockRow | undefined {
    this.#update(context);
    const fits = filterOf(listing);
    return (resource) => {
      const row = this.#rows.get(resource);
      return row !== undefined && fits(row, context) ? row : undefined;
    };
  }

  #whole(order: Order): SortedRows {
    const byResource = () =>
      this.#kept("resource", () => {
        const { compare } = orderOf("resource");
        return new SortedRows(orderOf("resource"), () => true, [...this.#rows.values()].sort(compare));
      });
    if (order.name === "resource") return byResource();
    // From one that is in order of the resource already, so that texts are compared only where keys are texts.
    return this.#kept(order.name, () => new SortedRows(order, () => true, [...byResource().rows].sort(order.compare)));
  }

  #kept(key: string, make: () => SortedRows): SortedRows {
    const list = this.#lists.get(key) ?? make();
    this.#lists.delete(key);
    this.#lists.set(key, list);
    for (const oldest of this.#lists.keys()) {
      if (this.#lists.size <= LISTS_MAX) break;
      this.#lists.delete(oldest);
    }
    return list;
  }

  #put(row: LockRow, version: number): void {
    row.version = version;
    this.#retire(this.#rows.get(row.resource));
    this.#rows.set(row.resource, row);
    this.#count(row, 1);
    this.#due.add(row);
    for (const [key, list] of this.#lists) {
      list.noteNew(row);
      if (list.isWornOut) this.#lists.delete(key);
    }
  }

  #retire(row: LockRow | undefined): void {
    if (row === undefined) return;
    row.isCurrent = false;
    this.#count(row, -1);
    for (const list of this.#lists.values()) list.noteGone(row);
  }

  #count({ verdict, noExpiry, isProblem }: LockRow, change: 1 | -1): void {
    this.#counts[verdict] += change;
    if (verdict === "free") return;
    if (noExpiry) this.#noExpiry += change;
    if (isProblem) this.#problems += change;
  }

  /** Updates rows that time has changed. So a list is exact when it is requested, unless very many rows have changed. */
  #update(context: ViewContext): void {
    if (context.now - this.#updatedAt >= UPDATE_EVERY_MS) {
      this.#updatedAt = context.now;
      this.#updatesLeft = UPDATES_MAX;
    }
    const due = this.#due.take(context.now, this.#updatesLeft);
    this.#updatesLeft -= due.length;
    for (const row of due) this.#put(this.#renew(row, context, false), row.version);
    // The only other thing a verdict rests on: whether enough nodes vote to confirm an extension of what is held.
    const canConfirm = context.votingNodes >= quorumOf(this.#nodes);
    if (canConfirm !== this.#canConfirm) this.#outdated = [...this.#rows.values()].values();
    this.#canConfirm = canConfirm;
    while (this.#outdated !== null && this.#updatesLeft > 0) {
      const { value: row, done } = this.#outdated.next();
      if (done === true) this.#outdated = null;
      else if (row.isCurrent && (row.verdict === "held" || row.verdict === "at_risk")) {
        this.#updatesLeft -= 1;
        this.#put(this.#renew(row, context, true), row.version);
      }
    }
  }
}

/** Nothing is filtered out. */
export function isWhole({ q, verdict, layout, node }: Listing): boolean {
  return q === "" && !verdict?.length && layout === undefined && !node;
}

function filterOf({ q, verdict, layout, node }: Listing): (row: LockRow, at: Moment) => boolean {
  const fits = searchedTest(q);
  return (row, at) =>
    (!verdict?.length || verdict.includes(row.verdict)) &&
    (layout === undefined || row.recognition?.id === layout) &&
    (node === undefined || row.hasKeyOn(node)) &&
    fits(row, at);
}
