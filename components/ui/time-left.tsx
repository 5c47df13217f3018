import type { ReactNode } from "react";
import { ageOf, formatCountdown, formatDuration, formatExactly, useTicking } from "@/lib/web";

type TimerProps = {
  readonly text: string;
  /** The value when it was read, for the title, milliseconds; null for none. */
  readonly exactMs?: number | null;
};

/** A time that runs. Screen readers do not announce it, since a `timer` is not a live region. */
export function Timer({ text, exactMs = null }: TimerProps) {
  const exact = exactMs === null ? undefined : `${formatExactly(exactMs)} at last update`;
  return (
    <span role="timer" aria-live="off" title={exact} className="whitespace-nowrap">
      {text}
    </span>
  );
}

type Props = {
  /** Milliseconds left when it was read; null = no end. */
  readonly remainingMs: number | null;
  /** Monotonic milliseconds when it was read. */
  readonly takenAt: number | null;
  /** Shown in front of the time. */
  readonly before?: string;
  /** Shown if `remainingMs` is null. */
  readonly never?: string;
  /** Shown when the time has run out. */
  readonly over?: string;
};

/** Counts down from the time that was read, without requests. It stops while the data is stale and in a hidden tab. */
export function TimeLeft({ remainingMs, takenAt, before = "", never = "no TTL", over = "0.0s" }: Props) {
  const text = useTicking((now) => {
    if (remainingMs === null) return never;
    const left = remainingMs - ageOf({ takenAt }, now);
    return before + (left > 0 ? formatCountdown(left) : over);
  });
  return <Timer text={text} exactMs={remainingMs} />;
}

export function markLowerBound(text: string, isLowerBound: boolean = true): string {
  return isLowerBound ? `≥ ${text}` : text;
}

type Bound = { readonly isLowerBound?: boolean | undefined };

/** Counts up. @param ageMs milliseconds at `takenAt` */
export function TimeSince({
  ageMs,
  takenAt,
  isLowerBound = false,
}: Bound & { readonly ageMs: number; readonly takenAt: number | null }) {
  const text = useTicking((now) => formatCountdown(ageMs + ageOf({ takenAt }, now)));
  return <Timer text={markLowerBound(text, isLowerBound)} exactMs={isLowerBound ? null : ageMs} />;
}

export function Duration({ ms, isLowerBound = false }: Bound & { readonly ms: number }): ReactNode {
  return <span className="whitespace-nowrap">{markLowerBound(formatDuration(ms), isLowerBound)}</span>;
}

/** Text from the server, without a line break inside a duration such as `9m 44s`. */
export function TextWithDurations({ children }: { readonly children: string }): ReactNode {
  return children.replace(/\b(\d+[dhm]) (?=\d+[hms]\b)/g, "$1\u00a0");
}
