// The tests for attempts, extensions and releases that do not reach enough nodes.

import { quorumOf } from "@/lib/engine/core";
import { toHost } from "../../effect";
import type { Join, JoinedClient } from "../../join/join";
import { listDifferentTtls, measureDelays, measureKeptMs } from "../../join/measures";
import { findObstacles, isLeft, type Obstacle } from "../../join/obstacles";
import type { JudgedRound } from "../../join/outcomes";
import { findMedian, findTtlMs, listDone, mayBeMixed } from "../../join/rounds";
import { INFERRED } from "../../join/timeline";
import { distinct, type Found, type TraceFacts } from "../finding";
import { eachClient, hasFailed, listErrorCodes, listRounds, type Test } from "./each-client";

/** The errors of a write that a server refuses inside a script. A denial counts as ERR, and so do the others on 6.2. */
const WRITE_ERROR = /^(OOM|READONLY|MISCONF|NOREPLICAS|ERR)$/;
/** These cannot explain why a node runs only some of a client's commands. */
const LOGIN_ERROR = /WRONGPASS|NOAUTH/;
/** A node in a distant region is less late. */
const SLOW_MS_MIN = 500;
/** A node that a client is known to ask may be this late, even if the trace has not measured that. */
const LATE_MS_MAX = 1700;
/** Each client needs the delays of all rounds. */
const usualDelays = new WeakMap<Join, readonly (number | undefined)[]>();

/** A fair lock also refuses without a key, so one server needs rising errors, and several a node that grants. */
export function rejectsWrites(facts: TraceFacts): readonly Found[] {
  const { nodes, clients } = facts.join;
  const rounds = clients.flatMap((client) => client.rounds);
  const listCodes = (of: readonly string[]): string[] =>
    listErrorCodes(of, facts).filter((each) => WRITE_ERROR.test(each));
  const rejecting = nodes.flatMap(({ node }) => {
    const ran = rounds.flatMap(({ commands }) => commands.get(node) ?? []);
    if (ran.some(({ isDone, key }) => isDone || key)) return [];
    const attempts = rounds.filter(({ kind, commands }) => commands.has(node) && kind === "attempt");
    if (attempts.filter((round) => listDone(round).length > 0).length > 1) return { node, isProven: true };
    // A script that compares and finds no key may be a lost holder's extension, and ERR may be any client's.
    const asked = rounds.filter(
      ({ kind, commands }) => commands.has(node) && (kind === "attempt" || kind === "extension"),
    );
    const isNamed = listCodes([node]).some((code) => code !== "ERR");
    return isNamed && asked.length > 1 ? { node, isProven: attempts.length > 1 } : [];
  });
  if (rejecting.length === 0) return [];
  const names = rejecting.map(({ node }) => node);
  const level = rejecting.length > countSpare(facts.join) ? "harm" : "fault";
  return [
    { nodes: names, items: listCodes(names), level: rejecting.every(({ isProven }) => isProven) ? level : "guess" },
  ];
}

/** `count` is the number of attempts, if too few nodes remain for a quorum. `items` has error codes, or down nodes. */
export const missesNodes = eachClient((client, facts) => {
  const attempts = listRounds(client, "attempt");
  const nodes = listMissedNodes(client.rounds, facts.join);
  const spare = countSpare(facts.join);
  // A client may stop asking once a quorum is impossible.
  const isHopeless = ({ commands }: JudgedRound): boolean =>
    [...commands.values()].filter(({ isDone }) => !isDone).length > spare;
  if (nodes.length === 0 || client.isOneServer || attempts.every(isHopeless)) return null;
  // A client that asks in turn keeps the keys that it has while it waits for a node that does not answer.
  const down = facts.join.nodes.flatMap(({ node, isDown }) => (isDown ? node : []));
  if (down.length > 0 && (measureKeptMs(attempts, facts.join)?.ms ?? 0) >= SLOW_MS_MIN)
    return { nodes, level: "guess", variant: "waiting", items: down };
  const variant = attempts.some(({ outcome }) => outcome === "may_hold") ? "kept" : undefined;
  const count = nodes.length > spare ? attempts.length : 0;
  // A client that keeps its keys may lock on fewer nodes by design. So may one that asks one server and is refused.
  const hasGivenUp = attempts.some(
    (each) => hasFailed(each) && [...each.commands.values()].some(({ isDone }) => isDone),
  );
  const isByDesign = variant !== undefined || (nodes.length === facts.join.nodes.length - 1 && !hasGivenUp);
  const level = isByDesign ? "guess" : count > 0 ? "harm" : "fault";
  return { nodes, level, variant, count, items: listErrorCodes(nodes, facts) };
});

