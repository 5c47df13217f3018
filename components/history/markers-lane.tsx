import clsx from "clsx";
import type { HistoryEvent } from "@/lib/api/contract";
import { getEventLook } from "./event-looks";
import { Lane } from "./lane";
import type { TimeScale } from "./time-axis";

/** Markers that are closer than this share one place, per cent of the width. */
const NEAR = 2.5;
/** Behind this, a count would cover the sum beside the lane, so it stands before its icon. */
const NEAR_END = 100 - NEAR;

type Props = {
  readonly label: string;
  /** Newest first. */
  readonly events: readonly HistoryEvent[];
  readonly scale: TimeScale;
};

/** Events at their times. Those that are too close to each other are counted. */
export function MarkersLane({ label, events, scale }: Props) {
  const places: { readonly share: number; readonly event: HistoryEvent; count: number }[] = [];
  for (const event of events.toReversed()) {
    const share = scale.shareOf(event.at);
    const last = places.at(-1);
    const count = event.kind === "more" ? event.count : 1;
    if (last !== undefined && share - last.share < NEAR) last.count += count;
    else places.push({ share, event, count });
  }
  return (
    <Lane
      label={<b className="font-semibold">{label}</b>}
      note={events.length === 0 ? "none" : places.reduce((sum, { count }) => sum + count, 0).toLocaleString("en-US")}
      className="h-5 border-line border-b"
    >
      {places.map(({ share, event, count }) => {
        const { icon: Icon, color } = getEventLook(event);
        const isAtEnd = share > NEAR_END;
        return (
          <span
            key={event.at}
            className={clsx(
              // Over the hatching of times that were not measured, and without keeping clicks from the timeline.
              "pointer-events-none absolute top-0 z-10 flex items-center whitespace-nowrap bg-panel text-[12px]",
              color,
              isAtEnd && "flex-row-reverse",
            )}
            style={isAtEnd ? { right: 0 } : { left: `${share}%` }}
          >
            <Icon className={clsx("size-4", !isAtEnd && "-ml-2")} />
            {count > 1 && <b className="mx-0.5 font-semibold">{count.toLocaleString("en-US")}</b>}
          </span>
        );
      })}
    </Lane>
  );
}
