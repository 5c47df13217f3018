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

/** Longer than the pause between two attempts to connect, milliseconds. */
const KEEP_TURN_MS = 250;

const SLOW_NAMES_MAX = 1000;

type LookupResult = Parameters<Parameters<LookupFunction>[2]>;

/** @param reportFailure to be called if the address led to no connection */
export type LookupListener = (result: LookupResult, reportFailure: () => void) => void;

interface Lookup {
  readonly host: string;
  readonly options: LookupOptions;
  readonly node: object;
  readonly listeners: Set<LookupListener>;
  /** Monotonic; null while it waits for its turn. */
  startedAt: number | null;
}

/**
 * Schedules name lookups so that failing names leave room for the others. Each name has one lookup at a time. A name
 * counts as slow after a lookup that took long and led to no connection; slow names take turns, and back off.
 *
 * Lookups wait here and not in the pool, where their order is fixed. A free thread goes to the node with the fewest
 * running or slow names, so the many dead Sentinels of one node cost the others no more than one dead name does.
 *
 * No address is cached: an old one may belong to a former primary or to another container.
 */
export class NameLookups {
  /** How many lookups of slow names may run at a time. */
  #slowLookupsMax = 1;
  /** By name and options, in the order of their requests. */
  readonly #lookups = new Map<string, Lookup>();
  readonly #slowNames = new Map<
    string,
    { readonly node: object; readonly backoffMs: number; readonly retryAt: number }
  >();

  /**
   * Lets slow names use half of the lookups that a larger pool runs at a time. UV_THREADPOOL_SIZE does not suffice for
   * that, since an application may have set it too late to take effect.
   */
  setThreadPoolSize(threads: number): void {
    this.#slowLookupsMax = Math.max(1, Math.floor(threads / 4));
  }

  /**
   * @param node any object that the names of one node share, such as those of its Sentinels
   * @returns a function that removes the listener
   */
  request(host: string, options: LookupOptions, node: object, listener: LookupListener): () => void {
    const key = JSON.stringify([host, options.family, options.hints, options.all]);
    const lookup = this.#lookups.getOrInsert(key, { host, options, node, listeners: new Set(), startedAt: null });
    lookup.listeners.add(listener);
    this.#startDueLookups();
    return () => {
      if (lookup.listeners.delete(listener) && lookup.startedAt === null) this.#keepTurn(key, lookup);
    };
  }

  /** Lets a lookup wait without a listener for a moment. Otherwise a dead name could take its thread for a whole timeout. */
  #keepTurn(key: string, lookup: Lookup): void {
    lookup.startedAt = null;
    this.#lookups.set(key, lookup);
    setTimeout(() => {
      if (lookup.listeners.size > 0 || lookup.startedAt !== null || this.#lookups.get(key) !== lookup) return;
      this.#lookups.delete(key);
      this.#startDueLookups();
    }, KEEP_TURN_MS).unref();
  }

  #startDueLookups(): void {
    const running = [...this.#lookups.values()].filter(({ startedAt }) => startedAt !== null);
    const suspects = [...running, ...this.#slowNames.values()];
    const rank = ({ host, node }: Lookup): number =>
      this.#slowNames.has(host) ? suspects.length + 1 : suspects.filter((other) => other.node === node).length;
    const next = [...this.#lookups]
      .filter(([, { host, startedAt }]) => startedAt === null && this.#mayStart(host, running))
      .sort(([, a], [, b]) => rank(a) - rank(b))
      .slice(0, Math.max(0, countLookupThreads() - running.length))
      .find(([, { listeners }]) => listeners.size > 0);
    if (next === undefined) return;
    this.#start(...next);
    this.#startDueLookups();
  }

  #mayStart(name: string, running: readonly Lookup[]): boolean {
    const slowName = this.#slowNames.get(name);
    if (slowName === undefined) return true;
    const now = performance.now();
    const runningSlowly = running.filter(
      ({ host, startedAt }) => this.#slowNames.has(host) || now - (startedAt ?? now) >= SLOW_MS,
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
        if (wasSlow) this.#markSlow(lookup, lastBackoffMs);
      };
      const [error] = result;
      if (error) reportFailure();
      else if (listeners.size === 0) this.#keepTurn(key, lookup);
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

  #markSlow({ host, node }: Lookup, lastBackoffMs: number): void {
    const backoffMs = Math.min(Math.max(BACKOFF_MS_MIN, 2 * lastBackoffMs), BACKOFF_MS_MAX);
    this.#slowNames.set(host, { node, backoffMs, retryAt: performance.now() + backoffMs });
    const [oldest = host] = this.#slowNames.keys();
    if (this.#slowNames.size > SLOW_NAMES_MAX) this.#slowNames.delete(oldest);
    // A timer can fire a millisecond early.
    setTimeout(() => this.#startDueLookups(), backoffMs + 2).unref();
  }
}

/** If the variable was set too late to take effect, the further lookups merely wait in the pool. */
function countLookupThreads(): number {
  // biome-ignore lint/style/noProcessEnv: this is a setting of Node.js, not of the engine.
  return Math.max(1, Math.ceil((Number(process.env.UV_THREADPOOL_SIZE) || 4) / 2));
}

/** One for the process, like the thread pool. */
export const nameLookups: NameLookups = new NameLookups();
