// Statistics and ordinary holds on their way to the database, directly or through a file.

import type { Transaction } from "kysely";
import * as z from "zod";
import { isCausedByRow, type Store, type Tables } from "@/lib/database";
import { addPeriod, type CountedTime, isCounted } from "./counted-time";
import { figuresSchema } from "./figures";
import { holdRowSchema, lockHolds, writeHolds } from "./hold-rows";
import { writeSlices } from "./stats-rows";

/** Entries (see `countEntries`) per transaction, which must finish within a few seconds. */
const ENTRIES_PER_WRITE = 500;
/** This many busy locks count as one entry: they take about as much memory as the other figures of a pattern. */
const BUSY_LOCKS_PER_ENTRY = 16;
const number = z.number();

const figuresByPattern = z.array(z.tuple([z.string(), figuresSchema])).transform((entries) => new Map(entries));

/** What was observed between two Unix times, with one slice per minute. Parses the result of `encodeBatch`. */
export const batchSchema = z.object({
  from: number,
  until: number,
  slices: z.array(z.object({ at: number, observedMs: number, polledMs: number, figures: figuresByPattern })),
  holds: z.array(holdRowSchema),
});
export type Batch = z.infer<typeof batchSchema>;

/** The stored state that says which console writes the statistics, and which times they cover. */
export interface Writer extends CountedTime {
  /** The ID of the writing `HoldRecorder`; null if any console may take over. */
  readonly id: string | null;
  /** The sequence number of the last batch that it wrote. */
  readonly number: number;
}

export function encodeBatch({ from, until, slices, holds }: Batch): z.input<typeof batchSchema> {
  return { from, until, holds, slices: slices.map((slice) => ({ ...slice, figures: [...slice.figures] })) };
}

/** The approximate size of a batch, in entries: one for each hold, each slice and each pattern of a slice. */
export function countEntries({ slices, holds }: Batch): number {
  const all = slices.flatMap(({ figures }) => [...figures.values()]);
  return all.reduce(
    (sum, { busy }) => sum + 1 + Math.floor(busy.length / BUSY_LOCKS_PER_ENTRY),
    holds.length + slices.length,
  );
}

/** The first batches that fit in one transaction; at least one. */
export function selectNextWrite<Each extends Batch>(batches: readonly Each[]): Each[] {
  let size = 0;
  return batches.filter((batch, index) => {
    size += countEntries(batch);
    return index === 0 || size <= ENTRIES_PER_WRITE;
  });
}

/** Calls `lockHolds`, and returns the stored `Writer`. */
export async function lockWriter(transaction: Transaction<Tables>, cluster: string): Promise<Writer> {
  return JSON.parse(await lockHolds(transaction, cluster)) ?? { id: null, number: 0, until: 0 };
}

/** Writes batches, and stores `writer` with their periods marked as counted. Call `lockWriter` first. */
export async function writeBatches(
  transaction: Transaction<Tables>,
  cluster: string,
  batches: readonly Batch[],
  writer: Writer,
): Promise<void> {
  if (batches.length === 0) return;
  const [holds, slices] = [batches.flatMap((batch) => batch.holds), batches.flatMap((batch) => batch.slices)];
  await writeHolds(transaction, cluster, holds);
  await writeSlices(transaction, cluster, slices);
  const value = JSON.stringify({ ...writer, ...batches.reduce<CountedTime>(addPeriod, writer) });
  await transaction.updateTable("store_values").set({ value }).where("name", "=", `holds ${cluster}`).execute();
}

/** Writes the batches of another process, for the times that no console has counted. @throws WriteFailure */
export async function importBatches(store: Store, batches: readonly Batch[]): Promise<void> {
  for (let rest = batches; rest.length > 0;) {
    const next = selectNextWrite(rest);
    rest = rest.slice(next.length);
    const written = store.write(async (transaction) => {
      const { cluster } = store.owner;
      const writer = await lockWriter(transaction, cluster);
      const missing = next.filter(({ until }) => !isCounted(writer, until));
      // If this import goes past the writer's last time, its ID is cleared, so that it skips written batches by their
      // time instead of their number.
      const id = missing.some(({ until }) => until > writer.until) ? null : writer.id;
      await writeBatches(transaction, cluster, missing, { ...writer, id });
    });
    // If the database rejects a value, the batches of this transaction are skipped and the import continues.
    await written.catch((error: unknown) => (isCausedByRow(error) ? undefined : Promise.reject(error)));
  }
}
