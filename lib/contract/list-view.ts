/** The presets above the list. */
export const PRESETS = ["all", "confirmed", "possible", "problems", "no-expiry", "leftover"] as const;
export type Preset = (typeof PRESETS)[number];

/** Filter and order of a list, with the values of the page's URL. */
export interface ListFilter {
  /** Text of the search box. */
  readonly q: string;
  readonly preset: Preset;
  /** Column, `-` in front for descending. */
  readonly sort: string;
}

const FLAGS: Readonly<Record<Preset, string>> = {
  all: "",
  confirmed: "is:confirmed",
  possible: "is:possible",
  problems: "is:problem",
  "no-expiry": "no-expiry",
  leftover: "verdict:leftover",
};

/** The filter as a query of `GET /locks` and `GET /events`, without its question mark: the same text for the same list. */
export function listQuery({ q, preset, sort }: ListFilter): string {
  // The preset comes first, since an open quote in `q` includes everything after it.
  const words = [FLAGS[preset], q.trim()].filter((word) => word !== "").join(" ");
  return new URLSearchParams(words === "" ? { sort } : { sort, q: words }).toString();
}
