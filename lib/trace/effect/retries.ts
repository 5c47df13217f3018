// Who keeps retrying one key. Times are milliseconds.

import { setBounded } from "@/lib/engine/core";

/** A client counts as waiting after this many refusals that are at most `PAUSE_MS_MAX` apart. */
const ATTEMPTS_MIN = 3;
const PAUSE_MS_MAX = 10_000;
/** A client has given up after a silence of this many times its longest pause, and of at least `SILENCE_MS_MIN`. */
const PAUSES_MISSED = 2.5;
const SILENCE_MS_MIN = 2000;
const CALLS_MAX = 1000;

/** The refused attempts of one acquire call of a lock library, or of several successive calls on one connection. */
export interface Retry {
  readonly token: string | null;
  readonly since: number;
  address: string;
  lastAt: number;
  attempts: number;
  longestPauseMs: number;
  /**
   * A later call on the same connection has taken over this wait, so this one is not counted. Another attempt with this
   * token clears the flag, since it shows that both calls run at once.
   */
  isContinued: boolean;
}

/**
 * Tracks the waiters for one key. Successive calls on one connection count as one waiter, and so does one token on
 * several connections.
 */
export class Retries {
  /** By token, or by address where the value is no token. */
  readonly #calls = new Map<string, Retry>();
  readonly #latestByAddress = new Map<string, Retry>();

  noteRefusal(address: string, token: string | null, at: number): void {
    const recent = (call: Retry | undefined): Retry | undefined =>
      call && at - call.lastAt <= PAUSE_MS_MAX ? call : undefined;
    let call = recent(this.#calls.get(token ?? address));
    if (call === undefined) {
      const before = recent(this.#latestByAddress.get(address));
      const { since = at, lastAt = at, attempts = 0, longestPauseMs = 0 } = before ?? {};
      if (before !== undefined) before.isContinued = true;
      call = { token, since, address, lastAt, attempts, longestPauseMs, isContinued: false };
    }
    call.longestPauseMs = Math.max(call.longestPauseMs, at - call.lastAt);
    call.attempts += 1;
    Object.assign(call, { address, lastAt: at, isContinued: false });
    setBounded(this.#calls, token ?? address, call, CALLS_MAX);
    setBounded(this.#latestByAddress, address, call, CALLS_MAX);
  }

  noteAcquire(address: string, token: string | null): void {
    const call = this.#calls.get(token ?? address) ?? this.#latestByAddress.get(address);
    if (call === undefined) return;
    this.#calls.delete(call.token ?? call.address);
    if (this.#latestByAddress.get(address) === call) this.#latestByAddress.delete(address);
  }

  forgetOld(now: number): void {
    for (const calls of [this.#calls, this.#latestByAddress])
      for (const [name, { lastAt }] of calls) {
        // `setBounded` moves an updated entry to the end, so the remaining entries are newer.
        if (now - lastAt <= PAUSES_MISSED * PAUSE_MS_MAX) break;
        calls.delete(name);
      }
  }

  listWaiting(now: number): Retry[] {
    return [...this.#calls.values()].filter(
      ({ attempts, isContinued, lastAt, longestPauseMs }) =>
        attempts >= ATTEMPTS_MIN &&
        !isContinued &&
        now - lastAt <= Math.max(SILENCE_MS_MIN, PAUSES_MISSED * longestPauseMs),
    );
  }
}
