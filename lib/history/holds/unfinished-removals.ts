import { sql } from "kysely";
import type { HoldList } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { isLastEntry } from "../past/actions";
import type { Range } from "../past/timelines";

const LISTED_MAX = 3;
/** A console that is killed loses the holds of about this time. */
const UNSTORED_MS = 10_000;

/**
 * A gap for each of the latest force-expires and revokes of a lock that have an intent in the audit log, but no
 * outcome. The process may have been killed after it removed the lock, and before it stored the hold.
 */
export async function findUnfinishedRemovals(
  { database, ownRows }: Store,
  resource: string,
  { from, to }: Range,
): Promise<HoldList["gaps"]> {
  // A union lets both databases start from their indexes of names, instead of reading the log by time.
  const entriesOfLock = sql<number>`(
    SELECT seq FROM ${sql.table("actions")} WHERE target = ${resource}
    UNION SELECT action_seq FROM ${sql.table("action_resources")} WHERE resource = ${resource})`;
  const rows = await database
    .selectFrom("actions")
    .select(["at", "action", "person", "correlation_id"])
    .where("seq", "in", entriesOfLock)
    .where(ownRows())
    .where("action", "in", ["lock.force_expired", "lock.revoked"])
    .where("phase", "=", "intent")
    .where(isLastEntry)
    .execute();
  return rows
    .filter(({ at }) => from <= at && at <= to)
    .sort((a, b) => a.at - b.at)
    .slice(-LISTED_MAX)
    .map(({ at, action, person, correlation_id }) => ({
      from: Math.max(0, at - UNSTORED_MS),
      until: at,
      reason:
        `A ${action === "lock.revoked" ? "revoke" : "force-expire"} of this lock by ${person} has no outcome in the audit log: ` +
        "it is still running, or its process ended first. It may have removed the lock, and that hold may be missing.",
      unfinishedAction: correlation_id,
    }));
}
