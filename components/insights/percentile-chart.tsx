import { scaleLog } from "@visx/scale";
import type { ReactNode } from "react";
import { formatDuration, type PatternStats, type Stats } from "@/lib/contract";
import { useZone } from "@/lib/web";
import { TimeAxis, timeScaleOf } from "../history/time-axis";
import { TimeCursor } from "../history/time-cursor";
import { useRange } from "../history/use-range";
import { Unknown } from "../ui/tooltip";
import { useIsNarrow } from "../ui/use-media";
import { formatHoldTime } from "./pattern-facts";

const MARKS = [
  { name: "p99", look: "border-ink border-t-2" },
  { name: "p50", look: "border-accent border-t-4" },
] as const;
const TICKS_MS = [1, 10, 100, 1000, 10_000, 60_000, 600_000, 3_600_000, 86_400_000];

type Props = { readonly stats: Stats; readonly pattern: PatternStats };

/** The p50 and p99 of each step on a logarithmic scale, aligned with `LoadChart`. */
export function PercentileChart({ stats, pattern }: Props): ReactNode {
  const { at } = useRange();
  const isNarrow = useIsNarrow();
  const { stepMs, to } = stats;
  const from = stats.observed[0]?.at ?? stats.from;
  const scale = timeScaleOf({ from, to }, useZone());
  const marks = pattern.steps.flatMap((step) =>
    MARKS.flatMap((mark) => {
      const ms = step.holdMs?.[mark.name] ?? null;
      return ms === null || step.at < from ? [] : { ...mark, at: step.at, ms: Math.max(1, ms) };
    }),
  );
  if (marks.length === 0) return null;
  const times = marks.map(({ ms }) => ms);
  const low = TICKS_MS.findLast((ms) => ms <= Math.min(...times)) ?? 1;
  const high = TICKS_MS.find((ms) => ms > Math.max(...times)) ?? 2 * Math.max(...times);
  const height = scaleLog({ domain: [low, high], range: [0, 100] });
  const columns = (to - from) / stepMs;
  const isChosen = at !== null && from <= at && at < to;
  const shown = isChosen ? pattern.steps.find((step) => step.at <= at && at < step.at + stepMs) : pattern;
  return (
    <div className="grid gap-x-6 gap-y-2 lg:grid-cols-[minmax(0,1fr)_17rem]">
      <div className="relative ml-9 h-28">
        <div aria-hidden>
          <TimeAxis scale={scale} count={Math.min(isNarrow ? 3 : 8, Math.max(2, columns))} />
        </div>
        <div className="absolute inset-x-0 top-6 bottom-1">
          <div aria-hidden>
            {TICKS_MS.filter((ms) => low <= ms && ms <= high).map((ms) => (
              <span key={ms} className="absolute inset-x-0 border-line border-t" style={{ bottom: `${height(ms)}%` }}>
                <span className="absolute right-full -translate-y-1/2 whitespace-nowrap pr-1.5 text-[12px] text-mute">
                  {formatDuration(ms)}
                </span>
              </span>
            ))}
            {marks.map((mark) => (
              <i
                key={`${mark.name} ${mark.at}`}
                className={`absolute ${mark.look}`}
                style={{
                  left: `${scale.shareOf(mark.at) + 8 / columns}%`,
                  width: `${84 / columns}%`,
                  bottom: `${height(mark.ms)}%`,
                }}
              />
            ))}
          </div>
          <TimeCursor scale={scale} label="Time in the percentiles" />
        </div>
      </div>
      <section aria-label="Percentiles" className="text-[13px]">
        <p className="text-mute">Hold time in {isChosen ? "this step" : "the range"}</p>
        <ul>
          {MARKS.map(({ name, look }) => (
            <li key={name} className="flex items-center gap-1.5">
              <i aria-hidden className={`w-2.5 ${look}`} />
              {name}{" "}
              <span className="ml-auto tabular-nums">
                {formatHoldTime(shown?.holdMs?.[name] ?? null, pattern) ?? <Unknown reason="No hold was timed" />}
              </span>
            </li>
          ))}
        </ul>
      </section>
    </div>
  );
}
