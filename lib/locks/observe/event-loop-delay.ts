import type { Clock } from "@/lib/engine/core";

/** A timer that is later than this shows that the process was busy or did not run. */
const LATE_MS = 50;
/** A delay affects the round trips of the nodes for about this long. */
const LASTS_MS = 3000;
/** A timer that is later than this shows a stall: messages have waited, so their arrival does not date them. */
const STALL_MS = 250;
/** A stall of at least this length counts as a gap in the console's observations. */
const GAP_MS = 3000;
/** The messages that arrived during a stall are handled within this time of its end. */
export const CATCH_UP_MS = 100;
/**
 * The number of stalls kept. A process that is short of CPU time stalls several times between a report and its reading.
 */
const STALLS_MAX = 50;

/** A time in which this process handled no messages, because it was suspended or busy. Monotonic milliseconds. */
export interface Stall {
  readonly from: number;
  readonly until: number;
}

export function isGap({ from, until }: Stall): boolean {
  return until - from >= GAP_MS;
}

/** Detects delays and stalls of this process by measuring how late its timers run. Times are monotonic milliseconds. */
export class EventLoopDelay {
  readonly #clock: Clock;
  #scheduledAt = 0;
  #dueAt = Number.POSITIVE_INFINITY;
  #stalls: readonly Stall[] = [];
  #gap: Stall | undefined;
  #delays: readonly { readonly at: number; readonly ms: number }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Schedules a timer as `Clock.schedule` does, and measures how late it runs. Only one may be pending at a time. */
  schedule(delayMs: number, run: () => void): () => void {
    this.#scheduledAt = this.#clock.now();
    this.#dueAt = this.#scheduledAt + delayMs;
    const cancel = this.#clock.schedule(delayMs, () => {
      this.#end();
      run();
    });
    return () => {
      cancel();
      this.#end();
    };
  }

  #end(): void {
    const [at, ms] = [this.#clock.now(), this.overdueMs];
    this.#gap = this.gap;
    const { stall } = this;
    if (stall !== undefined && stall !== this.#stalls.at(-1))
      this.#stalls = [...this.#stalls.slice(1 - STALLS_MAX), stall];
    this.#dueAt = Number.POSITIVE_INFINITY;
    if (ms > 0) this.#delays = [...this.#delays.filter((each) => at - each.at <= LASTS_MS), { at, ms }];
  }

  /** How late the pending timer is; 0 within the normal range. */
  get overdueMs(): number {
    const ms = this.#clock.now() - this.#dueAt;
    return ms > LATE_MS ? ms : 0;
  }

  /** The latest stall. It is known before the late timer has run, because the messages that have waited can come first. */
  get stall(): Stall | undefined {
    return this.overdueMs > STALL_MS ? { from: this.#scheduledAt, until: this.#clock.now() } : this.#stalls.at(-1);
  }

  /** The latest stall that is a gap. Catching up often causes short stalls, which must not hide it. */
  get gap(): Stall | undefined {
    const { stall } = this;
    return stall !== undefined && isGap(stall) ? stall : this.#gap;
  }

  /**
   * Finds the stall during which a change that is being read now may have happened.
   *
   * @param readUntil every change before this time has been read
   * @param reportedAt when tracking reported the change; infinite without a report
   */
  findUnreadStall(readUntil: number, reportedAt: number = Number.POSITIVE_INFINITY): Stall | undefined {
    const { gap, stall } = this;
    const waitedFor = this.#stalls.find(
      ({ until }) => readUntil < until && Math.abs(reportedAt - until) <= CATCH_UP_MS,
    );
    if (gap !== undefined && readUntil < gap.until)
      return waitedFor !== undefined && waitedFor.from < gap.from ? { from: waitedFor.from, until: gap.until } : gap;
    if (waitedFor !== undefined) return waitedFor;
    return stall !== undefined && readUntil < stall.until ? stall : undefined;
  }

  /** The longest delay of the last seconds; 0 without one. */
  get recentMs(): number {
    const now = this.#clock.now();
    return Math.max(this.overdueMs, ...this.#delays.map(({ at, ms }) => (now - at <= LASTS_MS ? ms : 0)));
  }
}
