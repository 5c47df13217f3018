import { type Evidence, formatDuration } from "@/lib/contract";
import type { LockRow } from "../list/row";
import type { ResourceFacts } from "../timeline/history";
import { isHolderAbsent } from "./holder-evidence";

/** How long clients must wait behind one holder when no baseline says what is normal. */
const STALLED_MS = 30_000;
/** The same for an identified holder, which would have declared itself a leader. */
const STALLED_WHEN_IDENTIFIED_MS = 20_000;
/** The same once the hold is known to be unusually long, or the holder is absent. */
const STALLED_WHEN_HELD_LONG_MS = 2000;
const POLL_EVERY_MS = 1000;
/** A lock without known waiters is checked at most this often, and not before it is this old or has an issue. */
const DISCOVER_EVERY_MS = 5000;
/** Locks per rotation and poll. This bounds the load on Redis however many locks there are. */
const BATCH_SIZE = 20;

/** Waiters that were seen at every check of one hold. Times are monotonic milliseconds. */
interface Queue extends Pick<LockRow, "fingerprint" | "firstSeenAt"> {
  readonly waiters: number;
  readonly since: number;
  readonly checkedAt: number;
}

/** How many wait behind the current holder, and the longest such wait. */
export interface Stall {
  readonly waiters: number;
  readonly stalledMs: number;
}

/**
 * Evidence that clients have waited for too long.
 *
 * @param stalls from sources that may count the same waiters
 * @param others the lock's other evidence
 */
export function assessStall(
  stalls: readonly Stall[],
  { usual, expected }: ResourceFacts,
  others: readonly Evidence[],
  isIdentified: boolean,
): Evidence | null {
  if (stalls.length === 0) return null;
  const kinds = others.map(({ kind }) => kind);
  const usesBaseline = (expected ?? usual.resource ?? usual.pattern) !== null && !kinds.includes("long_expiry");
  const isOverdue = isHolderAbsent(others) || (usesBaseline && kinds.includes("held_long"));
  if (usesBaseline && !isOverdue) return null;
  const defaultMs = isIdentified ? STALLED_WHEN_IDENTIFIED_MS : STALLED_MS;
  const limitMs = isOverdue ? STALLED_WHEN_HELD_LONG_MS : defaultMs;
  const stalledMs = Math.max(...stalls.map((stall) => stall.stalledMs));
  if (stalledMs < limitMs) return null;
  const waiters = Math.max(...stalls.map((stall) => stall.waiters));
  const text = `The queue has not moved for longer than the ${formatDuration(limitMs)} threshold: ${waiters} waiting.`;
  return { kind: "queue_stalled", text, numbers: { waiters, stalledMs, limitMs } };
}

export interface QueueReader {
  /** Whether the lock's library can store a queue in Redis. */
  hasQueue(lock: LockRow): boolean;
  /** Null when no node responds. */
  countWaiters(lock: LockRow): Promise<number | null>;
}

/** Finds fair queues that do not move, by checking a bounded number of locks per second. */
export class QueueWatch {
  readonly #rows: ReadonlyMap<string, LockRow>;
  readonly #queues = new Map<string, Queue>();
  // Separate rotations, so that many idle locks do not delay the checks of those that matter.
  readonly #known = new Rotation(POLL_EVERY_MS);
  readonly #likely = new Rotation(DISCOVER_EVERY_MS);
  readonly #others = new Rotation(DISCOVER_EVERY_MS);
  #nextPollAt = Number.NEGATIVE_INFINITY;

  constructor(rows: ReadonlyMap<string, LockRow>) {
    this.#rows = rows;
  }

  /** Checks the next locks, unless a poll is running or the last one was too recent. */
  async poll(reader: QueueReader, now: number, readAt: number): Promise<void> {
    if (now < this.#nextPollAt) return;
    this.#nextPollAt = Number.POSITIVE_INFINITY;
    try {
      await Promise.all(this.#choose(reader, now, readAt).map((row) => this.#check(row, reader, now)));
    } finally {
      this.#nextPollAt = now + POLL_EVERY_MS;
    }
  }

  measureStall(resource: string, hold: Pick<LockRow, "fingerprint" | "firstSeenAt">): Stall | null {
    const queue = this.#queues.get(resource);
    if (queue === undefined || !isSameHold(queue, hold)) return null;
    return { waiters: queue.waiters, stalledMs: Math.round(queue.checkedAt - queue.since) };
  }

  #choose(reader: QueueReader, now: number, readAt: number): LockRow[] {
    for (const [resource, queue] of this.#queues) {
      const row = this.#rows.get(resource);
      if (row === undefined || !isSameHold(queue, row)) this.#queues.delete(resource);
    }
    const isLikely = (row: LockRow): boolean => row.renewals > 0 || row.evidence.length > 0;
    const isCandidate = (row: LockRow): boolean =>
      (row.verdict === "held" || row.verdict === "at_risk") &&
      (row.evidence.length > 0 || readAt - (row.firstSeenAt ?? readAt) >= DISCOVER_EVERY_MS) &&
      !this.#queues.has(row.resource) &&
      reader.hasQueue(row);
    return [
      ...this.#known.take(this.#rows, now, (row) => this.#queues.has(row.resource)),
      ...this.#likely.take(this.#rows, now, (row) => isLikely(row) && isCandidate(row)),
      ...this.#others.take(this.#rows, now, (row) => !isLikely(row) && isCandidate(row)),
    ];
  }

  async #check(row: LockRow, reader: QueueReader, now: number): Promise<void> {
    const { resource, fingerprint, firstSeenAt } = row;
    const waiters = await reader.countWaiters(row);
    const before = this.#queues.get(resource);
    // No response neither ends a stall nor makes it longer.
    if (waiters === null) return;
    if (waiters === 0) this.#queues.delete(resource);
    else this.#queues.set(resource, { fingerprint, firstSeenAt, waiters, since: before?.since ?? now, checkedAt: now });
    const current = this.#rows.get(resource);
    // No key of the lock changed, so nothing else would have it judged again.
    if (before !== undefined && current !== undefined) current.asRead.moreAt = now;
  }
}

function isSameHold(queue: Queue, lock: Pick<LockRow, "fingerprint" | "firstSeenAt">): boolean {
  return queue.fingerprint === lock.fingerprint && queue.firstSeenAt === lock.firstSeenAt;
}

/** Goes through the locks in batches. Rounds start at most every `everyMs`. */
class Rotation {
  readonly #everyMs: number;
  #cursor: Iterator<LockRow> | null = null;
  #left = 0;
  #nextRoundAt = Number.NEGATIVE_INFINITY;

  constructor(everyMs: number) {
    this.#everyMs = everyMs;
  }

  take(rows: ReadonlyMap<string, LockRow>, now: number, matches: (row: LockRow) => boolean): LockRow[] {
    if (this.#cursor === null && now >= this.#nextRoundAt) {
      this.#cursor = rows.values();
      // An iterator also visits later additions: without a count, a round might never end.
      this.#left = rows.size;
      this.#nextRoundAt = now + this.#everyMs;
    }
    const batch: LockRow[] = [];
    while (this.#cursor !== null && batch.length < BATCH_SIZE) {
      const next = this.#cursor.next();
      this.#left -= 1;
      if (next.done === true || this.#left < 0) this.#cursor = null;
      else if (matches(next.value)) batch.push(next.value);
    }
    return batch;
  }
}
