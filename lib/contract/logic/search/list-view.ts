import { splitSearch } from "./search-words";

/** The presets above the list. */
export const PRESETS = ["all", "confirmed", "possible", "problems", "no-expiry", "leftover"] as const;
export type Preset = (typeof PRESETS)[number];

/** Filter and order of a list, with the values of the page's URL. */
export interface ListFilter {
  /** Text of the search box. Its words with a minus in front become `exclude`. */
  readonly q: string;
  readonly family?: string | undefined;
  readonly include?: "free";
  readonly preset: Preset;
  /** Unless the list is searched, it leaves out the possible locks that are named like data. */
  readonly mayFoldData?: boolean;
  /** Column, `-` in front for descending. */
  readonly sort: string;
}

/** The order of the Locks page. Its first rows last longest, and new locks belong at its end. */
export const DEFAULT_SORT = "attention";

const FLAGS: Readonly<Record<Preset, string>> = {
  all: "",
  confirmed: "is:confirmed",
  possible: "is:possible",
  problems: "is:problem",
  "no-expiry": "no-expiry",
  leftover: "is:leftover",
};

/** The exclusion that folds those keys. As part of the query, it also applies to an export and a bulk action. */
export const LIKE_DATA = "is:like_data";
export const FOLDING_PRESETS: readonly Preset[] = ["all", "possible"];

export function foldsData({ mayFoldData = false, q, family, preset }: ListFilter): boolean {
  return mayFoldData && !family && FOLDING_PRESETS.includes(preset) && splitSearch(q).q === "";
}

/** The filter as a query of `GET /locks` and `GET /events`, without its question mark: the same text for the same list. */
export function listQuery(filter: ListFilter): string {
  const { family, include, preset, sort } = filter;
  const { q, exclude } = splitSearch(foldsData(filter) ? `-${LIKE_DATA} ${filter.q}` : filter.q);
  // The preset comes first, since an open quote in `q` includes everything after it.
  const words = [FLAGS[preset], q].filter((word) => word !== "").join(" ");
  const fields = Object.entries({ sort, q: words, exclude, family: family ?? "", include: include ?? "" });
  return new URLSearchParams(fields.filter(([, value]) => value !== "")).toString();
}
