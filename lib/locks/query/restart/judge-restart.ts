// Decides whether a node can be restarted now, from the state of the nodes and the locks that depend on it.

import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  countOf,
  formatDuration,
  isKeepingUp,
  joinWithAnd,
  nameNode,
  type RestartCheck,
  type Server,
  type ServerGroup,
  servesApplications,
} from "@/lib/contract";
import { RECENT_LOSS_MS } from "@/lib/engine/core";
import type { RestartScope } from "./dependence";

const UNRESTORED =
  "Waiting will not help while a holder renews its lock without restoring its lost key: make it release the lock.";

export interface RestartFacts extends Pick<RestartCheck, "lockCount" | "locks"> {
  readonly cluster: Cluster;
  readonly node: ClusterNode;
  readonly keepsData: boolean;
  /** Why something was not read since the check began, as sentences. */
  readonly unread: readonly string[];
  /** The keys that the console never reads, as sentences. */
  readonly outOfScope: readonly string[];
  /** The locks on this server alone that ended or changed hands between the two readings. */
  readonly briefCount: number;
  /** A dependent lock still lacks the key that a restart removed, although it was renewed since. */
  readonly isUnrestored: boolean;
}

export function divideNodes(cluster: Cluster, node: ClusterNode): RestartScope {
  const isSameServer = ({ id, runId }: ClusterNode): boolean => id === node.id || (runId ?? false) === node.runId;
  const others = cluster.nodes.filter((each) => !isSameServer(each) && !each.isCopy && each.replicaOf === undefined);
  const isSpareReplica = node.isCopy && node.replicaOf !== undefined && others.some((each) => canGrant(each, cluster));
  return {
    restarted: isSpareReplica ? [] : cluster.nodes.filter(isSameServer).map(({ id }) => id),
    others: others.map(({ id }) => id),
    quorum: assessAvailability(cluster).quorum,
  };
}

export function judgeRestart(facts: RestartFacts): RestartCheck {
  const { cluster, node, keepsData, lockCount, locks } = facts;
  const name = nameNode(node.id, cluster);
  const replicas = (node.servers ?? []).map((group) => judgeReplicas(group, keepsData));
  const obstacles = [
    ...listQuorumObstacles(cluster, node),
    ...replicas.flatMap(({ obstacle }) => obstacle ?? []),
    ...(facts.isUnrestored ? [UNRESTORED] : []),
    ...(lockCount === 0 ? [] : [describeLocks(facts, name)]),
  ];
  const doubts = [
    ...facts.unread,
    ...(keepsData ? listUnknownServers(cluster, node) : []),
    ...replicas.flatMap(({ doubt }) => doubt ?? []),
  ];
  const check = { node: node.id, lockCount, locks, notes: [] };
  if (obstacles.length > 0) return { ...check, answer: "not_yet", summary: `Not yet. ${obstacles.join(" ")}` };
  if (doubts.length > 0) return { ...check, answer: "unknown", summary: `Unknown. ${doubts.join(" ")}` };
  return { ...check, answer: "yes", summary: describeYes(facts, name), notes: listNotes(facts, name) };
}

/** Whether only more time can tell if a replica of this node is in sync. */
export function awaitsReplicaSync({ servers = [] }: ClusterNode): boolean {
  return servers.some((group) => judgeReplicas(group, true).doubt !== undefined);
}

/** One of several independent masters may be down, but a server that was not read may have replicas. */
function listUnknownServers(cluster: Cluster, { id, state, role, sentinelName, servers = [] }: ClusterNode): string[] {
  const isIndependent = assessAvailability(cluster).n > 1 && !sentinelName && servers.length === 0;
  const isUnread = state === "down" || state === "loading";
  if (isUnread) return isIndependent ? [] : [`${id} was not read.`];
  const isUnknown = role === null || servers.some(({ servers: [primary] }) => primary?.problem !== undefined);
  return isUnknown ? [`The replicas of ${id} could not be read.`] : [];
}

function canGrant(node: ClusterNode, cluster: Cluster): boolean {
  return servesApplications(node, cluster) && node.condition !== "drained" && node.condition !== "quarantined";
}

