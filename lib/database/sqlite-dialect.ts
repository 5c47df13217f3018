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
import { SetupError } from "./postgres-errors";
import { errorCode } from "./sqlite-file";
import { runInThread } from "./sqlite-thread";

/** How long a statement waits for the write of another connection, such as a command's, milliseconds. */
const BUSY_MS_MAX = 5000;
const BUSY_PAUSE_MS = 5;

/** In earlier versions, a checkpoint beside another process's write can lose commits. */
const VERSION_MIN = "3.51.3";

/** With `FULL`, an entry that was written survives a loss of power. */
const SETTINGS = ["PRAGMA synchronous = FULL"];

let lastConnection = 0;

/** SQLite in one file. Kysely lets one query or transaction use the connection at a time. */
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
  /** The number of its connection in the thread; null while it is closed. */
  #connection: number | null = null;

  constructor(path: string, settings: readonly string[]) {
    this.#settings = settings;
    this.#path = path;
  }

  async init(): Promise<void> {
    const version = process.versions.sqlite ?? "0";
    if (version.localeCompare(VERSION_MIN, "en", { numeric: true }) < 0) {
      throw new SetupError(
        `this Node.js has SQLite ${version}, which can lose data. Install a Node.js with SQLite ${VERSION_MIN} or later`,
      );
    }
    this.#connection = ++lastConnection;
    try {
      for (const setting of this.#settings) await this.#run(setting);
    } catch (error) {
      // Kysely destroys no driver that has failed to start.
      await this.destroy();
      throw error;
    }
  }

  async acquireConnection(): Promise<DatabaseConnection> {
    return this;
  }

  async releaseConnection(): Promise<void> {}

  async beginTransaction(_: DatabaseConnection, { accessMode }: TransactionSettings): Promise<void> {
    await this.#run(accessMode === "read only" ? "BEGIN" : "BEGIN IMMEDIATE");
  }

  async commitTransaction(): Promise<void> {
    await this.#run("COMMIT");
  }

  async rollbackTransaction(): Promise<void> {
    await this.#run("ROLLBACK");
  }

  async destroy(): Promise<void> {
    const connection = this.#connection;
    this.#connection = null;
    if (connection !== null) await runInThread({ connection, path: this.#path });
  }

  executeQuery<Row>({ sql, parameters }: CompiledQuery): Promise<QueryResult<Row>> {
    return this.#run(sql, parameters) as Promise<QueryResult<Row>>;
  }

  // biome-ignore lint/correctness/useYield: no query of this project is streamed
  async *streamQuery<Row>(): AsyncIterableIterator<QueryResult<Row>> {
    throw new Error("Queries are not streamed.");
  }

  /** Waits for the file's lock here. SQLite would block the thread, which another connection may need to commit. */
  async #run(sql: string, parameters: readonly unknown[] = []): Promise<QueryResult<unknown>> {
    let until: number | undefined;
    for (;;) {
      if (this.#connection === null) throw new Error("The database is closed.");
      try {
        return await runInThread({ connection: this.#connection, path: this.#path, sql, parameters });
      } catch (error) {
        until ??= performance.now() + BUSY_MS_MAX;
        if (errorCode(error) !== "SQLITE_BUSY" || performance.now() > until) throw error;
        await sleep(BUSY_PAUSE_MS);
      }
    }
  }
}
