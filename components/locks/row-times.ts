import { type LockState, seenForMs } from "@/lib/contract";
import { ageOf, formatCountdown, type Timed, useTicking } from "@/lib/web";
import { barStep } from "./validity-bar";

/** Parts of a row that change with time. */
export interface RowTimes {
  readonly heldFor: string;
  readonly barStep: number;
  /** Until others can acquire it. */
  readonly freeIn: string;
}

/** All rows change in the same frame, once a second. */
const STEP_MS = 1000;

/** The times of a row. The component renders again only if one of the texts changes. */
export function useRowTimes(lock: Timed<LockState>): RowTimes {
  const texts = useTicking((now) => {
    const { heldForAtLeastMs: remainingMs, freeFromMs, fullMs } = lock;
    // The times are those at the end of the step, so that validity is never overstated.
    const [ageMs, endMs] = [ageOf(lock, now), ageOf(lock, now - (now % STEP_MS) + STEP_MS)];
    // `elapsed` until the next update, since the client may have extended the lock.
    const left = (ms: number | null) => (ms === null ? "no TTL" : ms > ageMs ? formatSeconds(ms - endMs) : "elapsed");
    return `${left(remainingMs)}|${barStep({ remainingMs, fullMs }, endMs)}|${left(freeFromMs)}`;
  });
  const [heldFor = "", step = "", freeIn = ""] = texts.split("|");
  return { heldFor, barStep: Number(step), freeIn };
}

/** The TTL of the lock's key on each node, in the order of `lock.nodes`. */
export function useKeyTtls(lock: Timed<LockState>): readonly string[] {
  return useTicking((now) => {
    const endMs = ageOf(lock, now - (now % STEP_MS) + STEP_MS);
    return lock.nodes
      .map(({ remainingMs }) => (remainingMs === null ? "no TTL" : formatSeconds(remainingMs - endMs)))
      .join("|");
  }).split("|");
}

export function useSeenFor(lock: Timed<LockState>): string {
  return useTicking((now) => formatSeconds(seenForMs(lock) + ageOf(lock, now - (now % STEP_MS))));
}

function formatSeconds(ms: number): string {
  return ms < 1000 ? "< 1s" : ms < 60_000 ? `${Math.floor(ms / 1000)}s` : formatCountdown(ms);
}
