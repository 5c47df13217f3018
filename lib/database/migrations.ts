import { type CreateTableBuilder, type Kysely, type RawBuilder, type SchemaModule, sql } from "kysely";
import type { Migration } from "kysely/migration";
import type { Namespace } from "./postgres-namespace";

// biome-ignore lint/suspicious/noExplicitAny: the tables of a migration are those of its time, not of `Tables`
export type AnyDatabase = Kysely<any>;

/** How the two databases write a number that counts up by itself. */
const COUNTED = { sqlite: sql`integer primary key`, postgres: sql`bigint generated always as identity primary key` };
type Engine = keyof typeof COUNTED;

/**
 * Creates and changes the tables. A migration that was released is never edited: a change is a further one at the end.
 *
 * @param namespace null for SQLite
 */
export function listMigrations(namespace: Namespace | null): Readonly<Record<string, Migration>> {
  const engine = namespace === null ? "sqlite" : "postgres";
  return {
    "0001_first_tables": { up: ({ schema }) => createFirstTables(schema, engine) },
    "0002_sessions": {
      up: ({ schema }) => createTable(schema, "sessions", { id, until: bigint, basis: text, person: text }),
    },
    "0003_history": { up: createHistoryTables },
    "0004_any_text": {
      async up(database) {
        if (namespace !== null) await indexNamesByHash(database, namespace);
        await escapeExistingText(database, engine);
      },
    },
    "0005_problem_status": {
      async up({ schema }) {
        for (const column of ["status", "severity"])
          await schema.alterTable("problem_holds").addColumn(column, "text").execute();
      },
    },
    "0006_holds": { up: ({ schema }) => createHoldTables(schema) },
    "0007_server_events": {
      async up({ schema }) {
        const columns = { id, ...WRITTEN, revision: integer, kind: text, until: bigint, event: text };
        await createTable(schema, "server_events", columns);
        await schema
          .createIndex("server_events_until")
          .on("server_events")
          .columns(["cluster", "kind", "until"])
          .execute();
      },
    },
    "0008_reruns": {
      up: ({ schema }) =>
        schema
          .createIndex("holds_reruns")
          .on("holds")
          .columns(["cluster", "started_at"])
          .where(sql<boolean>`details LIKE '%"rerunAfterMs":%'`)
          .execute(),
    },
  };
}

const id = sql`text primary key`;
const text = sql`text not null`;
const integer = sql`integer not null`;
const bigint = sql`bigint not null`;
const double = sql`double precision not null`;
/** What most tables have. */
const WRITTEN = { at: bigint, cluster: text, console: text };

/** @param columns their types by name @param key left out where a column is the primary key */
async function createTable(
  schema: SchemaModule,
  name: string,
  columns: Readonly<Record<string, RawBuilder<unknown>>>,
  key: readonly string[] = [],
): Promise<void> {
  let table: CreateTableBuilder<string, string> = schema.createTable(name);
  for (const [column, type] of Object.entries(columns)) table = table.addColumn(column, type);
  await (key.length === 0 ? table : table.addPrimaryKeyConstraint(`${name}_key`, [...key])).execute();
}

