// Parses what INFO says about replication.

import { addressOf, readRunId } from "@/lib/engine/redis/node-api";
import type { AttachedReplica, Failover, ReplicaLink, ServerInfo } from "./readings";

type Fields = (name: string) => string | null;

const ROLES: Readonly<Record<string, ServerInfo["role"]>> = { master: "primary", slave: "replica", replica: "replica" };

export function parseServerInfo(text: string, sentAt: number, receivedAt: number): ServerInfo {
  const field: Fields = (name) => findField(text, name);
  const uptimeSeconds = toNumber(field("uptime_in_seconds"));
  const formerId = field("master_replid2");
  return {
    sentAt,
    receivedAt,
    role: ROLES[field("role") ?? ""] ?? null,
    runId: readRunId(text),
    uptimeMs: uptimeSeconds === null ? null : 1000 * Math.max(0, uptimeSeconds),
    replicationId: field("master_replid"),
    formerReplicationId: formerId === null || /^0*$/.test(formerId) ? null : formerId,
    offset: toNumber(field("master_repl_offset")),
    replicas: parseReplicas(text, toNumber(field("connected_slaves"))),
    link: parseLink(field),
    readOnlyErrors: toNumber(field("errorstat_READONLY")?.replace("count=", "")) ?? 0,
  };
}

/**
 * Whether a server has the primary's data: it replicates the primary, or the two share a replication ID. A promoted
 * replica keeps the ID of its former primary as its former ID.
 */
export function isRelated(server: ServerInfo, primary: ServerInfo, primaryAddress: string): boolean {
  if (server.link?.primary === primaryAddress) return true;
  const ids = [primary.replicationId, primary.formerReplicationId].filter((id) => id !== null);
  return ids.includes(server.replicationId ?? "") || isPromotedFrom(server, primary);
}

/**
 * Whether a listed server that is not `isRelated` once was. A restart from a snapshot makes its ID the former one, and
 * a primary without replicas drops both IDs after `repl-backlog-ttl`.
 */
export function wasRelated(server: ServerInfo, primary: ServerInfo, failover: Failover | null): boolean {
  if (server.runId !== null && server.runId === failover?.fromRunId) return true;
  return server.formerReplicationId !== null && server.formerReplicationId === primary.formerReplicationId;
}

export function isPromotedFrom(server: ServerInfo, former: ServerInfo): boolean {
  return server.formerReplicationId !== null && server.formerReplicationId === former.replicationId;
}

function parseReplicas(text: string, count: number | null): AttachedReplica[] | null {
  if (count === null) return null;
  if (count === 0) return [];
  const lines = Array.from(text.matchAll(/^slave\d+:(ip=.*?)\r?$/gm), ([, line = ""]) => line);
  if (lines.length === 0) return null;
  return lines.flatMap((line) => {
    const values = new Map(line.split(",").map((pair) => pair.split("=") as [string, string]));
    const port = toNumber(values.get("port"));
    // A backup connects as a replica too, but has no port.
    if (!port) return [];
    // Valkey also lists the connection for a replica's copy, which opens before the main one and may outlast the copy.
    const isForCopy = values.get("type") === "rdb-channel";
    const start = `ip=${values.get("ip")},port=${port},`;
    if (isForCopy && lines.some((other) => other.startsWith(start) && !other.includes("type=rdb-channel"))) return [];
    // Dragonfly prints no offset, counts its lag in writes, and in some versions says `stable_sync`.
    const lagSeconds = values.has("offset") ? toNumber(values.get("lag")) : null;
    return {
      address: addressOf(values.get("ip") ?? "", port),
      isOnline: !isForCopy && ["online", "stable_sync"].includes(values.get("state") ?? ""),
      offset: toNumber(values.get("offset")),
      lagMs: lagSeconds === null ? null : 1000 * lagSeconds,
    };
  });
}

function parseLink(field: Fields): ReplicaLink | null {
  const host = field("master_host");
  if (host === null) return null;
  const isCopying = field("master_sync_in_progress") === "1";
  // For a replica that has never been linked, it is -1, and before Redis 6.2 the time since 1970.
  const downSeconds = toNumber(field("master_link_down_since_seconds")) ?? -1;
  const wasLinked = downSeconds >= 0 && downSeconds <= (toNumber(field("uptime_in_seconds")) ?? 0) + 1;
  return {
    primary: addressOf(host, toNumber(field("master_port")) ?? 0),
    state: field("master_link_status") === "up" ? "up" : isCopying ? "copying" : "down",
    downMs: wasLinked ? 1000 * downSeconds : null,
    isWritable: field("slave_read_only") === "0",
    isNeverPromoted: field("slave_priority") === "0",
  };
}

/** Searching for each name is cheaper than parsing every line of every probe. */
function findField(text: string, name: string): string | null {
  const at = text.indexOf(`\n${name}:`);
  if (at < 0) return null;
  const end = text.indexOf("\r", at);
  return text.slice(at + name.length + 2, end < 0 ? undefined : end);
}

function toNumber(text: string | null | undefined): number | null {
  return text && Number.isFinite(Number(text)) ? Number(text) : null;
}
