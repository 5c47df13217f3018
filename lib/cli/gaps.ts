import type { Cluster } from "@/lib/contract";
import type { Output } from "./command";
import type { Session } from "./session";
import { plain } from "./text";

/** The nodes on which a new lock may not have been found yet. */
export function listLateNodes({ nodes }: Cluster): Cluster["nodes"] {
  return nodes.filter(({ mirror }) => mirror.discovery !== undefined);
}

/** Whether a list may lack locks. */
export function hasGaps(cluster: Cluster, late: Cluster["nodes"]): boolean {
  return !cluster.reading.complete || late.length > 0;
}

export function printGaps(cluster: Cluster, late: Cluster["nodes"], output: Output): void {
  for (const { node, message } of cluster.reading.problems)
    output.note(plain(node === null ? message : `${node}: ${message}`));
  for (const { id, sentinelName, replicaOf, faults } of cluster.nodes) {
    // A replica that Sentinel names as the master can be read, so it has no reading problem.
    if (sentinelName && replicaOf !== undefined) for (const fault of faults) output.note(plain(`${id}: ${fault}`));
  }
  for (const { id, mirror } of late)
    output.note(plain(`${id}: new locks can be listed late, because ${mirror.discovery?.reason}.`));
  if (hasGaps(cluster, late)) output.note("The list is incomplete: a lock that is not in it may still be held.");
}

/** Says which keys could not be read. @returns whether there are any */
export async function reportGaps(session: Session, output: Output): Promise<boolean> {
  const cluster = await session.readCluster();
  // A direct command has just read every key itself.
  const late = session.direct === null ? listLateNodes(cluster) : [];
  printGaps(cluster, late, output);
  return hasGaps(cluster, late);
}
