import type { LockNote } from "@/lib/contract";
import type { StoreDatabase } from "./database";
import type { Store } from "./store";
import { writeValue } from "./values";

/** Open notes that are read at once. */
const NOTES_MAX = 500;

type Note = LockNote & { readonly resource: string };

/** What people wrote about locks, for the next shift. */
export class Notes {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Notes that nobody has taken back, newest first. @param resource of all locks when left out */
  list(resource?: string): Promise<readonly Note[]> {
    return this.#select(this.#store.database, resource);
  }

  /**
   * Repeating a person's open note adds nothing: a commit can succeed although its reply is lost, and the caller then tries again.
   *
   * @returns the notes on the lock
   * @throws WriteFailure
   */
  add(note: Note): Promise<readonly Note[]> {
    return this.#store.write(async (transaction) => {
      // The lock on this row makes a retry wait for a first attempt that is still committing.
      await writeValue(transaction, { name: "notes lock", value: "null" });
      const notes = await this.#select(transaction, note.resource);
      if (notes.some(({ person, text }) => person === note.person && text === note.text)) return notes;
      const row = { ...this.#store.owner, ...note, ended_at: null };
      await transaction.insertInto("notes").values(row).execute();
      return this.#select(transaction, note.resource);
    });
  }

  /** Takes a note back. It stays in the store. @returns the remaining notes on the lock; null when there is no such note @throws WriteFailure */
  end(id: string, resource: string, at: number): Promise<readonly Note[] | null> {
    return this.#store.write(async (transaction) => {
      const { numUpdatedRows } = await transaction
        .updateTable("notes")
        .set({ ended_at: at })
        .where("id", "=", id)
        .where("resource", "=", resource)
        .where(this.#store.ownRows())
        .where("ended_at", "is", null)
        .executeTakeFirst();
      return numUpdatedRows > 0n ? this.#select(transaction, resource) : null;
    });
  }

  #select(database: StoreDatabase, resource?: string): Promise<Note[]> {
    let query = database
      .selectFrom("notes")
      .select(["id", "at", "person", "resource", "text"])
      .where(this.#store.ownRows())
      .where("ended_at", "is", null);
    if (resource !== undefined) query = query.where("resource", "=", resource);
    return query.orderBy("at", "desc").limit(NOTES_MAX).execute();
  }
}
