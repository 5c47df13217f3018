import { addPathId, type DoubleHolder } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { compareReports, SAME_INCIDENT_MS } from "../incident-rows";
import { groupReports } from "./group-reports";
import type { Range } from "./timelines";

/** The most incidents that are returned. The limit applies separately to each kind, such as overlaps and reruns. */
export const INCIDENTS_MAX = 200;

/** Locks that two clients held at the same time, newest first, each by its best report. @param recent what this process has in memory */
export async function readDoubleHolders(
  { database, owner, ownRows }: Store,
  { from, to, resource }: Range & { readonly resource?: string },
  recent: readonly DoubleHolder[] = [],
  onLimit?: () => void,
): Promise<readonly DoubleHolder[]> {
  const rows = await database
    .selectFrom("double_holders")
    .select(["console", "incident"])
    .where(ownRows())
    .where((build) => build.and(resource === undefined ? {} : { resource }))
    .where("at", ">=", from)
    .where("at", "<=", to)
    .orderBy("at", "desc")
    .limit(INCIDENTS_MAX)
    .execute();
  if (rows.length === INCIDENTS_MAX) onLimit?.();
  const reports = [
    ...recent.slice(0, INCIDENTS_MAX).map((event) => ({ console: owner.console, event })),
    ...rows.map(({ console, incident }) => ({ console, event: JSON.parse(incident) as DoubleHolder })),
  ];
  return groupReports(reports, { isAlike, isDistinct })
    .map((group) => group.map(({ event }) => event).reduce((a, b) => (compareReports(b, a) > 0 ? b : a)))
    .sort((a, b) => b.at - a.at)
    .slice(0, INCIDENTS_MAX)
    .map(addPathId);
}

function isAlike(a: DoubleHolder, b: DoubleHolder): boolean {
  return (
    a.lock.id === b.lock.id &&
    a.first.fingerprint === b.first.fingerprint &&
    a.second.fingerprint === b.second.fingerprint &&
    Math.abs(a.at - b.at) <= SAME_INCIDENT_MS
  );
}

/**
 * Whether two reports of one console are about different incidents. IDs decide that only if a report has `updatedAt`:
 * versions without it gave each report of an incident its own ID.
 */
function isDistinct(a: DoubleHolder, b: DoubleHolder): boolean {
  return a.id !== b.id && (a.updatedAt ?? b.updatedAt) !== undefined;
}