function listQuorumObstacles(cluster: Cluster, node: ClusterNode): string[] {
  if (assessAvailability(cluster).n === 1) return [];
  const { others: ids, quorum } = divideNodes(cluster, node);
  const others = cluster.nodes.filter(({ id }) => ids.includes(id));
  const failing = others.filter((each) => !canGrant(each, cluster));
  const left = others.length - failing.length;
  if (left < quorum) {
    const states = failing.map((each) => `${each.id} ${describeFailure(each)}`);
    const because = states.length > 0 ? `: ${joinWithAnd(states)}` : "";
    return [`Without ${node.id}, ${countOf(left, "node")} can grant locks, and a quorum needs ${quorum}${because}.`];
  }
  return others.flatMap(({ id, recentLoss }) => {
    if (recentLoss === undefined) return [];
    const left = formatDuration(1000 * Math.ceil((RECENT_LOSS_MS - recentLoss.agoMs) / 1000));
    const remedy =
      recentLoss.cause === "evicted" ? " If it keeps evicting, waiting will not help: raise its maxmemory." : "";
    return `Wait ${left}, until engine clients trust ${id} again: ${recentLoss.reason}.${remedy}`;
  });
}

function describeFailure({ state, condition, replicaOf }: ClusterNode): string {
  if (state === "down" || state === "loading") return `is ${state}`;
  if (condition === "drained" || condition === "quarantined") return `is ${condition}`;
  return replicaOf === undefined ? "does not vote" : "is a replica";
}

/** A restart may cause a failover, after which only the promoted replica's keys remain. */
function judgeReplicas(
  { servers: [primary, ...rest], findings }: ServerGroup,
  keepsData: boolean,
): { readonly obstacle?: string; readonly doubt?: string } {
  const twoPrimaries = findings.find(({ kind }) => kind === "two_primaries");
  if (twoPrimaries !== undefined) return { obstacle: `${twoPrimaries.headline}.` };
  const promotable = rest.filter(isPromotable);
  if (!keepsData || promotable.length === 0 || promotable.some(({ sync }) => sync === "in_sync")) return {};
  if (promotable.some(({ sync }) => sync === "linked" || sync === undefined))
    return { doubt: `No replica of ${primary?.address} is known to be in sync.` };
  return { obstacle: `No replica of ${primary?.address} is in sync, so a failover could lose locks.` };
}

function isPromotable({ role, isNeverPromoted }: Server): boolean {
  return role === "replica" && !isNeverPromoted;
}

function describeLocks({ lockCount, unread }: RestartFacts, name: string): string {
  const locks = `${unread.length > 0 ? "at least " : ""}${countOf(lockCount, "lock")}`;
  return `If ${name} loses its data, ${locks} ${lockCount === 1 ? "is" : "are"} lost.`;
}

function describeYes({ cluster, node, keepsData }: RestartFacts, name: string): string {
  const hasOthers = assessAvailability(cluster).n > 1;
  if (divideNodes(cluster, node).restarted.length === 0) return `Yes. ${name} is a replica, and its primary is up.`;
  if (keepsData) return `Yes, if ${name} keeps its data.${hasOthers ? " The other nodes can grant locks." : ""}`;
  return hasOthers ? `Yes. Every held lock keeps a quorum without ${name}.` : `Yes. No held lock depends on ${name}.`;
}

function listNotes({ node, keepsData, outOfScope, briefCount }: RestartFacts, name: string): string[] {
  const notes = [...outOfScope];
  if (briefCount > 0)
    notes.push(`${countOf(briefCount, "lock")} on ${name} alone ended during the check. The next hold can be lost.`);
  const replicas = keepsData ? (node.servers ?? []).flatMap(({ servers }) => servers.filter(isPromotable)) : [];
  for (const { address } of replicas.filter((replica) => !isKeepingUp(replica)))
    notes.push(`${address} is not in sync, and a failover may promote it.`);
  if (keepsData && node.persistence === "none")
    notes.push(`${name} has no persistence, so its data survives only SHUTDOWN SAVE or a failover.`);
  return notes;
}
