import { setTimeout as sleep } from "node:timers/promises";
import { FAMILY_MINUTES, type FamilyOf, type FamilySummary } from "@/lib/contract";
import { isDatabaseFailure, type Store } from "@/lib/database";
import { type Figures, findHoldMs, sumFigures } from "./figures";
import { readSteps, type Slice, STEPS_MS } from "./stats-rows";

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
/** The statistics are written at about this interval. */
const MINUTES_EVERY_MS = 5000;
/** A hold is counted up to this long after its end. */
const COUNTED_WITHIN_MS = 5000;
/** The current rate is the average of this time, if that had enough holds. */
const RATE_OVER_MS = 30_000;
const RATE_HOLDS_MIN = 5;
/** A shorter observation gives no rate. */
const OBSERVED_MS_MIN = 2000;
const READ_MS_MAX = 500;
/** After a longer pause between two counts, the console was not observing. */
const PAUSE_MS_MAX = 15_000;
const FIRST_ACQUIRES_MAX = 1000;

type FamilyTrend = Pick<
  FamilySummary,
  "perSecond" | "averagedOverMs" | "minutes" | "partial" | "estimated" | "typicalMs" | "lastHeldAt"
>;

interface Trends {
  readonly byFamily: ReadonlyMap<string, FamilyTrend>;
  /** The trend of a family without any ended hold. */
  readonly quiet: FamilyTrend;
  /** False if the statistics could not be read in the last minute, so that the trends come from memory alone. */
  readonly isStored: boolean;
}

interface Loaded {
  readonly at: number;
  readonly steps: readonly Slice[];
}

/**
 * How busy each family has been. Times are Unix time. There are three sources: the acquires of the last minute, in
 * memory; the stored statistics of the last `FAMILY_MINUTES` ("the minutes"); and those of the last day.
 *
 * A family's `perSecond` is the first of these that applies:
 * - Its rate over `RATE_OVER_MS`, if that time had `RATE_HOLDS_MIN` holds.
 * - Its average over the minutes, if the family is rare enough for so few recent holds to be normal.
 * - Its rate over the last minute, as after traffic has stopped; null until `RATE_OVER_MS` has been observed.
 */
export class FamilyTrends {
  readonly #store: Store;
  readonly #familyOf: FamilyOf;
  /** The number of acquires in the last minute, by second and pattern. */
  readonly #acquires = new Map<number, Map<string, number>>();
  /** The time of the first acquire seen for each pattern. The statistics have it only to the minute. */
  readonly #firstAcquires = new Map<string, number>();
  /** The families that had holds before the stored minutes began. A newer one is averaged only from its first hold. */
  #established: ReadonlySet<string> = new Set();
  #countedSince: number | null = null;
  #countedUntil = 0;
  #minutes: Loaded | null = null;
  #day: Loaded | null = null;
  #loading: Promise<void> | null = null;
  #stored: Trends | null = null;

  constructor(store: Store, familyOf: FamilyOf) {
    this.#store = store;
    this.#familyOf = familyOf;
  }

