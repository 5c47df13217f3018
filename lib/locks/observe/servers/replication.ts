// Estimates until when a promoted replica received its primary's writes. A replication offset counts the bytes of
// writes, so samples of the primary's offset convert an offset to a time. For example, the primary had offset 100 at
// 1 s and 200 at 2 s, and the replica was promoted at 150: it has every write before 1 s, and none after 2 s.
// It may or may not have a write in between. Times are monotonic milliseconds.

import { setBounded } from "@/lib/contract";
import type { MasterStatus } from "@/lib/engine/redis";

const OFFSET_SAMPLES_MAX = 60;
const PRIMARIES_MAX = 1000;

type Primary = Pick<MasterStatus, "replicationId" | "formerReplicationId" | "counters">;

/** A replication offset that a primary's status has shown. */
interface OffsetSample {
  readonly offset: number;
  /** The earliest time at which the last status with this offset can have been read. */
  readonly at: number;
  /** When the first status with this offset was noted. The primary had reached the offset by then. */
  readonly reachedBy: number;
}

/** How much a replica had received from its former primary when it was promoted. */
export interface Promotion {
  /** The replica received every write before this time. */
  readonly replicatedUntil: number;
  /**
   * Writes until this time may have arrived too: the former primary was then seen at or beyond the replica's final
   * offset. Infinite if the replica got further than every sample, and so may have all writes.
   */
  readonly mayHaveUntil: number;
}

/**
 * Records the replication offsets of one node's primaries over time, to date the writes that a failover has lost. A
 * node has one primary, or one for each shard of a Redis Cluster.
 */
export class ReplicationOffsets {
  /** The recorded offsets of each replication ID, oldest first. */
  readonly #marks = new Map<string, OffsetSample[]>();

  /** @param at the status was read at this time or later */
  note({ replicationId, counters }: Primary, at: number, now: number): void {
    const offset = counters?.replicationOffset;
    if (!replicationId || offset == null) return;
    const marks = this.#marks.get(replicationId) ?? [];
    // A new primary of a shard still has its status as a replica until it is probed.
    if (offset < (marks.at(-1)?.offset ?? 0)) return;
    const { reachedBy = now } = (marks.at(-1)?.offset === offset && marks.pop()) || {};
    if (marks.push({ at, offset, reachedBy }) > OFFSET_SAMPLES_MAX) marks.shift();
    setBounded(this.#marks, replicationId, marks, PRIMARIES_MAX);
  }

  /** Returns each promotion once; null unless this server has replaced a primary that was read. */
  takePromotion({ formerReplicationId, counters }: Primary): Promotion | null {
    const marks = this.#marks.get(formerReplicationId ?? "");
    if (marks === undefined || !counters?.promotionOffset) return null;
    this.#marks.delete(formerReplicationId ?? "");
    // `promotionOffset` is the first offset that did not come from the former primary.
    const receivedOffset = counters.promotionOffset - 1;
    const last = marks.findLast(({ offset }) => offset <= receivedOffset);
    const next = marks.find(({ offset }) => offset >= receivedOffset);
    const replicatedUntil = last?.at ?? Number.NEGATIVE_INFINITY;
    return { replicatedUntil, mayHaveUntil: Math.max(replicatedUntil, next?.reachedBy ?? Number.POSITIVE_INFINITY) };
  }
}
