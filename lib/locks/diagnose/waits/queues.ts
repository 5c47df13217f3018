import type { Waiting } from "@/lib/contract";
import { isHeld } from "../../holds/observation";
import type { LockRows } from "../rows/lock-rows";
import { Rotation } from "../rows/rotation";
import type { LockRow } from "../rows/row";

/** A lock without known waiters is checked at most this often, and not before it is this old or has an issue. */
const DISCOVER_EVERY_MS = 5000;
/** Locks per rotation and poll. This bounds the load on Redis however many locks there are. */
const BATCH_SIZE = 20;

/** Waiters that were seen at every check of one hold. Times are monotonic milliseconds. */
interface Queue extends Pick<LockRow, "firstSeenAt"> {
  readonly waiters: number;
  readonly since: number;
  readonly checkedAt: number;
}

/** Returns when a lock's waiters began to wait, if its hold was resumed with recorded waiters; otherwise `now`. */
export type FindWaitingSince = (resource: string, now: number) => number;

export interface QueueReader {
  /** Whether the lock's library shows its waiters in Redis: in a queue, or on a channel of this lock alone. */
  hasQueue(lock: LockRow): boolean;
  /** Null when no node responds. */
  countWaiters(lock: LockRow): Promise<number | null>;
}

/** Measures how long waiters stay behind one hold, by polling the queues of a bounded number of locks at a time. */
export class QueueWatch {
  readonly #rows: LockRows;
  readonly #findWaitingSince: FindWaitingSince;
  readonly #queues = new Map<string, Queue>();
  /** The locks whose holds were resumed with recorded waiters. */
  readonly #resumed = new Set<string>();
  // A rotation visits its locks round-robin, one batch per poll. `#known` has the locks with known waiters, `#likely`
  // those with renewals or evidence of a problem, and `#others` the rest. They are separate, so that many idle locks do
  // not delay the checks of those that matter.
  readonly #known: Rotation;
  readonly #likely: Rotation;
  readonly #others: Rotation;
  #polling: Promise<readonly string[]> | null = null;

  constructor(rows: LockRows, findWaitingSince: FindWaitingSince) {
    this.#rows = rows;
    this.#findWaitingSince = findWaitingSince;
    this.#known = new Rotation(rows, BATCH_SIZE);
    this.#likely = new Rotation(rows, BATCH_SIZE, DISCOVER_EVERY_MS);
    this.#others = new Rotation(rows, BATCH_SIZE, DISCOVER_EVERY_MS);
  }

  noteLock({ resource, at }: LockRow): void {
    if (this.#findWaitingSince(resource, at) < at) this.#resumed.add(resource);
  }

  /** Checks the next locks, or joins the poll that is running. @returns those that have or had waiters */
  poll(reader: QueueReader, now: number): Promise<readonly string[]> {
    this.#polling ??= this.#poll(reader, now).finally(() => {
      this.#polling = null;
    });
    return this.#polling;
  }

  async #poll(reader: QueueReader, now: number): Promise<readonly string[]> {
    const rows = this.#choose(reader, now);
    const hadQueue = rows.map(({ resource }) => this.#queues.has(resource));
    await Promise.all(rows.map((row) => this.#check(row, reader, now)));
    return rows.flatMap(({ resource }, index) => (hadQueue[index] || this.#queues.has(resource) ? resource : []));
  }

  /** The locks that have a queue. */
  listAwaited(): Iterable<string> {
    return this.#queues.keys();
  }

  measure(resource: string, hold: Pick<LockRow, "firstSeenAt">): Waiting | null {
    const queue = this.#queues.get(resource);
    if (queue === undefined || !isQueueOfHold(queue, hold)) return null;
    return { count: queue.waiters, longestMs: Math.round(queue.checkedAt - queue.since) };
  }

  #choose(reader: QueueReader, now: number): LockRow[] {
    for (const [resource, queue] of this.#queues) {
      const row = this.#rows.all.get(resource);
      if (row === undefined || !isQueueOfHold(queue, row)) this.#queues.delete(resource);
    }
    for (const resource of this.#resumed)
      if (this.#findWaitingSince(resource, now) >= now) this.#resumed.delete(resource);
    const known = new Set([...this.#queues.keys(), ...this.#resumed]);
    const list = (isLikely: boolean): Iterable<LockRow> =>
      this.#rows.groups.select(
        (row) =>
          isLikely === (row.renewals > 0 || row.evidence.length > 0) && isHeld(row.verdict) && reader.hasQueue(row),
      );
    const isDue = ({ resource, verdict, evidence, firstSeenAt }: LockRow): boolean =>
      isHeld(verdict) &&
      !known.has(resource) &&
      (evidence.length > 0 || now - (firstSeenAt ?? now) >= DISCOVER_EVERY_MS);
    return [
      ...this.#known.take(now, () => Array.from(known, (resource) => ({ resource })), reader.hasQueue),
      ...this.#likely.take(now, () => list(true), isDue),
      ...this.#others.take(now, () => list(false), isDue),
    ];
  }

  async #check(row: LockRow, reader: QueueReader, now: number): Promise<void> {
    const { resource, firstSeenAt } = row;
    const waiters = await reader.countWaiters(row);
    const before = this.#queues.get(resource);
    // No response neither ends a stall nor makes it longer.
    if (waiters === null) return;
    const since = before?.since ?? this.#findWaitingSince(resource, now);
    if (waiters === 0) this.#queues.delete(resource);
    else this.#queues.set(resource, { firstSeenAt, waiters, since, checkedAt: now });
  }
}

/** Compares `firstSeenAt`, which a rewritten key keeps, while its fingerprint changes. */
function isQueueOfHold(queue: Queue, lock: Pick<LockRow, "firstSeenAt">): boolean {
  return queue.firstSeenAt === lock.firstSeenAt;
}
