import type { Store } from "@/lib/database";

const DAY_MS = 24 * 60 * 60 * 1000;

/** Deleting cannot be undone, so retention ignores a step of the clock until it has lasted for a day. */
export class RetentionClock {
  /** The wall clock minus the monotonic one, as read within the last day. */
  #readings: { readonly at: number; readonly offsetMs: number }[];

  constructor() {
    const at = performance.now();
    this.#readings = [{ at, offsetMs: Date.now() - at }];
  }

  /** A long pause before the start looks the same as a clock that is ahead. Call it before this process has recorded anything. */
  async notePause({ database, owner }: Store): Promise<void> {
    const { until } = await database
      .selectFrom("runs")
      .select(({ fn }) => fn.max("until").as("until"))
      .where("cluster", "=", owner.cluster)
      .executeTakeFirstOrThrow();
    const at = performance.now();
    if (until !== null && Date.now() - until > DAY_MS) this.#readings.push({ at, offsetMs: until - at });
  }

  /** How far the wall clock may be ahead. */
  measureLead(): number {
    const at = performance.now();
    const offsetMs = Date.now() - at;
    this.#readings = [...this.#readings.filter((reading) => at - reading.at < DAY_MS), { at, offsetMs }];
    return Math.round(offsetMs - Math.min(...this.#readings.map((reading) => reading.offsetMs)));
  }
}
