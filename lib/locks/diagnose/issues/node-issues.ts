import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  describeOutageDoubt,
  describeShardOutage,
  findGuardWait,
  type Issue,
  NODE_TROUBLES,
  servesApplications,
} from "@/lib/contract";

const LOGIN_FAULT = "The console cannot log in.";
type Trouble = NonNullable<Issue["trouble"]>;

export interface NodeIssue
  extends Pick<
    Issue,
    | "kind"
    | "severity"
    | "nodes"
    | "trouble"
    | "troubles"
    | "unconfirmed"
    | "isPaused"
    | "isEmptied"
    | "fault"
    | "shardOutage"
    | "serverFinding"
  > {
  readonly key: string;
}

/** The states that a failed node passes through until it votes again. */
const FAILURE_STAGES: readonly Trouble[] = ["down", "loading", "quarantined"];

/**
 * Groups the nodes that have a problem (a *trouble*) into issues, one for each trouble. The exception is the issue
 * `nodes down`, which has:
 * - the nodes in any of the `FAILURE_STAGES`, so that the issue keeps its ID while they recover
 * - if no client can reach a quorum, the troubled nodes that no client can use. The issue is then `no_quorum`.
 * - if this project's engine cannot reach a quorum, the drained nodes
 *
 * An issue is critical if it is `no_quorum`, or if the quorum has no node to spare and applications cannot lock on
 * one of the issue's nodes.
 */
export function listNodeIssues(cluster: Cluster): readonly NodeIssue[] {
  // Both `canLose` and `cluster.canLose` are the number of usable nodes beyond the quorum, and negative without a
  // quorum. `cluster.canLose` counts the nodes that this engine can use (`voting`). `canLose` also counts those that
  // only other lock libraries can use (`openToOthers`), such as drained ones.
  const { canLose } = assessAvailability(cluster);
  const hasQuorum = canLose >= 0;
  const blocksQuorum = (node: ClusterNode): boolean => !hasQuorum && !node.voting && !node.openToOthers && !node.isCopy;
  const awaited = findGuardWait(cluster)?.nodes.filter(({ recentLoss }) => recentLoss?.isEmptied) ?? [];
  const troubleOf = (node: ClusterNode): Trouble | null => findTrouble(node, awaited.includes(node));
  const byKey = new Map<string, ClusterNode[]>();
  for (const node of cluster.nodes) {
    const trouble = troubleOf(node);
    if (trouble === null) continue;
    const isPartOfOutage = blocksQuorum(node) || (trouble === "drained" && cluster.canLose < 0);
    const key = `nodes ${FAILURE_STAGES.includes(trouble) || isPartOfOutage ? "down" : trouble}`;
    byKey.getOrInsert(key, []).push(node);
  }
  return [...byKey].map(([key, members]) => {
    const troubles = NODE_TROUBLES.map((trouble) => ({
      trouble,
      nodes: members.filter((node) => troubleOf(node) === trouble).map(({ id }) => id),
    })).filter(({ nodes }) => nodes.length > 0);
    const isOutage = members.some(blocksQuorum);
    const down = members.filter((node) => troubleOf(node) === "down");
    const barred = members.filter((node) => troubleOf(node) === "quarantined");
    const [fault, otherFault] = new Set(members.map((node) => (node.isLoginRefused ? LOGIN_FAULT : node.faults[0])));
    const lacksNode = members.some((node) => !servesApplications(node, cluster));
    return {
      key,
      severity: isOutage || (canLose === 0 && lacksNode) ? "critical" : "warning",
      kind: isOutage ? "no_quorum" : "nodes",
      nodes: members.map(({ id }) => id),
      trouble: troubles[0]?.trouble ?? null,
      troubles: troubles.length > 1 ? troubles : undefined,
      unconfirmed: isOutage && describeOutageDoubt(cluster) !== undefined ? true : undefined,
      isPaused: (down.length > 0 && down.every(({ process }) => process?.state === "paused")) || undefined,
      isEmptied: (barred.length > 0 && barred.every(({ condition }) => condition !== "quarantined")) || undefined,
      fault: (key === "nodes faulty" || fault === LOGIN_FAULT) && otherFault === undefined ? fault : undefined,
      shardOutage: members.length === 1 && fault !== LOGIN_FAULT ? describeShardOutage(members[0]) : undefined,
    };
  });
}

/** The findings about the nodes' primaries and replicas that have lasted long enough to be issues. */
export function listServerIssues({ nodes }: Cluster): readonly NodeIssue[] {
  return nodes.flatMap(({ id, servers = [] }) =>
    servers.flatMap(({ servers: [primary], findings }) =>
      findings.flatMap((serverFinding): NodeIssue[] => {
        const { kind, severity, headline } = serverFinding;
        if (severity === undefined) return [];
        const key = `servers ${kind} ${id} ${primary?.address}`;
        return [{ key, kind: "nodes", severity, nodes: [id], trouble: "faulty", fault: `${headline}.`, serverFinding }];
      }),
    ),
  );
}

/**
 * The first trouble that applies to a node; null without one. Two kinds of nodes are expected not to vote, so that
 * alone is no trouble: one that is `openToOthers`, and a copy. `isCopy` is set where the nodes are one server and its
 * replicas, and another node stands for that server.
 *
 * @param isAwaited it restarted empty, and new locks wait; any other recent loss is no trouble
 */
function findTrouble(node: ClusterNode, isAwaited: boolean): Trouble | null {
  const { state, condition, voting, process, faults, openToOthers, isCopy } = node;
  if (node.isLoginRefused) return "not_voting";
  if (state === "down" || (process !== null && process.state !== "running")) return "down";
  if (state === "loading") return "loading";
  if (condition === "quarantined" || condition === "drained") return condition;
  if ((openToOthers || isCopy) && faults.length === 0) return null;
  if (!voting) return "not_voting";
  if (isAwaited) return "quarantined";
  if (state === "slow") return "slow";
  return faults.length > 0 ? "faulty" : null;
}
