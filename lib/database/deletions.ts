// What trimming has deleted, as one row of `store_values` for each cluster.

import type { Transaction } from "kysely";
import type { StoreDatabase } from "./database";
import type { Tables } from "./tables";
import { lockValue, readValue, writeValue } from "./values";

/** A period from which rows were deleted. Others of that period may remain. This is a stored format. */
export interface Deletion {
  /** `measurements` are statistics, events and the states of nodes. */
  readonly what: "holds" | "measurements" | "actions";
  /** `unknown`: inferred from the rows that an earlier version left. */
  readonly cause: "age" | "size" | "unknown";
  readonly from: number;
  readonly until: number;
  /** Only holds that were stored with this pattern. It can be a hidden name. */
  readonly pattern?: string | undefined;
  /** The pattern is `maskIds` of each deleted name, so no other name is affected, whatever is learned later. */
  readonly isMasked?: boolean | undefined;
}

/** Older deletions lose their pattern, and then apply to every name. */
const WITH_PATTERN_MAX = 1000;
const MINUTE_MS = 60_000;

export async function readDeletions(database: StoreDatabase, cluster: string): Promise<Deletion[]> {
  return JSON.parse((await readValue(database, `deleted ${cluster}`)) ?? "null") ?? inferDeletions(database, cluster);
}

/** Call it before deleting anything: afterward, the remaining rows no longer show what an earlier version deleted. */
export async function lockDeletions(transaction: Transaction<Tables>, cluster: string): Promise<Deletion[]> {
  const name = `deleted ${cluster}`;
  const stored: Deletion[] | null = JSON.parse(await lockValue(transaction, name));
  if (stored !== null) return stored;
  const inferred = await inferDeletions(transaction, cluster);
  await writeValue(transaction, { name, value: JSON.stringify(inferred) });
  return inferred;
}

/** Call it in the transaction that deletes, so that no reader misses both the rows and their record. */
export async function addDeletions(
  transaction: Transaction<Tables>,
  cluster: string,
  added: readonly Deletion[],
): Promise<void> {
  if (added.length === 0) return;
  const all = joinDeletions([...(await lockDeletions(transaction, cluster)), ...added])
    .sort((a, b) => b.until - a.until)
    .map((each, index) => (index < WITH_PATTERN_MAX ? each : omitPattern(each)));
  await writeValue(transaction, { name: `deleted ${cluster}`, value: JSON.stringify(joinDeletions(all)) });
}

export function omitPattern({ what, cause, from, until }: Deletion): Deletion {
  return { what, cause, from, until };
}

/** Joins those that differ only in their period. */
export function joinDeletions(all: readonly Deletion[]): Deletion[] {
  const groups = Map.groupBy(all, ({ what, cause, pattern, isMasked }) =>
    JSON.stringify([what, cause, pattern, isMasked]),
  );
  return [...groups.values()].map((group) => ({
    ...group[0],
    from: group.reduce((first, { from }) => Math.min(first, from), Number.POSITIVE_INFINITY),
    until: group.reduce((last, { until }) => Math.max(last, until), 0),
  }));
}

/** Versions before 0.7 kept no record. They deleted the oldest rows first: holds before statistics, and runs last. */
async function inferDeletions(database: StoreDatabase, cluster: string): Promise<Deletion[]> {
  const runs = await database
    .selectFrom("runs")
    .select(({ fn }) => [fn.min<number | null>("since").as("since"), fn.max<number | null>("until").as("until")])
    .where("cluster", "=", cluster)
    // Migration 0003 wrote 0 for an unknown start.
    .where("since", ">", 0)
    .executeTakeFirstOrThrow();
  if (runs.since === null || runs.until === null) return [];
  const holds = database.selectFrom("holds").select("until").where("cluster", "=", cluster);
  const keptFrom = (await holds.orderBy("until").limit(1).executeTakeFirst())?.until ?? runs.until;
  const counts = database.selectFrom("lock_counts").select("at").where("cluster", "=", cluster);
  const firstCount = await counts.orderBy("at").limit(1).executeTakeFirst();
  const ofHolds: Deletion = { what: "holds", cause: "unknown", from: runs.since, until: keptFrom };
  if (firstCount !== undefined && firstCount.at > runs.since + 10 * MINUTE_MS)
    return [ofHolds, { ...ofHolds, what: "measurements", until: firstCount.at }];
  for (const step of [10 * MINUTE_MS, MINUTE_MS]) {
    const counted = await database
      .selectFrom("hold_stats")
      .select("at")
      .where((build) => build.and({ cluster, step }))
      .where("at", "<=", keptFrom - step)
      .where("pattern", "!=", "")
      .where("figures", "not like", '%"holds":0,%')
      .orderBy("at")
      .limit(1)
      .executeTakeFirst();
    if (counted !== undefined) return [{ ...ofHolds, from: counted.at }];
  }
  return [];
}
