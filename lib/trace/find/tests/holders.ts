// The tests for holds that overlapped, or lost their keys.

import { groupedBy, joinWithAnd } from "@/lib/contract";
import { toHost } from "../../effect";
import type { Join } from "../../join/join";
import { formatMs } from "../../join/measures";
import type { JoinedHold, JudgedRound } from "../../join/outcomes";
import { findTtlMs, listDone } from "../../join/rounds";
import { CLOCK_ERROR_MS } from "../../join/timeline";
import { distinct, type Found, isJoined, type TraceFacts } from "../finding";
import { eachClient, listRounds, nameOwner } from "./each-client";

const LONGER_TTL_RATIO = 10;

export interface Overlap {
  readonly first: JoinedHold;
  readonly second: JoinedHold;
}

/** A hold lasts until its release, or else until its TTL has passed. */
export function findEnd({ isReleased, usedAt, validUntil }: JoinedHold): number {
  return isReleased ? usedAt : Math.max(usedAt, validUntil);
}

/** On one server, another process often releases the lock by design. So there, the first holder must have used it later. */
export function findOverlaps(facts: TraceFacts): Overlap[] {
  let first: JoinedHold | undefined;
  return facts.join.holds.flatMap((second) => {
    if (second.outcome === "unknown") return [];
    const earlier = first;
    if (first === undefined || first.token === second.token || findEnd(second) > findEnd(first)) first = second;
    const from = Math.max(second.from, second.keys[0]?.from ?? 0) + CLOCK_ERROR_MS;
    const isOverlap =
      earlier !== undefined &&
      earlier.token !== second.token &&
      // The holders of a semaphore or a read lock share one key.
      !second.keys.some((key) => earlier.keys.includes(key)) &&
      from < findEnd(earlier) &&
      (listNodes({ keys: [...earlier.keys, ...second.keys] }).length > 1 ||
        findLateUse(earlier, from, facts) !== undefined);
    return isOverlap ? { first: earlier, second } : [];
  });
}

/**
 * A hold's first extension or release after a time that shows that it had lost a key. A plain DEL has no token, and may
 * be a pool's or a worker's release of another hold. So on one server it counts only if that node's totals show a mistake.
 */
function findLateUse(hold: JoinedHold, after: number, { join, totals }: TraceFacts): JudgedRound | undefined {
  const trustsConnections =
    (isJoined(join) && listNodes(hold).length > 1) || totals?.mistakes.some(({ kind }) => kind === "unchecked_delete");
  return hold.uses.find(
    ({ at, commands }) =>
      at > after &&
      [...commands.values()].some(
        ({ isDone, key, values }) =>
          !(isDone && key?.token === hold.token) && (trustsConnections || values.includes(hold.token)),
      ),
  );
}

export interface Deletion {
  readonly round: JudgedRound;
  readonly hold: JoinedHold;
  /** The holder's next use of the lock. */
  readonly use: JudgedRound | undefined;
}

/** The rounds that deleted keys of a hold whose client still counted on them. */
export function findDeletions(facts: TraceFacts): Deletion[] {
  const { holds, clients } = facts.join;
  const overlapped = new Set(findOverlaps(facts).map(({ first }) => first));
  const byKey = new Map(holds.flatMap((hold) => hold.keys.map((key) => [key, hold] as const)));
  return clients.flatMap(({ rounds }) =>
    rounds.flatMap((round): Deletion | [] => {
      const [hold] = listDone(round).flatMap(({ key, at, name }) =>
        key?.isDeleted && key.until === at && name !== "removal" && !round.hold?.keys.includes(key)
          ? (byKey.get(key) ?? [])
          : [],
      );
      if (hold === undefined || hold.token === round.token || round.at >= findEnd(hold)) return [];
      const use = findLateUse(hold, round.at, facts);
      return use !== undefined || overlapped.has(hold) ? { round, hold, use } : [];
    }),
  );
}

/**
 * `count` is the number of holds that the deleting client overlapped. A pool or a worker also releases what another
 * connection has acquired, but then no command misses its key.
 */
