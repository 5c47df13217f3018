// Finds the errors and evictions that keep occurring on a server, by comparing the INFO replies of its probes.

import type { InfoWatch } from "@/lib/engine/redis/node-api";

type Counts = ReadonlyMap<string, number>;

export interface RisingCounter {
  /** Its name in INFO, such as `errorstat_OOM` or `evicted_keys`. */
  readonly counter: string;
  /** By how much it rose at least, without the console's own errors. */
  readonly count: number;
  readonly withinMs: number;
  /** It recurs at a rate that healthy clients cause too, so it matters only to a lock that shows a failed write. */
  readonly mayBeHarmless?: true;
}

/** An increase of one counter between the readings at two times. */
interface Rise {
  readonly from: number;
  readonly at: number;
  readonly count: number;
}

interface Reading {
  /** When the reply arrived, monotonic milliseconds. */
  readonly at: number;
  readonly counts: Counts;
  /** The console's own errors when INFO was sent. */
  readonly ownBefore: Counts;
}

const WINDOW_MS = 15_000;
/**
 * A counter must rise in this many readings, so that a single burst, as from another console's start, does not count.
 * At first fewer are enough: one for each `READINGS_PER_RISE`.
 */
const RISES_MIN = 3;
const READINGS_PER_RISE = 2;
/** A little less than the time between two probes. */
const SECOND_READING_MS = 900;
/** An idle console reads less often than this. Its readings are not compared, and a request makes it read at once. */
const OUTDATED_MS = 2500;
/**
 * These counters are also reported if they rise again within `RECURS_MS`, as they do when a renewal fails every ten
 * seconds. They are sampled every `SAMPLE_MS`, and rises within `BURST_MS` count as one.
 */
const RECURRING_COUNTERS = "CROSSSLOT OOM READONLY MISCONF NOREPLICAS CLUSTERDOWN WRONGPASS NOPERM"
  .split(" ")
  .map((code) => `errorstat_${code}`);
const MOVED = "errorstat_MOVED";
/** An error is lasting once it has occurred `RISES_MIN` times, over at least this time. */
const LASTING_MS = 30_000;
const CALLS = /^(cmdstat_\w+):calls=(\d+).*rejected_calls=(\d+)/gm;
const RECURS_MS = 120_000;
const SAMPLE_MS = 4000;
const BURST_MS = 7000;
/** Scripts can invent error codes, and older servers keep them all. */
const COUNTERS_MAX = 500;
/** Redis takes a code from the first 32 characters of an error. */
const COUNTER = /^(errorstat_[^\r\n:]{1,32}|evicted_keys|rejected_connections|total_error_replies):(?:count=)?(\d+)/gm;
/** After 128 codes, Redis 7.4 and later replace them all with this one, and count only `ALL_ERRORS`. */
const CODES_DISABLED = "errorstat_ERRORSTATS_DISABLED";
export const ALL_ERRORS = "total_error_replies";

export class RisingCounters implements InfoWatch {
  readonly #ownErrors: Counts;
  readonly #now: () => number;
  #readings: Reading[] = [];
  /** Fewer readings over a longer time, with only `RECURRING_COUNTERS`, `MOVED` and a Cluster's commands. */
  #samples: Reading[] = [];

  /** @param ownErrors the running totals of the console's own errors, by counter */
  constructor(ownErrors: Counts, now: () => number = () => performance.now()) {
    this.#ownErrors = ownErrors;
    this.#now = now;
  }

