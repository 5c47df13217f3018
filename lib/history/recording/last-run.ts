import type { Store } from "@/lib/database";

/** The time of a cluster's last stored measurement; null if it has none. */
export async function findLastRunEnd({ database, owner }: Store): Promise<number | null> {
  const { until } = await database
    .selectFrom("runs")
    .select(({ fn }) => fn.max("until").as("until"))
    .where("cluster", "=", owner.cluster)
    .executeTakeFirstOrThrow();
  return until;
}
