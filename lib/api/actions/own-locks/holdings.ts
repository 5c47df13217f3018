import type { LockDetail } from "@/lib/contract";
import { type Clock, type Lock, type RedlockEngine, repeat } from "@/lib/engine/core";
import { fingerprintOf, systemClock } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import type { KeptAlive } from "./keep-alive";

const UNUSED_CHECK_MS = 1000;

/** A lock that was acquired through this console and not released yet. */
interface Holding {
  readonly lock: Lock;
  readonly engine: RedlockEngine;
  readonly masters: readonly Master[];
  readonly note: string | null;
  readonly keepAlive: KeptAlive | null;
}

/** The locks that were acquired through this console. */
export class Holdings {
  readonly #byToken = new Map<string, Holding>();
  readonly #fingerprints = new Set<string>();
  /** Each closes the masters from before one edit of the connection. */
  readonly #closers = new Set<() => Promise<void>>();

  add(lock: Lock, facts: Omit<Holding, "lock">): void {
    this.#prune();
    this.#byToken.set(lock.token, { lock, ...facts });
    this.#fingerprints.add(fingerprintOf(lock.token));
  }

  /** The lock with this token, if this console acquired it for this resource. */
  find(token: string, resource: string): Lock | null {
    const holding = this.#byToken.get(token);
    return holding?.lock.resources.includes(resource) ? holding.lock : null;
  }

  findEngine(token: string): RedlockEngine | null {
    return this.#byToken.get(token)?.engine ?? null;
  }

  /** The lock of this resource that this console extends by itself. The newest, since another console may just have released an earlier one. */
  findKeptAlive(resource: string): Lock | null {
    const holdings = [...this.#byToken.values()];
    return (
      holdings.findLast(({ lock, keepAlive }) => keepAlive !== null && lock.resources.includes(resource))?.lock ?? null
    );
  }

  remove(token: string): void {
    this.#byToken.get(token)?.keepAlive?.stop();
    this.#byToken.delete(token);
    this.#fingerprints.delete(fingerprintOf(token));
  }

  /** Whether the token of one of them has this fingerprint. Called for every lock in the list, so it must be fast. */
  isOwn(fingerprint: string): boolean {
    return this.#fingerprints.has(fingerprint);
  }

  /** What a page may show of it, without the token. */
  ownedByConsole(resource: string): LockDetail["ownedByConsole"] {
    this.#prune();
    for (const { lock, note, keepAlive } of this.#byToken.values()) {
      if (!lock.resources.includes(resource)) continue;
      const keepAliveUntil = keepAlive?.until ?? null;
      const endsInMs = keepAliveUntil === null ? null : Math.max(0, Math.round(keepAliveUntil - systemClock.now()));
      const end = endsInMs === null ? {} : { keepAliveEndsInMs: endsInMs };
      const failing = keepAlive?.isFailing() ? { extensionFailing: true as const } : {};
      const hold = { fingerprint: fingerprintOf(lock.token), validityMs: Math.floor(lock.remaining()) };
      const renewal = keepAlive === null ? {} : { renewal: hold };
      return { keepAlive: keepAlive !== null, resources: [...lock.resources], note, ...end, ...failing, ...renewal };
    }
    return null;
  }

  /** Removes and returns the locks that the console extends. The others belong to the clients that have their tokens. */
  takeKeptAlive(): Lock[] {
    this.#prune();
    const locks = [...this.#byToken.values()].filter(({ keepAlive }) => keepAlive !== null).map(({ lock }) => lock);
    for (const { token } of locks) this.remove(token);
    return locks;
  }

  /** The resources of the locks that the console extends. */
  listKeptAlive(): string[] {
    this.#prune();
    return [...this.#byToken.values()].flatMap(({ lock, keepAlive }) => (keepAlive === null ? [] : lock.resources));
  }

  /** Keeps replaced masters open while they have a lock, so that it keeps its holder and misses no extension. */
  retainMasters(masters: readonly Master[], clock: Clock): void {
    const close = async (): Promise<void> => {
      stop();
      this.#closers.delete(close);
      await Promise.allSettled(masters.map((master) => master.close()));
    };
    const closeIfUnused = (): void => {
      this.#prune();
      if (![...this.#byToken.values()].some((holding) => holding.masters === masters)) void close();
    };
    const stop = repeat(clock, UNUSED_CHECK_MS, closeIfUnused, true);
    this.#closers.add(close);
  }

  async closeRetainedMasters(): Promise<void> {
    await Promise.all([...this.#closers].map((close) => close()));
  }

  /** Removes expired locks. */
  #prune(): void {
    for (const [token, { lock }] of this.#byToken) if (lock.remaining() === 0) this.remove(token);
  }
}
