// Joins what a trace saw on each node into attempts, holds and clients. It does no I/O. Times are milliseconds on one
// clock, and tokens are secret.
//
// - `timeline.ts` finds each command's role and token.
// - `rounds.ts` groups the commands by the request that sent them, and `clients.ts` by client.
// - `outcomes.ts` decides which attempts had a quorum, and `open-holds.ts` whose a command without a token is.
// - `overlaps.ts` compares the holds.

import type { OtherLock } from "../effect";
import { type FindEngineClient, findClients, groupByClient } from "./clients";
import { type JoinedHold, type JudgedRound, judgeRounds } from "./outcomes";
import { type Deletion, findDeletions, findOverlaps, type Overlap } from "./overlaps";
import { findMedian, joinRounds, measureSpreadMs, omitEarlierRounds } from "./rounds";
import { type CommandStream, createTimeline, INFERRED, type TimedKey, type Timeline } from "./timeline";

/** A node that starts this much later than the first counts as traced in part. */
const START_DELAY_MS_MAX = 1000;
/** Besides its client's usual delay, a command may be this late on a node. */
const EDGE_MS = 100;
const EDGE_MS_MAX = 1000;

export interface TracedNode {
  readonly node: string;
  /** Null if it was not traced. `isComplete` is false if its trace ended early. */
  readonly period: { readonly from: number; readonly until: number; readonly isComplete: boolean } | null;
  readonly isDown?: boolean;
  /** The error of its clock's offset. */
  readonly errorMs: number;
  readonly otherLocks?: readonly OtherLock[];
  /** The connections that waited for replicas after an attempt, each with their number. */
  readonly replicaWaiters?: ReadonlyMap<string, number>;
  findName?(address: string): string | null;
}

export interface JoinInput {
  readonly findEngineClient: FindEngineClient;
  /** Whether the key is known to be a lock, or is named like one. */
  readonly isLock: boolean;
  /** Every independent node. */
  readonly nodes: readonly TracedNode[];
  readonly streams: readonly CommandStream[];
  /** Whether a token's library is known to lock on one server. */
  isOneServer(token: string): boolean;
}

export interface JoinedClient {
  readonly label: string;
  readonly host: string;
  /** Its values repeat or differ by node, so its commands were joined by host, thread and time. */
  readonly isInferred: boolean;
  readonly isOneServer: boolean;
  /** Oldest first, without those that the start or the end of the trace has cut. */
  readonly rounds: readonly JudgedRound[];
}

export interface Join
  extends Pick<Timeline, "startKeys" | "otherDatabases" | "copies">,
    Pick<JoinInput, "findEngineClient" | "isLock"> {
  readonly nodes: readonly (TracedNode & { readonly isTracedThroughout: boolean })[];
  readonly from: number;
  readonly until: number;
  readonly clients: readonly JoinedClient[];
  /** Oldest first. */
  readonly holds: readonly JoinedHold[];
  readonly overlaps: readonly Overlap[];
  readonly deletions: readonly Deletion[];
  readonly heldKeys: ReadonlySet<TimedKey>;
  /** By token: its client, and its last round with the longest pause between two of its attempts. */
  readonly owners: ReadonlyMap<string | undefined, JoinedClient | undefined>;
  readonly lastUses: ReadonlyMap<string | undefined, { readonly at: number; readonly gapMs: number }>;
  /** The number of commands after `until`, if they did not fit into memory. */
  readonly omittedCommands: number;
}

