// The orders of the lock list. A client that reads a list from several consoles sorts it by the same keys.

import type { LockState } from "../../schemas/locks/answers";
import type { LOCK_SORTS } from "../../schemas/locks/inputs";
import { compareNames } from "../names/compare-names";
import { SEVERITY } from "../search/search";

/** What a lock is sorted by. All times of one list are on the same clock. */
interface Sortable
  extends Pick<LockState, "resource" | "verdict" | "severity" | "confirmedBy" | "noExpiry" | "votes" | "firstSeenAt"> {
  readonly fingerprint: string | null;
  readonly client: { readonly name: string } | null;
  readonly recognition: { readonly label: string; readonly holderLabel: string | null } | null;
  /** When its last key expires. */
  readonly endAt: number;
  readonly shownWaiters: number | null;
}

type SortKey = string | number;

type Column = (typeof LOCK_SORTS)[number];

/** An order of the list: by a column, equal rows by their resource. */
export interface Order {
  /** As in the query: the column, with `-` in front for descending. */
  readonly name: string;
  /** No lock ever changes its place. */
  readonly isSteady: boolean;
  compare(a: Sortable, b: Sortable): number;
  /** Compares a row with a place, given by sort key and resource: negative = before it, positive = after it. */
  compareTo(row: Sortable, key: SortKey, resource: string): number;
}

/** Above every severity and Unix time in milliseconds. */
const LAST = 1e14;
/** Confirmed locks come first. Of the possible ones, those without a TTL lead: if they are locks, they block forever. */
const rankCertainty = ({ confirmedBy, noExpiry }: Sortable): number =>
  confirmedBy === null ? (noExpiry ? 2 : 4) * LAST : 0;

export const rankSeverity = ({ severity }: Sortable): number =>
  severity === "critical" ? 0 : severity === "warning" ? 1 : 2;
/** Below every monotonic time, which is negative for a hold from before the start. Within a verdict, locks without a vote come last. */
const rankIssue = (row: Sortable): number =>
  -LAST / 2 + 2 * (SEVERITY.length * rankSeverity(row) + SEVERITY.indexOf(row.verdict)) + Number(row.votes === 0);

const KEYS: Readonly<Record<Column, (row: Sortable) => SortKey>> = {
  // Within a verdict, locks with issues come first, so that a stuck lock is not buried among held ones.
  verdict: (row) => rankCertainty(row) + 3 * SEVERITY.indexOf(row.verdict) + rankSeverity(row),
  resource: ({ resource }) => resource,
  holder: ({ fingerprint, recognition, client }) =>
    fingerprint === null ? "" : (client?.name ?? recognition?.holderLabel ?? fingerprint),
  remaining: ({ endAt }) => endAt,
  since: ({ firstSeenAt }) => firstSeenAt ?? 0,
  votes: ({ votes }) => votes,
  waiting: ({ shownWaiters }) => shownWaiters ?? -1,
  client: ({ recognition }) => recognition?.label ?? "",
  // Locks with issues, worst first, then the others by the time at which they were seen first.
  attention: (row) => rankCertainty(row) + (row.severity === null ? (row.firstSeenAt ?? LAST) : rankIssue(row)),
};

/** @param sort checked by the schema of the query */
export function orderOf(sort: string): Order {
  const isDescending = sort.startsWith("-");
  const column = (isDescending ? sort.slice(1) : sort) as Column;
  const keyOf = KEYS[column];
  const direction = isDescending ? -1 : 1;
  const compareTo = (row: Sortable, key: SortKey, resource: string) =>
    direction * ascending(keyOf(row), key) || ascending(row.resource, resource);
  return {
    name: sort,
    isSteady: column === "resource",
    compareTo,
    compare: (a, b) => compareTo(a, keyOf(b), b.resource),
  };
}

function ascending(a: SortKey, b: SortKey): number {
  if (typeof a === "string" && typeof b === "string") return compareNames(a, b);
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Compares locks as `GET /locks` orders them. */
export function compareLocks(sort: string): (a: LockState, b: LockState) => number {
  const { compare } = orderOf(sort);
  return (a, b) => compare(toSortable(a), toSortable(b));
}

function toSortable(lock: LockState): Sortable {
  const { holder, layout, nodes, readAt } = lock;
  const ends = nodes.map(({ type, remainingMs }) => {
    if (remainingMs !== null) return readAt + remainingMs;
    return type === null ? 0 : Number.MAX_SAFE_INTEGER;
  });
  return {
    resource: lock.resource,
    verdict: lock.verdict,
    severity: lock.severity,
    confirmedBy: lock.confirmedBy,
    noExpiry: lock.noExpiry,
    votes: lock.votes,
    firstSeenAt: lock.firstSeenAt,
    fingerprint: holder?.fingerprint ?? null,
    client: holder?.client ?? null,
    recognition: layout && {
      label: layout.label,
      holderLabel: holder === null || holder.isValue ? null : holder.label,
    },
    endAt: Math.max(0, ...ends),
    shownWaiters: lock.waiting?.count ?? null,
  };
}