async function createFirstTables(schema: SchemaModule, engine: Engine): Promise<void> {
  await createTable(schema, "actions", {
    seq: COUNTED[engine],
    ...WRITTEN,
    id: sql`text not null unique`,
    correlation_id: text,
    phase: text,
    person: text,
    action: text,
    target: text,
    reason: sql`text`,
    outcome: sql`text`,
    details: text,
  });
  await schema.createIndex("actions_at").on("actions").columns(["at", "seq"]).execute();
  await schema.createIndex("actions_target").on("actions").columns(["target", "at"]).execute();
  const action = sql`bigint not null references ${sql.table("actions")} ("seq") on delete cascade`;
  await createTable(schema, "action_resources", { action_seq: action, resource: text }, ["resource", "action_seq"]);
  await schema.createIndex("action_resources_action").on("action_resources").column("action_seq").execute();

  await createTable(schema, "notes", { id, ...WRITTEN, person: text, resource: text, text, ended_at: sql`bigint` });
  await schema.createIndex("notes_resource").on("notes").columns(["cluster", "resource"]).execute();

  const state = { ...WRITTEN, node: text, state: text };
  await createTable(schema, "node_states", state, ["cluster", "at", "node", "console"]);
  await createTable(schema, "quorum", { ...WRITTEN, voting: integer, n: integer }, ["cluster", "at", "console"]);
  const byVerdict = { held: integer, at_risk: integer, possibly_held: integer, split: integer, leftover: integer };
  const counts = { at: bigint, cluster: text, ...byVerdict, problems: integer };
  await createTable(schema, "lock_counts", counts, ["cluster", "at"]);
  const hold = { cluster: text, resource: text, fingerprint: text, since: bigint, until: bigint };
  const problem = { ...hold, verdict: text, evidence: text };
  await createTable(schema, "problem_holds", problem, ["cluster", "resource", "fingerprint", "since"]);
  await schema.createIndex("problem_holds_until").on("problem_holds").columns(["cluster", "until"]).execute();
  await createTable(schema, "store_values", { name: id, value: text });
}

/** When consoles were running, which was known only by the gaps in `lock_counts`, and what was in memory only. */
async function createHistoryTables(database: AnyDatabase): Promise<void> {
  const { schema } = database;
  const run = { cluster: text, console: text, since: bigint, until: bigint };
  await createTable(schema, "runs", run, ["cluster", "console", "since"]);
  await fillRuns(database);
  await createTable(schema, "double_holders", { id, ...WRITTEN, resource: text, incident: text });
  await schema.createIndex("double_holders_at").on("double_holders").columns(["cluster", "at"]).execute();
  const holds = { ...WRITTEN, name: text, holds: integer, p50: double, p99: double };
  await createTable(schema, "hold_times", holds, ["cluster", "name", "at", "console"]);
  await schema.createIndex("hold_times_at").on("hold_times").columns(["cluster", "at"]).execute();
  // Finds an action without an outcome.
  await schema.createIndex("actions_correlation").on("actions").column("correlation_id").execute();
}

async function createHoldTables(schema: SchemaModule): Promise<void> {
  const key = { cluster: text, resource_hash: bigint, started_at: bigint };
  await createTable(
    schema,
    "holds",
    { ...key, until: bigint, resource: text, pattern: text, details: text },
    Object.keys(key),
  );
  await schema.createIndex("holds_until").on("holds").columns(["cluster", "until"]).execute();
  await schema.createIndex("holds_pattern").on("holds").columns(["cluster", "pattern", "until"]).execute();
  const step = { cluster: text, step: integer, at: bigint, pattern: text };
  await createTable(schema, "hold_stats", { ...step, figures: text }, Object.keys(step));
  await schema.alterTable("problem_holds").addColumn("client", "text").execute();
}

/** Length of a bucket of `lock_counts`, and the longest time between two measurements of one run at that time, milliseconds. */
const BUCKET_MS = 10_000;
const PAUSE_MS_MAX = 60_000;

interface Run {
  readonly cluster: string;
  readonly since: number;
  readonly until: number;
}

/**
 * A console wrote its quorum when it started, so the rows of `quorum` name the consoles of a run. Of the first run that is still known the first rows may
 * have been deleted: it counts from the beginning of time, and nothing is known of it before the first row that is left.
 */
