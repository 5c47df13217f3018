import { type Clocks, waitAtMost } from "@/lib/engine/core";
import { readLearned, readRecentHolds } from "@/lib/history";
import type { Inventory } from "@/lib/locks";
import type { OpenRecord } from "./record";
import { log } from "./telemetry/log";

const PERIOD_MS = 7 * 24 * 3_600_000;
/** An action has two entries: its intent and its outcome. */
const ENTRIES_MAX = 500;
const WAIT_MS_MAX = 1500;

/** Tells the inventory of the holds, families, expectations and actions from before this process started. With a slow or unavailable database, they follow later. */
export async function loadStoredPast(
  { store, audit }: Pick<OpenRecord, "store" | "audit">,
  inventory: Inventory,
  { clock, wallClock }: Clocks,
): Promise<void> {
  const load = async (): Promise<void> => {
    if (!store.isAvailable) return;
    try {
      const holds = (await readRecentHolds(store)).map((hold) => inventory.names.showStoredHold(hold));
      inventory.record.restoreHolds(holds, await readLearned(store));
      for (const action of ["lock.force_expired", "lock.revoked", "lock.traced"]) {
        const entries = await audit.list({ action, from: wallClock() - PERIOD_MS, limit: ENTRIES_MAX });
        for (const entry of entries.toReversed()) inventory.record.noteAction(entry, true);
      }
      unsubscribe();
    } catch (error) {
      log("warn", "Earlier holds and actions could not be read from the database.", {}, error);
    }
  };
  const unsubscribe = store.onChange(() => void load());
  await waitAtMost(clock, WAIT_MS_MAX, load());
}
