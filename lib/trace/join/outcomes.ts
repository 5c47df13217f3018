// Decides which attempts had a quorum, and follows each hold to its end.

import { quorumOf } from "@/lib/engine/core";
import { isStructured } from "../effect/mistakes";
import { listRandomIds } from "../effect/same-holder";
import { unescapeBytes } from "../parse/calls";
import { followsRefusingRead, isPromptlyAfter, isRevocable, OpenHolds, revokeRelease } from "./open-holds";
import { findTtlMs, listDone, listRefused, mayBeMixed, measureSpreadMs, type Round } from "./rounds";
import { findFirst } from "./senders";
import { CLOCK_ERROR_MS, INFERRED, type TimedCommand, type TimedKey } from "./timeline";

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
 * - own_token: it may have had a quorum, if its script grants the lock wherever the key already has its token
 */
export type Outcome = "quorum" | "may_hold" | "too_late" | "failed" | "unknown" | "own_token";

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
  /** Its attempt. Of a hold from before the trace: its first use, if any. */
  sender?: JudgedRound | undefined;
  readonly value: string | undefined;
  /** Its value is random. */
  readonly isUnique: boolean;
  /** It began with a write without NX. */
  readonly isBlind: boolean;
  /** When its TTL first ran out, and the use that followed all the same. */
  lapse?: { readonly at: number; readonly use: JudgedRound };
  /** Another hold's release that may have been its own, late one. */
  suspect?: JudgedRound | undefined;
  /** The first round of another client or hold that deleted or replaced a key of it. */
  lostTo?: JudgedRound;
  /** That round may have been its own release, through a proxy or a worker. */
  mayBeReleased?: boolean;
  /** Its host has acquired again, under the same name or none. */
  isFollowed?: boolean;
}

export interface JudgedRound extends Round {
  /** Of an attempt or an extension. */
  outcome?: Outcome;
  /** The hold that it began, extended or released. */
  hold?: JoinedHold | undefined;
  /**
   * - unnamed: it may belong to another hold from the same host
   * - unproven: it may belong to any other hold, or to none
   */
  doubt?: "unnamed" | "unproven" | undefined;
  /** It met its own hold, so two requests may share its token. Either could then release the other's keys. */
  mayShareToken?: boolean;
  /** The other holds whose keys it deleted or replaced. */
  victims?: JoinedHold[];
}

export interface JudgeSetup {
  readonly nodeCount: number;
  /** How far the times of two nodes can be off. */
  readonly errorMs: number;
  /** Otherwise a write without NX may store data. */
  readonly isLock: boolean;
  readonly startKeys: readonly TimedKey[];
  /** The number of nodes on which a token's client ran any command. */
  countAsked(token: string): number;
  isOneServer(token: string): boolean;
  /** The nodes that were not traced at that time. */
  listUntraced(at: number): readonly string[];
}

/** What is known of one token so far. */
interface TokenState {
  readonly quorum: number;
  readonly askedCount: number;
  /** Its rounds, of which `judged` are done. */
  readonly rounds: readonly JudgedRound[];
  judged: number;
  /** Its latest hold, until a failed attempt follows it. */
  hold: JoinedHold | undefined;
  /** Its holds, and the attempts that one of them refused. */
  requestCount: number;
  hasFailed: boolean;
  hasGivenUp: boolean;
  hadKey: boolean;
  readonly reached: Set<string>;
}

