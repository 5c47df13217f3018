import { type LockState, seenForMs } from "@/lib/contract";
import { ageOf, formatCountdown, type Timed, useTicking } from "@/lib/web";
import { barStep } from "./validity-bar";

/** Parts of a row that change with time. */
export interface RowTimes {
  readonly heldFor: string;
  readonly barStep: number;
  /** Until others can acquire it. */
  readonly freeIn: string;
  readonly seenFor: string;
}

/** The times of a row. The component renders again only if one of the texts changes. */
export function useRowTimes(lock: Timed<LockState>): RowTimes {
  const texts = useTicking((now) => {
    const { heldForAtLeastMs: remainingMs, freeFromMs, fullMs } = lock;
    const ageMs = ageOf(lock, now);
    const step = barStep({ remainingMs, fullMs }, ageMs);
    const seenFor = formatCountdown(seenForMs(lock) + ageMs);
    return [leftText(remainingMs, ageMs), step, leftText(freeFromMs, ageMs), seenFor].join("|");
  });
  const [heldFor = "", step = "", freeIn = "", seenFor = ""] = texts.split("|");
  return { heldFor, barStep: Number(step), freeIn, seenFor };
}

/** `elapsed` until the next update, since the client may have extended the lock. */
function leftText(remainingMs: number | null, ageMs: number): string {
  if (remainingMs === null) return "no TTL";
  return remainingMs > ageMs ? formatCountdown(remainingMs - ageMs) : "elapsed";
}
