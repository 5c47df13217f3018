import type { ReactNode } from "react";
import { escapeInvisible, formatDuration, type TraceMark, type TraceTimeline } from "@/lib/contract";
import { Bar, Lane, OVER_ALL_LANES } from "../../history/lane";
import { TimeAxis, timeScaleOf } from "../../history/time-axis";
import { useIsNarrow } from "../../ui/use-media";

const BAR = "inset-y-[24%] rounded-[2px]";
const SIGN = "top-1/2 -translate-1/2 w-3! text-center not-italic leading-none";

/** Bottom first. The shapes differ, so that color is not needed to tell them apart. A `sign` marks one moment. */
const LOOKS: Readonly<Record<TraceMark["kind"], { word: string; look: string; sign?: string }>> = {
  held: { word: "had a quorum", look: `${BAR} bg-bar` },
  may_have_held: { word: "may have held it", look: `${BAR} hatch border border-edge` },
  lost_keys: { word: "lost its keys", look: `${BAR} border border-bad border-dashed bg-bad-soft` },
  second_holder: { word: "second holder", look: "inset-y-[12%] rounded-[2px] bg-bad" },
  refused: { word: "refused", look: `${SIGN} text-mute`, sign: "|" },
  failed: { word: "failed", look: `${SIGN} font-bold text-risk`, sign: "!" },
  found_no_key: { word: "release found no key", look: `${SIGN} text-ink`, sign: "○" },
  deleted_keys: { word: "deleted another's keys", look: `${SIGN} font-bold text-bad`, sign: "✕" },
};

type Props = { readonly timeline: TraceTimeline; readonly startedAt: number; readonly isOneServer: boolean };

/** One lane per client. Hidden from screen readers: the answer and the table have the same. */
export function TraceLanes({ timeline: { from, until, lanes }, startedAt, isOneServer }: Props): ReactNode {
  const isNarrow = useIsNarrow();
  const shift = (span: { from: number; until: number }) => ({
    from: span.from - startedAt,
    until: span.until - startedAt,
  });
  const base = timeScaleOf({ from: Math.min(0, from - startedAt), to: until - startedAt }, "utc");
  const marks = (count: number) =>
    base.marks(count).map(({ at }) => ({ at, label: at > 0 ? formatDuration(at) : "0" }));
  const scale = { ...base, marks };
  const used = Object.entries(LOOKS).filter(([kind]) => lanes.some((lane) => lane.marks.some((m) => m.kind === kind)));
  return (
    <div aria-hidden data-lanes className="grid gap-1 [--label:6rem] [--note:0rem] md:[--label:12rem]">
      <div className="relative mr-2 pt-5">
        <div className={OVER_ALL_LANES}>
          <TimeAxis scale={scale} count={isNarrow ? 4 : 8} />
        </div>
        {lanes.map(({ label, marks: own }) => (
          <Lane
            key={label}
            label={
              <bdi title={label} className="font-semibold">
                {escapeInvisible(label)}
              </bdi>
            }
            className="h-7"
          >
            {used.flatMap(([kind, { look, sign }]) =>
              own
                .filter((mark) => mark.kind === kind)
                .map((mark) => (
                  <Bar key={`${kind} ${mark.from}`} scale={scale} span={shift(mark)} className={look}>
                    {sign}
                  </Bar>
                )),
            )}
          </Lane>
        ))}
      </div>
      <div className="flex flex-wrap gap-x-3 gap-y-0.5 text-[12px] text-mute md:pl-(--label)">
        {used.map(([kind, { word, look, sign }]) => (
          <span key={kind} className="flex items-center gap-1">
            <span className="relative size-4">
              <i className={`absolute ${sign ? "left-1/2" : "inset-x-0"} ${look}`}>{sign}</i>
            </span>
            {kind === "held" && isOneServer ? "held" : word}
          </span>
        ))}
      </div>
    </div>
  );
}
