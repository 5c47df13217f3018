// Remembers the holds of one key that ended without a release by their holder, and pairs each with the release that the
// holder sends later. Times are monotonic milliseconds.

import { LATE_RELEASE_MS } from "../../observe/traces/server-keys";
import { isFromHostOf, type TracedHold } from "./traced-hold";

const HOLDS_MAX = 8;

export interface UnreleasedHold {
  readonly hold: TracedHold;
  /** The first hold that began after it. */
  successor: TracedHold | null;
  /** Another host has acquired the lock since. */
  isFollowedElsewhere: boolean;
  /** The hold's value was used again, so a release with that value does not identify the hold. */
  isValueShared: boolean;
}

export class UnreleasedHolds {
  /** Oldest first. */
  #entries: UnreleasedHold[] = [];

  add(hold: TracedHold): void {
    const entry = { hold, successor: null, isFollowedElsewhere: false, isValueShared: false };
    this.#entries = [...this.#entries.slice(1 - HOLDS_MAX), entry];
  }

  noteAcquire(successor: TracedHold, address: string): void {
    for (const entry of this.#entries) {
      entry.successor ??= successor;
      entry.isFollowedElsewhere ||= !isFromHostOf(entry.hold, address);
    }
  }

  /**
   * Notes an attempt to acquire. A host that tries again with the same token has finished its earlier hold, which is
   * then forgotten. With a constant value such as `1`, the attempt may be another thread's.
   */
  noteAttempt(values: readonly string[], address: string, isConstant: (value: string) => boolean): void {
    const same = this.#entries.filter(({ hold }) => values.some((value) => hold.values.includes(value)));
    if (same.length === 0) return;
    for (const entry of same) entry.isValueShared = true;
    const finished = values.every(isConstant) ? [] : same.filter(({ hold }) => isFromHostOf(hold, address));
    this.#entries = this.#entries.filter((entry) => !finished.includes(entry));
  }

  takeByToken(tokens: readonly string[], at: number): UnreleasedHold | undefined {
    return this.#take(
      ({ hold, isValueShared }) => !isValueShared && tokens.some((token) => hold.values.includes(token)),
      at,
    );
  }

  /**
   * Takes the latest hold of this host, for a `DEL` that names no owner and does not come from the current holder's
   * host. It skips a hold whose holder set a last TTL in place of deleting the key (`lastTtlAt`): that counts as a
   * release, and such a `DEL` is too little evidence against it.
   */
  takeByHost(address: string, at: number): UnreleasedHold | undefined {
    return this.#take(({ hold }) => hold.lastTtlAt === null && isFromHostOf(hold, address), at);
  }

  #take(isOwn: (entry: UnreleasedHold) => boolean, at: number): UnreleasedHold | undefined {
    const found = this.#entries.findLast((entry) => at - (entry.hold.end?.at ?? at) <= LATE_RELEASE_MS && isOwn(entry));
    if (found !== undefined) this.#entries = this.#entries.filter((entry) => entry !== found);
    return found;
  }
}
