import type { Cluster, Scan } from "@/lib/contract";

/** A held lock has its key on a quorum, so it can be missing from the list only if that many nodes were not read in full. */
export function isQuorumUnread(nodes: readonly Pick<Scan["nodes"][number], "state" | "problem">[]): boolean {
  return nodes.filter(({ state, problem }) => state !== "complete" || problem != null).length > nodes.length / 2;
}

/** False if all was read, except for an unreachable minority. */
export function mayMissHeldLocks({ reading: { complete, problems }, nodes }: Cluster): boolean {
  const isOnlyUnreachable = problems.length > 0 && problems.every(({ kind }) => kind === "unreachable");
  return !complete && (!isOnlyUnreachable || isQuorumUnread(nodes.map(({ mirror }) => mirror)));
}
