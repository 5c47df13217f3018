import { timeTicks, utcTicks } from "d3-time";
import { formatMark, type Zone } from "@/lib/web";
import type { TimeRange } from "./range";

/** Positions on the time axis, as percentages of its width. */
export interface TimeScale extends TimeRange {
  shareOf(at: number): number;
  /** Round times in the zone, and their labels. */
  marks(count: number): readonly { readonly at: number; readonly label: string }[];
}

export function timeScaleOf({ from, to }: TimeRange, zone: Zone): TimeScale {
  const ticks = zone === "utc" ? utcTicks : timeTicks;
  return {
    from,
    to,
    shareOf: (at) => (from === to ? 50 : 100 * Math.min(1, Math.max(0, (at - from) / (to - from)))),
    marks(count) {
      const times = ticks(new Date(from), new Date(to), count).map((time) => time.getTime());
      const stepMs = (times[1] ?? to) - (times[0] ?? from);
      return times.map((at) => ({ at, label: formatMark(at, zone, stepMs) }));
    },
  };
}

/** The labels, with a line through all lanes below each. */
export function TimeAxis({ scale, count }: { readonly scale: TimeScale; readonly count: number }) {
  // The scale may return more marks than requested, and a label at the right end would widen a narrow page.
  const marks = scale.marks(count).filter(({ at }) => scale.shareOf(at) <= 94);
  const every = Math.ceil(marks.length / count);
  return marks
    .filter((_, index) => index % every === 0)
    .map(({ at, label }) => (
      <span key={at} className="absolute inset-y-0 border-line border-l" style={{ left: `${scale.shareOf(at)}%` }}>
        <span className="absolute -top-0.5 left-0 -translate-x-1/2 whitespace-nowrap bg-panel px-1 text-[12px] text-mute tabular-nums">
          {label}
        </span>
      </span>
    ));
}
