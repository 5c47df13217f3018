import type { ReactNode } from "react";
import { ageOf, useTicking } from "@/lib/web";

/** Half a percent is less than a pixel on most bars. */
const STEPS = 200;

type Props = {
  /** Milliseconds left when it was read; null = no end. */
  readonly remainingMs: number | null;
  readonly takenAt: number | null;
  /** Time of a full bar, milliseconds; null = `remainingMs`. */
  readonly fullMs: number | null;
};

/** Remaining time as a bar. Hidden from screen readers, because the number is beside it. */
export function ValidityBar({ takenAt, ...bar }: Props) {
  const step = useTicking((now) => barStep(bar, ageOf({ takenAt }, now)));
  return <BarAt step={step} />;
}

/** How far a bar is filled, in steps. @param ageMs since its times were read, milliseconds */
export function barStep({ remainingMs, fullMs }: Pick<Props, "remainingMs" | "fullMs">, ageMs: number): number {
  if (remainingMs === null) return 0;
  return Math.ceil((Math.max(0, remainingMs - ageMs) / wholeOf(remainingMs, fullMs)) * STEPS);
}

/** The bar at a step, for components with their own timer. */
export function BarAt({ step }: { readonly step: number }): ReactNode {
  return (
    <span aria-hidden className="block h-1.5 w-full overflow-hidden rounded-full bg-track">
      <span className="block h-full rounded-full bg-bar" style={{ width: `${(step / STEPS) * 100}%` }} />
    </span>
  );
}

function wholeOf(remainingMs: number | null, fullMs: number | null): number {
  return Math.max(fullMs ?? 0, remainingMs ?? 0, 1);
}
