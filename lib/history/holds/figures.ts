import * as z from "zod";
import type { HoldRecord, KeyFilter } from "@/lib/contract";

/** Each doubling of a duration has this many ranges, so a percentile is at most 9 % too high. */
const RANGES_PER_DOUBLING = 8;
/** The most frequent entries are kept, so a rare one may be missing or too low. */
const HOLDERS_MAX = 10;
const TTLS_MAX = 3;
const EXAMPLE_NAME_MAX = 256;

type Counts<Key> = [key: Key, count: number][];
const number = z.number();
/** A resource, the start of its hold, and the duration. */
const exampleSchema = z.tuple([z.string(), number, number]);
type Example = z.infer<typeof exampleSchema>;

/** The statistics of one pattern over some time. They can be added up. This is a stored format. */
export const figuresSchema = z.object({
  holds: number,
  expired: number,
  /** Holds that are not stored one by one. */
  skipped: number,
  /** Null where waiters are unknown. */
  waitMs: number.nullable(),
  /** The sum of the durations in `durations`. */
  heldMs: number,
  /** By the index of a range: see `findRangeEndMs`. */
  durations: z.record(z.string(), number),
  ttls: z.array(z.tuple([number, number])),
  holders: z.array(z.tuple([z.string(), number])),
  longest: z.array(exampleSchema),
  lastExpired: z.array(exampleSchema),
});
export type Figures = z.infer<typeof figuresSchema>;

export function createFigures(): Figures {
  const lists = { ttls: [], holders: [], longest: [], lastExpired: [] };
  return { holds: 0, expired: 0, skipped: 0, waitMs: null, heldMs: 0, durations: {}, ...lists };
}

export function addHold(figures: Figures, hold: HoldRecord, isStored: boolean): void {
  const { resource, startedAt, seenAt, end, ttlMs } = hold;
  const heldMs = seenAt - startedAt;
  figures.holds += 1;
  if (!isStored) figures.skipped += 1;
  if (ttlMs !== null && hold.isStartExact) addCount(figures.ttls, ttlMs, 1);
  const holder = hold.client?.name ?? hold.label;
  if (holder !== null) addCount(figures.holders, holder, 1);
  const examples: Example[] = resource.length <= EXAMPLE_NAME_MAX ? [[resource, startedAt, heldMs]] : [];
  if (end === "expired") {
    figures.expired += 1;
    figures.lastExpired.push(...examples);
  }
  if (!hold.isStartExact || end === "unknown") return;
  const range = Math.ceil(RANGES_PER_DOUBLING * Math.log2(Math.max(1, heldMs)));
  figures.durations[range] = (figures.durations[range] ?? 0) + 1;
  figures.heldMs += heldMs;
  figures.longest.push(...examples);
}

/** Adds `other` to `figures`, and shortens the lists. */
export function addFigures(figures: Figures, other: Figures, examplesMax: number): Figures {
  for (const name of ["holds", "expired", "skipped", "heldMs"] as const) figures[name] += other[name];
  if (other.waitMs !== null) figures.waitMs = (figures.waitMs ?? 0) + other.waitMs;
  for (const [range, count] of listDurations(other)) figures.durations[range] = (figures.durations[range] ?? 0) + count;
  for (const [ttlMs, count] of other.ttls) addCount(figures.ttls, ttlMs, count);
  for (const [name, count] of other.holders) addCount(figures.holders, name, count);
  const top = <Entry extends readonly unknown[]>(entries: Entry[], by: 1 | 2, max: number): Entry[] =>
    entries.sort((a, b) => Number(b[by]) - Number(a[by])).slice(0, max);
  figures.ttls = top(figures.ttls, 1, TTLS_MAX);
  figures.holders = top(figures.holders, 1, HOLDERS_MAX);
  figures.longest = top([...figures.longest, ...other.longest], 2, examplesMax);
  figures.lastExpired = top([...figures.lastExpired, ...other.lastExpired], 1, examplesMax);
  return figures;
}

/** Pairs of a range's index and its holds, shortest first. */
export function listDurations({ durations }: Figures): Counts<number> {
  return Object.entries(durations).map(([range, count]) => [Number(range), count]);
}

export function findRangeEndMs(range: number): number {
  return Math.round(2 ** (range / RANGES_PER_DOUBLING));
}

/** Null without a hold of known duration. */
export function findQuantileMs(figures: Figures, share: number): number | null {
  const durations = listDurations(figures);
  let left = share * durations.reduce((sum, [, count]) => sum + count, 0);
  for (const [range, count] of durations) {
    left -= count;
    // The end of a range may lie beyond the TTL.
    if (left <= 0) return Math.min(findRangeEndMs(range), figures.longest[0]?.[2] ?? Number.POSITIVE_INFINITY);
  }
  return null;
}

function addCount<Key>(counts: Counts<Key>, key: Key, count: number): void {
  const entry = counts.find(([other]) => other === key);
  if (entry !== undefined) entry[1] += count;
  else if (counts.length < 10 * HOLDERS_MAX) counts.push([key, count]);
}

/** The figures by pattern that a reader may see. A pattern can spell out most of a name, so it goes with the last of its examples. */
export function selectVisibleFigures(all: ReadonlyMap<string, Figures>, maySee: KeyFilter): Map<string, Figures> {
  const visible = new Map<string, Figures>();
  const isVisible = ([resource]: Example): boolean => maySee(resource);
  for (const [pattern, figures] of all) {
    const examples = [...figures.longest, ...figures.lastExpired];
    if (!(examples.length === 0 ? maySee(pattern) : examples.some(isVisible))) continue;
    const [longest, lastExpired] = [figures.longest.filter(isVisible), figures.lastExpired.filter(isVisible)];
    // A holder's name can come from the value of a hidden key.
    visible.set(pattern, examples.every(isVisible) ? figures : { ...figures, longest, lastExpired, holders: [] });
  }
  return visible;
}
