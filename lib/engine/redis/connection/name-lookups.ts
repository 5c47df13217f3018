// Node.js runs the system's resolver in libuv's thread pool: two lookups at a time by default, and none can be
// interrupted. Two names that get no answer would therefore keep every other node from connecting.

import dns, { type LookupOptions } from "node:dns";
import type { LookupFunction } from "node:net";
import { nextTick, performance, setTimeout } from "../timers";
import { CauseError, LOOKUP_TIMED_OUT } from "./cause";

/** A lookup that takes this long is slow, milliseconds. */
const SLOW_MS = 1000;

/** The pause before a slow name is looked up again. It doubles with each slow lookup, milliseconds. */
const BACKOFF_MS_MIN = 1000;
const BACKOFF_MS_MAX = 4000;

const SLOW_NAMES_MAX = 1000;

type LookupResult = Parameters<Parameters<LookupFunction>[2]>;

/** @param reportFailure to be called if the address led to no connection */
export type LookupListener = (result: LookupResult, reportFailure: () => void) => void;

interface Lookup {
  readonly host: string;
  readonly options: LookupOptions;
  readonly listeners: Set<LookupListener>;
  /** Monotonic; null while it waits for its turn. */
  startedAt: number | null;
}

/**
 * Schedules name lookups so that failing names leave room for the others. Each name has one lookup at a time. A name
 * counts as slow after a lookup that took long and led to no connection; slow names take turns, and back off.
 *
 * No address is cached: an old one may belong to a former primary or to another container.
 */
export class NameLookups {
  /** How many lookups of slow names may run at a time. */
  #slowLookupsMax = 1;
  /** By name and options, in the order of their requests. */
  readonly #lookups = new Map<string, Lookup>();
  readonly #slowNames = new Map<string, { readonly backoffMs: number; readonly retryAt: number }>();

  /**
   * Lets slow names use half of the lookups that a larger pool runs at a time. The engine does not read
   * UV_THREADPOOL_SIZE itself, since an application may have set it too late to take effect.
   */
  setThreadPoolSize(threads: number): void {
    this.#slowLookupsMax = Math.max(1, Math.floor(threads / 4));
  }

  /** @returns a function that removes the listener */
  request(host: string, options: LookupOptions, listener: LookupListener): () => void {
    const key = JSON.stringify([host, options.family, options.hints, options.all]);
    const lookup = this.#lookups.get(key) ?? { host, options, listeners: new Set(), startedAt: null };
    this.#lookups.set(key, lookup);
    lookup.listeners.add(listener);
    this.#startDueLookups();
    return () => void lookup.listeners.delete(listener);
  }

  #startDueLookups(): void {
    for (const [key, lookup] of this.#lookups) {
      if (lookup.startedAt !== null || !this.#mayStart(lookup.host)) continue;
      if (lookup.listeners.size === 0) this.#lookups.delete(key);
      else this.#start(key, lookup);
    }
  }

  #mayStart(name: string): boolean {
    const slowName = this.#slowNames.get(name);
    if (slowName === undefined) return true;
    const now = performance.now();
    const runningSlowly = [...this.#lookups.values()].filter(
      ({ host, startedAt }) => startedAt !== null && (this.#slowNames.has(host) || now - startedAt >= SLOW_MS),
    );
    return now >= slowName.retryAt && runningSlowly.length < this.#slowLookupsMax;
  }

  #start(key: string, lookup: Lookup): void {
    const { host, options, listeners } = lookup;
    const startedAt = performance.now();
    lookup.startedAt = startedAt;
    const finish = (...result: LookupResult): void => {
      this.#lookups.delete(key);
      const wasSlow = performance.now() - startedAt >= SLOW_MS;
      const lastBackoffMs = this.#slowNames.get(host)?.backoffMs ?? 0;
      // The time alone is no proof, since a healthy name may have waited in the pool behind others.
      this.#slowNames.delete(host);
      const reportFailure = (): void => {
        if (wasSlow) this.#markSlow(host, lastBackoffMs);
      };
      const [error] = result;
      if (error) reportFailure();
      // The resolver gives up on a silent DNS server with this code.
      const hasTimedOut = wasSlow && error?.code === "EAI_AGAIN";
      for (const listener of [...listeners])
        listener(hasTimedOut ? [new CauseError(LOOKUP_TIMED_OUT), ""] : result, reportFailure);
      this.#startDueLookups();
    };
    try {
      dns.lookup(host, options, finish);
    } catch (error) {
      // Node.js throws for an invalid name or family.
      nextTick(() => finish(error as Error, ""));
    }
  }

  #markSlow(host: string, lastBackoffMs: number): void {
    const backoffMs = Math.min(Math.max(BACKOFF_MS_MIN, 2 * lastBackoffMs), BACKOFF_MS_MAX);
    this.#slowNames.set(host, { backoffMs, retryAt: performance.now() + backoffMs });
    const [oldest = host] = this.#slowNames.keys();
    if (this.#slowNames.size > SLOW_NAMES_MAX) this.#slowNames.delete(oldest);
    // A timer can fire a millisecond early.
    setTimeout(() => this.#startDueLookups(), backoffMs + 2).unref();
  }
}

/** One for the process, like the thread pool. */
export const nameLookups: NameLookups = new NameLookups();