  /** Counts the acquires since the last call. Call it about once a second. */
  add(acquires: Iterable<{ readonly pattern: string; readonly at: number }>, now: number): void {
    if (now - this.#countedUntil > PAUSE_MS_MAX) {
      this.#countedSince = null;
      this.#acquires.clear();
    }
    this.#countedUntil = now;
    this.#countedSince = Math.min(now, this.#countedSince ?? now);
    for (const { pattern, at } of acquires) {
      if (!this.#firstAcquires.has(pattern) && this.#firstAcquires.size < FIRST_ACQUIRES_MAX)
        this.#firstAcquires.set(pattern, at);
      const second = Math.floor(at / 1000) * 1000;
      const counts = this.#acquires.getOrInsertComputed(second, () => new Map());
      counts.set(pattern, (counts.get(pattern) ?? 0) + 1);
    }
    for (const second of this.#acquires.keys()) if (Math.abs(now - second) > MINUTE_MS) this.#acquires.delete(second);
  }

  /** The trend of each family. It waits at most `READ_MS_MAX` for the database. */
  async read(now: number): Promise<Trends> {
    if (isDue(this.#minutes, now, MINUTES_EVERY_MS) && this.#loading === null) {
      this.#loading = this.#load(now).finally(() => {
        this.#loading = null;
      });
      await Promise.race([this.#loading, sleep(READ_MS_MAX, null, { ref: false })]);
    }
    const isStored = !isDue(this.#minutes, now, MINUTE_MS);
    const { byFamily, quiet } = (isStored && this.#stored) || this.#summarize([], [], now);
    const rates = this.#measureRates(now);
    const all = new Map<string, FamilyTrend>();
    for (const family of new Set([...byFamily.keys(), ...rates.keys()])) {
      const trend = byFamily.get(family) ?? quiet;
      const quietMinutes = trend.minutes.slice(trend.minutes.findLastIndex(Boolean) + 1).filter((rate) => rate === 0);
      const quietMs = Math.max(RATE_OVER_MS, quietMinutes.length * MINUTE_MS);
      // The average is used only if it predicts fewer than twice `RATE_HOLDS_MIN` holds for `quietMs`, a time that had
      // few or none. The factor 2000 is that 2 times 1000 ms per second.
      const isRare = (trend.perSecond ?? 0) * quietMs < 2000 * RATE_HOLDS_MIN;
      const countedMs = Math.min(MINUTE_MS, now - (this.#countedSince ?? now));
      const isCounted = countedMs >= RATE_OVER_MS;
      const { rate = null, inMinute = 0, lastAt = 0 } = rates.get(family) ?? {};
      const perSecond = rate ?? (isRare ? trend.perSecond : isCounted ? toRate(inMinute, countedMs) : null);
      const averagedOverMs = rate === null && isRare ? trend.averagedOverMs : undefined;
      all.set(family, {
        ...trend,
        perSecond,
        averagedOverMs,
        lastHeldAt: Math.max(lastAt, trend.lastHeldAt ?? 0) || null,
      });
    }
    return { byFamily: all, quiet, isStored };
  }

  async #load(now: number): Promise<void> {
    const read = async (overMs: number, stepMs: number): Promise<Loaded> => ({
      at: now,
      steps: await readSteps(this.#store, { from: now - overMs, to: now }, stepMs),
    });
    try {
      if (isDue(this.#day, now, MINUTE_MS)) this.#day = await read(DAY_MS, Math.max(...STEPS_MS));
      this.#minutes = await read((FAMILY_MINUTES - 1) * MINUTE_MS, MINUTE_MS);
      this.#stored = this.#summarize(this.#minutes.steps, this.#day?.steps ?? [], now);
    } catch (error) {
      if (!isDatabaseFailure(error)) throw error;
    }
  }

  #summarize(minutes: readonly Slice[], day: readonly Slice[], now: number): Trends {
    const group = (steps: readonly Slice[]) =>
      Map.groupBy(
        steps.flatMap(({ at, figures }) => Array.from(figures, ([pattern, each]) => ({ at, pattern, figures: each }))),
        ({ pattern }) => this.#familyOf(pattern),
      );
    const sum = (entries: readonly { readonly figures: Figures }[] = []): Figures =>
      sumFigures(entries.map(({ figures }) => figures));
    const [recent, earlier] = [group(minutes), group(day)];
    // The day and the minutes can be compared only when they were read together.
    if (this.#day?.at === now && day.length > 0)
      this.#established = new Set(
        [...earlier.keys()].filter((name) => sum(earlier.get(name)).holds > sum(recent.get(name)).holds),
      );
    const current = Math.floor(now / MINUTE_MS) * MINUTE_MS;
    const observed = Array.from({ length: FAMILY_MINUTES }, (_, index) => {
      const at = current - (FAMILY_MINUTES - 1 - index) * MINUTE_MS;
      const ms = minutes.find((step) => step.at === at)?.observedMs ?? 0;
      // The latest holds are not counted yet, which would distort a short time.
      return { at, ms: ms < (at === current ? MINUTE_MS / 2 : OBSERVED_MS_MIN) ? 0 : Math.min(MINUTE_MS, ms) };
    });
    const allObservedMs = sumObservedMs(minutes, 0, now);
    const toTrend = (family: string | null): FamilyTrend => {
      const own = (family !== null && recent.get(family)) || [];
      const [latest, all] = [sum(own), sum(family === null ? [] : earlier.get(family))];
      const countIn = (at: number): number => own.reduce((n, each) => n + (each.at === at ? each.figures.holds : 0), 0);
      // Holds are counted only once their family is confirmed. A single hold gives no interval to go by.
      const isNew = family !== null && latest.holds > 1 && !this.#established.has(family);
      const from = isNew ? this.#findCountStart(own) : 0;
      const observedMs = Math.max(sumObservedMs(minutes, from, now), Math.min(MINUTE_MS, allObservedMs));
      return {
        perSecond: observedMs < OBSERVED_MS_MIN ? null : toRate(latest.holds, observedMs),
        averagedOverMs:
          latest.holds > 0 && observedMs > MINUTE_MS ? MINUTE_MS * Math.round(observedMs / MINUTE_MS) : undefined,
        minutes: observed.map(({ at, ms }) => (ms === 0 || at + MINUTE_MS <= from ? null : toRate(countIn(at), ms))),
        partial: own.at(-1)?.figures.isPartial === true,
        estimated: latest.inferred + all.inferred > 0 || Boolean(latest.isAssumed ?? all.isAssumed),
        typicalMs: findHoldMs(latest).p50 ?? findHoldMs(all).p50,
        lastHeldAt: Math.max(latest.busyUntil, all.busyUntil) || null,
      };
    };
    const families = [...new Set([...recent.keys(), ...earlier.keys()])];
    return { byFamily: new Map(families.map((name) => [name, toTrend(name)])), quiet: toTrend(null), isStored: true };
  }

  /** When a new family's holds began to be counted. @param entries the minutes of that family */
  #findCountStart(entries: readonly { readonly at: number; readonly pattern: string }[]): number {
    return entries.reduce((start, { at, pattern }) => {
      const firstAt = this.#firstAcquires.get(pattern) ?? at;
      return Math.min(start, firstAt < at + MINUTE_MS ? Math.max(at, firstAt) : at);
    }, Number.POSITIVE_INFINITY);
  }

  /**
   * Each family's recent acquires, from memory. `rate` is per second, and null for a family with too few holds, whose
   * average over the stored minutes says more.
   */
  #measureRates(
    now: number,
  ): Map<string, { readonly rate: number | null; readonly inMinute: number; readonly lastAt: number }> {
    const until = Math.floor((now - COUNTED_WITHIN_MS) / 1000) * 1000;
    const from = Math.max(until - RATE_OVER_MS, Math.ceil((this.#countedSince ?? now) / 1000) * 1000);
    const byFamily = new Map<string, { holds: number; inMinute: number; firstAt: number; lastAt: number }>();
    for (const [second, counts] of this.#acquires) {
      for (const [pattern, count] of counts) {
        const family = this.#familyOf(pattern);
        const tally = byFamily.getOrInsert(family, { holds: 0, inMinute: 0, firstAt: second, lastAt: second });
        if (second >= from && second < until) tally.holds += count;
        tally.inMinute += count;
        tally.firstAt = Math.min(tally.firstAt, second);
        tally.lastAt = Math.max(tally.lastAt, second);
      }
    }
    return new Map(
      Array.from(byFamily, ([family, { holds, inMinute, firstAt, lastAt }]) => {
        // Traffic that has just begun is not averaged with the time before it.
        const overMs = until - Math.max(from, firstAt);
        return [
          family,
          { rate: holds < RATE_HOLDS_MIN || overMs < OBSERVED_MS_MIN ? null : toRate(holds, overMs), inMinute, lastAt },
        ];
      }),
    );
  }
}

function sumObservedMs(minutes: readonly Slice[], from: number, now: number): number {
  return minutes.reduce(
    (sum, { at, observedMs }) => sum + Math.max(0, Math.min(observedMs, Math.min(now, at + MINUTE_MS) - from)),
    0,
  );
}

function isDue(loaded: Loaded | null, now: number, everyMs: number): boolean {
  return loaded === null || Math.abs(now - loaded.at) >= everyMs;
}

function toRate(holds: number, overMs: number): number {
  return Number(((1000 * holds) / overMs).toPrecision(3));
}