async function fillRuns(database: AnyDatabase): Promise<void> {
  const { rows } = await sql<Run>`
    SELECT cluster, MIN(at) AS since, MAX(at) + ${sql.lit(BUCKET_MS)} AS until FROM (
      SELECT cluster, at, SUM(is_first) OVER (PARTITION BY cluster ORDER BY at) AS run FROM (
        SELECT cluster, at, CASE
          WHEN at - LAG(at) OVER (PARTITION BY cluster ORDER BY at) <= ${sql.lit(PAUSE_MS_MAX)} THEN 0 ELSE 1
        END AS is_first
        FROM ${sql.table("lock_counts")}
      ) AS marked
    ) AS numbered
    GROUP BY cluster, run ORDER BY cluster, since`.execute(database);
  for (const [index, { cluster, since, until }] of rows.entries()) {
    const isFirst = rows[index - 1]?.cluster !== cluster;
    const consoles = await database
      .selectFrom("quorum")
      .select(({ fn }) => ["console", fn.min("at").as("since")])
      .where("cluster", "=", cluster)
      .where("at", ">=", isFirst ? 0 : since)
      .where("at", "<=", until)
      .groupBy("console")
      .execute();
    const runs = consoles.map((each) => ({ cluster, console: each.console, since: isFirst ? 0 : each.since, until }));
    if (runs.length > 0) await database.insertInto("runs").values(runs).execute();
  }
}

/** A B-tree entry of PostgreSQL holds about 2,700 bytes, and a Redis key may be longer. */
async function indexNamesByHash(database: AnyDatabase, { schema, prefix }: Namespace): Promise<void> {
  const keys = [
    ["action_resources", "action_resources_key", "md5(resource), action_seq"],
    ["problem_holds", "problem_holds_key", "cluster, since, fingerprint, md5(resource)"],
    ["hold_times", "hold_times_key", "cluster, at, console, md5(name)"],
    ["node_states", "node_states_key", "cluster, at, md5(node), console"],
    ["double_holders", "double_holders_pkey", "md5(id)"],
  ] as const;
  const lookups = { actions: "target", action_resources: "resource", notes: "resource", hold_times: "name" };
  const statements = [
    sql`DROP INDEX ${sql.id(schema, `${prefix}actions_target`)}, ${sql.id(schema, `${prefix}notes_resource`)}`,
    ...keys.flatMap(([table, key, columns]) => [
      // Without a primary key, logical replication needs another row identity.
      sql`ALTER TABLE ${sql.table(table)} DROP CONSTRAINT ${sql.id(prefix + key)}, REPLICA IDENTITY FULL`,
      sql`CREATE UNIQUE INDEX ${sql.id(prefix + key)} ON ${sql.table(table)} (${sql.raw(columns)})`,
    ]),
    ...Object.entries(lookups).map(
      ([table, column]) =>
        sql`CREATE INDEX ${sql.id(`${prefix}${table}_${column}`)} ON ${sql.table(table)} USING hash (${sql.id(column)})`,
    ),
  ];
  for (const statement of statements) await statement.execute(database);
}

/** Converts text to the form of stored-text.ts. JSON columns need nothing: JSON escapes the same characters. */
async function escapeExistingText(database: AnyDatabase, engine: Engine): Promise<void> {
  const freeText = {
    actions: ["id", "correlation_id", "person", "action", "target", "reason", "outcome"],
    action_resources: ["resource"],
    notes: ["person", "resource", "text"],
    node_states: ["node"],
    problem_holds: ["resource"],
    double_holders: ["id", "resource"],
    hold_times: ["name"],
  };
  for (const [name, columns] of Object.entries(freeText)) {
    const table = sql.table(name);
    for (const column of columns.map((each) => sql.ref(each))) {
      // Parameters are escaped on their way to the database.
      if (engine === "postgres") {
        await sql`UPDATE ${table} SET ${column} = replace(${column}, chr(1), ${"\x01"})
          WHERE strpos(${column}, chr(1)) > 0`.execute(database);
        continue;
      }
      // SQLite has the bytes after a NUL, although its text functions stop there.
      const { rows } = await sql<{ position: number; bytes: string }>`
        SELECT rowid AS position, hex(${column}) AS bytes FROM ${table}
        WHERE instr(CAST(${column} AS blob), x'00') OR instr(CAST(${column} AS blob), x'01')
        ORDER BY length(bytes) DESC`.execute(database);
      for (const { position, bytes } of rows) {
        const value = Buffer.from(bytes, "hex").toString();
        await sql`UPDATE ${table} SET ${column} = ${value} WHERE rowid = ${position}`.execute(database);
      }
    }
  }
}
