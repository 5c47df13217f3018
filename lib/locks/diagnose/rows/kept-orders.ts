import { randomUUID } from "node:crypto";
import { getHeapStatistics } from "node:v8";
import type { LockRow } from "./row";

/** Memory limit for the resource names of all orders together: a sixteenth of the heap. */
const BYTES_MAX = getHeapStatistics().heap_size_limit / 16;
/** The estimated memory of an empty order, and of one name in addition to its characters. */
const ORDER_BYTES = 800;
const NAME_BYTES = 32;
/** An order from which no page was read for this time is removed, milliseconds. */
export const IDLE_MS_MAX = 10 * 60_000;

/** The resources of a list in the order in which its pages bring them. */
interface KeptOrder {
  /** Identifies the list's filter and sort order. */
  readonly listing: string;
  /** The number of rows before the first page. */
  readonly offset: number;
  resources: readonly string[];
  bytes: number;
  /**
   * - `first_page`: only the first page was requested.
   * - `followed`: a second page was requested, which fixed the order.
   * - `completed`: the locks that began to match the filter since then were appended.
   */
  stage: "first_page" | "followed" | "completed";
  usedAt: number;
}

/**
 * Keeps the row order of each list that is read page by page, so that no lock is skipped between pages.
 *
 * Verdicts, holders and remaining times change between two pages, and with them a lock's position: one that moves to
 * the front would be on no page. So the request for the second page fixes the order of all remaining locks. Most
 * programs never ask for it, and then only the names of their first page are kept.
 */
export class KeptOrders {
  /** The least recently used first. */
  readonly #orders = new Map<string, KeptOrder>();
  #bytes = 0;

  /**
   * Starts an order with the first page of a list.
   *
   * @param now monotonic milliseconds
   * @returns the ID of the order
   */
  add(listing: string, offset: number, page: readonly LockRow[], now: number): string {
    const id = randomUUID();
    const order: KeptOrder = { listing, offset, resources: [], bytes: ORDER_BYTES, stage: "first_page", usedAt: now };
    this.#orders.set(id, order);
    this.#bytes += ORDER_BYTES;
    this.#append(order, page);
    return id;
  }

  /**
   * Returns an order for reading its next page; undefined if it was removed or belongs to another list.
   *
   * @param rows the current rows of the list
   */
  follow(id: string, listing: string, rows: readonly LockRow[], now: number): KeptOrder | undefined {
    this.expire(now);
    const order = this.#orders.get(id);
    if (order === undefined || order.listing !== listing) return undefined;
    order.usedAt = now;
    this.#orders.delete(id);
    this.#orders.set(id, order);
    if (order.stage === "first_page") {
      order.stage = "followed";
      this.#append(order, rows.slice(order.offset));
    }
    return order;
  }

  /**
   * Appends the locks that have begun to match the filter. It does so only once for each order, since the pages would
   * never end if new locks kept appearing.
   *
   * @returns whether any were appended
   */
  complete(order: KeptOrder, rows: readonly LockRow[]): boolean {
    if (order.stage === "completed") return false;
    order.stage = "completed";
    return this.#append(order, rows.slice(order.offset)) > 0;
  }

  /** Removes the orders that are no longer read. */
  expire(now: number): void {
    for (const [id, order] of this.#orders) {
      if (now - order.usedAt <= IDLE_MS_MAX) return;
      this.#remove(id, order);
    }
  }

  /** @returns how many of the rows were new */
  #append(order: KeptOrder, rows: readonly LockRow[]): number {
    const known = new Set(order.resources);
    const added = rows.flatMap(({ resource }) => (known.has(resource) ? [] : [resource]));
    const bytes = added.reduce((sum, name) => sum + NAME_BYTES + name.length, 0);
    order.resources = order.resources.concat(added);
    order.bytes += bytes;
    this.#bytes += bytes;
    this.#makeRoom(order);
    return added.length;
  }

  /**
   * Evicts orders until the rest fit in `BYTES_MAX`. Those that are being paged through go last, so that programs that
   * keep requesting first pages cannot evict them.
   */
  #makeRoom(inUse: KeptOrder): void {
    for (const stage of ["completed", "first_page", "followed"]) {
      for (const [id, order] of this.#orders) {
        if (this.#bytes <= BYTES_MAX) return;
        if (order !== inUse && order.stage === stage) this.#remove(id, order);
      }
    }
  }

  #remove(id: string, { bytes }: KeptOrder): void {
    this.#orders.delete(id);
    this.#bytes -= bytes;
  }
}
