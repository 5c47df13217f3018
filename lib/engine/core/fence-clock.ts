import type { FenceProposal } from "./ports";

/** Fences count from 2020, so that they stay below 2^53 until the year 2089. Above that a JavaScript number is no longer exact. */
const EPOCH_MS = 1_577_836_800_000;

const FENCES_PER_MS = 4096;

/** How far fences may be ahead of a client's clock. If they are further ahead, one clock is far wrong and would use up the fences of the future. */
const AHEAD_MS = 10 * 60 * 1000;

/**
 * Proposes the current time as fence, so that all nodes can agree at once on a number that none of them has issued before.
 *
 * Order and uniqueness come from the counters of the nodes, so the clocks of two clients may differ by up to `AHEAD_MS`. Only when so many nodes lose
 * their counters together that none has the last number does the order depend on these clocks.
 */
export class FenceClock {
  /** The running restoration of lost fence counters, which callers of `recoverFences` share; null without one. */
  recovery: Promise<boolean> | null = null;
  readonly #wallClock: () => number;
  #lastSeen = 0;
  #proposal: FenceProposal = { fence: 0, limit: 0 };

  /** @param wallClock milliseconds since 1970 */
  constructor(wallClock: () => number) {
    this.#wallClock = wallClock;
  }

  /** Highest fence that this client was granted. */
  get lastSeen(): number {
    return this.#lastSeen;
  }

  /** Returns the same object while the numbers are the same, so that locks requested together share its text on the wire. */
  propose(): FenceProposal {
    const now = Math.max(0, Math.floor((this.#wallClock() - EPOCH_MS) * FENCES_PER_MS));
    const [fence, limit] = [Math.max(now, this.#lastSeen + 1), now + AHEAD_MS * FENCES_PER_MS];
    if (fence !== this.#proposal.fence || limit !== this.#proposal.limit) this.#proposal = { fence, limit };
    return this.#proposal;
  }

  observe(fence: number): void {
    this.#lastSeen = Math.max(this.#lastSeen, fence);
  }
}
