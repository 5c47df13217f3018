import { PURPOSES } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import type { IdleTime, Master } from "@/lib/masters";
import { isNamedLikeData } from "@/lib/masters/layouts";
import { isHeld } from "../../holds/observation";
import type { LockRows } from "../rows/lock-rows";
import { Rotation } from "../rows/rotation";
import type { LockRow } from "../rows/row";

const SAMPLE_EVERY_MS = 1900;
/** No confirmed lock is added once this many keys are being sampled, and no possible lock from half as many. */
const SAMPLED_MAX = 80;
/** How many confirmed locks, and how many possible ones, a poll adds to the sampled keys. */
const BATCH_SIZE = 20;
/** How long a key must be held before it is sampled. Also the interval between searches for such keys. */
const HELD_MS = 5000;
/** The error of an idle time. Redis reports whole seconds, from a clock that it advances in steps. */
const RESOLUTION_MS = 1500;
/** The longest retry interval of a waiter. A key that was idle for longer is no longer sampled. */
const RETRY_MS = 5000;
/** Access counts as repeated once this many samples show it, over at least `REPEATED_MS`. */
const SAMPLES_MIN = 4;
const REPEATED_MS = 14_000;
/** A key is no longer sampled once renewals or the console's own reads have explained its idle time for this long. */
const UNDECIDED_MS = 30_000;
/** Redis keeps one object, and so one idle time, for each integer below this. */
const SHARED_INTEGERS = 10_000;

/** What the idle times of one held key have shown so far. Times are monotonic milliseconds. */
interface Sampled extends Pick<LockRow, "fingerprint" | "firstSeenAt"> {
  expiresAt: number | null | undefined;
  renewedAt: number;
  /** The number of samples with an access that no renewal or console read explains, between `from` and `until`. */
  count: number;
  from: number;
  until: number;
}

/**
 * Samples the idle times of held keys to find those that some client keeps accessing without changing them, as a waiter
 * does that retries `SET NX`. This is a hint: the holder's own checks look the same, and a waiter that only asks
 * whether the key exists is not found.
 */
export class AccessWatch {
  readonly #rows: LockRows;
  readonly #sampled = new Map<string, Sampled>();
  readonly #confirmed: Rotation;
  readonly #possible: Rotation;
  #nextAt = Number.NEGATIVE_INFINITY;

  constructor(rows: LockRows) {
    this.#rows = rows;
    this.#confirmed = new Rotation(rows, BATCH_SIZE, HELD_MS);
    this.#possible = new Rotation(rows, BATCH_SIZE, HELD_MS);
  }

  isSampled(resource: string): boolean {
    return this.#sampled.has(resource);
  }

  isAccessed(resource: string, { fingerprint, firstSeenAt }: Pick<LockRow, "fingerprint" | "firstSeenAt">): boolean {
    const sampled = this.#sampled.get(resource);
    return sampled?.fingerprint === fingerprint && sampled.firstSeenAt === firstSeenAt && isRepeated(sampled);
  }

  /** Samples the next keys, when that is due. @returns the locks for which `isAccessed` has changed */
  async poll(masters: readonly Master[], now: number): Promise<readonly string[]> {
    if (now < this.#nextAt) return [];
    const before = this.#listRepeated();
    this.#nextAt = Number.POSITIVE_INFINITY;
    try {
      const chosen = this.#choose(now);
      const findNode = ({ states, fingerprint }: LockRow): number =>
        states.findIndex(({ key, silent }) => silent === null && key?.fingerprint === fingerprint);
      await Promise.all(
        masters.map(async (master, node) => {
          const resources = chosen.flatMap((row) => (findNode(row) === node ? row.resource : []));
          const times = resources.length === 0 ? null : await master.readIdle?.(resources);
          for (const [index, resource] of resources.entries()) this.#add(resource, times?.[index] ?? null, now);
        }),
      );
    } finally {
      this.#nextAt = now + SAMPLE_EVERY_MS;
    }
    const after = this.#listRepeated();
    return [...before, ...after].filter((resource) => before.includes(resource) !== after.includes(resource));
  }

  #listRepeated(): string[] {
    return [...this.#sampled].flatMap(([resource, sampled]) => (isRepeated(sampled) ? resource : []));
  }

  #choose(now: number): LockRow[] {
    const mayBeAwaited = ({ verdict, client, purpose, revoked }: LockRow): boolean =>
      isHeld(verdict) && client === null && !PURPOSES[purpose].ignores.includes("accessed") && !revoked;
    const isCandidate = (row: LockRow): boolean =>
      mayBeAwaited(row) && now - (row.firstSeenAt ?? now) >= HELD_MS && !isSharedInteger(row);
    const kept = [...this.#sampled].flatMap(([resource, { fingerprint, firstSeenAt }]) => {
      const row = this.#rows.all.get(resource);
      if (row?.fingerprint === fingerprint && row.firstSeenAt === firstSeenAt && isCandidate(row)) return row;
      this.#sampled.delete(resource);
      return [];
    });
    const take = (rotation: Rotation, max: number, matches: (row: LockRow) => boolean): void => {
      if (kept.length >= max) return;
      const isNew = (row: LockRow): boolean => isCandidate(row) && !this.#sampled.has(row.resource) && matches(row);
      const list = (): Iterable<LockRow> => this.#rows.groups.select((row) => mayBeAwaited(row) && matches(row));
      for (const row of rotation.take(now, list, isNew)) {
        const { resource, fingerprint, firstSeenAt } = row;
        const times = { expiresAt: undefined, renewedAt: now, count: 0, from: now, until: now };
        this.#sampled.set(resource, { fingerprint, firstSeenAt, ...times });
        kept.push(row);
      }
    };
    take(this.#confirmed, SAMPLED_MAX, (row) => row.certainty === "confirmed");
    take(
      this.#possible,
      SAMPLED_MAX / 2,
      (row) => row.certainty === "possible" && !isNamedLikeData(row.resource, row.layout?.id),
    );
    return kept;
  }

  #add(resource: string, time: IdleTime | null, now: number): void {
    const sampled = this.#sampled.get(resource);
    if (sampled === undefined) return;
    if (time === null || time.idleMs > RETRY_MS || now - sampled.until > UNDECIDED_MS) {
      this.#sampled.delete(resource);
      return;
    }
    const expiresAt = time.remainingMs === null ? null : now + time.remainingMs;
    const movedMs = Math.abs((expiresAt ?? 0) - (sampled.expiresAt ?? 0));
    if (sampled.expiresAt === undefined || movedMs > RESOLUTION_MS / 3) sampled.renewedAt = now;
    sampled.expiresAt = expiresAt;
    // The access counts only if it is clearly later than the console's last read and the last renewal.
    if (time.idleMs + RESOLUTION_MS >= Math.min(time.readMsAgo, now - sampled.renewedAt)) return;
    if (sampled.count === 0) sampled.from = now;
    sampled.count += 1;
    sampled.until = now;
  }
}

function isRepeated({ count, from, until }: Sampled): boolean {
  return count >= SAMPLES_MIN && until - from >= REPEATED_MS;
}

let sharedFingerprints: ReadonlySet<string> | undefined;

function isSharedInteger({ fingerprint, states }: LockRow): boolean {
  if (fingerprint === null || states.every(({ key }) => key?.valueKind !== "other")) return false;
  sharedFingerprints ??= new Set(Array.from({ length: SHARED_INTEGERS }, (_, value) => fingerprintOf(String(value))));
  return sharedFingerprints.has(fingerprint);
}
