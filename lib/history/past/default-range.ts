import type { Store } from "@/lib/database";

const WINDOW_MS = 8 * 60 * 60 * 1000;
/** With less recent data than this, the console has just started, and what came before matters more. */
const RECENT_MS_MIN = 10 * 60 * 1000;

/**
 * The default start of the History page: the first data of the last 8 hours. Just after a long pause, it is the first
 * data of the 8 hours before that pause. Null without data.
 */
export async function findDefaultStart(store: Store, now: number): Promise<number | null> {
  const recent = await findFirstData(store, now - WINDOW_MS);
  if (recent !== null && now - recent >= RECENT_MS_MIN) return recent;
  const earlier = await findLastData(store, now - WINDOW_MS);
  return earlier === null ? recent : findFirstData(store, earlier - WINDOW_MS);
}

async function findFirstData({ database, ownRows }: Store, from: number): Promise<number | null> {
  const runs = database.selectFrom("runs").select("since as at").where(ownRows("since"));
  const actions = database.selectFrom("actions").select("at").where(ownRows());
  const rows = [
    ...(await runs.where("until", ">=", from).orderBy("since").limit(1).execute()),
    ...(await actions.where("at", ">=", from).orderBy("at").limit(1).execute()),
  ];
  return rows.length === 0 ? null : Math.max(from, Math.min(...rows.map(({ at }) => at)));
}

async function findLastData({ database, ownRows }: Store, before: number): Promise<number | null> {
  const runs = database.selectFrom("runs").select("until as at").where(ownRows("since"));
  const actions = database.selectFrom("actions").select("at").where(ownRows());
  const rows = [
    ...(await runs.where("until", "<", before).orderBy("until", "desc").limit(1).execute()),
    ...(await actions.where("at", "<", before).orderBy("at", "desc").limit(1).execute()),
  ];
  return rows.length === 0 ? null : Math.max(...rows.map(({ at }) => at));
}
