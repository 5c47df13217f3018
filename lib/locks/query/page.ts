import { hash } from "node:crypto";
import {
  AppError,
  includesFree,
  type LockList,
  type LocksQuery,
  maySeeLock,
  type Order,
  orderOf,
  type PageNow,
  resourceIdOf,
  type Scan,
  type StreamEvents,
  splitExclusions,
} from "@/lib/contract";
import { findReadableStart } from "../common/mask-sessions";
import type { LockStore } from "../diagnose/lock-store";
import { IDLE_MS_MAX } from "../diagnose/rows/kept-orders";
import { encodeListing, findFirstIndex, type Listing } from "../diagnose/rows/lock-rows";
import type { LockRow } from "../diagnose/rows/row";
import type { ViewContext } from "../observe/context";

/** One page of the locks that fit a query. */
export type LockPage = Omit<LockList, "readAt" | "scan">;

/** The longest cursor that the API accepts. */
const CURSOR_MAX = 2048;
/** A cursor has room for this many characters of a name, even if JSON escapes each one. */
const CURSOR_NAME_MAX = 220;

interface Rows {
  readonly page: readonly LockRow[];
  readonly nextCursor: string | null;
}

/**
 * Returns the page of published locks that a query asks for, as of `context`.
 *
 * When paging by cursor, a lock that stays listed throughout appears on exactly one page, even if its sort key changes.
 * An offset gives no such guarantee: it is a position in the current list.
 *
 * @throws AppError invalid_request for a cursor of another query, or of an order that is no longer kept
 */
export function pageOf(store: LockStore, query: LocksQuery & Listing, context: ViewContext): LockPage {
  const rows = store.rows.list(query, context);
  const order = orderOf(query.sort);
  const { page, nextCursor } = order.isSteady
    ? pageByLastName(rows, query, order)
    : pageByKeptOrder(store, rows, query, context);
  return {
    locks: page.map((row) => store.published(row.resource, context, query.reader)),
    total: rows.length,
    ...store.rows.countFor(query),
    ...(query.count === "excluded" && query.cursor === undefined && { excluded: countExcluded(store, query, context) }),
    nextCursor,
  };
}

/** For each term of the `exclude` filter, how many locks it hides. Free locks are not counted. */
function countExcluded({ rows }: LockStore, listing: Listing, context: ViewContext): LockPage["excluded"] {
  const matches = rows.list({ ...listing, exclude: undefined }, context).filter(({ verdict }) => verdict !== "free");
  return splitExclusions(listing.exclude ?? "").map((term) => {
    const find = rows.finder({ q: "", exclude: term, sort: listing.sort, reader: listing.reader }, context);
    return { term, count: matches.filter(({ resource }) => find(resource) === undefined).length };
  });
}

/**
 * Pages through an order in which no lock ever changes its position. The cursor holds the last name of the page, so any
 * console can continue from it.
 */
function pageByLastName(rows: readonly LockRow[], query: LocksQuery & Listing, order: Order): Rows {
  const { cursor, offset = 0, limit } = query;
  const after = cursor === undefined ? null : readLastName(cursor, rows, query);
  const start = after === null ? offset : findFirstIndex(rows, (row) => order.compareTo(row, after, after) > 0);
  const page = rows.slice(start, start + limit);
  const last = page.at(-1)?.resource;
  if (last === undefined || start + page.length >= rows.length) return { page, nextCursor: null };
  const whole = encodePageCursor(order.name, hashListing(query), last);
  const readable = cutBeforeSessions(last, rows, query);
  if (whole.length <= CURSOR_MAX && readable === last) return { page, nextCursor: whole };
  // Drop trailing digits, since a truncated number would sort at a different position.
  const prefix = readable.slice(0, CURSOR_NAME_MAX).replace(/\d+$/, "");
  return { page, nextCursor: encodePageCursor(order.name, hashListing(query), prefix, hashName(last)) };
}

/** Cuts a name where a masked session ID begins in any of the rows. A cursor's position among such IDs would reveal them. */
function cutBeforeSessions(name: string, rows: readonly LockRow[], { reader }: Listing): string {
  return rows.reduce((rest, { resource }) => {
    const start = findReadableStart(reader, resource);
    return start !== null && rest.toLowerCase().startsWith(start.toLowerCase()) ? rest.slice(0, start.length) : rest;
  }, name);
}

