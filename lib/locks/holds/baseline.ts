import { type HoldRecord, namePatternOf, type Usual } from "@/lib/contract";
import { RecentMap } from "../recent-map";
import type { LockRules } from "../rules";
import { type Quantiles, Sample } from "./sample";

/** Names and patterns whose figures are kept; the least recently used is removed first. */
const RESOURCES_MAX = 5000;
const PATTERNS_MAX = 500;
const RESOURCE_HOLDS_MAX = 100;
const PATTERN_HOLDS_MAX = 500;
/** With fewer holds than this nothing is known as usual. */
const HOLDS_MIN = 5;
/**
 * When more than this share of a pattern's locks is still held, each longer than 99 % of the ended holds were, only the short holds have ended
 * so far, and they are not usual. One lock is left out of the count, since it may be the stuck one.
 */
const LASTING_SHARE = 0.1;

/** Lengths of expiries that are kept per pattern. */
const LENGTHS_MAX = 100;
/** The usual expiry of a pattern is the one that this share of its locks does not exceed. The others may be stuck. */
const RULE_SHARE = 0.8;
/** Of a lock from before the console's start only the remaining time is known. Its full time is taken to be this many times as long. */
const FOUND_FACTOR = 10;

/** When locks of a name are renewed for the first time, if most of them are renewed. */
export interface Renewing {
  readonly name: string;
  /** Holds that were renewed. */
  readonly holds: number;
  /** How much of their time had passed then, per cent. */
  readonly atPercent: Quantiles;
}

class Figures {
  readonly #name: string;
  readonly #heldMs: Sample;
  readonly #renewals: Sample;
  readonly #renewedAtPercent: Sample;
  /** Cached until a hold is added. */
  #usual: Usual | null = null;
  #renewing: Renewing | null = null;
  #areOnlyShort = false;

  constructor(name: string, holdsMax: number) {
    this.#name = name;
    this.#heldMs = new Sample(holdsMax);
    this.#renewals = new Sample(holdsMax);
    this.#renewedAtPercent = new Sample(holdsMax);
  }

  add({ startedAt, seenAt, renewals, renewedAtPercent }: HoldRecord): void {
    this.#usual = null;
    this.#renewing = null;
    this.#heldMs.add(Math.round(seenAt - startedAt));
    this.#renewals.add(renewals);
    if (renewedAtPercent !== null) this.#renewedAtPercent.add(renewedAtPercent);
  }

  /** Compares ended holds with present ones. @param since when each present one began */
  compare(since: ReadonlyMap<string, number> | undefined, at: number): void {
    const { p99 } = this.#heldMs.quantiles();
    let lasting = 0;
    for (const begunAt of since?.values() ?? []) if (at - begunAt > p99) lasting += 1;
    const all = this.#heldMs.size + (since?.size ?? 0);
    this.#areOnlyShort = lasting > 1 && lasting - 1 >= LASTING_SHARE * all;
  }

