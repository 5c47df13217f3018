import * as z from "zod";
import type { HoldRecord, InferredHold, KeyFilter, PatternStats } from "@/lib/contract";
import { busyLockSchema } from "./busy-locks";

/** The resolution of the duration histogram: each bucket is 9% wide. */
const BUCKETS_PER_DOUBLING = 8;
/** Only the top holders and TTLs are kept, so a rare one may be missing or undercounted. */
const HOLDERS_MAX = 10;
const TTLS_MAX = 3;
const EXAMPLES_MAX = 10;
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
  /** How many of `holds` are known only from tracking messages. */
  inferred: number.default(0),
  /** Short holds may be missing, as in everything that earlier versions stored. */
  isPartial: z.boolean().default(true),
  /** Some of `holds` had keys of several owners, and may have been attempts. */
  isAssumed: z.literal(true).optional(),
  /** Holds that were read, but are not stored one by one. */
  skipped: number,
  /** The total time that clients waited; null where waiters are unknown. */
  waitMs: number.nullable(),
  /** The sum of the durations in `durations`. */
  heldMs: number,
  /** The part of `heldMs` that has no known holder, which earlier versions did not store. */
  unnamedMs: number.optional(),
  /** A histogram of hold durations: the number of holds by bucket index (see `findBucketEndMs`). */
  durations: z.record(z.string(), number),
  /** Pairs of a TTL in milliseconds and its number of holds. */
  ttls: z.array(z.tuple([number, number])),
  /** A name, its holds, and their total time, which earlier versions did not store. */
  holders: z.array(z.tuple([z.string(), number, number.optional()])),
  /** The usage of the busiest locks. It is meaningful only within one step, so `addFigures` leaves it out. */
  busy: z.array(busyLockSchema).default(() => []),
  /** The Unix time up to which `busy` has counted a lock as held. */
  busyUntil: number.default(0),
  longest: z.array(exampleSchema),
  lastExpired: z.array(exampleSchema),
});
export type Figures = z.infer<typeof figuresSchema>;

export function createFigures(): Figures {
  const lists = { ttls: [], holders: [], busy: [], longest: [], lastExpired: [] };
  return {
    holds: 0,
    expired: 0,
    inferred: 0,
    isPartial: false,
    busyUntil: 0,
    skipped: 0,
    waitMs: null,
    heldMs: 0,
    durations: {},
    ...lists,
  };
}

/** Parses stored figures without `figuresSchema`, which is too slow for thousands of rows. */
export function decodeFigures(text: string): Figures {
  return { inferred: 0, isPartial: true, busy: [], busyUntil: 0, ...JSON.parse(text) };
}

export function addHold(figures: Figures, hold: HoldRecord, isStored: boolean): void {
  const { resource, startedAt, seenAt, end, ttlMs } = hold;
  const heldMs = seenAt - startedAt;
  figures.holds += 1;
  if (!isStored) figures.skipped += 1;
  if (ttlMs !== null && hold.isStartExact && !hold.isTtlLowerBound) addCount(figures.ttls, ttlMs, 1);
  const holder = hold.client?.name ?? hold.label;
  // The holder's time is added separately, while the hold lasts: see `BusyMeter`.
  if (holder !== null) addHolder(figures, holder, 1, 0);
  const examples: Example[] = resource.length <= EXAMPLE_NAME_MAX ? [[resource, startedAt, heldMs]] : [];
  if (end === "expired") {
    figures.expired += 1;
    figures.lastExpired.push(...examples);
  }
  if (!hold.isStartExact || end === "unknown") return;
  addDuration(figures, heldMs, holder);
  figures.longest.push(...examples);
}

/** Counts an inferred hold. It is not kept as an example, which would point to a lock that has no record of it. */
export function addInferredHold(figures: Figures, { heldMs }: InferredHold): void {
  figures.holds += 1;
  figures.inferred += 1;
  if (heldMs !== null) addDuration(figures, Math.round(heldMs), null);
}

function addDuration(figures: Figures, heldMs: number, holder: string | null): void {
  const range = findDurationBucket(heldMs);
  figures.durations[range] = (figures.durations[range] ?? 0) + 1;
  figures.heldMs += heldMs;
  if (holder === null) figures.unnamedMs = (figures.unnamedMs ?? 0) + heldMs;
}

/** Empty if most of the time has no known holder, since the top holder may then be missing. */
export function rankHolders({ holders, heldMs, unnamedMs = 0 }: Figures): PatternStats["holders"] {
  const ranked = holders.map(([name, holds, ms = 0]) => ({ name, holds, heldMs: ms }));
  // The list has only the top holders, and `heldMs` only the holds that have ended.
  const listedMs = ranked.reduce((sum, holder) => sum + holder.heldMs, 0);
  return unnamedMs > Math.max(listedMs, heldMs - unnamedMs) ? [] : ranked;
}