export function isDeletedByOther(facts: TraceFacts): readonly Found[] {
  const deletions = new Map(findDeletions(facts).map((each) => [each.round, each]));
  const overlaps = groupedBy(findOverlaps(facts), ({ second }) => facts.join.owners.get(second.token));
  return eachClient((client, { join }) => {
    const own = client.rounds.flatMap((round) => deletions.get(round) ?? []);
    const [{ round } = {}] = own;
    if (round === undefined) return null;
    const used = new Set(own.flatMap(({ hold, use }) => (use ? hold : [])));
    const isLate = round.hold !== undefined && round.at > round.hold.validUntil;
    const variant = isLate ? "late" : round.kind === "clean_up" ? "refused" : "other";
    const isMissed = own.some(({ use }) => use !== undefined && listDone(use).length < use.commands.size);
    const isOtherHost = own.some(({ hold }) => join.owners.get(hold.token)?.host !== client.host);
    const level =
      isMissed || (isOtherHost && isLate) ? "harm" : isOtherHost && variant === "refused" ? "fault" : "guess";
    return {
      level,
      variant,
      others: distinct(own.map(({ hold }) => nameOwner(hold.token, join))),
      items: [listDone(round).some(({ script }) => script) ? "a script" : (listDone(round)[0]?.name ?? "DEL")],
      count: level === "guess" ? 0 : (overlaps.get(client) ?? []).filter(({ first }) => used.has(first)).length,
    };
  })(facts);
}

/** The clients whose write replaced the key of a holder that still used the lock afterward. */
export function isOverwritten(facts: TraceFacts): readonly Found[] {
  const { holds, owners } = facts.join;
  const byKey = new Map(holds.flatMap((hold) => hold.keys.map((key) => [key, hold] as const)));
  return eachClient((client) => {
    const writes = client.rounds.flatMap((round) => (round.kind === "write" ? listDone(round) : []));
    const others = writes.flatMap(({ key, at, name }) => {
      const hold = key?.until === at && !key.isDeleted && name !== "removal" ? byKey.get(key) : undefined;
      const isLost = hold && owners.get(hold.token) !== client && findLateUse(hold, at, facts) !== undefined;
      return isLost ? [nameOwner(hold.token, facts.join)] : [];
    });
    return others.length === 0 ? null : { others: distinct(others) };
  })(facts);
}

/** A hold that is handed to another host is no fault: only one of them releases it. */
export function sharesToken({ join }: TraceFacts): readonly Found[] {
  const grants = join.clients.flatMap((client) =>
    client.rounds.flatMap(listDone).flatMap((command) => (command.role === "attempt" ? { client, command } : [])),
  );
  const releasedAt = new Map(
    join.clients.map((client) => [client, client.rounds.findLast(({ kind }) => kind === "release")?.at ?? 0]),
  );
  const sharing = [...groupedBy(grants, ({ command }) => command.key).values()].flatMap((ofKey) => {
    const [{ key, values }] = [ofKey[0].command];
    const same = ofKey.filter(
      ({ client, command }) => command.values[0] === values[0] && (releasedAt.get(client) ?? 0) > command.at,
    );
    const hosts = distinct(same.map(({ command }) => toHost(command.address)));
    return key !== undefined && values.length > 0 && hosts.length > 1 ? same.map(({ client }) => client.label) : [];
  });
  return sharing.length === 0 ? [] : [{ clients: distinct(sharing).sort() }];
}

/**
 * `ms` is the time from the last renewal to the late use; without `ttlMs`, from the end of the TTL. `items` has the TTL
 * of another client, if that is far longer.
 */
