import type { Zone } from "@/lib/web";

/** Epoch milliseconds. */
export interface TimeRange {
  readonly from: number;
  readonly to: number;
}

export const RANGES = ["5m", "1h", "8h", "24h", "night", "7d"] as const;
export type RangeName = (typeof RANGES)[number];

const HOUR_MS = 60 * 60 * 1000;
const LENGTHS_MS = { "5m": 300_000, "1h": HOUR_MS, "8h": 8 * HOUR_MS, "24h": 24 * HOUR_MS, "7d": 7 * 24 * HOUR_MS };
/** Measurements are ten seconds apart. */
const RANGE_MS_MIN = 60_000;
const NIGHT_BEGINS = 22;
const NIGHT_ENDS = 6;

/** The range of a button. @param now epoch milliseconds */
export function rangeOf(name: RangeName, now: number, zone: Zone): TimeRange {
  if (name !== "night") return { from: now - LENGTHS_MS[name], to: now };
  return { from: hourOfDay(now, -1, NIGHT_BEGINS, zone), to: Math.min(now, hourOfDay(now, 0, NIGHT_ENDS, zone)) };
}

/** A range that is `factor` times as long, around a moment or the middle. */
export function zoomed(
  { from, to }: TimeRange,
  at: number | null,
  factor: number,
  minMs: number = RANGE_MS_MIN,
): TimeRange {
  const lengthMs = Math.max(minMs, (to - from) * factor);
  const middle = at !== null && at >= from && at <= to ? at : (from + to) / 2;
  return { from: Math.max(0, Math.round(middle - lengthMs / 2)), to: Math.round(middle + lengthMs / 2) };
}

/** An hour of today, or of the day so many days later. */
function hourOfDay(now: number, days: number, hour: number, zone: Zone): number {
  const today = new Date(now);
  return zone === "utc"
    ? Date.UTC(today.getUTCFullYear(), today.getUTCMonth(), today.getUTCDate() + days, hour)
    : new Date(today.getFullYear(), today.getMonth(), today.getDate() + days, hour).getTime();
}
