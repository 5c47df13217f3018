import { randomUUID } from "node:crypto";
import { getHeapStatistics } from "node:v8";
import type { LockRow } from "./row";

/** All orders together keep names alive that take at most a sixteenth of the heap. */
const BYTES_MAX = getHeapStatistics().heap_size_limit / 16;
const ORDER_BYTES = 800;
const NAME_BYTES = 32;
/** An order from which no page was read for this time is removed, milliseconds. */
export const IDLE_MS_MAX = 10 * 60_000;

/** The resources of a list in the order in which its pages bring them. */
interface KeptOrder {
  /** Filter and sort. */
  readonly listing: string;
  /** Rows before the first page. */
  readonly offset: number;
  resources: readonly string[];
  bytes: number;
  /** `first_page`: nobody has asked for more. `followed`: the order is fixed. `completed`: locks that came to fit since were added. */
  stage: "first_page" | "followed" | "completed";
  usedAt: number;
}

/**
 * The orders of lists whose first page was read and which have more.
 *
 * Verdicts, holders and remaining times change between two pages, and with them the place of a lock: one that moves to the front would be
 * on no page. So the second page fixes the order of all locks that the first did not have. Most programs never ask for it, and cost only
 * the names of their first page.
 */
export class KeptOrders {
  /** The least recently used first. */
  readonly #orders = new Map<string, KeptOrder>();
  #bytes = 0;

  /** @param now monotonic milliseconds @returns the name of the order */
  add(listing: string, offset: number, page: readonly LockRow[], now: number): string {
    const id = randomUUID();
    const order: KeptOrder = { listing, offset, resources: [], bytes: ORDER_BYTES, stage: "first_page", usedAt: now };
    this.#orders.set(id, order);
    this.#bytes += ORDER_BYTES;
    this.#append(order, page);
    return id;
  }

  /** An order for one more page; undefined when it was removed, or belongs to another list. @param rows the list now */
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
   * Adds the locks that fit now and did not before. Once: where locks come all the time the pages would never end.
   *
   * @returns whether there are any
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

  /** Programs that read nothing but first pages, again and again, must not take the order from one that reads on. */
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
