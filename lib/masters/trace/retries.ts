// Who keeps retrying one key. Times are milliseconds.

import { setBounded } from "./set-bounded";

/** A client waits once it was refused this often, with pauses of at most this length. */
const ATTEMPTS_MIN = 3;
const PAUSE_MS_MAX = 10_000;
/** It has given up after this many of its longest pauses, and no sooner than this. */
const PAUSES_MISSED = 2.5;
const SILENCE_MS_MIN = 2000;
const CALLS_MAX = 1000;

/** One call of a lock library, or several in a row. */
export interface Retry {
  readonly token: string | null;
  readonly since: number;
  address: string;
  lastAt: number;
  attempts: number;
  longestPauseMs: number;
  /** A later call on its connection continues it. Another attempt with its own token shows that both run at once. */
  isContinued: boolean;
}

/** Counts concurrent waits: successive calls on one connection are one, and so is one token on several connections. */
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
