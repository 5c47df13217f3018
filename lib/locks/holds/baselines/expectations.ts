import { type AgeLimits, type HoldRecord, type Learned, PURPOSES } from "@/lib/contract";
import { RecentMap } from "../../common/recent-map";
import type { Families } from "../../recognize/families";
import { BLOCKING_STUCK_MS, type Expectation, findHoldLimits } from "./hold-limits";
import { NormalHolds } from "./normal-holds";

/**
 * The limits on names with several holds, and with a single one. They are kept apart, so that a stream of one-time
 * names does not evict a nightly job.
 */
const RECURRING_MAX = 4000;
const SINGLE_MAX = 2000;
const STORED_MAX = 1000;
/**
 * When this many locks of a family are overdue at once, a common cause is assumed. If `byFamily` is `critical`, the
 * comparison with the family is then no longer tentative.
 */
const COMMON_CAUSE_LOCKS_MIN = 3;

/** In a family with fewer names, each may be a job of its own. */
const MANY_NAMES = 20;

const NO_EXPECTATION: Expectation = { normal: null, isTentative: false, longestMs: 0 };

/**
 * Learns how long locks are normally held. A lock's *expectation* is the baseline with which its current hold is
 * compared. Holds are learned at up to three *levels*: the name (`order:17`), the *masked* name (`order:*`), and its
 * learned family. Where a masked name covers many names, only those that had an unusual hold are followed one by one.
 *
 * `age` has the limits of the lock's purpose, and is null if the length of its holds says nothing. `age.byFamily` is
 * the worst severity that a comparison with other names can give; with `none`, a name is compared only with itself. An
 * expectation is *tentative* if it comes from other names, which may be different jobs.
 */
export class Expectations {
  readonly #families: Families;
  readonly #recurring = new RecentMap<NormalHolds>(RECURRING_MAX);
  readonly #single = new RecentMap<NormalHolds>(SINGLE_MAX);
  /** The locks that are held unusually long now, by family. */
  readonly #overdue = new Map<string, Set<string>>();
  /** The `NormalHolds` whose holds a wider family already counts, so that `#followMerges` must not add them again. */
  readonly #joined = new WeakSet<NormalHolds>();
  /** The names seen for each masked name, or "many" from `MANY_NAMES` on. */
  readonly #names = new RecentMap<Set<string> | "many">(RECURRING_MAX);
  #version = 0;
  #isChanged = false;

  constructor(families: Families) {
    this.#families = families;
  }

  /** Counts a name under its masked name. Call it at the start of each hold. */
  noteName(resource: string): void {
    const masked = this.#families.mask(resource);
    if (masked === resource) return;
    const names = this.#names.get(masked) ?? new Set<string>();
    this.#names.set(masked, names === "many" || names.add(resource).size >= MANY_NAMES ? "many" : names);
  }

  /** Whether the name may be another job than the names that differ from it only in an ID. */
  #isOwnJob(resource: string, age: AgeLimits): boolean {
    return age.byFamily !== "critical" || this.hasFewNames(this.#families.mask(resource));
  }

  hasFewNames(masked: string): boolean {
    return this.#names.get(masked) !== "many";
  }

