import type { Clock } from "@/lib/engine/core";
import type { ReadAnswer } from "@/lib/masters";

/**
 * Keys that change within this time are read together, milliseconds. The time grows with the rate of changes, so that a lock that is taken and
 * released at once costs the node one read, and each read is of many keys.
 */
const GATHER_MS_MIN = 4;
const GATHER_MS_MAX = 50;
/** The shortest time applies up to so many changes a second, the longest from so many on. */
const FEW_PER_SECOND = 1200;
const MANY_PER_SECOND = 2400;
/** Keys read in one round trip: as many as a step of `SCAN` reads. */
const BATCH_MAX = 1000;
const BATCH_MIN = 10;
/** Between two full batches, milliseconds. */
const BETWEEN_FULL_MS = 3;
/** After a failed read, milliseconds. */
const RETRY_MS = 50;
/**
 * Keys that wait to be read; when there are more, everything is read again. Below that it would not be cheaper: a reading of everything
 * also reads what has not changed, and meanwhile each changed lock is read once more before it is judged.
 */
const WAITING_MAX = 250_000;

export interface ChangeQueueSetup {
  readonly clock: Clock;
  /** Lowers `WAITING_MAX` where memory is short. */
  readonly waitingMax?: number | undefined;
  /** Reads keys and stores the result. Never rejects. */
  read(resources: readonly string[]): Promise<ReadAnswer>;
  /** Too many keys waited, and the queue was cleared. */
  onOverflow(): void;
}

/** Keys of one node that changed and wait to be read: each once, in batches, one batch at a time. */
export class ChangeQueue {
  readonly #setup: ChangeQueueSetup;
  /** In the order in which they are read. */
  #waiting = new Set<string>();
  /** One that changed again meanwhile waits as well. */
  #underWay: ReadonlySet<string> = new Set();
  readonly #rate = new ChangeRate();
  #batchMax = BATCH_MAX;
  #cancel: (() => void) | null = null;
  #isStopped = false;
  /** How many keys were read or cleared so far. */
  #done = 0;
  /** Resolve when `#done` reaches their target. */
  #watchers: { readonly target: number; readonly settle: (isRead: boolean) => void }[] = [];

  constructor(setup: ChangeQueueSetup) {
    this.#setup = setup;
  }

  add(resources: readonly string[]): void {
    this.#rate.note(this.#setup.clock.now(), resources.length);
    for (const resource of resources) this.#waiting.add(resource);
    if (this.#waiting.size <= (this.#setup.waitingMax ?? WAITING_MAX)) this.#readSoon();
    else {
      this.clear();
      this.#setup.onOverflow();
    }
  }

  /** Keys that changed and are not read yet. */
  get size(): number {
    return this.#waiting.size + this.#underWay.size;
  }

  /** Whether a key changed and is not read yet. */
  has(resource: string): boolean {
    return this.#waiting.has(resource) || this.#underWay.has(resource);
  }

  /** Resolves to true when every key that waits now was read; to false when the queue was cleared. */
  caughtUp(): Promise<boolean> {
    if (this.size === 0) return Promise.resolve(true);
    return new Promise((settle) => {
      this.#watchers.push({ target: this.#done + this.size, settle });
    });
  }

  /** Removes all keys that wait. */
  clear(): void {
    this.#done += this.#waiting.size;
    this.#waiting.clear();
    for (const { settle } of this.#watchers.splice(0)) settle(false);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.clear();
  }

  #readSoon(delayMs = this.#untilTickMs()): void {
    const isIdle = this.#cancel === null && this.#underWay.size === 0;
    if (this.#isStopped || !isIdle || this.size === 0) return;
    this.#cancel = this.#setup.clock.schedule(delayMs, () => {
      this.#cancel = null;
      void this.#readBatch();
    });
  }

  /**
   * Reads begin when the clock is at a multiple of the time to gather. So all nodes are read at the same time, and a lock that was just taken
   * on all of them is not judged by some of them only.
   */
  #untilTickMs(): number {
    const now = this.#setup.clock.now();
    const share = (this.#rate.perSecond(now) - FEW_PER_SECOND) / (MANY_PER_SECOND - FEW_PER_SECOND);
    const gatherMs = Math.round(GATHER_MS_MIN + (GATHER_MS_MAX - GATHER_MS_MIN) * Math.min(1, Math.max(0, share)));
    return gatherMs - (now % gatherMs);
  }

  /** Takes the first keys out. */
  #takeBatch(): readonly string[] {
    const batch: string[] = [];
    for (const resource of this.#waiting) {
      if (batch.length === this.#batchMax) break;
      batch.push(resource);
      this.#waiting.delete(resource);
    }
    return batch;
  }

  async #readBatch(): Promise<void> {
    const batch = this.#takeBatch();
    this.#underWay = new Set(batch);
    const answer = await this.#setup.read(batch);
    this.#underWay = new Set();
    if (answer.kind === "readings") {
      this.#batchMax = Math.min(BATCH_MAX, this.#batchMax * 2);
      this.#done += batch.length;
      this.#tell();
      // After a full batch, the remaining keys have waited already.
      this.#readSoon(batch.length < BATCH_MAX ? this.#untilTickMs() : BETWEEN_FULL_MS);
    } else {
      this.#batchMax = Math.max(BATCH_MIN, Math.round(this.#batchMax / 2));
      const younger = this.#waiting;
      // In front again, since `caughtUp` counts on the order. Those that changed again meanwhile are read only once.
      this.#waiting = new Set([...batch, ...younger]);
      this.#done += batch.length + younger.size - this.#waiting.size;
      this.#readSoon(RETRY_MS);
    }
  }

  #tell(): void {
    const due = this.#watchers.filter(({ target }) => target <= this.#done);
    this.#watchers = this.#watchers.filter(({ target }) => target > this.#done);
    for (const { settle } of due) settle(true);
  }
}

/** The rate covers the last one or two of these, milliseconds: after a delay of this process many changes arrive at once. */
const OVER_MS = 100;

/** How many changes a second arrive. */
export class ChangeRate {
  #since = Number.NEGATIVE_INFINITY;
  #changes = 0;
  #changesBefore = 0;

  /** @param now monotonic milliseconds */
  note(now: number, changes: number): void {
    this.#turn(now);
    this.#changes += changes;
  }

  /** @param now monotonic milliseconds */
  perSecond(now: number): number {
    this.#turn(now);
    return ((this.#changesBefore + this.#changes) * 1000) / (OVER_MS + now - this.#since);
  }

  #turn(now: number): void {
    const overMs = now - this.#since;
    if (overMs < OVER_MS) return;
    this.#changesBefore = overMs < 2 * OVER_MS ? this.#changes : 0;
    this.#changes = 0;
    this.#since = overMs < 2 * OVER_MS ? this.#since + OVER_MS : now;
  }
}

/** An average is taken over so long, milliseconds. */
const AVERAGE_OVER_MS = 5000;

/** How many changes a second there are on the average of some seconds, whatever the bursts among them. */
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
