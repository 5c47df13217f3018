import { AppError, type LockList, type LocksQuery } from "@/lib/api/contract";
import type { ViewContext } from "../context";
import type { LockStore } from "../lock-store";
import { IDLE_MS_MAX } from "./kept-orders";
import { isWhole } from "./lock-rows";
import type { LockRow } from "./row";
import { firstPlace, type Order, orderOf } from "./sorted-rows";

/** One page of the locks that fit a query. */
export type LockPage = Omit<LockList, "readAt" | "scan">;

interface Rows {
  readonly page: readonly LockRow[];
  readonly nextCursor: string | null;
}

/**
 * The page of the published locks that a query names, as of `context`.
 *
 * A lock that is there from the first page to the last is on exactly one of them, whatever becomes of it meanwhile. An offset names a
 * place, whatever stands there.
 *
 * @throws AppError invalid_request for a cursor of another query, or of an order that is no longer kept
 */
export function pageOf(store: LockStore, query: LocksQuery, context: ViewContext): LockPage {
  const rows = store.rows.list(query, context);
  const order = orderOf(query.sort);
  const { page, nextCursor } =
    isWhole(query) && order.isSteady ? steadyPage(rows, query, order) : keptPage(store, rows, query, context);
  return {
    locks: page.map((row) => store.published(row.resource, context)),
    total: rows.length,
    ...store.rows.counters(context),
    nextCursor,
  };
}

/** Where no lock ever changes its place, the last resource of a page says where the next one begins. */
function steadyPage(rows: readonly LockRow[], { cursor, offset = 0, limit }: LocksQuery, order: Order): Rows {
  const [sort, key, resource] = cursor === undefined ? [] : listIn(cursor);
  if (cursor !== undefined && (sort !== order.name || typeof key !== "string" || typeof resource !== "string")) {
    throw cursorRefused("it is that of another query");
  }
  const start =
    typeof resource === "string" ? firstPlace(rows, (row) => order.compareTo(row, resource, resource) > 0) : offset;
  const page = rows.slice(start, start + limit);
  const last = page.at(-1)?.resource;
  const hasMore = last !== undefined && start + page.length < rows.length;
  return { page, nextCursor: hasMore ? cursorOf(order.name, last, last) : null };
}

/** Everywhere else the first page fixes the order of the following ones. */
function keptPage(store: LockStore, rows: readonly LockRow[], query: LocksQuery, context: ViewContext): Rows {
  const { q, verdict, layout, node, sort, cursor, offset = 0, limit } = query;
  const { keptOrders } = store.rows;
  const listing = JSON.stringify([q, verdict, layout, node, sort]);
  if (cursor === undefined) {
    const page = rows.slice(offset, offset + limit);
    const next = offset + page.length;
    const hasMore = next < rows.length;
    return { page, nextCursor: hasMore ? cursorOf(keptOrders.add(listing, rows, context.now), next) : null };
  }
  const [id, from] = listIn(cursor);
  const order = typeof id === "string" ? keptOrders.follow(id, listing, context.now) : undefined;
  // From a place that is none, such as one far below 0, the search below would not end.
  if (order === undefined || typeof from !== "number" || !Number.isInteger(from) || from < 0) {
    const minutes = IDLE_MS_MAX / 60_000;
    throw cursorRefused(
      `it is that of another query, was not used for ${minutes} minutes, or the console was restarted`,
    );
  }
  const find = store.rows.finder(query, context);
  const page: LockRow[] = [];
  for (let place = from; ; place += 1) {
    if (place >= order.resources.length && !keptOrders.complete(order, rows)) return { page, nextCursor: null };
    const row = find(order.resources[place] ?? "");
    if (row === undefined) continue;
    if (page.length === limit) return { page, nextCursor: cursorOf(id, place) };
    page.push(row);
  }
}

function cursorOf(...parts: readonly unknown[]): string {
  return Buffer.from(JSON.stringify(parts)).toString("base64url");
}

function cursorRefused(why: string): AppError {
  return new AppError("invalid_request", `The list cannot go on from this cursor: ${why}. Start again without one.`, {
    details: [{ field: "cursor", value: null, rule: "must be the nextCursor of an answer to the same query" }],
  });
}

function listIn(cursor: string): readonly unknown[] {
  try {
    const parsed: unknown = JSON.parse(Buffer.from(cursor, "base64url").toString("utf8"));
    return Array.isArray(parsed) ? parsed : [];
  } catch {
    return []; // not one of ours
  }
}
