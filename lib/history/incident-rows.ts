// The table `double_holders`: the latest report of each incident.

import type { Transaction } from "kysely";
import type { DoubleHolder } from "@/lib/contract";
import { addRows, type Tables } from "@/lib/database";

/** The most by which two reports of one incident can differ in their time `at`. */
export const SAME_INCIDENT_MS = 60_000;

/** Positive if `a` is the better report of an incident: only it saw activity of the old holder, or else it is later. */
export function compareReports(a: DoubleHolder, b: DoubleHolder): number {
  const activity = Number(a.oldHolderActiveAt !== undefined) - Number(b.oldHolderActiveAt !== undefined);
  return activity || (a.updatedAt ?? 0) - (b.updatedAt ?? 0);
}

/**
 * Adds incidents, and replaces each stored report unless it is better (`compareReports`). Call `lockHolds` in the same
 * transaction first, so that consoles write in turn.
 */
export async function writeIncidents(
  transaction: Transaction<Tables>,
  rows: readonly Tables["double_holders"][],
): Promise<void> {
  await addRows(transaction, "double_holders", rows);
  for (const { cluster, id, at, incident } of rows) {
    // The time range lets the query use an index: PostgreSQL indexes only a hash of the ID.
    const stored = await transaction
      .selectFrom("double_holders")
      .select(["at", "incident"])
      .where((build) => build.and({ cluster, id }))
      .where((build) => build.between("at", at - SAME_INCIDENT_MS, at + SAME_INCIDENT_MS))
      .executeTakeFirst();
    if (stored === undefined || stored.incident === incident) continue;
    if (compareReports(JSON.parse(incident), JSON.parse(stored.incident)) < 0) continue;
    await transaction
      .updateTable("double_holders")
      .set({ at, incident })
      .where((build) => build.and({ cluster, id, at: stored.at }))
      .execute();
  }
}
