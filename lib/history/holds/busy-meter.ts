import { areRecordsOfSameHold, type HoldChanges, type HoldList, type HoldRecord } from "@/lib/contract";
import { END_DELAY_MS, findBusyShare, findReportedMs, isSaturated, type Usage } from "./busy-locks";

const MINUTE_MS = 60_000;
/** An ongoing stored hold is reported every minute. One that is unreported for this long is no longer counted. */
const UNREPORTED_MS_MAX = 75_000;
/** How far back a hold's time is counted. This bounds the rows that one hold changes. */
const BACKDATED_MS_MAX = 60 * MINUTE_MS;
/** A larger difference between the clock and the observed time is a sleep or a clock step. */
const BREAK_MS = 5000;
/** The longest duration assumed for a short hold that could not be timed. */
const UNTIMED_MS_MAX = 250;
/** About how many locks of one pattern have their inferred holds counted in one call of `add`. */
const INFERRED_LOCKS_MAX = 64;
/** A lock is blocked, not saturated, while its current hold exceeds both this and `BLOCKED_FACTOR` average holds. */
const BLOCKED_MS = 10_000;
const BLOCKED_FACTOR = 10;
const RECENT_MINUTES = 6;
const RECENT_LOCKS_MAX = 2000;

/** The use of a lock within the minute that begins at `at`. */
interface Portion extends Usage {
  readonly at: number;
  readonly until: number;
  readonly resource: string;
  readonly pattern: string;
  readonly holder: string | null;
}

interface LastingHold {
  readonly hold: HoldRecord;
  countedUntil: number;
}

type RecentUse = Usage & Pick<Portion, "until">;
type Lock = Pick<Portion, "resource" | "pattern"> & Partial<Pick<HoldRecord, "client" | "label" | "startedAt">>;

/**
 * Measures how long each lock is held in each observed minute, to find saturated locks. A hold from 10:00:50 to
 * 10:01:20 adds 10s to one minute, and 20s and one hold to the next. All times are Unix times.
 *
 * An ongoing hold is counted up to `END_DELAY_MS` ago, since its end can be reported that late.
 */
export class BusyMeter {
  /** Ongoing holds by resource. Each stays until its end is reported, which can be after the next hold has begun. */
  readonly #lasting = new Map<string, LastingHold[]>();
  /** The usage in the last `RECENT_MINUTES`, by minute and resource. */
  readonly #recent = new Map<number, Map<string, RecentUse>>();
  /** The latest period of unbroken observation. */
  #from = 0;
  #until = Number.NEGATIVE_INFINITY;

