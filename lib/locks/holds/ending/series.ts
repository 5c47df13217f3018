// Finds *series*: repeated expiries of one lock or pattern, and repeated crashes of one lock's holders. A hold's
// `pattern` is its family, and `OTHER_PATTERNS` stands for the families beyond the limit. A lock is *flagged* while it
// has a series or a recent overlap, or is an example of its pattern's series. Holds of a *retired* client, one from a
// demonstration that has ended, raise no issue. A hold's `releasedAt` is set only by a release after its keys had gone.

import { findExactTtl, type HoldRecord, type IsRetired, OTHER_PATTERNS } from "@/lib/contract";
import { RecentMap } from "../../common/recent-map";

/** The number of expiries or crashes that makes a series. A series ends after `LASTS_MS` without another one. */
const SERIES_MIN = 3;
const LASTS_MS = 15 * 60_000;
/** The latest holds that are compared, of one name and of one pattern. */
const NAME_HOLDS = 10;
const PATTERN_HOLDS = 100;
const EXPIRED_SHARE_MIN = 0.05;
/**
 * An expiry counts as unintended if the name is taken again within this time and within its TTL. A lock that is left to
 * expire on purpose, to mark a period, is not taken again that soon.
 */
const SOON_MS_MAX = 30_000;
/** The most expired locks that are flagged as examples of one pattern. */
const EXAMPLES_MAX = 12;
const FLAGGED_MAX = 1000;
const CRASHED_NAMES_MAX = 2000;
const CRASHES_MAX = 50;
const RERUNS_WITHIN_MS = 60 * 60_000;
/** BullMQ's default, for a job lock whose TTL was not read. */
const JOB_TTL_MS = 30_000;

/** When something last happened, and until when it is an issue. */
export interface Occurrence {
  readonly lastAt: number;
  readonly until: number;
}

/** Holds that keep expiring without a release. */
export interface Expiries extends Occurrence {
  /** The lock or its pattern. */
  readonly name: string;
  /** Of the latest holds: how many there are, how many expired, and how many of those were released afterwards. */
  readonly holds: number;
  readonly expired: number;
  readonly releasedLate: number;
  readonly ttlMs: number | null;
  /** A holder was still working when the next one acquired. */
  readonly hasOverlap?: boolean;
  /** Set for the jobs of a queue: at how many separate times they were run again. */
  readonly reruns?: number;
  /** The holder whose lock expired last. */
  readonly client: HoldRecord["client"];
}

export interface CrashLoop extends Occurrence {
  readonly crashes: number;
  /** The holder that crashed last. */
  readonly client: HoldRecord["client"];
  readonly hadWaiters: boolean;
}

/** What the series of a lock's holds shows. Times are monotonic milliseconds. */
export interface SeriesFacts {
  readonly pattern: string;
  readonly expiries: Expiries | null;
  /** The expiries that remain an issue the longest. They may be later than `expiries`, which prefers an overlap. */
  readonly lastExpiry: Occurrence | null;
  readonly crashLoop: CrashLoop | null;
  /** The latest holder that released late had shortened its TTL, possibly as a cooldown after its work. */
  readonly hasShortenedTtl?: boolean | undefined;
}

interface PatternHolds {
  readonly latest: HoldRecord[];
  expiries: Expiries | null;
  examples: readonly string[];
  /** The first job that ran again after each stall of the last hour, with the time at which its lock expired. */
  stalls: readonly { readonly resource: string; readonly at: number }[];
}

/** Finds the locks whose holds keep expiring, or whose holders keep crashing. */
export class Series {
  readonly #flagged = new Map<string, SeriesFacts>();
  readonly #byName = new Map<string, Expiries>();
  readonly #overlaps = new RecentMap<Expiries>(FLAGGED_MAX);
  readonly #patterns = new RecentMap<PatternHolds>(1000);
  readonly #crashes = new RecentMap<readonly HoldRecord[]>(CRASHED_NAMES_MAX);
  readonly #shortened = new RecentMap<true>(2 * FLAGGED_MAX);
  readonly #changed = new Set<string>();
  readonly #isRetired: IsRetired;

