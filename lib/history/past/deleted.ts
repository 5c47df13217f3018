// Reads and describes the periods that trimming has deleted, so that a result can say what it is missing.

import { type FamilyOf, type HoldList, maskIds } from "@/lib/contract";
import { type Deletion, joinDeletions, omitPattern, readDeletions, type Store } from "@/lib/database";
import type { Range } from "./timelines";

const SUBJECTS: Readonly<Record<Deletion["what"], string>> = {
  holds: "Holds",
  measurements: "Statistics and events",
  actions: "Audit log entries",
};
const CAUSES: Readonly<Record<Deletion["cause"], string>> = {
  age: "were deleted after the retention period (REDLOCK_RETENTION)",
  size: "were deleted to keep the database within its size limit (REDLOCK_STORE_MAX_MB)",
  unknown: "may have been deleted by an earlier version",
};

/**
 * The deletions within a range, oldest first and without their patterns. Call it after reading the rows, which may be
 * deleted meanwhile.
 */
export async function readDeleted(
  { database, owner, inheritsUntil }: Store,
  { from, to }: Range,
  isRelevant: (deletion: Deletion) => boolean = () => true,
): Promise<Deletion[]> {
  const read = async (cluster: string, end: number): Promise<Deletion[]> =>
    (await readDeletions(database, cluster))
      .filter(isRelevant)
      .map((each) => ({ ...omitPattern(each), from: Math.max(each.from, from), until: Math.min(each.until, end) }))
      .filter((each) => each.from <= each.until);
  // Such a store also reads the rows of the cluster `main` from before `inheritsUntil`, so their deletions count too.
  const inherited = inheritsUntil === null ? [] : await read("main", Math.min(to, inheritsUntil));
  return joinDeletions([...(await read(owner.cluster, to)), ...inherited]).sort((a, b) => a.from - b.from);
}

/** Whether holds of a lock may be among the deleted ones. Its family may have changed since they were stored. */
export function mayAffectLock({ pattern, isMasked }: Deletion, resource: string, familyOf: FamilyOf): boolean {
  if (pattern === undefined) return true;
  if (isMasked) return pattern === maskIds(resource);
  return familyOf(pattern) === familyOf(resource) || pattern.split("*").every((part) => resource.includes(part));
}

export function describeDeletion(
  { what, cause, from, until }: Deletion,
  period: string = `${new Date(from).toISOString()} to ${new Date(until).toISOString()}`,
): string {
  return `${SUBJECTS[what]} from ${period} ${CAUSES[cause]}.`;
}

export function toGap(deletion: Deletion): HoldList["gaps"][number] {
  return { from: deletion.from, until: deletion.until, reason: describeDeletion(deletion, "this time"), deleted: true };
}
