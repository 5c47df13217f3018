// The tests for holds that overlapped, lost their keys, or expired.

import { joinWithAnd } from "@/lib/contract";
import { formatMs } from "../../join/measures";
import type { JoinedHold, JudgedRound } from "../../join/outcomes";
import { type Deletion, findEnd, isProof, listLostNodes, type Overlap } from "../../join/overlaps";
import { findTtlMs, listDone } from "../../join/rounds";
import { compareSenders, findFirst } from "../../join/senders";
import { CLOCK_ERROR_MS } from "../../join/timeline";
import { distinct, type Found, type TraceFacts } from "../finding";
import { eachClient, hasFailed, listRounds, nameOwner } from "./each-client";

const LONGER_TTL_RATIO = 10;
const SATURATED_SHARE = 0.8;
const REFUSALS_MIN = 10;
const REFUSALS_PER_HOLD_MIN = 5;
/** The last renewal before the end of a trace may not have been received. */
const UNSEEN_MS = 50;

/** The overlaps with one cause: the proven ones if there are any, and otherwise those that are guessed. */
function selectOverlaps({ join }: TraceFacts, cause: Overlap["cause"]): { overlaps: Overlap[]; found: Found } {
  const all = join.overlaps.filter((each) => each.cause === cause);
  const isProven = all.some((each) => each.isProven);
  const overlaps = all.filter((each) => each.isProven === isProven);
  return { overlaps, found: isProven ? { provesOverlap: true } : { level: "guess" } };
}

/** A hold without a known owner may be that of any client, so it counts only if fewer than `least` are known. */
function nameOwners(holds: readonly JoinedHold[], { join }: TraceFacts, least: number = 1): (string | null)[] {
  const owners = distinct(holds.map(({ token }) => nameOwner(token, join))).sort();
  const known = owners.filter((label) => label !== null);
  return known.length < least ? owners : known;
}

function listMoments(rounds: readonly JudgedRound[], { node }: TraceFacts): number[] {
  return rounds.map((round) => (round.commands.get(node) ?? findFirst(round)).nodeAt);
}

export function sharesToken(facts: TraceFacts): readonly Found[] {
  const { overlaps, found } = selectOverlaps(facts, "shared_token");
  const holds = overlaps.flatMap(({ first, second }) => [first, second]);
  return holds.length === 0 ? [] : [{ ...found, clients: nameOwners(holds, facts, 2) }];
}

/** Without a proven overlap, it is a risk if other clients both wrote without NX, and a guess if a pool may have. */
export function overwrites(facts: TraceFacts): readonly Found[] {
  const { overlaps, found } = selectOverlaps(facts, "overwritten");
  const writes = facts.join.clients.flatMap(({ label, rounds }) =>
    rounds.flatMap((round) => {
      const hold =
        findFirst(round).isBlind && findFirst(round).replaced ? (round.victims?.[0] ?? round.hold) : undefined;
      return hold?.sender && hold.isBlind ? { label, round, hold, senders: compareSenders(round, hold.sender) } : [];
    }),
  );
  if (found.provesOverlap) {
    const [holds, seconds] = [overlaps.map(({ first }) => first), overlaps.map(({ second }) => second)];
    const rounds = overlaps.flatMap(({ first, second }) => first.lostTo ?? second.sender ?? []);
    const [clients, others] = [nameOwners(seconds, facts), nameOwners(holds, facts)];
    return [{ ...found, clients, others, moments: listMoments(rounds, facts) }];
  }
  const byOthers = writes.filter(({ round, senders }) => senders === "other" && round.victims !== undefined);
  if (byOthers.length === 0)
    return writes.some(({ senders }) => senders === "unnamed") ? [{ level: "guess", variant: "pool" }] : [];
  const holds = byOthers.map(({ hold }) => hold);
  const rounds = byOthers.map(({ round }) => round);
  const clients = distinct(byOthers.map(({ label }) => label));
  return [{ level: "fault", clients, others: nameOwners(holds, facts), moments: listMoments(rounds, facts) }];
}