  /**
   * Returns the baseline of the narrowest level that has enough holds. The search starts at `own`, the level that
   * stands for this lock's job: its name if that may be a job of its own, and otherwise its masked name. A baseline
   * from a wider level than `own` is tentative, unless a common cause is assumed (`isCommon`).
   *
   * The result has two longest holds. `normal.longestMs` is that of the chosen level or of a narrower one, whichever is
   * longer. `longestMs` is that of this exact name, and is also set without a baseline.
   */
  find(resource: string, age: AgeLimits | null): Expectation {
    if (age === null) return NO_EXPECTATION;
    this.#followMerges();
    const levels = this.#listLevels(resource, age);
    const own = this.#isOwnJob(resource, age) ? resource : this.#families.mask(resource);
    const longestMs = this.#get(resource)?.longestUnstuckMs ?? 0;
    let raisedMs = 0;
    for (const [index, name] of levels.entries()) {
      const holds = this.#get(name);
      raisedMs = Math.max(raisedMs, holds?.longestMs ?? 0);
      const normal = index < levels.indexOf(own) ? null : holds?.summarize();
      if (!normal) continue;
      const isCommon =
        age.byFamily === "critical" && (this.#overdue.get(levels.at(-1) ?? "")?.size ?? 0) >= COMMON_CAUSE_LOCKS_MIN;
      return {
        normal: raisedMs > normal.longestMs ? { ...normal, longestMs: raisedMs } : normal,
        wider: this.#get(levels[index + 1] ?? "")?.summarize(),
        isTentative: name !== own && !isCommon,
        longestMs,
      };
    }
    return { normal: null, isTentative: false, longestMs };
  }

  noteOverdue(resource: string, isOverdue: boolean): void {
    if (!isOverdue && this.#overdue.size === 0) return;
    const family = this.#families.find(resource);
    const names = this.#overdue.get(family);
    if (isOverdue) this.#overdue.set(family, (names ?? new Set<string>()).add(resource));
    else if (names?.delete(resource) && names.size === 0) this.#overdue.delete(family);
  }

  /**
   * Adds an ended hold to the baselines, if it was seen from its start to its release. No other hold shows how long the
   * work takes. Each level takes it as normal, or keeps it apart as unusual if it exceeds that level's limits or was
   * critically stuck.
   */
  learn(hold: HoldRecord, isConfirmed: boolean): void {
    const { resource, startedAt, seenAt, renewals } = hold;
    const { age } = PURPOSES[hold.purpose];
    // Its family is stored with the expectations, even if no hold is ever learned.
    this.#isChanged ||= isConfirmed;
    if (age === null || hold.end !== "released" || !hold.isStartExact || hold.isExempt || hold.actions.length > 0)
      return;
    const heldMs = Math.round(seenAt - startedAt);
    const expected = this.find(resource, age);
    // A hold that kept a client waiting for minutes may have hung, so it must not raise the longest normal hold.
    if (hasBlocked(hold) && heldMs > (expected.normal?.longestMs ?? 0)) return;
    const shape = { isUnbounded: age.isUnbounded || hold.expiresAt === null, isStartExact: true };
    // The limits for this lock. Unlike `find`, they disregard the name's unusual holds that are not learned yet.
    const limits = findHoldLimits({ ...expected, longestMs: this.#get(resource)?.longestMs ?? 0 }, age, shape);
    const wasCritical = hold.conditions.some(({ status, severity }) => status === "stuck" && severity === "critical");
    const learners = this.#openLevels(resource, age, isConfirmed, wasCritical || heldMs > limits.unusualMs);
    for (const [name, holds] of learners) {
      // A hold that is normal for its name can be unusual for its family. So a wider level that has a baseline uses its
      // own limits, and the other levels use `limits`.
      const normal = name === resource ? null : holds.summarize();
      const { unusualMs, stuckMs } =
        normal === null
          ? limits
          : findHoldLimits({ ...NO_EXPECTATION, normal, isTentative: age.byFamily !== "critical" }, age, shape);
      const isStuck = wasCritical || heldMs > stuckMs;
      if (isStuck || heldMs > unusualMs) holds.addUnusual(seenAt, heldMs, renewals, { name: resource, isStuck });
      else holds.add(seenAt, heldMs, renewals);
    }
  }

  /**
   * Counts a hold that was too short to be read. It never becomes the longest, since a long hold would have been read.
   */
  count(resource: string, heldMs: number, age: AgeLimits): void {
    this.noteName(resource);
    for (const [, holds] of this.#openLevels(resource, age, true)) holds.count(heldMs);
  }

  /**
   * Returns the expectations in their stored form; null if nothing has changed since the last call.
   *
   * @param epochOffsetMs the wall clock minus the monotonic clock
   */
  take(epochOffsetMs: number, evenIfUnchanged: boolean = false): Learned["expectations"] | null {
    this.#followMerges();
    if (!this.#isChanged && !evenIfUnchanged) return null;
    this.#isChanged = false;
    const all = [...this.#recurring.entries(), ...this.#single.entries()].flatMap(([, holds]) =>
      holds.isConfirmed ? holds : [],
    );
    const families = all.filter((holds) => !this.#joined.has(holds)).slice(0, STORED_MAX);
    // Without its own holds a slow job would be compared with its quick family again, so the slowest are kept.
    all.sort((a, b) => b.longestUnstuckMs - a.longestUnstuckMs);
    return [...new Set([...families, ...all])].slice(0, STORED_MAX).map((holds) => {
      const stored = holds.store(epochOffsetMs);
      return { ...stored, hasManyNames: this.#names.get(stored.name) === "many" };
    });
  }

  /** Adds stored expectations. Call it after the stored families were added. */
  restore(stored: Learned["expectations"], epochOffsetMs: number): void {
    this.#followMerges();
    for (const each of stored) {
      this.#open(each.name, each.holds + each.unusual.length > 1).merge(each, -epochOffsetMs, true);
      if (each.hasManyNames) this.#names.set(each.name, "many");
      else this.noteName(each.name);
    }
  }

  /** The names under which a lock's holds are learned, the narrowest first. */
  #listLevels(resource: string, { byFamily }: AgeLimits): string[] {
    if (byFamily === "none") return [resource];
    const levels = [resource, this.#families.mask(resource), this.#families.find(resource)];
    return levels.filter((name, index) => name !== levels[index - 1]);
  }

  /** The levels that learn from a hold of this lock, each with its `NormalHolds`. Missing ones are created. */
  #openLevels(resource: string, age: AgeLimits, isConfirmed: boolean, isUnusual = false): [string, NormalHolds][] {
    this.#followMerges();
    this.#isChanged ||= isConfirmed;
    const masked = this.#families.mask(resource);
    // A name with an ID gets its own level if this hold is unusual, it may be a job of its own, or it has one already.
    const isFollowed = isUnusual || this.#isOwnJob(resource, age) || this.#get(resource) !== undefined;
    return this.#listLevels(resource, age)
      .slice(isFollowed || masked === resource ? 0 : 1)
      .map((name) => {
        const holds = this.#open(name, isUnusual || age.byFamily === "none" || (name !== resource && name !== masked));
        holds.isConfirmed ||= isConfirmed;
        return [name, holds];
      });
  }

  #get(name: string): NormalHolds | undefined {
    return this.#recurring.get(name) ?? this.#single.get(name);
  }

  /**
   * Returns the holds of a name, and creates them if they are missing. New ones go to `#single`, and move to
   * `#recurring` at their second use.
   *
   * @param isRecurring puts new ones in `#recurring` at once
   */
  #open(name: string, isRecurring = false): NormalHolds {
    const known = this.#get(name);
    const holds = known ?? new NormalHolds(name);
    if (known !== undefined) this.#single.delete(name);
    else if (this.#families.find(name) !== name) this.#joined.add(holds);
    (known !== undefined || isRecurring ? this.#recurring : this.#single).set(name, holds);
    return holds;
  }

  /** Gives each newly learned family the holds of the names that it has merged. */
  #followMerges(): void {
    if (this.#version === this.#families.version) return;
    this.#version = this.#families.version;
    this.#isChanged = true;
    for (const [name, holds] of [...this.#recurring.entries(), ...this.#single.entries()]) {
      const family = this.#joined.has(holds) ? name : this.#families.find(name);
      if (family === name) continue;
      this.#joined.add(holds);
      this.#open(family, true).merge(holds.store(0), 0, holds.isConfirmed);
    }
    const overdue = [...this.#overdue.values()].flatMap((names) => [...names]);
    this.#overdue.clear();
    for (const resource of overdue) this.noteOverdue(resource, true);
  }
}

/** Whether a hold has kept a client waiting for minutes, as a hung job or a leader does. */
export function hasBlocked({ waits }: HoldRecord): boolean {
  return waits.some(({ from, until }) => until - from >= BLOCKING_STUCK_MS);
}
