import type { Transaction } from "kysely";
import type { AuditEntry } from "@/lib/api/contract";
import type { AuditFilter, AuditLog } from "../audit/audit-log";
import type { UnreadableLines } from "../audit/entries-in";
import { fitting } from "./action-filter";
import { addEntries, entryOf } from "./actions-table";
import { takeOverFile, unreadableIn } from "./old-record";
import type { Store } from "./store";
import type { Tables } from "./tables";
import { isCausedByRow } from "./write-failure";

/** Entries that are written together. */
interface Batch {
  readonly entries: AuditEntry[];
  /** Resolves with the error of each entry that was left out. */
  readonly written: Promise<ReadonlyMap<AuditEntry, unknown>>;
}

/**
 * The record of operators' actions in the store. Entries that arrive during a write share the next one: otherwise a hundred simultaneous actions
 * would wait for two hundred commits.
 */
export class ActionRecord implements AuditLog {
  readonly #store: Store;
  readonly #hasOldRecord: boolean;
  #queue: Promise<unknown> = Promise.resolve();
  /** Collects entries until it is written. */
  #next: Batch | null = null;

  private constructor(store: Store, hasOldRecord: boolean) {
    this.#store = store;
    this.#hasOldRecord = hasOldRecord;
  }

  /**
   * @param oldRecord file of earlier versions. Its entries are taken over; the file stays as it is. Null for a cluster that never had one.
   * @throws WriteFailure
   */
  static async open(store: Store, oldRecord: string | null): Promise<ActionRecord> {
    if (oldRecord !== null) await takeOverFile(store, oldRecord);
    return new ActionRecord(store, oldRecord !== null);
  }

  async append(entry: AuditEntry): Promise<void> {
    this.#next ??= this.#batch();
    this.#next.entries.push(entry);
    const failures = await this.#next.written;
    if (failures.has(entry)) throw failures.get(entry);
  }

  async list(filter: AuditFilter): Promise<readonly AuditEntry[]> {
    const { cursor, limit, ...chosen } = filter;
    const { database, owner } = this.#store;
    let query = database
      .selectFrom("actions")
      .selectAll()
      .where((build) => fitting(build, owner.cluster, chosen));
    if (cursor !== undefined) {
      const last = await database
        .selectFrom("actions")
        .select(["at", "seq"])
        .where("id", "=", cursor)
        .executeTakeFirst();
      if (last === undefined) return [];
      query = query.where(({ eb, refTuple, tuple }) => eb(refTuple("at", "seq"), "<", tuple(last.at, last.seq)));
    }
    const rows = await query.orderBy("at", "desc").orderBy("seq", "desc").limit(limit).execute();
    return rows.map(entryOf);
  }

  async unreadable(): Promise<UnreadableLines | null> {
    return this.#hasOldRecord ? unreadableIn(this.#store) : null;
  }

  async problem(): Promise<string | null> {
    try {
      await this.#inTurn(() => this.#store.write(tryWriting));
      return (await this.#store.lack())?.message ?? null;
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  }

  async close(): Promise<void> {
    await this.#queue;
    await this.#store.close();
  }

  #batch(): Batch {
    const entries: AuditEntry[] = [];
    const written = this.#inTurn(async () => {
      const lack = await this.#store.lack();
      this.#next = null;
      // Outcomes are always written: their actions have been done.
      const refused = lack === null ? [] : entries.filter(({ phase }) => phase === "intent");
      const failures = new Map<AuditEntry, unknown>(refused.map((entry) => [entry, lack]));
      const accepted = entries.filter((entry) => !failures.has(entry));
      try {
        if (accepted.length > 0) await this.#write(accepted);
      } catch (error) {
        if (!isCausedByRow(error)) throw error;
        for (const entry of accepted) await this.#write([entry]).catch((failure) => failures.set(entry, failure));
      }
      return failures;
    });
    return { entries, written };
  }

  #write(entries: readonly AuditEntry[]): Promise<void> {
    return this.#store.write((transaction) => addEntries(transaction, entries, this.#store.owner));
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(work);
    // A failure is returned to the caller. The next work must run all the same.
    this.#queue = done.catch(() => undefined);
    return done;
  }
}

/** Only a write shows whether the next one can succeed. */
async function tryWriting(transaction: Transaction<Tables>): Promise<void> {
  const row = { name: "last check", value: String(Date.now()) };
  await transaction
    .insertInto("store_values")
    .values(row)
    .onConflict((conflict) => conflict.column("name").doUpdateSet({ value: row.value }))
    .execute();
}
