import { systemClock } from "@/lib/engine/redis";
import type { ChangesBeforeLoss } from "@/lib/engine/redis/node-api";

/** How long each change of a key is remembered at least, milliseconds. Even a busy console has read the key by then. */
const KEPT_MS = 3000;

interface Change {
  readonly at: number;
  readonly resources: readonly string[];
}

/** Remembers which keys changed shortly before a node lost all of them. A lock among these may have been released. */
export class RecentChanges {
  /** See `MasterStatus.changesBeforeLoss`. */
  beforeLoss: ChangesBeforeLoss | undefined;
  #older: readonly Change[] = [];
  #newer: Change[] = [];
  #newerSince = Number.NEGATIVE_INFINITY;
  readonly #now: () => number;

  /** @param now monotonic milliseconds */
  constructor(now: () => number = systemClock.now) {
    this.#now = now;
  }

  /** @param resources keys that changed; null: the node was flushed, or no longer reports changes */
  note(resources: readonly string[] | null): void {
    const at = this.#now();
    if (resources === null) {
      const changes = [...this.#older, ...this.#newer];
      const keys = new Map(changes.flatMap((change) => change.resources.map((key) => [key, change.at] as const)));
      this.beforeLoss = { at, keys };
      return;
    }
    if (at - this.#newerSince > KEPT_MS) {
      this.#older = this.#newer;
      this.#newer = [];
      this.#newerSince = at;
    }
    this.#newer.push({ at, resources });
  }
}
