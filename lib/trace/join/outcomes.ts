// Decides which attempts of one token had a quorum, and follows each hold to its end.

import { quorumOf } from "@/lib/engine/core";
import { findTtlMs, listDone, measureSpreadMs, type Round } from "./rounds";
import { INFERRED, type TimedKey } from "./timeline";

/** A client that keeps its keys for this much longer than twice its attempt's duration may be working under them. */
const WORK_MS_MIN = 100;
/** A retry follows within this time. A renewal waits for a good part of the TTL. */
const RETRY_MS_MAX = 1500;
const RENEWAL_SHARE_MIN = 0.25;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * - may_hold: it kept a majority of the nodes that its client asks, which are fewer than all; or it extended fewer keys
 * - too_late: its keys were on a majority only after its client had begun to release them, or its TTL had passed
 * - unknown: nodes that were not traced may have completed a quorum
 */
export type Outcome = "quorum" | "may_hold" | "too_late" | "failed" | "unknown";

/** The time in which one token's client had, or may have had, the lock. */
export interface JoinedHold {
  readonly token: string;
  readonly outcome: "quorum" | "may_hold" | "unknown";
  readonly from: number;
  readonly keys: TimedKey[];
  /** The end of the TTL that it last had on enough nodes. */
  validUntil: number;
  /** Its latest extension or its release, which shows that its client still counted on it. */
  usedAt: number;
  isReleased: boolean;
  /** Its extensions and its release, oldest first. */
  readonly uses: JudgedRound[];
}

export interface JudgedRound extends Round {
  /** Of an attempt or an extension. */
  outcome?: Outcome;
  /** The hold that it began, extended or released. */
  hold?: JoinedHold | undefined;
}

export interface TokenSetup {
  readonly nodeCount: number;
  /** The number of nodes on which the token's client ran any command. */
  readonly askedCount: number;
  readonly isOneServer: boolean;
  /** How far the times of two nodes can be off. */
  readonly errorMs: number;
  readonly startKeys: readonly TimedKey[];
  /** The nodes that were not traced at that time. */
  listUntraced(at: number): readonly string[];
}

