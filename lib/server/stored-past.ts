import { OTHER_PATTERNS } from "@/lib/contract";
import { type Clocks, waitAtMost } from "@/lib/engine/core";
import { listPatterns, listPatternsOf, readLearned, readRecentHolds } from "@/lib/history";
import { type Inventory, isMaskedName } from "@/lib/locks";
import type { OpenRecord } from "./record";
import { log } from "./telemetry/log";

const PERIOD_MS = 7 * 24 * 3_600_000;
/** An action has two entries: its intent and its outcome. */
const ENTRIES_MAX = 500;
const WAIT_MS_MAX = 1500;

/** Loads the past of these locks and their families, or else of all locks. No hold is loaded twice. */
export type LoadPast = (resources?: readonly string[]) => Promise<void>;

/**
 * Tells the inventory of the holds, families, expectations and actions from before this process started. With a slow or
 * unavailable database, they follow later.
 */
export function createPastLoader(
  { store, audit }: Pick<OpenRecord, "store" | "audit">,
  { record, names, familyOf }: Inventory,
  { clock, wallClock }: Clocks,
): LoadPast {
  /** The names that were asked for, and those whose holds are loaded, until all are. */
  const asked = new Set<string>();
  const loaded = new Set<string>();
  let hasLearned = false;
  let isComplete = false;

  /** The stored patterns that may have holds of these locks' families, from which their baselines and series come. */
  const selectPatterns = async (resources: readonly string[]): Promise<string[]> => {
    const stored = await listPatterns(store);
    record.noteNames(stored);
    const families = new Set(resources.map(familyOf));
    const related = stored.filter((pattern) => families.has(familyOf(pattern)));
    return [...new Set([...(await listPatternsOf(store, resources)), OTHER_PATTERNS, ...related])];
  };

  const load = async (resources?: readonly string[]): Promise<void> => {
    const learned = hasLearned ? null : await readLearned(store);
    if (learned !== null && !hasLearned) record.restoreLearned(learned);
    hasLearned = true;
    const stored = await readRecentHolds(store, resources && (await selectPatterns(resources)));
    const families = resources && new Set(resources.map(familyOf));
    const isWanted = (resource: string): boolean => families?.has(familyOf(resource)) ?? true;
    const holds = stored.filter(({ resource }) => !isComplete && !loaded.has(resource) && isWanted(resource));
    record.restoreHolds(holds.map((hold) => names.showStoredHold(hold)));
    for (const { resource } of holds) loaded.add(resource);
    for (const action of ["lock.force_expired", "lock.revoked", "lock.traced"]) {
      const entries = await audit.list({ action, from: wallClock() - PERIOD_MS, limit: ENTRIES_MAX });
      for (const entry of entries.toReversed()) record.noteAction(entry, true, isWanted);
    }
    isComplete ||= resources === undefined;
    if (isComplete) loaded.clear();
  };

  return async (resources) => {
    if (isComplete || resources?.every((resource) => asked.has(resource))) return;
    for (const resource of resources ?? []) asked.add(resource);
    const attempt = async (): Promise<void> => {
      if (!store.isAvailable) return;
      try {
        // Only the holds of all locks tell which one a masked name stands for.
        await load(resources?.some(isMaskedName) ? undefined : resources);
        unsubscribe();
      } catch (error) {
        log("warn", "Earlier holds and actions could not be read from the database.", {}, error);
      }
    };
    const unsubscribe = store.onChange(() => void attempt());
    await waitAtMost(clock, WAIT_MS_MAX, attempt());
  };
}
