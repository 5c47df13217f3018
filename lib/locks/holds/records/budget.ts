/**
 * The budget that a hold counts against. A `notable` hold has a condition of its own, a loss, a missing holder, a late
 * release, a rerun or an operator's action. An `estimated` hold was too short to be read, and is inferred from tracking
 * messages or a trace.
 */
export type HoldClass = "notable" | "expired" | "ordinary" | "estimated";

const MINUTE_MS = 60_000;
/** Holds of one pattern (a family of names) and class that are stored in a minute. */
const PER_PATTERN: Readonly<Record<HoldClass, number>> = { notable: 600, expired: 120, ordinary: 120, estimated: 30 };
/**
 * Holds per minute that are shared among the patterns that exceeded `PER_PATTERN` in the previous minute. A week of
 * them fits the default size limit.
 */
const SHARED_BY_BUSY = 50;
/** Holds that are stored in a minute, over all patterns. `others` covers the expired and the ordinary ones. */
const TOTALS = { notable: 2000, others: 2000, estimated: 200 };

/** Decides which holds are stored one by one. A quiet pattern keeps all of them, and a busy one cannot crowd it out. */
export class HoldBudget {
  #minute = Number.NEGATIVE_INFINITY;
  /** The number of holds offered in this minute, by class and pattern. */
  #offered = new Map<string, number>();
  #busy = new Set<string>();
  #busyShare = 0;
  #stored = { notable: 0, others: 0, estimated: 0 };

  /**
   * Whether the hold may be stored. If so, it is charged to this minute's budget.
   *
   * @param now monotonic milliseconds
   */
  admit(pattern: string, kind: HoldClass, now: number): boolean {
    const minute = Math.floor(now / MINUTE_MS);
    if (minute !== this.#minute) this.#begin(minute);
    const key = `${kind} ${pattern}`;
    const offered = (this.#offered.get(key) ?? 0) + 1;
    this.#offered.set(key, offered);
    // A sample of estimated holds would say nothing that the statistics do not.
    const limit = !this.#busy.has(key) ? PER_PATTERN[kind] : kind === "estimated" ? 0 : this.#busyShare;
    const total = kind === "expired" || kind === "ordinary" ? "others" : kind;
    if (offered > limit || this.#stored[total] >= TOTALS[total]) return false;
    this.#stored[total] += 1;
    return true;
  }

  #begin(minute: number): void {
    const before = minute === this.#minute + 1 ? [...this.#offered] : [];
    const isBusy = ([key, count]: [string, number]): boolean => count > PER_PATTERN[key.split(" ", 1)[0] as HoldClass];
    this.#busy = new Set(before.filter(isBusy).map(([key]) => key));
    const sharing = [...this.#busy].filter((key) => !key.startsWith("estimated")).length;
    this.#busyShare = Math.max(1, SHARED_BY_BUSY / sharing);
    this.#minute = minute;
    this.#offered = new Map();
    this.#stored = { notable: 0, others: 0, estimated: 0 };
  }
}
