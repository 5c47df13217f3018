import { readValue, type Store } from "@/lib/database";
import { mergeStates } from "./merge";
import { type AlertState, readState } from "./state";
import { type StateCopy, StateFile, type StateFileOptions } from "./state-file";

interface Snapshot {
  /** The stored state, including this console's unwritten changes. */
  readonly state: AlertState;
  /** The text of the row on which `state` is based. */
  readonly stored: string | null;
  readonly hasUnwritten: boolean;
  /** Set if the database could not be read. */
  readonly failure: { readonly error: unknown } | null;
}

/**
 * The database row with the alerts of one cluster. Several consoles may write it, so each write names what it replaces.
 *
 * While the database fails, the state continues locally, and it is merged into the row afterwards.
 */
export class StateRow {
  readonly #store: Store;
  readonly #onFailure: (error: unknown) => void;
  readonly #file: StateFile | null;
  #copy: StateCopy;

  /** @param onFailure called when the database or the file begins to fail */
  constructor(store: Store, onFailure: (error: unknown) => void, file?: StateFileOptions) {
    this.#store = store;
    this.#onFailure = onFailure;
    this.#file = file === undefined ? null : new StateFile(file, onFailure);
    this.#copy = this.#file?.load() ?? { stored: null, unwritten: null };
  }

  /** The cluster's name in the database is final only after the first connection. */
  get #name(): string {
    return `alerts ${this.#store.owner.cluster}`;
  }

  /** Changes nothing, so it may run beside a write. */
  async read(): Promise<Snapshot> {
    const { stored: base, unwritten } = this.#copy;
    const hasUnwritten = unwritten !== null;
    let stored: string | null;
    try {
      stored = await readValue(this.#store.database, this.#name);
    } catch (error) {
      return { state: readState(unwritten ?? base), stored: base, hasUnwritten, failure: { error } };
    }
    const state =
      hasUnwritten && stored !== base
        ? mergeStates(readState(base), readState(unwritten), readState(stored))
        : readState(unwritten ?? stored);
    return { state, stored, hasUnwritten, failure: null };
  }

  /**
   * Calls must not overlap.
   *
   * @param state null for no change; earlier unwritten changes are still written
   * @returns false when another process has changed the row since `before`
   */
  async save(before: Snapshot, state: AlertState | null): Promise<boolean> {
    const { stored, hasUnwritten, failure } = before;
    if (state === null && !hasUnwritten) {
      this.#copy = { stored, unwritten: null };
    } else {
      const value = JSON.stringify(state ?? before.state);
      try {
        // A second timeout would only delay the notifications.
        if (failure !== null) throw failure.error;
        if (!(await this.#write(stored, value))) return false;
        this.#copy = { stored: value, unwritten: null };
      } catch (error) {
        if (!hasUnwritten) this.#onFailure(error);
        this.#copy = { stored, unwritten: value };
      }
    }
    await this.#file?.save(this.#copy);
    return true;
  }

  async #write(before: string | null, value: string): Promise<boolean> {
    const name = this.#name;
    const rows = await this.#store.write(async (transaction) => {
      if (before === null) {
        const added = transaction.insertInto("store_values").values({ name, value });
        return (await added.onConflict((conflict) => conflict.doNothing()).executeTakeFirst()).numInsertedOrUpdatedRows;
      }
      const changed = transaction.updateTable("store_values").set({ value }).where("name", "=", name);
      return (await changed.where("value", "=", before).executeTakeFirst()).numUpdatedRows;
    });
    return (rows ?? 0n) > 0n;
  }
}
