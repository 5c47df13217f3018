import type { AcquireCall, LostAttempt } from "./acquire";
import type { Engine } from "./engine";
import { GRACE_PERIOD_MS } from "./grant";
import { NODE_TIMEOUT_MS } from "./options";

/** How much too early a timer may fire, in milliseconds. */
export const TIMER_ERROR_MS = 1;

/** Added to the grace period that a call sits out, since its nodes do not all notice a restart at the same moment. */
const GRACE_MARGIN_MS = 500;

const SPLIT_RETRIES = 4;

/** The first delay after a split is random within this window, which then doubles. It must be well above the time that an attempt and its release take. */
const WINDOW_ROUND_TRIPS = 4;
const WINDOW_MS_MIN = 20;
const WINDOW_MS_MAX = 1000;

/** An attempt that uses up no retry. Times are monotonic. */
export interface Repeat {
  readonly at: number;
  /** Replaces that of the call. */
  readonly waitUntil?: number;
  /** Whether it adds to the outcome's `attempts`. */
  readonly isCounted?: boolean;
}

/** Decides whether and when one call repeats a failed attempt, and keeps each kind of repeat within its limit. */
export class Repeats {
  readonly #engine: Engine;
  #inARow = 0;
  #hasNewFences = false;
  #sitOutUntil: number | null = null;
  #splits = 0;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** The repeat that the attempt itself asks for; null if only a retry may follow. */
  find({ again, refusal }: LostAttempt, { waitUntil }: AcquireCall): Repeat | null {
    const { clock, guardWait, nodes, random } = this.#engine;
    const now = clock.now();
    const hadNewFences = this.#hasNewFences;
    this.#hasNewFences = again?.kind === "fences" && !hadNewFences;
    if (this.#hasNewFences || again?.kind === "lacked_fences") return { at: now };
    // Each node may have one stale connection.
    if (again?.kind === "interrupted" && refusal === "quorum_unreachable" && this.#inARow < nodes.length) {
      this.#inARow += 1;
      const until = Math.min(waitUntil, again.until);
      if (until - now > TIMER_ERROR_MS) return { at: now, waitUntil: until };
    }
    this.#inARow = 0;
    // On a manual test clock, no delay would ever end.
    if (again?.kind !== "wait" || clock.isManual) return null;
    const sitOutUntil = this.#sitOutUntil ?? now + GRACE_PERIOD_MS + GRACE_MARGIN_MS;
    // Callers that all wake at the same moment would split the vote.
    const at = Math.max(now, again.at) + TIMER_ERROR_MS + random.fraction() * NODE_TIMEOUT_MS;
    if (at > sitOutUntil || at >= waitUntil) return null;
    this.#sitOutUntil = sitOutUntil;
    guardWait.sitOutUntil = Math.max(guardWait.sitOutUntil, at);
    return { at };
  }

  /**
   * Clients that ask at the same instant can share the nodes so that none has a quorum. All of them release, and the
   * lock is free. So a call whose last vote may have been split gets a few more attempts.
   */
  async findAfterSplit(last: LostAttempt, call: AcquireCall): Promise<Repeat | null> {
    const { clock, random, quorum } = this.#engine;
    if (this.#splits === SPLIT_RETRIES || !mayBeSplit(this.#engine, last, call)) return null;
    const ballots = await last.settled();
    if (hasHolder(ballots, quorum)) return null;
    const roundTripMs = Math.max(...ballots.map((ballot) => ballot.roundTripMs ?? 0));
    const windowMs = Math.max(WINDOW_MS_MIN, WINDOW_ROUND_TRIPS * roundTripMs) * 2 ** this.#splits;
    this.#splits += 1;
    // The others' releases need a round trip to arrive.
    const at = clock.now() + roundTripMs + Math.min(windowMs, WINDOW_MS_MAX) * random.fraction();
    return at + roundTripMs >= call.waitUntil ? null : { at, isCounted: true };
  }
}

export function mayBeSplit({ clock, lines, quorum }: Engine, last: LostAttempt, call: AcquireCall): boolean {
  if (clock.isManual || lines.isClosed || !(call.retriesSplitVote || last.isContested)) return false;
  return last.refusal === "held_by_other" && !hasHolder(last.ballots, quorum);
}

/** Whether a quorum refused for the same holder. A node that did not vote proves nothing. */
function hasHolder(ballots: LostAttempt["ballots"], quorum: number): boolean {
  const holders = ballots.flatMap(({ vote }) => (vote.kind === "refused" ? [vote.holder] : []));
  return holders.some((holder) => holders.filter((other) => other === holder).length >= quorum);
}