  usual(): Usual | null {
    const holds = this.#heldMs.size;
    if (holds < HOLDS_MIN || this.#areOnlyShort) return null;
    this.#usual ??= { name: this.#name, holds, holdMs: this.#heldMs.quantiles(), renewals: this.#renewals.quantiles() };
    return this.#usual;
  }

  /** Null when too few holds were renewed, or fewer than half. */
  renewing(): Renewing | null {
    const holds = this.#renewedAtPercent.size;
    if (holds < HOLDS_MIN || this.#renewals.quantiles().p50 === 0) return null;
    this.#renewing ??= { name: this.#name, holds, atPercent: this.#renewedAtPercent.quantiles() };
    return this.#renewing;
  }
}

/** What is usual for a lock, by the ended holds of its name and of its pattern; null when too few have ended, or only the short ones. */
export interface UsualFor {
  readonly usual: { readonly resource: Usual | null; readonly pattern: Usual | null };
  /** Of the name if enough of its holds have ended, else of the pattern. */
  readonly renewing: Renewing | null;
  /** The usual expiry of its pattern; null when too few locks were seen. */
  readonly length: UsualLength | null;
  /** The hold time that a rule expects. It replaces the statistics as the test of a long hold. */
  readonly expected?: { readonly holdMs: number; readonly pattern: string };
}

/** The usual expiry of a pattern's locks. */
export interface UsualLength {
  readonly name: string;
  readonly locks: number;
  /** Observed: `RULE_SHARE` of the locks had at most this TTL when first seen. */
  readonly ms: number;
  /** The same with `FOUND_FACTOR` applied. An estimate that prevents false alarms; never display it. */
  readonly baselineMs: number;
}

interface TtlSamples {
  readonly observed: Sample;
  readonly baseline: Sample;
}

/** How long locks are held and how often they are renewed, per name and per pattern of names. */
export class Baselines {
  readonly #resources = new RecentMap<Figures>(RESOURCES_MAX);
  readonly #patterns = new RecentMap<Figures>(PATTERNS_MAX);
  /** By pattern: present holds, and when each began. */
  readonly #lasting = new Map<string, Map<string, number>>();
  /** By pattern: remaining times of its locks when they were seen first. */
  readonly #lengths = new RecentMap<TtlSamples>(PATTERNS_MAX);
  readonly #rules: LockRules | undefined;

  constructor(rules?: LockRules) {
    this.#rules = rules;
  }

  /** @param ttlMs null = it never expires @param isFound only the remaining time of an older lock is known */
  noteTtl(resource: string, ttlMs: number | null, isFound: boolean): void {
    const pattern = namePatternOf(resource);
    if (pattern === null || ttlMs === null) return;
    const { observed, baseline } = this.#lengthsOf(pattern);
    observed.add(ttlMs);
    baseline.add(isFound ? FOUND_FACTOR * ttlMs : ttlMs);
  }

  begin(resource: string, at: number): void {
    const pattern = namePatternOf(resource);
    if (pattern === null) return;
    const holds = this.#lasting.get(pattern);
    if (holds === undefined) this.#lasting.set(pattern, new Map([[resource, at]]));
    else holds.set(resource, at);
  }

  /** The hold has ended, or is no longer known. */
  end(resource: string): void {
    const pattern = namePatternOf(resource) ?? "";
    const holds = this.#lasting.get(pattern);
    holds?.delete(resource);
    if (holds?.size === 0) this.#lasting.delete(pattern);
  }

  /** Compares present holds with ended ones. Call it at intervals. */
  compare(at: number): void {
    for (const [pattern, figures] of this.#patterns.entries()) figures.compare(this.#lasting.get(pattern), at);
  }

  /** Only a hold that was seen from its start to its release says how long the work takes. */
  learn(hold: HoldRecord): void {
    const { resource, end, isStartExact, actions } = hold;
    if (end !== "released" || !isStartExact || actions.length > 0) return;
    figuresOf(this.#resources, resource, RESOURCE_HOLDS_MAX).add(hold);
    const pattern = namePatternOf(resource);
    if (pattern !== null) figuresOf(this.#patterns, pattern, PATTERN_HOLDS_MAX).add(hold);
  }

  of(resource: string): UsualFor {
    const pattern = namePatternOf(resource) ?? "";
    const own = this.#resources.get(resource);
    const shared = this.#patterns.get(pattern);
    const usual = { resource: own?.usual() ?? null, pattern: shared?.usual() ?? null };
    const rule = this.#rules?.match(resource);
    if (rule?.expectedHoldMs) {
      // The usual TTL and first renewal would also flag, or excuse, a hold by comparing it with others.
      return { usual, renewing: null, length: null, expected: { holdMs: rule.expectedHoldMs, pattern: rule.pattern } };
    }
    const renewing = usual.resource === null ? shared?.renewing() : own?.renewing();
    return { usual, renewing: renewing ?? null, length: this.#usualLength(pattern) };
  }

  #usualLength(name: string): UsualLength | null {
    const lengths = this.#lengths.get(name);
    // The lock's own expiry is among them.
    return lengths === undefined || lengths.observed.size <= HOLDS_MIN
      ? null
      : {
          name,
          locks: lengths.observed.size,
          ms: lengths.observed.quantile(RULE_SHARE),
          baselineMs: lengths.baseline.quantile(RULE_SHARE),
        };
  }

  #lengthsOf(pattern: string): TtlSamples {
    const lengths = this.#lengths.get(pattern) ?? {
      observed: new Sample(LENGTHS_MAX),
      baseline: new Sample(LENGTHS_MAX),
    };
    this.#lengths.set(pattern, lengths);
    return lengths;
  }
}

function figuresOf(map: RecentMap<Figures>, name: string, holdsMax: number): Figures {
  const figures = map.get(name) ?? new Figures(name, holdsMax);
  map.set(name, figures);
  return figures;
}
