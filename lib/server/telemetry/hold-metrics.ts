import { readableKey } from "@/lib/contract";
import { type Figures, findDurationBucket, listDurations } from "@/lib/history";
import type { Family, Series } from "./exposition";

const MS_PER_S = 1000;
/** From 4ms to 70 minutes. Powers of two are ends of the ranges in `Figures`, so each bucket's count is exact. */
const BUCKETS_MS = [2, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 16, 18, 20, 22].map((exponent) => 2 ** exponent);

type Sample = Omit<Series, "labels"> & Partial<Series>;

/** @param totals by pattern, since the console started; bounded in number, and no hold ever moves to another entry */
export function holdFamilies(totals: ReadonlyMap<string, Figures>): Family[] {
  const family = (name: string, type: Family["type"], help: string, read: (figures: Figures) => Sample[]): Family => ({
    name,
    type,
    help,
    series: [...totals].flatMap(([pattern, figures]) =>
      // A name may contain bytes that are not UTF-8, which Prometheus refuses.
      read(figures).map((sample) => ({ ...sample, labels: { pattern: readableKey(pattern), ...sample.labels } })),
    ),
  });
  return [
    family(
      "redlock_holds_total",
      "counter",
      "Holds of confirmed locks that have ended. The number of very short holds is an estimate.",
      ({ holds }) => [{ value: holds }],
    ),
    family("redlock_holds_expired_total", "counter", "Holds that expired without a release.", ({ expired }) => [
      { value: expired },
    ]),
    family(
      "redlock_wait_seconds_total",
      "counter",
      "Total time that processes were seen waiting for these locks; absent if unknown.",
      ({ waitMs }) => toSeconds(waitMs),
    ),
    family("redlock_hold_seconds", "histogram", "Holds whose start and end were observed, by duration.", toHistogram),
    family(
      "redlock_ttl_seconds",
      "gauge",
      "The most common TTL of these locks; absent if no TTL is known.",
      ({ ttls }) => toSeconds(ttls.toSorted((a, b) => b[1] - a[1])[0]?.[0] ?? null),
    ),
  ];
}

function toSeconds(ms: number | null): Sample[] {
  return ms === null ? [] : [{ value: ms / MS_PER_S }];
}

function toHistogram(figures: Figures): Sample[] {
  const durations = listDurations(figures);
  const countUpTo = (ms: number): number =>
    durations.reduce((sum, [range, count]) => (range <= findDurationBucket(ms) ? sum + count : sum), 0);
  const count = countUpTo(Number.POSITIVE_INFINITY);
  return [
    ...BUCKETS_MS.map((ms) => ({ suffix: "_bucket", labels: { le: `${ms / MS_PER_S}` }, value: countUpTo(ms) })),
    { suffix: "_bucket", labels: { le: "+Inf" }, value: count },
    { suffix: "_sum", value: figures.heldMs / MS_PER_S },
    { suffix: "_count", value: count },
  ];
}
