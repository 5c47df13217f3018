import { createHash, randomUUID } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import type { Store } from "@/lib/database";
import { errorCode } from "@/lib/database";
import { type Batch, batchSchema, encodeBatch, importBatches } from "../holds/batches";
import { type HistoryRow, historyRowSchema, writeHistoryRows } from "../recording/history-rows";
import { describeReadError, identifyDatabase, listFiles, type PendingOptions, writeDurably } from "./files";

const fileSchema = z.object({
  version: z.literal(1),
  console: z.string(),
  rows: z.array(historyRowSchema),
  batches: z.array(batchSchema).default([]),
});

/** A copy of one cluster's unwritten history in the data folder, for a console that stops before the database is back. */
export class HistorySpool {
  readonly #store: Store;
  readonly #options: PendingOptions;
  readonly #folder: string;
  /** Shared by the files of this cluster and database. */
  readonly #prefix: string;
  readonly #name: string;
  readonly #skipped = new Set<string>();
  #saving: Promise<void> = Promise.resolve();
  #hasWarned = false;

  constructor(store: Store, clusterId: string, options: PendingOptions) {
    this.#store = store;
    this.#options = options;
    this.#folder = join(options.dataDir, "pending-history");
    const target = `${identifyDatabase(options.place)} ${clusterId}`;
    this.#prefix = createHash("sha256").update(target).digest("hex").slice(0, 16);
    this.#name = `${this.#prefix}-${randomUUID()}.json`;
  }

  /** Replaces this process's copy. A failure is logged once. */
  save(rows: readonly HistoryRow[], batches: readonly Batch[] = []): Promise<void> {
    if (rows.length + batches.length === 0) return this.#saving;

    this.#saving = this.#saving
      .then(() => {
        // Copied, because the last batch grows while the file is opened.
        const copy = batches.map((batch) => encodeBatch(batch === batches.at(-1) ? structuredClone(batch) : batch));
        const file = { version: 1, console: this.#store.owner.console, rows, batches: copy };
        return writeDurably(join(this.#folder, this.#name), file, this.#options);
      })
      .catch((error: unknown) => {
        if (!this.#hasWarned)
          this.#options.warn(
            `${this.#folder} cannot be written (${errorCode(error)}). A restart loses pending history.`,
          );
        this.#hasWarned = true;
      });
    return this.#saving;
  }

  /** Moves the copies of all processes into the database. @throws WriteFailure */
  async flush(): Promise<void> {
    for (const name of await listFiles(this.#folder).catch(() => [])) {
      if (!name.startsWith(this.#prefix) || this.#skipped.has(name)) continue;
      const path = join(this.#folder, name);
      let file: z.infer<typeof fileSchema>;
      try {
        file = fileSchema.parse(JSON.parse(await readFile(path, "utf8")));
      } catch (error) {
        if (errorCode(error) === "ENOENT") continue;
        this.#skipped.add(name);
        this.#options.warn(`${path} was not imported into the history: ${describeReadError(error)}.`);
        continue;
      }
      await writeHistoryRows(this.#store, file.console, file.rows);
      // This process still has its own batches in memory.
      if (name !== this.#name) await importBatches(this.#store, file.batches);
      await rm(path, { force: true }).catch(() => this.#skipped.add(name));
    }
  }
}