/** Sets each round's kind, outcome and hold. @param rounds oldest first */
export function judgeRounds(rounds: readonly JudgedRound[], setup: JudgeSetup): JoinedHold[] {
  const byToken = Map.groupBy(rounds, ({ token }) => token);
  const startKeys = Map.groupBy(setup.startKeys, ({ token }) => token ?? "");
  const open = new OpenHolds(setup.errorMs);
  const holds: JoinedHold[] = [];
  const states = new Map<string, TokenState>();
  const sharingHosts = new Set<string>();
  const begin = (hold: JoinedHold): JoinedHold => {
    holds.push(hold);
    open.add(hold);
    return hold;
  };
  for (const token of new Set([...startKeys.keys(), ...byToken.keys()])) {
    const keys = startKeys.get(token) ?? [];
    const state: TokenState = {
      quorum: setup.isOneServer(token) ? 1 : quorumOf(setup.nodeCount),
      askedCount: setup.countAsked(token),
      rounds: byToken.get(token) ?? [],
      judged: 0,
      hold: undefined,
      requestCount: 0,
      hasFailed: false,
      hasGivenUp: false,
      hadKey: keys.length > 0,
      reached: new Set(keys.map(({ node }) => node)),
    };
    const hold = findStartHold(token, keys, rounds, state, setup);
    state.hold = hold && begin(hold);
    states.set(token, state);
  }
  for (const round of rounds) {
    const state = states.get(round.token) as TokenState;
    state.judged += 1;
    const hold = findHold(round, state, open, setup);
    const { host, isTokenless } = findFirst(round);
    if (round.mayShareToken) sharingHosts.add(host);
    state.requestCount += Number(round.kind === "attempt" && round.mayShareToken === true);
    // What seems late for an earlier hold may come from a request that joined a later one.
    if (isTokenless && hold?.isFollowed && sharingHosts.has(host)) round.doubt = "unproven";
    state.hadKey ||= listDone(round).length > 0;
    if (round.kind === "attempt") {
      const begun = judgeAttempt(round, state, setup);
      if (begun === undefined) open.noteFailure(round);
      round.hold = begun && begin(begun);
    } else if (hold !== undefined) applyUse(round, hold, states.get(hold.token) as TokenState, open, setup);
    else if (round.kind === "extension") round.outcome = listDone(round).length >= state.quorum ? "quorum" : "failed";
    noteVictims(round, open);
  }
  // A holder that passes its lock on sends no release.
  for (const each of holds)
    for (const key of each.keys) if (key.isTakenOver) each.validUntil = Math.min(each.validUntil, key.until);
  return holds;
}