export function joinAttempts(input: JoinInput): Join {
  const { from, until, isFull } = findPeriod(input);
  const { findEngineClient, isOneServer, isLock } = input;
  const findName = (node: string, address: string): string | null =>
    input.nodes.find((each) => each.node === node)?.findName?.(address) ?? null;
  const { commands, startKeys, otherDatabases, copies } = createTimeline(input.streams, findName);
  const covered = isFull ? commands.filter(({ at }) => at <= until) : commands;
  const omitted = input.streams.reduce(
    (sum, stream) => sum + stream.commands.omitted,
    commands.length - covered.length,
  );
  const nodes = input.nodes.map((node) => ({
    ...node,
    isTracedThroughout: node.period !== null && node.period.from <= from && node.period.until >= until,
  }));
  const listUntraced = (at: number): string[] =>
    nodes.flatMap(({ node, period, isTracedThroughout }) =>
      isTracedThroughout || (period !== null && at >= period.from && at + EDGE_MS_MAX <= period.until) ? [] : node,
    );

  const errorMs = 2 * Math.max(...nodes.map((node) => node.errorMs));
  const startTimes = new Map(nodes.map(({ node, period }) => [node, period?.from ?? from]));
  const traced = omitEarlierRounds(covered, from);
  const findId = groupByClient(traced, findEngineClient);
  const asked = new Map(
    Array.from(Map.groupBy(traced, findId), ([id, own]) => [id, new Set(own.map(({ node }) => node)).size]),
  );
  const askedCounts = new Map(traced.toReversed().map((command) => [command.token, asked.get(findId(command))]));
  const countAsked = (token: string): number => askedCounts.get(token) ?? nodes.length;
  const all: JudgedRound[] = joinRounds(traced, startTimes, errorMs);
  const setup = { nodeCount: nodes.length, errorMs, isLock, startKeys, countAsked, isOneServer, listUntraced };
  const holds = judgeRounds(all, setup).sort((a, b) => a.from - b.from || 0);
  const rounds = all.filter(({ kind }) => kind !== "read");
  const senders = new Map<JudgedRound | undefined, JoinedClient>();
  const clients = findClients(rounds, findId, findEngineClient).map(({ label, host, rounds: own }): JoinedClient => {
    const edgeMs = Math.min(EDGE_MS_MAX, EDGE_MS + (findMedian(own.map(measureSpreadMs)) ?? 0));
    const isWhole = ({ at, commands: sent, outcome, victims }: JudgedRound): boolean =>
      (at >= from + edgeMs && at <= until - edgeMs) ||
      outcome === "quorum" ||
      victims !== undefined ||
      nodes.every(({ node, isTracedThroughout }) => sent.has(node) || !isTracedThroughout);
    const client = {
      label,
      host,
      isInferred: nodes.length > 1 && own.some(({ token, kind }) => kind === "attempt" && token.startsWith(INFERRED)),
      isOneServer: [...new Set(own.map(({ token }) => token))].some(isOneServer),
      rounds: own.filter(
        (round) => round.kind !== "unclear" && round.at >= from && round.at <= until && isWhole(round),
      ),
    };
    for (const round of own) senders.set(round, client);
    return client;
  });
  const owners = new Map<string, JoinedClient | undefined>();
  const lastUses = new Map<string, { at: number; gapMs: number }>();
  for (const [token, own] of Map.groupBy(rounds, ({ token }) => token)) {
    const attempts = own.filter(({ kind }) => kind === "attempt");
    const gapMs = attempts.reduce((most, { at }, index) => Math.max(most, at - (attempts[index - 1]?.at ?? at)), 0);
    owners.set(token, senders.get(attempts[0] ?? own[0]));
    lastUses.set(token, { at: own.at(-1)?.at ?? 0, gapMs });
  }
  for (const { token, sender } of holds) owners.getOrInsert(token, senders.get(sender));
  const listed = clients.filter(({ rounds }) => rounds.length > 0);
  const heldKeys = new Set(holds.flatMap(({ keys }) => keys));
  return {
    nodes,
    from,
    until,
    clients: listed,
    holds,
    overlaps: findOverlaps(holds, errorMs),
    deletions: findDeletions(rounds, holds),
    startKeys,
    heldKeys,
    owners,
    lastUses,
    findEngineClient,
    isLock,
    otherDatabases,
    copies,
    omittedCommands: omitted,
  };
}

/** The time in which every node was traced, apart from those that started late or ended early. */
function findPeriod({ nodes, streams }: JoinInput): { from: number; until: number; isFull: boolean } {
  const periods = nodes.flatMap(({ period }) => period ?? []);
  const first = Math.min(...periods.map(({ from }) => from));
  const complete = periods.filter(({ isComplete }) => isComplete);
  const ends =
    complete.length > 0 ? complete.map(({ until }) => until) : [Math.max(...periods.map(({ until }) => until))];
  const limits = streams.flatMap(({ commands: { list, omitted }, offsetMs }) =>
    omitted > 0 ? (list.at(-1)?.at ?? 0) + offsetMs : [],
  );
  return {
    from: Math.max(...periods.flatMap(({ from }) => (from - first <= START_DELAY_MS_MAX ? from : []))),
    until: Math.min(...ends, ...limits),
    isFull: limits.length > 0,
  };
}
