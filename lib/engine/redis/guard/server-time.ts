import type { TimeLimits } from "../connection/node-limits";

/** How much faster than the local clock a server's clock may run: far more than the corrections of NTP. */
const RATE = 0.001;

/** After a step, how long a clock that was known exactly may take to be read exactly again, milliseconds. */
const EXACT_AGAIN_WITHIN_MS = 10_000;

/** When a command was sent and its reply arrived, monotonic milliseconds. */
export interface Exchange {
  readonly sentAt: number;
  readonly receivedAt: number;
}

/** How far a server's clock is from the local one. */
export interface ClockReading {
  /** The server's clock minus the local monotonic clock, milliseconds. */
  readonly ms: number;
  /** How much larger or smaller `ms` can be. */
  readonly errorMs: number;
  /** The last reading. */
  readonly exchange: Exchange;
}

/**
 * An upper bound for a server's clock, from readings of it and the local monotonic clock.
 *
 * It is needed for the latest time of execution in each vote request. Without that a hung server that continues would grant a lock to a client that
 * has given up. When the server's clock is set forward, one vote is refused, and the refusal contains the new time.
 */
export class ServerTime {
  /** Bounds of the server's clock minus the local one. */
  #bounds: { readonly least: number; readonly most: number } | null = null;
  #last: Exchange = { sentAt: 0, receivedAt: 0 };
  /** The last reading contradicted the bounds. */
  #wasMoved = false;
  /** Until then, slow readings do not end the doubt: `Clocks` ignores them, and so has not seen the step. */
  #awaitsExactUntil = Number.NEGATIVE_INFINITY;
  #steppedAt = Number.NEGATIVE_INFINITY;
  readonly #vagueMs: number;
  readonly #limits: Pick<TimeLimits, "voteMs">;

  /**
   * @param vagueMs a reading with a larger error is not exact enough after the clock was set, milliseconds
   * @param limits the readings of a distant node may have an error up to the time limit of a vote
   */
  constructor(vagueMs: number, limits: Pick<TimeLimits, "voteMs">) {
    this.#vagueMs = vagueMs;
    this.#limits = limits;
  }

  /** Null before the first reading. */
  get offset(): ClockReading | null {
    if (this.#bounds === null) return null;
    const { least, most } = this.#bounds;
    return { ms: (least + most) / 2, errorMs: (most - least) / 2, exchange: this.#last };
  }

  /**
   * Why no vote may be requested until there is a faster reading; null when one may. The latest time of execution would be too late, and a hung
   * server could still grant after the client has given up. slow: no reading on this connection was fast enough. moved: the clock was set, and the
   * reading that showed it took too long to tell by how much.
   */
  get doubt(): "slow" | "moved" | null {
    const errorMs = this.offset?.errorMs ?? 0;
    const isUnsettled = this.#wasMoved || this.#last.receivedAt < this.#awaitsExactUntil;
    if (isUnsettled && errorMs > this.#vagueMs) return "moved";
    return errorMs > Math.max(this.#vagueMs, this.#limits.voteMs) ? "slow" : null;
  }

  /**
   * When the last step of the clock was found, or a stop of the local one; monotonic, -Infinity = never. Small steps do not count, since some
   * machines set their clock by a millisecond all the time.
   */
  get steppedAt(): number {
    return this.#steppedAt;
  }

  /** @param serverMs the server's clock at some moment between `sentAt` and `receivedAt` */
  learn(serverMs: number, exchange: Exchange): void {
    const { sentAt, receivedAt } = exchange;
    const seen = { least: serverMs - receivedAt, most: serverMs - sentAt };
    const slackMs = (receivedAt - this.#last.receivedAt) * RATE;
    const least = Math.max(seen.least, (this.#bounds?.least ?? Number.NEGATIVE_INFINITY) - slackMs);
    const most = Math.min(seen.most, (this.#bounds?.most ?? Number.POSITIVE_INFINITY) + slackMs);
    // The tightest bounds are kept. When a reading contradicts them, the clock was set.
    this.#wasMoved = least > most;
    const { ms: before = 0, errorMs = 0 } = this.offset ?? {};
    this.#bounds = least <= most ? { least, most } : seen;
    this.#last = exchange;
    if (!this.#wasMoved || Math.abs((this.offset?.ms ?? 0) - before) <= this.#vagueMs) return;
    this.#steppedAt = receivedAt;
    if (errorMs <= this.#vagueMs) this.#awaitsExactUntil = receivedAt + EXACT_AGAIN_WITHIN_MS;
  }

  /**
   * Upper bound for the server's clock now; null before the first reading. It is tighter than the lower bound, since most of the error comes from
   * replies that wait in a busy client before they are read.
   */
  latest(now: number): number | null {
    return this.#bounds === null ? null : now + this.#bounds.most + (now - this.#last.receivedAt) * RATE;
  }

  /** Upper bound for the server's clock at `limitMs` after `now`; 0 before the first reading. */
  deadline(now: number, limitMs: number): number {
    const latest = this.latest(now);
    return latest === null ? 0 : Math.ceil(latest + limitMs) + 1;
  }
}

/** Parses the reply to TIME, epoch milliseconds; null when it is something else. */
export function timeOf(value: unknown): number | null {
  if (!Array.isArray(value) || value.length !== 2) return null;
  const ms = Number(value[0]) * 1000 + Number(value[1]) / 1000;
  return Number.isFinite(ms) ? ms : null;
}