/** Decides a round's kind. @returns the hold that it uses, unless it is an attempt or belongs to none */
function findHold(round: JudgedRound, state: TokenState, open: OpenHolds, setup: JudgeSetup): JoinedHold | undefined {
  const { isBlind, isTokenless, script, values } = findFirst(round);
  const done = listDone(round);
  if (isBlind) {
    const replaced = done.flatMap((each) => open.listWith(each.replaced)).at(-1);
    // An idempotency key ends its hold by storing its result.
    const isDocument = (value = ""): boolean => isStructured(unescapeBytes(value));
    const isResult = replaced !== undefined && isDocument(values[0]) && !isDocument(replaced.value);
    if (isResult) Object.assign(replaced, { isReleased: true, usedAt: round.at });
    if (isResult || done.length === 0 || !(setup.isLock || replaced?.isUnique)) return undefined;
    const continued = open.findContinued(round, replaced);
    round.kind = continued === undefined ? "attempt" : "extension";
    return continued;
  }
  // A separate EXPIRE sets the TTL of an acquire, or shortens it.
  const expiring = round.kind === "write" && done.length >= state.quorum ? open.listWith(done[0]?.key) : [];
  for (const each of expiring) each.validUntil = Math.min(each.validUntil, round.at + (findTtlMs(round) ?? NEVER));
  if (isTokenless && script?.stores && round.kind === "extension") round.kind = "attempt";
  const latest = state.hold;
  // A holder that uses its token again has not sent the plain DEL that looked like its release.
  const isUse = !isTokenless && round.kind !== "attempt";
  if (isUse && latest !== undefined && isRevocable(latest)) revokeRelease(latest, undefined);
  const hold = latest?.isReleased ? undefined : latest;
  const isHolding = hold !== undefined && hold.outcome !== "unknown" && round.at < hold.validUntil;
  const isFirstThere = [...round.commands.keys()].every((node) => !state.reached.has(node));
  for (const node of round.commands.keys()) state.reached.add(node);
  if (round.kind === "attempt") {
    if (!isHolding) return undefined;
    // The attempt that began the hold has now reached a late node.
    if (isFirstThere && round.commands.size < state.quorum) {
      hold.keys.push(...done.flatMap(({ key }) => key ?? []));
      round.kind = "unclear";
      return undefined;
    }
    round.mayShareToken = [...round.commands.values()].some(
      ({ findsOwnToken, isDone, key }) => findsOwnToken || (!isDone && hold.keys.some((each) => each === key)),
    );
    // One script can both acquire and extend. With a value that repeats, it may also begin the next hold.
    const isKept = hold.keys.some(
      (key) => key.until > round.at && (!isTokenless || done.some((each) => each.key === key)),
    );
    if (done.length === 0 || !isKept) return undefined;
    round.kind = "extension";
    round.doubt = hold.isUnique ? undefined : "unproven";
    return hold;
  }
  if (isTokenless) {
    const assigned = round.kind === "write" || round.kind === "unclear" ? undefined : open.assign(round);
    if (assigned === "clean_up" && round.kind === "release") round.kind = "clean_up";
    return assigned === "clean_up" ? undefined : assigned;
  }
  // A script that finds another token before its client ever had a key is an attempt, unless that client lost its keys before the trace.
  const isRefused = done.length === 0 && [...round.commands.values()].some(({ key }) => key !== undefined);
  if (round.kind === "extension" && !state.hadKey && isRefused)
    Object.assign(round, { kind: "attempt", doubt: "unproven" });
  // A script that only compares is a clean-up after a failed attempt, a release if the holder has lost its keys, and
  // otherwise a read.
  if (round.kind === "unclear" && (state.hasFailed || hasLostKeys(hold, round, state.quorum))) round.kind = "release";
  if (round.kind === "release" && hold === undefined && state.hasFailed) round.kind = "clean_up";
  if (round.kind !== "release" && round.kind !== "extension") return undefined;
  // Only one hold's random token can follow its release harmlessly. With any other, the client may have given up that
  // hold and been refused since, by an acquire or by the GET before a SET, so that it now cleans up.
  const before = state.rounds[state.judged - 2];
  const followsRefusal = before?.kind === "attempt" && state.hasFailed && isPromptlyAfter(round, before, setup.errorMs);
  const mayBeRefused =
    hold !== undefined && (followsRefusal || (state.hasFailed && !isHolding) || followsRefusingRead(round, hold));
  const mayRepeat = latest?.isUnique !== true || state.requestCount > 1;
  if (mayRepeat && (hold === undefined || (round.kind === "release" && mayBeRefused))) round.doubt = "unproven";
  return hold;
}

function applyUse(round: JudgedRound, hold: JoinedHold, state: TokenState, open: OpenHolds, setup: JudgeSetup): void {
  const { quorum, askedCount } = state;
  const lastUse = hold.uses.at(-1);
  // Such an extension may have been an attempt, which this round cleans up.
  if (lastUse?.outcome === "failed" && lastUse.doubt === "unproven") round.doubt = "unproven";
  // A command without a token is no surer than its hold's start. On a few nodes, it may be the rest of another round.
  const isWeak = hold.sender?.doubt === "unproven" || 2 * round.commands.size < hold.keys.length;
  if (isWeak && findFirst(round).isTokenless) round.doubt = "unproven";
  const isLate = round.at > hold.validUntil + CLOCK_ERROR_MS;
  if (isLate && (hold.lapse === undefined || hold.lapse.use.kind === "read"))
    hold.lapse = { at: hold.validUntil, use: round };
  if (round.kind === "read") return;
  round.hold = hold;
  hold.sender ??= round;
  hold.uses.push(round);
  hold.usedAt = round.at;
  hold.isReleased = round.kind === "release";
  if (hold.isReleased) return;
  const done = listDone(round);
  const needed = hold.outcome === "may_hold" ? Math.min(quorumOf(askedCount), hold.keys.length) : quorum;
  const mayHaveQuorum = done.length + countMissing(round, setup) >= needed;
  // Some holders then write their key to the nodes that lack it, and ask no others.
  const isRefill = done.length > 0 && done.every(({ at, key }) => key?.from === at);
  // Redisson renews each node on a timer of its own.
  const isPartial = isRefill || done.some(({ isInTurn }) => isInTurn);
  const kept = hold.keys.filter(({ node, until }) => isPartial && !round.commands.has(node) && until >= round.at);
  const votes = done.length + kept.length;
  round.outcome = votes >= quorum ? "quorum" : votes >= needed ? "may_hold" : mayHaveQuorum ? "unknown" : "failed";
  // Another process on its host may ask fewer nodes.
  if (round.doubt && round.outcome === "failed" && done.length === round.commands.size) round.doubt = "unproven";
  // A constant also extends the key of another client.
  const isOwn = ({ key, at, isTokenless }: TimedCommand): boolean =>
    key?.from === at || (!isTokenless && (key?.token ?? hold.token) === hold.token);
  hold.keys.push(...done.filter(isOwn).flatMap(({ key }) => (key && open.listWith(key).length === 0 ? key : [])));
  if (mayHaveQuorum) hold.validUntil = findValidUntil(round, hold.keys, quorum);
}

