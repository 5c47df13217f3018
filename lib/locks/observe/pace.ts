import type { Clock } from "@/lib/engine/core";

/** The time from the start of one turn of the loop to the next. */
export const TURN_MS = 250;
/** The default time between two checks of an idle console. With the time limits of a check, a hung node is noticed within 15s. */
export const IDLE_CHECK_MS = 10_000;
/** Work that is due within this time is done in the current turn of the loop. */
export const EARLY_MS = 100;
/** The console stays active for this time after the last call of `noteActivity`. */
const ACTIVE_MS = 10_000;

/** The interval of each kind of work: in milliseconds while the console is active, and in idle checks while it is idle. */
const INTERVALS = {
  /** A round trip that proves that every change was reported. */
  proof: { activeMs: 500, idleChecks: 1 },
  /** A reading of the keys that tracking does not cover. */
  poll: { activeMs: 500, idleChecks: 0.5 },
  /** Reading the state of a node, its clients and its queues. */
  status: { activeMs: 1000, idleChecks: 3 },
} as const;

/** How often the nodes are asked. The console is idle while nobody looks at it and there is nothing to follow. */
export class Pace {
  readonly #clock: Clock;
  readonly #onChange: () => void;
  readonly idleCheckMs: number;
  #activeAt: number;
  #isIdle = false;

  constructor(clock: Clock, idleCheckMs: number, onChange: () => void) {
    this.#clock = clock;
    this.#onChange = onChange;
    this.idleCheckMs = idleCheckMs;
    this.#activeAt = clock.now();
  }

  get isIdle(): boolean {
    return this.#isIdle;
  }

  intervalMs(work: keyof typeof INTERVALS): number {
    const { activeMs, idleChecks } = INTERVALS[work];
    return this.#isIdle ? Math.max(activeMs, idleChecks * this.idleCheckMs) : activeMs;
  }

  noteActivity(): void {
    this.#activeAt = this.#clock.now();
    this.update();
  }

  update(): void {
    const isIdle = this.#clock.now() - this.#activeAt >= ACTIVE_MS;
    if (isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    this.#onChange();
  }
}
