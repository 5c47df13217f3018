import type { QueuePlace, Token } from "@/lib/engine/core";

interface Waiter {
  readonly since: number;
  readonly round: number;
  readonly token: Token;
  readonly aliveUntil: number;
  readonly handOverMs: number;
}

/** The waiter to whom a key is handed. */
export interface NextWaiter {
  readonly waiter: string;
  readonly round: number;
  readonly token: Token;
  readonly handOverMs: number;
}

/** The queues of one simulated server. They work like the scripts of lib/engine/redis. */
export class SimulatedQueues {
  /** Includes the waiters to whom a key was handed, which are no longer in the queue. */
  readonly #waiters = new Map<string, Map<string, Waiter>>();
  readonly #queues = new Map<string, Set<string>>();

  /** The token of the waiter's last round; null when the waiter is not known. */
  tokenOf(resource: string, waiter: string): Token | null {
    return this.#waiters.get(resource)?.get(waiter)?.token ?? null;
  }

  /** Whether a key with this token and TTL was only handed to a waiter, who has not acquired it yet. */
  isHandedOver(resource: string, token: string | null, leftMs: number): boolean {
    const waiters = [...(this.#waiters.get(resource)?.values() ?? [])];
    return waiters.some((waiter) => waiter.token === token && leftMs <= waiter.handOverMs);
  }

  /** Adds the waiter, or updates it. @returns false when a later round has already arrived */
  join(
    resource: string,
    token: Token,
    { waiter, since, round, aliveForMs, handOverMs }: QueuePlace,
    now: number,
  ): boolean {
    const known = this.#waiters.get(resource)?.get(waiter);
    if (known !== undefined && known.round > round) return false;
    const place = { since: since ?? known?.since ?? now, round, token, aliveUntil: now + aliveForMs, handOverMs };
    this.#waiters.getOrInsert(resource, new Map()).set(waiter, place);
    this.#queues.getOrInsert(resource, new Set()).add(waiter);
    return true;
  }

  /** Removes the waiter from the queue, since it gets the key. Its state is kept. */
  dequeue(resource: string, waiter: string): void {
    this.#queues.get(resource)?.delete(waiter);
  }

  /** @returns the token of its last round; null when the waiter is not known, or has acquired again after `round` */
  leave(resource: string, { waiter, round }: Pick<QueuePlace, "waiter" | "round">): Token | null {
    const known = this.#waiters.get(resource)?.get(waiter);
    if (known !== undefined && known.round > round) return null;
    this.#drop(resource, waiter);
    return known?.token ?? null;
  }

  #drop(resource: string, waiter: string): void {
    this.#queues.get(resource)?.delete(waiter);
    this.#waiters.get(resource)?.delete(waiter);
  }

  /** The first waiter that is alive. Dead ones before it are removed. */
  head(resource: string, now: number): NextWaiter | null {
    for (const waiter of this.order(resource)) {
      const known = this.#waiters.get(resource)?.get(waiter);
      if (known !== undefined && known.aliveUntil >= now) return { waiter, ...known };
      this.#drop(resource, waiter);
    }
    return null;
  }

  /** The waiters in the order of the queue. */
  order(resource: string): readonly string[] {
    const sinceOf = (waiter: string): number => this.#waiters.get(resource)?.get(waiter)?.since ?? 0;
    return [...(this.#queues.get(resource) ?? [])].sort((a, b) => sinceOf(a) - sinceOf(b) || (a < b ? -1 : 1));
  }

  clear(): void {
    this.#waiters.clear();
    this.#queues.clear();
  }
}
