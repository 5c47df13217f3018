// What counting short holds keeps for each family. A *short hold* ends before it can be read, and is inferred from
// tracking *messages*, each of which says only that a key changed. Times are monotonic milliseconds.

import type { InferredHold } from "@/lib/contract";
import { RecentMap } from "../../common/recent-map";
import type { FamilyRecord, FamilyRecords } from "../../recognize/family-records";
import { MessageModel } from "./message-model";

/** The limit on the holds, of all families together, that wait for their family to be confirmed. */
const PENDING_MAX = 20_000;
const PENDING_PER_FAMILY_MAX = 2000;

/** The state that `ShortHolds` keeps for one family. */
export interface Estimates {
  readonly model: MessageModel;
  /** One of its keys seems to have come and gone. */
  isShortLived: boolean;
  /** The family's messages are ignored until this time, because one of its keys held data. */
  ignoredUntil: number;
  /** The number of probes: readings made only to see whether the family's keys are locks. */
  probes: number;
  probedAt: number;
  /** How often an early reading of a busy lock was requested with `admitEarlyReading`. */
  earlyReadings: number;
  /** The readings that its `QuorumReader`s have made, and when its clients were last seen to contend. */
  quorumReadings: number;
  contendedAt: number;
  /**
   * How many more pairs of messages are followed by a reading, which shows whether the pair was the two writes of one
   * acquire.
   */
  pairsToVerify: number;
}

/**
 * Keeps the `Estimates` of each family. Also defers the holds of an unconfirmed family until it is confirmed, since a
 * short lock is rarely read the first time.
 */
export class FamilyEstimates {
  readonly #records: FamilyRecords;
  readonly #estimates = new WeakMap<FamilyRecord, Estimates>();
  readonly #pending = new RecentMap<readonly InferredHold[]>(PENDING_MAX, ({ length }) => length + 10);

  constructor(records: FamilyRecords) {
    this.#records = records;
    records.onMerge((from, into) => this.#estimates.set(into, { ...this.of(from) }));
  }

  of(family: FamilyRecord): Estimates {
    return this.#estimates.getOrInsertComputed(family, createEstimates);
  }

  defer(resource: string, holds: readonly InferredHold[]): void {
    const name = this.#records.families.note(resource);
    this.#pending.set(name, (this.#pending.get(name) ?? []).concat(holds).slice(-PENDING_PER_FAMILY_MAX));
  }

  /** Removes and returns the deferred holds in this name's family whose own names are now confirmed. */
  takeDeferred(resource: string, isConfirmed: (resource: string) => boolean): readonly InferredHold[] {
    const name = this.#records.families.find(resource);
    const holds = this.#pending.get(name) ?? [];
    this.#pending.set(
      name,
      holds.filter((hold) => !isConfirmed(hold.resource)),
    );
    return holds.filter((hold) => isConfirmed(hold.resource));
  }

  /**
   * Removes and returns the deferred holds whose families have been confirmed.
   *
   * @param since holds that ended before this time are dropped
   */
  takeConfirmed(since: number, isClient: (clientId: string) => boolean): InferredHold[] {
    return [...this.#pending.entries()].flatMap(([name, holds]) => {
      const family = this.#records.find(name);
      if (family?.clientId && isClient(family.clientId)) this.#records.open(name, true).isConfirmed = true;
      if (family?.isConfirmed || (holds.at(-1)?.endedAt ?? 0) < since) this.#pending.delete(name);
      return family?.isConfirmed ? holds.filter(({ endedAt }) => endedAt >= since) : [];
    });
  }
}

function createEstimates(): Estimates {
  return {
    model: new MessageModel(),
    isShortLived: false,
    ignoredUntil: Number.NEGATIVE_INFINITY,
    probes: 0,
    probedAt: Number.NEGATIVE_INFINITY,
    earlyReadings: 0,
    quorumReadings: 0,
    contendedAt: Number.NEGATIVE_INFINITY,
    pairsToVerify: 3,
  };
}
