import { setTimeout as sleep } from "node:timers/promises";
import {
  type CompiledQuery,
  type DatabaseConnection,
  type Dialect,
  type Driver,
  type QueryResult,
  SqliteAdapter,
  SqliteIntrospector,
  SqliteQueryCompiler,
  type TransactionSettings,
} from "kysely";
import Database from "libsql/promise";
import { setBounded } from "@/lib/contract";

/** How long a write waits for that of another process, such as a command, milliseconds. */
const BUSY_MS_MAX = 5000;
const BUSY_PAUSE_MS = 5;
const KEPT_STATEMENTS_MAX = 30;
/** A longer statement inserts many rows, and is rarely repeated. */
const KEPT_LENGTH_MAX = 1000;

/** The settings of each connection. With `FULL` an entry that was written survives a loss of power. */
const SETTINGS = ["PRAGMA synchronous = FULL", "PRAGMA foreign_keys = ON"];

/** The part of a prepared statement that is used. The package has no types for it. */
interface Statement {
  readonly reader: boolean;
  all(parameters: readonly unknown[]): Promise<Record<string, unknown>[]>;
  run(parameters: readonly unknown[]): { readonly changes: number };
}

/** The types of the package lack this property. */
type OpenDatabase = Database & { readonly inTransaction: boolean };

/**
 * SQLite in one file. Kysely's own dialect would commit on the event loop: on a slow disk the console's votes would be late meanwhile.
 *
 * One query or transaction uses the connection at a time.
 */
export function sqliteDialect(path: string, enableWal: boolean): Dialect {
  return {
    createAdapter: () => new TransactionalAdapter(),
    createDriver: () => new SqliteFile(path, enableWal ? ["PRAGMA journal_mode = WAL", ...SETTINGS] : SETTINGS),
    createIntrospector: (database) => new SqliteIntrospector(database),
    createQueryCompiler: () => new SqliteQueryCompiler(),
  };
}

/** Lets a migration run in a transaction, so that two consoles that start together do not both run it. */
class TransactionalAdapter extends SqliteAdapter {
  override get supportsTransactionalDdl(): boolean {
    return true;
  }
}

class SqliteFile implements Driver, DatabaseConnection {
  readonly #path: string;
  readonly #settings: readonly string[];
  #database: OpenDatabase | null = null;
  /** The latest statements that have written without an error. Preparing one waits for a turn of the event loop, with the connection held. */
  readonly #writes = new Map<string, Statement>();
  /** Resolves when the last caller in line has released the connection. */
  #released: Promise<void> = Promise.resolve();
  #release: () => void = () => {};

  constructor(path: string, settings: readonly string[]) {
    this.#settings = settings;
    this.#path = path;
  }

  async init(): Promise<void> {
    this.#database = new Database(this.#path, { timeout: BUSY_MS_MAX }) as OpenDatabase;
    for (const setting of this.#settings) await this.#run(setting);
  }

  async acquireConnection(): Promise<DatabaseConnection> {
    const previous = this.#released;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#released = promise;
    await previous;
    this.#release = resolve;
    return this;
  }

  async releaseConnection(): Promise<void> {
    this.#release();
  }

  beginTransaction(_: DatabaseConnection, { accessMode }: TransactionSettings): Promise<void> {
    return accessMode === "read only" ? this.#run("BEGIN") : this.#beginWriting();
  }

  commitTransaction(): Promise<void> {
    return this.#run("COMMIT");
  }

  async rollbackTransaction(): Promise<void> {
    // After some errors, such as a full disk, SQLite has done it already.
    if (this.#open.inTransaction) await this.#run("ROLLBACK");
  }

  async destroy(): Promise<void> {
    this.#writes.clear();
    this.#database?.close();
    this.#database = null;
  }

  async executeQuery<Row>({ sql, parameters }: CompiledQuery): Promise<QueryResult<Row>> {
    const statement: Statement = this.#writes.get(sql) ?? (await this.#open.prepare(sql));
    if (statement.reader) return { rows: (await statement.all(parameters)) as Row[] };
    this.#writes.delete(sql);
    const { changes } = statement.run(parameters);
    if (sql.length <= KEPT_LENGTH_MAX) setBounded(this.#writes, sql, statement, KEPT_STATEMENTS_MAX);
    return { rows: [], numAffectedRows: BigInt(changes) };
  }

  // biome-ignore lint/correctness/useYield: no query of this project is streamed
  async *streamQuery<Row>(): AsyncIterableIterator<QueryResult<Row>> {
    throw new Error("Queries are not streamed.");
  }

  get #open(): OpenDatabase {
    if (this.#database === null) throw new Error("The database is closed.");
    return this.#database;
  }

  /**
   * Waits for the lock of the file here. SQLite would wait by itself, but it would block a thread that another connection of this process may need to
   * end its transaction.
   */
  async #beginWriting(): Promise<void> {
    const until = performance.now() + BUSY_MS_MAX;
    while (!(await this.#hasBegun(performance.now() > until))) {
      await sleep(BUSY_PAUSE_MS);
    }
  }

  async #hasBegun(isLastTry: boolean): Promise<boolean> {
    const restoreTimeout = `PRAGMA busy_timeout = ${BUSY_MS_MAX}`;
    try {
      // Separate calls would each wait for a turn of the event loop.
      await this.#run(`PRAGMA busy_timeout = 0; BEGIN IMMEDIATE; ${restoreTimeout}`);
      return true;
    } catch (error) {
      await this.#run(restoreTimeout);
      const isBusy = error instanceof Error && "code" in error && String(error.code).startsWith("SQLITE_BUSY");
      if (!isBusy || isLastTry) throw error;
      return false;
    }
  }

  async #run(sql: string): Promise<void> {
    await this.#open.exec(sql);
  }
}
