import type { Store } from "@/lib/database";
import type { Clocks } from "@/lib/engine/core";
import { findLastRunEnd } from "./last-run";
import { listStoresSharingLimit } from "./sharing-limit";

const DAY_MS = 24 * 60 * 60 * 1000;
/** Retention runs every hour, so a longer time between two readings means that the machine slept. */
const AWAKE_MS_MAX = 2 * 60 * 60 * 1000;

/**
 * Detects forward steps of the wall clock. Deleting cannot be undone, so retention ignores a step until it has lasted
 * for a day.
 */
export class RetentionClock {
  readonly #clocks: Clocks;
  #readAt: number;
  #awakeMs = 0;
  /** The wall clock minus the time awake, as read within the last day. */
  #readings: { readonly at: number; readonly offsetMs: number }[];

  constructor(clocks: Clocks) {
    this.#clocks = clocks;
    this.#readAt = clocks.clock.now();
    this.#readings = [{ at: 0, offsetMs: clocks.wallClock() }];
  }

  /**
   * Treats more than a day since the last stored run as a clock step, because a long pause looks the same as a clock
   * that is ahead. Call it before this process has recorded anything.
   */
  async notePause(store: Store): Promise<void> {
    // A new cluster has no run of its own, but it trims the other clusters in its file.
    const [own = null, ...others] = await Promise.all((await listStoresSharingLimit(store)).map(findLastRunEnd));
    const ends = others.filter((end) => end !== null);
    const until = own ?? (ends.length === 0 ? null : Math.max(...ends));
    const at = this.#measureAwake();
    if (until !== null && this.#clocks.wallClock() - until > DAY_MS) this.#readings.push({ at, offsetMs: until - at });
  }

  /** How far the wall clock may be ahead, in milliseconds. */
  measureLead(): number {
    const at = this.#measureAwake();
    const offsetMs = this.#clocks.wallClock() - at;
    this.#readings = [...this.#readings.filter((reading) => at - reading.at < DAY_MS), { at, offsetMs }];
    return Math.round(offsetMs - Math.min(...this.#readings.map((reading) => reading.offsetMs)));
  }

  /**
   * The time for which this process has been awake, in milliseconds. At most `AWAKE_MS_MAX` counts between two calls,
   * so a longer sleep looks like a clock step: its length comes from the hardware clock, which may be wrong too.
   */
  #measureAwake(): number {
    const now = this.#clocks.clock.now();
    this.#awakeMs += Math.min(now - this.#readAt, AWAKE_MS_MAX);
    this.#readAt = now;
    return this.#awakeMs;
  }
}
