import type { Store } from "@/lib/database";
import { addRows } from "@/lib/database";

/** Length of a bucket, milliseconds. */
export const HOLDS_BUCKET_MS = 10 * 60 * 1000;
/** Names whose holds are counted, and values that are kept for each: the first ones of a bucket. */
const NAMES_MAX = 200;
const VALUES_MAX = 500;

interface Holds {
  count: number;
  /** Milliseconds. */
  readonly heldMs: number[];
}

/** How long locks of similar names were held, collected until they are written. */
export class HoldTimes {
  #byName = new Map<string, Holds>();

  /** A lock was released or has expired. @param name a pattern such as `orders:*` */
  note(name: string, heldMs: number): void {
    const holds = this.#byName.get(name) ?? { count: 0, heldMs: [] };
    if (holds.count === 0 && this.#byName.size >= NAMES_MAX) return;
    this.#byName.set(name, holds);
    holds.count += 1;
    if (holds.heldMs.length < VALUES_MAX) holds.heldMs.push(heldMs);
  }

  /** Writes what was collected as one bucket. @param at its beginning, epoch milliseconds @throws WriteFailure: then it is collected further */
  async write(store: Store, at: number): Promise<void> {
    const collected = this.#byName;
    if (collected.size === 0) return;
    // What ends during the write belongs to the next bucket.
    this.#byName = new Map();
    const rows = [...collected].map(([name, { count, heldMs }]) => {
      const sorted = heldMs.toSorted((a, b) => a - b);
      const quantile = (share: number) => sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? 0;
      return { at, name, holds: count, p50: quantile(0.5), p99: quantile(0.99) };
    });
    try {
      await store.write((transaction) =>
        addRows(
          transaction,
          "hold_times",
          rows.map((row) => ({ ...row, ...store.owner })),
        ),
      );
    } catch (error) {
      const meanwhile = this.#byName;
      this.#byName = collected;
      for (const [name, { heldMs }] of meanwhile) for (const ms of heldMs) this.note(name, ms);
      throw error;
    }
  }
}
