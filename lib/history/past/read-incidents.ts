import type { DoubleHolder, IncidentList } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { INCIDENTS_MAX, readDoubleHolders } from "./double-holders";
import { outagesIn } from "./outages";
import { readTimelines } from "./timelines";

/** The double holders that this console has in memory. `since` is its start, in epoch milliseconds. */
interface InMemoryIncidents {
  readonly since: number;
  list(): readonly DoubleHolder[];
}

/**
 * Everything that is known of double holders and times without a quorum, newest first.
 *
 * @param found may not be in the store yet
 * @param now epoch milliseconds
 */
export async function readIncidents(store: Store, found: InMemoryIncidents, now: number): Promise<IncidentList> {
  const { database, ownRows } = store;
  const first = await database
    .selectFrom("quorum")
    .select(({ fn }) => fn.min("at").as("at"))
    .where(ownRows())
    .executeTakeFirst();
  const range = { from: first?.at ?? found.since, to: now };
  const outages = outagesIn(await readTimelines(store, range, now))
    .slice(-INCIDENTS_MAX)
    .map((outage) => ({ ...outage, id: `outage-${outage.at}` }));
  const doubleHolders = await readDoubleHolders(store, range, found.list());
  return {
    readAt: now,
    since: Math.min(range.from, found.since),
    incidents: [...outages, ...doubleHolders].toSorted((a, b) => b.at - a.at),
  };
}
