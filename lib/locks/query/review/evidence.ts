// Rates how likely the possible locks of one name pattern are to be real locks, and lists the evidence. The *review* is
// the list of these patterns, from which an admin decides which are locks.

import {
  countOf,
  formatDuration,
  type HoldRecord,
  lockIdsOf,
  REVIEW_SIGNS,
  type ReviewGroup,
  type ReviewSign,
} from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { hasCredentialWord, hasLockWord } from "@/lib/masters/layouts";

const EXAMPLES_MAX = 3;
/** Locks mostly have TTLs up to this. Sessions and idempotency keys have many minutes or hours. */
const SHORT_TTL_MS = 60_000;
/** If a key is taken again this soon after it expired, and within one TTL, a client was probably waiting for it. */
const SOON_MS_MAX = 30_000;
const REPEATS_MIN = 2;
/**
 * Renewals count as regular if their intervals differ by at most this share, plus up to `JITTER_MS` of reading error.
 */
const JITTER_SHARE = 0.1;
const JITTER_MS = 500;
const [ZERO, ONE, TWO] = ["0", "1", "2"].map((count) => fingerprintOf(count));

/** The facts about one possible lock. They do not include its value. */
export interface Candidate {
  readonly resource: string;
  readonly isToken: boolean;
  /** The library whose format its value has. */
  readonly library: string | null;
  /** Its value has a token format that is rare outside lock libraries. */
  readonly hasLibraryToken: boolean;
  /** Its name suggests application data. */
  readonly isData: boolean;
  readonly noExpiry: boolean;
  /** The signs of trouble in its current hold. */
  readonly signs: readonly ReviewSign[];
  /** Oldest first. */
  readonly holds: readonly HoldRecord[];
}

type Rated = Pick<ReviewGroup, "likelihood" | "evidence" | "examples"> & { readonly score: number };

/** What each kind of evidence adds to a pattern's score. The score only sorts; it does not decide the likelihood. */
const WEIGHTS: Readonly<Record<ReviewGroup["evidence"][number]["kind"], number>> = {
  accessed: 400,
  renewed_long: 200,
  expiring: 100,
  held_long: 60,
  renewed: 8,
  released: 4,
  lock_word: 2,
  token: 1,
  ttl: 0,
  // If it is a lock, it blocks forever.
  no_ttl: 1,
  data_name: 0,
  counter: 0,
};
const LIKELY_SCORE = 50;
const DATA_SCORE = -1000;

/**
 * The evidence for the possible locks of one pattern, a score to sort patterns by, and the first likelihood that
 * applies:
 * - `data`: at least half of the names suggest data (unless each candidate has a library's token), or at least half of
 *   the candidates are counters that exist while nobody holds them. A *sign* of trouble, one of `REVIEW_SIGNS`, rules
 *   this out, except for a long hold: data gets old too.
 * - `likely`: the keys act as locks (`actsAsLock`), and none is a counter or is named like data or a secret. If a key
 *   has no TTL, the evidence must also include `released`.
 * - `unclear`: any other pattern
 *
 * @param dataShare the share of the pattern's names that suggest data, among all its names and not only the candidates
 */
