import type { MasterStatus } from "../master";
import type { Facts } from "./facts";

/** Before this version of Redis `min-replicas-to-write` does not apply to writes in scripts, which grant the locks. */
const CHECKED_IN_SCRIPTS_SINCE = 7;

/** Why the server refuses writes now, with the next step for the operator; null when no reason is known. */
export function writeRefusal(facts: Facts): string | null {
  const { writesWaitFor } = facts;
  if (isOutOfMemory(facts)) return "out of memory: raise maxmemory, or delete data that you can spare, but no locks";
  const pause = writesWaitFor === null ? null : `writes are paused (${writesWaitFor}): wait for the pause to end`;
  return deletionRefusal(facts) ?? pause;
}

/** As `writeRefusal`, for DEL in a script. A server without free memory allows it, and a pause only delays it. */
export function deletionRefusal(facts: Facts): string | null {
  const { replicasNeeded, replicasInTime } = facts;
  if (facts.isAppendFailing) {
    return "it could not write its append-only file and refuses writes: free disk space, or check its log";
  }
  if (facts.isSnapshotFailing && facts.stopsWithoutSnapshot === true) {
    return "its last snapshot failed, so it refuses writes (stop-writes-on-bgsave-error yes): free disk space, or check its log";
  }
  // INFO has this number only while the setting is on, so at least one replica is needed.
  if (replicasInTime !== null && replicasInTime < (replicasNeeded ?? 1) && checksReplicasInScripts(facts)) {
    const needed = replicasNeeded === null ? "is set" : `is ${replicasNeeded}`;
    return `min-replicas-to-write ${needed} and ${replicasInTime} ${replicasInTime === 1 ? "replica is" : "replicas are"} in sync, so it refuses writes: its replicas are down, or it is cut off and one of them was promoted. Check their ROLE, and restore replication. Lowering the setting on a cut-off master lets two clients hold one lock`;
  }
  return null;
}

/** A full cache hovers around its limit, and accepts writes as long as it can evict. */
function isOutOfMemory({ memoryMax, memoryUsed, hasEvictableKeys }: Facts): boolean {
  return !hasEvictableKeys && (memoryMax ?? 0) > 0 && (memoryUsed ?? 0) > (memoryMax ?? 0);
}

function checksReplicasInScripts({ version }: Facts): boolean {
  return version === null || version.startsWith("valkey") || Number.parseInt(version, 10) >= CHECKED_IN_SCRIPTS_SINCE;
}

/**
 * What cannot be known of a server, as with managed ones that lack CONFIG or parts of INFO.
 *
 * @param configRefusal the server's error for CONFIG GET
 */
export function unknownsOf(facts: Facts, configRefusal: string | null): Pick<MasterStatus, "unknown" | "notes"> {
  const notes: string[] = [];
  if (configRefusal !== null) {
    notes.push(
      `Persistence unknown (CONFIG GET: ${configRefusal}), so the restart guard quarantines it after every restart. Grant its user +config|get if your provider allows it.`,
    );
  }
  const isRead = facts.refusal === null && facts.role !== null;
  if (isRead && facts.runId === null) {
    notes.push(
      "INFO has no run_id, so restarts are not detected: use other servers if locks must survive restarts (docs/maintenance.md).",
    );
  }
  if (isRead && facts.evictionPolicy === null) {
    notes.push(
      "INFO has no maxmemory_policy, so the eviction risk is unknown: check it in your provider's settings. Only noeviction keeps every lock, and it makes writes of any data fail when memory is full.",
    );
  }
  return { unknown: unknownRefusal(facts), notes };
}

/** Which permission the user needs so that it can be known whether the server refuses writes, a sentence; null when it is known. */
function unknownRefusal({
  isSnapshotFailing,
  stopsWithoutSnapshot,
}: Pick<Facts, "isSnapshotFailing" | "stopsWithoutSnapshot">): string | null {
  if (!isSnapshotFailing || stopsWithoutSnapshot !== null) return null;
  return "Its last snapshot failed, so it may be refusing writes: grant the user +config|get to check.";
}