/** The name after which a page begins. A cursor has only the beginning and the hash of a very long one, or of a session's. */
function readLastName(cursor: string, rows: readonly LockRow[], query: LocksQuery & Listing): string {
  const [sort, listing, name, nameHash] = decodePageCursor(cursor);
  if (sort !== query.sort || listing !== hashListing(query) || typeof name !== "string")
    throw cursorRefused("it belongs to another query");
  if (cutBeforeSessions(name, rows, query) !== name) throw cursorRefused("the list has changed");
  const alike = nameHash === undefined ? [] : rows.filter(({ resource }) => resource.startsWith(name));
  if (alike.length === 0) return name;
  const last = alike.find(({ resource }) => hashName(resource) === nameHash);
  if (last === undefined) throw cursorRefused("the lock that it names is no longer listed");
  return last.resource;
}

function hashName(resource: string): string {
  return hash("sha256", Buffer.from(resource, "utf16le"));
}

/**
 * Pages through an order in which locks can move. This console stores the order in `KeptOrders`, and the cursor holds
 * its ID and a position in it.
 */
function pageByKeptOrder(store: LockStore, rows: readonly LockRow[], query: LocksQuery, context: ViewContext): Rows {
  const { cursor, offset = 0, limit } = query;
  const { keptOrders } = store.rows;
  const listing = hashListing(query);
  if (cursor === undefined) {
    const page = rows.slice(offset, offset + limit);
    if (offset + page.length >= rows.length) return { page, nextCursor: null };
    return { page, nextCursor: encodePageCursor(keptOrders.add(listing, offset, page, context.now), page.length) };
  }
  const [id, from] = decodePageCursor(cursor);
  const order = typeof id === "string" ? keptOrders.follow(id, listing, rows, context.now) : undefined;
  // With an invalid position, such as a large negative number, the loop below would not end.
  if (order === undefined || typeof from !== "number" || !Number.isInteger(from) || from < 0) {
    const minutes = IDLE_MS_MAX / 60_000;
    throw cursorRefused(
      `it belongs to another query or console, was not used for ${minutes} minutes, or the console was restarted. With sort=resource, a cursor works on any console`,
    );
  }
  const find = store.rows.finder(query, context);
  const page: LockRow[] = [];
  for (let place = from; ; place += 1) {
    if (place >= order.resources.length && !keptOrders.complete(order, rows)) return { page, nextCursor: null };
    const row = find(order.resources[place] ?? "");
    if (row === undefined) continue;
    if (page.length === limit) return { page, nextCursor: encodePageCursor(id, place) };
    page.push(row);
  }
}

/** Hashed, since `q` may contain a token. */
function hashListing(listing: Listing): string {
  return hash("sha256", encodeListing(listing));
}

function encodePageCursor(...parts: readonly unknown[]): string {
  return Buffer.from(JSON.stringify(parts)).toString("base64url");
}

function cursorRefused(why: string): AppError {
  return new AppError("invalid_request", `Invalid cursor: ${why}. Retry without a cursor.`, {
    details: [{ field: "cursor", value: null, rule: "must be the nextCursor of a response to the same query" }],
  });
}

/** Decodes a cursor into its parts; empty if it is malformed. */
function decodePageCursor(cursor: string): readonly unknown[] {
  try {
    const parsed: unknown = JSON.parse(Buffer.from(cursor, "base64url").toString("utf8"));
    return Array.isArray(parsed) ? parsed : [];
  } catch {
    return []; // not one of ours
  }
}

/**
 * A feed tracks up to this many pages' worth of rows, including rows that have left its page, since the browser may
 * still show those.
 */
const REMEMBERED_PAGES = 2;

/** What a page shows of the list. */
export interface PageView extends Listing {
  readonly offset: number;
  readonly limit: number;
  /** Resources that are followed whatever the filter. */
  readonly watch: readonly string[];
}

type Difference = StreamEvents["locks"];

/**
 * Remembers which rows of one page were sent to the browser, and computes what has changed since.
 *
 * There is no queue: a slow reader gets all changes since its last read in one difference. So the cost is bounded by
 * the number of rows shown.
 */
