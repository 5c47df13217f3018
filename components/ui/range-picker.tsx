import { ChevronLeft, ChevronRight, ZoomIn, ZoomOut } from "lucide-react";
import type { ReactNode } from "react";
import { type RangeName, type TimeRange, zoomed } from "../history/range";
import { rangeAround, useRange, useSteppedNow } from "../history/use-range";
import { Button } from "./button";
import { ClockTime } from "./clock-time";
import { Segments } from "./segments";
import { TimeForm } from "./time-form";

const LABELS: Readonly<Record<RangeName | "auto", string>> = {
  auto: "Auto",
  "5m": "5m",
  "1h": "1h",
  "8h": "8h",
  "24h": "24h",
  night: "Last night",
  "7d": "7d",
};
/** A range that follows the present is up to one refresh behind it. */
const PRESENT_MS = 20_000;

type Props = {
  /** The times on display; null while they load. */
  readonly range: TimeRange | null;
  /** The shortest range that zooming reaches. A minute by default. */
  readonly minMs?: number;
};

/** Shows a page's time range, and changes it in the URL. */
export function RangePicker({ range, minMs }: Props): ReactNode {
  const { name, choose } = useRange();
  return (
    <div className="relative flex flex-wrap items-center gap-1.5 max-sm:w-full">
      {range !== null && (
        <p className="mr-1 text-[13px] text-mute">
          <ClockTime at={range.from} /> to <ClockTime at={range.to} since={range.from} />
        </p>
      )}
      <Segments legend="Range" labels={LABELS} chosen={name} onChoose={choose} />
      {range !== null && <Adjustments range={range} minMs={minMs} />}
    </div>
  );
}

function Adjustments({ range, minMs }: Props & { readonly range: TimeRange }): ReactNode {
  const { name, at, chooseOwn } = useRange();
  const now = useSteppedNow() ?? Number.POSITIVE_INFINITY;
  const chooseTimes = ([from = 0, to = 0]: readonly number[]): string | undefined =>
    from < to ? void chooseOwn({ from, to }) : "The end must be after the start.";
  const goTo = ([moment = 0]: readonly number[]): string | undefined =>
    moment > now ? "This time is in the future." : void chooseOwn(rangeAround(moment), moment);
  const lengthMs = range.to - range.from;
  const endAt = (to: number): TimeRange => ({ from: Math.max(0, to - lengthMs), to });
  const endsNow = range.to >= now - (name === null ? 0 : PRESENT_MS);
  const moves = [
    { label: "Earlier", icon: ChevronLeft, target: endAt(range.from) },
    {
      label: "Later",
      icon: ChevronRight,
      target: endAt(Math.min(now, range.to + lengthMs)),
      disabledReason: endsNow ? "the range ends now" : null,
    },
    { label: "Zoom in", icon: ZoomIn, target: zoomed(range, at, 0.25, minMs) },
    { label: "Zoom out", icon: ZoomOut, target: zoomed(range, at, 4, minMs) },
  ];
  return (
    <>
      <TimeForm label="Custom range" times={{ From: range.from, To: range.to }} onChoose={chooseTimes} />
      <TimeForm label="Go to time" times={{ Time: at ?? range.to }} onChoose={goTo} />
      <div className="flex gap-0.5">
        {moves.map(({ label, icon: Icon, target, disabledReason }) => (
          <Button
            key={label}
            size="small"
            className="px-1.5!"
            aria-label={label}
            title={label}
            disabledReason={disabledReason}
            onClick={() => chooseOwn(target)}
          >
            <Icon aria-hidden className="size-4" />
          </Button>
        ))}
      </div>
    </>
  );
}