/** Records the other holds whose keys a round has deleted or replaced. */
function noteVictims(round: JudgedRound, open: OpenHolds): void {
  for (const { key, replaced, at, name } of listDone(round)) {
    const taken = replaced ?? (key?.isDeleted && key.until === at ? key : undefined);
    for (const hold of open.listWith(taken)) {
      if (hold === round.hold) continue;
      hold.lostTo ??= round;
      hold.mayBeReleased ??= round.kind === "release" && round.doubt === "unproven";
      const isCoHolder = replaced === undefined && round.hold?.keys.some((each) => each === taken);
      if (!isCoHolder && name !== "removal") round.victims = [...new Set([...(round.victims ?? []), hold])];
    }
  }
}

function hasLostKeys(hold: JoinedHold | undefined, { commands }: Round, quorum: number): boolean {
  const keys = [...commands.values()].map(({ key }) => key);
  return hold !== undefined && keys.length >= quorum && !keys.some((key) => key && hold.keys.includes(key));
}

/** A round without a TTL, such as SETNX before EXPIRE, is valid until too many of its keys have expired. */
function findValidUntil(round: Round, keys: readonly TimedKey[], quorum: number): number {
  const ttlMs = findTtlMs(round) ?? NEVER;
  // The round's first command may be a refusal that belongs to an earlier attempt.
  const times = listDone(round).map(({ at }) => at);
  if (Number.isFinite(ttlMs)) return (times.length > 0 ? Math.min(...times) : round.at) + ttlMs;
  const ends = keys.map(({ until, isDeleted }) => (isDeleted ? NEVER : until)).sort((a, b) => b - a);
  return ends[Math.min(quorum, ends.length) - 1] ?? NEVER;
}

function countMissing({ at, commands }: Round, { listUntraced }: JudgeSetup): number {
  return listUntraced(at).filter((node) => !commands.has(node)).length;
}

