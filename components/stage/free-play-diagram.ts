import {
  type Cluster,
  type ClusterNode,
  countOf,
  describeRecentLosses,
  type LockDetail,
  labClientName,
  type RestartCheck,
} from "@/lib/contract";
import { type AcquireAnswer, ageOf, formatCountdown, formatDuration, type Timed } from "@/lib/web";
import type { Diagram, DiagramClient, DiagramNode, Label } from "../lab/diagram/model";
import { describeHolders } from "../lab/diagram/resources";
import { toneOf } from "../lab/scene/exchange";
import type { SceneLink } from "../lab/scene/scene-links";
import { clusterStatus } from "../nodes/cluster-status";
import { shortenNodeIds } from "../nodes/node-labels";
import { labelRestartCheck } from "../nodes/restart-check";
import { RENEW_FOR_MS, RESOURCE } from "./stage-lock";
import type { FreeClient } from "./use-free-client";

export interface FreePlayState {
  readonly cluster: Cluster;
  /** Nodes that the clients skip. */
  readonly disconnected: readonly string[];
  /** The lock as read from the nodes; undefined if it could not be read. */
  readonly lock: Timed<LockDetail> | undefined;
  readonly clients: readonly FreeClient[];
  /** The client that acted last, unless a node has changed since. */
  readonly active: FreeClient | undefined;
  readonly nowMs: number;
  /** A reset is running, or the nodes have not been read since. */
  readonly isResetting: boolean;
}

const STATUSES: Record<FreeClient["outcome"]["kind"], Label> = {
  idle: { text: "No lock" },
  acquiring: { text: "Acquiring…" },
  releasing: { text: "Releasing…" },
  released: { text: "No lock" },
  expired: { text: "Lock expired" },
  lost: { text: "Lost", tone: "bad" },
  refused: { text: "Refused" },
  held: { text: "Holds the lock", tone: "ok" },
  failed: { text: "Request failed", tone: "bad" },
};

export function buildFreePlayDiagram(state: FreePlayState, restartChecks: readonly RestartCheck[]): Diagram {
  const { cluster, clients } = state;
  const names = shortenNodeIds(cluster.nodes.map(({ id }) => id));
  const nodes = cluster.nodes.map((node) => {
    const seen = describeNode(node, names.get(node.id) ?? node.id, state);
    if (state.disconnected.includes(node.id)) return cutOff(seen, node);
    if (seen.state !== "up") return seen;
    const check = restartChecks.find((each) => each.node === node.id);
    const note: Label = { ...labelRestartCheck(check), tone: check?.answer === "not_yet" ? "risk" : "mute" };
    return { ...seen, notes: [note] };
  });
  const holders = clients.filter(({ outcome }) => outcome.kind === "held").map(({ id }) => id);
  const resource = describeHolders(RESOURCE, holders);
  const isForeign = holders.length === 0 && nodes.some(({ key }) => key?.client === null);
  return {
    lock: RESOURCE,
    quorum: null,
    nodes,
    clients: clients.map((client) => describeClient(client, nodes, state)),
    resources: [isForeign ? { ...resource, status: { text: "Token of another client" } } : resource],
  };
}

export function describeFreePlay(state: FreePlayState): Label {
  const { cluster, active } = state;
  const name = labClientName(active?.id ?? "");
  switch (active?.outcome.kind) {
    case "acquiring":
      return { text: `${name} requests the lock` };
    case "held":
      return {
        text: `${name} acquired the lock${cluster.n > 1 ? `: ${countVotes(active.outcome.answer, cluster)}` : ""}`,
      };
    case "refused": {
      const text = `${name} was refused: ${explainRefusal(active.outcome.answer, state)}`;
      return hasQuorum(state) ? { text } : { text, tone: "bad" };
    }
    case "releasing":
      return { text: `${name} releases the lock` };
    case "released":
      return { text: `${name} released the lock` };
    case "lost":
      return {
        text: `${name} lost the lock${hasQuorum(state) ? ": too few nodes renewed it" : ": no quorum to renew it"}`,
        tone: "bad",
      };
    case "expired":
      return { text: `${name}'s lock expired` };
    case "failed":
      return { text: `${name}: ${active.outcome.message}`, tone: "bad" };
    default:
      return describeCluster(state);
  }
}