/** Sets each round's kind, outcome and hold. @param rounds of one token, oldest first */
export function judgeRounds(token: string, rounds: readonly JudgedRound[], setup: TokenSetup): JoinedHold[] {
  const quorum = setup.isOneServer ? 1 : quorumOf(setup.nodeCount);
  let hold = findStartHold(token, rounds, setup, quorum);
  const holds = hold === undefined ? [] : [hold];
  let hasFailed = false;
  let hasGivenUp = false;
  let hadKey = setup.startKeys.length > 0;
  const reached = new Set(setup.startKeys.map(({ node }) => node));
  for (const [index, round] of rounds.entries()) {
    const done = listDone(round);
    const isHolding = hold !== undefined && hold.outcome !== "unknown" && round.at < hold.validUntil;
    const isRefused = done.length === 0 && [...round.commands.values()].some(({ key }) => key !== undefined);
    const isFirstThere = [...round.commands.keys()].every((node) => !reached.has(node));
    for (const node of round.commands.keys()) reached.add(node);
    // The attempt that began the hold has now reached a late node.
    if (round.kind === "attempt" && hold !== undefined && isHolding && isFirstThere && round.commands.size < quorum) {
      hold.keys.push(...done.flatMap(({ key }) => key ?? []));
      round.kind = "unclear";
      continue;
    }
    // One script can both acquire and extend. If it finds no key and writes none, it only extends.
    if (round.kind === "attempt" && isHolding && done.length > 0) round.kind = "extension";
    else if (round.kind === "extension" && !hadKey && isRefused) round.kind = "attempt";
    // A script that only compares is a clean-up after a failed attempt, a release if the holder has lost its keys, and
    // otherwise a read.
    else if (round.kind === "unclear" && (hasFailed || hasLostKeys(hold, round, quorum))) round.kind = "release";
    hadKey ||= done.length > 0;

    if (round.kind === "attempt") {
      const judged = judgeAttempt(round, rounds.slice(index + 1, index + 4), setup, quorum);
      // A client that has given up such a majority once needs more.
      const outcome: Outcome = judged.outcome === "may_hold" && hasGivenUp ? "failed" : judged.outcome;
      const { from } = judged;
      hasGivenUp ||= outcome === "failed" && done.length >= quorumOf(setup.askedCount) && !token.startsWith(INFERRED);
      round.outcome = outcome;
      hasFailed = outcome === "failed" || outcome === "too_late";
      if (outcome === "failed" || outcome === "too_late") {
        if (!isHolding) hold = undefined;
        continue;
      }
      const keys = done.flatMap(({ key }) => key ?? []);
      const validUntil = findValidUntil(round, keys, quorum);
      hold = { token, outcome, from, keys, validUntil, usedAt: from, isReleased: false, uses: [] };
      holds.push(hold);
    } else if (round.kind === "extension") {
      const needed = hold?.outcome === "may_hold" ? Math.min(quorumOf(setup.askedCount), hold.keys.length) : quorum;
      const mayHaveQuorum = done.length + countMissing(round, setup) >= needed;
      // Some holders then write their key to the nodes that lack it, and ask no others.
      const isRefill = done.length > 0 && done.every(({ at, key }) => key?.from === at);
      // Redisson renews each node on a timer of its own.
      const isPartial = isRefill || done.some(({ isInTurn }) => isInTurn);
      const kept = hold?.keys.filter(({ node, until }) => isPartial && !round.commands.has(node) && until >= round.at);
      const votes = done.length + (kept?.length ?? 0);
      round.outcome = votes >= quorum ? "quorum" : votes >= needed ? "may_hold" : mayHaveQuorum ? "unknown" : "failed";
      hold?.keys.push(...done.flatMap(({ key }) => (key && !hold?.keys.includes(key) ? key : [])));
      if (hold !== undefined && mayHaveQuorum) hold.validUntil = findValidUntil(round, hold.keys, quorum);
    } else if (round.kind === "release" && hold === undefined && hasFailed) round.kind = "clean_up";
    else if (round.kind !== "release") continue;

    round.hold = hold;
    if (hold === undefined || round.kind === "attempt") continue;
    hold.uses.push(round);
    hold.usedAt = round.at;
    hold.isReleased = round.kind === "release";
    if (hold.isReleased) hold = undefined;
  }
  // A holder that passes its lock on sends no release.
  for (const each of holds)
    for (const key of each.keys) if (key.isTakenOver) each.validUntil = Math.min(each.validUntil, key.until);
  return holds;
}

function hasLostKeys(hold: JoinedHold | undefined, { commands }: Round, quorum: number): boolean {
  const keys = [...commands.values()].map(({ key }) => key);
  return hold !== undefined && keys.length >= quorum && !keys.some((key) => key && hold.keys.includes(key));
}

/** A round without a TTL, such as SETNX before EXPIRE, is valid until too many of its keys have expired. */
function findValidUntil(round: Round, keys: readonly TimedKey[], quorum: number): number {
  const ttlMs = findTtlMs(round) ?? NEVER;
  if (Number.isFinite(ttlMs)) return round.at + ttlMs;
  const ends = keys.map(({ until, isDeleted }) => (isDeleted ? NEVER : until)).sort((a, b) => b - a);
  return ends[Math.min(quorum, ends.length) - 1] ?? NEVER;
}

function countMissing({ at, commands }: Round, { listUntraced }: TokenSetup): number {
  return listUntraced(at).filter((node) => !commands.has(node)).length;
}