export function addHolder({ holders }: Figures, name: string, holds: number, heldMs: number): void {
  const entry = holders.find(([other]) => other === name);
  if (entry === undefined) holders.push([name, holds, heldMs]);
  else [entry[1], entry[2]] = [entry[1] + holds, (entry[2] ?? 0) + heldMs];
  if (holders.length > 10 * HOLDERS_MAX) holders.sort((a, b) => (b[2] ?? 0) - (a[2] ?? 0)).splice(5 * HOLDERS_MAX);
}

export function sumFigures(all: readonly Figures[]): Figures {
  return all.reduce((sum, each) => addFigures(sum, each, EXAMPLES_MAX), createFigures());
}

/** Adds `other` to `figures`, and shortens the lists. */
export function addFigures(figures: Figures, other: Figures, examplesMax: number): Figures {
  for (const name of ["holds", "expired", "inferred", "skipped", "heldMs"] as const) figures[name] += other[name];
  figures.busyUntil = Math.max(figures.busyUntil, other.busyUntil);
  figures.isPartial ||= other.isPartial;
  if (other.unnamedMs) figures.unnamedMs = (figures.unnamedMs ?? 0) + other.unnamedMs;
  if (other.isAssumed) figures.isAssumed = true;
  if (other.waitMs !== null) figures.waitMs = (figures.waitMs ?? 0) + other.waitMs;
  for (const [range, count] of listDurations(other)) figures.durations[range] = (figures.durations[range] ?? 0) + count;
  for (const [ttlMs, count] of other.ttls) addCount(figures.ttls, ttlMs, count);
  for (const [name, holds, heldMs] of other.holders)
    addHolder(figures, name, holds, heldMs ?? Math.round((holds * other.heldMs) / other.holds));
  const top = <Entry extends readonly unknown[]>(entries: Entry[], by: 1 | 2, max: number): Entry[] =>
    entries.sort((a, b) => Number(b[by]) - Number(a[by])).slice(0, max);
  figures.ttls = top(figures.ttls, 1, TTLS_MAX);
  figures.holders = top(figures.holders, 2, HOLDERS_MAX);
  figures.longest = top([...figures.longest, ...other.longest], 2, examplesMax);
  figures.lastExpired = top([...figures.lastExpired, ...other.lastExpired], 1, examplesMax);
  return figures;
}

/** The duration histogram as pairs of a bucket index and its number of holds, shortest first. */
export function listDurations({ durations }: Figures): Counts<number> {
  return Object.entries(durations).map(([range, count]) => [Number(range), count]);
}

/** The index of the histogram bucket for a duration. */
export function findDurationBucket(ms: number): number {
  return Math.ceil(BUCKETS_PER_DOUBLING * Math.log2(Math.max(1, ms)));
}

/** The upper bound of a histogram bucket. @param range the bucket's index */
export function findBucketEndMs(range: number): number {
  return Math.round(2 ** (range / BUCKETS_PER_DOUBLING));
}

export function findHoldMs(figures: Figures): PatternStats["holdMs"] {
  return { p50: findQuantileMs(figures, 0.5), p99: findQuantileMs(figures, 0.99) };
}

/** Null without a hold of known duration. */
function findQuantileMs(figures: Figures, share: number): number | null {
  const durations = listDurations(figures);
  let left = share * durations.reduce((sum, [, count]) => sum + count, 0);
  for (const [range, count] of durations) {
    left -= count;
    if (left > 0) continue;
    const longestMs = figures.longest[0]?.[2];
    // In the bucket of the longest hold, that hold is used: the bucket's end could exceed it, and even the lock's TTL.
    if (longestMs !== undefined && findDurationBucket(longestMs) === range) return longestMs;
    // The bucket's end is an upper bound for recorded holds. The durations of inferred holds are only estimates, so
    // with any of those, the middle of the bucket is used.
    return findBucketEndMs(figures.inferred > 0 ? range - 0.5 : range);
  }
  return null;
}

function addCount<Key>(counts: Counts<Key>, key: Key, count: number): void {
  const entry = counts.find(([other]) => other === key);
  if (entry !== undefined) entry[1] += count;
  else if (counts.length < 10 * HOLDERS_MAX) counts.push([key, count]);
}

/**
 * The figures by pattern that a reader may see. A pattern can reveal most of a name, so it is hidden when all of its
 * examples are.
 */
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