/** The nodes that can vote for Alice and Bob. */
function countVoters({ cluster, disconnected }: FreePlayState): number {
  return cluster.voting - cluster.nodes.filter(({ id, voting }) => voting && disconnected.includes(id)).length;
}

function hasQuorum(state: FreePlayState): boolean {
  return countVoters(state) >= state.cluster.quorum;
}

function describeCluster(state: FreePlayState): Label {
  const { cluster } = state;
  const { n, quorum } = cluster;
  const voting = countVoters(state);
  const canLose = voting - quorum;
  const { locking, title } = clusterStatus(cluster);
  if (cluster.canLose < 0 && locking !== "stopped")
    return locking === "works" ? { text: title } : { text: "This console cannot acquire locks.", tone: "risk" };
  if (voting === n && locking === "waiting")
    return { text: `${describeRecentLosses(cluster)} New locks wait.`, tone: "risk" };
  if (n === 1)
    return canLose < 0
      ? { text: cluster.canLose < 0 ? "Node unavailable" : "Alice and Bob cannot reach the node", tone: "bad" }
      : { text: "Two clients, one lock" };
  const text = `${voting} of ${n} nodes can vote, ${quorum} needed`;
  if (canLose < 0) return { text: `Quorum lost: ${text}`, tone: "bad" };
  return canLose === 0 ? { text, tone: "risk" } : { text };
}

function countVotes({ votes }: AcquireAnswer, { quorum }: Cluster): string {
  const count = votes.filter(({ vote }) => vote === "granted").length;
  return `${countOf(count, "vote")}, ${quorum} needed`;
}

function explainRefusal(answer: AcquireAnswer, state: FreePlayState): string {
  const { cluster, clients, disconnected } = state;
  if (cluster.n === 1 && disconnected.length > 0) return "the node is disconnected";
  if (cluster.n > 1 && !hasQuorum(state)) return `no quorum (${countVotes(answer, cluster)})`;
  const holder = clients.find(({ outcome }) => outcome.kind === "held");
  if (holder !== undefined && answer.votes.some(({ vote }) => vote === "refused")) {
    return `${labClientName(holder.id)} holds the lock`;
  }
  const former = clients.find(({ fingerprints }) =>
    answer.votes.some((each) => each.holder && fingerprints.includes(each.holder)),
  );
  if (former !== undefined) return `${labClientName(former.id)}'s token has not expired yet`;
  return answer.reason ?? "lock not granted";
}

/** The console still reads the node, so its key stays visible. */
function cutOff(seen: DiagramNode, { state }: ClusterNode): DiagramNode {
  const text = state === "down" ? "Server down" : "Server still running";
  return { ...seen, state: "idle", isCutOff: true, status: "cut off", notes: [{ text }] };
}

function describeNode(
  node: ClusterNode,
  name: string,
  { lock, clients, nowMs, isResetting }: FreePlayState,
): DiagramNode {
  const { id, process, voting, quarantinedForMs } = node;
  const empty = { id, name, key: null, notes: [] };
  if (process?.state === "paused" || process?.state === "starting")
    return { ...empty, state: "idle", status: process.state };
  if (node.state === "down" || (process !== null && process.state !== "running"))
    return { ...empty, state: "down", status: "down" };
  if (!voting) {
    const notes = quarantinedForMs > 0 ? [{ text: `Quarantine ${formatDuration(quarantinedForMs)}` }] : [];
    return { ...empty, state: "idle", status: "no vote", notes };
  }
  const reading = lock?.nodes.find((each) => each.node === id);
  // Until the nodes are read again, the votes are the latest evidence.
  const grantee = clients.find(
    ({ outcome, sinceMs }) =>
      outcome.kind === "held" &&
      (lock?.takenAt ?? 0) <= sinceMs &&
      outcome.answer.votes.some((each) => each.node === id && each.vote === "granted"),
  );
  const granted = grantee?.fingerprints[0] ?? null;
  if (grantee !== undefined && reading?.fingerprint !== granted) {
    const key = { token: granted, client: grantee.id, owner: labClientName(grantee.id), ttl: "granted" };
    return { ...empty, state: "up", status: "held", key };
  }
  if (lock === undefined || reading?.reading !== "token")
    return { ...empty, state: "up", status: reading?.reading ?? "unknown" };
  const client = clients.find(({ fingerprints }) => fingerprints.includes(reading.fingerprint ?? ""))?.id ?? null;
  // A node that returns may have the token of a refused or abandoned acquire, which this page never learned.
  if (client === null && isResetting) return { ...empty, state: "up", status: "resetting" };
  const { remainingMs } = reading;
  const ttl = remainingMs === null ? "no TTL" : `TTL ${formatCountdown(Math.max(0, remainingMs - ageOf(lock, nowMs)))}`;
  const key = { token: reading.fingerprint, client, owner: client === null ? "other" : labClientName(client), ttl };
  return { ...empty, state: "up", status: "held", key };
}

