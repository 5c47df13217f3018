// What is normal for a lock's name, and how its current hold compares. Normal values are learned for exact names and
// for groups of names: a *masked* name has `*` in place of its IDs, as in `orders:*`, and a learned family can join
// several masked names. A lock's *purpose*, such as mutex or leader, selects the age limits that apply. Times are
// monotonic milliseconds.

import { type HoldRecord, PURPOSES, type Purpose } from "@/lib/contract";
import type { Recognition } from "@/lib/masters/layouts";
import type { Families } from "../../recognize/families";
import type { LockRules } from "../../recognize/rules";
import type { HoldState } from "../state";
import { findRenewalTiming, type RenewalTiming, type Unrenewed, UsualIntervals } from "../validity/renewal-times";
import type { TtlRange } from "../validity/ttl";
import { findAgeLimits } from "./age-limits";
import { Expectations } from "./expectations";
import type { Expectation, HoldLimits } from "./hold-limits";
import { type UsualTtl, UsualTtls } from "./usual-ttls";

/** What an assessment needs to know about a lock's current hold, and about what is normal for the lock. */
export interface ResourceFacts {
  readonly family: string;
  readonly usual: Expectation;
  /** The ages at which the hold becomes unusual and stuck, from its purpose and the normal holds. */
  readonly limits: HoldLimits;
  /** The usual TTL of the name or family; null if it is unknown or does not apply. */
  readonly length: UsualTtl | null;
  /** Why a TTL is expected: this hold had one, or the holds of its family normally have one. */
  readonly hadTtl: "hold" | "family" | null;
  readonly isStartExact: boolean;
  /** The hold time that a rule expects. It replaces what is usual as the test of a long hold. */
  readonly expected?: { readonly holdMs: number; readonly pattern: string } | undefined;
  /** When the present token, or the oldest holder of a shared lock, was seen first. */
  readonly firstSeenAt: number | null;
  /**
   * The latest time at which the key may have been released and taken again. Set only if the key was rewritten since
   * `firstSeenAt`.
   */
  readonly maybeRetakenAt?: number | undefined;
  /** `maybeRetakenAt` is set only because the node is polled, where a renewal cannot be told from a new hold. */
  readonly isResetUntracked?: boolean;
  /** The time since which the key has not been seen free. Set only if it was rewritten or replaced. */
  readonly occupiedSince?: number | undefined;
  /** The value has changed since `occupiedSince`, so a removal that compares the value may be refused. */
  readonly hasChangedValue?: boolean;
  readonly renewals: number;
  /** When the present token was last seen renewed on a quorum; null if it never was. */
  readonly lastRenewedAt: number | null;
  /** The last renewal was found after a gap. `lastRenewedAt` is then an earlier one, and `rhythm` has an estimate. */
  readonly isRenewalUndated?: boolean | undefined;
  /** When this hold was last renewed, how often, and when the next renewal is late; null if no renewal was timed. */
  readonly rhythm: RenewalTiming | null;
  /** In place of `rhythm` if the last write may have been an acquire: the timing of the key's TTL resets. */
  readonly resets?: RenewalTiming | null;
  /** Set if one of the latest renewals raised the TTL far above the one before. */
  readonly ttlJump?: { readonly fromMs: number; readonly toMs: number } | undefined;
  /** Largest remaining time seen of the present token, milliseconds. */
  readonly fullMs: number | null;
  /**
   * The time since the last renewal, and the usual interval. Null for a shared lock, before the first renewal, and if
   * the interval is unknown.
   */
  readonly unrenewed: Unrenewed | null;
  /** The hold was stuck and critical before this process resumed it from the stored record. */
  readonly wasCritical: boolean;
}

/** Learns the normal hold times, TTLs and renewal intervals. */
export class Baselines {
  readonly expectations: Expectations;
  readonly intervals = new UsualIntervals();
  readonly #ttls = new UsualTtls();
  readonly #families: Families;
  readonly #rules: LockRules | undefined;

  constructor(families: Families, rules: LockRules | undefined) {
    this.expectations = new Expectations(families);
    this.#families = families;
    this.#rules = rules;
  }

