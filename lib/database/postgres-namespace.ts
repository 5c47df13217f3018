import {
  type CreateIndexNode,
  IdentifierNode,
  type Kysely,
  type PostgresQueryCompiler,
  type PrimaryKeyConstraintNode,
  sql,
  TableNode,
} from "kysely";
import { SetupError } from "./postgres-errors";
import { isTableName, type Tables } from "./tables";

/** Where the console's tables are in a PostgreSQL database that other applications may share. */
export interface Namespace {
  readonly schema: string;
  /** Starts the name of each table and index. Empty if an earlier version created them. */
  readonly prefix: string;
  readonly migrationTable: { readonly schema: string; readonly name: string };
}

const PREFIX = "redlock_";
const MIGRATION_TABLE = `${PREFIX}console_migrations`;
const UNPREFIXED_MIGRATION_TABLE = "kysely_migration";
/** Together these identify an unprefixed store. A `kysely_migration` table alone may be anyone's. */
const SIGNATURE = ["action_resources", "node_states", "lock_counts", "problem_holds", "store_values"];

interface Schema {
  readonly name: string;
  readonly isOnPath: boolean;
  readonly canCreate: boolean;
  readonly isOwned: boolean;
  readonly tables: readonly string[];
}

const hasStore = ({ tables }: Schema): boolean =>
  tables.includes(MIGRATION_TABLE) || SIGNATURE.every((name) => tables.includes(name));

/** Finds the existing tables, or the place for new ones. Reads only the system catalog. */
export async function findNamespace(database: Kysely<Tables>): Promise<Namespace> {
  const { rows } = await sql<Schema>`
    SELECT nspname AS name, nspname = ANY(current_schemas(false)) AS "isOnPath",
      has_schema_privilege(n.oid, 'CREATE') AS "canCreate", pg_has_role(nspowner, 'USAGE') AS "isOwned",
      ARRAY(
        SELECT relname::text FROM pg_catalog.pg_class WHERE relnamespace = n.oid
        AND relname IN (${sql.join([MIGRATION_TABLE, UNPREFIXED_MIGRATION_TABLE, ...SIGNATURE])})
      ) AS tables
    FROM pg_catalog.pg_namespace AS n
    WHERE nspname !~ '^(pg_|information_schema$)' AND has_schema_privilege(n.oid, 'USAGE')
    ORDER BY array_position(current_schemas(false), nspname), nspname`.execute(database);
  const path = rows.filter(({ isOnPath }) => isOnPath);
  // A later grant on `public` must not replace the tables in the role's own schema with empty ones.
  const owned = rows.filter(({ isOwned, isOnPath }) => isOwned && !isOnPath);
  const isDefaultPath = path.length === 1 && path[0]?.name === "public" && !path[0].isOwned;
  const own = isDefaultPath && owned.length === 1 ? owned.find(hasStore) : undefined;
  const chosen = path.find(hasStore) ?? own ?? path.find(({ canCreate }) => canCreate) ?? chooseOutsidePath(rows, path);
  const schema = chosen.name;
  if (chosen.tables.includes(MIGRATION_TABLE) || !hasStore(chosen)) {
    return { schema, prefix: PREFIX, migrationTable: { schema, name: MIGRATION_TABLE } };
  }
  // Earlier versions reused a migration table that a failed start had left in another schema on the path.
  const holder = [chosen, ...path].find(({ tables }) => tables.includes(UNPREFIXED_MIGRATION_TABLE)) ?? chosen;
  return { schema, prefix: "", migrationTable: { schema: holder.name, name: UNPREFIXED_MIGRATION_TABLE } };
}

function chooseOutsidePath(schemas: readonly Schema[], path: readonly Schema[]): Schema {
  const fix = "Choose one: ALTER ROLE <role> SET search_path = <schema>";
  const owned = schemas.filter(({ isOwned, name }) => isOwned && name !== "public");
  // An empty path may be a misspelled one, so do not fall back to a shared schema.
  if (path.length === 0 && owned.length === 0) {
    throw new SetupError(`no schema on the search path exists and grants USAGE to the role. ${fix}`);
  }
  const creatable = schemas.filter(({ canCreate }) => canCreate);
  // With the last choices, PostgreSQL reports the missing permission.
  const choices = [owned.filter(hasStore), owned, schemas.filter(hasStore), creatable, path.slice(0, 1)];
  const candidates = choices.find(({ length }) => length > 0) ?? schemas;
  const [only] = candidates;
  if (only !== undefined && candidates.length === 1) return only;
  throw new SetupError(
    `several schemas could hold the tables (${candidates.map(({ name }) => name).join(", ")}). ${fix}`,
  );
}

/** Extends a compiler to write qualified, prefixed names. Raw SQL must name tables with `sql.table` or `sql.ref`. */
export function withNamespace(
  Compiler: typeof PostgresQueryCompiler,
  { schema, prefix }: Namespace,
): typeof PostgresQueryCompiler {
  return class extends Compiler {
    protected override visitTable(node: TableNode): void {
      const { name } = node.table.identifier;
      super.visitTable(isTableName(name) ? TableNode.createWithSchema(schema, prefix + name) : node);
    }

    protected override visitCreateIndex(node: CreateIndexNode): void {
      super.visitCreateIndex({ ...node, name: IdentifierNode.create(prefix + node.name.name) });
    }

    protected override visitPrimaryKeyConstraint(node: PrimaryKeyConstraintNode): void {
      super.visitPrimaryKeyConstraint(
        node.name ? { ...node, name: IdentifierNode.create(prefix + node.name.name) } : node,
      );
    }
  };
}
