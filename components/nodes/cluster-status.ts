import {
  assessAvailability,
  type Cluster,
  countOf,
  describeOtherClients,
  describeOutageDoubt,
  findGuardWait,
  isLockedOut,
} from "@/lib/contract";
import { nodeLook } from "./node-looks";

/** Summary of all nodes. */
export interface ClusterStatus {
  /** fragile: the next failure stops it. waiting: for a restart guard. unknown: only other clients may lock. */
  readonly locking: "works" | "fragile" | "waiting" | "stopped" | "unknown";
  /** risk: locking works, but nodes are missing; bad: the next failure stops it, or it has stopped. */
  readonly tone: "ok" | "risk" | "bad";
  readonly title: string;
  readonly meaning: string;
}

/** Whether locks can be acquired, and how many more nodes may fail. */
export function clusterStatus(cluster: Cluster): ClusterStatus {
  const { n, quorum, available, canLose } = assessAvailability(cluster);
  const { voting, nodes } = cluster;
  const needed = `${quorum} needed`;
  const single = nodes.some(({ shards }) => shards !== undefined) ? "Redis Cluster" : "Node";
  const doubt = describeOutageDoubt(cluster);
  const title = isLockedOut(cluster) ? "Login refused" : "Possible outage";
  if (doubt !== undefined) return { locking: "unknown", tone: "bad", title, meaning: doubt };
  if (canLose < 0) {
    return {
      locking: "stopped",
      tone: "bad",
      title: n === 1 ? `${single} unavailable` : "No quorum: locks cannot be acquired or extended",
      meaning:
        n === 1
          ? "Locks cannot be acquired or extended."
          : `${available} of ${n} nodes available, ${needed}. Restore at least ${-canLose}.`,
    };
  }
  if (n === 1 && nodes.some(({ shards }) => shards?.some(({ problem }) => problem !== null))) {
    return {
      locking: "unknown",
      tone: "risk",
      title: "Redis Cluster partly unreadable",
      meaning: "Locks on unreadable shards are unknown.",
    };
  }
  const votes = `${voting} of ${n} nodes voting, ${needed}`;
  if (cluster.canLose < 0) {
    if (available === n && nodes.every((node) => node.isCopy || nodeLook(node).tone === "ok")) {
      return {
        locking: "works",
        tone: "ok",
        title: n === 1 ? `${single} up` : `${n} of ${n} nodes up`,
        meaning: describeOtherClients(cluster, "Available to applications."),
      };
    }
    // A quarantine or drain stops every client with the full restart guard, not only this console.
    const guarded = nodes.filter(
      ({ openToOthers, condition }) => openToOthers && (condition === "quarantined" || condition === "drained"),
    );
    const others =
      guarded.length > canLose
        ? "Only clients without the full restart guard may still acquire locks."
        : describeOtherClients(cluster);
    return {
      locking: "unknown",
      tone: "risk",
      title: "This console cannot acquire or extend locks",
      meaning: `${n === 1 ? `${single} up` : votes}. ${others}`,
    };
  }
  // A node that is down matters more than a wait, which ends by itself.
  if (voting === n && findGuardWait(cluster) !== undefined) {
    const meaning = "Holders can reclaim their locks meanwhile. Other libraries do not wait.";
    return { locking: "waiting", tone: "risk", title: "New locks wait", meaning };
  }
  if (n === 1)
    return { locking: "works", tone: "ok", title: `${single} up`, meaning: "The console can acquire locks." };
  if (voting === n) {
    return {
      locking: "works",
      tone: "ok",
      title: `${n} of ${n} nodes voting`,
      meaning: `Quorum: ${quorum}. ${describeTolerance(canLose, cluster)}`,
    };
  }
  if (canLose === 0) {
    return {
      locking: "fragile",
      tone: "bad",
      title: "Quorum at risk",
      meaning: `${votes}. One more failure stops locking.`,
    };
  }
  const missing = n - voting;
  return {
    locking: "works",
    tone: "risk",
    title: `Degraded: ${countOf(missing, "node")} not voting`,
    meaning:
      cluster.canLose === 0
        ? `${votes}. If one more fails, this console cannot acquire locks.`
        : `${votes}. ${describeTolerance(cluster.canLose, cluster)}`,
  };
}

/** Why Acquire is disabled although the nodes are available; null if it is not. */
export function findAcquireBar(cluster: Cluster): string | null {
  // An outage is the page's headline already, and an acquire can wait for the end of a quarantine.
  const mayWait = cluster.nodes.some(({ quarantinedForMs }) => quarantinedForMs > 0);
  const isBarred = cluster.canLose < 0 && !mayWait && clusterStatus(cluster).locking !== "stopped";
  return isBarred ? "too few nodes grant locks to this console: see Nodes" : null;
}

function describeTolerance(canLose: number, { nodes }: Cluster): string {
  if (canLose === 0) return "One failure stops locking.";
  // A node that is back may lack the keys of the locks that are held.
  const isQualified = nodes.some(({ state, faults }) => state === "up" && faults.length > 0);
  return `Tolerates ${countOf(canLose, "failure")}${isQualified ? " for new locks; held locks may tolerate fewer" : ""}.`;
}
