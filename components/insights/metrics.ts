import { formatDuration, OTHER_PATTERNS, type PatternStats, readableKey, type Stats } from "@/lib/contract";

export const METRIC_NAMES = ["waiting", "holds", "expired"] as const;
export type MetricName = (typeof METRIC_NAMES)[number];

interface Unit {
  readonly suffix: string;
  readonly size: number;
}

const TIME_UNITS: Metric["units"] = [
  { suffix: "h", size: 3_600_000 },
  { suffix: "m", size: 60_000 },
  { suffix: "s", size: 1000 },
  { suffix: "ms", size: 1 },
];
const RATE_UNITS: Metric["units"] = [
  { suffix: "/min", size: 1 },
  { suffix: "/h", size: 1 / 60 },
  { suffix: "/day", size: 1 / (24 * 60) },
];

export function chooseUnit(units: Metric["units"], value: number): Unit {
  return value === 0 ? units[0] : (units.find(({ size }) => value >= size) ?? units.at(-1) ?? units[0]);
}

interface Metric {
  readonly label: string;
  /** Of a pattern or one of its steps; null where it is unknown. */
  amount(counts: Pick<PatternStats, "holds" | "expired" | "waitMs">): number | null;
  /** The value in the chart. */
  value(amount: number, observedMs: number): number;
  /** A value with a unit that suits it. */
  format(value: number): string;
  /** For the chart's axis, largest first. The first that the highest value reaches is used, or else the last. */
  readonly units: readonly [Unit, ...Unit[]];
  /** Shown when every value is zero. */
  readonly none: string;
}

export const METRICS: Readonly<Record<MetricName, Metric>> = {
  waiting: {
    label: "Total wait",
    amount: ({ waitMs }) => waitMs,
    value: (waitMs) => waitMs,
    format: (waitMs) => (waitMs === 0 ? "0s" : formatDuration(waitMs)),
    units: TIME_UNITS,
    none: "No known waiters",
  },
  holds: {
    label: "Hold rate",
    amount: ({ holds }) => holds,
    value: (holds, observedMs) => (60_000 * holds) / observedMs,
    format: formatRate,
    units: RATE_UNITS,
    none: "No hold ended",
  },
  expired: {
    label: "Expired",
    amount: ({ expired }) => expired,
    value: (expired) => expired,
    format: (expired) => expired.toLocaleString("en-US"),
    units: [{ suffix: "", size: 1 }],
    none: "No hold expired",
  },
};

/** Highest first; unknown comes after zero. */
export function rankPatterns(patterns: readonly PatternStats[], name: MetricName): PatternStats[] {
  const { amount } = METRICS[name];
  return patterns.toSorted((a, b) => (amount(b) ?? -1) - (amount(a) ?? -1) || b.holds - a.holds);
}

export interface Series {
  readonly name: string;
  /** Null for the series that sums several patterns. */
  readonly pattern: string | null;
  /** Over the whole range. */
  readonly value: number;
}

export interface Column {
  readonly at: number;
  /** One for each series; null if the step was not observed, or its value is unknown. */
  readonly values: readonly number[] | null;
  readonly isObserved: boolean;
}

const SERIES_MAX = 5;

/** The leading patterns and the sum of the others, for each step from the first observed one. */
export function buildChart(stats: Stats, name: MetricName): { series: Series[]; columns: Column[] } {
  const { amount, value } = METRICS[name];
  const observed = new Map(stats.observed.filter(({ ms }) => ms > 0).map(({ at, ms }) => [at, ms]));
  const ranked = rankPatterns(stats.patterns, name).filter((pattern) => (amount(pattern) ?? 0) > 0);
  const leading = ranked.filter(({ pattern }) => pattern !== OTHER_PATTERNS).slice(0, SERIES_MAX);
  const rest = ranked.filter((pattern) => !leading.includes(pattern));
  const groups = [...leading.map((pattern) => [pattern]), ...(rest.length > 0 ? [rest] : [])];
  const sums = groups.map((group) => {
    const byStep = new Map<number, number>();
    for (const step of group.flatMap(({ steps }) => steps))
      byStep.set(step.at, (byStep.get(step.at) ?? 0) + (amount(step) ?? 0));
    return byStep;
  });
  const isKnown = new Map<number, boolean>();
  for (const step of stats.patterns.flatMap(({ steps }) => steps))
    isKnown.set(step.at, isKnown.get(step.at) === true || amount(step) !== null);
  const columns: Column[] = [];
  for (let at = Math.min(...observed.keys()); at < stats.to && stats.stepMs > 0; at += stats.stepMs) {
    const ms = isKnown.get(at) === false ? undefined : observed.get(at);
    const values = ms === undefined ? null : sums.map((byStep) => value(byStep.get(at) ?? 0, ms));
    columns.push({ at, values, isObserved: observed.has(at) });
  }
  const totalMs = Math.max(1, sum([...observed.values()]));
  const series = groups.map((group, index) => {
    const pattern = leading[index]?.pattern ?? null;
    const total = sum(group.map((each) => amount(each) ?? 0));
    return { name: formatPattern(pattern ?? OTHER_PATTERNS), pattern, value: value(total, totalMs) };
  });
  return { series, columns };
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

export function formatPattern(pattern: string): string {
  return pattern === OTHER_PATTERNS ? "Other families" : readableKey(pattern);
}

/** A small value keeps two digits, so that it does not read as zero. */
function formatRate(perMinute: number): string {
  const { suffix, size } = chooseUnit(RATE_UNITS, perMinute);
  const rate = perMinute / size;
  return (
    rate.toLocaleString("en-US", rate < 10 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 }) + suffix
  );
}

/** Rounds neither a few to 0% nor most to 100%. */
export function formatShare(part: number, whole: number): string {
  if (part >= whole) return part === 0 ? "0%" : "100%";
  const percent = (100 * part) / whole;
  return percent > 0 && percent < 1 ? "<1%" : `${Math.min(99, Math.round(percent))}%`;
}