export class PageFeed {
  readonly #store: LockStore;
  readonly #view: PageView;
  readonly #source: { context(): ViewContext; scan(): Scan };
  /** The version last sent of each lock, by name. Locks that have left the page come first, and are forgotten first. */
  readonly #sent = new Map<string, number>();
  /** The names that were on the page or watched at the last update. */
  #shown: ReadonlySet<string> = new Set();
  #sentPage = "";
  #sentScan = "";

  constructor(store: LockStore, view: PageView, source: { context(): ViewContext; scan(): Scan }) {
    this.#store = store;
    this.#view = view;
    this.#source = source;
  }

  /** A feed that goes on from what this one has sent. */
  copy(): PageFeed {
    const copy = new PageFeed(this.#store, this.#view, this.#source);
    for (const [resource, version] of this.#sent) copy.#sent.set(resource, version);
    copy.#shown = this.#shown;
    copy.#sentPage = this.#sentPage;
    copy.#sentScan = this.#sentScan;
    return copy;
  }

  /** Everything the page shows now. */
  first(): Omit<StreamEvents["snapshot"], "cluster"> {
    this.#sent.clear();
    const { readAt, changed, scan, page } = this.#next();
    return { readAt, locks: changed, total: sumCounts(page), scan, page };
  }

  /** What has changed for the page; null when nothing has. */
  next(): Difference | null {
    const [page, scan] = [this.#sentPage, this.#sentScan];
    const difference = this.#next();
    const isSame = page === this.#sentPage && scan === this.#sentScan;
    return isSame && difference.changed.length === 0 && difference.removed.length === 0 ? null : difference;
  }

  #next(): Difference & { readonly page: PageNow } {
    const { offset, limit, watch } = this.#view;
    const context = this.#source.context();
    const rows = limit === 0 ? [] : this.#store.rows.list(this.#view, context);
    const total = limit === 0 ? this.#store.rows.count(this.#view, context) : rows.length;
    const shown = rows.slice(offset, offset + limit);
    const watched = watch.flatMap((resource) => this.#find(resource) ?? []);
    const { changed, removed } = this.#changesIn([...shown, ...watched], context);
    const ids = shown.map(({ resource }) => resourceIdOf(resource));
    const page = { offset, ids, total, ...this.#store.rows.countFor(this.#view) };
    const scan = this.#source.scan();
    this.#sentPage = JSON.stringify(page);
    this.#sentScan = JSON.stringify(scan);
    return { readAt: context.readAt, changed, removed, scan, page };
  }

  #find(resource: string): LockRow | undefined {
    const { reader } = this.#view;
    const { rows } = this.#store;
    const row = includesFree(this.#view) ? rows.find(resource) : rows.all.get(resource);
    return row === undefined || reader === undefined || maySeeLock(reader, row) ? row : undefined;
  }

  #changesIn(visibleRows: readonly LockRow[], context: ViewContext): Pick<Difference, "changed" | "removed"> {
    const changed: LockRow[] = [];
    const removed: string[] = [];
    for (const row of visibleRows) {
      // A row that returns is sent again, since a viewer may have joined meanwhile.
      if (this.#sent.get(row.resource) !== row.version || !this.#shown.has(row.resource)) changed.push(row);
    }
    this.#shown = new Set(visibleRows.map(({ resource }) => resource));
    for (const resource of this.#shown) this.#sent.delete(resource);
    for (const [resource, version] of this.#sent) {
      const row = this.#find(resource);
      if (row === undefined) {
        removed.push(resourceIdOf(resource));
        this.#sent.delete(resource);
      } else if (row.version !== version) {
        changed.push(row);
        this.#sent.set(resource, row.version);
      }
    }
    // Moved to the end: rows on the page are removed last.
    for (const { resource, version } of visibleRows) this.#sent.set(resource, version);
    this.#forget();
    const locks = [...new Set(changed)].map((row) => this.#store.published(row.resource, context, this.#view.reader));
    return { changed: locks, removed };
  }

  #forget(): void {
    const { limit, watch } = this.#view;
    for (const resource of this.#sent.keys()) {
      if (this.#sent.size <= REMEMBERED_PAGES * limit + watch.length) return;
      this.#sent.delete(resource);
    }
  }
}

function sumCounts({ counts }: PageNow): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}
