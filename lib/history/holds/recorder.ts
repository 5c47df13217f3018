import { randomUUID } from "node:crypto";
import { countDrops, type FamilyOf, type HoldChanges, maskIds, SerialQueue } from "@/lib/contract";
import { isCausedByRow, type Store } from "@/lib/database";
import { type Batch, countEntries, lockWriter, selectNextWrite, writeBatches } from "./batches";
import { sumBusyLocks, toBusyLock } from "./busy-locks";
import { BusyMeter } from "./busy-meter";
import { FamilyTrends } from "./family-trends";
import { addHold, addHolder, addInferredHold, createFigures, type Figures } from "./figures";
import { encodeHold } from "./hold-rows";
import { addSlice, createSlice, type Slice } from "./stats-rows";
import { HoldTotals } from "./totals";

/** Another console becomes the writer when the current one has not written for this long. */
const TAKE_OVER_MS = 15_000;
/** Once this many batches are queued, as during a database outage, new batches of one minute are merged. */
const UNMERGED_BATCHES_MAX = 60;
/** The most queued entries (see `countEntries`). Beyond it, the oldest batches are dropped. */
const PENDING_MAX = 50_000;

interface Families {
  readonly familyOf: FamilyOf;
  /** Whether the pattern's short holds cannot be counted now. */
  isPartial(pattern: string): boolean;
}

/** The default, which has learned nothing: a family is a name with its IDs masked. */
const DEFAULT_FAMILIES: Families = { familyOf: maskIds, isPartial: () => false };

/** The batch of one call of `add`, with its sequence number. */
type NumberedBatch = Batch & { readonly number: number };

/**
 * Writes the hold statistics and the ordinary holds. Of several consoles on one database, only one is the writer. The
 * others keep their batches until the writer has covered the same time, and take over when it stops.
 */
export class HoldRecorder {
  readonly totals: HoldTotals;
  readonly trends: FamilyTrends;
  readonly busy = new BusyMeter();
  readonly #families: Families;
  readonly #store: Store;
  readonly #wallClock: () => number;
  readonly #id = randomUUID();
  #pending: NumberedBatch[] = [];
  #added = 0;
  #addedAt: number | null = null;
  /** Batches up to this number may be in the database, so they must not change. */
  #sent = 0;
  readonly #flushes = new SerialQueue();

  constructor(store: Store, wallClock: () => number, families: Families = DEFAULT_FAMILIES) {
    this.totals = new HoldTotals(families.familyOf);
    this.trends = new FamilyTrends(store, families.familyOf);
    this.#families = families;
    this.#store = store;
    this.#wallClock = wallClock;
  }

  get pending(): readonly Batch[] {
    return this.#pending;
  }