  constructor(isRetired: IsRetired) {
    this.#isRetired = isRetired;
  }

  find(resource: string): SeriesFacts | null {
    return this.#flagged.get(resource) ?? null;
  }

  listFlagged(): Iterable<string> {
    return this.#flagged.keys();
  }

  /**
   * Learns from a hold that has ended, or more about it. It updates two series separately:
   * - That of its name starts or continues if this hold expired, and `SERIES_MIN` of the name's latest holds expired
   *   unintentionally. It ends early when those include no unexplained expiry.
   * - That of its pattern is decided in `#addToPattern`.
   *
   * @param ofName the lock's holds, oldest first
   * @param isStored the hold was loaded from the database
   * @returns whether this hold has started or continued its pattern's series
   */
  noteEnd(hold: HoldRecord, ofName: readonly HoldRecord[], now: number, isStored = false): boolean {
    const { resource, pattern } = hold;
    // An expiry is how a queue recovers, so only its reruns count.
    if (hold.purpose === "job") return false;
    if (isUnexplainedExpiry(hold) || this.#byName.has(resource)) {
      const latest = ofName.filter(({ kind, end }) => kind === "hold" && end !== null).slice(-NAME_HOLDS);
      const isSeries = isUnexplainedExpiry(hold) && latest.filter(isUnintended).length >= SERIES_MIN;
      if (isSeries && this.#byName.size < FLAGGED_MAX) this.#byName.set(resource, summarize(resource, latest, hold));
      else if (!latest.some(isUnexplainedExpiry)) this.#byName.delete(resource);
      this.#update(resource, pattern, now);
    }
    return pattern !== OTHER_PATTERNS && this.#addToPattern(hold, now, isStored);
  }

  noteLateRelease(resource: string, followsLastTtl: boolean): void {
    if (followsLastTtl) this.#shortened.set(resource, true);
    else this.#shortened.delete(resource);
  }

  /**
   * Flags a lock whose expired hold overlapped the next one. A single overlap is enough, and a possible one does not
   * replace a proven one.
   */
  noteOverlap(hold: HoldRecord, ofName: readonly HoldRecord[], now: number, isProven: boolean): void {
    const { resource, pattern, startedAt } = hold;
    if (!isProven && this.find(resource)?.expiries?.hasOverlap) return;
    const latest = ofName.filter((each) => each.kind === "hold" && each.end !== null && each.startedAt <= startedAt);
    this.#overlaps.set(resource, { ...summarize(resource, latest.slice(-NAME_HOLDS), hold), hasOverlap: isProven });
    this.#update(resource, pattern, now);
  }

  /**
   * Records that a job ran again after its lock had expired. Locks that expire within one TTL of each other count once,
   * since one stalled worker explains them all.
   *
   * @param ttlMs the TTL of the lock that expired
   */
  noteRerun({ resource, pattern, startedAt, rerunAfterMs }: HoldRecord, ttlMs: number | null, now: number): void {
    const known = this.#openPattern(pattern);
    const at = startedAt - (rerunAfterMs ?? 0);
    if (pattern === OTHER_PATTERNS || known.stalls.some((each) => Math.abs(at - each.at) <= (ttlMs ?? JOB_TTL_MS)))
      return;
    known.stalls = [...known.stalls, { resource, at }]
      .filter((each) => now - each.at < RERUNS_WITHIN_MS)
      .sort((a, b) => a.at - b.at)
      .slice(-PATTERN_HOLDS);
    const { stalls, examples: before } = known;
    const oldest = stalls.at(-SERIES_MIN);
    if (oldest === undefined) return;
    known.examples = [...new Set(stalls.map((each) => each.resource))].slice(-EXAMPLES_MAX);
    known.expiries = {
      ...{ name: pattern, holds: stalls.length, expired: stalls.length, reruns: stalls.length, releasedLate: 0 },
      ...{ ttlMs, client: null, lastAt: startedAt, until: oldest.at + RERUNS_WITHIN_MS },
    };
    for (const each of new Set([...before, ...known.examples])) this.#update(each, pattern, now);
  }

  /** Updates a lock's crashes. Call it when a hold becomes a crash, is no longer one, or gets waiters. */
  noteCrash(hold: HoldRecord, now: number): void {
    const others = (this.#crashes.get(hold.resource) ?? []).filter((each) => each.firstSeenAt !== hold.firstSeenAt);
    this.#crashes.set(hold.resource, hold.isCrash ? [...others, hold].slice(-CRASHES_MAX) : others);
    this.#update(hold.resource, hold.pattern, now);
  }

  /** The locks whose facts have changed since the last call. */
  takeChanged(now: number): readonly string[] {
    for (const [resource, { pattern, expiries, crashLoop }] of this.#flagged)
      if ([expiries, crashLoop].some((each) => each !== null && this.#isOver(each, now)))
        this.#update(resource, pattern, now);
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  #isOver({ until, client }: Expiries | CrashLoop, now: number): boolean {
    return until < now || this.#isRetired(client);
  }

  #openPattern(pattern: string): PatternHolds {
    const known = this.#patterns.get(pattern) ?? { latest: [], expiries: null, examples: [], stalls: [] };
    this.#patterns.set(pattern, known);
    return known;
  }

  /**
   * Adds a hold to its pattern's latest holds, and updates the pattern's series:
   * - An unexplained expiry starts or continues the series if enough of those holds expired. Stored holds are a sample
   *   that favors expired ones, so for them the result saved at the time decides (`isInExpiringPattern`).
   * - The series ends early when the latest holds include no unexplained expiry.
   * - Otherwise the series stays as it is.
   *
   * @returns true in the first case
   */
  #addToPattern(hold: HoldRecord, now: number, isStored: boolean): boolean {
    const { pattern } = hold;
    const known = this.#openPattern(pattern);
    const { latest, examples: before } = known;
    const isSame = ({ resource, firstSeenAt }: HoldRecord): boolean =>
      resource === hold.resource && firstSeenAt === hold.firstSeenAt;
    // A hold that is released late comes here a second time, and replaces its earlier version.
    const index = hold.releasedAt === null ? -1 : latest.findIndex(isSame);
    latest[index === -1 ? latest.length : index] = hold;
    if (latest.length > PATTERN_HOLDS) latest.shift();
    if (isUnexplainedExpiry(hold) && (isStored ? hold.isInExpiringPattern : isPatternExpiring(latest))) {
      known.expiries = summarize(pattern, latest, hold);
      known.examples = [...new Set(latest.filter(isUnexplainedExpiry).map(({ resource }) => resource))].slice(
        -EXAMPLES_MAX,
      );
    } else if (known.expiries !== null && !latest.some(isUnexplainedExpiry)) {
      known.expiries = null;
      known.examples = [];
    } else return false;
    for (const resource of new Set([...before, ...known.examples])) this.#update(resource, pattern, now);
    return known.expiries !== null;
  }

  /**
   * Recomputes one lock's entry in `#flagged`. Its `expiries` are the first of these that is not over: its overlap, the
   * series of its name, and the series of its pattern if the lock is one of the examples.
   */
  #update(resource: string, pattern: string, now: number): void {
    if ((this.#byName.get(resource)?.until ?? now) < now) this.#byName.delete(resource);
    const shared = this.#patterns.get(pattern);
    const ofPattern = shared?.examples.includes(resource) ? shared.expiries : null;
    const current = [this.#overlaps.get(resource), this.#byName.get(resource), ofPattern].flatMap((each) =>
      each && !this.#isOver(each, now) ? each : [],
    );
    const [expiries = null] = current;
    const [lastExpiry = null] = current.toSorted((a, b) => b.until - a.until);
    const crashes = (this.#crashes.get(resource) ?? []).filter(({ client }) => !this.#isRetired(client));
    const crashLoop = findCrashLoop(crashes, now);
    const wasFlagged = this.#flagged.delete(resource);
    const isFlagged = (expiries ?? crashLoop) !== null && this.#flagged.size < 2 * FLAGGED_MAX;
    // `takeChanged` calls this while it iterates `#flagged`, and so visits the new entry too. That loop still ends,
    // because nothing in the new entry is over.
    if (isFlagged)
      this.#flagged.set(resource, {
        pattern,
        expiries,
        lastExpiry,
        crashLoop,
        hasShortenedTtl: this.#shortened.get(resource),
      });
    if (wasFlagged || isFlagged) this.#changed.add(resource);
  }
}

/** Whether the hold expired, and no excuse, missing holder or operator's action explains that. */
function isUnexplainedExpiry({ end, isExcused, holderLostAt, actions }: HoldRecord): boolean {
  return end === "expired" && !isExcused && holderLostAt === null && actions.length === 0;
}

/**
 * Whether a hold's expiry looks unintended. A lock that is meant to expire is neither renewed nor released, and is not
 * taken again at once.
 *
 * @param holds the holds of one name, oldest first
 */
function isUnintended(hold: HoldRecord, index: number, holds: readonly HoldRecord[]): boolean {
  const isTakenSoon = (before: HoldRecord | undefined, after: HoldRecord | undefined): boolean =>
    before?.end === "expired" &&
    after !== undefined &&
    after.startedAt - (before.endedAt ?? 0) <= Math.min(SOON_MS_MAX, before.ttlMs ?? 0);
  if (!isUnexplainedExpiry(hold)) return false;
  if (hold.renewals > 0 || hold.releasedAt !== null) return true;
  return isTakenSoon(holds[index - 1], hold) || isTakenSoon(hold, holds[index + 1]);
}

/**
 * Whether enough of a pattern's holds expire to make a series. Most must be released, in time or late, since names that
 * are used once and left to expire are normal.
 */
function isPatternExpiring(holds: readonly HoldRecord[]): boolean {
  const expired = holds.filter(isUnexplainedExpiry).length;
  const released = holds.filter(({ end, releasedAt }) => end === "released" || releasedAt !== null).length;
  return expired >= Math.max(SERIES_MIN, EXPIRED_SHARE_MIN * holds.length) && released > holds.length / 2;
}

function summarize(name: string, holds: readonly HoldRecord[], { seenAt, client }: HoldRecord): Expiries {
  const expired = holds.filter(isUnexplainedExpiry);
  const ttls = expired.flatMap((hold) => findExactTtl(hold) ?? []);
  // The median is used, since a single reading can be late.
  const ttlMs = ttls.sort((a, b) => a - b)[ttls.length >> 1] ?? null;
  const releasedLate = expired.filter(({ releasedAt }) => releasedAt !== null).length;
  // With a long TTL the next expiry takes longer.
  const until =
    seenAt + Math.max(LASTS_MS, 2 * (ttlMs ?? expired.findLast(({ isStartExact }) => isStartExact)?.ttlMs ?? 0));
  return { name, holds: holds.length, expired: expired.length, releasedLate, ttlMs, client, lastAt: seenAt, until };
}

/**
 * Finds a crash loop in the crashes since the last pause of more than `LASTS_MS`. It takes `SERIES_MIN` crashes within
 * `LASTS_MS`, and as many different clients. The loop ends `LASTS_MS` after the last crash.
 *
 * @param holds the holds whose holders crashed, oldest first
 */
function findCrashLoop(holds: readonly HoldRecord[], now: number): CrashLoop | null {
  const times = holds.map(({ holderLostAt }) => holderLostAt ?? now);
  const until = (times.at(-1) ?? Number.NEGATIVE_INFINITY) + LASTS_MS;
  const first = 1 + times.findLastIndex((at, index) => (times[index + 1] ?? at) - at > LASTS_MS);
  const isDense = (at: number, index: number): boolean =>
    index >= first && (times[index + SERIES_MIN - 1] ?? Number.POSITIVE_INFINITY) - at <= LASTS_MS;
  const crashes = holds.slice(first);
  if (until < now || !times.some(isDense) || new Set(crashes.map(({ client }) => client?.id)).size < SERIES_MIN)
    return null;
  const hadWaiters = crashes.some(({ waits }) => waits.length > 0);
  return {
    crashes: crashes.length,
    client: crashes.at(-1)?.client ?? null,
    hadWaiters,
    lastAt: until - LASTS_MS,
    until,
  };
}
