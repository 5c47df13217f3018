import {
  countOf,
  type DiscoveryAnswer,
  globMatcher,
  lockIdsOf,
  REVIEW_SIGNS,
  type ReviewGroup,
  type Rule,
} from "@/lib/contract";

type SampledGroup = DiscoveryAnswer["groups"][number];

/** A name pattern that can become a rule. */
export interface PatternRow extends Pick<ReviewGroup, "pattern" | "examples"> {
  /** A sample has one group for each Redis type of a pattern. */
  readonly id: string;
  readonly likelihood: ReviewGroup["likelihood"];
  readonly summary: string;
  readonly evidence: readonly { readonly text: string; readonly isWarning: boolean }[];
}

const LIKELIHOODS: Readonly<Record<ReviewGroup["likelihood"], string>> = {
  likely: "Likely locks",
  unclear: "May be locks",
  data: "Probably data",
};

/** The possible locks, then the sampled groups. A monitored group is left out if it is confirmed, listed or has a rule. */
export function listPatternRows(
  possible: readonly ReviewGroup[],
  sampled: readonly SampledGroup[],
  rules: readonly Rule[],
): PatternRow[] {
  const matchers = [...possible, ...rules].map(({ pattern }) => globMatcher(pattern));
  const isCovered = (name: string): boolean => matchers.some((matches) => matches(name));
  const others = sampled.filter(
    ({ examples, covered, keys, certainty }) =>
      covered < keys || (certainty !== "confirmed" && !examples.every(isCovered)),
  );
  return [...possible.map(describePossible), ...others.map(describeSampled)];
}

function describePossible({ pattern, keys, recent, likelihood, evidence, examples }: ReviewGroup): PatternRow {
  const counts = [keys > 0 && countOf(keys, "key"), recent > 0 && `${recent} seen recently`].filter(Boolean).join(", ");
  return {
    id: `possible ${pattern}`,
    pattern,
    likelihood,
    summary: `${LIKELIHOODS[likelihood]} · ${counts}`,
    evidence: evidence.map(({ kind, text }) => ({ text, isWarning: REVIEW_SIGNS.some((sign) => sign === kind) })),
    examples,
  };
}

function describeSampled(group: SampledGroup): PatternRow {
  const { pattern, type, keys, expiring, covered, looksLikeLock, certainty, why, examples } = group;
  const likelihood = looksLikeLock === "no" ? "data" : "unclear";
  const kind = likelihood === "unclear" && certainty === "confirmed" ? "Confirmed locks" : LIKELIHOODS[likelihood];
  const expiry = expiring === 0 ? "no TTL" : expiring === keys ? "with TTL" : `${expiring} with TTL`;
  const unread = { text: `${countOf(keys - covered, "key")} not monitored`, isWarning: looksLikeLock !== "no" };
  return {
    id: `${type} ${pattern}`,
    pattern,
    likelihood,
    summary: `${kind} · ${countOf(keys, "sampled key")} · ${type}, ${expiry}`,
    evidence: [...(covered < keys ? [unread] : []), { text: why.join(" "), isWarning: false }],
    examples: examples.map((resource) => ({ ...lockIdsOf(resource), resource, sign: null })),
  };
}
