import {
  countDrops,
  type Hold,
  type HoldChanges,
  type HoldRecord,
  type InferredHold,
  type IssuePeriod,
  type Purpose,
  pushBounded,
  shiftHold,
} from "@/lib/contract";
import { createEstimatedState, toRecord } from "../state";
import { HoldBudget, type HoldClass } from "./budget";
import type { HoldEntry } from "./hold-table";

/** The size limit of each queue of statistics. A CLI command never calls `take`, so its queues are never emptied. */
const ENDED_MAX = 50_000;
/** Holds that one `take` returns, so that it is short after an event that ended many. */
const ENDED_AT_ONCE = 2500;
/** The most holds that wait to be stored. Notable holds may fill the queue to twice this size. */
const CHANGED_MAX = 10_000;
const PERIODS_MAX = 500;
/** A stored hold that still lasts is written again at this interval. That is done for at most `LASTING_MAX` holds. */
const REFRESH_MS = 60_000;
const LASTING_MAX = 2500;

type Condition = Hold["conditions"][number];

/**
 * Buffers what lib/history stores about holds, until `take` and `takePeriods` collect it. `offer` and `offerInferred`
 * queue single holds, as far as `HoldBudget` admits them. The `count` methods queue holds for the statistics, which
 * have no budget.
 *
 * A *pattern* is a hold's family. A *notable* hold had a problem or an operator's action (see `HoldClass`). An
 * *inferred* hold was too short to be read, and is known only from tracking messages or a trace.
 */
export class HoldLedger {
  readonly #budget = new HoldBudget();
  /** The class in which each hold was last offered; `stored` or `notable stored` once it was admitted. */
  readonly #offers = new WeakMap<HoldEntry, HoldClass | "stored" | "notable stored">();
  /**
   * Stored holds that last, with the time of their last write. A notable hold that the budget has refused waits here
   * too, and is stored if it lasts until its turn, so that it keeps its age through a restart.
   */
  readonly #lasting = new Map<HoldEntry, number>();
  readonly #changed = new Set<HoldEntry>();
  readonly #ended: HoldEntry[] = [];
  readonly #inferred: { readonly hold: InferredHold; readonly pattern: string }[] = [];
  readonly #started: { readonly pattern: string; readonly at: number }[] = [];
  #waitedMs = new Map<string, number>();
  /** The conditions that `takePeriods` has returned while they were still open. */
  readonly #reportedOpen = new WeakSet<Condition>();
  #closed: (readonly [HoldRecord, Condition])[] = [];

