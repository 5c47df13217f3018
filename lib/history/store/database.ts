import { access, constants, open, rm } from "node:fs/promises";
import { type Dialect, Kysely, PostgresDialect } from "kysely";
import type { CustomTypesConfig } from "pg";
import { migrate } from "./migrations";
import { sqliteDialect } from "./sqlite-dialect";
import { checkLength, checkPages, errorCode, fileSize } from "./sqlite-file";
import { decodeResults, EncodingPostgresCompiler, EncodingSqliteCompiler } from "./stored-text";
import type { Tables } from "./tables";

export type StoreDatabase = Kysely<Tables>;

/** Where the store is. */
export type StorePlace =
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "postgres"; readonly url: string };

export const OWNER_ONLY = 0o600;
const CONNECTIONS_MAX = 5;
/** A database that hangs must not hold an action for longer, milliseconds. */
const QUERY_MS_MAX = 5000;
/** Migrations and backups read whole tables. */
const MAINTENANCE_QUERY_MS_MAX = 10 * 60 * 1000;
/** Every command opens the database, so larger files get only the checks of their length and header. */
const PAGE_CHECK_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Opens the database, creates it where it is missing, and brings it to the newest form.
 *
 * @throws the error of the file system or the database
 */
export async function openDatabase(place: StorePlace): Promise<StoreDatabase> {
  if (place.kind === "file") return openFile(place.path);
  await withConnection(place, "encoded", (database) => migrate(database, "postgres"));
  return connectEncoded(await postgresDialect(place.url, QUERY_MS_MAX));
}

/**
 * Connects for maintenance, without migrating the database or changing its journal mode.
 *
 * @param text `raw` reads and writes text in its stored form
 */
export async function withConnection<Result>(
  place: StorePlace,
  text: "raw" | "encoded",
  work: (database: StoreDatabase) => Promise<Result>,
): Promise<Result> {
  const dialect =
    place.kind === "file"
      ? sqliteDialect(place.path, false)
      : await postgresDialect(place.url, MAINTENANCE_QUERY_MS_MAX);
  const database = text === "raw" ? new Kysely<Tables>({ dialect }) : connectEncoded(dialect);
  try {
    return await work(database);
  } finally {
    await database.destroy();
  }
}

function connectEncoded(dialect: Dialect): StoreDatabase {
  const Compiler = dialect instanceof PostgresDialect ? EncodingPostgresCompiler : EncodingSqliteCompiler;
  dialect.createQueryCompiler = () => new Compiler();
  return new Kysely<Tables>({ dialect, plugins: [decodeResults] });
}

async function openFile(path: string): Promise<StoreDatabase> {
  const isNew = await makeFile(path);
  if (!isNew) await checkLength(path);
  const database = connectEncoded(sqliteDialect(path, true));
  try {
    if (((await fileSize(path)) ?? 0) <= PAGE_CHECK_BYTES_MAX) await checkPages(database, "quick_check");
    await migrate(database, "sqlite");
    return database;
  } catch (error) {
    await database.destroy();
    // What a full disk leaves of a new file would be reported as damaged from then on.
    if (isNew) await checkLength(path).catch(() => rm(path, { force: true }));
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
    return true;
  } catch (error) {
    if (errorCode(error) !== "EEXIST") throw error;
    await access(path, constants.R_OK | constants.W_OK);
    return false;
  }
}

async function postgresDialect(url: string, queryTimeoutMs: number): Promise<Dialect> {
  // Loaded only here, since every command on the command line would wait for it.
  const { default: pg } = await import("pg");
  // PostgreSQL sends 64-bit integers as text. Those of the store are below 2^53.
  const types = {
    getTypeParser: (oid: number) => (oid === pg.types.builtins.INT8 ? Number : pg.types.getTypeParser(oid)),
  };
  const pool = new pg.Pool({
    connectionString: url,
    max: CONNECTIONS_MAX,
    connectionTimeoutMillis: QUERY_MS_MAX,
    query_timeout: queryTimeoutMs,
    application_name: "redlock-console",
    types: types as CustomTypesConfig,
  });
  // A connection that breaks is replaced by the pool. Without listeners for idle ones and those in use, the process would end.
  pool.on("error", () => undefined);
  pool.on("connect", (client) => client.on("error", () => undefined));
  return new PostgresDialect({ pool });
}
