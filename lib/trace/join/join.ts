// Joins what a trace saw on each node into attempts, holds and clients. It does no I/O. Times are milliseconds on one
// clock, and tokens are secret.
//
// - `timeline.ts` finds each command's role and token.
// - `clients.ts` groups the tokens by client, and `rounds.ts` a token's commands by the request that sent them.
// - `outcomes.ts` decides which attempts had a quorum.

import { groupedBy } from "@/lib/contract";
import type { OtherLock } from "../effect";
import { type ClientNames, findClients } from "./clients";
import { type JoinedHold, type JudgedRound, judgeRounds } from "./outcomes";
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
  /** The error of its clock's offset. */
  readonly errorMs: number;
  readonly otherLocks?: readonly OtherLock[];
  /** The connections that waited for replicas after an attempt, each with their number. */
  readonly replicaWaiters?: ReadonlyMap<string, number>;
  findName?(address: string): string | null;
}

export interface JoinInput extends Pick<ClientNames, "findEngineClient"> {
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
    Pick<ClientNames, "findEngineClient"> {
  readonly nodes: readonly (TracedNode & { readonly isTracedThroughout: boolean })[];
  readonly from: number;
  readonly until: number;
  readonly clients: readonly JoinedClient[];
  /** Oldest first. */
  readonly holds: readonly JoinedHold[];
  readonly heldKeys: ReadonlySet<TimedKey>;
  /** By token: its client, and its last round with the longest pause between two of its attempts. */
  readonly owners: ReadonlyMap<string | undefined, JoinedClient>;
  readonly lastUses: ReadonlyMap<string | undefined, { readonly at: number; readonly gapMs: number }>;
  /** The number of commands after `until`, if they did not fit into memory. */
  readonly omittedCommands: number;
}

export function joinAttempts(input: JoinInput): Join {
  const { from, until, isFull } = findPeriod(input);
  const { commands, startKeys, otherDatabases, copies } = createTimeline(input.streams);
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
  const holds: JoinedHold[] = [];
  const owners = new Map<string, JoinedClient>();
  const lastUses = new Map<string, { at: number; gapMs: number }>();
  const unusedKeys = groupedBy(startKeys, ({ token }) => token ?? "");
  const oneServerTokens = new Set<string>();
  const judge = (token: string, rounds: JudgedRound[], askedCount: number): JudgedRound[] => {
    const isOneServer = input.isOneServer(token);
    if (isOneServer) oneServerTokens.add(token);
    const keys = unusedKeys.get(token) ?? [];
    const setup = { nodeCount: nodes.length, askedCount, errorMs, listUntraced, isOneServer, startKeys: keys };
    holds.push(...judgeRounds(token, rounds, setup));
    unusedKeys.delete(token);
    const times = rounds.flatMap(({ kind, at }) => (kind === "attempt" ? at : []));
    const gapMs = times.reduce((most, at, index) => Math.max(most, at - (times[index - 1] ?? at)), 0);
    if (rounds.length > 0) lastUses.set(token, { at: rounds.at(-1)?.at ?? 0, gapMs });
    return rounds;
  };
  const findConnectionName = (node: string, address: string): string | null =>
    nodes.find((each) => each.node === node)?.findName?.(address) ?? null;
  const clients = findClients(omitEarlierRounds(covered, from), { ...input, findConnectionName }).map(
    ({ label, host, commands: own }): JoinedClient => {
      const askedCount = new Set(own.map(({ node }) => node)).size;
      const byToken = groupedBy(own, ({ token }) => token);
      const rounds = [...byToken].flatMap(([token, alike]) => judge(token, joinRounds(alike, startTimes), askedCount));
      const edgeMs = Math.min(EDGE_MS_MAX, EDGE_MS + (findMedian(rounds.map(measureSpreadMs)) ?? 0));
      const isWhole = ({ at, commands: sent, outcome }: JudgedRound): boolean =>
        (at >= from + edgeMs && at <= until - edgeMs) ||
        outcome === "quorum" ||
        nodes.every(({ node, isTracedThroughout }) => sent.has(node) || !isTracedThroughout);
      const client = {
        label,
        host,
        isInferred:
          nodes.length > 1 && rounds.some(({ token, kind }) => kind !== "write" && token.startsWith(INFERRED)),
        isOneServer: [...byToken.keys()].some((token) => oneServerTokens.has(token)),
        rounds: rounds
          .filter((round) => round.kind !== "unclear" && round.at >= from && round.at <= until && isWhole(round))
          .sort((a, b) => a.at - b.at),
      };
      for (const token of byToken.keys()) owners.set(token, client);
      return client;
    },
  );
  for (const token of [...unusedKeys.keys()]) judge(token, [], nodes.length);
  holds.sort((a, b) => a.from - b.from || 0);
  const listed = clients.filter(({ rounds }) => rounds.length > 0);
  const heldKeys = new Set(holds.flatMap(({ keys }) => keys));
  return {
    nodes,
    from,
    until,
    clients: listed,
    holds,
    startKeys,
    heldKeys,
    owners,
    lastUses,
    findEngineClient: input.findEngineClient,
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
