import clsx from "clsx";
import type { CSSProperties } from "react";
import { driftMs } from "@/lib/engine/core";
import { ageOf, useTicking } from "@/lib/web";

/** Half a percent is less than a pixel on most bars. */
const STEPS = 200;

type Looks = {
  /** Tailwind class of the colour. */
  readonly fill: string;
  /** Shades the last part, in which the clocks may differ. */
  readonly hasDrift?: boolean;
};

type Props = Looks & {
  /** Milliseconds left when it was read; null = no end. */
  readonly remainingMs: number | null;
  readonly takenAt: number | null;
  /** Time of a full bar, milliseconds; null = `remainingMs`. */
  readonly fullMs: number | null;
};

/** Remaining time as a bar. Hidden from screen readers, because the number is beside it. */
export function ValidityBar({ takenAt, ...bar }: Props) {
  const step = useTicking((now) => barStep(bar, ageOf({ takenAt }, now)));
  return <BarAt step={step} {...bar} />;
}

/** How far a bar is filled, in steps. @param ageMs since its times were read, milliseconds */
export function barStep({ remainingMs, fullMs }: Pick<Props, "remainingMs" | "fullMs">, ageMs: number): number {
  if (remainingMs === null) return STEPS;
  return Math.ceil((Math.max(0, remainingMs - ageMs) / wholeOf(remainingMs, fullMs)) * STEPS);
}

type BarProps = Looks & Pick<Props, "remainingMs" | "fullMs"> & { readonly step: number };

/** The bar at a step, for components with their own timer. */
export function BarAt({ step, remainingMs, fullMs, fill, hasDrift = false }: BarProps) {
  const full = wholeOf(remainingMs, fullMs);
  const isShaded = hasDrift && remainingMs !== null && step > 0;
  const drift = { "--drift": `${(driftMs(full) / full) * (STEPS / step) * 100}%` } as CSSProperties;
  return (
    <span aria-hidden className="block h-2 w-full min-w-20 overflow-hidden rounded-full bg-track">
      <span
        className={clsx("block h-full rounded-full", fill, remainingMs === null && "opacity-60", isShaded && "drift")}
        style={{ width: `${(step / STEPS) * 100}%`, ...(isShaded && drift) }}
      />
    </span>
  );
}

function wholeOf(remainingMs: number | null, fullMs: number | null): number {
  return Math.max(fullMs ?? 0, remainingMs ?? 0, 1);
}
