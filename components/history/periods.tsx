import clsx from "clsx";
import type { HistoryEvent } from "@/lib/contract";
import { useIsNarrow } from "../ui/use-media";
import { eventWords } from "./event-looks";
import { Bar } from "./lane";
import type { TimeScale } from "./time-axis";

type Period = Extract<HistoryEvent, { readonly kind: "stuck" | "ttl" }>;

/** Room for a caption, percent of the width. */
const CAPTION = { wide: 45, narrow: 100 };
/** Periods that do not fit in these rows share one more, without captions. */
const ROWS_MAX = 3;
/** Hollow, unlike the solid bars of failed nodes. */
const OUTLINES = { warning: "border-risk bg-risk-soft", critical: "border-bad bg-bad-soft" } as const;

interface Placed {
  readonly period: Period;
  /** The part of the row that the bar and its caption take, percent. */
  readonly left: number;
  readonly right: number;
  /** Near the right edge, a caption ends with its bar. */
  readonly isEndAligned: boolean;
}

/** The longest periods get their places first. */
function placePeriods(periods: readonly Period[], scale: TimeScale, caption: number) {
  const lengthOf = ({ at, until }: Period): number => (until ?? scale.to) - at;
  const rows: Placed[][] = Array.from({ length: ROWS_MAX }, () => []);
  const rest: Period[] = [];
  for (const period of periods.toSorted((a, b) => lengthOf(b) - lengthOf(a))) {
    const [start, end] = [scale.shareOf(period.at), scale.shareOf(period.until ?? scale.to)];
    const isEndAligned = start + caption > 100 && end > 100 - start;
    const left = isEndAligned ? Math.max(0, Math.min(start, end - caption)) : start;
    const right = isEndAligned ? end : Math.min(100, Math.max(end, start + caption));
    const row = rows.find((taken) => taken.every((other) => other.right < left || right < other.left));
    if (row === undefined) rest.push(period);
    else row.push({ period, left, right, isEndAligned });
  }
  return { rows: rows.filter((row) => row.length > 0), rest };
}

type Props = { readonly periods: readonly Period[]; readonly scale: TimeScale };

/** Periods in which locks had a problem, as bars that name the lock and its holder. Nothing without any. */
export function Periods({ periods, scale }: Props) {
  const { rows, rest } = placePeriods(periods, scale, useIsNarrow() ? CAPTION.narrow : CAPTION.wide);
  const drawBar = (period: Period) => (
    <Bar
      key={keyOf(period)}
      scale={scale}
      span={{ from: period.at, until: period.until ?? scale.to }}
      className={clsx("bottom-0 h-2 rounded-full border-2", OUTLINES[period.severity])}
    />
  );
  return (
    <span className="block text-[12px] leading-4">
      {rows.map((row) => (
        <span key={row.map(({ period }) => keyOf(period)).join()} className="relative block h-7">
          {row.map(({ period }) => drawBar(period))}
          {row.map((placed) => (
            <Caption key={keyOf(placed.period)} {...placed} />
          ))}
        </span>
      ))}
      {rest.length > 0 && (
        <span className="relative block h-7 pt-1 text-mute">
          <span className="pointer-events-none relative z-10 bg-panel">
            {rest.length.toLocaleString("en-US")} more: zoom in for names
          </span>
          {rest.map(drawBar)}
        </span>
      )}
    </span>
  );
}

function Caption({ period, left, right, isEndAligned }: Placed) {
  const { client } = period;
  return (
    <span
      // Over the hatching of times that were not measured, and without keeping clicks from the timeline.
      className={clsx("pointer-events-none absolute top-1 z-10 truncate *:bg-panel", isEndAligned && "text-right")}
      style={{ left: `${left}%`, width: `${right - left}%` }}
    >
      <span className="text-mute">{period.kind === "stuck" ? "Stuck" : "TTL issue"}: </span>
      <bdi className="font-mono">{eventWords(period).subject}</bdi>
      {client !== undefined && (
        <span className="text-mute">
          {" "}
          held by <bdi>{client.name}</bdi> <span className="max-md:hidden">on {client.host}</span>
        </span>
      )}
    </span>
  );
}

function keyOf({ at, until, name, evidence }: Period): string {
  return `${at} ${until} ${name} ${evidence.join()}`;
}
