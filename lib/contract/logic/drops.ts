/** The limits that drop work or data. docs/monitoring.md says what each one loses. */
export const DROP_LIMITS = [
  "tracking_messages",
  "changed_keys",
  "settling_holds",
  "hold_statistics",
  "hold_records",
  "short_holds",
  "traced_keys",
  "late_releases",
  "overlaps",
  "history_rows",
  "database_reads",
  "event_streams",
] as const;

type DropLimit = (typeof DROP_LIMITS)[number];

// biome-ignore lint/style/noRestrictedGlobals: a production build has a copy of this module in each bundle
const home = globalThis as { __redlockDrops?: Partial<Record<DropLimit, number>> };

/** How many items a limit has dropped. */
export type ReadDrops = (limit: DropLimit) => number;

const readTotal: ReadDrops = (limit) => home.__redlockDrops?.[limit] ?? 0;

/** Starts counts at zero, so that a console does not report the drops of an earlier one in its process. */
export function countDropsFromNow(): ReadDrops {
  const before = { ...home.__redlockDrops };
  return (limit) => readTotal(limit) - (before[limit] ?? 0);
}

export function countDrops(limit: DropLimit, count = 1): void {
  home.__redlockDrops ??= {};
  home.__redlockDrops[limit] = readTotal(limit) + count;
}

/** Appends an item to a queue, or counts it as dropped if that is full. */
export function pushBounded<Item>(queue: Item[], item: Item, max: number, limit: DropLimit): void {
  if (queue.length < max) queue.push(item);
  else countDrops(limit);
}
