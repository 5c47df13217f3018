import clsx from "clsx";
import type { ReactNode } from "react";
import { formatDuration, type PatternStats } from "@/lib/contract";
import { Unknown } from "../ui/tooltip";

/** A range of durations ends this factor above its start. */
const GROWTH = 2 ** (1 / 8);
/** Equal bins up to the TTL. More would be narrower than the ranges of durations near it. */
const BINS = 12;
/** Renewed holds: up to 2, 4 and 8 times the TTL, and longer. */
const BINS_BEYOND = 4;

export interface Bin {
  readonly fromMs: number;
  /** Null for the open last bin. */
  readonly toMs: number | null;
  readonly holds: number;
}

/** The TTL has the same place in every row. Without one, the bins reach to the longest hold. */
export function binDurations({ durations, ttlMs }: Pick<PatternStats, "durations" | "ttlMs">): Bin[] {
  const fullMs = ttlMs || (durations.at(-1)?.upToMs ?? 1);
  const ends = [
    ...Array.from({ length: BINS }, (_, index) => (fullMs * (index + 1)) / BINS),
    ...(ttlMs ? [...Array.from({ length: BINS_BEYOND - 1 }, (_, index) => fullMs * 2 ** (index + 1)), null] : []),
  ];
  const bins = ends.map((toMs, index) => ({ fromMs: ends[index - 1] ?? 0, toMs, holds: 0 }));
  for (const { upToMs, holds } of durations) {
    // By the start of the range, so that a hold that expired at its TTL is not drawn beyond it.
    const bin = bins.find(({ toMs }) => toMs === null || upToMs / GROWTH <= toMs);
    if (bin !== undefined) bin.holds += holds;
  }
  return bins;
}

function describeBin({ fromMs, toMs, holds }: Bin): string {
  const times =
    toMs === null ? `over ${formatDuration(fromMs)}` : `${formatDuration(fromMs)} to ${formatDuration(toMs)}`;
  return `${times}: ${holds.toLocaleString("en-US")}`;
}

type Props = { readonly stats: PatternStats; readonly isLarge?: boolean };

/** A histogram of hold times, with a line at the TTL. */
export function HoldTimes({ stats, isLarge = false }: Props): ReactNode {
  const bins = binDurations(stats);
  const most = Math.max(...bins.map(({ holds }) => holds));
  if (most === 0) return <Unknown reason={stats.holds === 0 ? "No hold has ended" : "No hold was timed"} />;
  const ttlAt = `${(100 * BINS) / bins.length}%`;
  const fullMs = bins[BINS - 1]?.toMs ?? 0;
  return (
    <span
      role="img"
      aria-label={`Holds by duration. ${bins
        .filter(({ holds }) => holds > 0)
        .map(describeBin)
        .join("; ")}`}
      className={clsx(
        "relative flex items-end gap-px border-edge border-b",
        isLarge ? "mb-5 h-24" : "h-6 w-36 shrink-0",
      )}
    >
      {bins.map((bin, index) => (
        <span key={bin.fromMs} title={describeBin(bin)} className="flex h-full flex-1 items-end">
          {bin.holds > 0 && (
            <i
              className={clsx("min-h-0.5 w-full", index === BINS - 1 && stats.expired > 0 ? "bg-risk" : "bg-bar")}
              style={{ height: `${(100 * bin.holds) / most}%` }}
            />
          )}
        </span>
      ))}
      {bins.length > BINS && <i className="absolute -inset-y-0.5 border-ink border-l" style={{ left: ttlAt }} />}
      {isLarge && (
        <span className="absolute inset-x-0 top-full flex justify-between pt-0.5 text-[12px] text-mute">
          <span>0</span>
          {bins.length > BINS && (
            <span
              className="absolute -translate-x-1/2 whitespace-nowrap font-semibold text-ink"
              style={{ left: ttlAt }}
            >
              TTL {formatDuration(fullMs)}
            </span>
          )}
          <span>{bins.length > BINS ? "longer" : formatDuration(fullMs)}</span>
        </span>
      )}
    </span>
  );
}