/** The nodes that had granted the lock, but ran none of a client's extensions, or none of its releases. */
export const missesGrantedNodes = eachClient((client, facts) => {
  for (const variant of ["extension", "release"] as const) {
    // A late attempt, and a write to the nodes that lack the key, are not meant for every node.
    const rounds = listRounds(client, variant).filter(
      ({ hold, commands }) => hold && [...commands.values()].some(({ role }) => role !== "attempt"),
    );
    const wasGranted = (node: string): boolean =>
      rounds.some(({ hold }) => hold?.keys.some((key) => key.node === node));
    const nodes = listMissedNodes(rounds, facts.join, LATE_MS_MAX).filter(wasGranted);
    // A single command without a token may be a part of another round.
    if (nodes.length === 0 || (rounds.length === 1 && rounds[0]?.token.startsWith(INFERRED))) continue;
    const certain = variant === "extension" && nodes.length > countSpare(facts.join) ? "harm" : "fault";
    // With a value that repeats, the keys on those nodes may be another client's.
    const level = rounds.some(({ hold }) => hold?.isUnique) ? certain : "guess";
    return { nodes, variant, level, items: listErrorCodes(nodes, facts).filter((code) => !LOGIN_ERROR.test(code)) };
  }
  return null;
});

/** `ttlMs` is the TTL if the delay exceeds it, and otherwise the time after which the client released. */
export const isTooLate = eachClient((client, { join }) => {
  const attempts = listRounds(client, "attempt");
  const late = attempts.filter(({ outcome }) => outcome === "too_late");
  const { nodes, ms } = findLateNodes(late, join, 0);
  if (nodes.length === 0) return null;
  const ttlMs = findMedian(late.flatMap((round) => findTtlMs(round) ?? [])) ?? Number.POSITIVE_INFINITY;
  const certain = attempts.some(({ outcome }) => outcome === "quorum") ? "fault" : "harm";
  const level = late.every(mayBeMixed) ? "guess" : certain;
  const limit = ms >= ttlMs ? { variant: "ttl", ttlMs } : { ttlMs: measureKeptMs(late, join)?.ms ?? 0 };
  return { nodes, ms, level, count: late.length, ...limit };
});

export const hasSlowNode = eachClient((client, { join }) => {
  // A client that asks in turn may wait on each node.
  const rounds = client.rounds.filter(({ commands }) => ![...commands.values()].some(({ isInTurn }) => isInTurn));
  const found = findLateNodes(rounds, join, SLOW_MS_MIN);
  return found.nodes.length === 0 ? null : { ...found, level: rounds.some(mayBeMixed) ? "guess" : "fault" };
});

/** Clients whose attempts all failed, although no holder was in the way. */
export function isRefusedBy(kind: Obstacle["kind"]): Test {
  return eachClient((client, { join, totals }) => {
    const attempts = listRounds(client, "attempt");
    // Until the trace ends, it lacks the keys of nodes that ran no command, so it cannot rule out a holder.
    if (totals === null || join.nodes.length === 1 || totals.mistakes[0]?.kind === "data_key") return null;
    const isRefused = (each: JudgedRound): boolean =>
      each.outcome === "failed" && listDone(each).length < each.commands.size;
    if (attempts.length < 2 || !attempts.every(isRefused)) return null;
    if (listRounds(client, "extension").some(({ hold }) => hold !== undefined)) return null;
    const obstacles = findObstacles(client, attempts, join);
    const nodes = obstacles.flatMap((each) => (each.kind === kind ? [...each.nodes] : [])).sort();
    if (nodes.length === 0 || obstacles.some((each) => each.kind === "holder")) return null;
    const isAcquired = join.holds.some(({ outcome, from }) => outcome === "quorum" && from >= join.from);
    // Healthy contenders also split the nodes a few times in a row.
    if (kind === "attempt") return { count: attempts.length };
    return { count: attempts.length, nodes, level: isAcquired ? "fault" : "harm" };
  });
}

