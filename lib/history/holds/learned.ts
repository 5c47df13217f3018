// Stores what the consoles of a cluster have learned, as one row of `store_values`, so that it survives a restart. That
// includes the *families* (patterns such as `orders:*`), the *expectations* (how long locks are normally held), and
// `cycled`: the names that were confirmed as locks because they were repeatedly acquired and released.

import { CYCLED_MAX, type Learned, learnedSchema } from "@/lib/contract";
import { readValue, type Store, writeValue } from "@/lib/database";
import { lockHolds } from "./hold-rows";

const CHECK_EVERY_MS = 10_000;
const SYNC_EVERY_MS = 3 * 60_000;
const FAMILIES_MAX = 2000;

interface Learner {
  /** Null if nothing was learned since the last call. */
  takeLearned(): Learned | null;
  addFamilies(families: Learned["families"]): void;
}

/**
 * Null if nothing readable is stored: it is then learned again.
 *
 * @param keeps selects the expectations by name, before they are validated
 */
export async function readLearned(
  { database, owner }: Pick<Store, "database" | "owner">,
  keeps: (name: string) => boolean = () => true,
): Promise<Learned | null> {
  const text = await readValue(database, `learned ${owner.cluster}`);
  try {
    if (text === null) return null;
    const stored: Learned = JSON.parse(text);
    return learnedSchema.parse({ ...stored, expectations: stored.expectations.filter(({ name }) => keeps(name)) });
  } catch {
    return null;
  }
}

/** Stores what a console learns, and gives it the families of the others. All consoles see the same holds, so the latest expectations win. */
export class LearnedSync {
  readonly #store: Store;
  readonly #learner: Learner;
  #unsaved: Learned | null = null;
  #saved: ReadonlySet<string> = new Set();
  #checkedAt: number;
  #syncedAt: number;

  /** @param now monotonic milliseconds */
  constructor(store: Store, learner: Learner, now: number) {
    this.#store = store;
    this.#learner = learner;
    this.#checkedAt = now;
    this.#syncedAt = now;
  }

  /**
   * Writes and reads the row if that is due: soon after a new name was learned, and otherwise every `SYNC_EVERY_MS`.
   *
   * @param isLast writes unsaved knowledge now, before the console stops
   * @throws if the database fails; a later call then tries again
   */
  async sync(now: number, isLast = false): Promise<void> {
    if (!isLast && now - this.#checkedAt < CHECK_EVERY_MS) return;
    this.#checkedAt = now;
    const own = this.#learner.takeLearned() ?? this.#unsaved;
    this.#unsaved = own;
    const isUrgent = own !== null && (isLast || listNames(own).some((name) => !this.#saved.has(name)));
    if (!isUrgent && now - this.#syncedAt < SYNC_EVERY_MS) return;
    if (own !== null) await this.#write(own);
    this.#learner.addFamilies((await readLearned(this.#store))?.families ?? []);
    this.#syncedAt = now;
  }

  async #write(own: Learned): Promise<void> {
    const { owner } = this.#store;
    await this.#store.write(async (database) => {
      await lockHolds(database, owner.cluster);
      const stored = await readLearned({ database, owner });
      const families = [...new Set([...(stored?.families ?? []), ...own.families])].slice(0, FAMILIES_MAX);
      const byName = new Map([...(stored?.cycled ?? []), ...(own.cycled ?? [])].map((lock) => [lock.name, lock]));
      const cycled = [...byName.values()].slice(-CYCLED_MAX);
      await writeValue(database, {
        name: `learned ${owner.cluster}`,
        value: JSON.stringify({ ...own, families, cycled }),
      });
    });
    this.#unsaved = null;
    this.#saved = new Set(listNames(own));
  }
}

/**
 * The learned families and confirmed names. A new one is written early, because commands and other consoles need it.
 */
function listNames({ families, cycled = [] }: Learned): string[] {
  return [...families, ...cycled.map(({ name }) => name)];
}
