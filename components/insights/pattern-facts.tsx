import type { ReactNode } from "react";
import { escapeInvisible, type PatternStats } from "@/lib/contract";
import { Duration } from "../ui/time-left";
import { formatShare } from "./metrics";

const UNKNOWN = <span className="text-mute">unknown</span>;
const NO_HOLDS = <span className="text-mute">–</span>;

export function isKnown(fact: ReactNode): boolean {
  return fact !== UNKNOWN && fact !== NO_HOLDS;
}

function formatTime(ms: number | null): ReactNode {
  if (ms === null) return UNKNOWN;
  return ms === 0 ? "0s" : <Duration ms={ms} />;
}

export function formatHoldTime(ms: number | null, { estimated }: PatternStats): ReactNode {
  return estimated && ms !== null ? <span title="Estimated">~{formatTime(ms)}</span> : formatTime(ms);
}

function formatBusy({ busyShare, saturated, estimated, partial }: PatternStats): ReactNode {
  if (busyShare === null || (partial && busyShare < 0.01)) return UNKNOWN;
  const share = `${partial ? "≥" : estimated && busyShare >= 0.01 ? "~" : ""}${formatShare(busyShare, 1)}`;
  return (
    <span title="Share of the observed time for which the busiest lock was held">
      {saturated ? <b className="font-semibold text-risk">{share} saturated</b> : share}
    </span>
  );
}

/** A pattern's figures by their labels, for its row, its card and its page. */
export function getPatternFacts(stats: PatternStats) {
  const { holds, expired, holdMs, ttlMs, waitMs, estimated, partial, holders } = stats;
  const [top] = holders;
  const count = holds.toLocaleString("en-US");
  // Not unknown: without an ended hold, there is nothing to measure.
  const ofHolds = (figure: ReactNode): ReactNode => (holds === 0 ? NO_HOLDS : figure);
  return {
    Holds: `${partial ? "≥" : estimated ? "~" : ""}${count}`,
    p50: ofHolds(formatHoldTime(holdMs.p50, stats)),
    p99: ofHolds(formatHoldTime(holdMs.p99, stats)),
    // Tracking messages do not show a TTL, and a late reading shows only a bound.
    TTL: ofHolds(ttlMs === null && !estimated && expired === 0 ? "none or unknown" : formatTime(ttlMs)),
    Expired:
      expired === 0 ? (
        ofHolds(<span className="text-mute">0%</span>)
      ) : (
        <>
          <b className="font-semibold text-risk">{formatShare(expired, holds)}</b>{" "}
          <span className="text-mute">({expired.toLocaleString("en-US")})</span>
        </>
      ),
    Waiting: formatTime(waitMs),
    Busy: formatBusy(stats),
    "Top holder": top === undefined ? ofHolds(UNKNOWN) : <HolderTime holder={top} />,
  } satisfies Record<string, ReactNode>;
}

export function HolderTime({ holder }: { readonly holder: PatternStats["holders"][number] }): ReactNode {
  return (
    <span className="flex gap-1.5">
      <bdi title={holder.name} className="truncate">
        {escapeInvisible(holder.name)}
      </bdi>{" "}
      <span className="shrink-0 text-mute">{formatTime(holder.heldMs)}</span>
    </span>
  );
}
