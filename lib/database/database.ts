import { access, constants, open, rm } from "node:fs/promises";
import { Kysely, PostgresDialect, PostgresQueryCompiler } from "kysely";
import { inheritOwner } from "./inherit-owner";
import { hasPendingMigrations, migratePostgres, migrateSqlite } from "./migrator";
import { findNamespace, type Namespace, withNamespace } from "./postgres-namespace";
import { createPool, type Timeouts } from "./postgres-pool";
import { sqliteDialect } from "./sqlite-dialect";
import { checkLength, checkPages, errorCode, fileSize } from "./sqlite-file";
import { decodeResults, EncodingPostgresCompiler, EncodingSqliteCompiler } from "./stored-text";
import type { Tables } from "./tables";

export type StoreDatabase = Kysely<Tables>;

/** Where the store is. */
export type StorePlace =
  { readonly kind: "file"; readonly path: string } | { readonly kind: "postgres"; readonly url: string };

/** A SQLite database that ends with its connection. */
export const IN_MEMORY: StorePlace = { kind: "file", path: ":memory:" };

type TextForm = "raw" | "encoded";

export const OWNER_ONLY = 0o600;
/** A database that hangs must not hold an action for longer. */
const TIMEOUTS: Timeouts = { statementMs: 5000, idleMs: 10_000 };
/** Migrations and backups read whole tables. */
const MAINTENANCE_TIMEOUTS: Timeouts = { statementMs: 10 * 60_000, idleMs: 60_000 };
/** Every command opens the database, so larger files get only the checks of their length and header. */
const PAGE_CHECK_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Opens the database, creates it where it is missing, and brings it to the newest form.
 *
 * @throws the error of the file system or the database
 */
export async function openDatabase(place: StorePlace, onCreated?: () => void): Promise<StoreDatabase> {
  if (place === IN_MEMORY) return openInMemory();
  if (place.kind === "file") return openFile(place.path, onCreated);
  const { database, namespace } = await connectPostgres(place.url, "encoded", TIMEOUTS);
  try {
    // A current database needs neither a lock nor the permission to create tables.
    if (await hasPendingMigrations(database, namespace)) {
      const owner = await connectPostgres(place.url, "encoded", MAINTENANCE_TIMEOUTS);
      const isNew = await migratePostgres(owner.database, owner.namespace).finally(() => owner.database.destroy());
      if (isNew) onCreated?.();
    }
    return database;
  } catch (error) {
    await database.destroy();
    throw error;
  }
}

/**
 * Connects for maintenance, without migrating the database or changing its journal mode.
 *
 * @param text `raw` reads and writes text in its stored form
 */
export async function withConnection<Result>(
  place: StorePlace,
  text: TextForm,
  work: (database: StoreDatabase, namespace: Namespace | null) => Promise<Result>,
): Promise<Result> {
  const { database, namespace } =
    place.kind === "file"
      ? { database: connectSqlite(place.path, text, false), namespace: null }
      : await connectPostgres(place.url, text, MAINTENANCE_TIMEOUTS);
  try {
    return await work(database, namespace);
  } finally {
    await database.destroy();
  }
}

function connectSqlite(path: string, text: TextForm, useWal: boolean): StoreDatabase {
  const dialect = sqliteDialect(path, useWal);
  if (text === "raw") return new Kysely<Tables>({ dialect });
  dialect.createQueryCompiler = () => new EncodingSqliteCompiler();
  return new Kysely<Tables>({ dialect, plugins: [decodeResults] });
}

async function openInMemory(): Promise<StoreDatabase> {
  const database = connectSqlite(":memory:", "encoded", false);
  await migrateSqlite(database);
  return database;
}

async function openFile(path: string, onCreated?: () => void): Promise<StoreDatabase> {
  const isNew = await makeFile(path);
  if (!isNew) await checkLength(path);
  const database = connectSqlite(path, "encoded", true);
  try {
    if (((await fileSize(path)) ?? 0) <= PAGE_CHECK_BYTES_MAX) await checkPages(database, "quick_check");
    await migrateSqlite(database);
    if (isNew) onCreated?.();
    return database;
  } catch (error) {
    await database.destroy();
    // What a full disk leaves of a new file would be reported as damaged from then on.
    if (isNew) await checkLength(path, 0).catch(() => rm(path, { force: true }));
    throw error;
  }
}

/**
 * Creates the file where it is missing, and checks the rights to it: SQLite's own errors of opening do not say what is wrong.
 *
 * An existing file is not opened here: closing it would end the locks that another connection of this process has on it.
 *
 * @returns whether it was created
 */
async function makeFile(path: string): Promise<boolean> {
  try {
    // Only its owner may read it: reasons and notes may name customers. SQLite gives its other files the same rights.
    await (await open(path, "ax", OWNER_ONLY)).close();
    inheritOwner(path);
    return true;
  } catch (error) {
    if (errorCode(error) !== "EEXIST") throw error;
    await access(path, constants.R_OK | constants.W_OK);
    return false;
  }
}

async function connectPostgres(
  url: string,
  text: TextForm,
  timeouts: Timeouts,
): Promise<{ database: StoreDatabase; namespace: Namespace }> {
  const pool = await createPool(url, timeouts);
  const dialect = new PostgresDialect({ pool });
  try {
    const namespace = await findNamespace(new Kysely<Tables>({ dialect }));
    const Compiler = withNamespace(text === "raw" ? PostgresQueryCompiler : EncodingPostgresCompiler, namespace);
    dialect.createQueryCompiler = () => new Compiler();
    return { database: new Kysely<Tables>({ dialect, plugins: text === "raw" ? [] : [decodeResults] }), namespace };
  } catch (error) {
    await pool.end();
    throw error;
  }
}