  noteStart(resource: string, ttl: TtlRange | null): void {
    const masked = this.#families.mask(resource);
    this.expectations.noteName(resource);
    this.#ttls.note(masked, ttl);
    if (masked !== resource && this.expectations.hasFewNames(masked)) this.#ttls.note(resource, ttl);
  }

  /** A release of a key without a TTL shows that its family needs none. */
  noteTtlAtEnd({ resource, end, expiresAt }: HoldRecord): void {
    if (end !== "released" || expiresAt !== null) return;
    for (const name of [resource, this.#families.mask(resource)]) this.#ttls.noteReleasedWithoutTtl(name);
  }

  /** Collects the facts of a lock's hold and its baselines. @param hold the current hold, if there is one */
  compare(resource: string, hold: HoldState | undefined, purpose: Purpose, layout: Recognition | null): ResourceFacts {
    const { record, fullMs = null, renewalTimes = null, watched, valueSince = null } = hold ?? {};
    const { renewals = 0 } = record ?? {};
    const firstSeenAt = record?.sharers[0]?.at ?? valueSince ?? record?.firstSeenAt ?? null;
    const lastRenewedAt = record?.renewedAt.findLast(({ ttlMs }) => ttlMs !== null)?.at ?? null;
    const family = this.#families.find(resource);
    const isRenewalDue = renewals > 0 && hold?.mayBeReacquired === false;
    // Every holder of a shared lock extends its key, so the intervals are not regular.
    const unrenewed = !isRenewalDue || purpose === "shared" ? null : this.intervals.unrenewed(family, renewalTimes);
    const wasCritical = watched?.wasCritical === true;
    const { expectedHoldMs = null, pattern = "" } = this.#rules?.match(resource) ?? {};
    const { age } = PURPOSES[purpose];
    const usual = this.expectations.find(resource, age);
    // The jobs of a learned family may each have their own TTL, so a name without a usual TTL falls back only to its
    // masked name. It does so only if its purpose fully trusts comparisons with other names (`byFamily`).
    const ttlFamily =
      this.#ttls.find(resource) || age?.byFamily !== "critical" ? resource : this.#families.mask(resource);
    const isTtlUsual = fullMs === null && !layout?.usage?.setsNoTtl && this.#ttls.isTtlUsual(ttlFamily);
    // A leader is expected to renew for as long as it runs.
    const resetAt = purpose === "leader" ? null : (hold?.resetAt ?? null);
    return {
      firstSeenAt,
      maybeRetakenAt: resetAt ?? (valueSince === null ? undefined : record?.firstSeenAt),
      isResetUntracked: resetAt !== null && valueSince === null,
      occupiedSince: hold?.occupiedSince ?? (resetAt === null ? undefined : record?.firstSeenAt),
      hasChangedValue: hold?.hasChangedValue,
      renewals,
      lastRenewedAt,
      isRenewalUndated: hold?.isRenewalUndated,
      rhythm: record && isRenewalDue ? findRenewalTiming(record) : null,
      resets: record && !isRenewalDue ? findRenewalTiming(record) : null,
      ttlJump: record && findTtlJump(record),
      fullMs,
      unrenewed,
      wasCritical,
      family,
      usual,
      limits: findAgeLimits(record, usual, age, layout),
      // Some libraries set a shorter, last TTL when the work ends (`lastTtlMs`). A key that is first read with that TTL
      // would make the full TTL of the others look unusual.
      length: expectedHoldMs || layout?.usage?.lastTtlMs ? null : this.#ttls.find(ttlFamily),
      hadTtl: record?.renewedAt.length ? "hold" : isTtlUsual ? "family" : null,
      isStartExact: record?.isStartExact === true,
      // `sharers` is empty if a shared lock has too many holders to read. The key's age is then not that of a holder.
      expected: expectedHoldMs && layout?.sharers?.length !== 0 ? { holdMs: expectedHoldMs, pattern } : undefined,
    };
  }
}

function findTtlJump({ renewedAt }: HoldRecord): ResourceFacts["ttlJump"] {
  const jump = renewedAt.findLast(({ fromMs }) => fromMs !== undefined);
  return jump?.fromMs && jump.ttlMs ? { fromMs: jump.fromMs, toMs: jump.ttlMs } : undefined;
}