  /**
   * Queues a hold for storage if it is stored already or the budget admits it. Call it when the hold has lasted for a
   * while, has ended or has changed.
   */
  offer(entry: HoldEntry, isNotable: boolean, now: number): void {
    const hold = entry.hold.record;
    const before = this.#offers.get(entry);
    const kind = isNotable ? "notable" : hold.end === "expired" ? "expired" : "ordinary";
    if (before === kind) return;
    if (this.#changed.size >= CHANGED_MAX && !isNotable) return void countDrops("hold_records");
    const isStored = this.#isStored(entry) || this.#budget.admit(hold.pattern, kind, now);
    this.#offers.set(entry, isStored ? (isNotable || before === "notable stored" ? "notable stored" : "stored") : kind);
    if (isStored && this.#changed.size < 2 * CHANGED_MAX) this.#changed.add(entry);
    else if (isStored && !this.#changed.has(entry)) countDrops("hold_records");
    else if (!isStored && isNotable && hold.end === null && this.#lasting.size < LASTING_MAX)
      this.#lasting.set(entry, now);
  }

  /** Marks a hold that was read from the database as stored. */
  noteStored(entry: HoldEntry): void {
    this.#offers.set(entry, "stored");
  }

  /** Queues an ended hold for the statistics. */
  count(entry: HoldEntry): void {
    pushBounded(this.#ended, entry, ENDED_MAX, "hold_statistics");
  }

  countStart(pattern: string, at: number): void {
    pushBounded(this.#started, { pattern, at }, ENDED_MAX, "hold_statistics");
  }

  countInferred(hold: InferredHold, pattern: string): void {
    pushBounded(this.#inferred, { hold, pattern }, ENDED_MAX, "hold_statistics");
  }

  /** The inferred holds of a quiet family are stored, so that a short task can be found by its name. */
  offerInferred(hold: InferredHold, pattern: string, purpose: Purpose, now: number): void {
    if (this.#changed.size >= CHANGED_MAX) countDrops("hold_records");
    else if (this.#budget.admit(pattern, "estimated", now))
      this.#changed.add({ hold: createEstimatedState(hold, pattern, purpose) });
  }

  noteWaiting(pattern: string, ms: number): void {
    this.#waitedMs.set(pattern, (this.#waitedMs.get(pattern) ?? 0) + ms);
  }

  /**
   * Queues an ended condition for `takePeriods`, if it is notable or was returned while it was open. Others are left
   * out, since in an outage every short hold has a condition.
   */
  endCondition(
    hold: HoldRecord,
    { open, until }: { readonly open: Condition; readonly until: number },
    isNotable: boolean,
  ): void {
    if (this.#reportedOpen.has(open) || (isNotable && this.#closed.length < PERIODS_MAX))
      this.#closed.push([hold, { ...open, until }]);
    else if (isNotable) countDrops("hold_records");
  }

  /**
   * Removes and returns the buffered changes, with epoch times.
   *
   * @param epochOffsetMs wall clock minus monotonic clock
   * @param isLast returns all ended holds at once, and every stored hold that still lasts
   */
  take(now: number, epochOffsetMs: number, isLast = false): HoldChanges {
    for (const [entry, writtenAt] of this.#lasting) {
      const isStored = this.#isStored(entry);
      if (!isStored && entry.hold.record.end !== null) this.#lasting.delete(entry);
      else if (isLast || now - writtenAt >= REFRESH_MS) {
        if (!isStored) this.#offers.set(entry, "notable stored");
        this.#changed.add(entry);
      }
    }
    const stored = [...this.#changed].map((entry) => {
      const hold = toRecord(entry.hold);
      if (hold.end === null && (this.#lasting.has(entry) || this.#lasting.size < LASTING_MAX))
        this.#lasting.set(entry, now);
      else this.#lasting.delete(entry);
      const isNotable = this.#offers.get(entry) === "notable stored";
      return { hold: shiftHold(hold.end === null ? { ...hold, seenAt: now } : hold, epochOffsetMs), isNotable };
    });
    const ended = this.#ended.splice(0, isLast ? ENDED_MAX : ENDED_AT_ONCE).map((entry) => ({
      hold: shiftHold(toRecord(entry.hold), epochOffsetMs),
      isStored: this.#isStored(entry),
      areWaitersKnown: entry.hold.areWaitersKnown,
      isAssumed: entry.hold.isAssumed,
    }));
    const waitedMs = this.#waitedMs;
    this.#changed.clear();
    this.#waitedMs = new Map();
    const inferred = this.#inferred.splice(0).map(({ hold: { resource, endedAt, heldMs, isRewrite }, pattern }) => ({
      resource,
      pattern,
      endedAt: Math.round(endedAt + epochOffsetMs),
      heldMs,
      isRewrite,
    }));
    const started = this.#started.splice(0).map(({ pattern, at }) => ({ pattern, at: at + epochOffsetMs }));
    return { started, ended, inferred, stored, waitedMs };
  }

  /** The conditions that have ended since the last call, and the open conditions of the `current` holds. */
  takePeriods(current: readonly HoldRecord[], epochOffsetMs: number): IssuePeriod[] {
    const lasting = current.flatMap((hold) => {
      const condition = hold.conditions.at(-1);
      return condition?.until === null ? [[hold, condition] as const] : [];
    });
    for (const [, condition] of lasting) this.#reportedOpen.add(condition);
    return [...this.#closed.splice(0), ...lasting].map(([{ resource, fingerprint, client, sharers }, condition]) => ({
      // The fingerprint of a shared lock changes with each holder, which would split the period.
      ...{ ...condition, resource, fingerprint: sharers.length > 0 ? null : fingerprint, client },
      from: Math.round(condition.from + epochOffsetMs),
      until: condition.until === null ? null : Math.round(condition.until + epochOffsetMs),
    }));
  }

  #isStored(entry: HoldEntry): boolean {
    return this.#offers.get(entry)?.endsWith("stored") === true;
  }
}
