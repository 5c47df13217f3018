// Joins the nodes of a trace, and turns the result into the table of an answer.

import { isKeepingUp, type JoinedTrace, listRising } from "@/lib/contract";
import { parseToken } from "@/lib/engine/redis";
import { findShard, type Master, type NodeCommands } from "@/lib/masters";
import { type Finding, joinAttempts, listClients, summarize, type TraceFacts, toTimeline } from "@/lib/trace";
import { unescapeBytes } from "@/lib/trace/effect";
import type { ClusterServices } from "../context";
import { type Letters, toCommandList } from "./trace-commands";
import { listIndependent } from "./trace-nodes";

/**
 * What the rules need besides one node's totals. The join's clock is that of `performance.now()`.
 *
 * @param traced what each traced node saw
 */
export function joinNodes(
  cluster: ClusterServices,
  { resource: key, isLock }: { readonly resource: string; readonly isLock: boolean },
  traced: ReadonlyMap<Master, NodeCommands | null>,
): Pick<TraceFacts, "join" | "rising" | "laggingNodes"> {
  const { inventory, layouts, masters } = cluster;
  const independent = listIndependent(masters);
  // A copy of another node is traced only on request, or as the last resort.
  const isCopy = [...traced.keys()].some((master) => !independent.includes(master));
  const joined = isCopy ? [...traced.keys()] : independent;
  const toUntraced = (master: Master) => ({ period: null, errorMs: 0, isDown: master.status().state === "down" });
  const join = joinAttempts({
    nodes: joined.map((master) => ({ node: master.id, ...toUntraced(master), ...traced.get(master) })),
    streams: joined.flatMap(
      (master) =>
        traced.get(master)?.streams.map((each) => ({ ...each, node: master.id, ownDatabase: master.database })) ?? [],
    ),
    isLock,
    findEngineClient: (token) => inventory.clients.findById(parseToken(token)?.clientId ?? ""),
    isOneServer(token) {
      const sample = { key, type: "string", value: unescapeBytes(token), elements: null, hasExpiry: true };
      return layouts.identify(sample)?.recognition.locksOn === "one_server";
    },
  });
  const { nodes } = cluster.status();
  const laggingNodes = joined.flatMap((master) => {
    const shard = findShard(master.status(), key)?.address;
    const groups = nodes.find(({ id }) => id === master.id)?.servers ?? [];
    const group = groups.find(({ servers }) => shard === undefined || servers[0]?.address === shard);
    // WAIT also counts a replica that cannot be promoted.
    const replicas = group?.servers.slice(1).filter(({ role }) => role === "replica") ?? [];
    if (replicas.every(isKeepingUp) || replicas.some(({ sync }) => sync === undefined)) return [];
    return { node: master.id, replicasInSync: replicas.filter(isKeepingUp).length };
  });
  return { join, rising: listRising(nodes), laggingNodes };
}

interface TableSetup {
  readonly resource: string;
  readonly showsValues: boolean;
  readonly letters: Letters;
}

export function toJoinedTrace(
  { wallClock, masters }: ClusterServices,
  facts: TraceFacts,
  found: readonly Finding[],
  { resource, showsValues, letters }: TableSetup,
): JoinedTrace {
  const epochOffsetMs = wallClock() - performance.now();
  const toUnixTime = (at: number): number => Math.round(at + epochOffsetMs);
  return {
    nodes: facts.join.nodes.map(({ node, period, isTracedThroughout }) => ({
      node,
      server: findShard(masters.find(({ id }) => id === node)?.status(), resource)?.address,
      traced: isTracedThroughout ? "throughout" : period === null ? "no" : "partly",
    })),
    summary: summarize(facts, found),
    clients: listClients({
      facts,
      toUnixTime,
      toCommand({ at, address, row }) {
        const commands = row ? [{ ...row, at, until: at, count: 1, address, name: null, argumentsVary: false }] : [];
        const key = { resource, commands, omittedCommands: 0, valueAtStart: null };
        return toCommandList(key, epochOffsetMs, showsValues, letters).commands[0] ?? null;
      },
    }),
    timeline: toTimeline(facts, toUnixTime),
  };
}
