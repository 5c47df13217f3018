import { type Cluster, type ListGap, mayLackLocks, nameNode, SLOW_SCAN_GAPS } from "@/lib/contract";
import type { Output } from "../command";
import type { Session } from "../session";
import { plain } from "./text";

const INCOMPLETE = "The list is incomplete: a lock that is not in it may still be held.";

export function printGaps(cluster: Cluster, output: Output, ignored: readonly ListGap[] = []): void {
  for (const { node, message } of cluster.reading.problems)
    output.note(plain(node === null ? message : `${nameNode(node, cluster)}: ${message}`));
  for (const { id, sentinelName, replicaOf, faults } of cluster.nodes) {
    // A replica that Sentinel names as the master can be read, so it has no reading problem.
    if (sentinelName && replicaOf !== undefined) for (const fault of faults) output.note(plain(`${id}: ${fault}`));
  }
  if (!mayLackLocks(cluster, ignored)) return;
  for (const { id, mirror } of cluster.nodes) {
    if (mirror.discovery)
      output.note(plain(`${id}: new locks can be listed late, because ${mirror.discovery.reason}.`));
  }
  output.note(INCOMPLETE);
}

/**
 * Says which keys could not be read.
 *
 * @param hadGaps what the list itself reported: behind a load balancer, another console may answer now
 * @returns whether there are any
 */
export async function reportGaps(session: Session, output: Output, hadGaps: boolean = false): Promise<boolean> {
  const cluster = await session.readCluster();
  // A direct command has just read every key itself.
  const ignored = session.direct === null ? [] : SLOW_SCAN_GAPS;
  printGaps(cluster, output, ignored);
  if (mayLackLocks(cluster, ignored)) return true;
  if (!hadGaps || session.direct !== null) return false;
  output.note(INCOMPLETE);
  return true;
}