/** `count` is the number of holds that the deleting client itself then overlapped. */
export function deletesOthers(facts: TraceFacts): readonly Found[] {
  const { deletions, overlaps, owners } = facts.join;
  const byRound = new Map(deletions.map((each) => [each.round, each]));
  const proven = Map.groupBy(
    overlaps.filter(({ cause, isProven }) => cause === "deleted" && isProven),
    ({ first }) => first.lostTo,
  );
  return eachClient((client) => {
    const all = client.rounds.flatMap((round) => byRound.get(round) ?? []);
    const caused = all.flatMap(({ round }) => proven.get(round) ?? []);
    const select = (level: Deletion["level"]): Deletion | undefined => all.find((each) => each.level === level);
    const worst = select("harm") ?? select("fault") ?? select("guess");
    if (worst === undefined) return null;
    const own = all.filter(({ level }) => (level === "guess") === (worst.level === "guess"));
    const [holds, rounds] = [own.map(({ hold }) => hold), own.map(({ round }) => round)];
    const { name, script } = listDone(worst.round)[0] ?? findFirst(worst.round);
    return {
      level: worst.level,
      variant: worst.variant,
      others: nameOwners(holds, facts),
      items: [script ? "a script" : name],
      count: caused.filter(({ second }) => owners.get(second.token) === client).length,
      provesOverlap: caused.length > 0,
      moments: listMoments(rounds, facts),
    };
  })(facts);
}

/**
 * `ms` is the time from the last renewal to the late use; without `ttlMs`, from the end of the TTL. `items` has the TTL
 * of another client, if that is far longer.
 */
export function outlastsTtl(facts: TraceFacts): readonly Found[] {
  const { join } = facts;
  const all = join.holds.flatMap((hold) => {
    const { at, use } = hold.lapse ?? { at: hold.validUntil, use: hold.suspect };
    const hadLost = (hold.lostTo?.at ?? at) < at || hold.uses.some((each) => hasFailed(each) && each.at < at);
    const isProven = hold.lapse !== undefined && isProof(use);
    return use === undefined || (hadLost && !isOverlapped(hold, facts)) ? [] : { hold, at, use, isProven };
  });
  const late = all.some(({ isProven }) => isProven) ? all.filter(({ isProven }) => isProven) : all;
  if (late[0] === undefined) return [];
  const { hold, at, use, isProven } = late[0];
  const last = [hold.sender, ...hold.uses].findLast((each) => each && listDone(each).length > 0 && each.at < at);
  const ttlMs = [last && findTtlMs(last)].find(Number.isFinite);
  const holds = late.map((each) => each.hold);
  const clients = nameOwners(holds, facts);
  const { overlaps, found } = selectOverlaps(facts, "expired");
  const seconds = found.provesOverlap ? overlaps.map(({ second }) => second) : [];
  const [longerMs] = join.clients
    .flatMap((client) => (clients.includes(client.label) ? [] : listRounds(client, "attempt").slice(0, 1)))
    .flatMap((round) => findTtlMs(round) ?? [])
    .filter((ms) => ttlMs !== undefined && Number.isFinite(ms) && ms >= LONGER_TTL_RATIO * ttlMs);
  const items = longerMs === undefined ? [] : [formatMs(longerMs)];
  const times = { count: seconds.length, ms: use.at - at + (ttlMs ?? 0), ttlMs };
  const level = isProven || found.provesOverlap ? "harm" : "guess";
  return [{ ...found, ...times, level, clients, others: nameOwners(seconds, facts), items }];
}

function isOverlapped(hold: JoinedHold, { join }: TraceFacts): boolean {
  return join.overlaps.some(({ first, cause, isProven }) => first === hold && cause === "expired" && isProven);
}

export function losesKeys(facts: TraceFacts): readonly Found[] {
  const { overlaps, found } = selectOverlaps(facts, "lost");
  return overlaps.slice(0, 1).map((overlap) => ({
    ...found,
    clients: nameOwners([overlap.first], facts),
    others: nameOwners([overlap.second], facts),
    nodes: facts.join.nodes.length > 1 ? listLostNodes(overlap) : [],
  }));
}

/** `items` has the nodes of each client. */
export function usesSeparateNodes(facts: TraceFacts): readonly Found[] {
  const { overlaps, found } = selectOverlaps(facts, "separate");
  const holds = overlaps.flatMap(({ first, second }) => [first, second]);
  const listNodes = ({ keys }: JoinedHold): string => joinWithAnd(distinct(keys.map(({ node }) => node)).sort());
  const places = new Map(holds.map((hold) => [`${nameOwner(hold.token, facts.join)} ${listNodes(hold)}`, hold]));
  const items = [...places].sort(([a], [b]) => a.localeCompare(b)).map(([, hold]) => listNodes(hold));
  return holds.length === 0 ? [] : [{ ...found, clients: nameOwners(holds, facts, 2), items }];
}

