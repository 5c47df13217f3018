import type { MasterStatus } from "@/lib/engine/redis";

/** Smaller steps of a clock only remove locks that were about to expire. */
const STEP_MS_MIN = 500;
/** After a step of this machine's clock, the offsets of the nodes are ignored for this time. */
const OWN_STEP_MS = 3000;
/** Several readings in a row may be too slow to date a step. */
const READINGS_MAX = 20;

/** Bounds of the difference between a node's clock and that of this machine, milliseconds. */
interface Offset {
  readonly least: number;
  readonly most: number;
}

/** Notices that the clock of one node jumps forward. Times are monotonic milliseconds. */
export class ClockSteps {
  #offset: Offset | null = null;
  /** Recent upper bounds of the offset, oldest first. Each was measured at some time after its `after`. */
  #readings: readonly { readonly most: number; readonly after: number }[] = [];
  #epochOffsetMs: number | null = null;
  /** Offsets are ignored until this time, because this machine's own clock has stepped. */
  #countsFrom = Number.NEGATIVE_INFINITY;

  /**
   * Takes the node's latest clock offset into account.
   *
   * @param epochOffsetMs this machine's wall clock minus its monotonic clock
   * @returns the size and the earliest time of a forward step since the last call; null without one
   */
  observe(
    { clockOffsetMs, roundTripMs, completeUntil: after }: MasterStatus,
    now: number,
    epochOffsetMs: number,
  ): { readonly from: number; readonly stepMs: number } | null {
    if (Math.abs(epochOffsetMs - (this.#epochOffsetMs ?? epochOffsetMs)) > STEP_MS_MIN / 2) {
      this.#countsFrom = now + OWN_STEP_MS;
      this.#offset = null;
      this.#readings = [];
    }
    this.#epochOffsetMs = epochOffsetMs;
    if (now < this.#countsFrom || clockOffsetMs === null) return null;
    const errorMs = (roundTripMs ?? 0) / 2;
    const offset = { least: clockOffsetMs - errorMs, most: clockOffsetMs + errorMs };
    const before = this.#offset ?? offset;
    const narrowed = { least: Math.max(before.least, offset.least), most: Math.min(before.most, offset.most) };
    this.#offset = narrowed.least <= narrowed.most ? narrowed : offset;
    if (after !== undefined && this.#readings.at(-1)?.after !== after)
      this.#readings = [...this.#readings, { most: offset.most, after }].slice(-READINGS_MAX);
    // A smaller difference may be due to a reply that was read late.
    if (offset.least - before.most <= STEP_MS_MIN) return null;
    const from = this.#readings.findLast(({ most }) => most < offset.least)?.after ?? Number.NEGATIVE_INFINITY;
    return { from, stepMs: clockOffsetMs - (before.least + before.most) / 2 };
  }
}
