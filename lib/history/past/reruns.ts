import { sql } from "kysely";
import { type FamilyOf, lockIdsOf, type Rerun } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { decodeHold } from "../holds/hold-rows";
import { INCIDENTS_MAX } from "./double-holders";
import type { Range } from "./timelines";

/** The latest reruns in a range, newest first. A rerun is a job that began again after its first hold had expired. */
export async function readReruns(
  store: Store,
  { from, to }: Range,
  familyOf: FamilyOf,
  onLimit?: () => void,
): Promise<Rerun[]> {
  const rows = await store.database
    .selectFrom("holds")
    .selectAll()
    .where(store.ownRows("started_at"))
    // The partial index is used only with its own condition, word for word.
    .where(sql<boolean>`details LIKE '%"rerunAfterMs":%'`)
    .where((build) => build.between("started_at", from, to))
    .orderBy("started_at", "desc")
    .limit(INCIDENTS_MAX)
    .execute();
  if (rows.length === INCIDENTS_MAX) onLimit?.();
  return rows.map((row) => {
    const { resource, startedAt: at, rerunAfterMs } = decodeHold(row);
    return {
      id: `rerun-${at}-${row.resource_hash}`,
      kind: "rerun",
      at,
      expiredAt: at - (rerunAfterMs ?? 0),
      lock: { ...lockIdsOf(resource), resource },
      family: familyOf(resource),
    };
  });
}
