import type { Call } from "@/lib/api/run-endpoint";
import { DEFAULT_SORT, type ListFilter, type LockList, listQuery, locksQuerySchema, PRESETS } from "@/lib/contract";

/** Rows that are sent with a page: more than one screen shows. */
const ROWS = 60;

/** A list, and which part of it was requested. */
interface FirstList {
  readonly list: LockList;
  readonly place: { readonly list: string; readonly offset: number; readonly limit: number };
}

/**
 * The first rows of the list that a page shows.
 *
 * @param asked `q`, `family`, `show` and `sort` from the page's URL; invalid values are ignored
 */
export async function firstList(call: Call, asked: Readonly<Record<string, unknown>>): Promise<FirstList> {
  const list = listQuery(filterOf(asked));
  const query = { ...Object.fromEntries(new URLSearchParams(list)), limit: ROWS };
  return { list: await call("GET /locks", { query }), place: { list, offset: 0, limit: ROWS } };
}

function filterOf({ q, family, include, show, sort, mayFoldData }: Readonly<Record<string, unknown>>): ListFilter {
  const words = locksQuerySchema.shape.q.safeParse(q);
  const order = locksQuerySchema.shape.sort.safeParse(sort ?? DEFAULT_SORT);
  return {
    q: words.success ? words.data : "",
    family: locksQuerySchema.shape.family.safeParse(family).data,
    ...(include === "free" && { include }),
    mayFoldData: mayFoldData === true,
    preset: PRESETS.find((preset) => preset === show) ?? "all",
    sort: order.success ? order.data : DEFAULT_SORT,
  };
}
