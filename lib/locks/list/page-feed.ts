import { type PageNow, resourceIdOf, type Scan, type StreamEvents } from "@/lib/api/contract";
import type { ViewContext } from "../context";
import type { LockStore } from "../lock-store";
import type { Listing } from "./lock-rows";
import type { LockRow } from "./row";

/** Rows that have left the page are followed until so many times as many as it has were shown: a page may keep them in place. */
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
 * The rows of one page as they were sent, and so what has changed since.
 *
 * There is no queue: a page that reads slowly gets all changes since its last read in one difference. So its cost is bounded by the rows that
 * it shows.
 */
export class PageFeed {
  readonly #store: LockStore;
  readonly #view: PageView;
  readonly #source: { context(): ViewContext; scan(): Scan };
  /** Version of each lock as it was sent; those that left the page first. */
  readonly #sent = new Map<string, number>();
  #sentPage = "";
  #sentScan = "";

  constructor(store: LockStore, view: PageView, source: { context(): ViewContext; scan(): Scan }) {
    this.#store = store;
    this.#view = view;
    this.#source = source;
  }

  /** Everything the page shows now. */
  first(): Omit<StreamEvents["snapshot"], "cluster"> {
    this.#sent.clear();
    const { readAt, changed, scan, page } = this.#next();
    return { readAt, locks: changed, total: allOf(page), scan, page };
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
    const rows = this.#store.rows.list(this.#view, context);
    const shown = rows.slice(offset, offset + limit);
    const watched = watch.flatMap((resource) => this.#store.rows.get(resource, context) ?? []);
    const { changed, removed } = this.#changesIn([...shown, ...watched], context);
    const ids = shown.map(({ resource }) => resourceIdOf(resource));
    const page = { offset, ids, total: rows.length, ...this.#store.rows.counters(context) };
    const scan = this.#source.scan();
    this.#sentPage = JSON.stringify(page);
    this.#sentScan = JSON.stringify(scan);
    return { readAt: context.readAt, changed, removed, scan, page };
  }

  #changesIn(inSight: readonly LockRow[], context: ViewContext): Pick<Difference, "changed" | "removed"> {
    const changed: LockRow[] = [];
    const removed: string[] = [];
    for (const row of inSight) {
      if (this.#sent.get(row.resource) !== row.version) changed.push(row);
      this.#sent.delete(row.resource);
    }
    for (const [resource, version] of this.#sent) {
      const row = this.#store.rows.get(resource, context);
      if (row === undefined) {
        removed.push(resourceIdOf(resource));
        this.#sent.delete(resource);
      } else if (row.version !== version) {
        changed.push(row);
        this.#sent.set(resource, row.version);
      }
    }
    // Moved to the end: rows on the page are removed last.
    for (const { resource, version } of inSight) this.#sent.set(resource, version);
    this.#forget();
    return { changed: [...new Set(changed)].map((row) => this.#store.published(row.resource, context)), removed };
  }

  #forget(): void {
    const { limit, watch } = this.#view;
    for (const resource of this.#sent.keys()) {
      if (this.#sent.size <= REMEMBERED_PAGES * limit + watch.length) return;
      this.#sent.delete(resource);
    }
  }
}

function allOf({ counts }: PageNow): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}
