import { type KeyboardEvent, type PointerEvent, useState } from "react";
import { formatMoment, useZone } from "@/lib/web";
import type { TimeRange } from "./range";
import type { TimeScale } from "./time-axis";
import { useRange } from "./use-range";

/** A shorter drag is a click, pixels. */
const DRAG_PX_MIN = 6;
/** One press of an arrow key moves by this part of the range. */
const STEP = 0.01;

/** Lies over all lanes: a click or the arrow keys choose a moment, a drag chooses a new range. */
export function TimeCursor({ scale, label }: { readonly scale: TimeScale; readonly label: string }) {
  const { at, chooseMoment, chooseOwn } = useRange();
  const zone = useZone();
  const [drag, setDrag] = useState<TimeRange | null>(null);
  const { from, to } = scale;
  const lengthMs = to - from;
  const timeAt = ({ clientX, currentTarget }: PointerEvent) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    return Math.round(from + Math.min(1, Math.max(0, (clientX - left) / width)) * lengthMs);
  };
  const end = (event: PointerEvent) => {
    if (drag === null) return;
    setDrag(null);
    const last = timeAt(event);
    const isDrag = (Math.abs(last - drag.from) / lengthMs) * event.currentTarget.clientWidth >= DRAG_PX_MIN;
    if (isDrag) chooseOwn({ from: Math.min(drag.from, last), to: Math.max(drag.from, last) });
    else chooseMoment(last);
  };
  const now = at ?? to;
  const onKeyDown = (event: KeyboardEvent) => {
    const times: Readonly<Record<string, number>> = {
      ArrowLeft: now - STEP * lengthMs,
      ArrowRight: now + STEP * lengthMs,
      PageUp: now - 10 * STEP * lengthMs,
      PageDown: now + 10 * STEP * lengthMs,
      Home: from,
      End: to,
    };
    const next = times[event.key];
    if (next === undefined) return;
    event.preventDefault();
    chooseMoment(Math.round(Math.min(to, Math.max(from, next))));
  };
  const [first, last] = drag === null ? [0, 0] : [scale.shareOf(drag.from), scale.shareOf(drag.to)];
  return (
    <div
      role="slider"
      tabIndex={0}
      aria-label={label}
      aria-valuemin={from}
      aria-valuemax={to}
      aria-valuenow={now}
      aria-valuetext={formatMoment(now, zone, null)}
      className="absolute inset-0 cursor-crosshair touch-pan-y select-none"
      onKeyDown={onKeyDown}
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId);
        setDrag({ from: timeAt(event), to: timeAt(event) });
      }}
      onPointerMove={(event) => drag !== null && setDrag({ ...drag, to: timeAt(event) })}
      onPointerUp={end}
      onPointerCancel={() => setDrag(null)}
    >
      {drag !== null && (
        <span
          className="absolute inset-y-0 border-accent border-x bg-accent/20"
          style={{ left: `${Math.min(first, last)}%`, width: `${Math.abs(last - first)}%` }}
        />
      )}
      {at !== null && at >= from && at <= to && (
        <span className="absolute inset-y-0 w-0.5 -translate-x-1/2 bg-ink" style={{ left: `${scale.shareOf(at)}%` }} />
      )}
    </div>
  );
}
