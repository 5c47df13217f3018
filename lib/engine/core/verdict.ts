import { driftMs, quorumOf } from "./arithmetic";

/** What was read of one resource on one node. `fingerprint` identifies the token, or the key where each node has another token. */
export type NodeReading = VotingFlags &
  (
    | /** `remainingMs` null: the key never expires. */
    { readonly kind: "token"; readonly fingerprint: string; readonly remainingMs: number | null }
    | { readonly kind: "free" }
    /** The node is down, hung or too slow. */
    | { readonly kind: "unknown"; readonly reason: string }
    /** A key that no lock client writes. It blocks `SET NX` as well. */
    | { readonly kind: "foreign"; readonly type: string; readonly remainingMs: number | null }
  );

/** How a reading counts toward the verdict. */
interface VotingFlags {
  /** False on a node that may not vote, such as a replica. It counts neither for a token nor as free. */
  readonly mayVote?: boolean;
  /**
   * Whether this one key is enough to hold the lock, because its client locks, or may lock, on a single server. In an
   * `unknown` reading, it describes the key that was last read on that node.
   */
  readonly isEnough?: boolean;
}

/**
 * The state of a lock across all nodes.
 * - `held`: a quorum has one token, or one key is enough and exists.
 * - `at_risk`: a quorum has one token, but its `margin` is at most 1, or too few nodes could confirm an extension.
 * - `possibly_held`: nodes that could not be read, or may not vote, leave it open whether there is a holder.
 * - `split`: there are several tokens, and none can have a quorum.
 * - `leftover`: a single token without a quorum, or a key that is not a lock, remains.
 * - `free`: a quorum was read, and no voting node is known to have a key.
 */
export type VerdictKind = "held" | "at_risk" | "possibly_held" | "split" | "leftover" | "free";

export interface Verdict {
  readonly kind: VerdictKind;
  /** The token that holds or may hold the lock, or that was left over; null when free or split. */
  readonly fingerprint: string | null;
  /** Nodes that hold that token. */
  readonly votes: number;
  readonly quorum: number;
  /**
   * votes - (N - quorum): how many of the holding nodes must lose the key before a quorum lacks it. Null without a
   * holder, and where one key is enough to hold the lock.
   */
  readonly margin: number | null;
  /** For at least this long the holder may rely on the lock, milliseconds; null = no end, 0 = not held. */
  readonly heldForAtLeastMs: number | null;
  /** After this time others can win the lock, milliseconds; null = the keys never expire. */
  readonly freeFromMs: number | null;
  /** At least one key never expires. */
  readonly noExpiry: boolean;
}

/**
 * The state of a lock, from one reading per node. The first case that applies decides:
 *
 * 1. A key with `isEnough` exists, and no token is on a quorum of at least two nodes: `held` by that key.
 * 2. A quorum has one token: `held` or `at_risk`.
 * 3. An unknown node last had a key with `isEnough`: `possibly_held`.
 * 4. No voter has a token: `possibly_held` if fewer than a quorum were read, else `leftover` with a foreign key, else
 *    `free`.
 * 5. A token could reach a quorum with the unknown nodes, or there are too few voters to tell: `possibly_held`.
 * 6. No token can have a quorum: `split` with several tokens, `leftover` with one.
 *
 * The readings are not taken at the same instant: report a problem only when two passes agree.
 *
 * @param readings one per *configured* node, in node order
 * @param ageMs time since the readings were taken, milliseconds; it is subtracted from the remaining times
 * @param votingNodes nodes that could confirm an extension now; with fewer than a quorum a held lock is at risk
 * @param holder token to report where several clients hold the lock, each by one key; left out, the one that expires last
 */