export const leavesKeys = eachClient((client, { join }) => {
  const left = listRounds(client, "attempt")
    .filter(hasFailed)
    .flatMap(listDone)
    .flatMap(({ key }) => (key !== undefined && isLeft(key, join) ? key.node : []));
  return left.length === 0 ? null : { nodes: distinct(left).sort() };
});

export const setsDifferentTtls = eachClient((client, { join }) => {
  const ttls = listDifferentTtls(listRounds(client, "attempt"), join) ?? [];
  const asked = join.nodes.flatMap(({ node }, index) => (ttls[index] ? { node, ttl: ttls[index] } : []));
  const items = Array.from(
    Map.groupBy(asked, ({ ttl }) => ttl),
    ([ttl, own]) => `${ttl} on ${own.map(({ node }) => node).join(", ")}`,
  );
  return items.length === 0 ? null : { items };
});

export const usesOtherDatabase = eachClient(({ rounds }, { join }) => {
  const commands = rounds.flatMap((round) => [...round.commands.values()]).filter(({ database }) => database !== null);
  if (commands.length === 0 || join.nodes.length === 1) return null;
  const databases = distinct(commands.flatMap(({ database }) => database ?? []));
  return { nodes: distinct(commands.map(({ node }) => node)).sort(), databases };
});

/** The clients that lock this name only in another database. They may belong to another application. */
export function usesSeparateDatabase({ join }: TraceFacts): readonly Found[] {
  const others = join.clients.map(({ label }) => label);
  return [...join.otherDatabases].flatMap(([database, commands]) => {
    const attempts = commands.filter(({ role, isBlind }) => role === "attempt" || (isBlind && join.isLock));
    // A client of both databases may serve several tenants.
    const labels = distinct(attempts.map(({ connectionName, address }) => connectionName ?? toHost(address)));
    const clients = labels.filter((label) => !others.includes(label));
    const found = { level: "guess", variant: "separate", clients, others, databases: [database] } as const;
    return clients.length > 0 && others.length > 0 ? found : [];
  });
}

export function countsDatabasesAsNodes({ join }: TraceFacts): readonly Found[] {
  return Array.from(Map.groupBy(join.copies, ({ node, databases }) => `${node} ${databases}`).values(), (alike) => ({
    clients: distinct(alike.map(({ token, host }) => join.owners.get(token)?.label ?? host)),
    nodes: [alike[0].node],
    databases: alike[0].databases,
  }));
}

/** `ms` is the longest delay among the nodes. */
function findLateNodes(rounds: readonly JudgedRound[], join: Join, leastMs: number): { nodes: string[]; ms: number } {
  const delays = measureDelays(rounds, join).map((ms = 0) => (ms >= leastMs ? ms : 0));
  return { nodes: join.nodes.flatMap(({ node }, index) => (delays[index] ? node : [])), ms: Math.max(...delays) };
}

/** The nodes that ran none of these rounds, although the trace lasted long enough for the first to arrive late. */
function listMissedNodes(rounds: JoinedClient["rounds"], join: Join, lateMs = 0): string[] {
  const missed = join.nodes.map(
    ({ node, isTracedThroughout }) => isTracedThroughout && !rounds.some(({ commands }) => commands.has(node)),
  );
  if (!missed.includes(true)) return [];
  const delays = usualDelays.getOrInsertComputed(join, () =>
    measureDelays(
      join.clients.flatMap((client) => client.rounds),
      join,
    ),
  );
  const remainingMs = join.until - (rounds[0]?.at ?? join.until);
  return join.nodes.flatMap(({ node }, index) =>
    missed[index] && remainingMs > Math.max(lateMs, 2 * (delays[index] ?? 0)) ? node : [],
  );
}

/** The number of nodes that a quorum can do without. */
function countSpare({ nodes }: Join): number {
  return nodes.length - quorumOf(nodes.length);
}
