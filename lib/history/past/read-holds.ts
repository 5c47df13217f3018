import type { HoldTrend } from "@/lib/contract";
import type { Store } from "@/lib/database";

/** The last days are shown, milliseconds. */
const SHOWN_MS = 7 * 24 * 60 * 60 * 1000;

/** How long locks of similar names were held in the last days. @param name a pattern such as `orders:*` */
export async function readHolds({ database, owner }: Store, name: string, now: number): Promise<HoldTrend> {
  const rows = await database
    .selectFrom("hold_times")
    .select(({ fn }) => [
      "at",
      fn.sum<number>("holds").as("holds"),
      // Of several consoles the longer times: each may have missed some holds.
      fn.max("p50").as("p50"),
      fn.max("p99").as("p99"),
    ])
    .where("cluster", "=", owner.cluster)
    .where("name", "=", name)
    .where("at", ">=", now - SHOWN_MS)
    .groupBy("at")
    .orderBy("at")
    .execute();
  return { name, times: rows.map((row) => ({ ...row, holds: Number(row.holds) })) };
}
