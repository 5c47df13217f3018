// Finds the attempts that the engine's restart guard refuses although a quorum wrote their key. The client deletes those
// keys at once, so they look like a short hold. Times are monotonic milliseconds.

import { TIMING_ERROR_MS } from "@/lib/contract";
import { HOLDER_NOTICE_MS, quarantineFor, quorumOf } from "@/lib/engine/core";
import type { RecentLoss } from "@/lib/engine/redis";
import { mayOverlap } from "../overlaps/overlaps";
import type { HoldEntry } from "../records/hold-table";

/** A refused attempt keeps its keys for less than this. */
const REFUSED_MS = 1000;

interface Quarantine extends Pick<RecentLoss, "cause" | "isEmptied"> {
  readonly from: number;
  readonly until: number;
}

/** Keys with a token of the engine, which nobody renewed or reported. */
interface EngineKeys {
  readonly startedAt: number;
  readonly endedAt: number;
  readonly ttlMs: number;
}

export class GuardRefusals {
  /** By node, its latest quarantine. One that is over stays, since holds are judged some time after their end. */
  readonly #quarantines = new Map<string, Quarantine>();
  #quorum = 1;

  /** @param losses by node, for all that decide who holds a lock */
  noteLosses(losses: ReadonlyMap<string, RecentLoss | null | undefined>, now: number): void {
    this.#quorum = quorumOf(losses.size);
    for (const [node, loss] of losses) {
      const known = this.#quarantines.get(node);
      if (loss) this.#quarantines.set(node, { ...loss, from: now - loss.agoMs, until: now + loss.quarantinedForMs });
      else if (known !== undefined && known.until > now) this.#quarantines.set(node, { ...known, until: now });
    }
  }

  /** Whether the guard would have refused these keys the lock. @param holds those of the same lock */
  isRefused({ startedAt, endedAt, ttlMs }: EngineKeys, holds: readonly HoldEntry[]): boolean {
    const quarantines = [...this.#quarantines.values()].filter(
      ({ from, until }) => from - TIMING_ERROR_MS <= startedAt && startedAt <= until + TIMING_ERROR_MS,
    );
    if (quarantines.length === 0 || endedAt - startedAt >= REFUSED_MS) return false;
    const waiting = quarantines.filter((each) => startedAt < each.from + findWaitMs(each, ttlMs)).length;
    // With fewer such nodes, a lock is refused only while it had another holder, of whom a node may still have a key.
    const isInTheWay = ({ hold }: HoldEntry): boolean =>
      hold.record.end === "lost" &&
      // `mayOverlap` allows for the error of the times in the other direction.
      mayOverlap(hold, startedAt - 2 * TIMING_ERROR_MS) &&
      (waiting > 0 || hold.record.loss?.nodes.some(({ fate }) => fate === "kept" || fate === "silent") === true);
    return waiting >= this.#quorum || holds.some(isInTheWay);
  }
}

/** For how long after its loss a node may cause a refusal although no node has the key. */
function findWaitMs({ cause, isEmptied }: Quarantine, ttlMs: number): number {
  if (isEmptied) return Math.max(quarantineFor(ttlMs), HOLDER_NOTICE_MS) + TIMING_ERROR_MS;
  return cause === "restarted" ? HOLDER_NOTICE_MS + TIMING_ERROR_MS : Number.NEGATIVE_INFINITY;
}
