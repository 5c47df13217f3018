// The threads that wait for one of Redisson's locks. Times are monotonic milliseconds.

import { setBounded } from "@/lib/contract";
import type { Thread } from "@/lib/masters/layouts";

/**
 * A waiting thread tries twice in quick succession, and again whenever the TTL in its last reply has passed. This is
 * the tolerance for both times.
 */
const RETRY_ERROR_MS = 1500;
const THREADS_MAX = 200;

export interface ThreadWait {
  readonly thread: Thread;
  readonly address: string;
  readonly since: number;
  /** When it was last known to wait. */
  readonly seenAt: number;
}

interface Attempts extends ThreadWait {
  /** When the key expires, as the reply to its last attempt said. */
  readonly retryAt: number;
  /** Its last attempt continued a wait. A single one is a `tryLock()` without a timeout. */
  readonly isWaiting: boolean;
  /** A waiter for a fair lock listens on a channel of its own, and may not try again for minutes. */
  isSubscribed: boolean;
}

export class ThreadWaits {
  readonly #byThread = new Map<string, Attempts>();

  /** @param expiresAt of the key at that moment */
  noteRefusal(thread: Thread, address: string, at: number, expiresAt: number): void {
    const known = this.#byThread.get(thread.id);
    const isNear = (time: number): boolean => Math.abs(at - time) <= RETRY_ERROR_MS;
    const isWaiting = known !== undefined && (known.isSubscribed || isNear(known.seenAt) || isNear(known.retryAt));
    const attempts = {
      thread,
      address,
      since: isWaiting ? known.since : at,
      seenAt: at,
      retryAt: expiresAt,
      isWaiting,
      isSubscribed: known?.isSubscribed === true,
    };
    setBounded(this.#byThread, thread.id, attempts, THREADS_MAX);
  }

  noteSubscription({ id }: Thread): void {
    const known = this.#byThread.get(id);
    if (known !== undefined) known.isSubscribed = true;
  }

  /** The thread has acquired the lock, or has given up. */
  noteEnd({ id }: Thread): void {
    this.#byThread.delete(id);
  }

  list(now: number): ThreadWait[] {
    return [...this.#byThread.values()].flatMap(
      ({ thread, address, since, seenAt, retryAt, isWaiting, isSubscribed }) =>
        isSubscribed || (isWaiting && now <= retryAt + RETRY_ERROR_MS)
          ? { thread, address, since, seenAt: isSubscribed ? now : seenAt }
          : [],
    );
  }
}
