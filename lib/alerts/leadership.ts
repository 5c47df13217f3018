import type { Clock } from "@/lib/engine/core";
import type { AlertState } from "./state";

/**
 * One process at a time looks after the alerts of a cluster. It counts up a number in the stored state; when that stands still, another one takes over.
 * So the clocks of the machines need not agree.
 */
export class Leadership {
  readonly #clock: Clock;
  readonly #id: string;
  readonly #lostMs: number;
  /** The last number of another leader, and when it was seen first, monotonic milliseconds. */
  #other = { beat: -1, at: 0 };

  /** @param lostMs a leader that has not counted for this time has ended, milliseconds */
  constructor(clock: Clock, id: string, lostMs: number) {
    this.#clock = clock;
    this.#id = id;
    this.#lostMs = lostMs;
  }

  /**
   * @param isStored false while the database cannot be read. Every console then leads, since none can tell whether another one is alive.
   * @returns the state with this process as its leader; null while another one is
   */
  lead(state: AlertState, isStored: boolean): AlertState | null {
    const { leader, beat } = state;
    const now = this.#clock.now();
    if (isStored && leader !== null && leader !== this.#id) {
      if (this.#other.beat !== beat) this.#other = { beat, at: now };
      if (now - this.#other.at < this.#lostMs) return null;
    }
    return { ...state, leader: this.#id, beat: beat + 1 };
  }

  isOf({ leader }: AlertState): boolean {
    return leader === this.#id;
  }

  /** Lets another process take over at once. @returns null when this one does not lead */
  leave(state: AlertState): AlertState | null {
    return this.isOf(state) ? { ...state, leader: null } : null;
  }
}
