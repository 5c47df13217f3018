// Learns the baseline of one name or family: its typical and its longest hold. The caller compares each ended hold with
// the two limits in `hold-limits.ts`, and passes it to `addUnusual` if it was *unusual* (longer than `unusualMs`) or
// stuck. Such a hold is kept apart, so that one incident does not raise the limits. It is *learned*, that is, added to
// the baseline, only if it recurs: unusual holds of 40, 50 and 90 seconds are learned as three of 40 seconds.

import type { Learned, Usual } from "@/lib/contract";
import { Sample } from "./sample";

/** The number of holds that a baseline needs. */
export const HOLDS_MIN = 5;
/** The longest hold is taken from the last week, or from the last `LATEST_HOLDS` holds if those reach further back. */
const WEEK_MS = 7 * 24 * 3_600_000;
const LATEST_HOLDS = 20;
/** This many recent unusual holds show that the work can take that long, and are learned as normal. */
const UNUSUAL_MIN = 3;
/** The most entries in `#longest`. */
const LONGEST_MAX = 20;
const SAMPLED_MAX = 300;
const STORED_QUANTILES = 20;

type Stored = Learned["expectations"][number];
/** One hold: when it ended, its length in milliseconds, and its sequence number. */
type LearnedHold = Stored["longest"][number];
/** The name of the lock that had an unusual hold, and whether the hold was stuck. */
type UnusualHoldOrigin = NonNullable<Stored["unusualOf"]>[number];

/** A baseline: the typical hold times and renewals (`Usual`), and the longest normal hold. */
export type Normal = Usual & { readonly longestMs: number };

/** The normal holds of one name or family. Times are monotonic milliseconds. */
export class NormalHolds {
  /**
   * Whether a confirmed lock has contributed. Only then are the holds stored: a possible lock's name can be a secret.
   */
  isConfirmed = false;
  readonly #name: string;
  #holds = 0;
  /** The holds that no later one has exceeded, oldest and so longest first. */
  #longest: LearnedHold[] = [];
  #unusual: (UnusualHoldOrigin & { readonly entry: LearnedHold })[] = [];
  readonly #heldMs = new Sample(SAMPLED_MAX);
  readonly #renewals = new Sample(SAMPLED_MAX);
  #summary: Normal | null = null;

  constructor(name: string) {
    this.#name = name;
  }

  get longestMs(): number {
    return this.#longest[0]?.[1] ?? 0;
  }

  /** As `longestMs`, but includes the unusual holds that were not stuck and are not learned yet. */
  get longestUnstuckMs(): number {
    return this.#unusual.reduce(
      (most, { entry, isStuck }) => (isStuck ? most : Math.max(most, entry[1])),
      this.longestMs,
    );
  }

  /** Null while there are fewer than `HOLDS_MIN` holds. */
  summarize(): Normal | null {
    if (this.#holds < HOLDS_MIN) return null;
    this.#summary ??= {
      name: this.#name,
      holds: this.#holds,
      longestMs: this.longestMs,
      holdMs: this.#heldMs.quantiles(),
      renewals: this.#renewals.quantiles(),
    };
    return this.#summary;
  }

  /** Counts a hold for the typical times only. `add` also lets it become the longest. */
  count(heldMs: number, renewals = 0): void {
    this.#summary = null;
    this.#holds += 1;
    // A normal hold discards the stuck ones, so those are learned only if they are consecutive. An abandoned lock whose
    // key was deleted by hand looks like a long hold that was released.
    if (this.#unusual.length > 0) this.#unusual = this.#unusual.filter(({ isStuck }) => !isStuck);
    this.#heldMs.add(Math.round(heldMs));
    this.#renewals.add(renewals);
  }

  add(endedAt: number, heldMs: number, renewals: number): void {
    this.count(heldMs, renewals);
    this.#addLongest([endedAt, heldMs, this.#holds]);
  }

  /**
   * Adds a hold that was unusual or stuck. Holds that overlap count once, since one incident makes many holds long at
   * the same time. In a family, the holds of one name also count once: they should raise the limits of that name, which
   * has its own `NormalHolds`, and not those of the whole family.
   */
  addUnusual(endedAt: number, heldMs: number, renewals: number, origin: UnusualHoldOrigin): void {
    const earlier = this.#unusual.filter(({ entry }) => this.#isRecent(entry, endedAt));
    const isRepeated = origin.name !== this.#name && earlier.some(({ name }) => name === origin.name);
    if (isRepeated || earlier.some(({ entry: [at] }) => at > endedAt - heldMs)) return;
    this.#unusual = [...earlier, { ...origin, entry: [endedAt, heldMs, this.#holds] }];
    if (this.#unusual.length < UNUSUAL_MIN) return;
    const shortestMs = Math.min(...this.#unusual.splice(0).map(({ entry: [, ms] }) => ms));
    for (let added = 0; added < UNUSUAL_MIN; added += 1) this.add(endedAt, shortestMs, renewals);
  }

  /** Returns the stored form. @param byMs added to every time */
  store(byMs: number): Stored {
    const count = Math.min(STORED_QUANTILES, this.#heldMs.size);
    const thin = (sample: Sample): number[] =>
      Array.from({ length: count }, (_, index) => sample.quantile((index + 1) / count));
    return {
      name: this.#name,
      holds: this.#holds,
      longest: shift(this.#longest, byMs, 0),
      unusual: shift(
        this.#unusual.map(({ entry }) => entry),
        byMs,
        0,
      ),
      unusualOf: this.#unusual.map(({ name, isStuck }) => ({ name, isStuck })),
      typicalMs: thin(this.#heldMs),
      renewals: thin(this.#renewals),
    };
  }

  /** Adds stored holds, or those of a name that has joined the family. @param byMs added to their times */
  merge({ holds, longest, unusual, unusualOf, typicalMs, renewals }: Stored, byMs: number, isConfirmed: boolean): void {
    this.isConfirmed ||= isConfirmed;
    const all = [...shift(this.#longest.splice(0), 0, holds), ...shift(longest, byMs, this.#holds)];
    if (this.#unusual.length === 0)
      this.#unusual = shift(unusual, byMs, this.#holds).map((entry, index) => ({
        name: "",
        isStuck: false,
        ...unusualOf?.[index],
        entry,
      }));
    this.#summary = null;
    this.#holds += holds;
    for (const ms of typicalMs) this.#heldMs.add(ms);
    for (const count of renewals) this.#renewals.add(count);
    for (const entry of all.sort(([a], [b]) => a - b)) this.#addLongest(entry);
  }

  #addLongest(entry: LearnedHold): void {
    const [endedAt, heldMs] = entry;
    const longer = this.#longest.filter((each) => each[1] > heldMs && this.#isRecent(each, endedAt));
    this.#longest = [...longer.slice(0, LONGEST_MAX - 1), entry];
  }

  #isRecent([at, , number]: LearnedHold, now: number): boolean {
    return now - at <= WEEK_MS || this.#holds - number < LATEST_HOLDS;
  }
}

/** Adds `byMs` to the end time of each hold, and `byHolds` to its sequence number. */
function shift(entries: readonly LearnedHold[], byMs: number, byHolds: number): LearnedHold[] {
  return entries.map(([at, heldMs, number]) => [Math.round(at + byMs), heldMs, number + byHolds]);
}
