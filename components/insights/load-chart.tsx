import { scaleLinear } from "@visx/scale";
import type { ReactNode } from "react";
import { countOf, type Stats } from "@/lib/contract";
import { useZone } from "@/lib/web";
import { Bar } from "../history/lane";
import { spansOf } from "../history/spans";
import { TimeAxis, timeScaleOf } from "../history/time-axis";
import { TimeCursor } from "../history/time-cursor";
import { useRange } from "../history/use-range";
import { ClockTime } from "../ui/clock-time";
import { Duration } from "../ui/time-left";
import { Unknown } from "../ui/tooltip";
import { useIsNarrow } from "../ui/use-media";
import {
  buildChart,
  type Column,
  chooseUnit,
  formatPattern,
  METRICS,
  type MetricName,
  type Series,
  sum,
} from "./metrics";

/** Lightness, chroma and hue. Green, amber and red are reserved for states. */
const COLORS = ["0.55 0.17 265", "0.76 0.11 215", "0.62 0.16 335", "0.78 0.1 295", "0.52 0.08 215"];

/** By name, not by rank, so that two patterns keep their colors when one overtakes the other. */
function getColor({ pattern }: Series, all: readonly Series[]): string {
  if (pattern === null) return "var(--edge)";
  return `oklch(${COLORS[all.filter((other) => other.pattern !== null && other.pattern < pattern).length]})`;
}

/** Why a step has no value. Only waiters can be unknown for a step that was observed. */
const GAPS = {
  unobserved: { label: "not observed", look: "hatch" },
  unknown: { label: "waiters unknown", look: "bg-line" },
} as const;

function findGap({ values, isObserved }: Column): (typeof GAPS)[keyof typeof GAPS] | null {
  return values === null ? GAPS[isObserved ? "unknown" : "unobserved"] : null;
}

function describeUnknownWaits([first, ...others]: Stats["patterns"]): string {
  const more = others.length > 0 ? ` and ${countOf(others.length, "other family")}` : "";
  return `The wait for ${formatPattern(first?.pattern ?? "")}${more} is unknown: no hold has ended, or the clients do not report it.`;
}

/** One stacked column per step. The legend has the values of the whole range, or of the chosen step. */
export function LoadChart({ stats, metric }: { readonly stats: Stats; readonly metric: MetricName }): ReactNode {
  const { at } = useRange();
  const isNarrow = useIsNarrow();
  const { stepMs, to, patterns } = stats;
  const { series, columns } = buildChart(stats, metric);
  const scale = timeScaleOf({ from: columns[0]?.at ?? stats.from, to }, useZone());
  const highest = Math.max(0, ...columns.map(({ values }) => sum(values ?? [])));
  const unit = chooseUnit(METRICS[metric].units, highest);
  const height = scaleLinear({ domain: [0, highest / unit.size || 1], range: [0, 100] }).nice(3);
  const ticks = height.ticks(3).filter((tick) => metric !== "expired" || Number.isInteger(tick));
  const chosen = columns.find((column) => at !== null && column.at <= at && at < column.at + stepMs);
  const unknown = patterns.filter((pattern) => METRICS[metric].amount(pattern) === null);
  const gaps = columns.map(findGap);
  const isUnknown = unknown.length > 0 && unknown.length === patterns.length;
  return (
    <div className="grid gap-x-6 gap-y-2 lg:grid-cols-[minmax(0,1fr)_17rem]">
      <div className="relative ml-15 h-40">
        <div aria-hidden>
          <TimeAxis scale={scale} count={Math.min(isNarrow ? 3 : 8, Math.max(2, columns.length))} />
        </div>
        <div className="absolute inset-x-0 top-6 bottom-1">
          <div aria-hidden>
            {(series.length === 0 ? [] : ticks).map((tick) => (
              <span
                key={tick}
                className="absolute inset-x-0 border-line border-t"
                style={{ bottom: `${height(tick)}%` }}
              >
                <span className="absolute right-full -translate-y-1/2 whitespace-nowrap pr-1.5 text-[12px] text-mute tabular-nums">
                  {tick.toLocaleString("en-US", { notation: "compact", maximumSignificantDigits: 3 })}
                  {unit.suffix}
                </span>
              </span>
            ))}
            {/* One bar for adjacent steps, or the hatching would start again in each. */}
            {spansOf(
              columns.filter((_, index) => gaps[index] === null || gaps[index] !== gaps[index - 1]),
              to,
            ).map(({ from, until, at, values, isObserved }) =>
              values === null ? (
                <Bar
                  key={from}
                  scale={scale}
                  span={{ from, until }}
                  className={`inset-y-0 opacity-60 ${findGap({ at, values, isObserved })?.look}`}
                />
              ) : (
                <span
                  key={from}
                  className="absolute inset-y-0 flex flex-col-reverse"
                  style={{ left: `${scale.shareOf(from) + 8 / columns.length}%`, width: `${84 / columns.length}%` }}
                >
                  {series.map((each, index) => (
                    <i
                      key={each.pattern}
                      style={{
                        height: `${height((values[index] ?? 0) / unit.size)}%`,
                        background: getColor(each, series),
                      }}
                    />
                  ))}
                </span>
              ),
            )}
          </div>
          {series.length === 0 && (
            <p className="absolute inset-0 m-auto size-fit rounded bg-panel px-2 py-1 text-center text-mute">
              {isUnknown ? "Unknown: these locks' clients do not report that they wait" : METRICS[metric].none}
            </p>
          )}
          <TimeCursor scale={scale} label="Time in the chart" />
        </div>
      </div>
      <section aria-label="Legend" className="min-w-0 text-[13px]">
        <p className="text-mute">
          {chosen === undefined ? (
            <>
              {metric === "holds" ? "Average" : "Total"} since <ClockTime at={scale.from} />
            </>
          ) : (
            <>
              <Duration ms={stepMs} /> from <ClockTime at={chosen.at} />
            </>
          )}
        </p>
        <ul>
          {series.map((each, index) => {
            const value = chosen === undefined ? each.value : chosen.values?.[index];
            return (
              <li key={each.pattern} className="flex items-center gap-1.5">
                <i
                  aria-hidden
                  className="size-2.5 shrink-0 rounded-xs"
                  style={{ background: getColor(each, series) }}
                />
                <span title={each.name} className={each.pattern === null ? "truncate" : "truncate font-mono"}>
                  {each.name}
                </span>{" "}
                <span className="ml-auto tabular-nums">
                  {value === undefined ? <Unknown reason="Not measured in this step" /> : METRICS[metric].format(value)}
                </span>
              </li>
            );
          })}
          {Object.values(GAPS)
            .filter((gap) => gaps.includes(gap))
            .map(({ label, look }) => (
              <li key={label} className="flex items-center gap-1.5 text-mute">
                <i aria-hidden className={`size-2.5 ${look}`} />
                {label}
              </li>
            ))}
        </ul>
        {unknown.length > 0 && !isUnknown && <p className="wrap-anywhere text-mute">{describeUnknownWaits(unknown)}</p>}
      </section>
    </div>
  );
}
