import type { Successor } from "@/lib/contract";
import type { StoredAlert } from "./state";

/** The alert that goes on about the same locks or nodes. With one, "resolved" alone would be a false all-clear. */
export function findSuccessor(ended: readonly StoredAlert[], alerts: readonly StoredAlert[]): Successor | undefined {
  const subjects = new Set(ended.flatMap(listSubjects));
  const found = alerts.find(
    (alert) =>
      alert.goneAt === null && !ended.includes(alert) && listSubjects(alert).some((subject) => subjects.has(subject)),
  );
  return found && { title: found.title, nextStep: found.nextStep, page: found.page };
}

function listSubjects({ cause, locks, nodes, scope, allResources = [] }: StoredAlert): string[] {
  const resources = [...allResources, ...(scope?.resources ?? []), ...locks.map(({ resource }) => resource)];
  if (resources.length > 0) return resources.map((resource) => `lock ${resource}`);
  if (cause === "two_holders") return [];
  return [...nodes.map((node) => `node ${node}`), ...(cause === "quarantined" ? [] : ["quorum"])];
}
