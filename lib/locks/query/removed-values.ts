import type { Clock } from "@/lib/engine/core";

const KEPT_MS = 60 * 60_000;
const KEYS_MAX = 10_000;

/** What an undo needs. Times are monotonic milliseconds. */
export interface RemovedValue {
  /** The `undoId` of each removal that it reverts: a force-expire can follow a revoke. */
  readonly ids: readonly string[];
  readonly node: string;
  /** Secret: it may be a session. */
  readonly value: Buffer;
  /** Infinite without a TTL. */
  readonly expiresAt: number;
  /** What a revoke left in the key; null after a force-expire. */
  readonly marker: Buffer | null;
  /** Those of the value, and of the markers that replaced it. */
  readonly fingerprints: readonly string[];
  /** Only an admin could remove the key. */
  readonly needsAdmin: boolean;
  readonly removedAt: number;
  /** The key's count of tracking reports, with that of the removal. */
  readonly reports: number;
}

/** The values that this console has removed lately, by key. They exist only in its memory. */
export class RemovedValues {
  readonly #clock: Clock;
  readonly #kept = new Map<string, { readonly removed: RemovedValue; readonly cancel: () => void }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  keep(resource: string, removed: RemovedValue): void {
    this.forget(resource);
    const [oldest] = this.#kept.keys();
    if (oldest !== undefined && this.#kept.size === KEYS_MAX) this.forget(oldest);
    this.#kept.set(resource, { removed, cancel: this.#clock.schedule(KEPT_MS, () => this.forget(resource)) });
  }

  find(resource: string): RemovedValue | undefined {
    return this.#kept.get(resource)?.removed;
  }

  forget(resource: string): void {
    this.#kept.get(resource)?.cancel();
    this.#kept.delete(resource);
  }
}