/** Sets an attempt's outcome. @returns the hold that it begins */
function judgeAttempt(round: JudgedRound, state: TokenState, setup: JudgeSetup): JoinedHold | undefined {
  const { token } = round;
  const done = listDone(round);
  const { outcome: found, from } = findOutcome(round, state, setup);
  // A client that has given up such a majority once needs more.
  const outcome = found === "may_hold" && state.hasGivenUp ? "failed" : found;
  state.hasGivenUp ||= outcome === "failed" && done.length >= quorumOf(state.askedCount) && !token.startsWith(INFERRED);
  state.hasFailed = outcome === "failed" || outcome === "too_late";
  const silent = [...round.commands.values()].filter(({ isDone, findsOwnToken }) => !isDone && findsOwnToken).length;
  // The commands of requests that share a token can be paired wrongly, so only refusals rule out a grant.
  const mayBeGranted = silent > 0 && (done.length + silent >= state.quorum || listRefused(round).length === 0);
  round.outcome = state.hasFailed && mayBeGranted ? "own_token" : outcome;
  // The expiry of a key from before the trace is known only within a round trip, so that key may have refused it.
  const isAtExpiry = ({ node, until, isDeleted }: TimedKey): boolean =>
    !isDeleted && done.some((each) => each.node === node && Math.abs(each.at - until) <= setup.errorMs);
  if (setup.startKeys.some(isAtExpiry) || mayBeMixed(round)) round.doubt = "unproven";
  if (outcome === "failed" || outcome === "too_late") {
    if (!state.hold?.keys.some(({ until }) => until > round.at)) state.hold = undefined;
    return undefined;
  }
  const keys = done.flatMap(({ key }) => key ?? []);
  const { isBlind = false, values = [] } = done[0] ?? {};
  const validUntil = findValidUntil(round, keys, state.quorum);
  state.requestCount += 1;
  state.hold = { ...createHold({ token, outcome, from, keys, validUntil }, values[0]), isBlind, sender: round };
  return state.hold;
}

function createHold(
  hold: Pick<JoinedHold, "token" | "outcome" | "from" | "keys" | "validUntil">,
  value: string | undefined,
): JoinedHold {
  const isUnique = listRandomIds(value ?? "").length > 0;
  return { ...hold, value, isUnique, isBlind: false, usedAt: hold.from, isReleased: false, uses: [] };
}

/** @returns `from`: when it first had enough keys */
function findOutcome(
  round: Round,
  { quorum, askedCount, rounds, judged }: TokenState,
  setup: JudgeSetup,
): { readonly outcome: Exclude<Outcome, "own_token">; readonly from: number } {
  const next = rounds.slice(judged, judged + 3);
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
  const isKept = askedCount === 1 || keptMs > 2 * spreadMs + WORK_MS_MIN;
  // A client that extends its keys twice, without asking for more, counts on them.
  const isExtended =
    !round.token.startsWith(INFERRED) &&
    next.length > 1 &&
    next.slice(0, 2).every((each) => each.kind === "extension" && listDone(each).length === grants.length);
  const ownStart = findStart(isExtended ? Math.max(1, grants.length) : quorumOf(askedCount));
  if (grants.length + countMissing(round, setup) >= quorum) return { outcome: "unknown", from: round.at };
  return ownStart !== undefined && isKept && (isExtended || !isRetried)
    ? { outcome: "may_hold", from: ownStart }
    : { outcome: "failed", from: round.at };
}

/** The hold of the keys from before the trace. Keys on a minority count only if their client extends them. */
function findStartHold(
  token: string,
  keys: readonly TimedKey[],
  all: readonly Round[],
  { rounds, quorum, askedCount }: TokenState,
  { listUntraced }: JudgeSetup,
): JoinedHold | undefined {
  const [first] = keys;
  if (first === undefined) return undefined;
  const next = rounds[0] ?? all.find((round) => listDone(round).some(({ key }) => key === first));
  const isRetrying = rounds[0]?.kind === "attempt";
  const isExtended = next?.kind === "extension" && keys.length >= quorumOf(rounds[0] ? askedCount : next.commands.size);
  const mayHaveQuorum = keys.length + listUntraced(first.from).length >= quorum;
  if (keys.length < quorum && (isRetrying || !(isExtended || mayHaveQuorum))) return undefined;
  const outcome = keys.length >= quorum ? "quorum" : mayHaveQuorum ? "unknown" : "may_hold";
  const ends = keys.map(({ until, expiresAt = until }) => expiresAt).sort((a, b) => b - a);
  const validUntil = ends[Math.min(quorum, keys.length) - 1] ?? NEVER;
  const hold = createHold({ token, outcome, from: -NEVER, keys: [...keys], validUntil }, first.value);
  return { ...hold, usedAt: first.from };
}
