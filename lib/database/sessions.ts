import type { Person } from "@/lib/contract";
import type { Store } from "./store";
import type { Tables } from "./tables";

/** Somebody who has logged in. */
export interface Session extends Omit<Tables["sessions"], "person"> {
  readonly person: Person;
  /** The encrypted ID token of a single sign-on session. Stored in the JSON of the `person` column. */
  readonly sealedIdToken?: string | undefined;
}

/** The sessions of all consoles that share the store. */
export class Sessions {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Adds a session, and deletes those whose time is over. @throws WriteFailure */
  async add({ person, sealedIdToken, ...session }: Session, now: number): Promise<void> {
    await this.#store.write(async (transaction) => {
      await transaction.deleteFrom("sessions").where("until", "<", now).execute();
      await transaction
        .insertInto("sessions")
        .values({ ...session, person: JSON.stringify({ ...person, sealedIdToken }) })
        .execute();
    });
  }

  async find(id: string): Promise<Session | null> {
    const row = await this.#store.database.selectFrom("sessions").selectAll().where("id", "=", id).executeTakeFirst();
    if (row === undefined) return null;
    const { sealedIdToken, ...person } = JSON.parse(row.person);
    return { ...row, person, sealedIdToken };
  }

  /** Each session's ID, and the digest of the settings that it depends on. */
  list(): Promise<readonly Pick<Session, "id" | "basis">[]> {
    return this.#store.database.selectFrom("sessions").select(["id", "basis"]).execute();
  }

  /** Moves the end of a session. @throws WriteFailure */
  async renew(id: string, until: number): Promise<void> {
    await this.#store.write((transaction) =>
      transaction.updateTable("sessions").set({ until }).where("id", "=", id).execute(),
    );
  }

  /** @throws WriteFailure */
  async end(id: string): Promise<void> {
    await this.#store.write((transaction) => transaction.deleteFrom("sessions").where("id", "=", id).execute());
  }
}
