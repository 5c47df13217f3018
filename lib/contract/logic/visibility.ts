// Who may learn what about keys that are not locks. Their names can be session IDs or tokens, and the fingerprint of a short value reveals it.

import { hasDataWord, hasJobArguments } from "@/lib/masters/layouts";
import { hasRole, mayChange, mayUse, type Person, type Rights } from "../schemas/access/person";
import type { Cluster } from "../schemas/cluster/cluster-answer";
import type { AuditEntry, LockState } from "../schemas/locks/answers";

export type Reader = Pick<Rights, "role" | "patterns">;

/** Equal for readers who may see the same. */
export function encodePermissions({ role, patterns }: Reader): string {
  return JSON.stringify([role, patterns]);
}

/** The permission for any key under this name, and for the readable part of its value. */
export function maySeeKey(reader: Reader, resource: string): boolean {
  return hasRole(reader, "operator") && mayChange(reader, resource);
}

export function maySeeEveryKey(reader: Reader): boolean {
  return hasRole(reader, "operator") && reader.patterns === null;
}

/** `data`: a rule says that the key is not a lock, or nothing suggests that it is one. */
export type KeyStanding = LockState["certainty"] | "data";

/**
 * The rule for a key's name, fingerprint and past, on every route except the audit log. Everybody sees a confirmed lock, and a possible one that
 * is not named like application data or after a job's arguments. Any other key needs `maySeeKey`.
 */
export function maySeeLock(
  reader: Reader,
  { resource, certainty }: { readonly resource: string; readonly certainty: KeyStanding },
): boolean {
  return (
    certainty === "confirmed" ||
    (certainty === "possible" && !hasDataWord(resource) && !hasJobArguments(resource)) ||
    maySeeKey(reader, resource)
  );
}

/** `maySeeLock` for one reader, by what is known of each name now. */
export type KeyFilter = (resource: string) => boolean;

export const EVERY_KEY: KeyFilter = () => true;

/** For viewers without the arguments of redis-cli, which name the Redis user and certificate files. */
export function clusterFor(reader: Reader, cluster: Cluster): Cluster {
  if (hasRole(reader, "operator") || !cluster.nodes.some(({ cliArguments }) => cliArguments)) return cluster;
  return { ...cluster, nodes: cluster.nodes.map(({ cliArguments: _, ...node }) => node) };
}

/** The embedded nodes' audit log has the changes to every connection, whose addresses are only for those who may use it. */
export function auditEntryFor(person: Pick<Person, "clusters">, entry: AuditEntry): AuditEntry {
  return entry.action.startsWith("connection.") && !mayUse(person, entry.target) ? { ...entry, details: {} } : entry;
}
