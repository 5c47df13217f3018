import clsx from "clsx";
import { countAffected, type HistoryEvent, isPossibleOverlap, isServerEvent } from "@/lib/contract";
import { useIsNarrow } from "../ui/use-media";
import { getEventLook } from "./event-looks";
import type { TimeScale } from "./time-axis";

/** Markers that are closer than this share one place, per cent of the width. */
const NEAR = { wide: 4, narrow: 14 };

type Props = {
  /** Newest first. */
  readonly events: readonly HistoryEvent[];
  readonly scale: TimeScale;
};

/** Such an event gives its look to a shared marker. */
function isGrave(event: HistoryEvent): boolean {
  if (event.kind === "double_holder") return !isPossibleOverlap(event.incident);
  return event.kind === "outage" || (isServerEvent(event) && countAffected(event) > 0);
}

/** Events at their times. Those that are too close to each other are counted. */
export function Markers({ events, scale }: Props) {
  const near = useIsNarrow() ? NEAR.narrow : NEAR.wide;
  const places: { readonly share: number; event: HistoryEvent; count: number }[] = [];
  for (const event of events.toReversed()) {
    // Leaves room for the count at the right edge.
    const share = Math.min(scale.shareOf(event.at), 100 - near / 3);
    const last = places.at(-1);
    const count = event.kind === "more" ? event.count : 1;
    if (last === undefined || share - last.share >= near) places.push({ share, event, count });
    else {
      last.count += count;
      if (isGrave(event) && !isGrave(last.event)) last.event = event;
    }
  }
  return (
    <span className="relative block h-5">
      {places.map(({ share, event, count }) => {
        const { icon: Icon, color } = getEventLook(event);
        return (
          <span
            key={event.at}
            className={clsx(
              // Over the hatching of times that were not measured, and without keeping clicks from the timeline.
              "pointer-events-none absolute top-0 z-10 flex items-center whitespace-nowrap bg-panel text-[12px]",
              color,
            )}
            style={{ left: `${share}%` }}
          >
            <Icon className="-ml-2 size-4" />
            {count > 1 && <b className="mx-0.5 font-semibold">{count.toLocaleString("en-US")}</b>}
          </span>
        );
      })}
    </span>
  );
}