export function verdictOf(
  readings: readonly NodeReading[],
  {
    ageMs = 0,
    votingNodes = readings.length,
    holder = null,
  }: { readonly ageMs?: number; readonly votingNodes?: number; readonly holder?: string | null } = {},
): Verdict {
  const quorum = quorumOf(readings.length);
  // `now` holds the readings as they are at present, and `best` is the token with the most votes.
  const now = ageMs === 0 ? readings : readings.map((reading) => aged(reading, ageMs));
  const voters = now.every(isVoter) ? now : now.filter(isVoter);
  const holders = holdersOf(voters);
  const best = holders[0];
  const common: SharedVerdictFields = {
    best,
    membership: readings.length,
    quorum,
    freeFromMs: freeFrom(voters, quorum),
    noExpiry: now.some((reading) => "remainingMs" in reading && reading.remainingMs === null),
  };
  // The minimum of 2 is for a single configured node. Its key is a quorum with a margin of 1, so case 2 would call a
  // lock `at_risk` although its client needs only that key.
  const heldAlone = (best?.remaining.length ?? 0) < Math.max(quorum, 2) ? heldByOneKey(now, holder) : null;
  if (heldAlone !== null) return heldAlone;
  if (best !== undefined && best.remaining.length >= quorum) {
    const margin = best.remaining.length - (readings.length - quorum);
    return withHolder(margin <= 1 || votingNodes < quorum ? "at_risk" : "held", best, common);
  }
  // The key that an unknown node had last may still exist, and would be enough.
  if (now.some(({ kind, isEnough }) => kind === "unknown" && isEnough === true)) {
    return { ...withoutHolder("possibly_held", common), freeFromMs: null };
  }
  const unknown = voters.filter((reading) => reading.kind === "unknown").length;
  if (best === undefined) {
    // Free needs a quorum of readings. The unknown nodes could hold a token that was never read.
    if (voters.length - unknown < quorum) return withoutHolder("possibly_held", common);
    return withoutHolder(voters.some((reading) => reading.kind === "foreign") ? "leftover" : "free", common);
  }
  // With fewer voters than a quorum no majority can be read, even if a client holds the lock.
  const hasTooFewVoters = voters.length < quorum;
  const possible = holders.filter(({ remaining }) => hasTooFewVoters || remaining.length + unknown >= quorum);
  if (possible.length > 0) {
    // With two possible tokens none can be reported as the holder.
    return possible.length === 1 ? withHolder("possibly_held", best, common) : withoutHolder("possibly_held", common);
  }
  return holders.length > 1 ? withoutHolder("split", common) : withHolder("leftover", best, common);
}

/** What `withHolder` and `withoutHolder` need to build a verdict. */
interface SharedVerdictFields extends Pick<Verdict, "quorum" | "freeFromMs" | "noExpiry"> {
  /** The token with the most votes; undefined if no voter has a token. */
  readonly best: Holder | undefined;
  /** The number of configured nodes. */
  readonly membership: number;
}

// Written out instead of `...common`, which is slower: a hundred thousand verdicts are made when a node becomes unreachable.
function withHolder(kind: VerdictKind, { fingerprint, remaining }: Holder, common: SharedVerdictFields): Verdict {
  const { quorum, membership, freeFromMs, noExpiry } = common;
  return {
    kind,
    fingerprint,
    votes: remaining.length,
    quorum,
    margin: remaining.length - (membership - quorum),
    heldForAtLeastMs: heldForAtLeast(remaining, quorum),
    freeFromMs,
    noExpiry,
  };
}

function withoutHolder(kind: VerdictKind, { best, quorum, freeFromMs, noExpiry }: SharedVerdictFields): Verdict {
  return {
    kind,
    fingerprint: null,
    votes: best?.remaining.length ?? 0,
    quorum,
    margin: null,
    heldForAtLeastMs: 0,
    freeFromMs,
    noExpiry,
  };
}

interface Holder {
  readonly fingerprint: string;
  /** The remaining time of the token's key on each node that has it, in milliseconds and ascending order. */
  readonly remaining: number[];
}

function isVoter({ mayVote }: NodeReading): boolean {
  return mayVote !== false;
}

