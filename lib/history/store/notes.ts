import type { LockNote } from "@/lib/api/contract";
import type { Store } from "./store";

/** Open notes that are read at once. */
const NOTES_MAX = 500;

/** What people wrote about locks, for the next shift. */
export class Notes {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Notes that nobody has taken back, newest first. @param resource of all locks when left out */
  async list(resource?: string): Promise<readonly (LockNote & { readonly resource: string })[]> {
    const { database, owner } = this.#store;
    let query = database
      .selectFrom("notes")
      .select(["id", "at", "person", "resource", "text"])
      .where("cluster", "=", owner.cluster)
      .where("ended_at", "is", null);
    if (resource !== undefined) query = query.where("resource", "=", resource);
    return query.orderBy("at", "desc").limit(NOTES_MAX).execute();
  }

  /** @throws WriteFailure */
  async add(note: LockNote & { readonly resource: string }): Promise<void> {
    await this.#store.write(async (transaction) => {
      const row = { ...this.#store.owner, ...note, ended_at: null };
      await transaction.insertInto("notes").values(row).execute();
    });
  }

  /** Takes a note back. It stays in the store. @returns false when there is no such note @throws WriteFailure */
  async end(id: string, resource: string, at: number): Promise<boolean> {
    let ended = 0n;
    await this.#store.write(async (transaction) => {
      const { numUpdatedRows } = await transaction
        .updateTable("notes")
        .set({ ended_at: at })
        .where("id", "=", id)
        .where("resource", "=", resource)
        .where("cluster", "=", this.#store.owner.cluster)
        .where("ended_at", "is", null)
        .executeTakeFirst();
      ended = numUpdatedRows;
    });
    return ended > 0n;
  }
}