  /**
   * Queues a batch with the changes since the last call, which was at most a few seconds ago.
   *
   * @param coverage how much of that time was observed, and for how much of it a server was polled
   */
  add(changes: HoldChanges, now: number, coverage: Pick<Slice, "observedMs" | "polledMs">): void {
    const { ended, inferred, stored, waitedMs } = changes;
    this.trends.add(
      [...(changes.started ?? []), ...inferred.map(({ pattern, endedAt }) => ({ pattern, at: endedAt }))],
      now,
    );
    const slices = new Map<number, Slice>();
    const sliceAt = (at: number): Slice => slices.getOrInsertComputed(Math.floor(at / 60_000) * 60_000, createSlice);
    const figuresAt = (at: number, pattern: string): Figures =>
      sliceAt(at).figures.getOrInsertComputed(pattern, () => createFigures());
    Object.assign(sliceAt(now), coverage);
    for (const [pattern, ms] of waitedMs) figuresAt(now, pattern).waitMs = Math.round(ms);
    for (const { hold, isStored, areWaitersKnown, isAssumed } of ended) {
      const figures = figuresAt(hold.seenAt, hold.pattern);
      addHold(figures, hold, isStored);
      if (areWaitersKnown) figures.waitMs ??= 0;
      if (isAssumed) figures.isAssumed = true;
    }
    for (const hold of inferred) addInferredHold(figuresAt(hold.endedAt, hold.pattern), hold);
    for (const { figures } of slices.values()) for (const [pattern, each] of figures) this.totals.add(pattern, each);
    for (const portion of this.busy.add(changes, now, coverage.observedMs)) {
      const figures = figuresAt(portion.at, portion.pattern);
      figures.busy.push(toBusyLock(portion.resource, portion));
      if (portion.holder !== null) addHolder(figures, portion.holder, 0, Math.round(portion.heldMs));
      figures.busyUntil = Math.max(figures.busyUntil, Math.round(portion.until));
    }
    for (const [pattern, each] of [...slices.values()].flatMap(({ figures }) => [...figures])) {
      each.busy = sumBusyLocks(each.busy);
      each.isPartial = this.#families.isPartial(pattern);
    }
    this.#added += 1;
    const holds = stored.flatMap(({ hold, isNotable }) => (isNotable ? [] : encodeHold(hold)));
    const until = Math.round(now);
    const from = Math.min(until, this.#addedAt ?? until - coverage.observedMs);
    this.#addedAt = until;
    this.#queue({ number: this.#added, from, until, slices: [...slices.values()], holds });
  }

  /** @param isLast lets another console take over at once @throws WriteFailure; the batches then stay queued */
  flush(isLast = false): Promise<void> {
    return this.#flushes.run(async () => {
      for (const last = this.#added; (this.#pending[0]?.number ?? last + 1) <= last;)
        if (!(await this.#write(isLast))) return;
    });
  }

  /** Writes the next batches if this console is or becomes the writer. @returns whether it is the writer */
  async #write(isLast: boolean): Promise<boolean> {
    const batches = selectNextWrite(this.#pending);
    const last = batches.at(-1) as NumberedBatch;
    const isFinal = isLast && last === this.#pending.at(-1);
    this.#sent = Math.max(this.#sent, last.number);
    let [isDone, isWriter] = [(batch: NumberedBatch): boolean => batch.number <= last.number, true];
    const written = this.#store.write(async (transaction) => {
      const { cluster } = this.#store.owner;
      const writer = await lockWriter(transaction, cluster);
      const ageMs = this.#wallClock() - writer.until;
      // `writer` is the stored state: who wrote last, the number of its last batch, and until when it has covered the
      // time. An `until` in the future was written before the clock stepped back.
      const isWritten = (batch: NumberedBatch): boolean =>
        writer.id === this.#id ? batch.number <= writer.number : ageMs > -TAKE_OVER_MS && batch.until <= writer.until;
      isWriter = writer.id === null || writer.id === this.#id || Math.abs(ageMs) > TAKE_OVER_MS;
      if (!isWriter) {
        isDone = isWritten;
        return;
      }
      const unwritten = batches.filter((batch) => !isWritten(batch));
      await writeBatches(transaction, cluster, unwritten, {
        ...writer,
        id: isFinal ? null : this.#id,
        number: last.number,
        until: Math.min(writer.until, last.until),
      });
    });
    // A row that the database will never accept must not block all later ones.
    await written.catch((error: unknown) => (isCausedByRow(error) ? undefined : Promise.reject(error)));
    this.#pending = this.#pending.filter((batch) => !isDone(batch));
    return isWriter;
  }

  #queue(batch: NumberedBatch): void {
    const last = this.#pending.at(-1);
    const isSameMinute = last !== undefined && Math.floor(last.until / 60_000) === Math.floor(batch.until / 60_000);
    if (!isSameMinute || this.#pending.length < UNMERGED_BATCHES_MAX || last.number <= this.#sent)
      this.#pending.push(batch);
    else {
      for (const slice of batch.slices) {
        const same = last.slices.find(({ at }) => at === slice.at);
        if (same === undefined) last.slices.push(slice);
        else addSlice(same, slice);
      }
      last.holds.push(...batch.holds);
      last.until = batch.until;
    }
    let size = this.#pending.reduce((sum, each) => sum + countEntries(each), 0);
    while (size > PENDING_MAX) {
      const dropped = countEntries(this.#pending.shift() as Batch);
      countDrops("history_rows", dropped);
      size -= dropped;
    }
  }
}