/** Why the next renewal will fail. None has been tried yet. */
function explainMissingQuorum(state: FreePlayState): string {
  const { n, quorum } = state.cluster;
  return n === 1 ? "The node is unavailable" : `${nameFewNodes(countVoters(state))} can vote, ${quorum} needed`;
}

/** A failed renewal still resets the TTL on the nodes that it reaches, but adds no validity. */
function explainFailedRenewal(client: string, nodes: readonly DiagramNode[], { cluster, lock }: FreePlayState): string {
  const renewed = nodes.filter(({ state, key }) => state === "up" && key?.client === client).length;
  // With enough keys, the nodes were too slow, or have only just returned.
  if (cluster.n === 1 || lock === undefined || renewed >= cluster.quorum) return "Last renewal not confirmed";
  return `${nameFewNodes(renewed)} renewed, ${cluster.quorum} needed`;
}

function nameFewNodes(count: number): string {
  return count === 0 ? "No node" : `Only ${countOf(count, "node")}`;
}

function describeClient(client: FreeClient, nodes: readonly DiagramNode[], state: FreePlayState): DiagramClient {
  const { id, outcome, sinceMs } = client;
  const { cluster, lock, active, nowMs } = state;
  const links = cluster.nodes.flatMap(({ id: node, process }): SceneLink[] => {
    if (process?.link === "partitioned") return [{ client: id, node, look: "cut", text: "cut" }];
    return process?.link === "slow" ? [{ client: id, node, look: "late", text: "slow" }] : [];
  });
  const replies = client === active && "answer" in outcome ? outcome.answer.votes : [];
  const votes = replies.map(({ node, vote }) => ({ node, kind: vote, text: vote, tone: toneOf(vote) }));
  const base: DiagramClient = {
    id,
    process: "up",
    status: STATUSES[outcome.kind],
    notes: [],
    validityShare: 0,
    votes,
    links,
  };
  if (outcome.kind === "refused" && cluster.n > 1)
    return { ...base, notes: [{ text: countVotes(outcome.answer, cluster) }] };
  if (outcome.kind !== "held") return base;
  const { untilMs, isFailing } = outcome.validity;
  const leftMs = Math.max(0, untilMs - Math.max(nowMs, sinceMs));
  const validityShare = Math.min(1, leftMs / outcome.lock.validityMs);
  const isRenewing = nowMs - sinceMs < RENEW_FOR_MS;
  const countdown: Label = { figure: formatCountdown(leftMs), text: "validity left" };
  if (isRenewing && (isFailing || !hasQuorum(state))) {
    const why = isFailing ? explainFailedRenewal(id, nodes, state) : explainMissingQuorum(state);
    return {
      ...base,
      status: { text: "Cannot renew", tone: "risk" },
      notes: [countdown, { text: why }],
      validityShare,
    };
  }
  const notes: Label[] = [
    countdown,
    { text: isRenewing ? "Renewing" : `Renewal ended after ${formatDuration(RENEW_FOR_MS)}`, tone: "mute" },
  ];
  const seenOn = nodes.filter(({ key }) => key?.client === id).length;
  if ((lock?.takenAt ?? 0) > sinceMs && seenOn < cluster.quorum) {
    notes.push({ text: cluster.n > 1 ? `Token on ${seenOn} of ${cluster.n}` : "Token not seen", tone: "risk" });
  }
  return { ...base, notes, validityShare };
}
