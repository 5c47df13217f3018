import {
  assessAvailability,
  type Cause,
  type Cluster,
  type ClusterNode,
  describeShardOutage,
  describeUnknownRoles,
  NODE_TROUBLES,
} from "@/lib/contract";

type Trouble = NonNullable<Cause["trouble"]>;

export interface NodeIssue
  extends Pick<
    Cause,
    "kind" | "severity" | "nodes" | "trouble" | "troubles" | "unconfirmed" | "isPaused" | "shardOutage"
  > {
  readonly key: string;
}

/** The states that a failed node passes through until it votes again. */
const FAILURE_STAGES: readonly Trouble[] = ["down", "loading", "quarantined"];

/**
 * Groups the nodes that have a problem into issues. Failed nodes form one issue, which keeps its ID while they recover.
 * Without a quorum it includes every unavailable or drained node. Other nodes share an issue if their problem is the
 * same.
 */
export function listNodeIssues(cluster: Cluster): readonly NodeIssue[] {
  // `canLose` is the number of available nodes beyond the quorum, for any lock client. It includes nodes that only this
  // engine refuses (`openToOthers`), such as drained ones. `cluster.canLose` is the same number for this engine alone.
  // `isCopy` marks a node of a single server with replicas, where another node stands for that server.
  const { canLose } = assessAvailability(cluster);
  const hasQuorum = canLose >= 0;
  const blocksQuorum = (node: ClusterNode): boolean => !hasQuorum && !node.voting && !node.openToOthers && !node.isCopy;
  const byKey = new Map<string, ClusterNode[]>();
  for (const node of cluster.nodes) {
    const trouble = troubleOf(node);
    if (trouble === null) continue;
    const isPartOfOutage = blocksQuorum(node) || (trouble === "drained" && cluster.canLose < 0);
    const key = `nodes ${FAILURE_STAGES.includes(trouble) || isPartOfOutage ? "down" : trouble}`;
    byKey.set(key, [...(byKey.get(key) ?? []), node]);
  }
  return [...byKey].map(([key, members]) => {
    const troubles = NODE_TROUBLES.map((trouble) => ({
      trouble,
      nodes: members.filter((node) => troubleOf(node) === trouble).map(({ id }) => id),
    })).filter(({ nodes }) => nodes.length > 0);
    const isOutage = members.some(blocksQuorum);
    const down = members.filter((node) => troubleOf(node) === "down");
    return {
      key,
      severity: isOutage || (canLose === 0 && members.some(({ voting }) => !voting)) ? "critical" : "warning",
      kind: isOutage ? "no_quorum" : "nodes",
      nodes: members.map(({ id }) => id),
      trouble: troubles[0]?.trouble ?? null,
      troubles: troubles.length > 1 ? troubles : undefined,
      unconfirmed: isOutage && describeUnknownRoles(cluster) !== undefined ? true : undefined,
      isPaused: (down.length > 0 && down.every(({ process }) => process?.state === "paused")) || undefined,
      shardOutage: members.length === 1 ? describeShardOutage(members[0]) : undefined,
    };
  });
}

function troubleOf({ state, condition, voting, process, faults, openToOthers, isCopy }: ClusterNode): Trouble | null {
  if (state === "down" || (process !== null && process.state !== "running")) return "down";
  if (state === "loading") return "loading";
  if (condition === "quarantined" || condition === "drained") return condition;
  if ((openToOthers || isCopy) && faults.length === 0) return null;
  if (!voting) return "not_voting";
  if (state === "slow") return "slow";
  return faults.length > 0 ? "faulty" : null;
}