/**
 * The verdict from the keys with `isEnough`; null if there are none. It describes the one that expires last: among the
 * keys with the token `holder` if there are any, otherwise among all.
 */
function heldByOneKey(readings: readonly NodeReading[], holder: string | null): Verdict | null {
  const keys = readings.filter((reading) => reading.isEnough === true && "remainingMs" in reading);
  const own = keys.filter((reading) => reading.kind === "token" && reading.fingerprint === holder);
  const [key] = (own.length > 0 ? own : keys).sort((a, b) => endOf(b) - endOf(a));
  if (key === undefined) return null;
  const fingerprint = key.kind === "token" ? key.fingerprint : null;
  const remainingMs = endOf(key);
  const isEndless = !Number.isFinite(remainingMs);
  return {
    kind: "held",
    fingerprint,
    votes: Math.max(1, keys.filter((other) => other.kind === "token" && other.fingerprint === fingerprint).length),
    quorum: 1,
    margin: null,
    heldForAtLeastMs: isEndless ? null : Math.max(0, remainingMs - driftMs(remainingMs)),
    freeFromMs: isEndless ? null : remainingMs,
    noExpiry: isEndless,
  };
}

/** The remaining time of a reading's key in milliseconds: infinite without an expiry, and 0 without a key. */
function endOf(reading: NodeReading): number {
  return ("remainingMs" in reading ? reading.remainingMs : 0) ?? Number.POSITIVE_INFINITY;
}

/** The reading as it is `ageMs` later: a key whose remaining time has passed has expired. */
function aged(reading: NodeReading, ageMs: number): NodeReading {
  if (ageMs === 0 || !("remainingMs" in reading) || reading.remainingMs === null) return reading;
  const remainingMs = reading.remainingMs - ageMs;
  return remainingMs > 0 ? { ...reading, remainingMs } : { kind: "free", mayVote: reading.mayVote !== false };
}

/** Tokens with the remaining time on each holding node, most votes first. No expiry is infinite. */
function holdersOf(readings: readonly NodeReading[]): readonly Holder[] {
  const holders: Holder[] = [];
  for (const reading of readings) {
    if (reading.kind !== "token") continue;
    const { fingerprint, remainingMs } = reading;
    const known = holders.find((holder) => holder.fingerprint === fingerprint);
    const ms = remainingMs ?? Number.POSITIVE_INFINITY;
    if (known === undefined) holders.push({ fingerprint, remaining: [ms] });
    else insert(known.remaining, ms);
  }
  return holders.sort((a, b) => b.remaining.length - a.remaining.length);
}

/** The quorum-th largest remaining time, minus clock drift: until then a quorum has the token. */
function heldForAtLeast(remaining: readonly number[], quorum: number): number | null {
  const qth = remaining.at(-quorum);
  if (qth === undefined) return 0;
  return Number.isFinite(qth) ? Math.max(0, qth - driftMs(qth)) : null;
}

/** The quorum-th smallest remaining time: after it a quorum of nodes is free. */
function freeFrom(readings: readonly NodeReading[], quorum: number): number | null {
  const blocking: number[] = [];
  for (const reading of readings) insert(blocking, blockedForMs(reading));
  const qth = blocking[quorum - 1] ?? Number.POSITIVE_INFINITY;
  return Number.isFinite(qth) ? qth : null;
}

function blockedForMs(reading: NodeReading): number {
  switch (reading.kind) {
    case "free":
      return 0;
    case "unknown":
      return Number.POSITIVE_INFINITY;
    case "token":
    case "foreign":
      return reading.remainingMs ?? Number.POSITIVE_INFINITY;
    default:
      return reading satisfies never;
  }
}

/** Inserts a number in ascending order. There is one for each node, and `sort` with a function takes several times as long. */
function insert(sorted: number[], value: number): void {
  let at = sorted.length;
  for (let before = sorted[at - 1]; before !== undefined && before > value; before = sorted[at - 1]) {
    sorted[at] = before;
    at -= 1;
  }
  sorted[at] = value;
}
