// The values of the filter `is:`.

import { LOCK_STATUS_LABELS, LOCK_STATUSES, type LockStatusKind } from "../locks/lock-status";

export type SearchedState = LockStatusKind | "problem" | "confirmed" | "older_than_console" | "like_data";

function normalize(value: string): string {
  return value.toLowerCase().replaceAll(/[\s-]/g, "_");
}

const STATES = new Map<string, SearchedState>([
  ["problem", "problem"],
  ["confirmed", "confirmed"],
  ["like_data", "like_data"],
  ["older_than_console", "older_than_console"],
  ...LOCK_STATUSES.map((status) => [status, status] as const),
  ...LOCK_STATUSES.map((status) => [normalize(LOCK_STATUS_LABELS[status]), status] as const),
]);

/** Without "possible lock", because `is:possible lock` searches the possible locks for "lock". */
const LABELS = LOCK_STATUSES.filter((status) => status !== "possible").map((status) => LOCK_STATUS_LABELS[status]);

/** One spelling of each value, for messages. */
export const STATE_VALUES: readonly string[] = [
  "problem",
  "confirmed",
  "possible",
  ...LABELS.map(normalize),
  "older_than_console",
  "like_data",
];

/** @param value a status by its label or its name in the API, `problem`, `confirmed`, `like_data` or `older_than_console` */
export function parseState(value: string): SearchedState | undefined {
  return STATES.get(normalize(value));
}

const QUOTED_OR_LABEL = new RegExp(String.raw`"[^"]*"?|(?<=(?:^|[\s,])-?is:)(?:${LABELS.join("|")})(?![^\s,])`, "gi");

/** Makes one word of a status that is typed as the page shows it, such as `is:may be stuck`. */
export function joinStatusLabels(search: string): string {
  return search.replace(QUOTED_OR_LABEL, (text) => (text.startsWith('"') ? text : text.replaceAll(" ", "_")));
}
