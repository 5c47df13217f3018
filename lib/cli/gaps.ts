import type { Cluster } from "@/lib/contract";
import type { Output } from "./command";
import type { Session } from "./session";
import { plain } from "./text";

/** The nodes on which a running console may not have found a new lock yet. A direct session has just read every key itself. */
function listLateNodes({ nodes }: Cluster, { direct }: Session): Cluster["nodes"] {
  return direct === null ? nodes.filter(({ mirror }) => mirror.discovery !== undefined) : [];
}

/** Whether a list may lack locks. */
export function hasGaps(cluster: Cluster, session: Session): boolean {
  return !cluster.reading.complete || listLateNodes(cluster, session).length > 0;
}

export function printGaps(cluster: Cluster, session: Session, output: Output): void {
  for (const { node, message } of cluster.reading.problems)
    output.note(plain(node === null ? message : `${node}: ${message}`));
  for (const { id, sentinelName, replicaOf, faults } of cluster.nodes) {
    // A replica that Sentinel names as the master can be read, so it has no reading problem.
    if (sentinelName && replicaOf !== undefined) for (const fault of faults) output.note(plain(`${id}: ${fault}`));
  }
  for (const { id, mirror } of listLateNodes(cluster, session))
    output.note(plain(`${id}: new locks can be listed late, because ${mirror.discovery?.reason}.`));
  if (hasGaps(cluster, session)) output.note("The list is incomplete: a lock that is not in it may still be held.");
}

/** Says which keys could not be read. @returns whether there are any */
export async function reportGaps(session: Session, output: Output): Promise<boolean> {
  const cluster = await session.readCluster();
  printGaps(cluster, session, output);
  return hasGaps(cluster, session);
}
