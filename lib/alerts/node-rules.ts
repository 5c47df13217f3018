import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  describeOutageDoubt,
  describeShardOutage,
  formatDuration,
  SEE_EXPOSED_LOCKS,
} from "@/lib/contract";
import { type Before, type Facts, isAnswering, type Rule } from "./facts";
import type { Problem } from "./state";

const PAGE = "/nodes";

/** Too few nodes are available to any client. */
export const noQuorum: Rule = {
  find({ cluster, issues, now }, { mutes: silences }) {
    const { canLose, available, n, quorum } = assessAvailability(cluster);
    const missing = missingIn(cluster);
    if (canLose >= 0 || missing.every(({ id }) => silences.some(({ node, until }) => node === id && until > now)))
      return [];
    const doubt = describeOutageDoubt(cluster);
    const impact = `Clients cannot acquire locks while ${n === 1 ? `the ${missing[0]?.shards ? "Redis Cluster" : "server"} is` : "these nodes are"} unavailable to them too.`;
    return [
      problemOf("no_quorum", missing, {
        title:
          n === 1 && doubt === undefined
            ? (describeShardOutage(missing[0]) ?? `Redis server ${namesOf(missing)} is unavailable`)
            : `${doubt === undefined ? "No quorum" : "Possible outage"}: ${available} of ${n} nodes available, ${quorum} needed`,
        text: `${doubt ?? impact}${describeFaults(missing)}`,
        nextStep:
          n === 1
            ? `Check the ${missing[0]?.shards ? "failed shard" : "server"} and the connection to it. The Nodes page shows the fault.`
            : recoverySteps(missing, issues),
      }),
    ];
  },
  isOver: (_, { cluster }) => assessAvailability(cluster).canLose >= 0,
};

/** Just enough nodes are available, although there are more. */
export const oneFailureAway: Rule = {
  find(facts, before) {
    const { canLose, available, n } = assessAvailability(facts.cluster);
    const missing = missingIn(facts.cluster);
    if (canLose !== 0 || missing.every((node) => isAway(node, facts, before))) return [];
    return [
      problemOf("one_failure_away", missing, {
        title: `One failure from losing quorum: ${available} of ${n} nodes available`,
        text: `If another node fails, clients cannot acquire locks. Unavailable nodes: ${namesOf(missing)}.${describeFaults(missing)}`,
        nextStep: `${recoverySteps(missing, facts.issues)} Do not restart other nodes until then.`,
      }),
    ];
  },
  // Without a quorum it is not over, only worse.
  isOver: (_, { cluster }) => assessAvailability(cluster).canLose > 0 || missingIn(cluster).length === 0,
};

/** Nodes that may have lost votes and have to wait. */
export const quarantined: Rule = {
  find(facts, before) {
    const { cluster } = facts;
    const now = cluster.nodes.filter((node) => isQuarantined(node) && !isAway(node, facts, before));
    if (now.length === 0) return [];
    const earlier = before.alerts.find(({ id }) => id === "quarantined")?.nodes ?? [];
    const unknown = cluster.nodes.filter((node) => earlier.includes(node.id) && !isAnswering(node));
    const [{ quarantineReason = null } = {}] = now;
    return [
      problemOf("quarantined", [...now, ...unknown], {
        title: now.length === 1 ? `Node ${namesOf(now)} is quarantined` : `Nodes ${namesOf(now)} are quarantined`,
        text: `${quarantineReason === null ? "" : `Reason: ${quarantineReason}. `}Only clients that use the full restart guard are affected. The quarantine ends automatically within ${formatDuration(cluster.guard.quarantineMs)}.`,
        nextStep: "Wait. If no client holds a lock, you can end the quarantine on the Nodes page.",
      }),
    ];
  },
  isOver: ({ nodes }, { cluster }) =>
    cluster.nodes.every((node) => !nodes.includes(node.id) || (isAnswering(node) && !isQuarantined(node))),
};

/** Nodes that were taken out for maintenance, until they vote again: a restart is a part of the maintenance. */
export function maintenanceIn({ nodes }: Cluster, before: readonly string[]): string[] {
  const isIn = (node: ClusterNode) =>
    node.condition === "drained" || node.undrainable || (before.includes(node.id) && !node.voting);
  return nodes.filter(isIn).map(({ id }) => id);
}

function isDown(node: ClusterNode): boolean {
  return !isAnswering(node) && node.state !== "loading" && !node.isLoginRefused;
}

/** Nodes with the same fault share a sentence. */
function describeFaults(nodes: readonly ClusterNode[]): string {
  const faultOf = ({ faults, state, condition }: ClusterNode): string =>
    faults[0] ?? `${state === "loading" ? state : condition === "unreachable" ? "down" : condition}.`;
  return [...Map.groupBy(nodes, faultOf)]
    .map(([fault, group]) => {
      const noun = group.length === 1 ? "Node" : "Nodes";
      return ` ${group.every(({ shards }) => shards) ? "Redis Cluster via" : noun} ${namesOf(group)}: ${fault}`;
    })
    .join("");
}

/** Never advises starting a node that responds: a restart can lose its locks. */
function recoverySteps(nodes: readonly ClusterNode[], issues: Facts["issues"]): string {
  const down = nodes.filter(isDown);
  const responding = nodes.filter((node) => !isDown(node));
  const steps = issues.some(({ hasExposedLocks }) => hasExposedLocks) ? [SEE_EXPOSED_LOCKS] : [];
  if (down.length > 0)
    steps.push(`Start the nodes that are down, or restore the connection to them: ${namesOf(down)}.`);
  if (responding.length > 0)
    steps.push(`See the Nodes page for why these running nodes are unavailable: ${namesOf(responding)}.`);
  return steps.join(" ");
}

function isQuarantined({ condition }: ClusterNode): boolean {
  return condition === "quarantined";
}

/** Whether people know that the node is away. */
function isAway({ id }: ClusterNode, { now }: Facts, { maintenance, mutes: silences }: Before): boolean {
  return maintenance.includes(id) || silences.some(({ node, until }) => node === id && until > now);
}

function missingIn({ nodes }: Cluster): ClusterNode[] {
  return nodes.filter(({ voting, openToOthers, isCopy }) => !voting && !openToOthers && !isCopy);
}

function namesOf(nodes: readonly ClusterNode[]): string {
  return nodes.map(({ id }) => id).join(", ");
}

function problemOf(
  cause: "no_quorum" | "one_failure_away" | "quarantined",
  nodes: readonly ClusterNode[],
  words: Pick<Problem, "title" | "text" | "nextStep">,
): Problem {
  return { ...words, id: cause, cause, page: PAGE, nodes: nodes.map(({ id }) => id), locks: [], until: null };
}