  beginReading(isHandshake: boolean): (info: string) => void {
    const sentAt = this.#now();
    const ownBefore = new Map(this.#ownErrors);
    return (info) => {
      // It may be another server now, and the handshake's permission check causes errors inside a script.
      if (isHandshake) [this.#readings, this.#samples] = [[], []];
      const previous = this.#readings.at(-1);
      if (previous !== undefined && sentAt < previous.at) return;
      const isAfterPause = previous !== undefined && sentAt - previous.at > OUTDATED_MS;
      const reading = { at: this.#now(), counts: parseCounters(info), ownBefore };
      this.#readings = [...(isAfterPause ? [] : this.#listRecent()), reading];
      this.#sample(reading, info);
    };
  }

  /**
   * Whether it is too early to tell what is rising: the last reading is outdated, or it shows errors and stands alone.
   *
   * @param counters those that matter; all by default
   */
  needsSecondReading(counters?: readonly string[]): boolean {
    const last = this.#readings.at(-1);
    if (last === undefined) return false;
    if (this.#now() - last.at > OUTDATED_MS) return true;
    const [first = last] = this.#listRecent();
    if (last.at - first.at >= SECOND_READING_MS) return false;
    return [...last.counts].some(
      ([counter, count]) => (counters?.includes(counter) ?? true) && count > (last.ownBefore.get(counter) ?? 0),
    );
  }

  list(): RisingCounter[] {
    const frequent = this.#listFrequent();
    const others = RECURRING_COUNTERS.filter((name) => !frequent.some(({ counter }) => counter === name));
    return [...frequent, ...others.flatMap((counter) => this.#findRecurring(counter) ?? [])];
  }

  /** @param members the servers of one node */
  static listLasting(members: readonly RisingCounters[]): string[] {
    // A client that follows MOVED runs the command on another member, so that error counts only if runs are missing.
    const excess = new Map<string, number>();
    for (const samples of members.map((member) => member.#samples)) {
      const { at = 0, counts = [] } = samples.at(-1) ?? {};
      const first = samples.findLast((each) => at - each.at >= LASTING_MS) ?? samples[0];
      for (const [name, count] of counts)
        excess.set(name, (excess.get(name) ?? 0) + count - (first?.counts.get(name) ?? 0));
    }
    const isIgnored = excess.entries().some(([name, count]) => name.startsWith("cmdstat_") && count >= RISES_MIN);
    return [...RECURRING_COUNTERS, ...(isIgnored ? [MOVED] : [])].filter((counter) => {
      const found = members.flatMap((member) => member.#findRecurring(counter, RISES_MIN) ?? []);
      return found.some(({ mayBeHarmless, withinMs }) => !mayBeHarmless && withinMs >= LASTING_MS);
    });
  }

  #listFrequent(): RisingCounter[] {
    const readings = this.#listRecent();
    const [first, ...later] = readings;
    const last = later.at(-1);
    if (first === undefined || last === undefined) return [];
    const withinMs = Math.round(last.at - first.at);
    const risesMin = Math.min(RISES_MIN, Math.max(1, Math.floor(later.length / READINGS_PER_RISE)));
    return [...last.counts.keys()].flatMap((counter) => {
      const rises = this.#listRises(counter, readings);
      const count = Math.max(sumRises(rises), findIncrease(counter, first, last, this.#ownErrors) || 0);
      return rises.length < risesMin ? [] : { counter, count, withinMs };
    });
  }

  /** A counter is reported until it has been still for twice its longest pause, and at most for `RECURS_MS`. */
  #findRecurring(counter: string, risesMin = 2): RisingCounter | null {
    const all = this.#listRises(counter, this.#samples);
    const last = all.at(-1);
    if (last === undefined) return null;
    const rises = all.filter(({ at }) => last.from - at <= RECURS_MS);
    if (rises.length < risesMin) return null;
    const [first = last] = rises;
    const pauseMs = Math.max(...rises.map(({ at }, index) => at - (rises[index - 1]?.at ?? at)));
    const now = this.#now();
    if (last.at - first.at < BURST_MS || now - last.at > Math.min(2 * pauseMs, RECURS_MS) + SAMPLE_MS) return null;
    const found = { counter, count: sumRises(rises), withinMs: Math.round(now - first.from) };
    // Healthy clients, and other consoles, try commands that their user may not run.
    return counter === "errorstat_NOPERM" ? { ...found, mayBeHarmless: true } : found;
  }

  #listRises(counter: string, [first, ...later]: readonly Reading[]): Rise[] {
    if (first === undefined) return [];
    const rises: Rise[] = [];
    let base = first;
    for (const [index, reading] of later.entries()) {
      const count = findIncrease(counter, base, reading, later[index + 1]?.ownBefore ?? this.#ownErrors);
      if (count > 0) rises.push({ from: (later[index - 1] ?? first).at, at: reading.at, count });
      // An increase that own errors may explain is carried over, but a deficit, as after a reset, is not.
      if (count > 0 || !(findIncrease(counter, base, reading, reading.ownBefore) >= 0)) base = reading;
    }
    return rises;
  }

  #sample(reading: Reading, info: string): void {
    const { at, ownBefore } = reading;
    if (at - (this.#samples.at(-1)?.at ?? Number.NEGATIVE_INFINITY) < SAMPLE_MS) return;
    const counts = [...RECURRING_COUNTERS, MOVED].map((counter) => [counter, getCount(reading, counter)] as const);
    // A command's rejections less its runs. Runs count extra, since the members are sampled at different times.
    for (const [, command = "", runs, rejections] of info.includes("cluster_enabled:1") ? info.matchAll(CALLS) : [])
      counts.push([command, Number(rejections) - 1.5 * Number(runs)]);
    // The earlier of two rises must stay for as long as the later one is reported, and so must the sample before it.
    const kept = this.#samples.filter((each) => at - each.at < 2.5 * RECURS_MS);
    this.#samples = [...kept, { at, counts: new Map(counts.filter(([, count]) => count !== 0)), ownBefore }];
  }

  #listRecent(): Reading[] {
    const now = this.#now();
    return this.#readings.filter(({ at }) => now - at < WINDOW_MS);
  }
}

function sumRises(rises: readonly Rise[]): number {
  return rises.reduce((sum, { count }) => sum + count, 0);
}

/** NaN if the counter may have been left out, rather than zero. */
function getCount({ counts }: Reading, counter: string): number {
  return counts.get(counter) ?? (counts.size === COUNTERS_MAX || counter === ALL_ERRORS ? Number.NaN : 0);
}

/**
 * The least that other clients have added between two readings.
 *
 * @param ownAfter the console's own errors until the following reading. The server may have counted one whose reply
 * arrives on another connection, after the reply to INFO.
 */
function findIncrease(counter: string, from: Reading, to: Reading, ownAfter: Counts): number {
  const own = (ownAfter.get(counter) ?? 0) - (from.ownBefore.get(counter) ?? 0);
  return getCount(to, counter) - getCount(from, counter) - own;
}

/** Beyond the limit, it keeps the highest counters. */
function parseCounters(info: string): Counts {
  const counts = Array.from(info.matchAll(COUNTER), ([, counter = "", count]) => [counter, Number(count)] as const);
  const unused = counts.some(([counter]) => counter === CODES_DISABLED) ? CODES_DISABLED : ALL_ERRORS;
  const used = counts.filter(([counter]) => counter !== unused);
  return new Map(used.sort((a, b) => b[1] - a[1]).slice(0, COUNTERS_MAX));
}

/** Adds up the counters of the members of a Redis Cluster. The highest comes first. */
export function sumRising(all: readonly RisingCounter[]): RisingCounter[] {
  const sums = new Map<string, RisingCounter>();
  for (const each of all) {
    const sum = sums.get(each.counter) ?? { ...each, count: 0 };
    sums.set(each.counter, {
      ...(sum.mayBeHarmless ? each : sum),
      count: sum.count + each.count,
      withinMs: Math.max(sum.withinMs, each.withinMs),
    });
  }
  return [...sums.values()].sort((a, b) => b.count - a.count);
}
