import { OTHER_PATTERNS } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { type Clocks, waitAtMost } from "@/lib/engine/core";
import { listPatterns, listPatternsOf, readLearned, readRecentHolds, readServerEvents } from "@/lib/history";
import { addLostOutcomes, Families, type Inventory, isMaskedName } from "@/lib/locks";
import type { OpenRecord } from "./record";
import { log } from "./telemetry/log";

const PERIOD_MS = 7 * 24 * 3_600_000;
/** An action has two entries: its intent and its outcome. */
const ENTRIES_MAX = 500;
const WAIT_MS_MAX = 1500;

interface Selection {
  /** The stored patterns that may have wanted holds; undefined for all. */
  readonly patterns?: readonly string[];
  readonly isWanted: (name: string) => boolean;
}

const EVERYTHING: Selection = { isWanted: () => true };

/** Loads the failovers, and the past of these locks and their families, or else of all locks. No hold is loaded twice. */
export type LoadPast = (resources?: readonly string[]) => Promise<void>;

/**
 * Tells the inventory of the holds, families, expectations and actions from before this process started. With a slow or
 * unavailable database, they follow later.
 */
export function createPastLoader(
  { store, audit }: Pick<OpenRecord, "store" | "audit">,
  { record, names, servers }: Inventory,
  { clock, wallClock }: Clocks,
): LoadPast {
  const asked = new Set<string>();
  /** The names whose holds and expectations are loaded, until all are. */
  const loaded = new Set<string>();
  let isComplete = false;

  const load = async (resources?: readonly string[]): Promise<void> => {
    const events = await readServerEvents(store, { from: wallClock() - PERIOD_MS, to: wallClock() }, () => false);
    servers.pastFailovers = events.filter(({ kind }) => kind === "failover");
    if (resources?.length === 0) return;
    const { patterns, isWanted } = resources ? await selectFamilies(store, resources) : EVERYTHING;
    const stored = await readRecentHolds(store, patterns);
    const learned = await readLearned(store, isWanted);
    const isNew = (name: string): boolean => !isComplete && !loaded.has(name) && isWanted(name);
    const holds = stored.filter(({ resource }) => isNew(resource)).map((hold) => names.showStoredHold(hold));
    const expectations = learned?.expectations.filter(({ name }) => isNew(name)) ?? [];
    record.restoreHolds(holds, learned && { ...learned, expectations });
    for (const { resource } of holds) loaded.add(resource);
    for (const { name } of expectations) loaded.add(name);
    for (const action of ["lock.force_expired", "lock.revoked", "lock.restored", "lock.traced"]) {
      const entries = await audit.list({ action, from: wallClock() - PERIOD_MS, limit: ENTRIES_MAX });
      for (const entry of addLostOutcomes(entries).toReversed()) record.noteAction(entry, true, isWanted);
    }
    isComplete ||= resources === undefined;
    if (isComplete) loaded.clear();
  };

  return async (resources) => {
    if (isComplete || (resources?.length && resources.every((resource) => asked.has(resource)))) return;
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

/** Selects the families of some locks, since a lock's baselines and series come from its whole family. */
async function selectFamilies(store: Store, resources: readonly string[]): Promise<Selection> {
  const families = new Families();
  families.add((await readLearned(store, () => false))?.families ?? []);
  const stored = await listPatterns(store);
  // Restoring all holds could merge families that no console has stored as merged yet.
  for (const pattern of stored) families.note(pattern);
  const wanted = new Set(resources.map((resource) => families.find(resource)));
  const isWanted = (name: string): boolean => wanted.has(families.find(name));
  const patterns = new Set([...(await listPatternsOf(store, resources)), OTHER_PATTERNS, ...stored.filter(isWanted)]);
  return { patterns: [...patterns], isWanted };
}
