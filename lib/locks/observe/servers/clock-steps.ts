// Detects a *step*: a forward jump of one node's clock, which makes its keys expire early. The *offset* is the node's
// clock minus this machine's. A measurement gives it only to within half of its round trip, so each is a pair of
// bounds. A step shows as a new lower bound that is far above the previous upper bound. `#readings` here are such
// measurements, not readings of keys.

import type { MasterStatus } from "@/lib/engine/redis";

/** Smaller steps of a clock only remove locks that were about to expire. */
const STEP_MS_MIN = 500;
/** After a step of this machine's clock, the offsets of the nodes are ignored for this time. */
const OWN_STEP_MS = 3000;
/**
 * The number of measurements kept to date a step. After a step, several slow replies in a row may have bounds so wide
 * that they fit both the old offset and the new one.
 */
const READINGS_MAX = 20;

/** Bounds of the difference between a node's clock and that of this machine, milliseconds. */
interface Offset {
  readonly least: number;
  readonly most: number;
}

/** Notices that the clock of one node jumps forward. Times are monotonic milliseconds. */
export class ClockSteps {
  /** The intersection of the measured bounds. It starts again from a measurement that lies outside it. */
  #offset: Offset | null = null;
  /** Recent upper bounds of the offset, oldest first. Each was measured at some time after its `after`. */
  #readings: readonly { readonly most: number; readonly after: number }[] = [];
  #epochOffsetMs: number | null = null;
  /** Offsets are ignored until this time, because this machine's own clock has stepped. */
  #countsFrom = Number.NEGATIVE_INFINITY;

  /**
   * Takes the node's latest measurement into account. The status does not say when that was made, so `completeUntil`
   * serves as a lower bound (`after`): it is the time at which an already answered probe of the node was sent.
   *
   * @param epochOffsetMs this machine's wall clock minus its monotonic clock
   * @returns the size (`stepMs`) and the earliest time (`from`) of a newly detected step; null without one
   */
  observe(
    { clockOffsetMs, roundTripMs, completeUntil: after }: MasterStatus,
    now: number,
    epochOffsetMs: number,
  ): { readonly from: number; readonly stepMs: number } | null {
    // A jump of this machine's wall clock changes the offset too, so the earlier measurements no longer apply.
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
    // The step came after the latest measurement whose bounds are entirely below the new ones. If no such measurement
    // is kept, its earliest time is unknown: negative infinity.
    const from = this.#readings.findLast(({ most }) => most < offset.least)?.after ?? Number.NEGATIVE_INFINITY;
    return { from, stepMs: clockOffsetMs - (before.least + before.most) / 2 };
  }
}
