import type { History } from "@/lib/contract";
import { type Loadable, useHistory, useServerTime, useZone } from "@/lib/web";
import { Bar } from "../history/lane";
import { QUORUM_LOOKS } from "../history/lanes";
import { rangeOf } from "../history/range";
import { quorumLook, spansOf } from "../history/spans";
import { timeScaleOf } from "../history/time-axis";
import { Link } from "../ui/link";

const STEP_MS = 30_000;

export function useLastHour(): Loadable<History> {
  const zone = useZone();
  const now = useServerTime((epochMs) => (epochMs === null ? null : Math.ceil(epochMs / STEP_MS) * STEP_MS));
  return useHistory(now === null ? null : rangeOf("1h", now, zone));
}

/** Whether locks could be acquired in the last hour. */
export function LastHour() {
  const zone = useZone();
  const { data: history } = useLastHour();
  if (history === undefined) return null;
  const scale = timeScaleOf(history, zone);
  return (
    <Link
      href="/history?range=1h"
      aria-label={`Last hour. ${history.summary}`}
      className="mb-1 flex min-h-6 items-center gap-3 text-mute hover:text-ink"
    >
      <span className="whitespace-nowrap">Last hour</span>
      <span aria-hidden className="hatch relative h-2 flex-1 overflow-x-clip rounded">
        {spansOf(history.quorum, history.to).map((span) => (
          <Bar key={span.from} scale={scale} span={span} className={QUORUM_LOOKS[quorumLook(span)]} />
        ))}
      </span>
      <span>now</span>
    </Link>
  );
}
