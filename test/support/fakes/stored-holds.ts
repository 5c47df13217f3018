import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { createHold, type HoldRecord, maskIds } from "@/lib/contract";
import { addRows, Store, writeValue } from "@/lib/database";
import { encodeHold } from "@/lib/history/holds/hold-rows";
import { Holds } from "@/lib/locks/holds/holds";

/** A hold of a confirmed lock with a TTL of 30 seconds, released after `heldMs`. */
export function createReleasedHold(resource: string, startedAt: number, heldMs: number): HoldRecord {
  return {
    ...createHold(resource, (startedAt % 2 ** 32).toString(16).padStart(8, "0"), startedAt),
    pattern: maskIds(resource),
    observedBy: "masters",
    ttlMs: 30_000,
    expiresAt: startedAt + 30_000,
    end: "released",
    endedAt: startedAt + heldMs,
    seenAt: startedAt + heldMs,
  };
}

/** Creates the database of a data folder, with these holds and what a console learns from them. */
export async function storeHolds(dataDir: string, holds: readonly HoldRecord[]): Promise<void> {
  mkdirSync(dataDir, { recursive: true });
  const path = join(dataDir, "console.db");
  const store = await Store.open({ kind: "file", path }, { cluster: "main", console: "test" });
  const at = Date.now();
  const learner = new Holds();
  learner.restore(holds, at);
  const learned = { at, ...learner.familyRecords.toStored(), expectations: learner.baselines.expectations.take(0) };
  await store.write(async (transaction) => {
    const rows = holds.map((hold) => ({ ...encodeHold(hold), cluster: "main" }));
    await addRows(transaction, "holds", rows);
    if (holds.length > 0) await writeValue(transaction, { name: "learned main", value: JSON.stringify(learned) });
  });
  await store.close();
}
