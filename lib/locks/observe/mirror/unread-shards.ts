import type { Clock } from "@/lib/engine/core";
import type { Master } from "@/lib/masters";

type ShardGap = NonNullable<ReturnType<NonNullable<Master["listGaps"]>>>[number];

/** The shards of a Redis Cluster whose mirrored keys may be outdated. A shard that is back stays here until a later scan has ended. */
export class UnreadShards {
  readonly #master: Master;
  readonly #clock: Clock;
  readonly #onChange: () => void;
  /** By gap ID. `endedAt` is when the shard became readable again; infinite until then. */
  readonly #gaps = new Map<string, { readonly gap: ShardGap; endedAt: number }>();

  constructor(master: Master, clock: Clock, onChange: () => void) {
    this.#master = master;
    this.#clock = clock;
    this.#onChange = onChange;
    if (master.listGaps !== undefined) master.onChange(() => this.#update());
  }

  /**
   * Whether the node is a Redis Cluster. There, a key that a scan did not find may have moved or be on an unread shard,
   * so only reading it shows that it is gone.
   */
  get isSharded(): boolean {
    return (this.#master.listGaps?.() ?? null) !== null;
  }

  get hasReturned(): boolean {
    return [...this.#gaps.values()].some(({ endedAt }) => Number.isFinite(endedAt));
  }

  /** Why the list is incomplete; null when every shard is read. */
  get reason(): string | null {
    return [...new Set(Array.from(this.#gaps.values(), ({ gap }) => gap.reason))].join("; ") || null;
  }

  /** Why the state of a key is unknown; null when its shard is read. */
  findReason(resource: string): string | null {
    if (this.#gaps.size === 0) return null;
    for (const { gap } of this.#gaps.values()) if (gap.covers(resource)) return gap.reason;
    return null;
  }

  finishScan(startedAt: number): void {
    this.#update();
    const { size } = this.#gaps;
    for (const [id, { endedAt }] of this.#gaps) if (endedAt <= startedAt) this.#gaps.delete(id);
    if (this.#gaps.size < size) this.#onChange();
  }

  #update(): void {
    const { size } = this.#gaps;
    for (const known of this.#gaps.values()) known.endedAt = Math.min(known.endedAt, this.#clock.now());
    for (const gap of this.#master.listGaps?.() ?? [])
      this.#gaps.set(gap.id, { gap, endedAt: Number.POSITIVE_INFINITY });
    if (this.#gaps.size > size) this.#onChange();
  }
}
