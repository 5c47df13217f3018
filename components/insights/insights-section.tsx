"use client";

import { ChartColumn } from "lucide-react";
import { useQueryStates } from "nuqs";
import type { ReactNode } from "react";
import { OTHER_PATTERNS, type Stats } from "@/lib/contract";
import { useStats } from "@/lib/web";
import { useRange, useRangeRequest } from "../history/use-range";
import { Fold } from "../locks/detail/fold";
import { BackLink } from "../ui/back-link";
import { ButtonLink } from "../ui/link";
import { RangePicker } from "../ui/range-picker";
import { WrappingName } from "../ui/resource-name";
import { Segments } from "../ui/segments";
import { EmptyState, Loaded } from "../ui/states";
import { Hint } from "../ui/tooltip";
import { LoadChart } from "./load-chart";
import { formatPattern, METRIC_NAMES, METRICS, type MetricName } from "./metrics";
import { getInsightsPath, INSIGHTS_PARAMETERS } from "./paths";
import { PatternDetails } from "./pattern-details";
import { PatternTable } from "./pattern-table";
import { PercentileChart } from "./percentile-chart";

const CARD = "rounded-xl border border-line bg-panel";
const METRIC_LABELS = Object.fromEntries(METRIC_NAMES.map((name) => [name, METRICS[name].label]));

/** Which locks cost time, and whether their TTLs fit: all patterns, or the one in the URL. */
export function InsightsSection(): ReactNode {
  const [{ by, pattern }] = useQueryStates(INSIGHTS_PARAMETERS);
  const { keepRange } = useRange();
  // A new key, so that the figures of one pattern are not shown as those of all while they load.
  return (
    <div key={pattern} className="grid grid-cols-1 gap-3">
      {pattern !== null && <BackLink href={keepRange(getInsightsPath({ by }))}>All families</BackLink>}
      <Insights pattern={pattern} />
    </div>
  );
}

function Insights({ pattern }: { readonly pattern: string | null }): ReactNode {
  // A relative range begins with the first observed step.
  const state = useStats(useRangeRequest(), pattern, useRange().custom === null);
  const isName = pattern !== null && pattern !== OTHER_PATTERNS;
  return (
    <>
      <div className="flex flex-wrap items-center gap-2">
        <h1 className="wrap-anywhere line-clamp-3 font-semibold text-[20px]">
          <span className={isName ? "font-mono" : undefined}>
            {pattern === null ? (
              "Insights"
            ) : (
              <WrappingName text={formatPattern(state.data?.patterns[0]?.pattern ?? pattern)} />
            )}
          </span>
        </h1>
        <span className="mr-auto flex">
          <Hint label="About the figures" text="~ marks an estimate. ≥ marks a figure that lacks some short holds." />
        </span>
        <RangePicker range={state.data ? { from: state.data.from, to: state.data.to } : null} />
      </div>
      <Loaded state={state} what="statistics" className="grid grid-cols-1 gap-3">
        {(stats) => (
          <>
            {stats.patterns.length === 0 ? <Empty stats={stats} /> : <Figures stats={stats} isOne={pattern !== null} />}
            <Fold label="What these figures leave out">
              <p className="max-w-prose text-[13px] text-mute">{stats.notes.join(" ")}</p>
            </Fold>
          </>
        )}
      </Loaded>
    </>
  );
}

function Figures({ stats, isOne }: { readonly stats: Stats; readonly isOne: boolean }): ReactNode {
  const [{ by }, setParameters] = useQueryStates(INSIGHTS_PARAMETERS);
  const { keepRange } = useRange();
  const { patterns } = stats;
  const metric = by ?? (patterns.some(({ waitMs }) => (waitMs ?? 0) > 0) ? "waiting" : "holds");
  const choose = (name: MetricName): void => void setParameters({ by: name });
  return (
    <>
      {isOne && patterns[0] !== undefined ? (
        <PatternDetails stats={patterns[0]} />
      ) : (
        <div className={`${CARD} md:px-1.5`}>
          <PatternTable
            patterns={patterns}
            metric={metric}
            onRank={choose}
            getPath={(pattern) => keepRange(getInsightsPath({ by, pattern }))}
          />
        </div>
      )}
      <section aria-label="Trend" className={`${CARD} grid grid-cols-1 gap-3 px-4 py-3`}>
        <div className="flex items-center justify-between gap-3">
          <Segments legend="Metric" labels={METRIC_LABELS} chosen={metric} onChoose={choose} />
          <Hint label="About the chart" text="Drag to zoom, or click for values." />
        </div>
        <LoadChart stats={stats} metric={metric} />
        {isOne && patterns[0] !== undefined && <PercentileChart stats={stats} pattern={patterns[0]} />}
      </section>
    </>
  );
}

function Empty({ stats }: { readonly stats: Stats }): ReactNode {
  return (
    <div className={CARD}>
      <EmptyState
        icon={<ChartColumn aria-hidden />}
        title={
          stats.deleted
            ? "Statistics of this range were deleted"
            : stats.observed.length === 0
              ? "Nothing recorded in this range"
              : "No holds in this range"
        }
        actions={<ButtonLink href="/discovery">Open Discovery</ButtonLink>}
      >
        Insights counts only the holds of confirmed locks, while a console runs.
      </EmptyState>
    </div>
  );
}