  /**
   * Counts the holds that were reported since the last call: those that `ended`, the `inferred` ones, and the `stored`
   * ones, from which it learns of ongoing holds.
   *
   * @param observedMs the observed time since the last call
   * @returns the usage that was not counted before
   */
  add({ ended, inferred, stored }: HoldChanges, now: number, observedMs: number): Portion[] {
    // After a break in observation, counting starts again, so that the unobserved time is not counted as held.
    if (Math.abs(now - observedMs - this.#until) > BREAK_MS) {
      this.#from = now - observedMs;
      this.#recent.clear();
      for (const lasting of [...this.#lasting.values()].flat()) lasting.countedUntil = this.#from;
    }
    this.#until = now;
    const portions: Portion[] = [];
    // Adds the time from `start` to `until` as one portion per minute. `holds` (0 or 1) goes to the last of them.
    const count = (lock: Lock, start: number, until: number, holds: number): void => {
      const { resource, pattern, startedAt = start } = lock;
      const [holder, longestMs] = [lock.client?.name ?? lock.label ?? null, until - startedAt];
      const from = Math.min(until, Math.max(start, this.#from, until - BACKDATED_MS_MAX));
      for (let at = floorToMinute(from); at <= until; at += MINUTE_MS) {
        const end = at + MINUTE_MS;
        const heldMs = Math.min(until, end) - Math.max(from, at);
        portions.push({
          at,
          until: Math.min(until, end),
          resource,
          pattern,
          holder,
          heldMs,
          longestMs,
          holds: until < end ? holds : 0,
        });
      }
    };
    // Two kinds of hold add their time but do not count as holds. The length of an exempt one says nothing about
    // others. A rewritten one is a part of one long hold, and must not look like the many holds of a saturated lock.
    for (const { hold } of ended) {
      const holds = hold.isExempt || hold.overwrite === "rewritten" ? 0 : 1;
      count(hold, this.#close(hold) ?? hold.startedAt, hold.seenAt, holds);
    }
    for (const hold of selectBusiest(inferred.filter(({ isRewrite }) => !isRewrite)))
      count(hold, hold.endedAt - (hold.heldMs ?? this.#guessMs(hold)), hold.endedAt, 1);
    // Starts to follow each ongoing hold. One that is already followed is closed and added again, which replaces its
    // record and keeps `countedUntil`. It stays even if that record has an end, since `ended` has yet to report it.
    for (const { hold } of stored) {
      if (hold.purpose === "shared") continue;
      const countedUntil = this.#close(hold);
      if (countedUntil !== undefined || (hold.end === null && hold.kind === "hold"))
        this.#lasting.getOrInsert(hold.resource, []).push({ hold, countedUntil: countedUntil ?? hold.startedAt });
    }
    // Counts the new time of each followed hold, and drops those that are no longer reported.
    for (const lasting of [...this.#lasting.values()].flat()) {
      const { hold, countedUntil } = lasting;
      const until = hold.end === null ? now - END_DELAY_MS : hold.seenAt;
      if (now - hold.seenAt > UNREPORTED_MS_MAX) this.#close(hold);
      else if (until > Math.max(countedUntil, this.#from)) {
        count(hold, countedUntil, until, 0);
        lasting.countedUntil = until;
      }
    }
    this.#remember(portions);
    return portions;
  }

  /**
   * A lock's usage over the shortest recent period in which it was saturated; undefined if there is none. The period is
   * at least a minute, if that much was observed.
   */
  findSaturation(resource: string): HoldList["saturation"] {
    const usage: Usage = { heldMs: 0, holds: 0, longestMs: 0 };
    const current = this.#lasting.get(resource)?.find(({ hold }) => hold.end === null)?.hold;
    const currentMs = this.#until - (current?.startedAt ?? this.#until);
    let usedUntil = 0;
    for (let age = 0; age < RECENT_MINUTES; age += 1) {
      const at = floorToMinute(this.#until) - age * MINUTE_MS;
      const own = this.#recent.get(at)?.get(resource);
      usage.heldMs += own?.heldMs ?? 0;
      usage.holds += own?.holds ?? 0;
      usage.longestMs = Math.max(usage.longestMs, own?.longestMs ?? 0);
      usedUntil = Math.max(usedUntil, own?.until ?? 0);
      // While the lock is in use, the last seconds are left out, because their holds are not reported yet.
      const observedMs = Math.round(findReportedMs(this.#until - Math.max(at, this.#from), this.#until - usedUntil));
      const isBlocked = currentMs > Math.max(BLOCKED_MS, (BLOCKED_FACTOR * usage.heldMs) / usage.holds);
      if (age > 0 && !isBlocked && observedMs > END_DELAY_MS && isSaturated(usage, observedMs))
        return { busyShare: findBusyShare(usage, observedMs), holds: usage.holds, observedMs };
    }
    return undefined;
  }

  /** Stops following a hold. @returns up to when it was counted */
  #close(hold: HoldRecord): number | undefined {
    const all = this.#lasting.get(hold.resource) ?? [];
    const index = all.findIndex((lasting) => lasting.hold === hold || areRecordsOfSameHold(lasting.hold, hold));
    if (index < 0) return undefined;
    if (all.length === 1) this.#lasting.delete(hold.resource);
    return all.splice(index, 1)[0]?.countedUntil;
  }

  /** Estimates the duration of a short hold that could not be timed, as the lock's recent average. */
  #guessMs({ resource }: Lock): number {
    const usage = [...this.#recent.values()].findLast((locks) => locks.has(resource))?.get(resource);
    return usage?.holds ? Math.min(UNTIMED_MS_MAX, usage.heldMs / usage.holds) : 0;
  }

  #remember(portions: readonly Portion[]): void {
    for (const { at, until, resource, heldMs, holds, longestMs } of portions) {
      const locks = this.#recent.getOrInsertComputed(at, () => new Map());
      const before = locks.get(resource);
      locks.set(resource, {
        until: Math.max(until, before?.until ?? 0),
        heldMs: heldMs + (before?.heldMs ?? 0),
        holds: holds + (before?.holds ?? 0),
        longestMs: Math.max(longestMs, before?.longestMs ?? 0),
      });
    }
    for (const [at, locks] of this.#recent) {
      if (this.#until - at > RECENT_MINUTES * MINUTE_MS) this.#recent.delete(at);
      else if (locks.size > RECENT_LOCKS_MAX)
        this.#recent.set(
          at,
          new Map([...locks].sort((a, b) => b[1].heldMs - a[1].heldMs).slice(0, RECENT_LOCKS_MAX / 4)),
        );
    }
  }
}

/** Leaves out the least used of many locks: following thousands of names a second would cost more than all other statistics. */
function selectBusiest(inferred: HoldChanges["inferred"]): HoldChanges["inferred"] {
  return [...Map.groupBy(inferred, ({ pattern }) => pattern).values()].flatMap((holds) => {
    const times = new Map<string, number>();
    for (const { resource, heldMs } of holds) times.set(resource, (times.get(resource) ?? 0) + (heldMs ?? 1));
    // A lock that was held for 500 ms in this call (about a second) is always kept, so no saturated one is missed.
    const leastMs = Math.min(500, new Float64Array(times.values()).sort().at(-INFERRED_LOCKS_MAX) ?? 0);
    return holds.filter(({ resource }) => (times.get(resource) ?? 0) >= leastMs);
  });
}

function floorToMinute(at: number): number {
  return Math.floor(at / MINUTE_MS) * MINUTE_MS;
}
