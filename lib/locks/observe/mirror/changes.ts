// Queues the keys that tracking has reported as changed on one node, and decides when each is read.
//
// A key is *stored* if the mirror has its name, and *new* otherwise. A *short lock* is released within `SHORT_LOCK_MS`,
// so reading it usually finds nothing. Tracking does not say how a key changed, so a new key looks like a short lock if
// its reports are *paired* (even in number), or if the last one is more recent than that time. Reading such a key can
// be *deferred*: it stays in the queue.

import { countDrops } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import type { ReadAnswer } from "@/lib/masters";
import { shareRuns } from "../../common/shared-work";

/** Keys read in one round trip. A failure halves the number. */
const BATCH_MAX = 500;
const BATCH_MIN = 10;
/**
 * The most keys that wait to be read. Beyond it, the whole node is read again. For fewer keys that would not be
 * cheaper: it also reads the unchanged keys, and meanwhile each changed lock is read once more before it is judged.
 */
const WAITING_MAX = 250_000;
/** The two reports of a short lock, its acquire and its release, arrive within this time. */
export const SHORT_LOCK_MS = 250;
/**
 * Above this many short locks per second, reading them is deferred. Nobody can follow more on a page, and reading the
 * few that happen to be held would double the CPU time.
 */
const SHORT_LOCKS_PER_SECOND_MAX = 120;
/** With more waiting keys than this, short locks are no longer deferred. It is also the batch size of `areGone`. */
const DEFERRED_MAX = 1000;
/** In `readAll`, the fewest short locks that are worth an extra round trip to check that they are gone. */
const PAIRED_MIN = 100;

/** The tracking messages ("reports") about one key since it was last read. Times are monotonic milliseconds. */
export interface Reports {
  readonly firstAt: number;
  lastAt: number;
  /** The number of reports is even, as after the acquire and the release of a short lock. */
  isPaired: boolean;
  /** The key is included in the next reading, even if it looks like a short lock. */
  isHurried: boolean;
}

export interface ChangeQueueSetup {
  readonly clock: Clock;
  /** Lowers `WAITING_MAX` where memory is short. */
  readonly waitingMax?: number | undefined;
  /** Reads keys and stores the result. Never rejects. */
  read(resources: readonly string[], reports: ReadonlyMap<string, Reports>): Promise<ReadAnswer>;
  isStored(resource: string): boolean;
  /** Whether none of these keys exists; false also when that is not known. */
  areGone(resources: readonly string[]): Promise<boolean>;
  /** Too many keys waited, and the queue was cleared. */
  onOverflow(): void;
}

/** Keys of one node that changed and wait to be read: each once, in batches, one batch at a time. */
export class ChangeQueue {
  readonly #setup: ChangeQueueSetup;
  #waiting = new Map<string, Reports>();
  /** The keys of the reading under way. A key that changed again meanwhile is in `#waiting` as well. */
  #underWay = new Map<string, Reports>();
  /** Set by `readAll`, and reset by the run of `#read` that serves the call. */
  #wantsAll = false;
  /** The same for `readSettled`. */
  #wantsPaired = false;
  #batchMax = BATCH_MAX;
  readonly #pairRate: AverageRate;
  #crowdedUntil = Number.NEGATIVE_INFINITY;

  constructor(setup: ChangeQueueSetup) {
    this.#setup = setup;
    this.#pairRate = new AverageRate(setup.clock.now());
  }

  /** Whether there are so many short locks that even an active console should defer reading them. */
  get hasManyShortLocks(): boolean {
    return this.#setup.clock.now() < this.#crowdedUntil;
  }

