import clsx from "clsx";
import type { ReactNode } from "react";
import type { Span } from "./spans";
import type { TimeScale } from "./time-axis";

/** Widths of the columns beside the time axis. Everything that is drawn over all lanes uses them too. */
export const LANES_LOOK = "[--label:5rem] [--note:0rem] lg:[--label:8.5rem] lg:[--note:9rem]";
export const OVER_ALL_LANES = "absolute inset-y-0 right-(--note) left-(--label)";

type Props = {
  readonly label: ReactNode;
  /** What the lane shows, in a few words. */
  readonly note?: ReactNode;
  readonly className?: string;
  readonly children: ReactNode;
};

export function Lane({ label, note, className, children }: Props) {
  return (
    <div className="grid grid-cols-[var(--label)_minmax(0,1fr)_var(--note)] items-center">
      <span className="truncate pr-3 text-[12px] leading-4">{label}</span>
      <span className={clsx("relative block", className)}>{children}</span>
      <span className="truncate pl-4 text-[12px] leading-4 text-mute max-lg:hidden">{note}</span>
    </div>
  );
}

type BarProps = {
  readonly scale: TimeScale;
  readonly span: Span<object>;
  readonly className: string;
  readonly children?: ReactNode;
};

/** A part of a lane. A short one keeps a width that can be seen. */
export function Bar({ scale, span: { from, until }, className, children }: BarProps) {
  const left = scale.shareOf(from);
  return (
    <i
      className={clsx("absolute min-w-[3px]", className)}
      style={{ left: `${left}%`, width: `${scale.shareOf(until) - left}%` }}
    >
      {children}
    </i>
  );
}
