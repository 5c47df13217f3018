// Explains what keeps a client from acquiring a lock now. A node can have two *obstacles*: its own state, such as a
// quarantine, and the lock's key or fair queue (the waiters of a fair lock, who go first). In an obstacle, `canAcquire`
// is null if that is unknown, and `freeInMs` is null if the obstacle has no known end.

import type { LockDetail, LockState, Reading } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import type { MasterStatus } from "@/lib/engine/redis";
import { describeFairQueue } from "../../diagnose/assess/phrases";
import type { FairQueue } from "../../diagnose/waits/fair-queues";
import { measureGuardWaitMs } from "../../observe/guard-wait";
import type { Topology } from "../../observe/topology";

type Obstacle = Omit<LockDetail["obstacles"][number], "node">;

/** The fields of a node's status that decide whether it would grant a lock. */
export type NodeState = Pick<
  MasterStatus,
  | "state"
  | "holdsBackScripts"
  | "condition"
  | "role"
  | "quarantinedForMs"
  | "quarantineReason"
  | "refusesGrants"
  | "faults"
>;

const FREE: Obstacle = { canAcquire: true, reason: "No key.", freeInMs: 0 };

/**
 * Per node: whether an acquire could be granted there now, and if not, why and for how long.
 *
 * @param isData the key looks like application data, so the text does not name a holder
 */
export function obstaclesOf(
  lock: LockState,
  stateOf: (node: string) => NodeState | undefined,
  queues: readonly FairQueue[] = [],
  isData = false,
): LockDetail["obstacles"] {
  return lock.nodes.map((reading) => {
    const own = findNodeObstacle(reading, stateOf(reading.node));
    const queue = queues.find(({ node }) => node === reading.node);
    const ofKey = queue === undefined ? toKeyObstacle(reading, isData) : toQueueObstacle(queue);
    return { node: reading.node, ...(own === null ? ofKey : combineObstacles(own, ofKey)) };
  });
}

/** When a majority of nodes could grant the lock, if nothing else happens. */
export function nextChanceOf(obstacles: LockDetail["obstacles"], queue?: FairQueue): LockDetail["nextChance"] {
  // A fair queue decides alone: its clients may lock on that one server, so other free nodes do not help them.
  const queued = obstacles.find(({ node }) => node === queue?.node);
  if (queued !== undefined) return { inMs: queued.freeInMs, text: queued.reason };
  const n = obstacles.length;
  const [only] = obstacles;
  if (n === 1 && only !== undefined) {
    return { inMs: only.freeInMs, text: only.canAcquire ? "No key with this name on the server." : only.reason };
  }
  const quorum = quorumOf(n);
  const times = obstacles.map(({ freeInMs }) => freeInMs ?? Number.POSITIVE_INFINITY).sort((a, b) => a - b);
  const inMs = times[quorum - 1] ?? Number.POSITIVE_INFINITY;
  const now = times.filter((time) => time === 0).length;
  const text = `Available on ${now > 0 && now < quorum ? "only " : ""}${now} of ${n} nodes, ${quorum} needed.`;
  if (Number.isFinite(inMs)) return { inMs, text };
  const stuck = obstacles.filter(({ freeInMs }) => freeInMs === null).map(({ node }) => node);
  return { inMs: null, text: `${text} Wait time unknown on ${stuck.join(", ")}.` };
}

/** Adds the wait of engine clients after a loss of keys. It is no obstacle, since other clients do not wait. */
export function noteGuardWait(chance: LockDetail["nextChance"], topology: Topology): LockDetail["nextChance"] {
  if (measureGuardWaitMs(topology) === 0) return chance;
  return { ...chance, text: `${chance.text} After a loss of keys, engine clients wait for up to 30s.` };
}

/** Whether so many nodes refuse the writes of every client that no quorum is left. */
export function areWritesRefused({ statuses, singleServer }: Topology): boolean {
  const deciding = [...statuses].flatMap(([node, status]) => (node === (singleServer ?? node) ? status : []));
  return deciding.filter(({ refusesWrites }) => !refusesWrites).length < quorumOf(deciding.length);
}

/** Why the node would refuse any lock, whatever its key; null if there is no such reason. */
function findNodeObstacle({ quarantined }: Reading, node: NodeState | undefined): Obstacle | null {
  const barred = (reason: string, freeInMs: number | null = null): Obstacle => ({
    canAcquire: false,
    reason,
    freeInMs,
  });
  if (quarantined) {
    const forMs = node?.quarantinedForMs ?? 0;
    const why = node?.quarantineReason ?? "it restarted and may have lost locks";
    return barred(`Quarantined by the restart guard: ${why}.`, forMs > 0 ? Math.round(forMs) : null);
  }
  if (node?.holdsBackScripts) return barred(node.faults.join(" "));
  // A node that is down has no reading, which `toKeyObstacle` already reports.
  if (node === undefined || node.state === "down") return null;
  if (node.state === "loading") return barred("Loading its dataset: cannot grant locks yet.");
  if (node.condition === "unsafe" || node.condition === "config_mismatch" || node.condition === "clock") {
    return barred(
      `${node.role === "replica" ? "Replica. " : ""}The console cannot acquire on this node: ${node.faults.join(" ")}`,
    );
  }
  if (node.refusesGrants !== null) return barred(`Would refuse: ${node.refusesGrants}.`);
  return null;
}

function toQueueObstacle(queue: FairQueue): Obstacle {
  return { canAcquire: false, reason: describeFairQueue(queue), freeInMs: queue.clearsInMs };
}

function toKeyObstacle(reading: Reading, isData: boolean): Obstacle {
  // The remaining time goes in `freeInMs`, since a number in the text would be wrong a second later.
  const end = reading.remainingMs === null ? " (no TTL)" : "";
  switch (reading.reading) {
    case "free":
      return FREE;
    case "unknown":
      return {
        canAcquire: null,
        reason: `Not read (${reading.reason ?? "no response"}).`,
        freeInMs: null,
      };
    case "token":
      return {
        canAcquire: false,
        reason: `${isData ? "Holds data" : `Has a key with token hash ${reading.fingerprint}`}${end}.`,
        freeInMs: reading.remainingMs,
      };
    case "foreign":
      return {
        canAcquire: false,
        reason: `Holds ${reading.reason ?? "a non-lock key"}${end}.`,
        freeInMs: reading.remainingMs,
      };
    default:
      return reading.reading satisfies never;
  }
}

/** Two obstacles on one node: it grants once both are gone. */
function combineObstacles(own: Obstacle, ofKey: Obstacle): Obstacle {
  if (ofKey.canAcquire === true) return own;
  const { freeInMs: first } = own;
  const { freeInMs: second } = ofKey;
  const freeInMs = first === null || second === null ? null : Math.max(first, second);
  return { canAcquire: false, reason: `${own.reason} ${ofKey.reason}`, freeInMs };
}
