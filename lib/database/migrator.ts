import { sql } from "kysely";
import { type Migration, Migrator } from "kysely/migration";
import { type AnyDatabase, listMigrations } from "./migrations";
import { SetupError } from "./postgres-errors";
import type { Namespace } from "./postgres-namespace";

/** "redlock" in ASCII. It differs from Kysely's key, which earlier versions may have left locked in a pooled session. */
const MIGRATION_LOCK = BigInt("0x7265646c6f636b");

/** Migrates to the latest version, or to `version`. @throws Error when a step fails, or a newer console has changed the database */
export async function migrateSqlite(database: AnyDatabase, version?: string): Promise<void> {
  const migrator = new Migrator({ db: database, provider: { getMigrations: async () => listMigrations(null) } });
  const { error } = await (version === undefined ? migrator.migrateToLatest() : migrator.migrateTo(version));
  if (error === undefined) return;
  // Kysely reports a newer schema as "corrupted migrations".
  if (String(error).includes("corrupted migrations")) await readApplied(database, null);
  throw error;
}

/**
 * Applies pending migrations in one transaction. Kysely's migrator does not fit a shared database: it takes a session lock, and creates its
 * own tables outside the transaction.
 *
 * @returns whether the database had none of the console's tables
 */
export async function migratePostgres(database: AnyDatabase, namespace: Namespace): Promise<boolean> {
  const table = sql.id(namespace.migrationTable.schema, namespace.migrationTable.name);
  // Whatever the default isolation level, a console that waited for the lock must see what the previous one did.
  const builder = database.transaction().setIsolationLevel("read committed");
  return builder.execute(async (transaction) => {
    await sql`SELECT pg_advisory_xact_lock(${sql.lit(MIGRATION_LOCK)})`.execute(transaction);
    const isNew = !(await hasMigrationTable(transaction, namespace));
    if (isNew) {
      await sql`CREATE TABLE ${table} (name text PRIMARY KEY, timestamp text NOT NULL)`.execute(transaction);
    }
    for (const [name, migration] of await readPending(transaction, namespace)) {
      await migration.up(transaction);
      await sql`INSERT INTO ${table} (name, timestamp) VALUES (${name}, ${new Date().toISOString()})`.execute(
        transaction,
      );
    }
    return isNew;
  });
}

export async function hasPendingMigrations(database: AnyDatabase, namespace: Namespace): Promise<boolean> {
  return (await readPending(database, namespace)).length > 0;
}

/** The last migration of a database. @throws Error when it is not ours, or was written by a newer console */
export async function readSchemaVersion(database: AnyDatabase, namespace: Namespace | null = null): Promise<string> {
  const version = (await readApplied(database, namespace)).at(-1);
  if (version === undefined) throw new Error("the source has no Redlock Console tables");
  return version;
}

async function readPending(database: AnyDatabase, namespace: Namespace): Promise<[string, Migration][]> {
  const applied = await readApplied(database, namespace);
  return Object.entries(listMigrations(namespace)).filter(([name]) => !applied.includes(name));
}

async function readApplied(database: AnyDatabase, namespace: Namespace | null): Promise<string[]> {
  if (!(await hasMigrationTable(database, namespace))) return [];
  const place = namespace?.migrationTable;
  const table = place === undefined ? sql.id("kysely_migration") : sql.id(place.schema, place.name);
  const { rows } = await sql<{ name: string }>`SELECT name FROM ${table} ORDER BY name`.execute(database);
  const names = rows.map(({ name }) => name);
  const unknown = names.findLast((name) => !(name in listMigrations(namespace)));
  if (unknown !== undefined) throw new SetupError(`the data needs a newer Redlock Console (migration ${unknown})`);
  return names;
}

async function hasMigrationTable(database: AnyDatabase, namespace: Namespace | null): Promise<boolean> {
  if (namespace === null) {
    const tables = await database.introspection.getTables({ withInternalKyselyTables: true });
    return ["kysely_migration", "action_resources"].every((name) => tables.some((table) => table.name === name));
  }
  const { schema, name } = namespace.migrationTable;
  const found = sql`SELECT 1 FROM pg_catalog.pg_tables WHERE schemaname = ${schema} AND tablename = ${name}`;
  return (await found.execute(database)).rows.length > 0;
}
