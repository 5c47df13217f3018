// Who may learn what about keys that are not locks. Their names can be session IDs or tokens, and the fingerprint of a short value reveals it.

import { hasDataWord } from "@/lib/masters/layouts";
import type { LockState } from "./answers";
import type { Cluster } from "./cluster-answer";
import { hasRole, mayChange, type Rights } from "./person";

export type Reader = Pick<Rights, "role" | "patterns">;

/** The permission of the key search. */
export function maySeeKey(reader: Reader, resource: string): boolean {
  return hasRole(reader, "operator") && mayChange(reader, resource);
}

export function maySeeEveryKey(reader: Reader): boolean {
  return hasRole(reader, "operator") && reader.patterns === null;
}

/** Everybody sees a listed lock, unless it is unconfirmed and named like application data. */
export function maySeeLock(reader: Reader, lock: Pick<LockState, "resource" | "certainty">): boolean {
  return lock.certainty === "confirmed" || !hasDataWord(lock.resource) || maySeeKey(reader, lock.resource);
}

/** For viewers without the arguments of redis-cli, which name the Redis user and certificate files. */
export function clusterFor(reader: Reader, cluster: Cluster): Cluster {
  if (hasRole(reader, "operator") || !cluster.nodes.some(({ cliArguments }) => cliArguments)) return cluster;
  return { ...cluster, nodes: cluster.nodes.map(({ cliArguments: _, ...node }) => node) };
}
