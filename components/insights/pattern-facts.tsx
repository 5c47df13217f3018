import type { ReactNode } from "react";
import { escapeInvisible, type PatternStats } from "@/lib/contract";
import { Duration } from "../ui/time-left";
import { formatShare } from "./metrics";

const UNKNOWN = <span className="text-mute">unknown</span>;

function formatTime(ms: number | null): ReactNode {
  if (ms === null) return UNKNOWN;
  return ms === 0 ? "0s" : <Duration ms={ms} />;
}

/** A pattern's figures by their labels, for its row, its card and its page. */
export function getPatternFacts({ holds, expired, holdMs, ttlMs, waitMs, holders: [top] }: PatternStats) {
  // Not unknown: without an ended hold, there is nothing to measure.
  const ofHolds = (figure: ReactNode): ReactNode => (holds === 0 ? <span className="text-mute">–</span> : figure);
  return {
    Holds: holds.toLocaleString("en-US"),
    p50: ofHolds(formatTime(holdMs.p50)),
    p99: ofHolds(formatTime(holdMs.p99)),
    TTL: ofHolds(ttlMs === null ? "none" : formatTime(ttlMs)),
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
    "Top holder": top === undefined ? ofHolds(UNKNOWN) : <HolderShare holder={top} holds={holds} />,
  } satisfies Record<string, ReactNode>;
}

type ShareProps = { readonly holder: PatternStats["holders"][number]; readonly holds: number };

export function HolderShare({ holder, holds }: ShareProps): ReactNode {
  return (
    <span className="flex gap-1.5">
      <bdi title={holder.name} className="truncate">
        {escapeInvisible(holder.name)}
      </bdi>{" "}
      <span className="shrink-0 text-mute">{formatShare(holder.holds, holds)}</span>
    </span>
  );
}
