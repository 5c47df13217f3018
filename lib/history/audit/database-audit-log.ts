import { randomUUID } from "node:crypto";
import type { Transaction } from "kysely";
import { type AuditEntry, messageOf, SerialQueue } from "@/lib/contract";
import { addEntries, entryOf, isCausedByRow, type Store, type Tables, writeValue } from "@/lib/database";
import { type Clock, waitAtMost } from "@/lib/engine/core";
import type { AuditSpool, SpoolCluster } from "../pending/audit-spool";
import { matchesActionFilter } from "./action-filter";
import type { AuditFilter, AuditLog, Spooling } from "./audit-log";
import { importLegacyAuditFile, readUnreadableLines } from "./legacy-audit-file";
import type { UnreadableLines } from "./parse-audit-lines";

/** A completed action waits this long for the database before its entry goes to the data folder. */
const SLOW_WRITE_MS = 1000;

/** The spool that takes entries while the database fails or is slow. */
interface Fallback {
  readonly clock: Clock;
  readonly spool: AuditSpool;
  readonly cluster: SpoolCluster;
}

/** Entries that are written together. */
interface Batch {
  readonly entries: AuditEntry[];
  /** Resolves with the error of each entry that was left out. */
  readonly written: Promise<ReadonlyMap<AuditEntry, unknown>>;
}

/**
 * The audit log in the database. Entries that arrive during a write are batched into the next one: otherwise a hundred
 * simultaneous actions would wait for two hundred commits.
 */
export class DatabaseAuditLog implements AuditLog {
  readonly #store: Store;
  readonly #hasOldRecord: boolean;
  readonly #fallback: Fallback | undefined;
  /** Entries that were sent to PostgreSQL, which may commit them even though the write fails. */
  readonly #sent = new WeakSet<AuditEntry>();
  readonly #queue = new SerialQueue();
  /** The batch that collects new entries until its write begins. */
  #next: Batch | null = null;

  private constructor(store: Store, hasOldRecord: boolean, fallback?: Fallback) {
    this.#fallback = fallback;
    this.#store = store;
    this.#hasOldRecord = hasOldRecord;
  }

  /**
   * @param oldRecord path of the `audit.jsonl` of earlier versions, whose entries are imported. The file is not
   * changed. Null for a cluster that never had one.
   * @throws WriteFailure
   */
  static async open(store: Store, oldRecord: string | null, fallback?: Fallback): Promise<DatabaseAuditLog> {
    if (oldRecord !== null && store.isAvailable) await importLegacyAuditFile(store, oldRecord);
    return new DatabaseAuditLog(store, oldRecord !== null, fallback);
  }

  /**
   * Writes an entry. Without a spool, it goes to the database. With one, `spooling` decides:
   *
   * - `always`: it goes only to the spool.
   * - `fallback`: it also goes to the spool if the database fails or is slow. If the spool fails too, the database's
   *   result counts. This is the default for an outcome, whose action has been done, so a failed one is retried.
   * - `never`: the database must accept it, or the call throws. This is the default for an intent, whose action is then
   *   refused.
   */
  async append(entry: AuditEntry, spooling: Spooling = entry.phase === "intent" ? "never" : "fallback"): Promise<void> {
    if (this.#fallback === undefined) return this.#insert(entry);
    const { clock, spool, cluster } = this.#fallback;
    const retryLater = (write: () => Promise<void>) => (error: unknown) => {
      if (entry.phase === "outcome") spool.retry(write);
      throw error;
    };
    const add = (): Promise<void> => spool.add(cluster, [entry]);
    if (spooling === "always") return add().catch(retryLater(add));
    const inserting = this.#insert(entry);
    if (spooling === "fallback") {
      if (await succeedsWithin(clock, inserting, SLOW_WRITE_MS)) return;
      return add()
        .catch(() => inserting)
        .catch(retryLater(() => add().catch(() => this.#insert(entry))));
    }
    try {
      await inserting;
    } catch (error) {
      if (this.#sent.has(entry) && !isCausedByRow(error)) {
        // PostgreSQL may have committed the intent despite the error. Without an outcome, it would read as an action
        // that may have been done. So the spool gets the intent, with an outcome that says it was refused.
        const refusal = {
          id: `${entry.id}-refused`,
          phase: "outcome",
          outcome: "refused: record_unavailable",
        } as const;
        await spool.add(cluster, [entry, { ...entry, ...refusal }]).catch(() => undefined);
      }
      throw error;
    }
  }

  async #insert(entry: AuditEntry): Promise<void> {
    this.#next ??= this.#batch();
    this.#next.entries.push(entry);
    const failures = await this.#next.written;
    if (failures.has(entry)) throw failures.get(entry);
  }

  async list(filter: AuditFilter): Promise<readonly AuditEntry[]> {
    if (this.#fallback !== undefined)
      await succeedsWithin(this.#fallback.clock, this.#fallback.spool.flush(), SLOW_WRITE_MS);
    const { cursor, limit, ...chosen } = filter;
    const { database, ownRows } = this.#store;
    let query = database
      .selectFrom("actions")
      .selectAll()
      .where((build) => matchesActionFilter(build, ownRows(), chosen));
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
    return this.#hasOldRecord ? readUnreadableLines(this.#store) : null;
  }

  async problem(): Promise<string | null> {
    try {
      await this.#queue.run(() => this.#store.write(tryWriting));
      return (await this.#store.lack())?.message ?? null;
    } catch (error) {
      return messageOf(error);
    }
  }

  async close(): Promise<void> {
    await this.#queue.ended;
    await this.#fallback?.spool.close();
    await this.#store.close();
  }

  #batch(): Batch {
    const entries: AuditEntry[] = [];
    const written = this.#queue.run(async () => {
      // `lack` is the reason why no new action can be recorded now, or null.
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
    return this.#store.write((transaction) => {
      if (!this.#store.isFile) for (const entry of entries) this.#sent.add(entry);
      return addEntries(transaction, entries, this.#store.owner);
    });
  }
}

async function succeedsWithin(clock: Clock, work: Promise<void>, timeoutMs: number): Promise<boolean> {
  const succeeded = work.then(() => true).catch(() => false);
  return (await waitAtMost(clock, timeoutMs, succeeded)) ?? false;
}

/** Writes a dummy value, because only a write shows whether the database accepts writes. */
function tryWriting(transaction: Transaction<Tables>): Promise<void> {
  return writeValue(transaction, { name: "last check", value: randomUUID() });
}