/** @param next the token's following rounds @returns `from`: when it first had enough keys */
function judgeAttempt(
  round: Round,
  next: readonly Round[],
  setup: TokenSetup,
  quorum: number,
): { readonly outcome: Outcome; readonly from: number } {
  // A key that refuses its own client's retry is no vote.
  const grants = listDone(round).map(({ at, key }) => ({ from: at, until: (key?.until ?? at) + setup.errorMs }));
  const findStart = (count: number): number | undefined =>
    grants
      .map(({ from }) => from)
      .sort((a, b) => a - b)
      .find((at) => grants.filter(({ from, until }) => from <= at && at <= until).length >= count);
  const ttlMs = findTtlMs(round) ?? NEVER;
  const releasedAt = next.find(({ kind }) => kind === "release")?.at ?? NEVER;
  const spreadMs = measureSpreadMs(round);
  const from = findStart(quorum);
  if (from !== undefined) {
    // A client that asks in turn waits for the last node. One that asks in parallel may not, and then keeps its keys.
    const isExpired = spreadMs >= ttlMs && releasedAt - round.at <= 2 * spreadMs;
    return { outcome: from > releasedAt + setup.errorMs || isExpired ? "too_late" : "quorum", from };
  }
  if (grants.length >= quorum) return { outcome: "too_late", from: round.at };

  const retry = next.find(({ kind }) => kind === "attempt");
  const isRetried =
    !round.token.startsWith(INFERRED) &&
    retry !== undefined &&
    retry.at - (releasedAt < retry.at ? releasedAt : round.at) < Math.min(RETRY_MS_MAX, RENEWAL_SHARE_MIN * ttlMs);
  const keptMs = Math.min(...grants.map(({ until }) => until)) - setup.errorMs - round.at;
  const isKept = setup.askedCount === 1 || keptMs > 2 * spreadMs + WORK_MS_MIN;
  // A client that extends its keys twice, without asking for more, counts on them.
  const isExtended =
    !round.token.startsWith(INFERRED) &&
    next.length > 1 &&
    next.slice(0, 2).every((each) => each.kind === "extension" && listDone(each).length === grants.length);
  const ownStart = findStart(isExtended ? Math.max(1, grants.length) : quorumOf(setup.askedCount));
  if (grants.length + countMissing(round, setup) >= quorum) return { outcome: "unknown", from: round.at };
  return ownStart !== undefined && isKept && (isExtended || !isRetried)
    ? { outcome: "may_hold", from: ownStart }
    : { outcome: "failed", from: round.at };
}

/** The hold of the keys from before the trace. Keys on a minority count only if their client extends them. */
function findStartHold(
  token: string,
  rounds: readonly Round[],
  setup: TokenSetup,
  quorum: number,
): JoinedHold | undefined {
  const { startKeys: keys } = setup;
  const [first] = keys;
  if (first === undefined) return undefined;
  const isRetrying = rounds[0]?.kind === "attempt";
  const isExtended = rounds[0]?.kind === "extension" && keys.length >= quorumOf(setup.askedCount);
  const mayHaveQuorum = keys.length + setup.listUntraced(first.from).length >= quorum;
  if (keys.length < quorum && (isRetrying || !(isExtended || mayHaveQuorum))) return undefined;
  const outcome = keys.length >= quorum ? "quorum" : mayHaveQuorum ? "unknown" : "may_hold";
  const ends = keys.map(({ until, expiresAt = until }) => expiresAt).sort((a, b) => b - a);
  // A plain DEL shows no token, so the deletion of every key may be the release.
  const goneAt =
    keys.every(({ isDeleted }) => isDeleted) && rounds.length === 0
      ? Math.min(...keys.map(({ until }) => until))
      : NEVER;
  const validUntil = Math.min(ends[Math.min(quorum, keys.length) - 1] ?? NEVER, goneAt);
  return {
    token,
    outcome,
    from: Number.NEGATIVE_INFINITY,
    keys: [...keys],
    validUntil,
    usedAt: first.from,
    isReleased: false,
    uses: [],
  };
}
