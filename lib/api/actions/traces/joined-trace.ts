// Joins the nodes of a trace, and turns the result into an answer.

import { countOf, type JoinedTrace, listRising } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { parseToken } from "@/lib/engine/redis";
import type { Master, NodeCommands, TracedKey } from "@/lib/masters";
import {
  findMissedGrants,
  findOverlaps,
  formatMs,
  type Join,
  joinAttempts,
  listFindings,
  listRows,
  summarize,
} from "@/lib/trace";
import { SATURATED_SHARE, unescapeBytes } from "@/lib/trace/effect";
import type { ActionContext, ClusterServices } from "../context";
import { type Letters, toCommandList } from "./trace-commands";
import { listIndependent } from "./trace-nodes";

const CLIENTS_MAX = 20;

/** The join's clock is that of `performance.now()`. @param traced what each traced node saw */
export function joinNodes(
  { inventory, layouts, masters }: ClusterServices,
  resource: string,
  traced: ReadonlyMap<Master, NodeCommands | null>,
): Join {
  const independent = listIndependent(masters);
  // A copy of another node is traced only on request, or as the last resort.
  const isCopy = [...traced.keys()].some((master) => !independent.includes(master));
  const nodes = new Map(
    (isCopy ? [...traced.keys()] : independent).map((master) => [master.id as string, traced.get(master)]),
  );
  return joinAttempts({
    nodes: Array.from(nodes, ([node, seen]) => ({ node, period: seen?.period ?? null, errorMs: seen?.errorMs ?? 0 })),
    streams: [...nodes].flatMap(([node, seen]) => seen?.streams.map((stream) => ({ ...stream, node })) ?? []),
    findConnectionName: (node, address) => nodes.get(node)?.findName(address) ?? null,
    findEngineClient: (token) => inventory.clients.findById(parseToken(token)?.clientId ?? ""),
    isOneServer(token) {
      const sample = { key: resource, type: "string", value: unescapeBytes(token), elements: null, hasExpiry: true };
      return layouts.identify(sample)?.recognition.locksOn === "one_server";
    },
  });
}

interface AnswerSetup {
  readonly resource: string;
  /** The node whose own commands the answer lists. */
  readonly node: string;
  readonly showsValues: boolean;
  readonly letters: Letters;
  /** Why nodes were not traced. */
  readonly notes: readonly string[];
}

export function toJoinedTrace({ cluster }: ActionContext, join: Join, setup: AnswerSetup): JoinedTrace {
  const { resource, showsValues, letters } = setup;
  const epochOffsetMs = cluster.wallClock() - performance.now();
  const listed = join.clients.toSorted((a, b) => b.rounds.length - a.rounds.length).slice(0, CLIENTS_MAX);
  const clients = join.clients
    .filter((client) => listed.includes(client))
    .map((client) => ({
      label: client.label,
      host: client.host,
      isInferred: client.isInferred,
      rows: listRows(client, {
        join,
        toUnixTime: (at) => Math.round(at + epochOffsetMs),
        toCommand({ at, address, row }) {
          const commands = row ? [{ ...row, at, until: at, count: 1, address, name: null, argumentsVary: false }] : [];
          const key = { resource, commands, omittedCommands: 0, valueAtStart: null, mistakes: [] };
          return toCommandList(key, epochOffsetMs, showsValues, letters).commands[0] ?? null;
        },
      }),
    }));
  const inferred = clients.filter(({ isInferred }) => isInferred).map(({ label }) => label);
  const notes = [
    ...setup.notes,
    clients.length === 0 &&
      join.nodes.filter(({ period }) => period !== null).length > 1 &&
      `No attempt was recognized on any traced node. Other commands are listed only for node ${setup.node}.`,
    ...Array.from(
      join.otherDatabases,
      ([database, count]) =>
        `Database ${database} got ${countOf(count, "command")} on this name, with other tokens. Its clients do not exclude those above, and may belong to another application.`,
    ),
    inferred.length > 0 &&
      `The join is inferred from host, thread and time for ${inferred.join(", ")}, whose values repeat or differ by node.`,
    join.clients.length > listed.length &&
      `Only the ${CLIENTS_MAX} busiest of ${join.clients.length} clients are listed.`,
    join.omittedCommands > 0 &&
      `The table covers the first ${formatMs(join.until - join.from)}, and leaves out ${countOf(join.omittedCommands, "later command")}.`,
  ];
  return {
    nodes: join.nodes.map(({ node, period, isTracedThroughout }) => ({
      node,
      traced: isTracedThroughout ? "throughout" : period === null ? "no" : "partly",
    })),
    findings: listFindings(join, listRising(cluster.status().nodes)),
    summary: summarize(join),
    clients,
    notes: notes.filter((note) => note !== false),
  };
}

export interface CorrectedKey extends TracedKey {
  /** Several nodes were joined. */
  readonly isJoined?: boolean;
  /** The node's key at the end belongs to no hold; and the trace saw that it is that of a failed attempt. */
  readonly hasNoHolder?: boolean;
  readonly isFailedAttempt?: boolean;
}

/** One node alone takes each key that it granted for a hold. This corrects the roles and counts that the join disproves. */
export function correctKey(key: TracedKey, node: string, join: Join | null): CorrectedKey {
  if (join === null || join.nodes.filter(({ period }) => period !== null).length < 2) return key;
  // A table that covers only the start of the trace disproves nothing about the rest.
  if (join.omittedCommands > 0) return key;
  const { holds, heldKeys, until } = join;
  const commands = join.clients.flatMap(({ rounds }) => rounds.flatMap((round) => round.commands.get(node) ?? []));
  const last = [...join.startKeys, ...commands.flatMap((each) => (each.database === null && each.key) || [])].findLast(
    (each) => each.node === node && each.until > until,
  );
  const hasNoHolder = last !== undefined && !heldKeys.has(last);
  const isFailedAttempt = hasNoHolder && commands.some(({ role, token }) => role === "attempt" && token === last.token);
  const late = holds.filter(({ usedAt, validUntil }) => usedAt > validUntil).length + findOverlaps(join).length;
  const expired = holds.filter(({ keys }) => keys.some((each) => !each.isDeleted && each.until <= until)).length;
  const heldMs = holds.reduce(
    (sum, hold) =>
      sum + Math.min(until, hold.isReleased ? hold.usedAt : hold.validUntil) - Math.max(join.from, hold.from),
    0,
  );
  const busyShare = Math.min(1, heldMs / (until - join.from));
  const mistakes = key.mistakes.flatMap((mistake) => {
    if (mistake.kind !== "saturated") return mistake.kind === "mismatched_release" && holds.length === 0 ? [] : mistake;
    return holds.length > 1 && busyShare > SATURATED_SHARE ? { ...mistake, holds: holds.length, busyShare } : [];
  });
  // A key expires on a node that its extensions or releases miss, whatever its TTL. If they miss a quorum, so does the lock.
  const isMissed = join.clients.some((client) =>
    (["extension", "release"] as const).some((kind) => {
      const { missed } = findMissedGrants(client, kind, join);
      return missed.includes(node) || missed.length >= quorumOf(join.nodes.length);
    }),
  );
  return {
    ...key,
    isJoined: true,
    hasNoHolder,
    isFailedAttempt,
    mistakes,
    clients: key.clients.map((each) =>
      isFailedAttempt && each.role === "holder" ? { ...each, role: "waiter" } : each,
    ),
    lateHolders: isMissed ? 0 : Math.min(key.lateHolders, late),
    expiries: isMissed ? 0 : Math.min(key.expiries, expired),
  };
}
