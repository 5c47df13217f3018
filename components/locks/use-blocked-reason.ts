import type { Role } from "@/lib/contract";
import { useCluster, useForbiddenReason } from "@/lib/web";

/**
 * Why actions are disabled: the console is read-only, the person may not do them, or the data is out of date. Null if they are not.
 *
 * @param resource the lock that would be changed; null for what concerns every lock
 */
export function useBlockedReason(resource?: string | null, needed: Role = "operator"): string | null {
  const cluster = useCluster();
  const forbidden = useForbiddenReason(needed, resource);
  if (cluster.kind !== "ready") return forbidden;
  if (cluster.data.readOnly) return "this console is read-only";
  return forbidden ?? (cluster.staleBecause === null ? null : `stale data: ${cluster.staleBecause}`);
}
