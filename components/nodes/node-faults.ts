import { append, type ClusterNode, isRejection } from "@/lib/contract";

/** Each text once, with the nodes that have it. */
export function groupByFault(
  nodes: readonly ClusterNode[],
): readonly (readonly [fault: string, nodes: readonly ClusterNode[]])[] {
  const groups = new Map<string, ClusterNode[]>();
  for (const node of nodes) for (const fault of node.faults) append(groups, fault, node);
  return [...groups];
}

/**
 * A fault's cause, without its error code and its next step. For example, "Connection refused (ECONNREFUSED): correct
 * its address." becomes "Connection refused". Keep the whole text one click away.
 */
export function shortenFault(fault: string): string {
  const [sentence = fault] = fault.split(/\.(?: |$)/);
  return sentence.replace(/: [^:]*$/, "").replace(/ \([A-Z_]+\)$/, "");
}

/** Whether the process of an embedded node has exited. */
export function hasEnded({ state }: NonNullable<ClusterNode["process"]>): boolean {
  return state === "stopped" || state === "killed" || state === "dead";
}

/** False for a node that runs but rejects the console, as with an expired certificate or a changed password. */
export function mayHaveStopped(node: ClusterNode): boolean {
  return node.state === "down" && ((node.process !== null && hasEnded(node.process)) || !isRejection(node));
}