export function ratePattern(candidates: readonly Candidate[], dataShare: number): Rated {
  // `named` leaves out data and counters, whose behavior is no evidence: sessions are renewed too, and cache entries
  // expire and return. `signed` is the same list, with the sign `expiring` added where it applies.
  const named = candidates.filter((each) => !each.isData && !isCounter(each));
  const counters = candidates.filter(isCounter);
  const signed = named.map((each) => ({
    ...each,
    signs: keepsExpiring(each) ? [...each.signs, "expiring" as const] : each.signs,
  }));
  const withSign = (sign: ReviewSign): readonly Candidate[] => signed.filter(({ signs }) => signs.includes(sign));
  const intervalsMs = named.flatMap(({ holds }) => holds.flatMap(findRegularInterval));
  const ttlsMs = candidates.flatMap(({ holds }) => holds.at(-1)?.ttlMs ?? []);
  const library = named.find((each) => each.isToken && each.library !== null)?.library;
  const endless = candidates.filter(({ noExpiry }) => noExpiry);
  const retaken = named.filter(isReleasedAndRetaken);
  const evidence: ReviewGroup["evidence"] = [];
  // Adds evidence that applies to the keys in `some`, if any. The text counts them unless they are all candidates.
  const add = (kind: keyof typeof WEIGHTS, text: string, some: readonly unknown[] = candidates): void => {
    const suffix = some.length < candidates.length ? ` (${countOf(some.length, "key")})` : "";
    if (some.length > 0) evidence.push({ kind, text: text + suffix });
  };
  add("accessed", "Another client keeps accessing it", withSign("accessed"));
  add("renewed_long", "Renewed for minutes without a release", withSign("renewed_long"));
  add("expiring", "Keeps expiring and being taken again", withSign("expiring"));
  add("held_long", "Held for longer than expected", withSign("held_long"));
  if (intervalsMs.length > 0) add("renewed", `Renewed every ${formatRange(intervalsMs)}`);
  const isReleased = retaken.some(({ holds }) => holds.some(({ end, overwrite }) => end === "released" && !overwrite));
  add("released", isReleased ? "Released and taken again" : "Written again without being seen free", retaken);
  if (candidates.some(({ isToken }) => isToken)) add("token", library ? `Token like ${library}` : "Random token");
  add(
    "lock_word",
    "Named like a lock",
    candidates.filter(({ resource }) => hasLockWord(resource)),
  );
  const hasBounds = candidates.some(({ holds }) => holds.at(-1)?.isTtlLowerBound);
  if (ttlsMs.length > 0) add("ttl", `TTL ${formatRange(ttlsMs)}${hasBounds ? " or more" : ""}`);
  add("no_ttl", "No TTL", endless);
  add("counter", "The value is a count, so the key may exist while nobody holds it", counters);
  if (dataShare > 0)
    add("data_name", `${dataShare < 1 ? "Some are named" : "Named"} like sessions, caches or other data`);

  const has = (...kinds: (keyof typeof WEIGHTS)[]): boolean => evidence.some(({ kind }) => kinds.includes(kind));
  const isShort = ttlsMs.length > 0 && Math.max(...ttlsMs) <= SHORT_TTL_MS;
  // A key that is only read often may be a setting or an API key. A rate limit has a short TTL, but no token.
  const actsAsLock = has("renewed", "released") || (has("token") && (isShort || has("expiring")));
  // One click confirms all likely patterns, and so shows their names to viewers.
  const hasSecretName = candidates.some(({ resource }) => hasCredentialWord(resource) || /sess/i.test(resource));
  const isLikely =
    dataShare === 0 && !hasSecretName && actsAsLock && !has("counter") && (!has("no_ttl") || has("released"));
  // A lock can count its attempts, and be deleted on release. A count that returns to 0 exists without a holder.
  const standing = counters.filter((each) => !hasLockWord(each.resource) || hadValue(each, ZERO));
  const isData =
    (dataShare >= 0.5 && !candidates.every((each) => each.hasLibraryToken)) || standing.length >= candidates.length / 2;
  const likelihood = isData && !has("accessed", "renewed_long", "expiring") ? "data" : isLikely ? "likely" : "unclear";
  const base = likelihood === "data" ? DATA_SCORE : isLikely ? LIKELY_SCORE : 0;
  const score = evidence.reduce((sum, { kind }) => sum + WEIGHTS[kind], base);

  // Keys with a sign come first, the most urgent sign first.
  const examples = new Map<string, ReviewSign | null>();
  for (const sign of [...REVIEW_SIGNS, null])
    for (const { resource } of sign === null ? candidates : withSign(sign))
      if (examples.size < EXAMPLES_MAX && !examples.has(resource)) examples.set(resource, sign);
  return {
    likelihood,
    evidence,
    score,
    examples: Array.from(examples, ([resource, sign]) => ({ ...lockIdsOf(resource), resource, sign })),
  };
}

/** Whether the key had the value 0, or both 1 and 2. The value 1 alone is not enough: a lock may use that constant. */
function isCounter(candidate: Candidate): boolean {
  return hadValue(candidate, ZERO) || (hadValue(candidate, ONE) && hadValue(candidate, TWO));
}

function hadValue({ holds }: Candidate, value: string | undefined): boolean {
  return holds.some(({ fingerprint }) => fingerprint === value);
}

/**
 * Whether a key repeatedly expired and was soon taken again. It must hold a token, since a cooldown or a rate limit
 * also expires and returns.
 */
export function keepsExpiring({ holds, isToken }: Pick<Candidate, "holds" | "isToken">): boolean {
  const retaken = holds.filter(({ end, endedAt, ttlMs }, index) => {
    const gapMs = (holds[index + 1]?.startedAt ?? Number.POSITIVE_INFINITY) - (endedAt ?? 0);
    return end === "expired" && gapMs <= Math.min(SOON_MS_MAX, ttlMs ?? 0);
  });
  return isToken && retaken.length >= REPEATS_MIN;
}

function isReleasedAndRetaken({ holds }: Candidate): boolean {
  const isRetaken = ({ end }: HoldRecord, index: number): boolean => end === "released" && index < holds.length - 1;
  return holds.filter(isRetaken).length >= REPEATS_MIN;
}

function findRegularInterval({ renewedAt }: HoldRecord): number[] {
  const intervalsMs = renewedAt.slice(1).map(({ at }, index) => at - (renewedAt[index]?.at ?? at));
  const [least, most] = [Math.min(...intervalsMs), Math.max(...intervalsMs)];
  const isRegular =
    intervalsMs.length >= REPEATS_MIN && most - least <= JITTER_SHARE * most + Math.min(JITTER_MS, least / 2);
  return isRegular ? [(least + most) / 2] : [];
}

function formatRange(valuesMs: readonly number[]): string {
  const format = (ms: number): string => {
    const stepMs = ms < 1000 ? 100 : ms < 120_000 ? 1000 : 60_000;
    return formatDuration(Math.max(stepMs, Math.round(ms / stepMs) * stepMs));
  };
  const [least, most] = [format(Math.min(...valuesMs)), format(Math.max(...valuesMs))];
  return least === most ? least : `${least} to ${most}`;
}
