import { RecentMap } from "../../common/recent-map";
import { isLowerBound, type TtlRange } from "../validity/ttl";
import { HOLDS_MIN } from "./normal-holds";
import { Sample } from "./sample";

const FAMILIES_MAX = 2000;
const TTLS_MAX = 100;
/** The usual TTL of a family is this quantile of its locks' TTLs. The locks above it may be stuck. */
const USUAL_SHARE = 0.8;
/** If only a lower bound of a TTL is known, the TTL is assumed to be up to this many times as long. */
const LOWER_BOUND_FACTOR = 10;

/** A TTL is long from this multiple of the usual one on, and at least this much above it. */
export const LONG_TTL_FACTOR = 10;
export const LONG_TTL_MARGIN_MS = 60_000;

export interface UsualTtl {
  readonly name: string;
  readonly locks: number;
  /** Observed: `USUAL_SHARE` of the locks had at most this TTL when first seen. */
  readonly ms: number;
  /** `ms` rests on locks of which only the remaining time is known. */
  readonly isLowerBound?: boolean;
  /**
   * As `ms`, but with each lower bound raised by up to `LOWER_BOUND_FACTOR`. This estimate prevents false alarms; never
   * display it.
   */
  readonly baselineMs: number;
}

interface Samples {
  readonly observed: Sample;
  readonly exact: Sample;
  readonly baseline: Sample;
  withTtl: number;
  withoutTtl: number;
  /** A key without a TTL was released, so the family needs none. */
  isOptional: boolean;
}

/** The TTLs that the locks of each family get. */
export class UsualTtls {
  readonly #samples = new RecentMap<Samples>(FAMILIES_MAX);

  /** @param ttl null = it never expires */
  note(family: string, ttl: TtlRange | null): void {
    const samples = this.#samples.get(family) ?? {
      observed: new Sample(TTLS_MAX),
      exact: new Sample(TTLS_MAX),
      baseline: new Sample(TTLS_MAX),
      withTtl: 0,
      withoutTtl: 0,
      isOptional: false,
    };
    this.#samples.set(family, samples);
    samples[ttl === null ? "withoutTtl" : "withTtl"] += 1;
    if (ttl === null) return;
    samples.observed.add(ttl.minMs);
    if (!isLowerBound(ttl)) samples.exact.add(ttl.minMs);
    samples.baseline.add(Math.min(ttl.maxMs, LOWER_BOUND_FACTOR * ttl.minMs));
  }

  noteReleasedWithoutTtl(family: string): void {
    const samples = this.#samples.get(family);
    if (samples !== undefined) samples.isOptional = true;
  }

  /** Whether all holds of a family had a TTL, except for a few that were never released. */
  isTtlUsual(family: string): boolean {
    const samples = this.#samples.get(family);
    return samples?.isOptional === false && samples.withTtl >= HOLDS_MIN * Math.max(1, samples.withoutTtl);
  }

  /** Null when too few locks were seen. The lock's own TTL is among them. */
  find(name: string): UsualTtl | null {
    const samples = this.#samples.get(name);
    if (samples === undefined || samples.observed.size <= HOLDS_MIN) return null;
    const { exact, baseline } = samples;
    const observed = exact.size > HOLDS_MIN ? exact : samples.observed;
    return {
      name,
      locks: observed.size,
      ms: observed.quantile(USUAL_SHARE),
      isLowerBound: observed !== exact,
      baselineMs: baseline.quantile(USUAL_SHARE),
    };
  }
}

/** Whether a renewal raised the TTL far above the one before. @param isExact false if `fromMs` is only a lower bound */
export function isTtlJump(fromMs: number, toMs: number, isExact: boolean): boolean {
  return toMs >= LONG_TTL_FACTOR ** (isExact ? 1 : 2) * fromMs && toMs - fromMs >= LONG_TTL_MARGIN_MS;
}
