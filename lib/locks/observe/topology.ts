import type { MasterStatus } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";

/** Which of the configured nodes show the same data. */
export interface Topology {
  readonly statuses: ReadonlyMap<string, MasterStatus>;
  /** Maps each node that is a replica or a second address of another listed node to that node's ID. */
  readonly originals: ReadonlyMap<string, string>;
  /** The node that stands for all, if there is only one or the others are its copies. Then no majority is involved. */
  readonly singleServer: string | null;
}

interface Member extends Pick<Master, "id" | "address" | "database"> {
  readonly status: MasterStatus;
}

export function readTopology(masters: readonly Master[]): Topology {
  const members = masters.map((master): Member => {
    const { id, address, database } = master;
    return { id, address, database, status: master.status() };
  });
  const independent: Member[] = [];
  const originals = new Map<string, string>();
  for (const member of members.toSorted((a, b) => rank(a) - rank(b))) {
    const original = independent.find((other) => isCopy(member, other));
    if (original === undefined) independent.push(member);
    else originals.set(member.id, original.id);
  }
  const [first] = independent;
  return {
    statuses: new Map(members.map(({ id, status }) => [id, status])),
    originals,
    singleServer: first !== undefined && independent.length === 1 && !first.status.isCluster ? first.id : null,
  };
}

/**
 * Sorts the likely originals first: primaries (0, or 1 if down), nodes of unknown role (1.5), and replicas (2, or 3 if
 * down or cut off from their primary).
 */
function rank({ status: { replica, state, role } }: Member): number {
  // A node that has never responded may be the replica of a listed primary, or the primary of a listed replica.
  if (role === null && state === "down") return 1.5;
  return (replica ? 2 : 0) + (state === "down" || replica?.isLinked === false ? 1 : 0);
}

function isCopy({ status, database, address }: Member, original: Member): boolean {
  if (database !== original.database) return false;
  if (status.runId !== null && status.runId === original.status.runId) return true;
  if (status.replica?.primary === original.address) return true;
  if (status.role === null && status.state === "down") return hasReplicaAt(original, address);
  // Only a replica or a node that is down counts as a copy because of its replication ID. A former primary that still
  // responds accepts writes of its own.
  if (!status.replicationId || (!status.replica && status.state !== "down")) return false;
  const { replicationId, formerReplicationId } = original.status;
  return status.replicationId === replicationId || status.replicationId === formerReplicationId;
}

function hasReplicaAt(primary: Member, address: string): boolean {
  const loopback = /^(localhost|127\.0\.0\.1|\[::1\]):/;
  // On another host, a loopback address names another server.
  if (loopback.test(address) && !loopback.test(primary.address)) return false;
  const wanted = address.replace(loopback, ":");
  return primary.status.replicaAddresses?.some((replica) => replica.replace(loopback, ":") === wanted) ?? false;
}