/** A standby also fails to extend, but then tries to acquire. A cache also sends EXPIRE for a key that it does not have. */
export const keepsExtending = eachClient(({ rounds }, { join }) => {
  const isFailed = ({ kind, outcome, commands }: JudgedRound): boolean =>
    kind === "write"
      ? [...commands.values()].every(({ isDone, key, ttlMs }) => !isDone && !key && Number.isFinite(ttlMs))
      : kind === "extension" && outcome === "failed" && [...commands.values()].some(({ isDone }) => !isDone);
  const before = rounds.findLastIndex((round) => !isFailed(round));
  const count = rounds.length - before - 1;
  const wasReleased = rounds[before]?.kind === "release" || rounds[before]?.kind === "clean_up";
  // A client that sets the TTL after each refused attempt has not held the lock.
  if (count < 2 || wasReleased || rounds[before]?.outcome === "failed") return null;
  const isHolder = rounds.some(({ kind, hold }) => kind === "extension" || hold !== undefined);
  return { count, level: isHolder && join.omittedCommands === 0 ? "harm" : "guess" };
});

/** The holds that ended with their TTL, although that is not how their library releases. */
export function listExpired({ join }: TraceFacts): JoinedHold[] {
  const last = join.holds.findLast(({ outcome }) => outcome === "quorum");
  // A later hold shows that no renewal is missing.
  const hasEnded = ({ from, validUntil }: JoinedHold): boolean =>
    validUntil < join.until - UNSEEN_MS ||
    (last !== undefined && from < last.from && validUntil < last.from + CLOCK_ERROR_MS);
  return join.holds.filter((hold) => {
    const { keys, isReleased, lapse, lostTo } = hold;
    const isUnreleased = !isReleased && keys.every(({ hasLastTtl, isDeleted }) => !hasLastTtl && !isDeleted);
    return !lostTo && (lapse !== undefined || (isUnreleased && hasEnded(hold)));
  });
}

export function hasExpired(facts: TraceFacts): readonly Found[] {
  const holds = listExpired(facts);
  return holds.length === 0 ? [] : [{ count: holds.length }];
}

/** `count` is the most other keys that one such command deleted. */
export function hasPlainDelete({ join }: TraceFacts): readonly Found[] {
  const rounds = join.clients
    .flatMap((client) => client.rounds)
    .filter((round) => listDone(round).some((each) => each.role === "release" && !each.script && !each.isChecked))
    .filter((round) => !listDone(round).some(({ isByWorkers }) => isByWorkers));
  const senders = rounds.map((round) => compareSenders(round, (round.victims?.[0] ?? round.hold)?.sender ?? round));
  const countOthers = (round: JudgedRound): number =>
    findFirst(round).row?.sent.args.reduce((sum, each) => sum + (each.kind === "other_keys" ? each.count : 0), 0) ?? 0;
  const count = rounds.reduce((most, round) => Math.max(most, countOthers(round)), 0);
  const variant = (["other", "unnamed"] as const).find((each) => senders.includes(each));
  return rounds.length === 0 ? [] : [{ variant, count }];
}

/** `count` is the percentage of the time for which the lock was held. Waiting for one holder is not saturation. */
export function isSaturated({ join, durationMs: ms }: TraceFacts): readonly Found[] {
  const { holds, clients, deletions, from, until } = join;
  const refusals = clients.flatMap((client) => listRounds(client, "attempt")).filter((each) => !listDone(each)[0]);
  const refusing = new Set(refusals.map((round) => findFirst(round).key));
  const heldMs = holds.reduce((sum, hold) => sum + Math.min(until, findEnd(hold)) - Math.max(from, hold.from), 0);
  const share = Math.min(1, heldMs / (until - from));
  const isContended = refusals.length >= Math.max(REFUSALS_MIN, REFUSALS_PER_HOLD_MIN * holds.length);
  // Nobody releases a cooldown, and a flag for pending work is cleared by a consumer that never sets it.
  const changesHands = refusing.size > 1 && holds.some(({ isReleased, from: at }) => isReleased && at > from);
  const isBusy = isContended && changesHands && deletions.length === 0 && share > SATURATED_SHARE;
  return isBusy ? [{ count: Math.round(100 * share), ms }] : [];
}
