import { scaleLinear } from "@visx/scale";
import { LinePath } from "@visx/shape";
import type { HoldTrend as Trend } from "@/lib/contract";
import { formatDuration, useHoldTimes, useZone } from "@/lib/web";
import { timeScaleOf } from "../../history/time-axis";
import { ClockTime } from "../../ui/clock-time";
import { Panel } from "../../ui/panel";
import { Duration } from "../../ui/time-left";

const HEIGHT = 100;
/** With fewer points there is no trend. */
const POINTS_MIN = 2;

/** How long locks with similar names were held in the last days. @param id of the lock */
export function HoldTrend({ id }: { readonly id: string }) {
  const trend = useHoldTimes(id);
  if (trend === null || trend.times.length < POINTS_MIN) return null;
  return (
    <Panel title={`Hold times of ${trend.name}`}>
      <Lines times={trend.times} />
    </Panel>
  );
}

function Lines({ times }: Pick<Trend, "times">) {
  const [first, last] = [times[0]?.at ?? 0, times.at(-1)?.at ?? 0];
  const { shareOf } = timeScaleOf({ from: first, to: last }, useZone());
  const longest = Math.max(1, ...times.map(({ p99 }) => p99));
  const height = scaleLinear({ domain: [0, longest], range: [HEIGHT, 0] });
  const holds = times.reduce((sum, each) => sum + each.holds, 0);
  const now = times.at(-1);
  return (
    <>
      <svg
        viewBox={`0 0 100 ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`p50 from ${formatDuration(times[0]?.p50 ?? 0)} to ${formatDuration(now?.p50 ?? 0)}, highest p99 ${formatDuration(longest)}`}
        className="h-24 w-full fill-none"
      >
        {(["p99", "p50"] as const).map((name) => (
          <LinePath
            key={name}
            data={[...times]}
            x={({ at }) => shareOf(at)}
            y={(each) => height(each[name])}
            vectorEffect="non-scaling-stroke"
            className={name === "p50" ? "stroke-2 stroke-ink" : "stroke-1 stroke-edge"}
          />
        ))}
      </svg>
      <p className="flex flex-wrap justify-between gap-x-4 text-[13px] text-mute">
        <ClockTime at={first} />
        <span>
          {holds.toLocaleString("en-US")} holds · p50 (thick), p99 (thin) · highest p99 <Duration ms={longest} />
        </span>
        <ClockTime at={last} />
      </p>
    </>
  );
}