export function outlastsTtl(facts: TraceFacts): readonly Found[] {
  const { join } = facts;
  const late = join.holds.flatMap((hold) => {
    const use = hold.outcome === "unknown" ? undefined : findLateUse(hold, hold.validUntil + CLOCK_ERROR_MS, facts);
    const hadLost = hold.uses.some(({ at, outcome }) => outcome === "failed" && at < hold.validUntil);
    return use === undefined || hadLost || hold.keys.every(({ isDeleted }) => isDeleted) ? [] : { hold, use };
  });
  const [{ hold, use } = {}] = late;
  if (hold === undefined || use === undefined) return [];
  const last = join.owners
    .get(hold.token)
    ?.rounds.findLast((each) => each.hold === hold && listDone(each).length > 0 && each.at < hold.validUntil);
  const ttlMs = [last && findTtlMs(last)].find(Number.isFinite);
  const clients = distinct(late.map((each) => nameOwner(each.hold.token, join)));
  const holds = new Set(late.map((each) => each.hold));
  const seconds = findOverlaps(facts).flatMap(({ first, second }) => (holds.has(first) ? second : []));
  const others = distinct(seconds.map(({ token }) => nameOwner(token, join)));
  const [longerMs] = join.clients
    .flatMap((client) => (clients.includes(client.label) ? [] : listRounds(client, "attempt").slice(0, 1)))
    .flatMap((round) => findTtlMs(round) ?? [])
    .filter((ms) => ttlMs !== undefined && Number.isFinite(ms) && ms >= LONGER_TTL_RATIO * ttlMs);
  const items = longerMs === undefined ? [] : [formatMs(longerMs)];
  return [{ clients, others, items, count: seconds.length, ms: use.at - hold.validUntil + (ttlMs ?? 0), ttlMs }];
}

export function losesKeys(facts: TraceFacts): readonly Found[] {
  const overlaps = findOverlaps(facts).filter((overlap) => listLostNodes(overlap).length > 0);
  const [overlap] = overlaps;
  if (overlap === undefined) return [];
  const [clients, others] = [overlap.first, overlap.second].map(({ token }) => [nameOwner(token, facts.join)]);
  return [{ clients, others, nodes: facts.join.nodes.length > 1 ? listLostNodes(overlap) : [] }];
}

/** `items` has the nodes of each client. */
export function usesSeparateNodes(facts: TraceFacts): readonly Found[] {
  const holds = findOverlaps(facts)
    .filter((overlap) => listLostNodes(overlap).length === 0 && overlap.second.from < overlap.first.validUntil)
    .flatMap(({ first, second }) => [first, second]);
  const places = new Map(holds.map((hold) => [`${nameOwner(hold.token, facts.join)} ${listNodes(hold)}`, hold]));
  const shown = [...places].sort(([a], [b]) => a.localeCompare(b)).map(([, hold]) => hold);
  const clients = shown.map(({ token }) => nameOwner(token, facts.join));
  return shown.length === 0 ? [] : [{ clients, items: shown.map((hold) => joinWithAnd(listNodes(hold))) }];
}

/** A standby also fails to extend, but then tries to acquire. A cache also sends EXPIRE for a key that it does not have. */
export const keepsExtending = eachClient(({ rounds }, { join }) => {
  const isFailed = ({ kind, outcome, commands }: JudgedRound): boolean =>
    kind === "write"
      ? [...commands.values()].every(({ isDone, key, ttlMs }) => !isDone && !key && Number.isFinite(ttlMs))
      : kind === "extension" && outcome === "failed";
  const before = rounds.findLastIndex((round) => !isFailed(round));
  const count = rounds.length - before - 1;
  const wasReleased = rounds[before]?.kind === "release" || rounds[before]?.kind === "clean_up";
  // A client that sets the TTL after each refused attempt has not held the lock.
  if (count < 2 || wasReleased || rounds[before]?.outcome === "failed") return null;
  const isHolder = rounds.some(({ kind, hold }) => kind === "extension" || hold !== undefined);
  return { count, level: isHolder && join.omittedCommands === 0 ? "harm" : "guess" };
});

/** The nodes on which the first hold's key had gone within its TTL. */
function listLostNodes({ first, second }: Overlap): string[] {
  if (second.from >= first.validUntil - CLOCK_ERROR_MS) return [];
  return listNodes({ keys: first.keys.filter(({ until }) => until <= second.from + CLOCK_ERROR_MS) });
}

function listNodes({ keys }: Pick<Join["holds"][number], "keys">): string[] {
  return distinct(keys.map(({ node }) => node)).sort();
}