  add(resources: readonly string[]): void {
    const now = this.#setup.clock.now();
    let pairs = 0;
    for (const resource of resources) {
      const reports = this.#waiting.get(resource);
      if (reports === undefined)
        this.#waiting.set(resource, { firstAt: now, lastAt: now, isPaired: false, isHurried: false });
      else {
        reports.lastAt = now;
        reports.isPaired = !reports.isPaired;
        if (reports.isPaired) pairs += 1;
      }
    }
    if (this.#pairRate.note(now, pairs) > SHORT_LOCKS_PER_SECOND_MAX) this.#crowdedUntil = now + 1.5 * AVERAGE_OVER_MS;
    if (this.#waiting.size <= (this.#setup.waitingMax ?? WAITING_MAX)) return;
    countDrops("changed_keys", this.#waiting.size);
    this.clear();
    this.#setup.onOverflow();
  }

  /** Includes a key in the next reading, if it has changed. */
  hurry(resource: string): void {
    const reports = this.#waiting.get(resource);
    if (reports !== undefined) reports.isHurried = true;
  }

  /** The number of unread keys, including the waiting ones, while a reading is under way; 0 otherwise. */
  get overdue(): number {
    return this.#underWay.size === 0 ? 0 : this.#underWay.size + this.#waiting.size;
  }

  /** Whether a key changed and is not read yet. */
  has(resource: string): boolean {
    return this.#waiting.has(resource) || this.#underWay.has(resource);
  }

  /** Whether a key changed after its last reading was requested. */
  isWaiting(resource: string): boolean {
    return this.#waiting.has(resource);
  }

  /** The unread reports of a key, from before and after its reading was requested. */
  listReports(resource: string): Reports[] {
    return [this.#underWay.get(resource), this.#waiting.get(resource)].filter((reports) => reports !== undefined);
  }

  /** When each stored key that is not read yet was last reported. */
  listUnread(): ReadonlyMap<string, number> {
    const unread = [...this.#underWay, ...this.#waiting].filter(([resource]) => this.#setup.isStored(resource));
    return new Map(unread.map(([resource, { lastAt }]) => [resource, lastAt]));
  }

  /** Reads every key that waits. @returns false after a failure, or if the queue was cleared */
  readAll(): Promise<boolean> {
    this.#wantsAll = true;
    return this.#read();
  }

  /** Reads the waiting keys, except new ones that look like short locks and are probably gone again. */
  readLasting(): Promise<boolean> {
    return this.#read();
  }

  /**
   * Like `readLasting`, but includes the new keys with paired reports. Every key that last changed more than
   * `SHORT_LOCK_MS` ago is then read or found gone.
   */
  readSettled(): Promise<boolean> {
    this.#wantsPaired = true;
    return this.#read();
  }

  /** Removes the keys for which `isKept` is false, also from the reading under way. */
  keepOnly(isKept: (resource: string) => boolean): void {
    for (const reports of [this.#waiting, this.#underWay])
      for (const resource of reports.keys()) if (!isKept(resource)) reports.delete(resource);
  }

  clear(): void {
    this.#waiting = new Map();
    this.#underWay = new Map();
  }

  /**
   * Reads the keys that are due, in batches. It returns false if `clear` was called meanwhile, which shows as another
   * map in `#underWay`, or if a batch failed. After a failure, the unread keys wait again.
   */
  readonly #read = shareRuns(async (): Promise<boolean> => {
    const pairedMin = this.#wantsAll ? PAIRED_MIN : 2;
    const wanted = this.#takeWanted();
    this.#underWay = wanted;
    await this.#dropGone(wanted, pairedMin);
    if (this.#underWay !== wanted) return false;
    for (const names = [...wanted.keys()]; names.length > 0;) {
      const batch = names.splice(0, this.#batchMax).filter((resource) => wanted.has(resource));
      if (batch.length === 0) continue;
      const { kind } = await this.#setup.read(batch, wanted);
      if (this.#underWay !== wanted) return false;
      if (kind !== "readings") {
        this.#batchMax = Math.max(BATCH_MIN, Math.round(this.#batchMax / 2));
        this.#waiting = new Map([...wanted, ...this.#waiting]);
        wanted.clear();
        return false;
      }
      this.#batchMax = Math.min(BATCH_MAX, this.#batchMax * 2);
      for (const resource of batch) wanted.delete(resource);
    }
    return true;
  });

  /**
   * Removes from `wanted` the new, unhurried keys with paired reports that no longer exist, which takes one command for
   * each batch. It stops when fewer than `pairedMin` are left, or at the first batch that may have an existing key. The
   * keys that stay in `wanted` are read as usual.
   */
  async #dropGone(wanted: Map<string, Reports>, pairedMin: number): Promise<void> {
    const paired: string[] = [];
    for (const [name, { isPaired, isHurried }] of wanted)
      if (isPaired && !isHurried && !this.#setup.isStored(name)) paired.push(name);
    while (paired.length >= pairedMin) {
      const batch = paired.splice(0, DEFERRED_MAX);
      if (!(await this.#setup.areGone(batch))) return;
      for (const resource of batch) if (!this.#setup.isStored(resource)) wanted.delete(resource);
    }
  }

  /**
   * Takes the keys for the next reading out of `#waiting`. For `readAll`, that is all of them. Otherwise it is:
   *
   * - stored and hurried keys
   * - new keys with paired reports, for `readSettled` or if more than `DEFERRED_MAX` keys wait
   * - new keys with unpaired reports, once the last report is `SHORT_LOCK_MS` old: such a key probably still exists
   */
  #takeWanted(): Map<string, Reports> {
    const waiting = this.#waiting;
    const wantsPaired = this.#wantsPaired || waiting.size > DEFERRED_MAX;
    this.#wantsPaired = false;
    if (this.#wantsAll) {
      this.#wantsAll = false;
      this.#waiting = new Map();
      return waiting;
    }
    const reportedBefore = this.#setup.clock.now() - SHORT_LOCK_MS;
    const wanted = new Map<string, Reports>();
    // `forEach` allocates no pair for each of the thousands of keys that are deferred.
    waiting.forEach((reports, resource) => {
      const isDue = reports.isPaired ? wantsPaired : reports.lastAt <= reportedBefore;
      if (!isDue && !reports.isHurried && !this.#setup.isStored(resource)) return;
      wanted.set(resource, reports);
      waiting.delete(resource);
    });
    return wanted;
  }
}

/** The period over which `AverageRate` averages. */
const AVERAGE_OVER_MS = 5000;

/** Averages the changes per second over consecutive periods, so that short bursts do not count. */
export class AverageRate {
  #since: number;
  #changes = 0;

  /** @param now monotonic milliseconds */
  constructor(now: number) {
    this.#since = now;
  }

  /** @param now monotonic milliseconds @returns the average when a period is over, else 0 */
  note(now: number, changes: number): number {
    this.#changes += changes;
    const overMs = now - this.#since;
    if (overMs < AVERAGE_OVER_MS) return 0;
    const perSecond = Math.round((this.#changes / overMs) * 1000);
    this.#since = now;
    this.#changes = 0;
    return perSecond;
  }
}
