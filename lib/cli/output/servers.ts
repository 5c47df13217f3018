// The lines about the servers behind a node. The caller escapes their control characters.

import {
  type ClusterNode,
  describeFailover,
  differsOnServers,
  formatServerFinding,
  type LockDetail,
  labelSync,
  listServerNotes,
  SERVER_KEYS,
  SERVER_ROLES,
  type Server,
  type ServerFinding,
  summarizeSentinels,
} from "@/lib/contract";
import { table, time } from "./text";

/** For `nodes`: a table of the node's servers, and what is wrong with them. */
export function describeNodeServers({ servers: groups = [] }: ClusterNode, readAt: number): string[] {
  if (groups.length === 0) return [];
  const hasSlots = groups.some(({ slots }) => slots !== undefined);
  const rows = groups.flatMap((group) =>
    group.servers.map((server, index) => {
      const ofPrimary = index === 0 ? [describeFailover(group, readAt), summarizeSentinels(group)] : [];
      const notes = [...ofPrimary, ...listServerNotes(server)].filter(Boolean);
      const uptime = server.uptimeMs === undefined ? "" : time(server.uptimeMs);
      const slots = hasSlots ? [(index === 0 && group.slots) || ""] : [];
      return [server.address, SERVER_ROLES[server.role], labelSync(server), uptime, ...slots, notes.join(". ")];
    }),
  );
  const header = ["SERVER", "ROLE", "REPLICATION", "UPTIME", ...(hasSlots ? ["SLOTS"] : []), ""];
  const findings = groups.flatMap(({ findings }) => findings).map((each) => formatFinding(each, readAt, true));
  return [...table([header, ...rows]), ...findings];
}

/** What the servers mean for a lock. A step that the lock's advice gives is not repeated. */
export function describeServerFindings({ servers, readAt, advice }: LockDetail): string[] {
  return (servers?.findings ?? []).map((each) => formatFinding(each, readAt, !advice.reason.includes(each.nextStep)));
}

/** The lock's key on each server, where they differ. */
export function describeLockServers(lock: LockDetail, isVerbose: boolean): string[] {
  const groups = isVerbose || differsOnServers(lock) ? (lock.servers?.groups ?? []) : [];
  const rows = groups.flatMap(({ node, servers }) => {
    const { reading, remainingMs = null } = lock.nodes.find((each) => each.node === node) ?? {};
    const own = reading === "unknown" ? [] : reading === "free" ? ["no key"] : ["has the key", formatTtl(remainingMs)];
    return servers.map((server, index) => {
      const [key = "", ttl = ""] = index === 0 ? own : describeKey(server);
      return [
        server.address,
        SERVER_ROLES[server.role],
        labelSync(server),
        key,
        ttl,
        listServerNotes(server).join(". "),
      ];
    });
  });
  return rows.length === 0 ? [] : [...table([["SERVER", "ROLE", "REPLICATION", "KEY", "TTL", ""], ...rows])];
}

function describeKey({ key }: Server): string[] {
  if (key === undefined) return [];
  return key.value === "none" ? [SERVER_KEYS.none] : [SERVER_KEYS[key.value], formatTtl(key.remainingMs)];
}

function formatTtl(remainingMs: number | null): string {
  return remainingMs === null ? "no TTL" : time(remainingMs);
}

function formatFinding(finding: ServerFinding, readAt: number, hasStep: boolean): string {
  return `${formatServerFinding(finding, readAt)}. ${finding.effect}${hasStep ? ` ${finding.nextStep}` : ""}`;
}
