import type { Store } from "@/lib/database";

/** Deletes old incidents, hold times and runs, with what those runs measured. @param before epoch milliseconds @throws WriteFailure */
export async function trimHistory(store: Store, before: number): Promise<void> {
  const { cluster } = store.owner;
  await store.write(async (transaction) => {
    for (const table of ["double_holders", "hold_times"] as const) {
      await transaction.deleteFrom(table).where("cluster", "=", cluster).where("at", "<", before).execute();
    }
    await transaction.deleteFrom("runs").where("cluster", "=", cluster).where("until", "<", before).execute();
    const runs = transaction.selectFrom("runs").select("console").where("cluster", "=", cluster);
    for (const table of ["quorum", "node_states"] as const) {
      await transaction
        .deleteFrom(table)
        .where("cluster", "=", cluster)
        .where("at", "<", before)
        .where("console", "not in", runs)
        .execute();
    }
  });
}
